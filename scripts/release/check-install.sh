#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Usage: scripts/release/check-install.sh [SERIES]...
# Tests the Linux archives and Debian packages in dist/ on a minimal Debian for each Wireshark series. Requires root.
set -euo pipefail
shopt -s nullglob

cd "$(dirname "$0")/../.."
. scripts/system.sh
. scripts/release/debian.sh

[ $# -gt 0 ] || set -- 4.0 4.4 4.6
install_packages "${BOOTSTRAP_PACKAGES[@]}" qemu-user-static
share=$(mktemp -d "${TMPDIR:-/var/tmp}/kafka-install-XXXXXX")
trap 'rm -rf "$share"' EXIT
cp -r dist/. /usr/bin/qemu-aarch64-static "$share"
chmod -R a+rX "$share"

tested=()
for series in "$@"; do
    suite=$(suite_of "$series")
    # The package comes last, because it installs libraries that the archives must not need.
    files=(dist/*"-wireshark$series"-linux-*.tar.gz dist/*"+wireshark$series"_*.deb)
    [ ${#files[@]} -gt 0 ] || continue
    if [[ ${files[*]} = *linux-arm64* ]]; then
        announce "Unpacking tshark $series for arm64"
        rm -rf "$share/arm64"
        mmdebstrap --quiet --variant=extract --arch=arm64 --include=tshark,coreutils \
            --aptopt='Acquire::Check-Valid-Until "false"' "$suite" "$share/arm64" "$(debian_mirror)"
    fi
    KAFKA_CHROOT_SHARE=$share scripts/run-in-chroot.sh "$suite" \
        "tests/project/installer/install-release.sh $series ${files[*]/#dist//mnt}"
    tested+=("${files[@]}")
done
[ ${#tested[@]} -gt 0 ] || fail "dist/ has nothing to install. Run scripts/release.sh first."
announce "Installed, used and removed:"
printf '%s\n' "${tested[@]}"
