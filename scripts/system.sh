# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034  # the package lists are used by the scripts that source this file
# Bash functions for logging, installing Debian packages and building. Sourced by the other scripts.

TOOLCHAIN_PACKAGES=(
    gcc libc6-dev cmake ninja-build pkg-config python3
    libglib2.0-dev liblz4-dev libzstd-dev libsnappy-dev zlib1g-dev libisal-dev libjansson-dev libc-ares-dev
    libxxhash-dev)
BUILD_PACKAGES=("${TOOLCHAIN_PACKAGES[@]}" tshark wireshark-dev libwireshark-dev)
TEST_PACKAGES=(libcmocka-dev python3-pytest jq xxd)
GUI_PACKAGES=(wireshark xvfb openbox xdotool xclip fonts-dejavu-core)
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

can_be_root() {
    [ "$(id -u)" = 0 ] || command -v sudo >/dev/null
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

# is_packaged FILE: succeeds if FILE belongs to a Debian package.
is_packaged() {
    dpkg-query -S "$1" >/dev/null 2>&1
}

update_package_lists() {
    as_root env DEBIAN_FRONTEND=noninteractive apt-get update -qq ||
        fail "apt-get update failed: check the network connection and the sources in /etc/apt."
}

# install_packages PACKAGE...: installs missing packages without prompting. Wireshark's debconf question therefore gets
# its default answer: only root may capture.
install_packages() {
    local missing
    mapfile -t missing < <(missing_packages "$@")
    [ ${#missing[@]} -gt 0 ] || return 0
    can_be_root || fail "packages are missing and sudo is not available. Run as root: apt-get install ${missing[*]}"
    announce "Installing ${#missing[@]} packages: ${missing[*]}"
    update_package_lists
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends --no-remove \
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
        fail "this script installs packages on Debian and Ubuntu only; this is $name. See docs/porting.md for" \
            "the dependencies and a manual CMake build."
    fi
    case $id/$version in
        debian/bookworm | debian/trixie | debian/forky) tested=yes ;;
    esac
    [ $tested = yes ] || announce "$name: not tested (tested: Debian bookworm, trixie and forky); continuing anyway"
}

# has_python PROGRAM MINOR: succeeds if PROGRAM is Python 3.MINOR or later.
has_python() {
    "$1" -c "import sys; sys.exit(sys.version_info < (3, $2))" 2>/dev/null
}

# Prints the release series of the tshark in PATH, such as 4.6, or else of the one that apt would install, or nothing.
wireshark_series() {
    if command -v tshark >/dev/null; then
        tshark --version 2>/dev/null | sed -n '1s/^[^0-9]*\([0-9]*\.[0-9]*\)\..*/\1/p'
    elif has_apt; then
        LC_ALL=C apt-cache policy tshark | sed -n 's/^ *Candidate: \([0-9]*:\)*\([0-9]*\.[0-9]*\).*/\2/p'
    fi || true
}

# Exits if Wireshark or Python is too old to build the plugin. Installs nothing.
check_versions() {
    local series python=${PYTHON:-python3}
    [ -z "${PYTHON:-}" ] || command -v "$PYTHON" >/dev/null || fail "PYTHON=$PYTHON was not found."
    [ -d /dev/fd/ ] || fail "/dev/fd is missing. In a chroot, mount /proc first."
    command -v tshark >/dev/null || ! has_apt || ! can_be_root || update_package_lists
    series=$(wireshark_series)
    [[ $series != [0-3].* ]] || fail "Wireshark $series is too old: the plugin needs 4.0 or later. Nothing was installed.
To get a newer one:
  Ubuntu  sudo add-apt-repository ppa:wireshark-dev/stable && sudo apt-get install tshark
  Debian  upgrade to Debian 12 or later
  Other   https://www.wireshark.org/download.html"
    ! command -v "$python" >/dev/null || has_python "$python" 9 || has_python /usr/bin/python3 9 ||
        fail "$("$python" --version 2>&1) is too old: the build needs 3.9 or later. Set PYTHON to a newer interpreter."
}

# Prints the path of the Python for the build and the tests. Prefers the system's to the one in PATH, because Debian's
# pytest is installed for it.
find_python() {
    local python
    for python in "${PYTHON:-}" /usr/bin/python3; do
        ! has_python "$python" 9 || { command -v "$python" && return; }
    done
    command -v python3
}

# If the tshark in PATH is not from a Debian package, sets wireshark_prefix to its installation prefix. It then drops
# Wireshark from BUILD_PACKAGES, because the distribution's development files would not match.
find_wireshark() {
    local tshark
    wireshark_prefix=''
    if tshark=$(command -v tshark) && ! is_packaged "$(readlink -f "$tshark" 2>/dev/null)"; then
        echo "Using the Wireshark that $tshark belongs to"
        wireshark_prefix=$(dirname "$(dirname "$tshark")")
        BUILD_PACKAGES=("${TOOLCHAIN_PACKAGES[@]}")
    fi
}

# has_header NAME: succeeds if the header is installed next to Wireshark or where the compiler looks.
has_header() {
    [ -e "$wireshark_prefix/include/$1" ] ||
        printf '#if !__has_include(<%s>)\n#error\n#endif\n' "$1" | ${CC:-cc} -E - >/dev/null 2>&1
}

# Exits with a list of the missing programs and libraries, if there are any.
check_dependencies() {
    local name programs='' libraries='' compiler=${CC:-cc}
    for name in "${compiler%% *}" cmake ninja pkg-config python3 tshark; do
        command -v "$name" >/dev/null || programs+=" $name"
    done
    for name in glib-2.0 libzstd liblz4 zlib libisal jansson libcares libxxhash; do
        pkg-config --exists $name 2>/dev/null || libraries+=" $name"
    done
    has_header snappy-c.h || libraries+=" snappy"
    has_header wireshark/epan/packet.h || libraries+=" wireshark"
    [ -z "$programs" ] || echo "Programs not found:$programs" >&2
    [ -z "$libraries" ] || echo "Development files not found:$libraries" >&2
    [ -z "$programs$libraries" ] || fail "install these with your package manager and try again. See docs/install.md."
}

# Prints the URL of the host's Debian mirror.
debian_mirror() {
    # shellcheck disable=SC2016  # apt expands the format
    apt-get indextargets --format '$(LABEL) $(ORIGIN) $(REPO_URI)' 'Created-By: Packages' |
        awk '$1 == "Debian" && $2 == "Debian" && !found++ { print $3 } END { exit !found }' ||
        fail "no Debian mirror found in the apt sources (apt-get update may be needed)."
}

# create_build_dir DIR: exits if DIR is not writable.
create_build_dir() {
    mkdir -p "$1"
    [ -w "$1" ] || fail "$PWD/$1 belongs to another user; remove it first."
}

# return_build_dir DIR: under sudo, gives DIR to the invoking user if the source tree is theirs. Otherwise they could
# not build again without sudo.
return_build_dir() {
    [ "$(id -u)" != 0 ] || [ -z "$(find . -prune -user "${SUDO_UID:-0}" ! -user 0)" ] ||
        chown -hR "$SUDO_UID:$SUDO_GID" "$1"
}

# configure DIR OPTION...: runs CMake in DIR.
configure() {
    local dir=$1
    shift
    create_build_dir "$dir"
    # CMake rejects the cache of a tree that was copied or moved.
    [ "$(sed -n 's/^CMAKE_HOME_DIRECTORY:INTERNAL=//p' "$dir/CMakeCache.txt" 2>/dev/null)" -ef . ] ||
        rm -rf "$dir/CMakeCache.txt" "$dir/CMakeFiles"
    cmake -S . -B "$dir" -G Ninja "$@" || fail "CMake could not configure the build; see the output above."
}

# configure_native DIR OPTION...: configures DIR for the Wireshark that find_wireshark found. Warnings are errors only
# with KAFKA_STRICT=1, because a user's compiler may be newer than the tested ones.
configure_native() {
    configure "$1" -DCMAKE_BUILD_TYPE=RelWithDebInfo "-DKAFKA_WARNINGS_AS_ERRORS=${KAFKA_STRICT:-0}" \
        "-DPython3_EXECUTABLE=$(find_python)" ${wireshark_prefix:+"-DCMAKE_PREFIX_PATH=$wireshark_prefix"} "${@:2}"
}

# install_venv DIR [PACKAGE]...: creates an environment with the dependencies of kafka-pcap and its tests, and with the
# given packages, unless it is up to date. Leaves no environment if that fails.
install_venv() {
    local requirements=tests/kafka_pcap/requirements.txt python wanted
    python=$(find_python)
    wanted=$(echo "# $("$python" --version)" && cat $requirements && printf '%s\n' "${@:2}")
    [ "$wanted" != "$(cat "$1/requirements.txt" 2>/dev/null)" ] || return 0
    announce "Installing the dependencies of kafka-pcap in $1"
    rm -rf "$1"
    "$python" -c 'import ensurepip' 2>/dev/null || install_packages python3-venv
    if ! { "$python" -m venv "$1" && pip_install "$1" -r $requirements "${@:2}"; }; then
        rm -rf "$1"
        fail "the dependencies of kafka-pcap could not be installed; see the output above."
    fi
    echo "$wanted" >"$1/requirements.txt"
}

# pip_install DIR ARGUMENT...: installs packages into the environment DIR.
pip_install() {
    "$1/bin/python" -m pip install --quiet --disable-pip-version-check "${@:2}"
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
