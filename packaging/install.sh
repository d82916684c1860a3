#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Installs the prebuilt Kafka plugin, its profile and kafka-pcap for the current user, on Linux or macOS.
set -eu
unset WIRESHARK_PLUGIN_DIR # It would hide the plugins that are installed for all users.

series='@SERIES@'
target='@TARGET@'
archive=$(dirname "$0")

usage() {
    cat <<END
Usage: ./install.sh [--remove]

Installs the Kafka plugin for Wireshark $series ($target) and kafka-pcap for the current user, or removes them.
kafka-pcap needs Python 3.11 or later and access to PyPI; the plugin works without it. KAFKA_SKIP_PCAP=1 skips it.
If Wireshark is not found, or you have several, set TSHARK to the path of its tshark.
PYTHON selects the Python interpreter.
END
}

fail() {
    printf 'install.sh: %s\n' "$*" >&2
    exit 1
}

# These are Wireshark's own rules. Asking tshark would not work after Wireshark has been upgraded or removed.
case $target in
    macos-*) plugins=$HOME/.local/lib/wireshark/plugins/${series%.*}-${series#*.} ;;
    *) plugins=$HOME/.local/lib/wireshark/plugins/$series ;;
esac
config=${XDG_CONFIG_HOME:-$HOME/.config}/wireshark
[ -d "$config" ] || [ ! -d "$HOME/.wireshark" ] || config=$HOME/.wireshark
profile=${WIRESHARK_CONFIG_DIR:-$config}/profiles/Kafka

# is_foreign FILE: succeeds if FILE is another project's plugin. Both of this project's plugins contain this text.
is_foreign() {
    [ -s "$1" ] && ! LC_ALL=C grep -qF 'Kafka log segment' "$1"
}

remove_plugins() {
    rm -f "$plugins/epan/kafka.so" "$plugins/wiretap/kafka_segment.so"
}

kafka_pcap() {
    bash "$archive/kafka-pcap/install-kafka-pcap.sh" "$@"
}

remove() {
    [ -e "$plugins/epan/kafka.so" ] || echo "The Kafka plugin is not installed in $plugins"
    for file in "$plugins/epan/kafka.so" "$plugins/wiretap/kafka_segment.so"; do
        if is_foreign "$file"; then
            echo "Kept $file: it is another project's plugin."
        elif [ -f "$file" ]; then
            rm -f "$file"
            echo "Removed $file"
        fi
    done
    for file in "${plugins%/*}"/[0-9][.-][0-9]/epan/kafka.so; do
        if [ -f "$file" ] && ! is_foreign "$file"; then
            echo "Kept the profile and kafka-pcap for the plugin of another Wireshark series: $file"
            return
        fi
    done
    kafka_pcap --remove "$HOME/.local"
    sh "$archive/profile/install-profile.sh" --remove "$profile"
}

case $* in
    '') ;;
    --remove) remove; exit ;;
    --help | -h) usage; exit ;;
    *) usage >&2; exit 2 ;;
esac

# On macOS the processor is not checked, because Wireshark or this shell may be running under Rosetta.
case $target/$(uname -sm) in
    'linux-amd64/Linux x86_64' | 'linux-arm64/Linux aarch64' | macos-*/Darwin*) ;;
    *) fail "this archive is for $target, but this system is $(uname -sm)." ;;
esac

app=Applications/Wireshark.app/Contents/MacOS
PATH=$PATH:/$app:$HOME/$app
tshark=${TSHARK:-$(command -v tshark || true)}
# Some distributions package the GUI without tshark.
program=${tshark:-wireshark}
found=$("$program" --version 2>/dev/null | sed -n '1s/^[^0-9]*\([0-9]*\.[0-9]*\)\..*/\1/p')
[ -n "$found" ] || fail "Wireshark was not found. Install Wireshark $series, or set TSHARK to the path of its tshark."
[ "$found" = "$series" ] ||
    fail "this archive is for Wireshark $series, but $program is version $found." \
        "Use an archive for $found, or build the plugin from source."

global=
[ -z "$tshark" ] || global=$("$tshark" -G folders 2>/dev/null | sed -n 's/^Global Plugins:[[:space:]]*//p')
[ "$(id -u)" != 0 ] ||
    fail "Wireshark ignores personal plugins when run as root. Run this script as another user, or copy the" \
        "folders in plugins/$series/ to ${global:-the global plugin folder} to install for all users."
# Wireshark warns at every start if a plugin is installed twice.
[ ! -e "$global/epan/kafka.so" ] || fail "a Kafka plugin is already installed for all users in $global. Remove it first."

for file in epan/kafka.so wiretap/kafka_segment.so; do
    ! is_foreign "$plugins/$file" || fail "$plugins/$file is another project's plugin. Move it first."
done

# Overwriting the files in place would crash a running Wireshark.
remove_plugins
mkdir -p "$plugins/epan" "$plugins/wiretap"
for file in epan/kafka.so wiretap/kafka_segment.so; do
    cp "$archive/plugins/$series/$file" "$plugins/$file"
    # macOS does not load downloaded libraries while they have this attribute.
    xattr -d com.apple.quarantine "$plugins/$file" 2>/dev/null || true
done
if [ -n "$tshark" ] && [ "$("$tshark" -G plugins | grep -cE '^kafka(_segment)?\.so')" != 2 ]; then
    remove_plugins
    fail "$tshark could not load the plugin, so it was removed. Is this Wireshark built for $target?"
fi
sh "$archive/profile/install-profile.sh" "$archive/profile/Kafka" "$profile"

cat <<END
Installed the Kafka plugin in $plugins
Restart Wireshark, open sample.pcapng and select "Kafka" under Edit > Configuration Profiles, or run:
    $program -r "$archive/sample.pcapng" -Y kafka
END

[ "${KAFKA_SKIP_PCAP:-}" != 1 ] || exit 0
printf '\nInstalling kafka-pcap, which takes a minute\n'
if ! output=$(kafka_pcap "$HOME/.local" 2>&1); then
    printf '%s\n' "$output" | grep '^ERROR' | tail -n 2 >&2
    printf 'kafka-pcap was not installed: %s.\n' "$(printf '%s\n' "$output" | tail -n 1)" >&2
    echo "The plugin works without it." >&2
elif [ "$(command -v kafka-pcap)" = "$HOME/.local/bin/kafka-pcap" ]; then
    echo "Installed kafka-pcap in $HOME/.local/bin"
else
    echo "Installed kafka-pcap. To use it, run: export PATH=\"\$HOME/.local/bin:\$PATH\""
fi
