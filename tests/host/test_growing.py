# SPDX-License-Identifier: GPL-2.0-or-later
"""
While a capture grows, a packet says nothing that a later one makes false.

The second pass of a tshark that poses as the GUI shows a packet as Wireshark would after the first `-c` frames. This
covers more moments than tests/gui/ can, which checks that the real GUI behaves like this.
"""

import re
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.gui import wireshark
from tests.common.manifest import capture
from tests.common.marks import sweeps
from tests.common.messages import produce_request, produce_response
from tests.common.pcap_reader import frames
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import Batch

FIELDS = [
    "_ws.col.Info",
    "_ws.expert.message",
    "kafka.finding",
    "kafka.findings",
    "kafka.no_response",
    "kafka.response_frame",
    "kafka.record_status",
    "kafka.transaction.outcome",
]
# These say only that something is not known yet, or describe a segment whose message is incomplete so far.
PROVISIONAL = re.compile(r"^ID \S+…| \(inferred\)|not paired|Not paired|Kafka fragment|^Start of ")


def statements(path: Path, last_frame: int | None = None) -> list[set[tuple[str, str]]]:
    """Returns the pairs of field and text for each frame, after the whole capture or else after `last_frame`."""
    limit = ["-c", str(last_frame)] if last_frame else []
    packets = []
    for row in wireshark(0, grows=bool(last_frame)).fields(path, FIELDS, ["-2", *limit], check_stderr=False):
        info = "".join(row["_ws.col.Info"])
        row["_ws.col.Info"] = [] if PROVISIONAL.search(info) else re.findall(r"[^][(),|\s]+", info)
        packets.append({(field, text) for field in FIELDS for text in row[field] if not PROVISIONAL.search(text)})
    return packets


def check(path: Path, cuts: range) -> None:
    whole = statements(path)
    for last_frame in cuts:
        for frame, (shown, final) in enumerate(zip(statements(path, last_frame), whole, strict=False), 1):
            assert not shown - final, f"frame {frame} after {last_frame} frames"


@pytest.mark.parametrize(
    ("name", "step"),
    sweeps(
        [
            ("live/broker-killed", 5),
            ("live/healthy-producer", 1),
            ("live/wrong-length", 1),
            ("commit-after-timeout", 1),
            ("reset-skips-records", 1),
            ("peers/acks0-answered", 1),
            ("drills/acks-0-rejected", 3),
        ],
        quick=1,
    ),
)
def test_no_statement_is_withdrawn(name: str, step: int) -> None:
    path = case(name)
    check(path, range(1, sum(1 for _ in frames(path)), step))


def test_retry_that_is_rejected() -> None:
    """The retry in frame 51 looks like a duplicate until frame 57."""
    check(capture("err-4.4-duplicate-batch").path, range(51, 52))


def test_response_in_several_segments(scratch: Path) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(produce_request(1, bytes(Batch())))
    connection.response(produce_response(1), 20)
    path = pcap.write(scratch / "segments.pcap")
    count = len(pcap.frames)
    check(path, range(1, count))
    assert any(("kafka.record_status", "acknowledged") in packet for packet in statements(path, count))
