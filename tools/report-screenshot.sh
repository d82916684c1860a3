#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Takes docs/report.png in headless Chromium. Needs the plugin and the environment that ./test.sh creates in build/.
set -euo pipefail

cd "$(dirname "$0")/.."
. scripts/system.sh

[ -x build/venv/bin/python ] || fail "run ./test.sh first."
install_packages chromium fonts-liberation pngquant optipng

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
chromium=(chromium --headless --disable-gpu --disable-quic --no-first-run --disable-background-networking
    --disable-component-update --disable-sync --hide-scrollbars --user-data-dir="$scratch/profile")
user=()
if [ "$(id -u)" = 0 ]; then # Wireshark would ignore WIRESHARK_PLUGIN_DIR, and Chromium would not start.
    user=(setpriv --reuid=65534 --regid=65534 --clear-groups --inh-caps=+dac_override --ambient-caps=+dac_override)
    chromium+=(--no-sandbox)
    chown 65534 "$scratch"
fi

"${user[@]}" env HOME="$scratch" WIRESHARK_PLUGIN_DIR="$PWD/build/plugins" PYTHONPATH=tools/kafka-pcap \
    build/venv/bin/python -B -m kafka_pcap report captures/findings/lost-records.pcap.gz -o "$scratch/report.html"
"${chromium[@]}" --window-size=1440,744 --screenshot="$scratch/picture.png" "file://$scratch/report.html" \
    2>"$scratch/log" || fail "Chromium failed: $(cat "$scratch/log")"
pngquant --force --nofs --output docs/report.png 128 "$scratch/picture.png"
optipng -quiet -strip all docs/report.png
