# SPDX-License-Identifier: GPL-2.0-or-later
"""How open and aborted transactions affect their producers and read_committed consumers."""

from collections.abc import Sequence
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.fetch import fetch_response
from tests.common.marks import PASSES
from tests.common.messages import FETCH, array, int8, int16, int32, int64, request, response, string
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import Batch, marker, sample_batch
from tests.common.tshark import Tshark

SESSION = 9
MESSAGE = "_ws.expert.message"


class Consumer:
    """Fetches one partition in a Fetch v7 session. An `epoch` above 0 starts the capture within the session."""

    def __init__(self, isolation: int = 1, epoch: int = 0) -> None:
        self.pcap = Capture()
        self.connection = Connection(self.pcap).open()
        self.isolation = isolation
        self.epoch = epoch

    def fetch(self, offset: int | None = None, forget: bool = False) -> "Consumer":
        body = int32(-1) + int32(500) + int32(1) + int32(10**6) + int8(self.isolation)
        body += int32(SESSION if self.epoch else 0) + int32(self.epoch)
        topics = [] if offset is None else [string("a") + array([int32(0) + int64(offset) + int64(-1) + int32(1000)])]
        body += array(topics) + array([string("a") + array([int32(0)])] if forget else [])
        self.epoch += 1
        self.connection.request(request(FETCH, 7, self.epoch, body))
        return self

    def receive(self, stable: int, watermark: int, records: bytes = b"", aborted: Sequence[int] = ()) -> int:
        """Returns the response's frame. `aborted` has first offsets of transactions of producer 7."""
        partition = int32(0) + int16(0) + int64(watermark) + int64(stable) + int64(0)
        partition += array([int64(7) + int64(first) for first in aborted]) + int32(len(records)) + records
        body = int32(0) + int16(0) + int32(SESSION) + array([string("a") + array([partition])])
        return self.connection.response(response(self.epoch, body))[-1]

    def receive_nothing(self) -> int:
        return self.connection.response(fetch_response(self.epoch, SESSION))[-1]

    def blocks(self, tshark: Tshark, scratch: Path, passes: Sequence[str] = ()) -> dict[int, int]:
        """Maps each blocked response's frame to the frame in which the block began."""
        names = ["frame.number", "kafka.blocked.first_frame"]
        rows = tshark.fields(self.pcap.write(scratch / "blocks.pcap"), names, [*passes, "-Y", "kafka.blocked"])
        return {int(row[names[0]][0]): int(row[names[1]][0]) for row in rows}


@PASSES
def test_real_blocked_consumer(tshark: Tshark, passes: tuple[str, ...]) -> None:
    path = case("open-transaction-holds-reader")
    info = {frame: text for frame, _, text in tshark.columns(path, passes)}
    assert info[23].endswith("85 bytes, blocked by open transaction at 2, 41 waiting)]")
    assert info[36] == "Fetch v18 Response, still blocked by open transaction, see frame 23"
    assert info[55] == "DescribeProducers v0 Response, ledger [0 (open transaction of producer ID 3 at 2)]"
    (row,) = tshark.fields(path, ["kafka.blocked.time", MESSAGE], [*passes, "-Y", "frame.number == 36"])
    assert row == {
        "kafka.blocked.time": ["2.085536000"],
        MESSAGE: ["An open transaction at offset 2 blocks this read_committed consumer; 41 offsets are waiting"],
    }


@PASSES
def test_block_lasts_until_the_stable_offset_moves(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    consumer = Consumer()
    consumer.fetch(0).receive(4, 9, sample_batch(0, 2))
    first = consumer.fetch(2).receive(4, 9, sample_batch(2, 2))
    unchanged = consumer.fetch(4).receive_nothing()
    consumer.fetch(forget=True).receive_nothing()
    resumed = consumer.fetch(4).receive(4, 12)
    second = consumer.fetch().receive(6, 12, sample_batch(4, 2))
    consumer.fetch(6).receive(12, 12, sample_batch(6, 6))
    consumer.fetch(12).receive_nothing()
    assert consumer.blocks(tshark, scratch, passes) == {first: first, unchanged: first, resumed: first, second: second}


@pytest.mark.parametrize(
    ("isolation", "offset", "is_blocked"), [(1, None, True), (1, 3, False), (1, 6, True), (1, 9, False), (0, 4, False)]
)
def test_who_is_blocked(tshark: Tshark, scratch: Path, isolation: int, offset: int | None, is_blocked: bool) -> None:
    consumer = Consumer(isolation, epoch=5)
    frame = consumer.fetch(offset).receive(4, 9)
    assert consumer.blocks(tshark, scratch) == ({frame: frame} if is_blocked else {})


@PASSES
def test_commit_after_timeout(tshark: Tshark, passes: tuple[str, ...]) -> None:
    options = [*passes, "-Y", "frame.number == 38"]
    (row,) = tshark.fields(case("commit-after-timeout"), ["_ws.col.Info", MESSAGE], options)
    assert row["_ws.col.Info"] == ["EndTxn v5 Response, INVALID_TXN_STATE, see frame 33"]
    assert row[MESSAGE][0].endswith("in frame 33, as it does after transaction.timeout.ms.")


def test_second_abort_not_listed(tshark: Tshark) -> None:
    (row,) = tshark.fields(case("abort-not-listed"), ["_ws.col.Info", MESSAGE], ["-Y", "kafka.abort_not_listed"])
    (message,) = row[MESSAGE]
    assert message.startswith("The transaction of producer ID 7 at offset 4 was aborted but is not listed")
    assert row["_ws.col.Info"][0].endswith("abort not listed)]")


@pytest.mark.parametrize(
    ("isolation", "offset", "aborted", "warnings"),
    [(1, 0, [], 1), (1, 0, [1], 1), (1, 0, [0], 0), (1, 2, [], 0), (0, 0, [], 0)],
)
def test_warning_needs_delivered_records(
    tshark: Tshark, scratch: Path, isolation: int, offset: int, aborted: list[int], warnings: int
) -> None:
    batches = [Batch(attributes=0x10, base_offset=base, producer_id=7) for base in (0, 1)]
    batches.append(Batch([marker(0)], attributes=0x30, base_offset=2, producer_id=7))
    consumer = Consumer(isolation)
    consumer.fetch(offset).receive(3, 3, b"".join(map(bytes, batches)), aborted)
    path = consumer.pcap.write(scratch / "aborts.pcap")
    assert len(tshark.fields(path, ["frame.number"], ["-Y", "kafka.abort_not_listed"])) == warnings
