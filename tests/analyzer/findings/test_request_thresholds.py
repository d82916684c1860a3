# SPDX-License-Identifier: GPL-2.0-or-later
"""Both sides of the thresholds and exemptions of the checks of requests and writes. Times are in milliseconds."""

from collections.abc import Sequence
from pathlib import Path

import pytest

from tests.analyzer.findings.sides import absent, expect, found
from tests.common.messages import FETCH, METADATA, compact, compact_array, int8, int16, int32, int64
from tests.common.pcap_writer import ACK, CLIENT, RST, SERVER, Connection
from tests.common.records import CONTROL, TIME, TRANSACTIONAL, Batch, Record, marker
from tests.common.tables import run_table, table
from tests.common.traffic import CONSUMER_GROUP_HEARTBEAT, OFFSET_COMMIT, Client, Topic, Traffic, structs

FIND_COORDINATOR, CREATE_TOPICS, INIT_PRODUCER_ID, END_TXN, ALTER_CONFIGS = 10, 19, 22, 26, 33
UNKNOWN_TOPIC, NO_LEADER, NOT_LEADER, TOO_LARGE, NO_COORDINATOR, INVALID_CONFIG = 3, 5, 6, 10, 15, 40
CONCURRENT_TRANSACTIONS, INVALID_RECORD, FENCED = 51, 87, 90
HOUR = 3_600_000


def poll(client: Client, max_wait: int, delay: float | None) -> None:
    """Sends a Fetch request without partitions. If `delay` is None, the broker acknowledges it but does not respond."""
    body = int32(-1) + int32(max_wait) + int32(1) + int32(10**6) + int8(0) + int32(0) + int32(-1) + 3 * b"\1"
    client.exchange(FETCH, 12, body, None if delay is None else bytes(10) + structs(), delay or 0)
    if delay is None:
        client.tcp.flags(SERVER, ACK)


