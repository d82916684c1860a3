# SPDX-License-Identifier: GPL-2.0-or-later
"""Both sides of the thresholds and exemptions of the findings about brokers. Times are in milliseconds."""

import contextlib
import ssl
from collections.abc import Sequence
from pathlib import Path

from tests.analyzer.findings.sides import absent, expect, found
from tests.common import messages, sasl
from tests.common.pcap_writer import ACK, CLIENT, FIN, RST, SERVER, SYN
from tests.common.tables import table
from tests.common.traffic import Client, Topic, Traffic

NOT_LEADER, TIMED_OUT, GROUP_DENIED, STORAGE_ERROR, AUTHENTICATION_FAILED, FENCED_EPOCH = 6, 7, 30, 56, 58, 74
HOST_NAMES = {1: "one.example", 2: "two.example"}


def refuse(t: Traffic, *pauses: float) -> None:
    """After each pause, broker 2 refuses a connection."""
    for pause in pauses:
        t.wait(pause)
        connection = t.connection(broker=2)
        connection.flags(CLIENT, SYN)
        connection.flags(SERVER, RST | ACK)


@expect(
    "broker-down",
    found().having(broker=2, count=3),
    absent(after=(1000,)),
    absent(after=(0, 999)),
    absent(delay=999, after=(1, 1000)),
    absent(leader=1),
    found(recovers=True).having("It responded later"),
)
def test_the_leader_refuses(t: Traffic, delay=1000, after=(0, 1000), leader=2, recovers=False):
    """Another broker names it as the leader `delay` after the first failure."""
    Client(t, broker=2).heartbeat()
    refuse(t, 0)
    t.wait(delay)
    Client(t).metadata([1, 2], [[leader]])
    refuse(t, *after)
    if recovers:
        Client(t, broker=2).heartbeat()


@expect(
    "broker-down",
    found(),
    absent(duration=4999),
    found(quiet=4999),
    absent(quiet=5000),
    absent(served=1999),
    found(served=1, idle=1999),
    absent(idle=2000),
    absent(name="raft-client-1"),
    # It gave up a partition, as in a controlled shutdown.
    absent(error=NOT_LEADER, served=30000),
    absent(error=FENCED_EPOCH, served=30000),
    found(error=NOT_LEADER, served=30001),
)
def test_a_broker_stops_abruptly(t: Traffic, served=2000, idle=0, quiet=0, duration=5000, error=0, name="app"):
    """It serves Fetch requests, is idle until its last response, and refuses connections after a quiet time."""
    consumer = Client(t, name, broker=2)
    consumer.fetch(0, error=error)
    t.wait(served)
    consumer.fetch(0)
    t.wait(idle)
    consumer.heartbeat()
    refuse(t, quiet, 0, duration)


@expect("broker-down", found(), absent(delay=1000), absent(closer=CLIENT), absent(leader=1), absent(is_stale=True))
def test_the_leader_closes_its_connection(t: Traffic, closer=SERVER, leader=2, delay=999, is_stale=False):
    client = Client(t, broker=2)
    client.heartbeat()
    with (other := Client(t)).late_responses():
        other.metadata([1, 2], [[leader]])
        if not is_stale:
            client.tcp.flags(closer, FIN | ACK)
    client.tcp.flags(closer, FIN | ACK)
    refuse(t, delay, 0, 5000)


@expect(
    "broker-down",
    found(),
    absent(duration=4999),
    absent(brokers=(1, 2)),
    found(duration=2000, responded_before=True),
)
def test_the_only_broker_refuses(t: Traffic, duration=5000, brokers=(2,), responded_before=False):
    if responded_before:
        Client(t, broker=2).heartbeat()
    refuse(t, 0, 0, duration)
    Client(t, broker=2).metadata(brokers)


@expect(
    "broker-down",
    found(),
    absent(duration=1999),
    found(idle=4999),
    absent(idle=5000),
    # Without Metadata afterward, it takes two connections.
    found(is_confirmed=False, duration=5000, connections=2),
    absent(is_confirmed=False, duration=5000).beside("connection-dropped"),
    absent(is_confirmed=False, duration=5000, connections=2, leader=1).beside("connection-dropped"),
)
def test_a_broker_vanishes(t: Traffic, idle=0, duration=2000, connections=1, is_confirmed=True, leader=2):
    other, clients = Client(t), [Client(t, broker=2) for _ in range(connections)]
    other.metadata([1, 2], [[leader]])
    for client in clients:
        client.heartbeat()
    offset = clients[0].tcp.sent[CLIENT]
    for pause in idle, 500, duration - 500:
        t.wait(pause)
        for client in clients:
            client.tcp.segment(CLIENT, offset, messages.heartbeat_request(999))
    if is_confirmed:
        other.metadata([1, 2], [[leader]])


