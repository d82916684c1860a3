# SPDX-License-Identifier: GPL-2.0-or-later
"""
The bytes examined and the memory allocated grow only in proportion to the input. Each invalid or incomplete message of
the test cases is sent many times, at two sizes. The work is counted, so the results do not depend on the machine.
"""

import functools
import itertools
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.common.cases import CASES, case
from tests.common.marks import sweeps
from tests.common.messages import (
    api_versions_request,
    api_versions_response,
    array,
    int32,
    metadata_request,
    produce_request,
    request,
    string,
)
from tests.common.pcap_reader import segments
from tests.common.pcap_writer import ACK, CLIENT, SERVER, Capture, Connection, split_payload
from tests.common.records import Batch, Record
from tests.common.tshark import Tshark
from tests.common.work_counters import count_cost

FACTOR = 4
TOLERANCE = 1.5  # Quadratic growth would exceed proportional growth by FACTOR.
# A larger input may reach another state, such as a full buffer, and cost more for each byte. The budget for trials
# still limits that, to this many bytes examined for each byte that is sent in a segment of its own.
MAX_PER_BYTE = 600
MAX_MESSAGE = 1000  # A longer message is cut off, which leaves it incomplete.
SECOND = 10**9

INVALID = "kafka && (_ws.expert.severity >= warning && _ws.expert.group in {Malformed, Protocol} || kafka.truncated)"


class Fault(NamedTuple):
    side: str
    message: bytes
    request: bytes  # the one that a faulty response answers


@functools.cache
def fault_of(name: str) -> Fault:
    """Returns the first message that the plugin marks as invalid, or else the last one, without its last byte."""
    path = case(name)
    marked = Tshark().fields(path, ["frame.number"], ["-2", "-Y", INVALID], check_stderr=False)
    found = [segment for segment in segments(path) if segment.payload]
    last = next((s for s in found if marked and s.frame == int(marked[0]["frame.number"][0])), found[-1])
    ends = {last.source, last.target}
    talk = [s for s in found if {s.source, s.target} == ends and s.frame <= last.frame]
    turns = [b"".join(s.payload for s in turn) for _, turn in itertools.groupby(talk, lambda s: s.source)]
    message = turns[-1] if marked else turns[-1][:-1]
    if last.source == talk[0].source:
        return Fault(CLIENT, message[:MAX_MESSAGE], b"")
    return Fault(SERVER, message[:MAX_MESSAGE], turns[-2][:MAX_MESSAGE])


def send(connection: Connection, side: str, payload: bytes, size: int, pause: int = 0) -> None:
    """Acknowledges each segment, because Wireshark's TCP dissector rescans the unacknowledged ones."""
    for part in split_payload(payload, size):
        connection.send(side, part, size)
        connection.capture.time_ns += pause
        connection.flags(SERVER if side == CLIENT else CLIENT, ACK)


def send_copies(connection: Connection, fault: Fault, total: int, segment_size: int) -> None:
    count = total // len(fault.message)
    send(connection, CLIENT, fault.request * count, 60000)
    send(connection, fault.side, fault.message * count, segment_size)


def repeated(connection: Connection, fault: Fault, scale: int) -> None:
    send_copies(connection, fault, 15000 * scale, 60000)


def bytewise(connection: Connection, fault: Fault, scale: int) -> None:
    send_copies(connection, fault, 2000 * scale, 1)


def buffered(connection: Connection, fault: Fault, scale: int) -> None:
    """A length that is too large makes framing buffer all copies, and see them at once."""
    total = 30000 * scale
    if fault.side == CLIENT:
        first, second = produce_request(1, bytes(Batch([Record(value=bytes(2000))]))), api_versions_request(2)
    else:
        connection.request(api_versions_request(1) + api_versions_request(2))
        first, second = api_versions_response(1, keys=[(18, 0, 4)] * 300), api_versions_response(2)
    # The declared end is at the last copy. Only then does the valid second message show where the first one ends.
    excess = len(second) + (total // len(fault.message) - 1) * len(fault.message)
    connection.send(fault.side, int32(len(first) - 4 + excess) + first[4:] + second, 1000)
    send_copies(connection, fault, total, 60000)


def trickling(connection: Connection, fault: Fault, scale: int) -> None:
    """A message never ends, and each of its slow segments is followed by a report."""
    connection.send(fault.side, int32(10**6) + fault.message[4:] * (20000 * scale // len(fault.message)), 60000)
    send(connection, fault.side, bytes(50 * scale), 1, 2 * SECOND)


Delivery = Callable[[Connection, Fault, int], None]


def assert_proportional(scratch: Path, fill: Callable[[Connection, int], None]) -> None:
    costs = []
    for scale in (1, FACTOR):
        connection = Connection(Capture()).open()
        connection.request(api_versions_request(1000))
        connection.response(api_versions_response(1000))
        fill(connection, scale)
        path = connection.capture.write(scratch / f"{scale}.pcap")
        costs.append(count_cost(path, "-z", "kafka,findings,interval=1s"))
    small, large = costs
    assert large.examined <= max(small.examined * FACTOR * TOLERANCE, MAX_PER_BYTE * sum(connection.sent.values()))
    assert large.allocated <= small.allocated * FACTOR * TOLERANCE


NAMES = sorted(
    f"{path.parent.name}/{path.name.partition('.')[0]}"
    for folder in ("untrusted", "peers", "framing")
    for path in (CASES / folder).iterdir()
)
QUICK = ["untrusted/quadratic-framing", "untrusted/short-response", "peers/torn-request"]


@pytest.mark.parametrize("deliver", [repeated, bytewise, buffered, trickling])
@pytest.mark.parametrize("name", sweeps(NAMES, QUICK))
def test_cases(scratch: Path, name: str, deliver: Delivery) -> None:
    assert_proportional(scratch, lambda connection, scale: deliver(connection, fault_of(name), scale))


def test_undecided_header(scratch: Path) -> None:
    """After a gap, a header's tagged field arrives a byte at a time, so no probe can decide whether it is a request."""

    def fill(connection: Connection, scale: int) -> None:
        connection.skip(CLIENT, 5000)
        header = api_versions_request(2, 3)[4:20] + b"\x01\x05\x80\x80\x80\x20"
        connection.request(int32(70_000_000) + header)
        send(connection, CLIENT, bytes(2000 * scale), 1)
        connection.request(metadata_request(3, ["a"]))

    assert_proportional(scratch, fill)


def test_counts_that_reach_into_later_requests(scratch: Path) -> None:
    """As in untrusted/quadratic-framing, but with array counts that suit each size."""

    def fill(connection: Connection, scale: int) -> None:
        body = string("") + int32(1) + string("") + int32(4000 * scale)
        buffered(connection, Fault(CLIENT, request(9, 1, 5, body, client_id=None), b""), scale)

    assert_proportional(scratch, fill)


@pytest.mark.parametrize("partition_count", [80_000, -5], ids=["valid", "malformed"])
def test_response_that_never_ends(scratch: Path, partition_count: int) -> None:
    """As in untrusted/overlong-copies. Each report asks whether the length of the pending response is wrong."""

    def fill(connection: Connection, scale: int) -> None:
        connection.request(request(3, 0, 1, array([])))
        brokers = array([int32(1) + string("b") + int32(9092)] * 5000 * scale)
        start = int32(1) + brokers + int32(1) + bytes(2) + string("t") + int32(partition_count)
        send(connection, SERVER, int32(3_000_000) + start, 60000)
        send(connection, SERVER, bytes(100 * scale), 1, 2 * SECOND)

    assert_proportional(scratch, fill)
