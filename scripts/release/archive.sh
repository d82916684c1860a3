#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Usage: scripts/release/archive.sh TARGET SERIES DIR
# Packs the plugins that build.sh has built, and kafka-pcap, into an archive in DIR. The same files and commit give the
# same archive.
set -euo pipefail
export LC_ALL=C TZ=UTC

cd "$(dirname "$0")/../.."
. scripts/system.sh
. scripts/release/debian.sh

[ $# = 3 ] || fail "usage: scripts/release/archive.sh TARGET SERIES DIR"
target=$1
series=$2
build_dir=$KAFKA_RELEASE_DIR/$target-$series
version=$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$build_dir/CMakeCache.txt")
name=wireshark-kafka-$version-wireshark$series-$target
archive=$(realpath "$3")/$name
staging=$(mktemp -d)
trap 'rm -rf "$staging"' EXIT
contents=$staging/$name

# add_templates FILE...: copies files from packaging/ and fills in their placeholders.
add_templates() {
    local file
    for file in "$@"; do
        cp "packaging/$file" "$contents"
        sed -i "s/@VERSION@/$version/g; s/@SERIES@/$series/g; s/@TARGET@/$target/g" "$contents/$file"
    done
}

# Copies the licenses of the statically linked libraries and of the runtime code that the compiler adds.
add_licenses() (
    sources=$KAFKA_RELEASE_DIR/sources
    zig=$KAFKA_RELEASE_DIR/zig-$ZIG_VERSION/ziglang
    mkdir "$contents/licenses"
    cd "$contents/licenses"
    cp "$sources/c-ares/LICENSE.md" c-ares.txt
    cp "$sources/jansson/LICENSE" jansson.txt
    cp "$sources/libzstd/LICENSE" zstd.txt
    cp "$sources/lz4/lib/LICENSE" lz4.txt
    cp "$sources/snappy/COPYING" snappy.txt
    cp "$sources/xxhash/LICENSE" xxhash.txt
    cp "$sources/zlib/LICENSE" zlib.txt
    # ISA-L's license file omits the copyright holders of its Arm code.
    grep -rhoE 'Copyright ?\(c\).*' "$sources"/libisal/{crc,igzip,include} | grep -v Intel | sort -u |
        cat - "$sources/libisal/LICENSE" >isa-l.txt
    cp "$zig/LICENSE" zig-compiler-runtime.txt
    cp "$zig/lib/libcxx/LICENSE.TXT" llvm-libcxx.txt
    case $target in
        windows-*) cp "$zig/lib/libc/mingw/COPYING" mingw-w64.txt ;;
        linux-*) cp "$zig/lib/libc/glibc/LICENSES" glibc.txt ;;
    esac
)

install_packages git zip
scripts/release/bundle-docs.sh "$contents"
cp -r profile "$contents"
cp captures/java-4.4-produce-fetch-none.pcapng "$contents/sample.pcapng"
compiler=()
[[ $target != linux-* ]] || compiler=(zig cc -target "$(grep -o '[^ ]*-linux-gnu[.0-9]*' "cmake/toolchains/$target.cmake")")
scripts/release/bundle-kafka-pcap.sh "$contents/kafka-pcap" "${compiler[@]}"
add_licenses
if [[ $target = windows-* ]]; then
    suffix=dll
    add_templates README.txt install.cmd uninstall.cmd
    # cmd.exe can miss labels in files with Unix line endings.
    sed -i 's/$/\r/' "$contents"/*.{cmd,txt}
else
    suffix=so
    add_templates README.txt install.sh
    cp packaging/install-profile.sh "$contents/profile"
fi
for file in "plugins/$series"/{epan/kafka,wiretap/kafka_segment}.$suffix; do
    install -D "$build_dir/$file" "$contents/$file"
done

timestamp=$(source_date)
cd "$staging"
chmod -R u=rwX,go=rX "$name"
find "$name" -exec touch --date "@$timestamp" {} +
if [[ $target = windows-* ]]; then
    rm -f "$archive.zip"
    find "$name" | sort | zip --quiet -9 -X --names-stdin "$archive.zip"
else
    tar --create --sort=name --owner=0 --group=0 --numeric-owner "$name" | gzip -9n >"$archive.tar.gz"
fi
