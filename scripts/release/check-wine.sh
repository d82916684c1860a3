#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Usage: scripts/release/check-wine.sh [--only REGEX]
# Compares the Windows plugins under Wine with the native ones. tshark.exe is built from Debian's sources with MinGW and
# has few dissectors. Like the official one, it uses Microsoft's C runtime and a GLib built by MSVC.
set -euo pipefail

cd "$(dirname "$0")/../.."
. scripts/release/emulation.sh

# Leaves tshark.exe and its DLLs in the current directory.
build_tshark() {
    command -v micromamba >/dev/null || fail "micromamba is required to download GLib for Windows from conda-forge."
    CONDA_OVERRIDE_WIN=10 micromamba create --quiet --yes --prefix "$PWD/conda" --platform win-64 \
        --override-channels --channel conda-forge libglib=2.88 pcre2=10
    mkdir wireshark c-ares
    (cd wireshark && unpack_source bookworm wireshark)
    (cd c-ares && unpack_source bookworm c-ares)
    mv c-ares/include .
    "$top/scripts/release/glibconfig.sh" windows-x64 \
        </usr/lib/x86_64-linux-gnu/glib-2.0/include/glibconfig.h >include/glibconfig.h
    KAFKA_CHROOT_SHARE=$PWD "$top/scripts/run-in-chroot.sh" forky scripts/release/compile-tshark-exe.sh
    mv build/run/*.{exe,dll} .
    rm -rf build c-ares conda include wireshark
}

install_packages wine wine64 bzip2
build_plugins windows-x64
cached tshark-windows-x64 build_tshark

# With Wine's debugger enabled, a crash would have exit status 0. A missing DLL has status 53 and no message.
export WINEDLLOVERRIDES='mscoree,mshtml,winedbg.exe,winemenubuilder.exe=;ucrtbase,vcruntime140=n,b'
export WINEPREFIX=$KAFKA_RELEASE_DIR/wine-prefix WINEDEBUG=-all TZ=UTC LC_ALL=C.UTF-8
mkdir -p "$WINEPREFIX"
trap 'wineserver --kill' EXIT
wineserver --persistent
wine cmd /c exit
tests/project/installer/install-under-wine.sh "$KAFKA_RELEASE_DIR/tshark-windows-x64"
python3 -m tests.compare.platforms wine "$KAFKA_RELEASE_DIR"/{tshark-windows-x64,windows-x64-4.0/plugins} "$@"
