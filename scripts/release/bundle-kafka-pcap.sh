#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Usage: scripts/release/bundle-kafka-pcap.sh DIR [COMPILER...]
# Puts the wheel of kafka-pcap and its installer into DIR. With the command of a C compiler for Linux, adds the preload
# library of "kafka-pcap record", so that users need no compiler. KAFKA_PCAP_WHEEL names a wheel that is already built.
set -euo pipefail

cd "$(dirname "$0")/../.."

mkdir -p "$1"
if [ -n "${KAFKA_PCAP_WHEEL:-}" ]; then
    cp "$KAFKA_PCAP_WHEEL" "$1"
else
    scripts/release/wheel.sh "$1"
fi
cp packaging/install-kafka-pcap.sh "$1"
[ $# = 1 ] ||
    "${@:2}" -std=c17 -O2 -s -shared -fPIC -U_FORTIFY_SOURCE -o "$1/preload.so" tools/kafka-pcap/kafka_pcap/record/preload.c
