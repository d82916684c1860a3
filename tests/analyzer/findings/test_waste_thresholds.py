# SPDX-License-Identifier: GPL-2.0-or-later
"""Both sides of the thresholds and exemptions of the findings about waste. Times are in milliseconds."""

from tests.analyzer.findings.sides import absent, expect, found
from tests.common.messages import compact, int16, int32, int64
from tests.common.pcap_writer import ACK, CLIENT, FIN
from tests.common.records import Batch, Record
from tests.common.traffic import Client, Traffic, structs

NOT_LEADER = 6
ADD_OFFSETS_TO_TXN, END_TXN, TXN_OFFSET_COMMIT = 25, 26, 28


@expect(
    "unbatched",
    found().having(count=200),
    absent(count=199),
    # The duration, and the idle time of any producer
    found(count=401, delay=3, idle=2),
    absent(count=400, delay=3, idle=2),
    absent(count=401, delay=3, idle=2.001),
    # The idle time of a producer that mostly waits for the broker
    found(delay=15, idle=5),
    absent(delay=15, idle=5.001),
    found(delay=8, idle=4),
    absent(delay=7.99, idle=4),
    # The rate
    found(delay=33.5),
    absent(delay=33.6),
    absent(transactional_id="tx"),
    absent(records=2),
    absent(batches=2),
    absent(partition=(0, 1)),
    absent(error=NOT_LEADER),
)
def test_unbatched(t: Traffic, count=200, delay=12, idle=0, records=1, batches=1, transactional_id=None, **options):
    producer = Client(t, transactional_id=transactional_id)
    for i in range(count):
        producer.produce(bytes(t.batch(records)) * batches, i * records * batches, delay=delay, **options)
        t.wait(idle)


@expect("unbatched", found(), absent(interval=2.001), absent(partitions=2))
def test_unbatched_without_responses(t: Traffic, interval=2, partitions=1):
    producer = Client(t)
    for i in range(1001):
        producer.produce(t.batch(), None, i % partitions, acks=0, delay=interval)


@expect(
    "commit-per-record",
    found().having("while more were waiting", count=99),
    absent(count=99),
    absent(lag=2),
    # Without a Fetch, the lag is unknown.
    found(lag=None, idle=5).having("right after the previous commit"),
    absent(lag=None, idle=5.001),
    # The duration and the rate
    found(count=101, interval=20),
    absent(count=101, interval=19.99),
    found(interval=101),
    absent(interval=102),
    # Each window has 30 commits, of which two thirds must be wasteful.
    found(count=120, interval=66.67, double=range(50, 70)),
    absent(count=120, interval=66.67, double=range(49, 60)),
    absent(count=120, interval=66.66, double=range(50, 70)),  # 31 commits
    # Another partition
    found(lag=None, idle=5, other_step=0).having("right after the previous commit"),
    absent(lag=None, idle=5, other_step=1),
)
def test_commit_per_record(t: Traffic, count=100, interval=50, idle=20, lag=3, double=(), other_step=None):
    consumer, offset = Client(t), 0
    for i in range(count):
        offset += 2 if i in double else 1
        if lag is not None:
            consumer.fetch(offset, watermark=offset + lag)
        consumer.commit(offset, *([] if other_step is None else [i * other_step]), delay=interval - idle)
        t.wait(idle)


@expect("commit-per-record", absent())
def test_transactional_commits(t: Traffic):
    consumer = Client(t)
    consumer.fetch(0, watermark=1000)
    producer = compact("tx") + int64(1) + int16(0)
    for offset in range(120):
        consumer.exchange(ADD_OFFSETS_TO_TXN, 3, producer + compact("group"), bytes(6))
        body = compact("tx") + compact("group") + int64(1) + int16(0) + int32(1) + compact("member") + compact(None)
        body += structs(compact("orders") + structs(int32(0) + int64(offset) + int32(-1) + compact("")))
        consumer.exchange(TXN_OFFSET_COMMIT, 3, body, int32(0) + structs(compact("orders") + structs(bytes(6))), 50)
        consumer.exchange(END_TXN, 3, producer + b"\1", bytes(6))


@expect(
    "metadata-storm",
    found().having(count=100),
    absent(count=99),
    found(count=101, interval=100),
    absent(count=101, interval=99.99),
    found(interval=202),
    absent(interval=203),
    found(pauses={40: 1000}),
    absent(pauses={40: 1001}),
    absent(pauses=dict.fromkeys(range(40, 44), 1000)),  # a whole window is too slow
    # Each request is on a new connection, after this many others.
    found(earlier=8),
    absent(earlier=7),
)
def test_metadata_storm(t: Traffic, count=100, interval=110, pauses=None, earlier=None):
    for i in range(count):
        if i == 0 or earlier is not None:
            client = Client(t)
            for _ in range(earlier or 8):
                client.heartbeat()
        client.metadata()
        t.wait((pauses or {}).get(i, interval))


