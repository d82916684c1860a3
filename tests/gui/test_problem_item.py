# SPDX-License-Identifier: GPL-2.0-or-later
"""The red item of an invalid message says what is wrong, without being expanded."""

import pytest

from tests.common.cases import case
from tests.gui.desktop import Desktop, wait_for
from tests.gui.wireshark import Wireshark

pytestmark = pytest.mark.slow


def test_wrong_header(desktop: Desktop) -> None:
    with Wireshark(desktop, [case("peers/response-header-v0")]) as gui:
        wait_for("the packets", gui.rows)
        assert "Problem: Sent with header version 0 instead of 1\n" in gui.details(7)
        gui.quit()
