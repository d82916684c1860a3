# SPDX-License-Identifier: GPL-2.0-or-later
"""
Findings and tables must not depend on when the name of a topic ID is learned.

One capture holds a series of incidents, each with its own topic. A Metadata exchange precedes each incident, another
interrupts it, and a third follows at the end of the capture. At most one of them names the topic. The others name an
unused one, so that all variants of the capture have the same frame numbers and times.
"""

import functools
import json
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path

import pytest

from tests.common.messages import FETCH, compact, int16, int32, int64
from tests.common.pcap_writer import ACK, CLIENT, RST, SERVER, SYN
from tests.common.records import CONTROL, TRANSACTIONAL, Batch, Record, marker
from tests.common.tables import TABLES, parse_rows, pick, run_table, table, text_of, z_option
from tests.common.traffic import ID_VERSIONS, Client, Topic, Traffic, structs
from tests.common.tshark import Tshark, scratch_dir

# The cases that give an incomplete result. A Produce response is timed when it is seen, so its wait is not attributed
# to a follower that fetches by ID until the name is known. kafka,findings warns about this.
KNOWN_FAILURES: set[str] = {
    "stalled_follower mixed middle",
    "stalled_follower mixed end",
    "latency mixed middle 1",
    "latency mixed middle 2",
    "latency mixed end 1",
    "latency mixed end 2",
    "slow mixed middle 2",
    "slow mixed end 2",
}

KINDS_WITHOUT_TOPIC = {
    "authentication-failing",  # concerns a user or a listener
    "cluster-mismatch",  # concerns a listener
    "metadata-storm",  # counts a client's requests, whatever their topics
    "partition-offline",  # Metadata always has the name
    "protocol-violation",  # concerns a client or a broker
    "transactions-aborting",  # concerns a transactional ID
    # These concern connections or hosts.
    *("advertised-shared", "connection-failing", "connection-dropped", "unsupported-version", "mtu-black-hole"),
    *("packet-loss", "network-delay", "zero-window", "slow-transfer"),
    *("connection-leak", "reconnect-storm", "other-protocol", "name-resolution"),
    # These concern groups or their members.
    *("coordinator-moving", "member-evicted", "rebalance-storm", "rebalance-stalled", "idle-members", "busy-polling"),
    "records-reread",  # its messages all use one form of the topic
    "unassigned-partitions",  # subscriptions always have the name
}
TABLES_ABOUT_NAMES = {"topic_ids"}  # shows when the name was learned; see test_names_come_only_from_metadata

# The APIs in which the main client of an incident uses topic IDs.
STYLES = {"ids": set(ID_VERSIONS), "mixed": {FETCH}}
LATE = ("middle", "end")

TIMED_OUT, OUT_OF_RANGE, NOT_ENOUGH_REPLICAS, STORAGE_ERROR = 7, 1, 19, 56
END_TXN, DELETE_TOPICS = 26, 20
UNUSED = Topic("unused")


@dataclass
class Stage:
    """Creates the clients of one incident."""

    traffic: Traffic
    topic: Topic
    style: str
    address: str

    def client(self, **fields) -> Client:
        defaults = {"name": f"{self.topic.name}-app", "group": f"{self.topic.name}-group", "address": self.address}
        return Client(self.traffic, topic=self.topic, **defaults | {"by_id": STYLES[self.style]} | fields)

    def opposite(self, **fields) -> Client:
        """Returns a client that, in the mixed style, uses IDs where client() uses names, and vice versa."""
        return self.client(by_id=set(ID_VERSIONS) - STYLES[self.style] or ID_VERSIONS, **fields)


@dataclass(frozen=True)
class Incident:
    play: Callable[[Stage, Traffic], Iterator[None]]  # yields in the middle
    kind: str
    needs_name: bool  # it has a message that cannot identify the topic by ID


INCIDENTS: dict[str, Incident] = {}


def incident(kind: str, needs_name: bool = False):
    def register(play):
        INCIDENTS[play.__name__] = Incident(play, kind, needs_name)
        return play

    return register


