# SPDX-License-Identifier: GPL-2.0-or-later
"""Connections that share their endpoints keep their own state, even if the capture lacks the later one's handshake."""

import re
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.coverage import omissions
from tests.common.dissection import dissect
from tests.common.marks import PASSES
from tests.common.messages import heartbeat_request, heartbeat_response, metadata_request, metadata_response
from tests.common.pcap_writer import ACK, CLIENT, FIN, RST, SERVER, Capture, Connection
from tests.common.tables import table
from tests.common.tshark import Tshark

SECOND = 10**9
ACK_OFFSET = 14 + 20 + 8
FAR = 900_000_000
ENDINGS = {
    "both-fins": [(CLIENT, FIN | ACK), (SERVER, FIN | ACK)],
    "one-fin": [(CLIENT, FIN | ACK)],
    "reset": [(SERVER, RST)],
    "not-captured": [],
}
# Linux starts about 64 KiB after the old numbers if it reuses a connection in TIME_WAIT.
JUMPS = {"near": (66_000, 66_000), "ahead": (FAR, FAR), "behind": (-FAR, -FAR), "mixed": (FAR, -FAR)}


def connect(capture: Capture, jump: tuple[int, int] = (0, 0)) -> Connection:
    return Connection(capture, first_seq={CLIENT: 2 * FAR + jump[0], SERVER: 2 * FAR + jump[1]})


def pairs(tshark: Tshark, capture: Capture, folder: Path, passes: tuple[str, ...]) -> dict[int, int | None]:
    """Maps the frame of each response to that of its request."""
    pdus = dissect(tshark, capture, folder, passes).pdus
    return {pdu.frame: pdu.number("kafka.request_frame") for pdu in pdus if pdu.direction == "response"}


@PASSES
def test_closed_connection_keeps_its_requests(tshark: Tshark, passes: tuple[str, ...]) -> None:
    rows = tshark.fields(case("framing/port-reuse-without-syn"), ["kafka.request_frame"], passes)
    assert rows[12 - 1] == {"kafka.request_frame": ["11"]}


@PASSES
@pytest.mark.parametrize("has_last_ack", [False, True], ids=["data-first", "ack-first"])
@pytest.mark.parametrize(
    ("ending", "jump"), [(e, j) for e in ENDINGS for j in JUMPS if (e, j) != ("not-captured", "near")]
)
def test_reuse(
    tshark: Tshark, scratch: Path, ending: str, jump: str, has_last_ack: bool, passes: tuple[str, ...]
) -> None:
    capture = Capture()
    old = connect(capture).open()
    (old_request,) = old.request(heartbeat_request(1))
    (old_response,) = old.response(heartbeat_response(1))
    old.request(heartbeat_request(2))
    for side, flags in ENDINGS[ending]:
        old.flags(side, flags)
    new = connect(capture, JUMPS[jump])
    if has_last_ack:
        new.flags(CLIENT, ACK)
    (request,) = new.request(metadata_request(2, ["a"]))
    (response,) = new.response(metadata_response(2, ["a"]))
    assert pairs(tshark, capture, scratch, passes) == {old_response: old_request, response: request}
    path = capture.write(scratch / "reuse.pcap")
    assert omissions(tshark, path, passes) == {}
    assert len(table(path, "connections", passes, check_stderr=False)) == 2


@PASSES
def test_pause_of_the_capture_is_no_reuse(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    connection = connect(Capture()).open()
    connection.request(heartbeat_request(1))
    connection.response(heartbeat_response(1))
    connection.skip(CLIENT, FAR)
    connection.skip(SERVER, 100_000)
    connection.capture.time_ns += 120 * SECOND
    connection.request(heartbeat_request(900))
    connection.response(heartbeat_response(900))
    assert omissions(tshark, connection.capture.write(scratch / "pause.pcap"), passes) == {"lost": 2}


@PASSES
@pytest.mark.parametrize("jump", ["ahead", "behind", "mixed"])
def test_both_sides_of_a_firewall(tshark: Tshark, scratch: Path, jump: str, passes: tuple[str, ...]) -> None:
    """The firewall rewrites the sequence numbers, so the packets of two connections alternate on the same ports."""
    capture = Capture()
    legs = [connect(capture), connect(capture, JUMPS[jump])]
    expected = {}
    for correlation_id in range(1, 4):
        request = metadata_request(correlation_id, ["a" * 100])
        for leg in legs:
            leg.request(request[:60])
        requests = [leg.request(request[60:])[0] for leg in legs]
        for leg, frame in reversed([*zip(legs, requests, strict=True)]):
            expected[leg.response(metadata_response(correlation_id, ["a"]))[0]] = frame
    assert pairs(tshark, capture, scratch, passes) == expected


@PASSES
@pytest.mark.parametrize("zeroed", [1, 6], ids=["first-packet", "all-packets"])
@pytest.mark.parametrize("jump", ["ahead", "behind", "mixed"])
def test_zero_acknowledgments_are_no_reuse(
    tshark: Tshark, scratch: Path, jump: str, zeroed: int, passes: tuple[str, ...]
) -> None:
    """Generated captures often have these, and so does the one that kafka-pcap redact passes to the plugin."""
    connection = connect(Capture(), JUMPS[jump])
    for correlation_id in range(3):
        connection.request(heartbeat_request(correlation_id))
        connection.response(heartbeat_response(correlation_id))
    frames = connection.capture.frames
    frames[:zeroed] = [(time, data[:ACK_OFFSET] + bytes(4) + data[ACK_OFFSET + 4 :]) for time, data in frames[:zeroed]]
    assert pairs(tshark, connection.capture, scratch, passes) == {2: 1, 4: 3, 6: 5}


@PASSES
def test_late_segment_of_the_old_connection(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    capture = Capture()
    old = connect(capture).open()
    (old_request,) = old.request(heartbeat_request(1))
    new = connect(capture, JUMPS["ahead"]).open()
    (request,) = new.request(metadata_request(1, ["a"]))
    (old_response,) = old.response(heartbeat_response(1))
    (response,) = new.response(metadata_response(1, ["a"]))
    assert pairs(tshark, capture, scratch, passes) == {old_response: old_request, response: request}
    assert dissect(tshark, capture, scratch, passes).correlation_ids == [1] * 4


@pytest.mark.parametrize(("side", "flags"), [(SERVER, RST), (CLIENT, FIN | ACK)], ids=["reset", "fin"])
def test_ignored_close(tshark: Tshark, scratch: Path, side: str, flags: int) -> None:
    """A connection that goes on after an RST or a FIN is not closed, and its last request is merely pending."""
    connection = connect(Capture()).open()
    for correlation_id in range(1, 4):
        connection.request(heartbeat_request(correlation_id))
        connection.response(heartbeat_response(correlation_id))
        if correlation_id == 1:
            connection.flags(side, flags)
        connection.capture.time_ns += 3 * SECOND
    connection.request(heartbeat_request(4))
    path = connection.capture.write(scratch / "reset.pcap")
    assert not re.search("reset|closed", tshark.read(path, ["-2", "-Y", "kafka"]).text)
    assert [row["ended_by"] for row in table(path, "connections", check_stderr=False)] == [None]
