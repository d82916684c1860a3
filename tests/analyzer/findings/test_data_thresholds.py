# SPDX-License-Identifier: GPL-2.0-or-later
"""Both sides of the thresholds and exemptions of the findings about data. Times are in milliseconds."""

from dataclasses import replace

from tests.analyzer.findings.sides import absent, expect, found
from tests.common.messages import PRODUCE, compact, int32
from tests.common.pcap_writer import ACK, CLIENT, FIN, SERVER
from tests.common.records import TRANSACTIONAL, Batch, Record
from tests.common.traffic import HEARTBEAT, Client, Topic, Traffic

OUT_OF_RANGE, TIMED_OUT, NOT_ENOUGH_REPLICAS, AFTER_APPEND = 1, 7, 19, 20
FRAMED = [b"\0\0\0\0\7\2%d" % i for i in range(5)]


@expect(
    "acked-records-lost",
    found().having(offset=4, count=1),
    absent(offset=5),
    found(offset=2).having(title="3 acknowledged records of orders-0 were lost"),
    found(offset=1).having("At least 4 acknowledged records"),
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


@expect(
    "acked-records-lost",
    found().having(offset=4, count=1),
    absent(is_same_batch=True),  # it has passed through a proxy
    absent(is_concurrent=True),
    absent(incarnation=1),
    absent(incarnation=1, cluster="standby"),
    found(has_stale_client=True).having(offset=4, count=2),
)
def test_one_offset_assigned_twice(
    t: Traffic, is_same_batch=False, is_concurrent=False, incarnation=0, cluster="cluster", has_stale_client=False
):
    old = Client(t, by_id={PRODUCE})
    new = Client(t, broker=2, by_id={PRODUCE}, topic=Topic("orders", incarnation))
    old.metadata(has_id=True)
    new.metadata(cluster_id=cluster, has_id=True)
    old.produce(t.batch(4), 0)
    batch = t.batch()
    if not is_concurrent:
        old.produce(batch, 4)
    with new.late_responses():
        new.produce(batch if is_same_batch else t.batch(), 4)
        if is_concurrent:
            old.produce(batch, 4)
    if has_stale_client:
        new.produce(t.batch(5), 5)
        Client(t, "stale", by_id={PRODUCE}).produce(t.batch(), 5)


@expect(
    "acked-records-lost",
    found().having(offset=4, count=1),
    absent(end=5),
    absent(follower=3),
    absent(is_concurrent=True),
)
def test_follower_truncates(t: Traffic, end=4, follower=1, is_concurrent=False):
    producer, replica = Client(t), Client(t, broker=2, address=f"10.0.1.{follower}")
    if not is_concurrent:
        producer.produce(t.batch(5), 0)
    with replica.late_responses():
        replica.fetch(5, replica=follower, diverging_end=end)
        if is_concurrent:
            producer.produce(t.batch(5), 0)


@expect(
    "acked-records-lost",
    found().having(offset=9, count=1),
    absent(offset=10),
    found(offset=1),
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


@expect("acked-records-lost", found().having(offset=9, count=1), absent(end=10), absent(end=-1), absent(epoch=2))
def test_epoch_ends_early(t: Traffic, epoch=3, end=9):
    Client(t).fetch(5, t.batch(5, 5, leader_epoch=3))
    Client(t, broker=2).find_epoch_end(epoch, end)


@expect(
    "offset-reset",
    found(committed=19).having(offset=19, count=31),
    absent(committed=20),
    found(rejected=1).having(offset=1, count=49),
    absent(rejected=0),
    found(committed=0, rejected=0),
    absent(rejected=50),
    absent(rejected=1, replica=2),
    absent(committed=19, was_reading=True),  # another consumer with the same client ID looked up the offset
)
def test_offset_reset(t: Traffic, committed=None, rejected=None, replica=-1, was_reading=False):
    consumer = Client(t)
    if was_reading:
        consumer.fetch(50, log_start=20)
    if committed is not None:
        consumer.resume(committed)
    if rejected is not None:
        consumer.fetch(rejected, error=OUT_OF_RANGE, log_start=20, replica=replica)
    consumer.fetch(50, log_start=20, replica=replica)


@expect(
    "retry-duplicates",
    found().having(count=1),
    absent(pause=499),
    found(pause=0, closes=True),
    absent(gap=0),
    absent(name="other"),
    absent(address="10.0.0.2"),
    absent(is_idempotent=True),
    absent(is_common=True),
    absent(acks=0),
    # Errors after which the record may be in the log
    found(pause=0, error=TIMED_OUT),
    found(pause=0, error=AFTER_APPEND).beside("not-enough-replicas"),
    absent(error=NOT_ENOUGH_REPLICAS).beside("not-enough-replicas"),
    found(error=TIMED_OUT, failures=15, gap=20).having("wrote 15 duplicate"),
    found(error=TIMED_OUT, failures=16, gap=20).having("wrote at least 15 duplicate"),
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


@expect("retry-duplicates", found().having(count=1), absent(later=8), absent(pause=499), absent(is_abandoned=False))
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


@expect("retry-duplicates", found(closes_first=True).having(count=1), absent(closes_first=False))
def test_retry_after_a_late_response(t: Traffic, closes_first: bool):
    old, batch = Client(t), t.batch()
    with old.late_responses():
        old.produce(batch, 10)
        if closes_first:
            old.tcp.flags(CLIENT, FIN | ACK)
    old.tcp.close()
    Client(t).produce(batch, 11)


@expect("retry-duplicates", found(answer="none").beside("protocol-violation"), absent(answer="not captured"))
def test_retry_on_the_same_connection(t: Traffic, answer: str):
    producer, batch = Client(t), t.batch()
    producer.produce(t.batch(), 9)
    producer.produce(batch, None)
    if answer == "not captured":
        producer.tcp.skip(SERVER, 60)
        producer.tcp.flags(CLIENT, ACK)
    t.wait(500)
    producer.produce(batch, 11)


@expect(
    "retry-duplicates",
    found().having(count=1),
    found(reconnects=False),
    absent(is_retransmitted=False),
    absent(reconnects=False, is_retransmitted=False),
    found(later=7),
    absent(later=8),
)
def test_retry_after_a_retransmitted_response(t: Traffic, reconnects=True, is_retransmitted=True, later=0):
    """After many `later` requests, the copy comes from another producer with the same client ID."""
    producer, batch = Client(t), t.batch()
    producer.produce(batch, 10)
    for _ in range(later):
        producer.heartbeat()
    t.wait(500)
    if is_retransmitted:
        t.add(t.frames[-1][1])
    producer.tcp.flags(CLIENT, ACK)
    (Client(t) if reconnects else producer).produce(batch, 11)


@expect(
    "retry-duplicates",
    found().having(offset=11, count=1, cause="The producer retried without idempotence."),
    found(age=1).having(cause=None),  # an older record with the same content is no copy
    absent(offset=11),  # the reader would have seen both copies
)
def test_fetched_copy(t: Traffic, offset=10, age=0):
    producer, batch = Client(t), t.batch()
    producer.produce(t.batch(), 9)
    producer.produce(batch, error=TIMED_OUT)
    producer.produce(batch, 11)
    Client(t, "reader").fetch(offset, replace(batch, base_offset=offset, base_timestamp=batch.base_timestamp - age))


def batch_of(values: list[bytes]) -> Batch:
    return Batch([Record(i, None, value) for i, value in enumerate(values)])


@expect(
    "poison-pill",
    found(unframed=32).having(offset=0, count=32),
    absent(unframed=33),
    found(total=256).having(offset=0, count=2),
    absent(total=257),
)
def test_unframed_records_come_first(t: Traffic, unframed=2, total=40):
    """Only with the last record are half of the distinct values framed."""
    values = [b"text", *[b"more text"] * (unframed - 1), *[FRAMED[0]] * (total - unframed - 1), FRAMED[1]]
    Client(t).fetch(0, batch_of(values))


@expect("poison-pill", found().having(offset=5, count=1), absent(aborted=[(7, 5)]), absent(fetch_offset=6))
def test_only_delivered_records_are_poison(t: Traffic, aborted=(), fetch_offset=5):
    consumer = Client(t)
    consumer.fetch(0, batch_of(FRAMED))
    records = [Record(0, None, b"text"), Record(1, None, None)]
    batch = Batch(records, base_offset=5, attributes=TRANSACTIONAL, producer_id=7, producer_epoch=0, base_sequence=0)
    consumer.fetch(fetch_offset, batch, 8, stable=8, aborted=aborted)
