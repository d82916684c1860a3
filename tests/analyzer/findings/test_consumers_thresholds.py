# SPDX-License-Identifier: GPL-2.0-or-later
"""Both sides of the thresholds and exemptions of the findings about consumers. Times are in milliseconds."""

from tests.analyzer.findings.sides import absent, expect, found
from tests.common.pcap_writer import ACK, CLIENT, FIN, RST
from tests.common.records import CONTROL, TRANSACTIONAL, Batch, marker
from tests.common.traffic import Client, Traffic

UNKNOWN_MEMBER = 25


@expect(
    "lag-growing",
    found().having("grew by 100 offsets in 15.0 s", count=100),
    absent(lags=(0, 33, 66, 99)),
    absent(pauses=(5000, 5000, 4999)),
    # Four samples, at least a second apart
    absent(lags=(0, 50, 100), pauses=(7500, 7500)),
    found(pauses=(1000, 1000, 13000)),
    absent(pauses=(999, 1001, 13000)),
    # Each quarter adds a tenth of the growth.
    found(lags=(0, 10, 66, 100)),
    absent(lags=(0, 9, 66, 100)),
    # The growth is a tenth of the throughput.
    found(consumed=1009),
    absent(consumed=1010),
    # A recovery by more than a quarter, or by more than half if no new high watermark confirms it
    found(final_lag=75),
    absent(final_lag=74),
    found(final_lag=50, is_confirmed=False).having("grew to at least 50"),
    absent(final_lag=49, is_confirmed=False),
    # A partition is named if it has more than three quarters of the lag.
    found(other_lag=32).having(partition=0),
    found(other_lag=33).having(partition=None),
)
def test_lag_growing(
    t: Traffic, lags=(0, 33, 66, 100), pauses=(5000,) * 3, consumed=30, final_lag=None, is_confirmed=True, other_lag=0
):
    consumer = Client(t)
    consumer.fetch(0, watermark=other_lag, partition=1)
    for i, (lag, pause) in enumerate(zip(lags, (0, *pauses), strict=True)):
        t.wait(pause)
        offset = consumed * i // len(pauses)
        consumer.fetch(offset, watermark=offset + lag)
        consumer.commit(offset, 0)
    if final_lag is not None:
        t.wait(5000)
        if is_confirmed:
            consumer.fetch(offset, watermark=offset + lag)
        consumer.commit(offset + lag - final_lag, 0)


@expect(
    "lag-growing",
    found(cause="writes"),
    absent(cause="rewinds").beside("commit-rewound"),
    absent(cause="new partitions"),
)
def test_cause_of_lag(t: Traffic, cause: str):
    consumer = Client(t)
    for i in range(4):
        partition = i if cause == "new partitions" else 0
        end = 1000 + 100 * i * (cause == "writes")
        consumer.fetch(end, watermark=end, partition=partition)
        consumer.commit(*[900 - 100 * i * (cause == "rewinds")] * (partition + 1))
        t.wait(5000)


@expect(
    "open-transaction",
    found().having(offset=100, count=1),
    absent(duration=14999),
    absent(waiting=0),
    absent(advance=1),
    # A block that ends with few offsets waiting must last twice as long.
    found(ends=True, waiting=20),
    absent(ends=True, waiting=19, duration=29999),
    found(ends=True, waiting=19, duration=30000),
)
def test_open_transaction(t: Traffic, duration=15000, waiting=1, advance=0, ends=False):
    consumer = Client(t)
    consumer.fetch(100, watermark=100 + waiting, stable=100)
    t.wait(duration)
    consumer.fetch(100 + advance, watermark=100 + advance + waiting, stable=100 + advance)
    if ends:
        consumer.fetch(100, t.batch(waiting, 100), watermark=100 + waiting, stable=100 + waiting)


@expect(
    "restart-loop",
    found().having("without committing them", count=3, offset=5),
    absent(starts=2),
    found(starts=5, moves_on=True).having("until its committed offset moved"),
    absent(starts=4, moves_on=True),
    found(close=RST),
    absent(close=None),
    found(content="committed"),
    absent(content="aborted"),
    absent(content="marker"),
    absent(replica=2),
    found(partitions=4).having("offset 5 of orders-3. It received"),
    found(partitions=5).having("offset 5 of orders-3 and 1 more"),
)
def test_restart_loop(t: Traffic, starts=3, moves_on=False, close=FIN, content="plain", partitions=1, replica=-1):
    transaction = {"producer_id": 7, "producer_epoch": 0}
    if content == "marker":
        batch = Batch([marker(1)], base_offset=5, attributes=TRANSACTIONAL | CONTROL, **transaction)
    elif content == "plain":
        batch = t.batch(1, 5)
    else:
        batch = t.batch(1, 5, attributes=TRANSACTIONAL, base_sequence=0, **transaction)
    for _ in range(starts):
        consumer = Client(t)
        consumer.resume(*[5] * partitions)
        for partition in range(partitions):
            aborted = [(7, 5)] * (content == "aborted")
            consumer.fetch(5, batch, 7, partition, stable=7, aborted=aborted, replica=replica)
        if close is not None:
            consumer.tcp.flags(CLIENT, close | ACK)
        t.wait(1000)
    if moves_on:
        Client(t).commit(6)


@expect("restart-loop", found(is_concurrent=False), absent(is_concurrent=True))
def test_connections_that_were_already_open(t: Traffic, is_concurrent: bool):
    def connect() -> Client:
        consumer = Client(t)
        consumer.heartbeat()
        return consumer

    consumers, batch = (connect() for _ in range(3)), t.batch(1, 5)
    for consumer in list(consumers) if is_concurrent else consumers:
        consumer.resume(5)
        consumer.fetch(5, batch)
        consumer.tcp.close()


@expect(
    "poll-interval",
    found().having(count=2, cause=None),
    absent(leaves=1),
    absent(busy=1999),
    absent(has_records=False, busy=10000),
    absent(error=UNKNOWN_MEMBER),
    absent(by_admin=True, reason="consumer poll timeout has expired."),
    found(leaves=1, busy=0, reason="consumer poll timeout has expired.").having("polled too late", possible_causes=[]),
    absent(reason="the consumer is being closed"),
    # After a commit, only the rebalance timeout shows that the consumer was stuck.
    found(commits=2, busy=10000).having(cause=None),
    absent(commits=2, busy=9999),
    absent(commits=3, busy=10000),
    found(commits=3, busy=10000, step=0).having(cause=None),
)
def test_leaves(t: Traffic, leaves=2, busy=2000, has_records=True, commits=0, step=2, by_admin=False, **options):
    consumer = Client(t)
    consumer.join()
    for offset in range(0, 10 * leaves, 10):
        consumer.fetch(offset, t.batch(10, offset) if has_records else b"", offset + 10 * has_records)
        t.wait(busy)
        for i in range(commits):
            consumer.commit(offset + 1 + i * step)
        (Client(t, "admin", member=consumer.member) if by_admin else consumer).leave(**options)
        consumer.join()
