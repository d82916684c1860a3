# SPDX-License-Identifier: GPL-2.0-or-later
"""
Runs replay.py of docs/recipes.md against a real broker: `python3 -m tests.project.docs.replay_recipe`, as root.

Real clients write and read a topic during a capture. The topic is then emptied and replayed, and a consumer must read
what was committed originally.
"""

import itertools
import json
import shlex
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

from tests.common.broker import Broker, capture, cluster, isolate
from tests.common.cases import case
from tests.common.manifest import capture as sample
from tests.common.tables import table
from tests.common.tshark import REPO, Tshark, scratch_dir
from tests.kafka_pcap.record_clients.check import CONFLUENT_KAFKA
from tests.project.docs.examples import commands, recipe

CLIENT = {"bootstrap.servers": Broker().address()}
PARTITIONS = 3
COUNTS = b"%d records produced; omitted: %d uncommitted, %d unacknowledged attempts\n"
CONTENTS = [None, b"", b"text", 'ä "\\\n'.encode(), b"\0\xff\xfe"]
HEADERS = [[], [("a", b"1"), ("null", None), ("a", b"2"), ("binary", b"\xff\0"), ("empty", b"")]]
# Partition, timestamp, key, value and headers. Each record occurs twice, because equal contents are not a retry.
RECORDS = 2 * [
    (number % PARTITIONS, 1_700_000_000_000 - number, *contents)
    for number, contents in enumerate(itertools.product(CONTENTS, CONTENTS, HEADERS))
]


def write() -> Callable[[], None]:
    """Leaves the last transaction open, and returns the function that aborts it."""
    from confluent_kafka import Producer

    producer = Producer(CLIENT | {"transactional.id": "shop", "compression.type": "lz4"})
    producer.init_transactions()
    commit, abort = producer.commit_transaction, producer.abort_transaction
    for records, end in (RECORDS[:30], commit), (RECORDS[5:20], abort), (RECORDS[30:], commit), (RECORDS[:4], None):
        producer.begin_transaction()
        for partition, timestamp, key, value, headers in records:
            producer.produce("orders", value, key, partition=partition, timestamp=timestamp, headers=headers)
        producer.flush()
        if end:
            end()
    return abort


def read(topic: str, isolation: str = "read_committed") -> list[tuple]:
    """Returns the records by partition and offset."""
    from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, TopicPartition

    settings = {"group.id": "billing", "enable.auto.commit": False, "enable.partition.eof": True}
    consumer = Consumer(CLIENT | settings | {"isolation.level": isolation, "fetch.wait.max.ms": 10})
    consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in range(PARTITIONS)])
    records, finished = [], set()
    while len(finished) < PARTITIONS:
        each = consumer.poll(60)
        if each.error():
            assert each.error().code() == KafkaError._PARTITION_EOF, each.error()
            finished.add(each.partition())
        else:
            records.append((each.partition(), each.timestamp()[1], each.key(), each.value(), each.headers() or []))
    consumer.close()
    return sorted(records, key=lambda record: record[0])


def replay(path: Path, topic: str = "orders", partitions: int = PARTITIONS) -> subprocess.CompletedProcess[bytes]:
    """Runs the documented command on an empty topic."""
    create(topic, partitions)
    (command,) = (command for command in commands() if "replay.py" in command.text)
    words = [word.replace("capture.pcapng", str(path)).replace("orders", topic) for word in command.stages[0][1:]]
    rows = Tshark().run(words, check_stderr=False).stdout
    script = [sys.executable, "-c", recipe("python"), shlex.split(command.text)[-1]]
    return subprocess.run(script, input=rows, capture_output=True, timeout=120, check=False)


def create(topic: str, partitions: int) -> None:
    """Replaces the topic with an empty one."""
    from confluent_kafka.admin import AdminClient, NewTopic

    admin = AdminClient(CLIENT | {"log_level": 3})
    admin.delete_topics([topic])[topic].exception()  # It may not exist.
    admin.create_topics([NewTopic(topic, partitions, config={"retention.ms": "-1"})])[topic].result()


def main() -> None:
    isolate(CONFLUENT_KAFKA)
    expected = sorted(RECORDS, key=lambda record: record[0])
    produced, fetched, both = (scratch_dir() / f"{name}.pcap.gz" for name in ("produced", "fetched", "both"))
    with cluster(Broker()):
        create("orders", PARTITIONS)
        with capture(both):
            with capture(produced):
                abort = write()
            abort()
            with capture(fetched):
                assert read("orders") == expected
                assert len(read("orders", "read_uncommitted")) == len(expected) + 19
        for path in produced, fetched, both:
            result = replay(path)
            assert (result.returncode, result.stdout) == (0, COUNTS % (100, 19, 0)), result
            assert read("orders", "read_uncommitted") == expected, path.name

        replay(sample("err-4.4-duplicate-batch").path, "prox-dup")  # 400 records, of which a proxy sent 22 twice
        ids = [value and json.loads(value)["id"] for _, _, _, value, _ in read("prox-dup")]
        assert ids == [None if number % 7 == 6 else number for number in range(400)], ids

        result = replay(REPO / "captures/findings/lost-records.pcap.gz", "positions")  # 309 offsets are reused
        assert result.stdout == COUNTS % (712, 0, 0) and len(read("positions")) == 712, result
        result = replay(sample("java-4.4-acks0-acks1-pipelined").path, "acks0-t")
        assert result.stdout == COUNTS % (60, 0, 60), result

        failed = case("measured/all-writes-fail")
        result = replay(failed, table(failed, "records")[0]["topic"])
        assert result.returncode == 1 and result.stdout != COUNTS % (0, 0, 0) and b"no records" in result.stderr, result
        assert b"no records" in replay(both, "misspelled").stderr
        result = replay(both, partitions=1)
        assert result.returncode == 1 and b"Unknown partition" in result.stderr, result.stderr
    print("The replayed records equal the originals")


if __name__ == "__main__":
    main()
