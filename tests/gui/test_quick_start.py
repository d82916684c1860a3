# SPDX-License-Identifier: GPL-2.0-or-later
"""The README's quick start works in the real GUI."""

import re

import pytest

from tests.common.tshark import REPO
from tests.gui.desktop import Desktop, wait_for
from tests.gui.wireshark import Wireshark

pytestmark = pytest.mark.slow


def test_quick_start(desktop: Desktop) -> None:
    readme = (REPO / "README.md").read_text(encoding="utf-8")
    (path,) = re.findall(r"^    wireshark -C Kafka (\S+)$", readme, re.MULTILINE)
    (title,) = re.findall(r"^    (error: .*)", readme, re.MULTILINE)
    (evidence,) = re.findall(r"Frames +frame.number in \{(.*)\}", readme)
    with Wireshark(desktop, [REPO / path]) as gui:
        rows = wait_for("the packets", gui.rows)
        first_message = next(row for row in rows if " Request" in row or " Response" in row)
        assert "[1 error: see Tools → Kafka → Findings]" in first_message
        wait_for("the red light", gui.has_red_light)
        window = gui.open("findings")
        assert f"#1 {title}" in window.text()
        window.show_first_finding()
        assert [row.split("\t")[0] for row in gui.wait_for_rows(evidence.count(",") + 1)] == evidence.split(", ")
        gui.quit()
