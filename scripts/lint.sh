#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks C formatting (clang-format), shell scripts (shellcheck) and Python (ruff). Installs missing tools.
# With --fix, reformats C and Python and applies ruff's safe fixes. With --changed, checks only the changed files, and
# does not download ruff.
set -euo pipefail

cd "$(dirname "$0")/.."
. scripts/system.sh

RUFF_VERSION=0.17.8

case $* in
    '' | --changed) clang_format=(--dry-run -Werror) ruff_check=() ruff_format=(--check) ;;
    --fix) clang_format=(-i) ruff_check=(--fix) ruff_format=() ;;
    *) fail "usage: scripts/lint.sh [--fix | --changed]" ;;
esac

for tool in clang-format shellcheck; do
    command -v $tool >/dev/null || install_packages $tool
done

# Debian 12 does not package ruff, and its findings and formatting vary between versions.
venv=build/ruff-$RUFF_VERSION
if [ ! -x $venv/bin/ruff ] && [ "$*" != --changed ]; then
    python3 -c 'import ensurepip' 2>/dev/null || install_packages python3-venv
    python3 -m venv --clear $venv
    $venv/bin/pip install --quiet --disable-pip-version-check "ruff==$RUFF_VERSION"
fi

files=$(source_files "$*")
mapfile -t c_files < <(grep -E '^(plugin|tests|bench|scripts|tools)/.*\.[ch]$' <<<"$files")
mapfile -t python_files < <(grep -E '^(bench|tests|tools)/.*\.py$' <<<"$files")
mapfile -t scripts < <(printf '%s' "$files" | xargs -r -d '\n' grep -lE '^#!.*\b(ba)?sh$|^# shellcheck shell=')

status=0
[ ${#c_files[@]} = 0 ] || clang-format "${clang_format[@]}" "${c_files[@]}" || status=1
[ ${#scripts[@]} = 0 ] || shellcheck -x "${scripts[@]}" || status=1
if [ ${#python_files[@]} -gt 0 ] && [ -x $venv/bin/ruff ]; then
    $venv/bin/ruff check "${ruff_check[@]}" "${python_files[@]}" || status=1
    $venv/bin/ruff format "${ruff_format[@]}" "${python_files[@]}" || status=1
elif [ ${#python_files[@]} -gt 0 ]; then
    announce "Python files were not checked: run scripts/lint.sh once to install ruff"
fi
exit $status
