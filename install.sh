#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Installs missing packages, builds, installs and verifies the plugin, and adds kafka-pcap.
# Code that runs without apt must also suit macOS: bash 3.2 (no mapfile or empty arrays) and BSD tools.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail
umask 022 # installed files must be readable by all users

cd "$(dirname "$0")"
. scripts/system.sh

usage() {
    cat <<'END'
Usage: ./install.sh [--user | --package | --remove]

Builds the Kafka plugin and installs it, along with a Wireshark profile. Missing packages, including tshark, are
installed with apt-get; on systems without it, they are listed. Rerun this script after upgrading Wireshark or
updating the plugin.

kafka-pcap is installed too, in its own Python environment under /usr/local or ~/.local. This needs Python 3.11 and
access to PyPI; the plugin works without it. KAFKA_SKIP_PCAP=1 skips it, and PYTHON selects the interpreter.

  --user      install for the current user only (~/.local/lib/wireshark/plugins); the default on macOS
  --package   build a .deb for machines with the same Wireshark version instead of installing the plugin
  --remove    uninstall the plugin, profile and kafka-pcap, and offer to remove the packages this script installed
  --help      show this help
END
}

mode=system
case ${1:-} in
    '') [ "$(uname -s)" != Darwin ] || mode=user ;;
    --user) mode=user ;;
    --package) mode=package ;;
    --remove) mode=remove ;;
    --help | -h) usage && exit ;;
    *) usage >&2 && exit 2 ;;
