# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Shared by check-wine.sh and check-qemu.sh. Source it from the top directory.

. scripts/system.sh
. scripts/release/debian.sh

top=$PWD

# build_plugins TARGET: builds the plugins for TARGET, and the native ones unless KAFKA_PLUGIN_DIR is set.
build_plugins() {
    install_packages "${BUILD_PACKAGES[@]}" "${BOOTSTRAP_PACKAGES[@]}"
    [[ $(pkg-config --modversion wireshark) == 4.0.* ]] || fail "this check needs Wireshark 4.0 (Debian bookworm)."
    if [ -z "${KAFKA_PLUGIN_DIR:-}" ]; then
        cmake --preset release
        cmake --build --preset release --target kafka kafka_segment fork_server
    fi
    "$top/scripts/release/build.sh" "$1" 4.0
}
