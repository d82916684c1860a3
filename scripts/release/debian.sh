# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Downloads from any Debian suite into the release cache, without changing the host's apt configuration.
# Source it from the top directory, after scripts/system.sh.

KAFKA_RELEASE_DIR=$(realpath -m "${KAFKA_RELEASE_DIR:-build-release}")

# The cross compiler, which build.sh downloads into the cache.
ZIG_VERSION=0.15.2
export PATH=$KAFKA_RELEASE_DIR/zig-$ZIG_VERSION/ziglang:$PATH
export ZIG_GLOBAL_CACHE_DIR=$KAFKA_RELEASE_DIR/zig-cache ZIG_LOCAL_CACHE_DIR=$KAFKA_RELEASE_DIR/zig-cache

# suite_of SERIES: prints the Debian suite that has this Wireshark series.
suite_of() {
    case $1 in
        4.0) echo bookworm ;;
        4.4) echo trixie ;;
        4.6) echo forky ;;
        *) fail "unknown Wireshark series $1: use 4.0, 4.4 or 4.6." ;;
    esac
}

# cached NAME COMMAND...: unless $KAFKA_RELEASE_DIR/NAME exists, runs COMMAND in an empty directory, which gets that
# name on success.
cached() (
    dir=$KAFKA_RELEASE_DIR/$1
    mkdir -p "$(dirname "$dir")" "$KAFKA_RELEASE_DIR/locks"
    exec 9>"$KAFKA_RELEASE_DIR/locks/${1//\//-}"
    flock 9
    [ ! -d "$dir" ] || exit 0
    announce "Preparing $1"
    rm -rf "$dir.partial"
    mkdir "$dir.partial"
    cd "$dir.partial" || exit
    "${@:2}"
    mv "$dir.partial" "$dir"
)

# suite_apt deb|deb-src SUITE ARGUMENT...: runs apt-get with the current amd64 or source index of SUITE.
suite_apt() (
    state=$KAFKA_RELEASE_DIR/apt/$1-$2
    mirror=$(debian_mirror)
    mkdir -p "$state/lists/partial"
    exec 9>"$state/in-use"
    flock 9
    # The mirror may be an expired snapshot of the archive.
    echo "$1 [check-valid-until=no] $mirror $2 main" >"$state/sources.list"
    apt=(apt-get -qq -o "Dir::Etc::SourceList=$state/sources.list" -o Dir::Etc::SourceParts=- -o "Dir::Cache=$state"
        -o "Dir::State::Lists=$state/lists" -o Dir::State::Status=/dev/null -o APT::Sandbox::User=root
        -o APT::Architecture=amd64 -o APT::Architectures=amd64 -o Acquire::Languages=none -o Acquire::Retries=3)
    "${apt[@]}" update
    "${apt[@]}" "${@:3}"
)

# unpack_packages SUITE PACKAGE...: unpacks binary packages into the current directory.
unpack_packages() {
    local file
    suite_apt deb "$1" download "${@:2}"
    for file in *.deb; do
        dpkg-deb --extract "$file" .
        rm "$file"
    done
}

# unpack_source SUITE NAME: unpacks the upstream archive of a source package into the current directory.
unpack_source() {
    suite_apt deb-src "$1" source --download-only --tar-only --only-source "$2"
    tar --extract --no-same-owner --strip-components=1 --file "$2"_*.orig.tar.*[z2] # .gz, .xz or .bz2, but not the signature
    rm "$2"_*.tar.*
}
