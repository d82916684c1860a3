# SPDX-License-Identifier: GPL-2.0-or-later
"""Findings about consumers that have stopped or are falling behind."""

from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.marks import sweeps
from tests.common.messages import FETCH, array, int8, int16, int32, int64, request, response, string
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import Batch, Record
from tests.common.tables import pick, table, text_of
from tests.common.tshark import Tshark, scratch_dir

OFFSET_COMMIT, OFFSET_FETCH, JOIN_GROUP, HEARTBEAT, LEAVE_GROUP = 8, 9, 11, 12, 13

EXPECTED = [
    ("poll-interval-java", "poll-interval", "pdf", True, "lost a member 8 times"),
    ("open-transaction-unknown-owner", "open-transaction", "settlement", False, "at offset 139"),
    ("lag-growing", "lag-growing", "search", False, "grew to 3797."),
    ("restart-loop", "restart-loop", "labels", False, "at offset 36 of shipments-1. It received"),
    (
        "open-transaction",
        "open-transaction",
        "settlement",
        False,
        "139, with 253 offsets after it. The transaction of pay-b-tx was not seen to end. Its producer wrote nothing",
    ),
    ("poll-interval-kip-848", "poll-interval", "encoding", False, "rejoined 4 times"),
]


@pytest.mark.parametrize("expected", EXPECTED)
def test_incident(expected: tuple) -> None:
    incident, kind, group, has_cause, text = expected
    rows = table(case(f"incidents/{incident}"), "findings,merge=no", check_stderr=False)
    (row,) = (row for row in rows if pick(row, "kind", "group") == (kind, group))
    assert (row["cause"] is not None) == has_cause
    assert text in text_of(row)


def findings(path: Path) -> list[dict]:
    return table(path, "findings", check_stderr=False)


class Consumer:
    """Reads topic-0. Its session and rebalance timeouts are 10 s."""

    def __init__(self, capture: Capture, group: str = "group", name: str = "app") -> None:
        self.capture, self.group, self.name = capture, string(group), name
        self.connection = Connection(capture, 50000 + len(capture.frames)).open()
        self.member = string("member")

    def exchange(self, key: int, version: int, body: bytes, answer: bytes) -> None:
        number = len(self.capture.frames)
        self.connection.request(request(key, version, number, body, self.name))
        self.connection.response(response(number, answer))

    def join(self) -> None:
        self.member = string(f"member-{len(self.capture.frames)}")
        body = self.group + int32(10000) * 2 + string("") + string("consumer") + array([string("range") + int32(0)])
        self.exchange(JOIN_GROUP, 1, body, int16(0) + int32(1) + string("range") + string("") + self.member + array([]))

    def leave(self) -> None:
        self.exchange(LEAVE_GROUP, 0, self.group + self.member, int16(0))

    def heartbeat(self, error: int) -> None:
        self.exchange(HEARTBEAT, 0, self.group + int32(1) + self.member, int16(error))

    def resume(self, offset: int) -> None:
        self.exchange(OFFSET_FETCH, 1, self.group + partition(b""), partition(int64(offset) + string("") + int16(0)))

    def commit(self, offset: int) -> None:
        body = self.group + int32(1) + self.member + partition(int64(offset) + string(""))
        self.exchange(OFFSET_COMMIT, 5, body, int32(0) + partition(int16(0)))

    def fetch(self, offset: int, watermark: int, stable: int | None = None) -> None:
        """Receives one record with read_committed, if one is available."""
        stable = watermark if stable is None else stable
        records = bytes(Batch([Record(0, None, b"a")], base_offset=offset)) if offset < stable else b""
        body = int32(-1) + int32(500) + int32(1) + int32(1000) + int8(1) + partition(int64(offset) + int32(1000))
        answer = int16(0) + int64(watermark) + int64(stable) + array([]) + int32(len(records)) + records
        self.exchange(FETCH, 4, body, int32(0) + partition(answer))


def partition(fields: bytes) -> bytes:
    return array([string("topic") + array([int32(0) + fields])])


