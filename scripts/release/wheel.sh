#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Usage: scripts/release/wheel.sh DIR
# Builds the wheel of kafka-pcap in DIR. Needs Python 3.11 and access to PyPI.
set -euo pipefail

cd "$(dirname "$0")/../.."
. scripts/system.sh

environment=$(mktemp -d)
trap 'rm -rf "$environment"' EXIT
python3 -c 'import ensurepip' 2>/dev/null || install_packages python3-venv
python3 -m venv "$environment"
SOURCE_DATE_EPOCH=$(source_date) \
    "$environment/bin/pip" wheel --quiet --disable-pip-version-check --no-deps --wheel-dir "$1" ./tools/kafka-pcap
