#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Usage: scripts/tidy.sh [--changed | --shallow] [BUILD_DIR]
# Runs clang-tidy on the plugin, the unit tests and the preload library, or only on the changed files. A changed header
# is checked through the source file of the same name, or else the first one that includes it.
# With --shallow, the static analyzer follows fewer paths through each function.
# BUILD_DIR (default: build) must have been configured.
set -euo pipefail

cd "$(dirname "$0")/.."
. scripts/system.sh

scope=
options=(--quiet)
case ${1:-} in
    --changed) scope=$1 && shift ;;
    --shallow) options+=('--extra-arg='{-Xclang,-analyzer-config,-Xclang,max-nodes=10000}) && shift ;;
esac
dir=${1:-build}

command -v clang-tidy >/dev/null || install_packages clang-tidy
cmake --build "$dir" --target kafka_schema >/dev/null

source_files "$scope" | while IFS= read -r file; do
    case $file in
        plugin/*.c | tests/unit/*.c | tools/*.c) echo "$file" ;;
        plugin/*.h | tests/unit/*.h)
            name=${file#plugin/}
            ls "${file%.h}.c" 2>/dev/null ||
                grep -rlF --include='*.c' "#include \"${name#tests/unit/}\"" plugin tests/unit | sort | sed -n 1p || true
            ;;
    esac
done | sort -u | xargs -r -d '\n' -n 1 -P "$(nproc)" clang-tidy "${options[@]}" -p "$dir"