def wait(capture: Capture, seconds: int) -> None:
    capture.time_ns += seconds * 10**9


def examine(capture: Capture, *columns: str) -> list[tuple]:
    return [pick(row, *columns) for row in findings(capture.write(scratch_dir() / "consumers.pcap"))]


@pytest.mark.parametrize(
    ("incident", "client", "kind"),
    sweeps(
        [
            ("poll-interval-java", "renderer-2", "poll-interval"),
            ("open-transaction-unknown-owner", "settle-1", "open-transaction"),
            ("restart-loop", "labels-1", "restart-loop"),
            ("poll-interval-kip-848", "encoder-1", "poll-interval"),
        ],
        quick=1,
    ),
)
def test_one_host(incident: str, client: str, kind: str) -> None:
    path, part = case(f"incidents/{incident}"), scratch_dir() / "host.pcapng"
    requests = Tshark().fields(path, ["ip.src"], ["-Y", f'kafka.client_id == "{client}" && tcp.dstport < 10000'])
    Tshark().read(path, ["--disable-protocol", "tcp", "-Y", f"ip.addr == {requests[0]['ip.src'][0]}", "-w", str(part)])
    assert [pick(row, "kind", "client_id") for row in findings(part)] == [(kind, client)]


@pytest.mark.parametrize(
    ("leaves", "seconds", "watermark", "expected"),
    [
        pytest.param(3, 5, 9, "left after a stall 3 times, and rejoined twice without restarting", id="stalls"),
        pytest.param(2, 5, 9, None, id="one stall and a shutdown"),
        pytest.param(4, 1, 9, None, id="quick unsubscribe"),
        pytest.param(4, 20, 0, None, id="idle unsubscribe"),
    ],
)
def test_leaves(leaves: int, seconds: int, watermark: int, expected: str | None) -> None:
    consumer = Consumer(capture := Capture())
    for _ in range(leaves):
        consumer.join()
        consumer.fetch(0, watermark)
        wait(capture, seconds)
        consumer.leave()
    assert examine(capture, "group", "observed") == ([("group", f"app at 10.0.0.1 {expected}.")] if expected else [])


@pytest.mark.parametrize(
    ("offsets", "is_loop"), [([5, 5, 5], True), ([5, 5], False), ([5, 5, 5, 6], False), ([9] * 6, False)]
)
def test_restarts(offsets: list[int], is_loop: bool) -> None:
    capture = Capture()
    for offset in offsets:
        consumer = Consumer(capture)
        consumer.resume(offset)
        consumer.fetch(offset, 9)
        consumer.connection.close()
        wait(capture, 3)
    endings = [observed.split(". ")[-1] for (observed,) in examine(capture, "observed")]
    assert endings == (["The last attempt was by app at 10.0.0.1."] if is_loop else [])


@pytest.mark.parametrize(("drained", "expected"), [(200, [("lag-growing", 400)]), (400, []), (600, [])])
def test_commits_without_a_new_watermark(drained: int, expected: list[tuple]) -> None:
    consumer = Consumer(capture := Capture())
    for i in range(7):
        consumer.fetch(10 * i, 110 * i)
        consumer.commit(10 * i)
        wait(capture, 5)
    consumer.commit(60 + drained)
    assert examine(capture, "kind", "count") == expected


def test_only_blocked_groups_fold_into_an_open_transaction() -> None:
    """The groups share a client ID, so the blocked consumer's group is unknown."""
    capture = Capture()
    blocked, before_marker, slow = (Consumer(capture, group) for group in ("blocked", "before-marker", "slow"))
    for i in range(7):
        blocked.fetch(500, 600 + 100 * i, stable=500)
        blocked.commit(500)
        before_marker.commit(499)
        slow.commit(10 * i)
        wait(capture, 10)
    assert examine(capture, "kind", "group", "similar", "effects") == [
        ("lag-growing", "slow", [], []),
        ("open-transaction", None, [], ["The lag of group before-marker grew to 701 (and 1 similar)"]),
    ]