def keep_busy(t: Traffic, duration: int, broker: int = 1) -> None:
    """Another client is served promptly."""
    other = Client(t, "other", broker=broker, address="10.0.0.9")
    for _ in range(duration // 500):
        t.wait(500)
        poll(other, 0, 0)
    t.wait(duration % 500)


@expect(
    "request-stalled",
    found().having("were up to 1.5 s late", severity="warning", count=10, topic="orders", client_id="app"),
    found(delay=1499).having(severity="note"),
    found(delay=500, count=21).having(severity="note"),
    absent(delay=499, count=21),
    absent(count=9),
    absent(delay=999),
    absent(pause=3501),
    absent(throttle=1100).beside("throttled"),
    found(acks=-1).having("wait for replication"),
)
def test_a_series_of_slow_writes(t: Traffic, delay=1500, count=10, pause=0, acks=1, throttle=0):
    producer = Client(t)
    for offset in range(count):
        producer.produce(t.batch(), offset, acks=acks, delay=delay, throttle=throttle)
        t.wait(pause)


@expect(
    "request-stalled",
    found().having(
        "was 5.0 s late. It was Fetch from app at 10.0.0.1 to broker 10.0.1.1:9092. It got no response", severity="note"
    ),
    found(keeps_alive=True).having(severity="warning"),
    absent(age=24999),
    found(gives_up=True).having(severity="error"),
    absent(is_acknowledged=False),
    absent(capture_pauses=True),
)
def test_an_unanswered_long_poll(
    t: Traffic, age=25000, gives_up=False, keeps_alive=False, is_acknowledged=True, capture_pauses=False
):
    consumer = Client(t)
    poll(consumer, 20000, None)
    if not is_acknowledged:
        t.frames.pop()
    t.wait(7000 * capture_pauses)
    keep_busy(t, age)
    if keeps_alive:
        consumer.tcp.flags(CLIENT, ACK)
    if gives_up:
        consumer.tcp.close()


@expect(
    "broker-frozen",
    found().having("although its host or a proxy acknowledged packets"),
    absent(delay=4999),
    absent(serves=1).beside("request-stalled"),
    found(serves=2),
    absent(acks=-1).beside("request-stalled"),
)
def test_a_silent_broker(t: Traffic, delay=5000, serves=None, acks=1):
    producer = Client(t)
    producer.produce(t.batch(), 0)
    with producer.late_responses():
        producer.produce(t.batch(), 1, acks=acks)
        keep_busy(t, delay, serves) if serves else t.wait(delay)


@expect("broker-frozen", absent())
def test_a_request_behind_a_response_that_was_not_captured(t: Traffic):
    consumer = Client(t)
    poll(consumer, 0, 0)
    poll(consumer, 10000, None)
    with consumer.late_responses():
        consumer.heartbeat()
        t.wait(10000)
        consumer.tcp.skip(SERVER, 21)


@expect("broker-frozen", found(), absent(is_alive=False).beside("request-stalled"))
def test_silence_during_a_long_poll_may_be_the_path(t: Traffic, is_alive=True):
    consumer = Client(t)
    poll(consumer, 500, 500)
    with consumer.late_responses():
        poll(consumer, 500, 0)
        consumer.tcp.flags(SERVER, ACK)
        t.wait(3000)
        if is_alive:
            consumer.tcp.flags(SERVER, ACK)
        t.wait(3000)


@expect("request-stalled", found().having("behind long polls", severity="note"), absent(max_wait=4999))
def test_a_write_behind_a_long_poll(t: Traffic, max_wait=5000):
    client = Client(t)
    with client.late_responses():
        poll(client, max_wait, 0)
        client.produce(t.batch(), 0, delay=max_wait)


@expect(
    "request-stalled",
    found().having("Its timeout is shorter", count=3),
    absent(ages=(3000, 3000)),
    absent(ages=(3000, 2000, 3000)),
    absent(ages=(499, 499, 499)),
)
def test_a_client_timeout_below_the_maximum_wait(t: Traffic, ages=(3000, 3000, 3000)):
    for age in ages:
        consumer = Client(t)
        poll(consumer, 10000, None)
        t.wait(age)
        consumer.tcp.close()


@expect(
    "request-stalled",
    found().having("behind long polls", severity="warning"),
    absent(max_wait=1499),
    absent(reaction=10),
    absent(count=9),
)
def test_writes_that_the_client_holds_back(t: Traffic, max_wait=1500, reaction=1, count=10):
    client = Client(t)
    for offset in range(count):
        poll(client, max_wait, max_wait)
        t.wait(reaction)
        client.produce(t.batch(), offset)


@expect("request-stalled", found().having("response had 5000 bytes"), absent(count=2), absent(has_read=True))
def test_a_client_closes_during_each_response(t: Traffic, count=3, has_read=False):
    for _ in range(count):
        consumer = Client(t)
        if has_read:
            poll(consumer, 0, 0)
        number = len(t.frames)
        poll(consumer, 0, None)
        consumer.tcp.response(int32(5000) + int32(number) + bytes(5))
        consumer.tcp.flags(CLIENT, RST | ACK)
        t.wait(1000)


@expect(
    "request-stalled",
    found().having("no complete response", severity="error"),
    absent(delay=4999),
    absent(is_lost=True),
)
def test_a_broker_stops_during_a_response(t: Traffic, delay=6000, is_lost=False):
    consumer = Client(t)
    poll(consumer, 0, 0)
    number = len(t.frames)
    poll(consumer, 0, None)
    consumer.tcp.response(int32(5000) + int32(number) + bytes(5))
    if is_lost:
        consumer.tcp.response(bytes(100))
        t.frames.pop()
    consumer.tcp.flags(CLIENT, ACK)
    t.wait(delay)
    consumer.tcp.close()


@expect("request-stalled", found().having(severity="warning"), absent(delay=4999))
def test_a_late_response_after_a_write_without_acks(t: Traffic, delay=5000):
    producer = Client(t)
    producer.produce(t.batch(), None, acks=0)
    producer.produce(t.batch(), 1, delay=delay)


@expect(
    "transactions-aborting",
    found().having(severity="note", count=3),
    found(outcomes="A" * 10).having(severity="warning"),
    absent(outcomes="AACAA"),
    absent(pause=4999),
)
def test_aborted_transactions(t: Traffic, outcomes="CAAA", pause=5000):
    producer = Client(t, transactional_id="tx")
    for i, outcome in enumerate(outcomes):
        producer.produce(t.batch(attributes=TRANSACTIONAL, producer_id=1, producer_epoch=0, base_sequence=i), 2 * i)
        producer.exchange(END_TXN, 3, compact("tx") + int64(1) + int16(0) + int8(outcome == "C"), bytes(6))
        t.wait(pause)


@expect("throttled", found().having(severity="warning"), found(throttle=4999).having(severity="note"))
def test_the_severity_of_throttling(t: Traffic, throttle=5000):
    Client(t).produce(t.batch(), 0, throttle=throttle)


@expect(
    "producer-per-message",
    found().having("10 producers of app ended without writing"),
    absent(count=10),
    absent(writes=True),
    absent(closes=False),
    absent(brokers=1),
)
def test_producers_that_write_nothing(t: Traffic, count=11, writes=False, closes=True, brokers=2):
    for i in range(count):
        producer = Client(t, broker=1 + i % brokers)
        body = compact(None) + int32(0) + int64(-1) + int16(-1)
        producer.exchange(INIT_PRODUCER_ID, 4, body, int32(0) + int16(0) + int64(i) + int16(0))
        if writes:
            producer.produce(t.batch(2, producer_id=i, producer_epoch=0, base_sequence=0), 2 * i)
        if closes:
            producer.tcp.close()
        t.wait(3000)


@expect("records-reread", found().having("own output"), absent(rounds=19), absent(records=4), absent(host="10.0.0.2"))
def test_records_in_a_loop(t: Traffic, rounds=20, records=5, host="10.0.0.1"):
    producer, consumer, values = Client(t), Client(t, "reader", address=host), t.batch(records).records
    for offset in range(0, (rounds + 1) * records, records):
        producer.produce(Batch(values), offset)
        consumer.fetch(offset, Batch(values, base_offset=offset), offset + records)


@expect("request-stalled", found().having("wait for the controller", topic="new"), absent(delay=34999))
def test_an_administrative_request_has_its_own_timeout(t: Traffic, delay=35000):
    body = structs(compact("new") + int32(1) + int16(1) + structs() + structs()) + int32(30000) + b"\0"
    Client(t).exchange(CREATE_TOPICS, 5, body, int32(0) + structs(), delay)


def tls_record(connection: Connection, side: str) -> None:
    connection.send(side, b"\x17\x03\x03\0\x40" + bytes(64))


def stall_encrypted(t: Traffic, count: int, delay: int, usual: int, is_alive: bool = True) -> None:
    connections = [Connection(t, 20000 + len(t.frames) + i, 9093, "10.0.0.1", "10.0.1.1").open() for i in range(count)]
    for connection in connections:
        connection.request(b"\x16\x03\x03\0\4\1\0\0\0")
        connection.response(b"\x16\x03\x03\0\4\2\0\0\0")
    for wait in [usual] * 6 + [delay]:
        for connection in connections:
            tls_record(connection, CLIENT)
            connection.flags(SERVER, ACK)
        t.wait(wait / 2)
        if is_alive:
            connections[0].flags(SERVER, ACK)
        t.wait(wait / 2)
        for connection in connections:
            tls_record(connection, SERVER)


@expect("request-stalled", found().having(severity="note"), absent(delay=4999), absent(usual=1000))
def test_a_stall_on_one_encrypted_connection(t: Traffic, delay=5000, usual=10):
    stall_encrypted(t, 1, delay, usual)


@expect("broker-frozen", found().having("10.0.1.1:9093", severity="warning"), absent(usual=5000))
def test_a_stall_on_all_encrypted_connections(t: Traffic, usual=10):
    stall_encrypted(t, 2, 5000, usual)


@expect("request-stalled", *(found(step=step).having("took up to 8.0 s", severity="warning") for step in (1, -1)))
def test_another_encrypted_stall_does_not_show_that_the_host_was_reachable(t: Traffic, step):
    for count, delay, is_alive in [(1, 5000, True), (2, 8000, False)][::step]:
        stall_encrypted(t, count, delay, 10, is_alive)


@expect(
    "persistent-error",
    found().having('The broker\'s message is "No key"').advising("A compacted topic needs a key"),
    found(error=TOO_LARGE).having("The largest had 114 bytes"),
    absent(error=TOO_LARGE, records=2),
    found(error=5000, count=3).having("error 5000"),
)
def test_a_rejected_batch(t: Traffic, error=INVALID_RECORD, records=1, count=1):
    producer = Client(t)
    for _ in range(count):
        producer.produce(t.batch(records), error=error, message="No key")
        t.wait(3000)


@pytest.mark.parametrize("snaplen", [1500, 104])  # the request's password begins after that
def test_a_message_that_may_echo_a_secret_is_not_quoted(scratch: Path, snaplen: int) -> None:
    traffic = Traffic(snaplen)
    admin, resource = Client(traffic), int8(4) + compact("1")
    body = structs(resource + structs(compact("listener.name.internal.ssl.key.password") + compact("hunter2"))) + b"\0"
    for _ in range(3):
        answer = int32(0) + structs(int16(INVALID_CONFIG) + compact("Invalid value hunter2") + resource)
        admin.exchange(ALTER_CONFIGS, 2, body, answer)
        traffic.wait(3000)
    text = run_table(traffic.write(scratch / "echo.pcap"), "findings", (), "text", check_stderr=False).text
    assert "INVALID_CONFIG" in text and "hunter2" not in text


@expect("persistent-error", found(), absent(succeeds=True))
def test_a_routine_error_without_any_success(t: Traffic, succeeds=False):
    producer = Client(t)
    for offset in range(16):
        producer.produce(t.batch(), error=CONCURRENT_TRANSACTIONS)
        if succeeds:
            producer.produce(t.batch(), offset)
        t.wait(1000)


@expect("persistent-error", found().having(severity="error"), absent(partitions=6), found(partitions=6, succeeds=False))
def test_partitions_that_move_one_after_another(t: Traffic, partitions=1, succeeds=True):
    producer = Client(t)
    for i in range(6):
        producer.produce(t.batch(), partition=i % partitions, error=NOT_LEADER)
        if succeeds:
            producer.produce(t.batch(), i, partition=6)
        t.wait(4000)


@expect(
    "persistent-error",
    found().having("No success followed", severity="warning", count=2),
    found(api="fetch").having(severity="warning"),
    absent(span=4999),
    absent(span=60001),
    absent(success={}),
    absent(success={}, api="fetch"),
    absent(success={"broker": 2}),
    found(success={"topic": Topic("other")}),
    found(success={"name": "other"}),
    found(success={}, partition=1),
    found(leader=1),
    absent(leader=2),  # which is outside the capture
    found(leader=2, success={"broker": 2, "name": "other"}),
)
def test_failures_without_a_later_success(t: Traffic, api="produce", span=5000, success=None, partition=0, leader=0):
    def work(client: Client, **options) -> None:
        client.fetch(0, watermark=0, **options) if api == "fetch" else client.produce(t.batch(), 0, **options)

    client = Client(t)
    for pause in span, 100:
        work(client, error=NOT_LEADER)
        t.wait(pause)
    if leader:
        client.metadata([1, 2], [[leader]])
    if success is not None:
        work(Client(t, **success), partition=partition)
    t.wait(3000)
    client.tcp.flags(CLIENT, ACK)


@expect("persistent-error", found().having(severity="warning"), absent(then="commit"), absent(then="lookup"))
def test_commits_without_a_later_success(t: Traffic, then=""):
    client = Client(t)
    body = compact("group") + int32(1) + compact("member") + compact(None)
    body += structs(compact("orders") + structs(int32(0) + int64(1) + int32(-1) + compact("")))
    for pause in 5000, 100:
        client.exchange(OFFSET_COMMIT, 9, body, int32(0) + structs(compact("orders") + structs(int32(0) + int16(16))))
        t.wait(pause)
    if then == "commit":
        client.commit(1)
    if then == "lookup":
        answer = int32(0) + int16(0) + compact(None) + int32(2) + compact("10.0.1.2") + int32(9092)
        client.exchange(FIND_COORDINATOR, 3, compact("group") + b"\0", answer)
    t.wait(3000)
    client.tcp.flags(CLIENT, ACK)


@expect("persistent-error", found().having(severity="warning"), absent(count=4), absent(writes=True))
def test_lookups_without_a_later_success(t: Traffic, count=5, writes=False):
    client = Client(t, topic=Topic("other"))
    for offset in range(count):
        describe(client, UNKNOWN_TOPIC)
        if writes:
            client.produce(t.batch(), offset)
        t.wait(2000)


@expect("persistent-error", found(succeeds=False), absent())
def test_writes_to_a_recreated_topic(t: Traffic, succeeds=True):
    client = Client(t)
    client.metadata([1], [[1]], has_id=True)
    for _ in range(2):
        client.produce(t.batch(), error=UNKNOWN_TOPIC)
        t.wait(5000)
    client.on(Topic("orders", 1)).metadata([1], [[1]], has_id=True)
    if succeeds:
        client.produce(t.batch(), 0)


@expect("persistent-error", absent())
def test_each_new_client_gets_a_routine_error_once(t: Traffic):
    for i in range(6):
        Client(t, f"app-{i}").produce(t.batch(), error=CONCURRENT_TRANSACTIONS)
        t.wait(4000)


@expect(
    "persistent-error",
    found().having("was 10.0 s old and had exceeded its timeout of 10.0 s").advising("raise transaction.timeout.ms"),
    found(age=9999).having(cause="Another producer uses the same transactional ID.").advising("own transactional.id"),
    found(timeout=None).having("The transaction timed out. Check the coordinator's log. Another producer", cause=None),
)
def test_the_cause_of_fencing(t: Traffic, age=10000, timeout=10000):
    producer = Client(t, transactional_id="tx")
    if timeout is not None:
        body = compact("tx") + int32(timeout) + int64(-1) + int16(-1)
        producer.exchange(INIT_PRODUCER_ID, 4, body, int32(0) + int16(0) + int64(1) + int16(0))
    for sequence, error in enumerate([0, FENCED]):
        batch = t.batch(attributes=TRANSACTIONAL, producer_id=1, producer_epoch=0, base_sequence=sequence)
        producer.produce(batch, 0, error=error)
        t.wait(age)


@expect(
    "persistent-error",
    found().having("stale leader"),
    found(leader=1).having("an address leads to the wrong broker", cause=None),
)
def test_a_stale_leader(t: Traffic, leader=2):
    producer = Client(t)
    producer.metadata([1, 2], [[leader]])
    for _ in range(16):
        producer.produce(t.batch(), error=NOT_LEADER)
        t.wait(1000)


@expect(
    "persistent-error",
    found().having("has 2 running brokers"),
    found(has_other_cluster=True).having("has 2 running brokers"),
    found(brokers=(1, 2, 3)).having("too few in-sync replicas"),
    found(brokers=(1, 2, 3), has_other_cluster=True).having("too few in-sync replicas"),
)
def test_too_few_brokers_for_a_coordinator(t: Traffic, brokers=(1, 2), has_other_cluster=False):
    client = Client(t)
    client.metadata(brokers)
    if has_other_cluster:
        Client(t, "other", broker=9).metadata((9,), cluster_id="other")
    for _ in range(16):
        answer = int32(0) + int16(NO_COORDINATOR) + compact(None) + int32(-1) + compact("") + int32(-1)
        client.exchange(FIND_COORDINATOR, 3, compact("group") + b"\0", answer)
        t.wait(1000)


def describe(client: Client, error: int, partitions: bytes = b"\1", brokers: Sequence[int] = (1,)) -> None:
    nodes = structs(*(int32(node) + compact(f"10.0.1.{node}") + int32(9092) + compact(None) for node in brokers))
    topic = int16(error) + compact("orders") + b"\0" + partitions + int32(0)
    client.exchange(METADATA, 9, bytes(4), int32(0) + nodes + compact("c") + int32(-1) + structs(topic) + int32(0))


@expect("advertised-unreachable", found().having(broker=1, topic="led-by-1"))
def test_uncontacted_leader_is_named_with_its_own_topic(t: Traffic):
    client = Client(t, broker=9)
    nodes = structs(*(int32(node) + compact(f"b{node}.example") + int32(9092) + compact(None) for node in (1, 2)))
    topics = []
    for leader in 2, 1:
        partition = int16(0) + int32(0) + int32(leader) + int32(0) + 3 * structs()
        topics.append(int16(0) + compact(f"led-by-{leader}") + b"\0" + structs(partition) + int32(0))
    answer = int32(0) + nodes + compact("c") + int32(-1) + structs(*topics) + int32(0)
    for _ in range(5):
        client.exchange(METADATA, 9, bytes(4), answer)
        t.wait(3000)


@expect("persistent-error", found(), absent(recovers=True))
def test_two_leader_elections(t: Traffic, recovers=False):
    client = Client(t)
    for _ in range(2):
        for _ in range(3):
            describe(client, NO_LEADER)
        if recovers:
            client.metadata([1], [[1]], cluster_id="c")
        t.wait(25000)


def test_each_group_has_its_own_quote(scratch: Path) -> None:
    traffic = Traffic()
    for group in ("a", "b"):
        body = compact(group) + compact("member") + bytes(6) + int32(10000) + bytes(4)
        answer = int32(0) + int16(42) + compact(f"about {group}") + bytes(9) + b"\xff"
        Client(traffic).exchange(CONSUMER_GROUP_HEARTBEAT, 1, body, answer)
    rows = table(traffic.write(scratch / "quotes.pcap"), "findings,merge=no", check_stderr=False)
    assert [row["observed"][-10:] for row in rows] == ['"about a".', '"about b".']


@expect(
    "partition-offline",
    found().having("is not in the cluster", broker=3, partition=0),
    found(brokers=(1, 3)).having("failed or full disk"),
    absent(offline=()),
    absent(count=2),
)
def test_an_offline_partition(t: Traffic, brokers=(1,), offline=(3,), count=3):
    client, replicas = Client(t), compact_array([int32(3)])
    partition = int16(NO_LEADER) + int32(0) + int32(-1) + int32(0) + 2 * replicas
    for _ in range(count):
        describe(client, 0, structs(partition + compact_array(list(map(int32, offline)))), brokers)
        t.wait(5000)


@expect(
    "persistent-error",
    found(writes=range(0)).having(severity="error"),
    found(writes=range(20)).having(severity="error"),
    found(writes=range(5, 40)).having("Its writes to other topics succeed", severity="note"),
    absent(writes=range(40)),
)
def test_a_missing_topic_that_a_producer_may_not_need(t: Traffic, writes: range):
    producer = Client(t, topic=Topic("other"))
    for second in range(40):
        if second in writes:
            producer.produce(t.batch(), second)
        if second >= 20:
            describe(producer, UNKNOWN_TOPIC)
        t.wait(1000)


@expect(
    "aborted-records-delivered",
    found().having(severity="error", count=2),
    found(stable=None).having("read_uncommitted", severity="note"),
    found(fetches=2).having(count=2),
    absent(aborted=[(1, 0)]),
    absent(outcome=1),
    absent(replica=2),
)
def test_aborted_records(t: Traffic, stable=3, aborted=(), outcome=0, replica=-1, fetches=1):
    consumer, producer = Client(t), {"producer_id": 1, "producer_epoch": 0}
    records = t.batch(2, 0, attributes=TRANSACTIONAL, base_sequence=0, **producer)
    end = Batch([marker(outcome)], attributes=TRANSACTIONAL | CONTROL, base_offset=2, **producer)
    for _ in range(fetches):
        consumer.fetch(0, bytes(records) + bytes(end), 3, stable=stable, aborted=aborted, replica=replica)


@expect(
    "key-split",
    found().having("Each producer is consistent", severity="warning", count=3),
    absent(keys=2),
    absent(routes="a0 b0 a0"),
    found(routes="a0 a0 b1 b1").having(severity="note", observed="a at 10.0.0.1 and b at 10.0.0.1 sent them."),
    found(routes="a0 a1 a0").having("The keys keep moving. Its partitioner ignores keys", severity="note"),
)
def test_key_split(t: Traffic, routes="a0 b1 a0", keys=3):
    producers = {name: Client(t, name) for name in "ab"}
    for name, partition in routes.split():
        for key in range(keys):
            producers[name].produce(t.batch(key=b"%d" % key), len(t.frames), int(partition))


@expect(
    "implausible-timestamp",
    found().having("in seconds", severity="warning"),
    found(timestamp=0).having("far in the past"),
    absent(timestamp=-1),
    found(timestamp=TIME * 1000000).having("nanoseconds"),
    found(timestamp=TIME + HOUR).having("1 h ahead"),
    absent(timestamp=TIME + HOUR - 60000),
    absent(timestamp=TIME - 999 * HOUR),
    found(timestamp=TIME - 999 * HOUR, log_start=11).having("deleted some of them"),
    absent(timestamp=TIME - 999 * HOUR, log_start=10),
    absent(timestamp=TIME - HOUR, log_start=11),
)
def test_timestamps(t: Traffic, timestamp=TIME // 1000, log_start=0):
    producer = Client(t)
    for offset in 10, 11:
        producer.produce(t.batch(base_timestamp=timestamp, max_timestamp=timestamp), offset, log_start=log_start)


@expect("late-writes", found().having(severity="note"), absent(count=24), absent(start=-3000))
def test_records_that_queue_in_the_producer(t: Traffic, count=26, start=0):
    producer = Client(t)
    for i in range(count):
        producer.produce(t.batch(base_timestamp=TIME + start + i, max_timestamp=TIME + start + i), i)
        t.wait(1000)


@expect(
    "protocol-violation",
    found(fault="header").having("invalid batch header"),
    found(fault="malformed").having("was malformed"),
    found(fault="order").having("out of order"),
    absent(fault="watermark"),  # A stock broker can return records at the high watermark.
    absent(fault=None),
)
def test_protocol_violations(t: Traffic, fault: str | None):
    client = Client(t)
    client.fetch(4, t.batch(1, 4), watermark=4 if fault == "watermark" else 5)
    client.produce(t.batch(producer_id=1 if fault == "header" else -1), 5)
    client.exchange(METADATA, 9, b"\x7f" if fault == "malformed" else bytes(4), None)
    client = Client(t)
    with client.late_responses():
        client.heartbeat()
        client.heartbeat()
        if fault == "order":
            client._held.reverse()


@expect("poison-pill", found(), absent(pattern="FFU"), found(pattern="U"))
def test_formats_that_are_mixed_on_purpose(t: Traffic, pattern="FFFFFFFFU"):
    producer = Client(t)
    for offset, kind in enumerate("F" * 20 + pattern * 6):
        value = b"\0\0\0\0\7\2%c" % offset if kind == "F" else b"text %d" % offset
        producer.produce(Batch([Record(0, None, value)]), offset)
