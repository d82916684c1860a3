# SPDX-License-Identifier: GPL-2.0-or-later
"""The plugin avoids what Wireshark 5.0 removes, which no build in CI would reveal."""

import re

from tests.common.tshark import REPO

SOURCES = {path: path.read_text(encoding="utf-8") for path in sorted((REPO / "plugin").rglob("*.[ch]"))}
# A call with a negative literal, also as the result of "?:". Earlier arguments may nest two levels of parentheses.
NEGATIVE_ARGUMENT = re.compile(r"\btvb_\w+\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*?[,?:]\s*-\s*\d")


def uses(pattern: re.Pattern[str]) -> list[str]:
    return [f"{path.name}: {match[0]}" for path, code in SOURCES.items() for match in pattern.finditer(code)]


def test_tvb_functions_get_no_negative_arguments() -> None:
    """Offsets and lengths are unsigned in 5.0, so -1 still compiles but no longer means "the rest"."""
    assert NEGATIVE_ARGUMENT.search("tvb_get_ptr(f(g(tvb)), 0,\n -1)")
    assert not NEGATIVE_ARGUMENT.search("f(tvb_get_ptr(tvb, 0, size - 1), -1)")
    assert uses(NEGATIVE_ARGUMENT) == []


def test_gui_library_is_not_linked() -> None:
    """In 5.0, tshark could not load a plugin that needs it."""
    assert uses(re.compile(r"#include <.*(plugin_if|uiqt/).*|\bplugin_if_\w+\(")) == []
