#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks C formatting (clang-format), shell scripts (shellcheck), Python (ruff) and the types in tools/ (mypy). Installs
# missing tools. With --fix, reformats C and Python and applies ruff's safe fixes. With --changed, checks only the
# changed files, and does not download ruff or mypy.
set -euo pipefail

cd "$(dirname "$0")/.."
. scripts/system.sh

RUFF_VERSION=0.17.8
MYPY_VERSION=2.5.0
# The dependencies of mypy, and stubs for those of kafka-pcap.
MYPY_PACKAGES=(ast_serialize==0.13.1 librt==0.17.0 mypy_extensions==1.2.0 typing_extensions==4.16.0
    types-psutil==7.2.2.20261223 types-tqdm==4.70.0.20261217)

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

mypy_venv=build/mypy-$MYPY_VERSION
[ "$*" = --changed ] || install_venv $mypy_venv "mypy==$MYPY_VERSION" "${MYPY_PACKAGES[@]}"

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
# A change can break the types in other files, so mypy checks all that pyproject.toml lists.
if grep -qE '^tools/.*\.py$' <<<"$files"; then
    if [ -x $mypy_venv/bin/mypy ]; then
        $mypy_venv/bin/mypy || status=1
    else
        announce "Types were not checked: run scripts/lint.sh once to install mypy"
    fi
fi
exit $status
