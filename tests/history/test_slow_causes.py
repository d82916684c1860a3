# SPDX-License-Identifier: GPL-2.0-or-later
"""A slow response is attributed to the party that caused it, or to none."""

import re
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.fetch import fetch_response
from tests.common.marks import PASSES
from tests.common.messages import (
    array,
    heartbeat_request,
    heartbeat_response,
    int8,
    int32,
    int64,
    produce_request,
    produce_response,
    request,
    string,
)
from tests.common.pcap_writer import ACK, CLIENT, FIN, SERVER, Capture, Connection
from tests.common.records import sample_batch
from tests.common.tables import table
from tests.common.tshark import Tshark

SECOND = 10**9
UNDECIDED = "processing or replication"


def slow_rows(path: Path) -> list[dict]:
    """Returns the responses that took over a second, in capture order."""
    rows = table(path, "slow,limit=1000", [], check_stderr=False)
    return sorted((row for row in rows if row["duration"] > 1), key=lambda row: row["frame"])


def reasons(pcap: Capture, directory: Path) -> list[str]:
    return [row["reason"] for row in slow_rows(pcap.write(directory / "slow.pcap"))]


@pytest.mark.parametrize(
    ("incident", "culprit"),
    [("broker-killed", "2"), ("duplicates-after-frozen-follower", "3")],
    ids=["killed", "frozen"],
)
def test_only_the_failed_broker_is_named(incident: str, culprit: str) -> None:
    rows = slow_rows(case(f"incidents/{incident}"))
    assert {found for row in rows for found in re.findall(r"follower (\d+)", row["reason"])} == {culprit}
    assert {str(row["broker"]) for row in rows if "broker processing" in row["reason"]} <= {culprit}


def test_queue_behind_throttled_requests() -> None:
    rows = slow_rows(case("incidents/throttled"))
    assert len(rows) > 20
    # The exception is queued behind a request from before the capture, whose delay has no known cause.
    assert [row["frame"] for row in rows if "throttled" not in row["reason"]] == [1782]


def test_outage() -> None:
    cause = "network (TCP retransmission, frame 8986)"
    found = [row["reason"] for row in slow_rows(case("incidents/duplicates-after-lost-responses"))]
    assert found == [f"3.6 s {cause}", f"3.8 s queued: {cause}", f"3.4 s queued: {cause}"]


@PASSES
def test_fields(tshark: Tshark, passes: tuple[str, ...]) -> None:
    """The name of the topic becomes known only after the follower's last Fetch."""
    names = [f"kafka.time.{name}" for name in ("follower", "stalled_frame", "queued_cause")]
    stalled, queued = tshark.fields(
        case("incidents/broker-killed"), names, [*passes, "-Y", "frame.number in {4421, 4481}"]
    )
    assert [stalled[name] for name in names] == [["2"], ["3060"], []]
    assert queued["kafka.time.queued_cause"] == ["waiting for follower 2 (stalled after frame 3060)"]


def fetch(connection: Connection, replica: int, offset: int, topic: str = "topic") -> int:
    """Sends a follower's Fetch v7 request with the offset as its correlation ID; returns the frame number."""
    head = int32(replica) + int32(5000) + int32(1) + int32(10**6) + int8(0) + int32(0) + int32(-1)
    partition = int32(0) + int64(offset) + int64(-1) + int32(1000)
    return connection.request(request(1, 7, offset, head + array([string(topic) + array([partition])]) + array([])))[0]


@pytest.mark.parametrize("fault", ["silent", "closed", "timed out", "both", "uncaptured", "other topic", "old leader"])
def test_stalled_follower(scratch: Path, fault: str) -> None:
    pcap = Capture()
    producer = Connection(pcap).open()
    healthy = Connection(pcap, client_address="10.0.0.3").open()
    leader = "10.0.0.9" if fault == "old leader" else producer.server_address
    failing = Connection(pcap, client_address="10.0.0.4", server_address=leader).open()
    fetch(healthy, 3, 0)
    last = fetch(failing, 4, 0, "other" if fault == "other topic" else "topic")
    producer.request(produce_request(1, sample_batch(0, 1), acks=-1))
    healthy.response(fetch_response(0, 0))
    if fault != "both":
        fetch(healthy, 3, 1)
    if fault == "closed":
        failing.flags(CLIENT, FIN | ACK)
    else:
        failing.response(fetch_response(0, 0))
    if fault == "uncaptured":
        failing.skip(CLIENT, 500)
        failing.flags(SERVER, ACK)
    pcap.time_ns += 3 * SECOND
    producer.response(produce_response(1, error=7 if fault == "timed out" else 0))
    # An acknowledgment without the follower shows that it has left the ISR, so it delays no further request.
    producer.request(produce_request(2, sample_batch(0, 1), acks=-1))
    pcap.time_ns += 2 * SECOND
    producer.response(produce_response(2))
    first = (
        f"waiting for follower 4 (stalled after frame {last})"
        if fault in ("silent", "closed", "timed out")
        else UNDECIDED
    )
    assert reasons(pcap, scratch) == [f"3.0 s {first}", f"2.0 s {first if fault == 'timed out' else UNDECIDED}"]


@pytest.mark.parametrize("lost", ["request", "later request", "response"])
def test_retransmission(scratch: Path, lost: str) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    side, payload, rest = CLIENT, heartbeat_request(1), heartbeat_response(1)
    if lost != "request":
        connection.request(payload)
        connection.flags(SERVER, ACK)
        side, payload, rest = (
            (SERVER, rest[:8], rest[8:]) if lost == "response" else (CLIENT, heartbeat_request(2), rest)
        )
    offset = connection.sent[side]
    connection.segment(side, offset, payload)
    pcap.time_ns += 2 * SECOND
    frame = connection.segment(side, offset, payload)
    pcap.time_ns += SECOND
    connection.response(rest)
    network = f"2.0 s network (TCP retransmission, frame {frame})"
    assert reasons(pcap, scratch) == [f"3.0 s {UNDECIDED}" if lost == "later request" else network]