@expect(
    "producer-per-message",
    found().having(count=10),
    absent(count=9),
    found(count=11, interval=200),
    absent(count=11, interval=199.9),
    found(interval=2000),
    absent(interval=2000.1),
    # The following apply to the last connection.
    found(lifetime=5000),
    absent(lifetime=5000.1),
    found(sequence=0),
    absent(sequence=1),
    found(acks=0, offset=None),
    absent(offset=None),
    absent(records=2),
    absent(requests=2),
    absent(error=NOT_LEADER),
    absent(has_handshake=False),
)
def test_producer_per_message(
    t: Traffic, count=10, interval=500, lifetime=0, sequence=None, records=1, requests=1, has_handshake=True, **options
):
    for i in range(count - 1):
        producer = Client(t)
        producer.produce(t.batch(), i)
        producer.tcp.close()
        t.wait(interval)
    producer = Client(t)
    if not has_handshake:
        del t.frames[-3:]
    fields = {} if sequence is None else {"producer_id": 1, "producer_epoch": 0, "base_sequence": sequence}
    for i in range(requests):
        producer.produce(t.batch(records, **fields), **{"offset": count + i} | options)
    t.wait(lifetime)
    producer.tcp.close()


@expect("producer-per-message", found(gives_up=False), absent(gives_up=True))
def test_closing_before_the_response(t: Traffic, gives_up: bool):
    for i in range(10):
        producer = Client(t)
        with producer.late_responses():
            producer.produce(t.batch(), i, delay=500)
            if gives_up:
                producer.tcp.flags(CLIENT, FIN | ACK)
        producer.tcp.close()


@expect(
    "hot-partition",
    found().having(count=500, partition=0),
    absent(hot=499, cold=50),
    absent(cold=101),
    absent(duration=9999),
    # A dominant key
    found(keyed=251),
    absent(keyed=250),
    absent(keyed=499, turns=4),
    found(turns=4).having("500 of 500 records sampled"),
    found(key_length=64),
    absent(key_length=65),
    found(hot=6250).having("5000 of 5000 records sampled"),
    found(hot=6249).having("6249 of 6249 records sampled"),
    # No key
    found(keyed=0, turns=30).having(cause=None),
    absent(keyed=0, turns=29),
    absent(keyed=0, turns=30, cold_duration=4999),
    # One more batch, which counts only if it is new and valid
    found(hot=499, extra="new"),
    absent(hot=499, cold=50, extra="retry"),
    absent(hot=499, cold=50, extra="corrupt").beside("corrupt-batch"),
)
def test_hot_partition(
    t: Traffic, hot=500, cold=100, turns=5, duration=10000, cold_duration=5000, keyed=10**4, key_length=1, extra=None
):
    def share(total: int, index: int, parts: int) -> range:
        return range(total * index // parts, total * (index + 1) // parts)

    def hot_batch(offsets: range, **fields) -> Batch:
        records = [Record(i, b"k" * key_length if offset < keyed else None, b"") for i, offset in enumerate(offsets)]
        return Batch(records, producer_id=1, producer_epoch=0, base_sequence=offsets.start, **fields)

    producer, start = Client(t), t.time_ns
    for turn in range(turns - 1):
        t.time_ns = start + cold_duration * 10**6 * turn // (turns - 2)
        offsets = share(hot, turn, turns)
        producer.produce(hot_batch(offsets), offsets.start)
        offsets = share(cold, turn, turns - 1)
        producer.produce(t.batch(len(offsets)), offsets.start, partition=1)
    t.time_ns = start + duration * 10**6
    offsets = share(hot, turns - 1, turns)
    producer.produce(hot_batch(offsets), offsets.start)
    if extra is not None:
        offsets = offsets if extra == "retry" else range(hot, hot + 1)
        producer.produce(hot_batch(offsets, crc=1 if extra == "corrupt" else None), offsets.start)


@expect(
    "cross-rack-fetch",
    found().having(count=4, broker=1),
    absent(brokers=(1, 1, 1)),
    absent(brokers=(1, 1, 3, 3)),
    absent(brokers=(1, 1, 1, 1, 2)),
    absent(has_records=False),
    absent(replica=2),
)
def test_cross_rack_fetch(t: Traffic, brokers=(1, 1, 1, 1), has_records=True, replica=-1):
    consumers = {broker: Client(t, broker=broker, rack="r2") for broker in brokers}
    consumers[1].metadata([1, 2, 3], [[1, 2, 3]])
    for offset, broker in enumerate(brokers):
        consumers[broker].fetch(offset, t.batch(1, offset) if has_records else b"", replica=replica)
