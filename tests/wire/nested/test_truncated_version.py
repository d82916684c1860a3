# SPDX-License-Identifier: GPL-2.0-or-later
"""A nested message whose version the capture cut off is truncated, not malformed."""

from tests.common.cases import case
from tests.common.tshark import Tshark


def test_streams_assignment(tshark: Tshark) -> None:
    (row,) = tshark.fields(case("cut-streams-assignment"), ["_ws.expert.message"], ["-Y", "frame.number == 11"])
    assert row["_ws.expert.message"] == [
        f"Message truncated by the capture at {field}" for field in ("Version", "UserData", "Assignment")
    ]
