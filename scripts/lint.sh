#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks C formatting (clang-format), shell scripts (shellcheck), Python (ruff), the types in tools/ (mypy), spelling
# (codespell) and repeated words. Installs missing tools. With --fix, reformats C and Python and applies ruff's safe
# fixes. With --changed, checks only the changed files, and downloads nothing from PyPI.
set -euo pipefail

cd "$(dirname "$0")/.."
. scripts/system.sh

# Versions are pinned because results vary between them. The list includes mypy's dependencies and type stubs.
LINT_PACKAGES=(ruff==0.17.8 mypy==2.5.0 codespell==2.4.3
    ast_serialize==0.13.1 librt==0.17.0 mypy_extensions==1.2.0 typing_extensions==4.16.0
    types-psutil==7.2.2.20261223 types-tqdm==4.70.0.20261217)

case $* in
    '' | --changed) clang_format=(--dry-run -Werror) ruff_check=() ruff_format=(--check) ;;
    --fix) clang_format=(-i) ruff_check=(--fix) ruff_format=() ;;
    *) fail "usage: scripts/lint.sh [--fix | --changed]" ;;
esac

for tool in clang-format shellcheck; do
    command -v $tool >/dev/null || install_packages $tool
done

venv=build/lint
[ "$*" = --changed ] || install_venv $venv "${LINT_PACKAGES[@]}"

files=$(source_files "$*")
mapfile -t c_files < <(grep -E '^(plugin|tests|bench|scripts|tools)/.*\.[ch]$' <<<"$files")
mapfile -t python_files < <(grep -E '^(bench|tests|tools)/.*\.py$' <<<"$files")
mapfile -t scripts < <(printf '%s' "$files" | xargs -r -d '\n' grep -lE '^#!.*\b(ba)?sh$|^# shellcheck shell=')
# The texts exclude recorded data and the message definitions.
mapfile -t texts < <(grep -E '\.(md|ini|[ch]|py|sh|cmd|cmake|js|html|sql|yml)$|^(packaging|profile)/|^schema/[^/]*$' <<<"$files")

status=0
[ ${#c_files[@]} = 0 ] || clang-format "${clang_format[@]}" "${c_files[@]}" || status=1
[ ${#scripts[@]} = 0 ] || shellcheck -x "${scripts[@]}" || status=1
if [ ! -d $venv ]; then
    announce "Python and spelling were not checked: run scripts/lint.sh once to install the tools"
    exit $status
fi
if [ ${#python_files[@]} -gt 0 ]; then
    $venv/bin/ruff check "${ruff_check[@]}" "${python_files[@]}" || status=1
    $venv/bin/ruff format "${ruff_format[@]}" "${python_files[@]}" || status=1
fi
if [ ${#texts[@]} -gt 0 ]; then
    $venv/bin/codespell "${texts[@]}" || status=1
    $venv/bin/python -B -m tools.repeated_words "${texts[@]}" || status=1
fi
# A change can break the types in other files, so mypy checks all that pyproject.toml lists.
! grep -qE '^tools/.*\.py$' <<<"$files" || $venv/bin/mypy || status=1
exit $status
