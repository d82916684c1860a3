# SPDX-License-Identifier: GPL-2.0-or-later
"""
Each complete message is decoded once in captures of generated messages that Linux sent over a link with 1% loss.

A capture's name gives the size of the records, and the end at which they were captured. With "drops", 0.3% of the
packets were removed afterwards. With "skew", the broker's packets were delayed, or with "client-skew" the client's.
NAME.messages.xz lists the complete messages, by the boundaries in the capture before the drops.
"""

import functools
import lzma
from collections import Counter
from dataclasses import replace

import pytest

from tests.common.cases import CASES, case
from tests.common.tshark import Tshark
from tests.stream.reassembly.oracle import MODES, Contents, Message, compare, contents, describe

NAMES = [
    "small-receiver",
    "small-receiver-drops-skew",
    "large-receiver",
    "mixed-receiver-drops",
    "mixed-sender-client-skew",
]


@functools.cache
def expected(name: str) -> Contents:
    lines = lzma.decompress((CASES / "lossy" / f"{name}.messages.xz").read_bytes()).splitlines()
    listed = Counter(Message(*map(int, line.split())) for line in lines)
    found = contents(case(f"lossy/{name}"))
    assert "drops" in name or found.complete == listed
    return replace(found, complete=listed)


@pytest.mark.parametrize("mode", MODES)
@pytest.mark.parametrize("name", NAMES)
def test_messages(tshark: Tshark, name: str, mode: str) -> None:
    missing, wrong = compare(tshark, case(f"lossy/{name}"), expected(name), MODES[mode])
    if missing or wrong:
        pytest.fail(describe(f"{name}, {mode}", missing, wrong), pytrace=False)
