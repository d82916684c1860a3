# SPDX-License-Identifier: GPL-2.0-or-later
"""Both sides of the thresholds and exemptions of the findings about data. Times are in milliseconds."""

from dataclasses import replace

from tests.common.messages import compact, int32
from tests.common.records import TRANSACTIONAL, Batch, Record
from tests.common.traffic import HEARTBEAT, Client, Traffic
from tests.report.findings.sides import absent, certain, expect, likely

OUT_OF_RANGE, TIMED_OUT, NOT_ENOUGH_REPLICAS, AFTER_APPEND = 1, 7, 19, 20


@expect(
    "acked-records-lost",
    certain().having(offset=4, count=1),
    absent(offset=5),
    certain(offset=2),
    likely(offset=1).having("At least 4 records"),
    absent(offset=0, first=0),
    absent(is_same_connection=True),
    absent(name="other"),
    absent(address="10.0.0.2"),
    # The old leader goes on after the overlap, so there are two clusters.
    absent(continues=True),
)
def test_offsets_assigned_again(t: Traffic, offset=4, first=1, is_same_connection=False, continues=False, **client):
    old = Client(t)
    old.produce(t.batch(5 - first), first)
    (old if is_same_connection else Client(t, broker=2, **client)).produce(t.batch(3), offset)
    if continues:
        old.produce(t.batch(), 5)


@expect("acked-records-lost", certain().having(offset=4, count=1), absent(end=5), absent(follower=3))
def test_follower_truncates(t: Traffic, end=4, follower=1):
    Client(t).produce(t.batch(5), 0)
    Client(t, broker=2, address=f"10.0.1.{follower}").fetch(5, replica=follower, diverging_end=end)


@expect(
    "acked-records-lost",
    likely().having(offset=9, count=1),
    absent(offset=10),
    likely(offset=1),
    absent(offset=0),
    absent(epoch=0),
    absent(is_same_connection=True),
    absent(replica=3),
    absent(continues=True),
)
def test_offsets_read_again(t: Traffic, offset=9, epoch=1, is_same_connection=False, replica=-1, continues=False):
    old = Client(t)
    old.fetch(5, t.batch(5, 5), replica=replica)
    new = old if is_same_connection else Client(t, broker=2)
    new.fetch(offset, t.batch(1, offset, leader_epoch=epoch), replica=replica)
    if continues:
        old.fetch(10, t.batch(1, 10))


@expect("acked-records-lost", certain().having(offset=9, count=1), absent(end=10), absent(end=-1), absent(epoch=2))
def test_epoch_ends_early(t: Traffic, epoch=3, end=9):
    Client(t).fetch(5, t.batch(5, 5, leader_epoch=3))
    Client(t, broker=2).find_epoch_end(epoch, end)


@expect(
    "offset-reset",
    likely(committed=19).having(offset=19, count=31),
    absent(committed=20),
    certain(refused=1).having(offset=1, count=49),
    absent(refused=0),
    certain(committed=0, refused=0),
    absent(refused=50),
    absent(refused=1, replica=2),
)
def test_offset_reset(t: Traffic, committed=None, refused=None, replica=-1):
    consumer = Client(t)
    if committed is not None:
        consumer.resume(committed)
    if refused is not None:
        consumer.fetch(refused, error=OUT_OF_RANGE, log_start=20, replica=replica)
    consumer.fetch(50, log_start=20, replica=replica)


@expect(
    "retry-duplicates",
    likely().having(count=1),
    absent(pause=499),
    likely(pause=0, closes=True),
    absent(gap=0),
    absent(name="other"),
    absent(address="10.0.0.2"),
    absent(is_idempotent=True),
    absent(is_common=True),
    absent(acks=0),
    # Errors after which the record may be in the log
    likely(pause=0, error=TIMED_OUT),
    likely(pause=0, error=AFTER_APPEND).beside("not-enough-replicas"),
    absent(error=NOT_ENOUGH_REPLICAS).beside("not-enough-replicas"),
    likely(error=TIMED_OUT, failures=15, gap=20).having("wrote 15 duplicate"),
    likely(error=TIMED_OUT, failures=16, gap=20).having("wrote at least 15 duplicate"),
)
def test_retry_after_failure(
    t: Traffic, pause=500, closes=False, gap=1, error=0, failures=1, is_idempotent=False, is_common=False, acks=1, **new
):
    batch = t.batch(**{"producer_id": 1, "producer_epoch": 0, "base_sequence": 0} if is_idempotent else {})
    old = Client(t)
    old.produce(batch if is_common else t.batch(), 10)
    for _ in range(failures):
        old.produce(batch, -1 if error else None, error=error, acks=acks)
    t.wait(pause)
    if closes:
        old.tcp.close()
    Client(t, **new).produce(batch, 11 + gap)


@expect("retry-duplicates", certain().having(count=1), absent(later=8), absent(pause=499), absent(is_abandoned=False))
def test_retry_after_success(t: Traffic, later=7, pause=500, is_abandoned=True):
    """A client that gives up on a connection may not have read the responses to its last requests."""
    old, batch = Client(t), t.batch()
    old.produce(batch, 10)
    for i in range(1, later + 1):
        answer = None if is_abandoned and i == later else bytes(6)
        old.exchange(HEARTBEAT, 4, compact("group") + int32(1) + compact("member") + compact(None), answer)
    t.wait(pause)
    old.tcp.close()
    Client(t).produce(batch, 11)


@expect("retry-duplicates", certain().having(offset=11, count=1), absent(age=1))
def test_fetched_copy(t: Traffic, age=0):
    """An older record with the same content is no copy."""
    producer, batch = Client(t), t.batch()
    producer.produce(batch, error=TIMED_OUT)
    producer.produce(batch, 11)
    Client(t, "reader").fetch(10, replace(batch, base_offset=10, base_timestamp=batch.base_timestamp - age))


def framed(count: int, offset: int) -> Batch:
    return Batch([Record(i, None, b"\0\0\0\0\7\2%03d" % i) for i in range(count)], base_offset=offset)


@expect("poison-pill", likely().having(offset=0, count=32), absent(count=33))
def test_unframed_records_come_first(t: Traffic, count=32):
    """More of them are the topic's earlier format."""
    consumer = Client(t)
    consumer.fetch(0, t.batch(count))
    consumer.fetch(count, framed(200, count))


@expect("poison-pill", likely().having(offset=5, count=1), absent(aborted=[(7, 5)]), absent(fetch_offset=6))
def test_only_delivered_records_are_poison(t: Traffic, aborted=(), fetch_offset=5):
    consumer = Client(t)
    consumer.fetch(0, framed(5, 0))
    records = [Record(0, None, b"text"), Record(1, None, None)]
    batch = Batch(records, base_offset=5, attributes=TRANSACTIONAL, producer_id=7, producer_epoch=0, base_sequence=0)
    consumer.fetch(fetch_offset, batch, 8, stable=8, aborted=aborted)
