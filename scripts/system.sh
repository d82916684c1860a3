# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034  # the package lists are used by the scripts that source this file
# Bash functions for logging, installing Debian packages and building. Sourced by the other scripts.

BUILD_PACKAGES=(
    gcc libc6-dev cmake ninja-build pkg-config python3
    tshark wireshark-dev libwireshark-dev
    libglib2.0-dev liblz4-dev libzstd-dev libsnappy-dev zlib1g-dev libisal-dev libjansson-dev)
TEST_PACKAGES=(libcmocka-dev python3-pytest jq xxd)
FUZZ_PACKAGES=(clang libclang-rt-14-dev)
RECORD_PACKAGES=(iproute2 kcat openssl)
BOOTSTRAP_PACKAGES=(git mmdebstrap debian-archive-keyring) # for run-in-chroot.sh

announce() {
    printf '\n==> %s\n' "$*"
}

fail() {
    printf '%s: %s\n' "$(basename "$0")" "$*" >&2
    exit 1
}

# step NAME: starts a timed step. end_steps prints the duration of every step.
step() {
    end_step
    step_name=$1
    step_start=$SECONDS
    printf '\n######## %s\n' "$1"
}

end_step() {
    [ -z "${step_name:-}" ] || step_times+=("$(printf '%3d:%02d  %s' $(((SECONDS - step_start) / 60)) $(((SECONDS - step_start) % 60)) "$step_name")")
    step_name=
}

end_steps() {
    end_step
    announce "$(printf 'Total time: %d:%02d' $((SECONDS / 60)) $((SECONDS % 60)))"
    printf '%s\n' "${step_times[@]}"
}

# Runs a command as root, using sudo if necessary.
as_root() {
    if [ "$(id -u)" = 0 ]; then
        "$@"
    elif command -v sudo >/dev/null; then
        sudo "$@"
    else
        fail "root is required and sudo is not available. Run as root: $*"
    fi
}

# missing_packages PACKAGE...: prints the packages that are not installed.
missing_packages() {
    local package
    for package in "$@"; do
        [ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || echo "$package"
    done
}

# install_packages PACKAGE...: installs missing packages without prompting. Wireshark's debconf question therefore gets
# its default answer: only root may capture.
install_packages() {
    local missing
    mapfile -t missing < <(missing_packages "$@")
    [ ${#missing[@]} -gt 0 ] || return 0
    [ "$(id -u)" = 0 ] || command -v sudo >/dev/null ||
        fail "packages are missing and sudo is not available. Run as root: apt-get install ${missing[*]}"
    announce "Installing ${#missing[@]} packages: ${missing[*]}"
    as_root env DEBIAN_FRONTEND=noninteractive apt-get update -q ||
        fail "apt-get update failed: check the network connection and the sources in /etc/apt."
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends \
        -o DPkg::Lock::Timeout=600 "${missing[@]}" ||
        fail "apt-get could not install: ${missing[*]}. (On Ubuntu they are in the component \"universe\".)"
}

install_java() {
    command -v javac >/dev/null || install_packages default-jdk-headless
    command -v mvn >/dev/null || install_packages maven
}

has_apt() {
    command -v apt-get >/dev/null && command -v dpkg-query >/dev/null
}

# Exits on unsupported systems and warns on untested ones.
check_system() {
    local name=$OSTYPE id='' version='' tested=no
    if [ -r /etc/os-release ]; then
        name=$(. /etc/os-release && echo "$PRETTY_NAME")
        id=$(. /etc/os-release && echo "$ID")
        version=$(. /etc/os-release && echo "${VERSION_CODENAME:-}")
    fi
    if ! has_apt; then
        fail "this script installs packages on Debian and Ubuntu only; this is $name. See CONTRIBUTING.md for" \
            "the dependencies and a manual CMake build."
    fi
    case $id/$version in
        debian/bookworm | debian/trixie | debian/forky) tested=yes ;;
    esac
    [ $tested = yes ] || announce "$name: not tested (tested: Debian bookworm, trixie and forky); continuing anyway"
}

# Prints the URL of the host's Debian mirror.
debian_mirror() {
    # shellcheck disable=SC2016  # apt expands the format
    apt-get indextargets --format '$(LABEL) $(ORIGIN) $(REPO_URI)' 'Created-By: Packages' |
        awk '$1 == "Debian" && $2 == "Debian" && !found++ { print $3 } END { exit !found }' ||
        fail "no Debian mirror found in the apt sources (apt-get update may be needed)."
}

# configure DIR OPTION...: runs CMake in DIR. Fails early if DIR exists and is not writable.
configure() {
    local dir=$1
    shift
    [ ! -e "$dir" ] || [ -w "$dir" ] || fail "$dir belongs to another user; remove it first."
    # CMake rejects the cache of a tree that was copied or moved.
    [ "$(sed -n 's/^CMAKE_HOME_DIRECTORY:INTERNAL=//p' "$dir/CMakeCache.txt" 2>/dev/null)" -ef . ] ||
        rm -rf "$dir/CMakeCache.txt" "$dir/CMakeFiles"
    cmake -S . -B "$dir" -G Ninja "$@" || fail "CMake could not configure the build; see the output above."
}

# configure_tests DIR OPTION...: configures DIR for the tests.
configure_tests() {
    configure "$@" -DCMAKE_BUILD_TYPE=RelWithDebInfo -DKAFKA_TESTS=ON -DKAFKA_WARNINGS_AS_ERRORS=ON
}

# install_venv DIR [PACKAGE]...: creates an environment with the dependencies of kafka-pcap and its tests, and with the
# given packages, unless it is up to date.
install_venv() {
    local requirements=tests/kafka_pcap/requirements.txt wanted
    wanted=$(cat $requirements && printf '%s\n' "${@:2}")
    [ "$wanted" != "$(cat "$1/requirements.txt" 2>/dev/null)" ] || return 0
    announce "Installing the dependencies of kafka-pcap in $1"
    python3 -c 'import ensurepip' 2>/dev/null || install_packages python3-venv
    python3 -m venv --clear "$1"
    "$1/bin/pip" install --quiet --disable-pip-version-check -r $requirements "${@:2}"
    echo "$wanted" >"$1/requirements.txt"
}

create_venv() {
    install_venv build/venv
}

# source_files SCOPE: prints the files in the tree, one per line. With --changed as SCOPE, prints only those that differ
# from KAFKA_BASE (default: where the branch left its upstream, or else main). Without Git, all files count as changed.
source_files() {
    local git=(git -c safe.directory='*' -c core.quotePath=false) base file
    if ! "${git[@]}" ls-files --error-unmatch CMakeLists.txt >/dev/null 2>&1; then
        find . \( -name .git -o -path './build*' \) -prune -o -type f -printf '%P\n'
        return
    fi
    if [ "$1" = --changed ]; then
        base=${KAFKA_BASE:-$("${git[@]}" merge-base HEAD '@{upstream}' 2>/dev/null ||
            "${git[@]}" merge-base HEAD main 2>/dev/null || echo HEAD)}
        "${git[@]}" diff --name-only --relative "$base" --
    else
        "${git[@]}" ls-files
    fi | cat - <("${git[@]}" ls-files --others --exclude-standard) | while IFS= read -r file; do
        [ ! -f "$file" ] || echo "$file"
    done
}

# Prints the Unix time that release files carry, so that the same commit gives the same files.
source_date() {
    echo "${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}"
}

build() {
    cmake --build "$1" || fail "the build failed; see the output above."
}
