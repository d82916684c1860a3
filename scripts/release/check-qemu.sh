#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Usage: scripts/release/check-qemu.sh [--only REGEX]
# Compares the Linux arm64 plugins, in Debian's tshark under QEMU, with the native ones.
set -euo pipefail

cd "$(dirname "$0")/../.."
. scripts/release/emulation.sh

root=$KAFKA_RELEASE_DIR/tshark-linux-arm64

install_packages qemu-user-static
build_plugins linux-arm64
cached tshark-linux-arm64 mmdebstrap --quiet --variant=extract --arch=arm64 --include=tshark \
    --aptopt='Acquire::Check-Valid-Until "false"' bookworm . "$(debian_mirror)"
zig cc -target aarch64-linux-gnu.2.28 -O2 -shared -o "$root/fork_server.so" tests/common/fork_server.c
python3 -m tests.compare.platforms qemu "$root" "$KAFKA_RELEASE_DIR/linux-arm64-4.0/plugins" "$@"
