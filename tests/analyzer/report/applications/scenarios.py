# SPDX-License-Identifier: GPL-2.0-or-later
"""What the applications do. Each scenario yields one capture and one log per client library."""

from tests.analyzer.report.applications.stage import PROXIED, Stage, settle
from tests.common.broker import wait_until


def aborts(stage: Stage) -> None:
    """Two transactional producers and a plain one interleave. Both commit and abort."""
    stage.create_topic(partitions=2)
    first = stage.producer("first", transactional_id=f"{stage.topic}-first")
    second = stage.producer("second", transactional_id=f"{stage.topic}-second", compression_type="lz4")
    plain = stage.producer("plain")
    for producer in (first, second):
        producer.call("init_transactions")
    starts = []
    for outcomes in (("abort", "commit"), ("commit", "abort"), ("abort", "abort")):
        for producer in (first, second):
            producer.call("begin_transaction")
        for _ in range(2):
            starts.append(first.send(stage.records(4) + stage.records(1, partition=1))[0])
            second.send(stage.records(3))
            plain.send(stage.records(1))
        for producer, outcome in zip((first, second), outcomes, strict=True):
            producer.call(f"{outcome}_transaction")
        settle()
    stage.consumer("uncommitted").read()
    stage.consumer("committed", isolation_level="read_committed").read()
    # Each transaction spans several responses, and the seek leads into the middle of an aborted one.
    stage.consumer("small-fetches", isolation_level="read_committed", max_partition_fetch_bytes=300).read(starts[1])


def seeks(stage: Stage) -> None:
    """A consumer seeks into a batch of each codec, then to the first and the last record of a batch."""
    stage.create_topic()
    for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
        stage.producer(codec, compression_type=codec).send(stage.records(8))
    stage.consumer("consumer").read(1, 10, 19, 28, 37, 32, 39)


def compaction(stage: Stage) -> None:
    """Compaction removes records from the start, middle and end of batches, so offsets do not give record counts."""
    stage.create_topic({"cleanup.policy": "compact", "segment.ms": 100, "min.cleanable.dirty.ratio": 0})
    producer = stage.producer("producer", compression_type="gzip")
    producer.send(stage.records(10))
    producer.send(stage.records(5))
    updates = [stage.records(1, key=f"k{n}")[0] for n in (0, 3, 4, 8, 9)]
    producer.send(updates + stage.records(1, key="k12", payload=None))
    settle()
    producer.send(stage.records(1))  # starts a new segment; the active one is never compacted
    wait_until(lambda: not {0, 3, 4, 8, 9, 12} & set(stage.stored_offsets()), "compaction")
    stage.consumer("consumer").read(6, 4, 8, 13)


def lost_responses(stage: Stage) -> None:
    """Batches are sent again after the broker acknowledged them: one once, and one twice."""
    stage.create_topic()
    producer = stage.producer("producer", PROXIED, compression_type="zstd")
    for count, losses in ((2, 0), (3, 1), (4, 2), (1, 0)):
        for _ in range(losses):
            producer.lose_response()
        producer.send(stage.records(count))
    stage.consumer("consumer").read()


def leader_change(stage: Stage) -> None:
    """A rejected batch is sent again with the same sequence number, which does not make it a duplicate."""
    stage.create_topic()
    producer = stage.producer("producer")
    producer.send(stage.records(2))
    settle()
    producer.move_leader(2)
    producer.send(stage.records(3))
    producer.send(stage.records(4))
    stage.consumer("consumer").read()


def rejections(stage: Stage) -> None:
    """Partition 0 permanently rejects an oversized record and records without keys, while partition 1 accepts."""
    stage.create_topic({"cleanup.policy": "compact", "max.message.bytes": 500}, partitions=2)
    for name, idempotence in (("plain", False), ("idempotent", True)):
        producer = stage.producer(name, enable_idempotence=idempotence)
        producer.send(stage.records(2))
        for invalid in (stage.records(1, payload="x" * 500), stage.records(3, key=None)):
            producer.send(stage.records(2, partition=1) + invalid)
            producer.send(stage.records(2))
    stage.consumer("consumer").read()


def acks(stage: Stage) -> None:
    """Producers without idempotence use each acks setting."""
    stage.create_topic()
    for setting in ("0", "1", "all"):
        producer = stage.producer(f"acks-{setting}", acks=setting, enable_idempotence=False)
        producer.send(stage.records(3))
        producer.send(stage.records(2))
    wait_until(lambda: len(stage.stored_offsets()) == 15, "the records sent with acks=0")
    stage.consumer("consumer").read()


def partial_batches(stage: Stage) -> None:
    """Fetch limits cut the second batch of a response in its length prefix, in its header and after some records."""
    stage.create_topic()
    producer = stage.producer("producer")
    for _ in range(4):
        producer.send(stage.records(5, key="k"))  # 301 bytes
    for limit in (310, 340, 550):
        stage.consumer(f"limit-{limit}", max_partition_fetch_bytes=limit).read()


def share_groups(stage: Stage) -> None:
    """Share consumers acquire only part of a response: after releases, with a record limit, and around an abort."""
    stage.create_topic()
    producer = stage.producer("producer", transactional_id=stage.topic, compression_type="snappy")
    producer.call("init_transactions")
    for outcome in ("commit", "abort", "commit"):  # offsets 0-5, 7-12 and 14-19
        producer.call("begin_transaction")
        producer.send(stage.records(6))
        producer.call(f"{outcome}_transaction")
        settle()
    consumer = stage.share_consumer("releasing")
    for acknowledgments in ({1: "RELEASE", 2: "RELEASE", 3: "REJECT", 4: "RELEASE", 9: "RELEASE"}, {2: "RELEASE"}, {}):
        consumer.call("share_poll", acknowledgments=acknowledgments)
    stage.share_consumer("committed", "read_committed").call("share_poll", acknowledgments={})
    consumer = stage.share_consumer("limited", share_acquire_mode="record_limit", max_poll_records=4)
    records = consumer.call("share_poll", acknowledgments={1: "RELEASE"})
    while records[-1]["offset"] < 19:
        records = consumer.call("share_poll", acknowledgments={})


_COMMON = (aborts, seeks, compaction, lost_responses, leader_change, rejections, acks, partial_batches)
# Maps the name of a recording, which is also the name of its topic, to the library and the scenario.
RECORDINGS = {
    f"{library}-{scenario.__name__.replace('_', '-')}": (library, scenario)
    for library, scenarios in (("java", (*_COMMON, share_groups)), ("librdkafka", _COMMON))
    for scenario in scenarios
}