def repeat(count: int, step: Callable[[int], None]) -> Iterator[None]:
    """Calls step(0) to step(count - 1), and yields halfway."""
    for i in range(count):
        if i == count // 2:
            yield
        step(i)


def fetch_twins(consumer: Client, offset: int, count: int, watermark: int, partition: int = 0) -> None:
    """Also reads another topic at the same offsets, so that commits do not reveal which ID has the name."""
    topic = consumer.topic
    for each in Topic(f"{topic.name}-twin"), topic:
        consumer.on(each).fetch(offset, consumer.traffic.batch(count, offset), watermark, partition)


@incident("acked-records-lost")
def overwritten(stage: Stage, t: Traffic):
    old = stage.client()
    old.produce(t.batch(2), 10)
    old.produce(t.batch(3), 12)
    yield
    stage.client(broker=2).produce(t.batch(), 12)


@incident("acked-records-lost")
def diverged(stage: Stage, t: Traffic):
    stage.client(broker=3).produce(t.batch(5), 10)
    follower = stage.client(broker=2, address="10.0.1.3")
    follower.fetch(0, partition=1, replica=3)
    yield
    follower.fetch(15, replica=3, diverging_end=12)


@incident("acked-records-lost", needs_name=True)
def epoch_ended(stage: Stage, t: Traffic):
    stage.client().fetch(5, t.batch(5, 5), 10)
    yield
    stage.client(broker=2).find_epoch_end(0, 6)


@incident("acked-records-lost")
def read_again(stage: Stage, t: Traffic):
    stage.client().fetch(5, t.batch(5, 5), 10)
    yield
    stage.client(broker=2).fetch(6, t.batch(1, 6, leader_epoch=1), 7)


@incident("offset-reset")
def expired_commit(stage: Stage, t: Traffic):
    consumer = stage.client()
    consumer.resume(10)
    yield
    consumer.fetch(50, t.batch(1, 50), 51, log_start=20)


@incident("offset-reset")
def out_of_range(stage: Stage, t: Traffic):
    consumer = stage.client()
    consumer.resume(10)
    consumer.fetch(10, error=OUT_OF_RANGE, log_start=20)
    yield
    consumer.fetch(50, t.batch(1, 50), 51, log_start=20)


@incident("retry-duplicates")
def retried(stage: Stage, t: Traffic):
    producer, consumer = stage.client(), stage.client()
    batch = t.batch()
    producer.produce(batch, error=TIMED_OUT)
    # A batch that is fetched unchanged would reveal the name.
    consumer.fetch(7, replace(batch, base_offset=7, max_timestamp=batch.max_timestamp + 1))
    yield
    producer.produce(batch, 8)


@incident("corrupt-batch")
def corrupt(stage: Stage, t: Traffic):
    consumers = stage.client(), stage.opposite(name="other")
    batches = [t.batch(1, offset, crc=1) for offset in (5, 6)]
    for offset, consumer in enumerate(consumers, 5):
        consumer.fetch(offset, batches[offset - 5])
    yield
    consumers[0].fetch(6, batches[1])


@incident("poison-pill")
def unframed(stage: Stage, t: Traffic):
    producer, consumer = stage.client(), stage.client()
    for offset, client in enumerate([producer, stage.opposite(name="other")]):
        client.produce(Batch([Record(i, None, b"\0\0\0\0\7\2%d" % (3 * offset + i)) for i in range(3)]), 3 * offset)
    consumer.fetch(6, t.batch(1, 6))
    yield
    consumer.fetch(7, t.batch(1, 7))


def refuse(stage: Stage, broker: int) -> None:
    connection = stage.traffic.connection(broker, stage.address)
    connection.flags(CLIENT, SYN)
    connection.flags(SERVER, RST | ACK)
    stage.traffic.wait(1000)


@incident("broker-down", needs_name=True)
def down(stage: Stage, t: Traffic):
    stage.client(broker=11).fetch(0, t.batch())
    yield from repeat(4, lambda _: refuse(stage, 11))
    stage.client(broker=10).metadata([10, 11], [[11]])