@expect(
    "advertised-unreachable",
    found().having(cause=None),
    absent(duration=4999),
    # Metadata lists the broker again, this long after the first failure.
    found(duration=2000, listed=2000).having(cause=None),
    found(listed=19999).having("The broker is down", cause=None),
    found(listed=20000).having("The broker is running, but", possible_causes=[]),
    found(listed=5000, brokers=(2,)).having("The broker is running, but"),
    absent(sends_data=True),
    # Failures that precede the first Metadata response
    found(is_late=True).having(cause=None),
    found(brokers=HOST_NAMES).having(cause=None),
    absent(brokers=HOST_NAMES, is_late=True).beside("connection-failing"),
)
def test_advertised_unreachable(
    t: Traffic, duration=5000, listed=None, brokers=(1, 2), sends_data=False, is_late=False
):
    client = Client(t)
    if is_late:
        refuse(t, 0)
    client.metadata(brokers)
    refuse(t, 0, 0, duration)
    if sends_data:
        Client(t, broker=2).tcp.response(b"not Kafka")
    if listed is not None:
        t.wait(listed - duration)
        client.metadata(brokers)


@expect("authentication-failing", found().having(count=3), absent(failures=2), found(failures=1, succeeds=False))
def test_sasl_failures(t: Traffic, failures=3, succeeds=True):
    for error in [AUTHENTICATION_FAILED] * failures + [0] * succeeds:
        client = Client(t)
        sasl.handshake(client.tcp, "PLAIN")
        sasl.authenticate(client.tcp, sasl.PLAIN, error=error)
    if succeeds:
        client.heartbeat()


def client_hello() -> bytes:
    output = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_bio(ssl.MemoryBIO(), output, server_hostname="one").do_handshake()
    return output.read()


@expect(
    "authentication-failing",
    found().having("TLS_NO_SERVER_HELLO", count=3),
    absent(failures=2),
    absent(closer=CLIENT),
    found(failures=1, has_alert=True).having("TLS_HANDSHAKE_FAILURE"),
    absent(port=443),
)
def test_tls_failures(t: Traffic, failures=3, closer=SERVER, has_alert=False, port=9092):
    for _ in range(failures):
        connection = t.connection()
        connection.server_port = port
        connection.open().request(client_hello())
        if has_alert:
            connection.response(bytes.fromhex("15030300020228"))
        connection.flags(closer, FIN | ACK)


@expect(
    "authentication-failing",
    found().having("omits SASL", count=3),
    absent(pauses=(0, 500)),
    absent(pauses=(0, 0, 499)),
    found(negotiations=2),
    absent(negotiations=3).beside("connection-dropped"),
    absent(negotiations=0),
    absent(is_answered=False),
    # A reset after a long silence may come from a firewall.
    found(close=RST),
    absent(close=RST, idle=300_000).beside("connection-dropped"),
)
def test_missing_sasl(t: Traffic, pauses=(0, 0, 500), negotiations=1, is_answered=True, close=FIN, idle=0):
    for pause in pauses:
        t.wait(pause)
        connection = t.connection().open()
        for number in range(negotiations):
            connection.request(messages.api_versions_request(number))
            if is_answered:
                connection.response(messages.api_versions_response(number))
        t.wait(idle)
        connection.request(messages.metadata_request(9, ["orders"]))
        connection.flags(SERVER, close | ACK)


@expect(
    "cluster-mismatch",
    found(),
    absent(age=60001),
    found(closer=CLIENT),
    absent(closer=SERVER),
    absent(address="10.0.0.2"),
)
def test_cluster_mismatch(t: Traffic, age=60000, closer=None, **second):
    first = Client(t)
    first.metadata([1, 2], cluster_id="a")
    if closer is not None:
        first.tcp.flags(closer, FIN | ACK)
    t.wait(age)
    Client(t, broker=2, **second).metadata([2], cluster_id="b")