esac
[ $# -le 1 ] || { usage >&2 && exit 2; }

log=$PWD/build/install.log
sample=captures/java-4.4-produce-fetch-none.pcapng
# These list the packages that this script installed, with and without their dependencies.
installed_packages=/var/lib/wireshark-kafka/packages
requested_packages=/var/lib/wireshark-kafka/requested
user_home=$HOME
if [ "$(id -u)" = 0 ] && [ -n "${SUDO_USER:-}" ]; then
    user_home=$(getent passwd "$SUDO_USER" 2>/dev/null | cut -d: -f6) || user_home=$HOME
fi
system_prefix=/usr/local
user_prefix=$user_home/.local
user_plugins=$user_prefix/lib/wireshark/plugins
# Wireshark uses ~/.wireshark only while the newer directory does not exist, so creating that would hide its settings.
user_config=${XDG_CONFIG_HOME:-$user_home/.config}/wireshark
[ -d "$user_config" ] || [ ! -d "$user_home/.wireshark" ] || user_config=$user_home/.wireshark
user_config=${WIRESHARK_CONFIG_DIR:-$user_config}
apt_get="$([ "$(id -u)" = 0 ] || echo "sudo ")apt-get"
remove_package="$apt_get remove wireshark-kafka"

# Prints what the current step has logged.
step_output() {
    tail -n "+$((log_start + 1))" "$log"
}

# Shows the elapsed time and the step's latest output: in place on a terminal, and otherwise every 15 seconds.
show_progress() {
    local seconds=0 line
    while sleep 1 >/dev/null 2>&1 && kill -0 $$ 2>/dev/null; do
        seconds=$((seconds + 1))
        # Stay silent until a program has printed something, because sudo may be asking for a password.
        line=$(step_output | tr '\r' '\n' | grep -av -e '^==> ' -e '^ *$' | tail -n 1) || continue
        line=$(printf '  %d:%02d  %.70s' $((seconds / 60)) $((seconds % 60)) "$line")
        if [ -t 1 ]; then
            printf '\r%-79s' "$line"
        elif [ $((seconds % 15)) = 0 ]; then
            echo "$line"
        fi
    done
}

# logged TEXT COMMAND...: prints TEXT and runs COMMAND, logging its output and showing progress. Returns its status.
logged() {
    local status=0 progress
    echo "$1"
    printf '\n######## %s\n' "$1" >>"$log"
    log_start=$(wc -l <"$log")
    shift
    show_progress &
    progress=$!
    ("$@") >>"$log" 2>&1 || status=$?
    { kill $progress && wait $progress; } 2>/dev/null || true
    [ ! -t 1 ] || printf '\r%79s\r' ''
    return $status
}

# step TEXT COMMAND...: like logged, but on failure prints the last lines and exits.
step() {
    if ! logged "$@"; then
        step_output | tail -n 20 >&2
        echo "Full log: $log" >&2
        exit 1
    fi
}

list_packages() {
    dpkg-query -W -f '${db:Status-Status} ${Package}\n' | sed -n 's/^installed //p' | sort -u
}

install_and_record() {
    local before
    before=$(list_packages)
    install_packages "$@"
    as_root mkdir -p "$(dirname $installed_packages)"
    printf '%s\n' "$@" | as_root tee -a $requested_packages >/dev/null
    comm -13 <(echo "$before") <(list_packages) | as_root tee -a $installed_packages >/dev/null
}

# Installs the missing Debian packages.
install_dependencies() {
    local packages=("${BUILD_PACKAGES[@]}") missing
    check_system
    [ $mode != package ] || packages+=(dpkg-dev file python3-venv)
    # The distribution's development packages would not match a Wireshark from elsewhere.
    [ -z "$prefix" ] || mapfile -t packages < <(printf '%s\n' "${packages[@]}" | grep -v -e '^tshark$' -e wireshark)
    mapfile -t missing < <(missing_packages "${packages[@]}")
    if [ ${#missing[@]} -gt 0 ]; then
        step "Installing packages: ${missing[*]}" install_and_record "${missing[@]}"
    fi
}

# has_header NAME: succeeds if the header is installed next to Wireshark or where the compiler looks.
has_header() {
    [ -e "$prefix/include/$1" ] ||
        printf '#if !__has_include(<%s>)\n#error\n#endif\n' "$1" | ${CC:-cc} -E - >/dev/null 2>&1
}

# Exits with a list of the missing programs and libraries, if there are any.
check_dependencies() {
    local name programs='' libraries='' compiler=${CC:-cc}
    for name in "${compiler%% *}" cmake ninja pkg-config python3 tshark; do
        command -v "$name" >/dev/null || programs+=" $name"
    done
    for name in glib-2.0 libzstd liblz4 zlib libisal jansson; do
        pkg-config --exists $name 2>/dev/null || libraries+=" $name"
    done
    has_header snappy-c.h || libraries+=" snappy"
    has_header wireshark/epan/packet.h || libraries+=" wireshark"
    [ -z "$programs" ] || echo "Programs not found:$programs" >&2
    [ -z "$libraries" ] || echo "Development files not found:$libraries" >&2
    [ -z "$programs$libraries" ] || fail "install these with your package manager and try again. See docs/install.md."
}

# find_plugins DIR...: prints the plugin files under each DIR, for any Wireshark version.
find_plugins() {
    find "$@" -path '*/epan/kafka.so' -o -path '*/wiretap/kafka_segment.so' 2>/dev/null || true
}

# wireshark_dir NAME: prints the directory that "tshark -G folders" lists as NAME.
wireshark_dir() {
    "$tshark" -G folders 2>/dev/null | sed -n "s/^$1:[[:space:]]*//p" | head -n 1
}

# Prints Wireshark's warnings about unknown kafka.* preferences in the user's profiles.
preference_warnings() {
    local profile
    [ -n "$tshark" ] || return 0
    {
        # Avoid "-C Default": if the user has no settings, newer versions copy all of Wireshark's data files.
        "$tshark" -r "$sample" -c 1 || true
        for profile in "$user_config"/profiles/*/; do
            [ ! -d "$profile" ] || "$tshark" -C "$(basename "$profile")" -r "$sample" -c 1 || true
        done
    } 2>&1 >/dev/null | tr '\n' ' ' | { grep -o 'No such preference "kafka\.[^"]*" at line [0-9]* of *[^ ]*' || true; }
}

# Offers to remove the packages that install_and_record installed and that nothing else depends on.
remove_packages() {
    local requested unneeded states answer=''
    [ -r $requested_packages ] || return 0
    [ "$(id -u)" = 0 ] || command -v sudo >/dev/null || return 0
    mapfile -t requested < <(comm -12 <(sort -u $requested_packages) <(list_packages))
    if [ ${#requested[@]} -gt 0 ]; then
        # Simulate autoremove with these packages marked as automatic. Their dependencies already are, unless the user
        # has asked for one since. Use a copy of apt's state, so that nothing changes before the user confirms.
        states=$(mktemp)
        cp /var/lib/apt/extended_states "$states"
        apt-mark -o Dir::State::extended_states="$states" auto "${requested[@]}" >/dev/null
        mapfile -t unneeded < <(comm -12 <(sort -u $installed_packages) <(
            apt-get -s -o Dir::State::extended_states="$states" -o APT::AutoRemove::RecommendsImportant=false \
                -o APT::AutoRemove::SuggestsImportant=false autoremove | sed -n 's/^Remv \([^ :]*\).*/\1/p' | sort -u))
        rm "$states"
        if [ ${#unneeded[@]} -gt 0 ]; then
            printf '\nThis script installed these packages, and nothing else needs them:\n'
            printf '%s ' "${unneeded[@]}" | fold -s -w 120
            printf '\nRemove them? [y/N] '
            read -r answer || true
            echo
        fi
        [[ $answer = [yY]* ]] || return 0
        as_root apt-mark auto "${requested[@]}" >/dev/null
        step "Removing ${#unneeded[@]} packages" as_root env DEBIAN_FRONTEND=noninteractive \
            apt-get purge -q -y -o DPkg::Lock::Timeout=600 "${unneeded[@]}"
    fi
    as_root rm -r "$(dirname $installed_packages)"
}

# remove_file PATH: removes a file or directory and any parents left empty, as root if necessary.
remove_file() {
    local directory as=as_root
    directory=$(dirname "$1")
    [ ! -w "$directory" ] || as='command'
    ($as rm -r "$1") || return 0
    ($as rmdir -p "$directory" 2>/dev/null) || true
    echo "Removed $1"
}

# kafka_pcap PREFIX ARGUMENT...: runs the installer of kafka-pcap, as root unless PREFIX is the user's.
kafka_pcap() {
    local as=as_root
    [ "$1" != "$user_prefix" ] || as='command'
    ($as packaging/install-kafka-pcap.sh "${@:2}")
}

remove_kafka_pcap() {
    if [ -d "$1/lib/kafka-pcap" ] && kafka_pcap "$1" --remove "$1"; then
        echo "Removed kafka-pcap from $1"
    fi
}

# Sets kafka_pcap_command, or explains why it could not be installed. A failure does not end the script.
install_kafka_pcap() {
    local target=$system_prefix python=python3
    if [ $mode = user ]; then
        target=$user_prefix
    elif has_apt; then
        python=/usr/bin/python3 # Other users may have no access to one from pyenv or conda.
    fi
    python=${PYTHON:-$python}
    if has_apt && ! "$python" -c 'import ensurepip' 2>/dev/null; then
        (step "Installing packages: python3-venv" install_and_record python3-venv) || true
    fi
    if ! logged "Installing kafka-pcap into $target" kafka_pcap "$target" "$target" "$python"; then
        printf 'kafka-pcap was not installed: %s.\n' "$(tail -n 1 "$log")" >&2
        echo "The plugin works without it. Full log: $log" >&2
        return
    fi
    [ $mode = user ] || remove_kafka_pcap "$user_prefix" # it would come first in PATH
    kafka_pcap_command=$target/bin/kafka-pcap
    if [ "$(command -v kafka-pcap)" -ef "$kafka_pcap_command" ]; then
        kafka_pcap_command=kafka-pcap
    else
        echo "To run it as kafka-pcap: export PATH=\"$target/bin:\$PATH\""
    fi
}

remove() {
    local plugins=(/usr/lib*/wireshark/plugins /usr/lib/*/wireshark/plugins) profile=/usr/share/wireshark/profiles/Kafka
    local user_profile=$user_config/profiles/Kafka files file packaged='' preference_warnings
    if [ -n "$(wireshark_dir "Global Plugins")" ]; then
        plugins=("$(dirname "$(wireshark_dir "Global Plugins")")")
        profile=$(wireshark_dir "Global configuration")/profiles/Kafka
    fi
    files=$(find_plugins "$user_plugins" "${plugins[@]}")
    [ ! -d "$profile" ] || files+=$'\n'$profile
    # Remove the user's copy of the profile only if it is unmodified.
    if diff -r -x recent profile/Kafka "$user_profile" >/dev/null 2>&1; then
        files+=$'\n'$user_profile
    elif [ -d "$user_profile" ]; then
        echo "You have changed your copy of the profile. To remove it: rm -r $user_profile"
    fi
    while IFS= read -r file; do
        if [ -z "$file" ]; then
            continue
        elif dpkg-query -S "$file" >/dev/null 2>&1; then
            packaged=yes
        else
            remove_file "$file"
        fi
    done <<<"$files"
    remove_kafka_pcap "$user_prefix"
    remove_kafka_pcap $system_prefix
    [ -z "$packaged" ] || echo "The plugin is installed by a package. To remove it: $remove_package"
    preference_warnings=$(preference_warnings)
    if [ -n "$preference_warnings" ]; then
        echo "Wireshark will warn about the plugin's saved preferences. Delete the lines that these warnings name:"
        echo "$preference_warnings"
    fi
    remove_packages
}

# Prints a live capture command that works with the current user's privileges.
capture_hint() {
    local filter="-f 'tcp port 9092'" loopback=lo
    [ "$(uname -s)" != Darwin ] || loopback=lo0
    # dumpcap -L opens the interface, so it needs the same privileges as capturing.
    if dumpcap -L -i $loopback >/dev/null 2>&1; then
        echo "  - watch a broker on this machine: tshark -i $loopback $filter -Y kafka"
    elif [ "$(id -u)" != 0 ] && command -v sudo >/dev/null; then
        echo "  - watch a broker on this machine: sudo dumpcap -q -i $loopback $filter -w - | tshark -r - -Y kafka"
    fi
}

if [ "$(id -u)" = 0 ] && [ $mode = user ]; then
    fail "Wireshark ignores personal plugins when run as root. Omit --user, or run as another user."
fi
[ $mode != package ] || has_apt || fail "--package builds a .deb, which requires Debian or Ubuntu."
[ ! -e build ] || [ -w build ] || fail "$PWD/build belongs to another user; remove it first."
mkdir -p build
rm -f "$log" build/install_manifest.txt # an earlier run may have written them as root
: >"$log"

tshark=$(command -v tshark || true)
if [ $mode = remove ]; then
    remove
    exit
fi

prefix=''
options=(-DKAFKA_INSTALL_USER_PLUGIN=OFF)
[ $mode != user ] || options=(-DKAFKA_INSTALL_USER_PLUGIN=ON)
if [ -n "$tshark" ] && ! dpkg-query -S "$(readlink -f "$tshark" 2>/dev/null)" >/dev/null 2>&1; then
    echo "Using the Wireshark that $tshark belongs to"
    prefix=$(dirname "$(dirname "$tshark")")
    options+=("-DCMAKE_PREFIX_PATH=$prefix")
fi
if has_apt; then
    install_dependencies
else
    check_dependencies
fi
tshark=$(command -v tshark) || fail "tshark was installed, but is not in PATH ($PATH)."
series=$("$tshark" --version 2>/dev/null | sed -n '1s/^[^0-9]*\([0-9]*\.[0-9]*\)\..*/\1/p')
series_dir=$series
[ "$(uname -s)" != Darwin ] || series_dir=${series/./-}

if [ $mode != package ]; then
    system_copy=$(wireshark_dir "Global Plugins")/epan/kafka.so
    if dpkg-query -S "$system_copy" >/dev/null 2>&1; then
        fail "the plugin is already installed by a package. Remove it first: $remove_package"
    fi
    # Wireshark warns at every start if a plugin is installed twice.
    [ $mode != user ] || [ ! -e "$system_copy" ] ||
        fail "the plugin is already installed for all users. Remove it first: ./install.sh --remove"
fi

build_plugin() {
    configure build -DCMAKE_BUILD_TYPE=RelWithDebInfo -DKAFKA_SANITIZE=OFF -DKAFKA_WARNINGS_AS_ERRORS=OFF \
        -DKAFKA_TESTS=OFF "${options[@]}"
    build build
}
step "Building for Wireshark $series, which takes a minute or two" build_plugin
sed -n '/^CMake Warning at .*KafkaWireshark/,/^Call Stack/s/^  //p' "$log" >&2
[ -f "build/plugins/$series_dir/epan/kafka.so" ] ||
    fail "$tshark is Wireshark $series, but the development files found are for $(ls build/plugins);" \
        "install those for $series and remove build/."

if [ $mode = package ]; then
    rm -rf build/*.deb build/guides build/kafka-pcap
    scripts/release/bundle-docs.sh build/guides
    step "Building kafka-pcap" scripts/release/bundle-kafka-pcap.sh build/kafka-pcap "${CC:-cc}"
    step "Building the package" cmake -E chdir build cpack
    package=$(ls "$PWD"/build/*.deb)
    cat <<END

$package

To install it on a machine with Wireshark $series or without Wireshark: apt-get install ./$(basename "$package")
END
    exit
fi

if [ $mode = user ]; then
    step "Installing into $user_plugins" cmake --install build
    installed=$user_plugins/$series_dir/epan/kafka.so
    if [ ! -e "$user_config/profiles/Kafka" ]; then
        mkdir -p "$user_config/profiles"
        cp -r profile/Kafka "$user_config/profiles/"
    fi
    old=$(find_plugins "$user_plugins")
else
    step "Installing for all users" as_root cmake --install build
    installed=$system_copy
    old=$(find_plugins "$user_plugins" "${system_copy%/*/epan/kafka.so}")
fi
# Remove copies built for other Wireshark versions, and duplicates that this version would load.
while IFS= read -r file; do
    if [ -n "$file" ] && [[ $file != "${installed%/epan/*}"/* ]] && ! dpkg-query -S "$file" >/dev/null 2>&1; then
        remove_file "$file"
    fi
done <<<"$old"

echo "Decoding a sample: tshark -r $sample -Y kafka"
# Discard stderr, where tshark warns about running as root. The output is validated below.
messages=$("$tshark" -r "$sample" -Y kafka 2>/dev/null) || fail "tshark could not read $sample."
for plugin in "$installed" "${installed%/epan/*}/wiretap/kafka_segment.so"; do
    "$tshark" -G plugins 2>/dev/null | grep -q "[[:space:]]$plugin\$" ||
        fail "$tshark did not load $plugin. (Help → About Wireshark → Plugins lists what it loads.)"
done
case $messages in
    '' | *Malformed* | *"Unsupported API"*) fail "the sample was not decoded correctly: $messages" ;;
esac
lines=$(wc -l <<<"$messages")
head -n 4 <<<"$messages" | cut -c1-120
echo "… and $((lines - 4)) more lines"

kafka_pcap_command=''
[ "${KAFKA_SKIP_PCAP:-}" = 1 ] || install_kafka_pcap

printf '\nThe Kafka plugin is installed: %s\n\nNow you can\n' "$installed"
if command -v wireshark >/dev/null; then
    echo "  - open the sample:                wireshark -C Kafka $sample"
    echo "    (or select the \"Kafka\" profile under Edit → Configuration Profiles)"
elif has_apt; then
    echo "  - install the GUI:                $apt_get install wireshark"
fi
capture_hint
findings="${kafka_pcap_command:+$kafka_pcap_command findings}"
cat <<END
  - find out what is wrong:         ${findings:-tshark -q -z kafka,findings -r} captures/findings/lost-records.pcap.gz
  - see the errors in a capture:    tshark -r captures/java-4.4-errors.pcapng -Y 'kafka.error !== 0'
  - decode another port:            tshark -r captures/java-4.4-nonstd-port-19092.pcapng -d tcp.port==19092,kafka
  - uninstall:                      ./install.sh --remove
END