@incident("advertised-unreachable", needs_name=True)
def unreachable(stage: Stage, t: Traffic):
    client = stage.client(broker=12)
    client.metadata([12, 13], [[13], [12]])
    client.fetch(0, t.batch(), partition=1)
    yield from repeat(6, lambda _: refuse(stage, 13))


@incident("not-enough-replicas")
def replicas(stage: Stage, t: Traffic):
    producers = stage.client(), stage.opposite(name="other")
    yield from repeat(8, lambda i: producers[i % 2].produce(t.batch(), error=NOT_ENOUGH_REPLICAS))


@incident("persistent-error")
def storage_error(stage: Stage, t: Traffic):
    producers = stage.client(), stage.opposite(name="other")
    yield from repeat(4, lambda i: producers[i % 2].produce(t.batch(), error=STORAGE_ERROR, delay=2000))


@incident("open-transaction")
def open_transaction(stage: Stage, t: Traffic):
    producer, consumer = stage.client(name="writer", transactional_id="tx"), stage.client()
    producer.produce(t.batch(30, attributes=TRANSACTIONAL, producer_id=1, producer_epoch=0, base_sequence=0), 100)
    consumer.resume(100)

    def step(_: int) -> None:
        consumer.fetch(100, watermark=130, stable=100)
        t.wait(4000)

    yield from repeat(6, step)
    producer.produce(t.batch(attributes=TRANSACTIONAL, producer_id=1, producer_epoch=0, base_sequence=30), 130)
    producer.exchange(END_TXN, 3, compact("tx") + int64(1) + int16(0) + b"\1", bytes(6))


@incident("restart-loop")
def restarts(stage: Stage, t: Traffic):
    batch = t.batch(1, 5)

    def step(_: int) -> None:
        consumer = stage.client()
        consumer.resume(5)
        consumer.fetch(5, batch, 6)
        consumer.tcp.close()
        t.wait(3000)

    yield from repeat(4, step)


@incident("poll-interval")
def stalls(stage: Stage, t: Traffic):
    consumer = stage.client()

    def step(i: int) -> None:
        consumer.consumer_heartbeat(0)
        consumer.fetch(i, t.batch(1, i))
        t.wait(11000)
        consumer.consumer_heartbeat(-1)

    yield from repeat(4, step)


@incident("lag-growing")
def lag(stage: Stage, t: Traffic):
    consumer = stage.client()

    def step(i: int) -> None:
        fetch_twins(consumer, i, 1, 101 * i + 100)
        fetch_twins(consumer, i, 1, i + 5, partition=1)
        consumer.commit(i + 1, i + 1)
        t.wait(2000)

    yield from repeat(12, step)


@incident("consumer-stalled")
def stuck(stage: Stage, t: Traffic):
    consumer = stage.client()

    def step(_: int) -> None:
        consumer.fetch(5, watermark=6)
        t.wait(4000)

    yield from repeat(4, step)


@incident("commit-rewound")
def rewound(stage: Stage, t: Traffic):
    consumer = stage.client()
    consumer.commit(9)
    yield
    consumer.commit(4)


@incident("follower-stalled")
def stalled_follower(stage: Stage, t: Traffic):
    follower, producer = stage.client(broker=4, address="10.0.1.5"), stage.client(broker=4)

    def step(i: int) -> None:
        follower.fetch(i, watermark=i, replica=5)
        producer.produce(t.batch(), error=TIMED_OUT, acks=-1, delay=4000)

    yield from repeat(2, step)


@incident("request-stalled")
def slow_writes(stage: Stage, t: Traffic):
    producers = stage.client(broker=20), stage.opposite(name="other", broker=20)
    yield from repeat(12, lambda i: producers[i % 2].produce(t.batch(), i, delay=2000))


@incident("broker-frozen")
def frozen(stage: Stage, t: Traffic):
    producer = stage.client(broker=21)
    producer.produce(t.batch(), 0)
    yield
    producer.produce(t.batch(), 1, delay=6000)


