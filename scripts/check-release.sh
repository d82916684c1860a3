#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests the cross-compiled plugins as far as Debian can. Each check is a script in scripts/release/.
set -euo pipefail

cd "$(dirname "$0")/.."
. scripts/system.sh

CHECKS=(symbols install wine qemu)

usage() {
    cat <<'END'
Usage: scripts/check-release.sh [CHECK]...

Runs the given checks (default: all) and stops at the first failure. Run it as root on Debian bookworm for amd64, after
scripts/release.sh. Downloads and builds are cached in KAFKA_RELEASE_DIR (default: build-release).

  symbols   check the imports and entry points of the plugins in every archive
  install   install the Linux archives and packages on minimal Debian systems that have only tshark
  wine      install the Windows build for Wireshark 4.0 and compare it with the native build; needs micromamba
  qemu      compare the Linux arm64 build for Wireshark 4.0 with the native build

The comparisons build the native plugin unless KAFKA_PLUGIN_DIR is set. To repeat a part of one, run its script, as in
scripts/release/check-wine.sh --only 'streams|options/'.
END
}

case ${1:-} in
    --help | -h) usage && exit ;;
    '') set -- "${CHECKS[@]}" ;;
esac
for check in "$@"; do
    [[ $check != *" "* && " ${CHECKS[*]} " == *" $check "* ]] || fail "unknown check '$check'; see --help."
done

trap end_steps EXIT
for check in "$@"; do
    step "$check"
    "scripts/release/check-$check.sh"
done
announce "Passed: $*"
