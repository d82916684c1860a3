#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks C formatting (clang-format), shell scripts (shellcheck) and Python (ruff). Installs missing tools.
# With --fix, reformats C and Python and applies ruff's safe fixes.
set -euo pipefail

cd "$(dirname "$0")/.."
. scripts/system.sh

RUFF_VERSION=0.17.8

case $* in
    '') clang_format=(--dry-run -Werror) ruff_check=() ruff_format=(--check) ;;
    --fix) clang_format=(-i) ruff_check=(--fix) ruff_format=() ;;
    *) fail "usage: scripts/lint.sh [--fix]" ;;
esac

for tool in clang-format shellcheck; do
    command -v $tool >/dev/null || install_packages $tool
done

# Debian 12 does not package ruff, and its findings and formatting vary between versions.
venv=build/ruff-$RUFF_VERSION
if [ ! -x $venv/bin/ruff ]; then
    python3 -c 'import ensurepip' 2>/dev/null || install_packages python3-venv
    python3 -m venv --clear $venv
    $venv/bin/pip install --quiet --disable-pip-version-check "ruff==$RUFF_VERSION"
fi

status=0
find plugin tests bench scripts -name '*.[ch]' -print0 | xargs -0 clang-format "${clang_format[@]}" || status=1
mapfile -t scripts < <(grep -rlE '^#!.*\b(ba)?sh$' --exclude-dir=.git --exclude-dir='build*' .)
shellcheck -x scripts/system.sh "${scripts[@]}" || status=1
$venv/bin/ruff check "${ruff_check[@]}" bench tests tools || status=1
$venv/bin/ruff format "${ruff_format[@]}" bench tests tools || status=1
exit $status
