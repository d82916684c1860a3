#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Usage: tests/project/installer/install-under-wine.sh TSHARK_DIR
# Tests the installer of the Windows build for 4.0. scripts/release/check-wine.sh sets up Wine and runs this.
set -euo pipefail

. scripts/system.sh

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# These names contain characters that are special to cmd.exe.
archive="$work/archive (1)"
config="$work/R&D (ü)!"
install_packages unzip
scripts/release/archive.sh windows-x64 4.0 "$work"
unzip -q "$work"/*.zip -d "$work"
mv "$work"/wireshark-kafka-*/ "$archive"
cd "$archive"
unset TSHARK
export CI=true WIRESHARK_APPDATA="Z:${config//\//\\}"

# expect STATUS TEXT COMMAND...
expect() {
    local status=0
    wine "${@:3}" >"$work/output" 2>&1 </dev/null || status=$?
    [[ $status = "$1" && $(<"$work/output") = *"$2"* ]] ||
        fail "${*:3}: expected status $1 and \"$2\", got $status and: $(<"$work/output")"
}

expect_no_plugins() {
    [ -z "$(find "$config" -name '*.dll')" ] || fail "plugins remain in $config"
}

expect 1 "Wireshark was not found" cmd /c install.cmd
export WINEPATH="Z:${1//\//\\}"
expect 0 "Installed the Kafka plugin" cmd /c install.cmd
diff -r profile "$config/profiles"
expect 0 user1@example.com tshark.exe -r sample.pcapng -q -z kafka,records
expect 0 "Installed the Kafka plugin" cmd /c install.cmd
expect 0 "Removed the Kafka plugin" cmd /c uninstall.cmd
expect_no_plugins

echo "another project's" >"$config/plugins/4.0/epan/kafka.dll"
expect 1 "did not install" cmd /c install.cmd
expect 1 "did not install" cmd /c uninstall.cmd
grep -q another "$config/plugins/4.0/epan/kafka.dll"
rm "$config/plugins/4.0/epan/kafka.dll"

echo "not a library" >plugins/4.0/epan/kafka.dll
expect 1 "could not load the plugin" cmd /c install.cmd
expect_no_plugins

sed -i 's/series=4.0/series=4.6/' install.cmd
expect 1 "Extract the whole archive" cmd /c install.cmd
mv plugins/4.0 plugins/4.6
expect 1 "yours is version 4.0" cmd /c install.cmd
expect_no_plugins
echo "The Windows installer works."