@incident("aborted-records-delivered")
def aborted(stage: Stage, t: Traffic):
    consumer, producer = stage.client(), {"producer_id": 2, "producer_epoch": 0}
    consumer.fetch(0, t.batch(2, 0, attributes=TRANSACTIONAL, base_sequence=0, **producer), 3, stable=3)
    yield
    consumer.fetch(2, Batch([marker(0)], attributes=TRANSACTIONAL | CONTROL, base_offset=2, **producer), 3, stable=3)


@incident("key-split")
def split_keys(stage: Stage, t: Traffic):
    producers = stage.client(), stage.opposite(name="other")
    yield from repeat(9, lambda i: producers[i % 3 % 2].produce(t.batch(key=b"%d" % (i // 3)), i, i % 3 % 2))


@incident("implausible-timestamp")
def seconds(stage: Stage, t: Traffic):
    producers = stage.client(), stage.opposite(name="other")
    yield from repeat(4, lambda i: producers[i % 2].produce(t.batch(base_timestamp=1, max_timestamp=1), i))


@incident("late-writes")
def queued(stage: Stage, t: Traffic):
    producer, start = stage.client(), t.time_ns // 10**6

    def step(i: int) -> None:
        producer.produce(t.batch(base_timestamp=start + i, max_timestamp=start + i), i)
        t.wait(5000)

    yield from repeat(10, step)


@incident("throttled")
def throttled(stage: Stage, t: Traffic):
    producers = stage.client(), stage.opposite()
    yield from repeat(4, lambda i: producers[i % 2].produce(t.batch(), i, throttle=150, delay=150))


@incident("producer-per-message")
def short_lived(stage: Stage, t: Traffic):
    def step(i: int) -> None:
        producer = stage.opposite() if i % 2 else stage.client()
        producer.produce(t.batch(), i, delay=300)
        producer.tcp.close()

    yield from repeat(12, step)


@incident("unbatched")
def unbatched(stage: Stage, t: Traffic):
    producer = stage.client()
    yield from repeat(210, lambda i: producer.produce(t.batch(), i, delay=10))


@incident("commit-per-record")
def commits(stage: Stage, t: Traffic):
    consumer = stage.client()
    fetch_twins(consumer, 0, 120, 500)

    def step(i: int) -> None:
        consumer.commit(i)
        t.wait(20)

    yield from repeat(110, step)


@incident("hot-partition")
def skewed(stage: Stage, t: Traffic):
    producers = stage.client(), stage.opposite(name="other")

    def step(i: int) -> None:
        producers[i // 2 % 2].produce(t.batch(2 if i % 2 else 90, key=b"k"), 100 * i, i % 2)
        t.wait(1500)

    yield from repeat(12, step)


@incident("hot-partition", needs_name=True)
def idle_partition(stage: Stage, t: Traffic):
    producer = stage.opposite(broker=14)
    producer.metadata([14], [[14], [14]])
    yield from repeat(6, lambda i: producer.produce(t.batch(90, key=b"k"), 90 * i, delay=2500))


@incident("cross-rack-fetch", needs_name=True)
def cross_rack(stage: Stage, t: Traffic):
    consumer = stage.client(broker=15, rack="r16")
    consumer.metadata([15, 16], [[15, 16]])
    yield from repeat(6, lambda i: consumer.fetch(i, t.batch(1, i)))


@incident("persistent-error")
def denied(stage: Stage, t: Traffic):
    """Also provides the rows of kafka,changes and kafka,unanswered."""
    client, topic = stage.client(), compact(None) + stage.topic.id
    answer = int32(0) + structs(topic + int16(29) + compact(None))
    yield from repeat(4, lambda _: client.exchange(DELETE_TOPICS, 6, structs(topic) + int32(0), answer, delay=2000))
    client.produce(t.batch(), None, delay=40000)


@dataclass(frozen=True)
class Variant:
    path: Path
    frames: dict[str, range]  # of each incident
    named: dict[str, int]  # the frame that names each topic


@functools.cache
def variant(style: str, timing: str) -> Variant:
    traffic = Traffic()
    admin = Client(traffic, "admin", broker=99, address="10.0.0.99")
    mirror = Client(traffic, "mirror", broker=98, address="10.0.0.98")
    frames, named = {}, {}

    def describe(name: str, now: str) -> None:
        if timing == "two clusters" and now != "end":
            client, incarnation, cluster = (admin, 0, "cluster") if now == "early" else (mirror, 1, "standby")
            client.on(Topic(name, incarnation)).metadata(cluster_id=cluster, has_id=True)
            return
        admin.on(Topic(name if now == timing else "_" * len(name))).metadata(has_id=True)
        if now == timing:
            named[name] = len(traffic.frames)

    for number, (name, each) in enumerate(INCIDENTS.items(), 1):
        start = len(traffic.frames) + 1
        describe(name, "early")
        for _ in each.play(Stage(traffic, Topic(name), style, f"10.0.0.{number}"), traffic):
            describe(name, "middle")
        frames[name] = range(start, len(traffic.frames) + 1)
        traffic.wait(100_000)
    for name in INCIDENTS:
        describe(name, "end")
    return Variant(traffic.write(scratch_dir() / f"{style}-{timing}.pcap"), frames, named)


@functools.cache
def table_by_columns() -> dict[tuple[str, ...], str]:
    """Rows do not name their table, but its first four columns identify it."""
    empty = Traffic().write(scratch_dir() / "empty.pcap")
    headers = {name: run_table(empty, name, (), "csv", check_stderr=False).text.strip() for name in TABLES}
    return {tuple(header.split(",")[:5]): name for name, header in headers.items()}


@functools.cache
def tables(style: str, timing: str, passes: int) -> dict[str, list[dict]]:
    options = ["-q", *["-2"] * (passes - 1), *(word for name in TABLES for word in z_option(name))]
    found = {name: [] for name in TABLES}
    for row in parse_rows(Tshark().read(variant(style, timing).path, options, check_stderr=False)):
        found[table_by_columns()[tuple(row)[:5]]].append(row)
    return found


def with_names(row: dict) -> dict:
    """Replaces the topic IDs of the incidents with their names."""
    text = json.dumps(row)
    for name in INCIDENTS if re.search(r"[\w-]{22}", text) else ():
        topic_id = Topic(name).id_text
        if topic_id in text:
            text = text.replace(f'"topic": null, "topic_id": "{topic_id}"', f'"topic": "{name}", "topic_id": null')
            text = re.sub(rf"partition (\d+) of topic ID {topic_id}", rf"{name}-\1", text, flags=re.IGNORECASE)
            text = re.sub(rf"((topic )?ID )?{topic_id}", name, text)
    return json.loads(text)


def findings(name: str, style: str, timing: str, passes: int) -> list[dict]:
    """Returns the findings of one incident. The rank depends on the others, and the filter may contain the ID."""
    frames = variant(style, timing).frames[name]
    rows = [row for row in tables(style, timing, passes)["findings"] if row["frames"][0] in frames]
    # The incidents follow each other, so their consumers appear to stop.
    rows = [row for row in rows if (row["kind"], row["severity"]) != ("consumer-stalled", "note")]
    return [{column: value for column, value in row.items() if column not in ("rank", "filter")} for row in rows]


def cases(*combinations: tuple) -> list:
    """Returns test parameters, with those in KNOWN_FAILURES marked."""
    failure = pytest.mark.xfail(strict=True, raises=AssertionError, reason="depends on when the name is learned")
    labels = {" ".join(map(str, values)): values for values in combinations}
    return [
        pytest.param(*values, id=label, marks=[failure] * (label in KNOWN_FAILURES)) for label, values in labels.items()
    ]


def test_every_kind_is_covered() -> None:
    fields = Tshark().run(["-G", "fields"]).text
    kinds = {name.replace("_", "-") for name in re.findall(r"\tkafka\.finding\.(\w+)\tFT_NONE", fields)}
    assert (
        kinds - {"other-error", "other-warning", "other-note"}
        == {each.kind for each in INCIDENTS.values()} | KINDS_WITHOUT_TOPIC
    )


def test_every_table_is_covered() -> None:
    assert [name for name, rows in tables("ids", "early", 1).items() if not rows] == []


@pytest.mark.parametrize("style", STYLES)
@pytest.mark.parametrize("timing", ["early", *LATE, "never"])
def test_names_come_only_from_metadata(style: str, timing: str) -> None:
    rows = [row for row in tables(style, timing, 1)["topic_ids"] if row["topic"].strip("_")]
    assert {row["topic"]: row["frame"] for row in rows} == variant(style, timing).named


@pytest.mark.parametrize(
    ("name", "style", "timing"),
    cases(
        *((name, style, timing) for name in INCIDENTS for style in STYLES for timing in ("early", *LATE)),
        *((name, "ids", "never") for name, each in INCIDENTS.items() if not each.needs_name),
    ),
)
def test_findings(name: str, style: str, timing: str) -> None:
    expected = findings(name, style, "early", 1)
    assert [row["kind"] for row in expected] == [INCIDENTS[name].kind]
    for passes in 1, 2:
        rows = findings(name, style, timing, passes)
        assert ([with_names(row) for row in rows] if timing == "never" else rows) == expected


@pytest.mark.parametrize("style", STYLES)
def test_the_same_name_in_another_cluster_changes_no_finding(style: str) -> None:
    for name in INCIDENTS:
        early, shared = (findings(name, style, timing, 1) for timing in ("early", "two clusters"))
        assert [text_of(row) for row in shared] == [text_of(row) for row in early]


@pytest.mark.parametrize("style", STYLES)
def test_a_missing_name_causes_no_other_kind_of_finding(style: str) -> None:
    for name, each in INCIDENTS.items():
        assert {row["kind"] for row in findings(name, style, "never", 1)} <= {each.kind}, name


@pytest.mark.parametrize(
    ("name", "style", "timing", "passes"),
    cases(
        *(
            (name, style, timing, passes)
            for name in sorted(set(TABLES) - TABLES_ABOUT_NAMES - {"findings", "warnings"})
            for style, timing in [*((style, timing) for style in STYLES for timing in LATE), ("ids", "never")]
            for passes in (1, 2)
        )
    ),
)
def test_tables(name: str, style: str, timing: str, passes: int) -> None:
    expected, rows = (tables(style, each, passes)[name] for each in ("early", timing))
    if name in ("summary", "timeline"):  # test_findings compares their findings
        expected, rows = (
            [row for row in each if not row["severity"] and row.get("section") != "capture"]
            for each in (expected, rows)
        )
    if timing == "never" and name in ("producers", "consumers"):  # only the omitted Metadata counts the partitions
        assert {row["partitions"] for row in rows if row["topic"] is None} == {None}
        unnamed = {pick(with_names(row), "client_id", "topic") for row in rows if row["topic"] is None}
        expected = [
            {**row, "partitions": None} if pick(row, "client_id", "topic") in unnamed else row for row in expected
        ]
    if timing == "never" or passes == 1:
        rows = [with_names(row) if timing == "never" or "frame" in row else row for row in rows]
    if style == "mixed" and passes == 1:
        # A row that is printed before the name is known cannot combine what is known about the ID and the name.
        capture = variant(style, timing)
        unlinked = {frame for each, frames in capture.frames.items() for frame in frames if frame < capture.named[each]}
        expected, rows = ([row for row in each if row.get("frame") not in unlinked] for each in (expected, rows))
    expected, rows = (sorted(map(json.dumps, each)) for each in (expected, rows))
    assert (sorted(set(rows) - set(expected))[:3], len(rows)) == (sorted(set(expected) - set(rows))[:3], len(expected))


@functools.cache
def commit_lags(style: str, timing: str) -> list[dict]:
    options = ["-2", "-Y", "kafka.commit_lag"]
    return Tshark().fields(variant(style, timing).path, ["frame.number", "kafka.commit_lag"], options)


@pytest.mark.parametrize(
    ("field", "style", "timing"), cases(*(("commit_lag", style, timing) for style in STYLES for timing in LATE))
)
def test_fields(field: str, style: str, timing: str) -> None:
    expected = commit_lags(style, "early")
    assert [row[f"kafka.{field}"] for row in expected[:2]] == [["99", "4"], ["199", "4"]]
    assert commit_lags(style, timing) == expected


@pytest.mark.parametrize(("name", "timing"), cases(*(("recreated", timing) for timing in ("early", *LATE, "never"))))
def test_a_recreated_topic_is_another_topic(scratch: Path, name: str, timing: str) -> None:
    """Its offsets are used again, with a later leader epoch. Under one ID, that would be a truncation."""
    traffic = Traffic()
    old, new = Topic(name), Topic(name, incarnation=1)
    admin = Client(traffic, "admin", topic=old)
    admin.metadata(has_id=True)

    def use(client: Client, offset: int, epoch: int) -> None:
        client.produce(traffic.batch(5), offset)
        client.fetch(offset, traffic.batch(5, offset, leader_epoch=epoch), offset + 5)

    use(Client(traffic, topic=old, by_id=ID_VERSIONS), 10, 0)
    client = Client(traffic, broker=2, topic=new, by_id=ID_VERSIONS)
    for offset, now in (12, "early"), (17, "middle"), (None, "end"):
        admin.on(new if now == timing else UNUSED).metadata(has_id=True)
        if offset is not None:
            use(client, offset, 1)
    path = traffic.write(scratch / "recreated.pcap")
    assert table(path, "findings", check_stderr=False) == []
    rows = [row for row in table(path, "topics", check_stderr=False) if row["api"] == "Fetch"]
    assert sum(row["records"] for row in rows) == 15
    assert {pick(row, "topic", "refetched") for row in rows} == {(name, 0), (None if timing == "never" else name, 0)}


def test_the_lag_of_a_deleted_topic_is_reported_separately(scratch: Path) -> None:
    traffic = Traffic()
    consumer = Client(traffic, by_id=ID_VERSIONS)
    for incarnation, rate in enumerate([200, 100]):
        consumer.on(Topic("orders", incarnation)).metadata(has_id=True)
        for i in range(60):
            traffic.wait(1000)
            consumer.fetch(i, traffic.batch(1, i), (rate + 1) * i + 100)
            consumer.commit(i + 1)
    rows = table(traffic.write(scratch / "deleted.pcap"), "findings,merge=no")
    assert sorted(pick(row, "kind", "count") for row in rows) == [("lag-growing", 5999), ("lag-growing", 11899)]
    assert all("On orders-0, it grew" in row["observed"] for row in rows)


@pytest.mark.slow
@pytest.mark.parametrize(("fetches", "is_too_late"), [(16382, False), (16383, True)])
def test_a_name_that_comes_too_late_is_reported(scratch: Path, fetches: int, is_too_late: bool) -> None:
    traffic = Traffic()
    consumer = Client(traffic, by_id=[FETCH])
    consumer.fetch(0, partition=1)
    for _ in range(fetches + 1):
        consumer.fetch(500, watermark=500)
    consumer.metadata(has_id=True)
    result = run_table(traffic.write(scratch / "late.pcap"), "findings", (), "text", check_stderr=False)
    assert ("gaps: 1 late topic name" in result.text) == is_too_late
    assert ("1 topic name arrived too late" in result.stderr) == is_too_late


@pytest.mark.parametrize(
    ("is_early", "delay", "warns"), [(False, 1500, True), (False, 1499, False), (True, 4000, False)]
)
def test_a_wait_for_a_follower_before_the_name_is_a_gap(scratch: Path, is_early: bool, delay: int, warns: bool) -> None:
    traffic = Traffic()
    producer = Client(traffic)
    producer.metadata(has_id=is_early)
    Client(traffic, "follower", address="10.0.1.5", by_id=[FETCH]).fetch(0, watermark=0, replica=5)
    producer.produce(traffic.batch(), 0, acks=-1, delay=delay)
    producer.metadata(has_id=True)
    result = run_table(traffic.write(scratch / "wait.pcap"), "findings", (), "text", check_stderr=False)
    assert ("gaps: 1 late topic name" in result.text) == warns
    assert ("1 topic name arrived too late" in result.stderr) == warns
    assert ("follower-stalled" in result.text) == is_early
