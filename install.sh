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

kafka-pcap is installed too, in its own Python environment under /usr/local or ~/.local. This needs Python 3.11 or
later and access to PyPI; the plugin works without it. KAFKA_SKIP_PCAP=1 skips it, and PYTHON selects the interpreter.

  --user      install for the current user only (~/.local/lib/wireshark/plugins); the default on macOS
  --package   build a .deb for machines with the same Wireshark version instead of installing the plugin
  --remove    uninstall the plugin, profile and kafka-pcap; packages and a modified profile are kept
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

# logged_or_exit TEXT COMMAND...: like logged, but on failure prints the last lines and exits.
logged_or_exit() {
    if ! logged "$@"; then
        step_output | tail -n 20 >&2
        echo "Full log: $log" >&2
        exit 1
    fi
}

# wireshark_dir NAME: prints the directory that "tshark -G folders" lists as NAME, or nothing without tshark.
wireshark_dir() {
    tshark -G folders 2>/dev/null | sed -n "s/^$1:[[:space:]]*//p" | head -n 1 || true
}

# Prints Wireshark's warnings about unknown kafka.* preferences in the user's profiles.
preference_warnings() {
    local profile
    {
        # Avoid "-C Default": if the user has no settings, newer versions copy all of Wireshark's data files.
        tshark -r "$sample" -c 1 || true
        for profile in "$user_config"/profiles/*/; do
            [ ! -d "$profile" ] || tshark -C "$(basename "$profile")" -r "$sample" -c 1 || true
        done
    } 2>&1 >/dev/null | tr '\n' ' ' | { grep -o 'No such preference "kafka\.[^"]*" at line [0-9]* of *[^ ]*' || true; }
}

# as_owner PATH COMMAND...: runs COMMAND, which changes PATH. Uses root if the user may not change it.
as_owner() {
    local parent=$1
    until parent=$(dirname "$parent") && [ -d "$parent" ]; do :; done
    if [[ -w $parent && (-w $1 || ! -d $1) ]]; then "${@:2}"; else (as_root "${@:2}"); fi
}

# is_foreign FILE: succeeds if FILE is another project's plugin. Both of this project's plugins contain this text.
is_foreign() {
    [ -s "$1" ] && ! LC_ALL=C grep -qF 'Kafka log segment' "$1"
}

# remove_plugins DIR...: removes the two plugin files from each DIR, such as plugins/4.6. Keeps files that belong to a
# package, and then sets "packaged".
remove_plugins() {
    local directory file
    for directory in "$@"; do
        [[ $directory =~ /[0-9]+[.-][0-9]+$ ]] || continue # Other folders are the user's, such as a backup.
        for file in "$directory/epan/kafka.so" "$directory/wiretap/kafka_segment.so"; do
            if [ ! -f "$file" ]; then
                continue
            elif is_foreign "$file"; then
                echo "Kept $file: it is another project's plugin."
            elif is_packaged "$file"; then
                packaged=yes
            else
                as_owner "$file" rm -f "$file"
                echo "Removed $file"
            fi
        done
    done
}

# remove_folder PATH MARKER COMMAND...: runs the uninstaller COMMAND if the folder has the file that its installer adds.
remove_folder() {
    if [ -e "$1/$2" ]; then
        as_owner "$1" "${@:3}"
    elif [ -e "$1" ]; then
        echo "Kept $1: this script did not install it."
    fi
}

remove_kafka_pcap() {
    remove_folder "$1/lib/kafka-pcap" .wireshark-kafka packaging/install-kafka-pcap.sh --remove "$1"
}

remove_profile() {
    remove_folder "$1/profiles/Kafka" .checksums packaging/install-profile.sh --remove "$1/profiles/Kafka"
}

# Sets kafka_pcap_command, or explains why it could not be installed. A failure does not end the script.
install_kafka_pcap() {
    local target=$system_prefix python=python3
    if [ $mode = user ]; then
        target=$user_prefix
    elif has_apt; then
        python=/usr/bin/python3 # Other users may have no access to one from pyenv or conda.
    fi
    [ -z "${PYTHON:-}" ] || python=$(command -v "$PYTHON" || echo "$PYTHON") # sudo has another PATH.
    if has_apt && has_python "$python" 11 && ! "$python" -c 'import ensurepip' 2>/dev/null; then
        (logged_or_exit "Installing packages: python3-venv" install_packages python3-venv) || true
    fi
    if ! logged "Installing kafka-pcap into $target" \
        as_owner "$target/lib/kafka-pcap" packaging/install-kafka-pcap.sh "$target" "$python"; then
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
    local plugins config packaged='' preference_warnings
    plugins=$(wireshark_dir "Global Plugins")
    config=$(wireshark_dir "Global configuration")
    remove_plugins "$user_plugins"/*
    remove_kafka_pcap "$user_prefix"
    remove_profile "$user_config"
    if [ -n "$plugins" ]; then
        remove_plugins "${plugins%/*}"/*
    else # Wireshark has been uninstalled.
        remove_plugins /usr/lib*/wireshark/plugins/* /usr/lib/*/wireshark/plugins/*
    fi
    if [ -n "$packaged" ]; then
        echo "The plugin is installed by a package. To remove it: $remove_package"
        return
    fi
    remove_kafka_pcap $system_prefix
    remove_profile "${config:-/usr/share/wireshark}"
    echo "The Kafka plugin is uninstalled. No packages were removed."
    preference_warnings=$(preference_warnings)
    if [ -n "$preference_warnings" ]; then
        echo "Wireshark will warn about the plugin's saved preferences. Delete the lines that these warnings name:"
        echo "$preference_warnings"
    fi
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
# Unset the variables that override tshark's folders.
[ -z "${WIRESHARK_PLUGIN_DIR:-}" ] || [ $mode != system ] ||
    echo "Unset WIRESHARK_PLUGIN_DIR before you start Wireshark: it hides the installed plugin." >&2
unset WIRESHARK_PLUGIN_DIR WIRESHARK_DATA_DIR
if [ $mode = remove ]; then
    remove
    exit
fi

check_versions
create_build_dir build
trap 'return_build_dir build' EXIT
rm -f "$log" build/install_manifest*.txt # an earlier run may have written them as root
: >"$log"

find_wireshark
options=(-DKAFKA_INSTALL_USER_PLUGIN=OFF)
[ $mode != user ] || options=(-DKAFKA_INSTALL_USER_PLUGIN=ON)
if has_apt; then
    check_system
    [ $mode != package ] || BUILD_PACKAGES+=(dpkg-dev file python3-venv)
    mapfile -t missing < <(missing_packages "${BUILD_PACKAGES[@]}")
    [ ${#missing[@]} = 0 ] || logged_or_exit "Installing packages: ${missing[*]}" install_packages "${missing[@]}"
else
    check_dependencies
fi
tshark=$(command -v tshark) || fail "tshark was installed, but is not in PATH ($PATH)."
series=$(wireshark_series)
series_dir=$series
[ "$(uname -s)" != Darwin ] || series_dir=${series/./-}

system_copy=$(wireshark_dir "Global Plugins")/epan/kafka.so
if [ $mode != package ]; then
    for file in {"${system_copy%/epan/*}","$user_plugins/$series_dir"}/{epan/kafka,wiretap/kafka_segment}.so; do
        ! is_foreign "$file" || fail "$file is another project's plugin. Move it first."
    done
    ! is_packaged "$system_copy" || fail "the plugin is already installed by a package. Remove it first: $remove_package"
    # Wireshark warns at every start if a plugin is installed twice.
    [ $mode != user ] || [ ! -e "$system_copy" ] ||
        fail "the plugin is already installed for all users. Remove it first: ./install.sh --remove"
fi

build_plugin() {
    configure_native build -DKAFKA_ANALYZER=ON -DKAFKA_SANITIZE=OFF -DKAFKA_TESTS=OFF "${options[@]}"
    build build
}
logged_or_exit "Building for Wireshark $series, which takes a minute or two" build_plugin
sed -n '/^CMake Warning at .*KafkaWireshark/,/^Call Stack/s/^  //p' "$log" >&2
[ -f "build/plugins/$series_dir/epan/kafka.so" ] ||
    fail "$tshark is Wireshark $series, but the development files found are for $(ls build/plugins);" \
        "install those for $series and remove build/."

if [ $mode = package ]; then
    rm -rf build/*.deb build/guides build/kafka-pcap
    scripts/release/bundle-docs.sh build/guides
    logged_or_exit "Building kafka-pcap" scripts/release/bundle-kafka-pcap.sh build/kafka-pcap "${CC:-cc}"
    logged_or_exit "Building the package" cmake -E chdir build cpack
    package=$(ls "$PWD"/build/*.deb)
    cat <<END

$package

To install it on a machine with Wireshark $series or without Wireshark: apt-get install ./$(basename "$package")
END
    exit
fi

if [ $mode = user ]; then
    installed=$user_plugins/$series_dir/epan/kafka.so
    logged_or_exit "Installing into $user_plugins" cmake --install build --component plugins
    packaging/install-profile.sh profile/Kafka "$user_config/profiles/Kafka"
else
    installed=$system_copy
    logged_or_exit "Installing for all users" as_root cmake --install build --component plugins
    as_root packaging/install-profile.sh profile/Kafka "$(wireshark_dir "Global configuration")/profiles/Kafka"
    remove_plugins "$user_plugins/$series_dir" # Wireshark would load both copies.
fi

echo "Decoding a sample: tshark -r $sample -Y kafka"
# Discard stderr, where tshark warns about running as root. The output is validated below.
messages=$("$tshark" -r "$sample" -Y kafka 2>/dev/null) || fail "tshark could not read $sample."
for plugin in "$installed" "${installed%/epan/*}/wiretap/kafka_segment.so"; do
    "$tshark" -G plugins 2>/dev/null | grep -F "$plugin" >/dev/null ||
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
