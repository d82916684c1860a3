# SPDX-License-Identifier: GPL-2.0-or-later
"""One packet with wrong TCP numbers must not change what is reported about the rest of its connection."""

import dataclasses
import itertools
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.common.cases import case
from tests.common.dissection import dissect
from tests.common.marks import sweeps
from tests.common.messages import api_versions_request, api_versions_response, produce_request, produce_response
from tests.common.pcap_writer import ACK, CLIENT, FIN, RST, SERVER, SYN, Capture, Connection
from tests.common.records import Batch
from tests.common.tables import measured, pick, table_with_warnings
from tests.common.tshark import Tshark

SECOND = 10**9


class Stray(NamedTuple):
    side: str
    kind: str
    sequence_error: int
    ack_error: int

    def send(self, connection: Connection) -> None:
        other = SERVER if self.side == CLIENT else CLIENT
        sent = {
            self.side: connection.sent[self.side] + self.sequence_error,
            other: connection.sent[other] + self.ack_error,
        }
        impostor = dataclasses.replace(connection, sent=sent)
        if self.kind == "data":
            impostor.send(self.side, b"\xff" * 20)
        else:
            impostor.flags(self.side, {"ack": ACK, "fin": FIN | ACK, "rst": RST, "syn": SYN}[self.kind])


def stall(connection: Connection) -> None:
    """Only the broker's host answers, until the client gives up after 40 s."""
    connection.flags(SERVER, ACK)
    for _ in range(8):
        connection.capture.time_ns += 5 * SECOND
        connection.flags(CLIENT, ACK)
        connection.flags(SERVER, ACK)
    connection.flags(CLIENT, FIN | ACK)


def frozen_broker(stray: Stray | None, path: Path) -> Path:
    """The broker answers nine requests, and then freezes."""
    connection = Connection(Capture()).open()
    connection.request(api_versions_request(100))
    connection.response(api_versions_response(100))
    for i in range(9):
        if i == 3 and stray:
            stray.send(connection)
        connection.request(produce_request(i, bytes(Batch())))
        connection.response(produce_response(i, base_offset=i))
    connection.request(produce_request(9, bytes(Batch())))
    stall(connection)
    return connection.capture.write(path)


def test_stray_sequence() -> None:
    """An empty ACK has a sequence number that is 2^30 too high."""
    rows, warnings = table_with_warnings(case("untrusted/stray-sequence"), "findings")
    expected, _ = table_with_warnings(case("untrusted/stray-sequence-control"), "findings")
    assert [row["kind"] for row in rows] == ["broker-frozen"]
    assert [pick(row, "title", "observed") for row in rows] == [pick(row, "title", "observed") for row in expected]
    assert warnings == []


DISTANCES = [2**30, 5000, 2**20, -(2**30), -5000]
ERRORS = [pair for d in DISTANCES for pair in ((d, 0), (0, d), (d, d))]
STRAYS = [
    Stray(side, kind, *errors)
    for errors, kind, side in itertools.product(ERRORS, ["ack", "data", "fin", "rst", "syn"], [SERVER, CLIENT])
    if errors[0] != 0 or kind == "ack"
]


@pytest.mark.parametrize("stray", sweeps(STRAYS, 44), ids=lambda stray: "-".join(map(str, stray)))
def test_stray_packet(scratch: Path, stray: Stray) -> None:
    rows, warnings = table_with_warnings(frozen_broker(stray, scratch / "stray.pcap"), "findings")
    assert [row["title"] for row in rows] == ["Broker 10.0.0.2:9092 was frozen for about 40.0 s"]
    assert not any("missing from the capture" in warning for warning in warnings)


@pytest.mark.parametrize("kind", ["ack", "fin"])
@pytest.mark.parametrize("side", [CLIENT, SERVER])
def test_busy_connection(scratch: Path, side: str, kind: str) -> None:
    """Every packet has data, so each could be a retransmission of what the stray packet claims was sent."""
    connection = Connection(Capture()).open()
    for i in range(100):
        if i == 3:
            Stray(side, kind, 50000, 0).send(connection)
        connection.capture.time_ns += SECOND // 5
        connection.request(produce_request(i, bytes(Batch())))
        connection.response(produce_response(i, base_offset=i))
    path = connection.capture.write(scratch / "busy.pcap")
    assert table_with_warnings(path, "findings") == ([], [])
    assert measured(path)["path"].endswith("; 0 retransmissions")
    assert "closed" not in measured(path)["connections"]


@pytest.mark.parametrize(
    "stray", [Stray(SERVER, "data", 50000, 0), Stray(SERVER, "fin", -5000, 0)], ids=["data", "fin"]
)
def test_during_stall(scratch: Path, stray: Stray) -> None:
    """A stray packet from the broker's side is neither the start of its response nor the end of the connection."""
    connection = Connection(Capture()).open()
    connection.request(api_versions_request(100))
    connection.response(api_versions_response(100))
    connection.request(produce_request(9, bytes(Batch())))
    stray.send(connection)
    stall(connection)
    rows, _ = table_with_warnings(connection.capture.write(scratch / "stall.pcap"), "findings")
    assert [row["kind"] for row in rows] == ["broker-frozen"]


def test_late_segment_after_real_loss(tshark: Tshark, scratch: Path) -> None:
    """A segment from before a gap of 20 MiB does not contradict the one after it, because it was sent earlier."""
    connection = Connection(Capture()).open()
    early, late = produce_request(1, bytes(Batch())), produce_request(2, bytes(Batch()))
    connection.skip(CLIENT, 20 << 20)
    connection.request(late[:50])
    connection.segment(CLIENT, 0, early)
    connection.request(late[50:])
    assert dissect(tshark, connection.capture, scratch).correlation_ids[-2:] == [1, 2]
