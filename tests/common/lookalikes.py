# SPDX-License-Identifier: GPL-2.0-or-later
"""Captures in which record values are mistaken for messages. Every name in such a value contains MARKER."""

from collections.abc import Callable

from tests.common import messages
from tests.common.fetch import fetch_response
from tests.common.messages import array, compact, int16, int32, int64, request, string
from tests.common.pcap_writer import ACK, CLIENT, RST, SERVER, Capture, Connection
from tests.common.records import Batch, Record

MARKER = "PLANTED"
SEGMENT = 1448
BATCH = bytes(Batch([Record(0, b"key", b"value")]))
WARNING = "may be record contents, so names were omitted"


def _requests(first_id: int) -> list[bytes]:
    def named(kind: str) -> bytes:
        return string(f"{MARKER}-{kind}")

    partition = array([named("topic") + array([int32(0) + int32(len(BATCH)) + BATCH])])
    commit = array([named("committed") + array([int32(0) + int64(5) + string("")])])
    bodies = [
        (18, 3, b"\0" + compact(f"{MARKER}-software") + compact(f"{MARKER}-version") + b"\0"),
        (36, 0, int32(15) + b"\0" + MARKER.encode() + b"\0secret"),
        (0, 3, named("transaction") + int16(1) + int32(1500) + partition),
        (26, 0, named("transaction") + int64(7) + int16(0) + b"\0"),
        (12, 0, named("group") + int32(1) + named("member")),
        (8, 2, named("group") + int32(1) + named("member") + int64(-1) + commit),
        (13, 0, named("group") + named("member")),
        (20, 0, array([named("deleted")]) + int32(1000)),
        (42, 0, array([named("removed")])),
    ]
    return [
        request(key, version, first_id + index, body, f"{MARKER}-client")
        for index, (key, version, body) in enumerate(bodies)
    ]


def _tail(values: list[bytes]) -> bytes:
    """Returns the end of a message whose last record consists of the values."""
    return b"\xff" * 20 + b"".join(values) + b"\xff" * 20


def exchange(connection: Connection, correlation_id: int) -> None:
    connection.request(messages.produce_request(correlation_id, BATCH, topic="orders"))
    connection.response(messages.produce_response(correlation_id, "orders"))


def _ends_later(connection: Connection) -> Capture:
    """Leaves enough time for a finding about the requests without a response."""
    connection.capture.time_ns += 120 * 10**9
    connection.flags(SERVER, ACK)
    connection.close()
    return connection.capture


def midstream() -> Capture:
    connection = Connection(Capture())
    connection.request(_tail(_requests(1)))
    return _ends_later(connection)


def confirmed_later() -> Capture:
    """The last value ends exactly where a real request starts."""
    connection = Connection(Capture())
    connection.request(b"\xff" * 20 + b"".join(_requests(1)))
    exchange(connection, 500)
    return connection.capture


def same_correlation_ids() -> Capture:
    connection = Connection(Capture())
    connection.request(_tail(_requests(500)))
    for correlation_id in range(500, 510):
        exchange(connection, correlation_id)
    return connection.capture


def after_gap() -> Capture:
    connection = Connection(Capture()).open()
    exchange(connection, 500)
    connection.skip(CLIENT, SEGMENT)
    connection.request(_tail(_requests(1)))
    exchange(connection, 502)
    return connection.capture


def one_direction() -> Capture:
    connection = Connection(Capture())
    connection.request(_tail(_requests(1)))
    connection.request(messages.produce_request(500, BATCH, topic="orders"))
    return connection.capture


def _produce(correlation_id: int, records: bytes) -> bytes:
    partition = array([string(f"{MARKER}-topic") + array([int32(0) + int32(len(records)) + records])])
    return request(0, 3, correlation_id, string(None) + int16(1) + int32(1500) + partition, f"{MARKER}-client")


def unanswered() -> Capture:
    """The value causes a finding."""
    connection = Connection(Capture())
    connection.request(_tail([_produce(1, BATCH)]))
    return _ends_later(connection)


def unfinished() -> Capture:
    """The values are shorter than their supposed length."""
    capture = Capture()
    for port in range(50000, 50005):
        connection = Connection(capture, port).open()
        exchange(connection, 500)
        connection.skip(CLIENT, SEGMENT)
        connection.request(_produce(1, BATCH * 30)[:SEGMENT])
        connection.flags(SERVER, RST | ACK)
        capture.time_ns += 10**9
    return capture


def in_response() -> Capture:
    connection = Connection(Capture())
    for number in range(3):
        connection.response(fetch_response(number, 0, [(f"{MARKER}-topic", [(0, 1, BATCH)])]))
    exchange(connection, 500)
    return connection.capture


CAPTURES: list[Callable[[], Capture]] = [
    midstream,
    confirmed_later,
    same_correlation_ids,
    after_gap,
    one_direction,
    unanswered,
    unfinished,
    in_response,
]