def fail(t: Traffic, pauses: Sequence[float], *errors: int, **client) -> None:
    """After each pause, a Produce request fails with each error. The topic is named after the error."""
    producer = Client(t, **client)
    for pause in pauses:
        t.wait(pause)
        for error in errors:
            producer.on(Topic(str(error))).produce(t.batch(), error=error)


@expect(
    "not-enough-replicas",
    found(),
    absent(pauses=(0, 4999)),
    found(pauses=(0,), error=20),
    found(pauses=(0,), transactional_id=None),
)
def test_not_enough_replicas(t: Traffic, pauses=(0, 5000), error=19, transactional_id="tx"):
    fail(t, pauses, error, transactional_id=transactional_id)


@expect(
    "persistent-error",
    found().having(count=3, severity="error"),
    found(pauses=(0, 5000)).having(severity="warning"),
    absent(pauses=(0, 0, 4999)),
    found(pauses=(0, 0, 60000)),
    absent(pauses=(0, 0, 60001)),
    found(pauses=(0, 0, 5000, 60001)).having(count=4),
    # An error that is routine for a while
    found(error=NOT_LEADER, pauses=(0, 0, 3000, 6000, 6000)).having(severity="error"),
    found(error=NOT_LEADER, pauses=(0, 3000, 6000, 6000)).having(severity="warning"),
    found(error=NOT_LEADER, pauses=(0, 0, 2999, 6000, 6000)).having(severity="warning"),
    found(error=NOT_LEADER, pauses=(0, 0, 3000, 6000, 6001)).having(severity="warning"),
)
def test_persistent_error(t: Traffic, pauses=(0, 0, 5000), error=STORAGE_ERROR):
    fail(t, pauses, error)


@expect("persistent-error", found(api="Produce"), found(api="Fetch"), absent(api="Heartbeat"))
def test_one_fatal_error(t: Traffic, api: str):
    client = Client(t)
    if api == "Produce":
        client.produce(t.batch(), error=GROUP_DENIED)
    elif api == "Fetch":
        client.fetch(0, error=GROUP_DENIED)
    else:
        client.heartbeat(GROUP_DENIED)


def test_classes_of_errors(scratch: Path) -> None:
    def reported(*pauses: int) -> set[int]:
        traffic = Traffic()
        fail(traffic, pauses, *range(1, 128))
        rows = table(traffic.write(scratch / "errors.pcap"), "findings", check_stderr=False)
        return {int(row["topic"]) for row in rows if (row["kind"], row["severity"]) == ("persistent-error", "error")}

    once, repeated, steady = reported(0), reported(0, 0, 5000), reported(0, 0, 5000, 5000, 5000)
    assert once >= {10, 17, 23, 26, 29, 30, 31, 32, 47, 48, 50, 53, 76, 81, 87, 90, 112}
    assert repeated - once >= {2, 7, 56, 82}
    assert steady - repeated >= {1, 3, 5, 6, 14, 15, 16, 22, 25, 41, 45, 51, 59, 72, 74, 75, 100, 110, 111}
    # These have another kind, or are not failures.
    assert set(range(1, 128)) - steady == {11, 19, 20, 27, 46, 55, 84}


@expect("follower-stalled", found(interval=2000), absent(interval=500))
def test_a_slow_follower_is_not_stalled(t: Traffic, interval: int):
    follower, producer = Client(t, "follower", address="10.0.1.2"), Client(t)
    with producer.late_responses():
        producer.produce(t.batch(), 0, acks=-1)
        for _ in range(2000 // interval):
            follower.fetch(0, watermark=0, replica=2)
            t.wait(interval)
        follower.fetch(1, watermark=1, replica=2)


@expect(
    "follower-stalled",
    found().having(broker=2, count=1),
    absent(delay=1499),
    absent(acks=1),
    # The timeouts are not a persistent-error as well.
    found(count=3, delay=3000).having(count=3),
    absent(count=3, delay=3000, acks=1).beside("persistent-error"),
)
def test_follower_stalled(t: Traffic, count=1, delay=1500, acks=-1):
    Client(t, "follower", address="10.0.1.2").fetch(0, watermark=0, replica=2)
    producer = Client(t)
    for _ in range(count):
        producer.produce(t.batch(), error=TIMED_OUT, acks=acks, delay=delay)
