#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Builds the release archives, the Debian packages, the wheel of kafka-pcap and their checksums in dist/.
set -euo pipefail
umask 022

cd "$(dirname "$0")/.."
. scripts/system.sh
. scripts/release/debian.sh

usage() {
    cat <<'END'
Usage: scripts/release.sh [TARGET-SERIES]...

Builds release files in dist/ and updates dist/SHA256SUMS. For example: scripts/release.sh windows-x64-4.6 deb-4.4
Without arguments, empties dist/ and builds every archive for Wireshark 4.4 and 4.6, and all Debian packages.
Each of them contains the wheel of kafka-pcap, which is also put into dist/.

  TARGET   windows-x64, macos-arm64, macos-x86_64, linux-amd64 or linux-arm64 for an archive;
           deb for a Debian package, which is built from scratch in a chroot and needs root
  SERIES   4.0, 4.4 or 4.6

Missing tools are installed. Downloads and builds are kept in KAFKA_RELEASE_DIR (default: build-release).
END
}

build_deb() {
    install_packages "${BOOTSTRAP_PACKAGES[@]}"
    KAFKA_CHROOT_SHARE=dist scripts/run-in-chroot.sh "$(suite_of "$1")" \
        "KAFKA_PCAP_WHEEL=/mnt/${KAFKA_PCAP_WHEEL##*/} ./install.sh --package" "cp build/*.deb /mnt"
}

case ${1:-} in
    --help | -h) usage && exit ;;
    '')
        set -- {windows-x64,macos-arm64,macos-x86_64,linux-amd64,linux-arm64}-{4.4,4.6} deb-{4.0,4.4,4.6}
        rm -f dist/wireshark-kafka*
        ;;
esac
for item in "$@"; do
    [[ $item =~ ^(windows-x64|macos-(arm64|x86_64)|linux-(amd64|arm64)|deb)-4\.[046]$ ]] ||
        fail "unknown target '$item'; see --help."
done

mkdir -p dist
rm -f dist/SHA256SUMS dist/kafka_pcap-*.whl
trap end_steps EXIT
step wheel
scripts/release/wheel.sh dist
KAFKA_PCAP_WHEEL=$(realpath dist/kafka_pcap-*.whl)
export KAFKA_PCAP_WHEEL
for item in "$@"; do
    step "$item"
    target=${item%-*} series=${item##*-}
    if [ "$target" = deb ]; then
        build_deb "$series"
    else
        scripts/release/build.sh "$target" "$series"
        scripts/release/archive.sh "$target" "$series" dist
    fi
done

announce dist/SHA256SUMS
(cd dist && sha256sum kafka_pcap-*.whl wireshark-kafka* | tee SHA256SUMS)
