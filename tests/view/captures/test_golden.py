# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares decoded values with reviewed golden files. Run update_golden.py after an intended change."""

import difflib

from tests.view.captures.golden import GOLDEN, golden_path, render
from tests.view.captures.sample import View


def test_golden(view: View) -> None:
    path = golden_path(view.capture.name)
    assert path.exists() == (view.capture.name in GOLDEN)
    if path.exists():
        want = path.read_text(encoding="utf-8").splitlines()
        got = render(view.shown_two_pass).splitlines()
        assert "\n".join(difflib.unified_diff(want, got, "golden", "shown", lineterm="", n=4)) == ""
