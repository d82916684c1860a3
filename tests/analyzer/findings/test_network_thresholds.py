# SPDX-License-Identifier: GPL-2.0-or-later
"""Both sides of the thresholds and exemptions of the connection and path checks. Times are in milliseconds."""

from pathlib import Path

import pytest

from tests.analyzer.findings.sides import absent, expect, found
from tests.common import messages, sasl
from tests.common.messages import PRODUCE, compact, int16, int32, int64
from tests.common.pcap_writer import ACK, CLIENT, FIN, RST, SERVER, SYN, Connection
from tests.common.records import Batch, Record
from tests.common.tables import table
from tests.common.traffic import Client, Traffic
from tests.common.tshark import Tshark

INIT_PRODUCER_ID, NOT_LEADER = 22, 6
TLS_ALERT = bytes.fromhex("1703030013") + bytes(19)


def tls_record(length: int = 100) -> bytes:
    return b"\x17\3\3" + int16(length) + bytes(length)


def tls_connection(t: Traffic, exchanges: int = 2) -> Connection:
    connection = t.connection().open()
    for _ in range(exchanges):
        connection.request(tls_record())
        connection.response(tls_record())
    return connection


def fail_to_connect(t: Traffic, how: str = "refused", address: str = "10.0.0.1", broker: int = 1, port: int = 9092):
    connection = t.connection(broker, address)
    connection.server_port = port
    if how == "closed":
        connection.open().flags(SERVER, FIN | ACK)
        return
    connection.flags(CLIENT, SYN)
    if how == "refused":
        connection.flags(SERVER, RST | ACK)


@expect(
    "connection-failing",
    found().having("were refused", count=3),
    found(how="ignored").having("firewall"),
    found(how="closed").having("connection limit"),
    absent(pauses=(0, 2000)),
    absent(pauses=(0, 0, 1999)),
    absent(served=1000),
)
def test_new_connections_are_blocked(t: Traffic, how="refused", pauses=(0, 0, 2000), served=1001):
    """An older connection gets a response `served` after the last failure."""
    older = Client(t, address="10.0.0.2")
    older.heartbeat()
    for pause in pauses:
        t.wait(pause)
        fail_to_connect(t, how)
    t.wait(served)
    older.heartbeat()


@expect("connection-failing", found().having("without closing TLS"), absent(duration=4999), absent(is_orderly=True))
def test_an_encrypted_broker_stops(t: Traffic, duration=5000, is_orderly=False):
    connection = tls_connection(t)
    if is_orderly:
        connection.response(TLS_ALERT)
    t.wait(3000)
    connection.flags(SERVER, FIN | ACK)
    for pause in 0, 0, duration:
        t.wait(pause)
        fail_to_connect(t)


@expect(
    "connection-failing",
    found().having("no controller", severity="error"),
    found(address="10.0.0.1").having("outdated address", severity="note"),
    found(has_other=True).having(severity="note"),
    absent(duration=4999),
    absent(port=8080),
)
def test_an_address_that_is_not_advertised(t: Traffic, address="10.0.1.1", duration=5000, port=9099, has_other=False):
    client, other = Client(t), t.connection(8, address)
    other.server_port = port
    client.heartbeat()
    for pause in 0, 0, duration:
        t.wait(pause)
        fail_to_connect(t, address=address, broker=9, port=port)
    client.heartbeat()
    if has_other:
        other.open().request(tls_record())
        other.response(tls_record())


@expect(
    "advertised-unreachable",
    found().having("one.example:9092", severity="warning"),
    absent(wait=9999),
    absent(produces=True),
    absent(host="10.0.1.1"),
    absent(is_producer=False, lookups=4),
    found(is_producer=False, lookups=5).having(severity="note"),
    # At broker 1, a client of broker 2 looks the same.
    absent(brokers=2),
    found(is_midstream=True, lookups=5).having("looked up orders", severity="note", client_id="app"),
    absent(is_midstream=True, lookups=4),
    absent(is_midstream=True, lookups=5, produces=True),
    absent(is_midstream=True, lookups=5, brokers=2),
)
def test_never_contacted(
    t: Traffic,
    wait=10000,
    host="one.example",
    is_producer=True,
    lookups=1,
    produces=False,
    brokers=1,
    is_midstream=False,
):
    client = Client(t)
    if is_midstream:
        t.frames.clear()
    if is_producer:
        body = compact(None) + int32(60000) + int64(-1) + int16(-1)
        client.exchange(INIT_PRODUCER_ID, 4, body, bytes(6) + int64(1) + int16(0))
    for _ in range(lookups):
        client.metadata(dict([(1, host), (2, "two.example")][:brokers]), [[brokers]])
    t.wait(wait)
    if produces:
        client.produce(t.batch(), 0)
    client.tcp.flags(CLIENT, ACK)


LOOPBACK = "a loopback address, to another host"


@expect(
    "advertised-unreachable",
    *(found(host=host).having(LOOPBACK, severity="warning") for host in ("localhost", "127.0.1.1", "::1")),
    found().advising("check the tunnel"),
    absent(lookups=4),
    found(lookups=4, is_producer=True).having(LOOPBACK, severity="note"),
    found(is_producer=True).having(LOOPBACK, severity="warning"),
    found(is_monitor=True).having(LOOPBACK, severity="note"),
    found(address="10.0.1.1").having("localhost:9092. app", severity="note"),
    found(worker=("local", "127.0.0.1")).having(LOOPBACK, severity="warning"),
    # A tunnel, and a published port
    absent(worker=("app", "127.0.0.1")),
    absent(worker=("app", "10.0.0.1")),
    absent(worker=("neighbor", "10.0.0.1")),
    # A second broker is not captured.
    found(brokers=2).having(LOOPBACK, severity="warning"),
    absent(brokers=2, pause=10000),
    found(is_refused=True).having("that loopback address", severity="error").advising("tunnel"),
)
def test_loopback(
    t: Traffic,
    host="localhost",
    address="10.0.0.1",
    lookups=5,
    pause=3000,
    brokers=1,
    is_producer=False,
    is_monitor=False,
    worker=None,
    is_refused=False,
):
    def on_loopback() -> Connection:
        return Connection(t, 20000 + len(t.frames), 9092, "127.0.0.1", "127.0.0.1")

    client = Client(t, address=address)
    if is_producer:
        body = compact(None) + int32(60000) + int64(-1) + int16(-1)
        client.exchange(INIT_PRODUCER_ID, 4, body, bytes(6) + int64(1) + int16(0))
    for _ in range(lookups):
        client.metadata(dict([(1, host), (2, "127.0.0.2")][:brokers]), [[brokers]], names_topic=not is_monitor)
        if is_refused:
            attempt = on_loopback()
            attempt.flags(CLIENT, SYN)
            attempt.flags(SERVER, RST | ACK)
        t.wait(pause)
    if worker:
        other = Client(t, worker[0])
        if worker[1] == "127.0.0.1":
            other.tcp = on_loopback().open()
        other.produce(t.batch(), 0)
    client.tcp.flags(CLIENT, ACK)


@expect("advertised-shared", found().having(count=10), absent(errors=9), absent(second="10.0.1.2"))
def test_one_address_for_several_brokers(t: Traffic, errors=10, second="10.0.1.1"):
    client = Client(t)
    client.metadata({1: "10.0.1.1", 2: second}, [[2]])
    for _ in range(errors):
        client.produce(t.batch(), error=NOT_LEADER)


@expect(
    "connection-dropped",
    found().having(count=3, severity="error", client_id="app"),
    absent(ages=(100, 500)),
    absent(ages=(0, 0, 499)),
    absent(is_pending=False),
    absent(closer=CLIENT),
    found(ages=(9000, 9000, 9280), is_pending=False, close=RST).having("lifetime limit"),
    found(ages=(9000, 9000, 9281), is_pending=False, close=RST).having("A proxy or firewall closes them"),
    found(ages=(9000, 9500, 9900), has_sasl=True).having("expired SASL").advising("authenticates again"),
)
def test_recurring_closes(t: Traffic, ages=(0, 0, 500), is_pending=True, closer=SERVER, close=FIN, has_sasl=False):
    for age in ages:
        client = Client(t)
        if has_sasl:
            sasl.handshake(client.tcp, "PLAIN")
            sasl.authenticate(client.tcp, sasl.PLAIN)
        client.heartbeat()
        t.wait(age)
        client.produce(t.batch(), None if is_pending else 0)
        client.tcp.flags(closer, close | ACK)


@expect(
    "connection-dropped",
    found().having("All 3 were 10.0 s to 12.0 s old").advising("authenticates again"),
    found(is_encrypted=False).having("All 3 were 10.0 s to 12.0 s old").advising("Read the logs"),
    found(ages=(10000, 11000, 12001)).advising("Read the logs"),
    found(ages=(3000, 9000, 9000, 9000), unseen=1).having("All 3 whose start was captured were 9.0 s old"),
    found(unseen=1).advising("Read the logs"),
)
def test_ages_at_the_close(t: Traffic, ages=(10000, 11000, 12000), is_encrypted=True, unseen=0):
    for number, age in enumerate(ages):
        tcp = t.connection() if number < unseen else t.connection().open()
        for step, pause in enumerate((0, age, 0)):
            t.wait(pause)
            tcp.request(tls_record() if is_encrypted else messages.metadata_request(step, []))
            if step < 2:
                tcp.response(tls_record() if is_encrypted else messages.metadata_response(step, []))
        tcp.flags(SERVER, FIN | ACK)


@expect("connection-dropped", found().having(count=3).advising("Read the logs"))
def test_one_event_is_no_time_limit(t: Traffic):
    clients = [Client(t) for _ in range(3)]
    t.wait(9000)
    for client in clients:
        client.heartbeat()
        client.produce(t.batch(), None)
        client.tcp.flags(SERVER, RST | ACK)
    t.wait(2000)
    Client(t).produce(t.batch(), 0, delay=1)


@expect("connection-dropped", found().having(severity="warning"), absent(retry=2001), absent(close=FIN))
def test_one_reset(t: Traffic, retry=2000, close=RST):
    """A broker that accepts the retry so soon has not restarted."""
    client = Client(t)
    client.heartbeat()
    client.produce(t.batch(), None)
    client.tcp.flags(SERVER, close | ACK)
    t.wait(retry)
    Client(t).produce(t.batch(), 0, delay=1)


@expect("connection-dropped", found().having("acks=0"), absent(delay=2001), absent(closer=CLIENT))
def test_a_close_after_acks_zero(t: Traffic, delay=2000, closer=SERVER):
    client = Client(t)
    client.produce(t.batch(), None, acks=0, delay=delay)
    client.tcp.flags(closer, FIN | ACK)


def retransmit(t: Traffic, connection: Connection, payload: bytes, *pauses: float) -> None:
    offset = connection.sent[CLIENT]
    for pause in 0, *pauses:
        t.wait(pause)
        connection.segment(CLIENT, offset, payload)


@expect(
    "connection-dropped",
    found().having("idle connections"),
    found(idle=9999).having("TCP did not acknowledge the requests"),
    absent(duration=2999),
)
def test_undelivered_requests(t: Traffic, idle=10000, duration=3000):
    client = Client(t)
    client.heartbeat()
    t.wait(idle)
    retransmit(t, client.tcp, messages.heartbeat_request(999), duration)


@expect(
    "connection-dropped",
    found().having("after 15.0 s of silence", severity="warning", count=2),
    found(retry=2000).having("after 15.0 s of silence", severity="note"),
    found(retry=2001).having("not retried within 2.0 s", severity="warning"),
    found(silences=(2000, 2000)),
    absent(silences=(1999, 1999)),
    absent(notices=True),
    # Without an idle timeout, the broker may have restarted.
    found(silences=(15000, 17000)).having("closed one after at least 17.0 s", severity="note"),
    found(silences=(10000,)).having("The broker or a proxy restarted", severity="note"),
    absent(silences=(9999,)),
    absent(silences=(10000,), retry=100),
    absent(silences=(10000,), retry=100, retries_at=2),
    absent(retry=100, survives=16000),
    found(retry=30000).having(severity="warning"),  # the capture is empty meanwhile
)
def test_a_write_after_an_idle_close(
    t: Traffic, silences=(15000, 15000), retry=3000, notices=False, retries_at=1, survives=0
):
    client = Client(t)
    client.heartbeat()
    t.wait(survives)
    client.produce(t.batch())
    for offset, silence in enumerate(silences, 1):
        t.wait(silence)
        client.tcp.flags(SERVER, FIN | ACK)
        client.tcp.flags(CLIENT, FIN | ACK if notices else ACK)
        t.wait(1000)
        if not notices:
            client.produce(t.batch(key=b"failed %d" % offset), None)
            client.tcp.flags(SERVER, RST)
        t.wait(retry)
        client = Client(t, broker=retries_at)
        client.produce(t.batch(key=b"next %d" % offset), offset)


@expect(
    "connection-dropped",
    found().having("closed while in use", severity="error").beside("broker-frozen", "request-stalled"),
)
def test_a_pending_request_is_no_silence(t: Traffic):
    for _ in range(3):
        client = Client(t)
        client.heartbeat()
        client.produce(t.batch(), None, delay=5000)
        client.tcp.flags(SERVER, FIN | ACK)
        client.produce(t.batch(), None)


@expect(
    "connection-dropped",
    found().having("after 15.0 s of silence", severity="note"),
    found(has_alert=True).having("after 15.0 s of silence"),
    absent(sends_alert=True),
    absent(is_one_event=True),
)
def test_encrypted_data_after_an_idle_close(t: Traffic, has_alert=False, sends_alert=False, is_one_event=False):
    for count in [2] if is_one_event else [1, 1]:
        connections = [tls_connection(t) for _ in range(count)]
        t.wait(15000)
        for connection in connections:
            if has_alert:
                connection.response(TLS_ALERT)
            connection.flags(SERVER, FIN | ACK)
            connection.flags(CLIENT, ACK)
        t.wait(1000)
        for connection in connections:
            connection.request(TLS_ALERT if sends_alert else tls_record())
            connection.flags(SERVER, RST)


@expect("connection-dropped", found().having(count=3), absent(count=2), absent(age=2001))
def test_encrypted_connections_are_closed(t: Traffic, count=3, age=2000):
    for _ in range(count):
        connection = tls_connection(t)
        t.wait(age)
        connection.response(TLS_ALERT)
        connection.flags(SERVER, FIN | ACK)


@expect("unsupported-version", found().having("supports versions 3 to 11"), absent(last=12))
def test_a_version_that_is_not_offered(t: Traffic, last=11):
    client = Client(t)
    client.tcp.request(messages.request(18, 0, 1, b"", "app"))
    client.tcp.response(messages.response(1, int16(0) + int32(1) + int16(PRODUCE) + int16(3) + int16(last)))
    client.produce(t.batch(), None)
    client.tcp.flags(SERVER, FIN | ACK)


@expect("mtu-black-hole", found().having(count=2), absent(size=1199).beside("connection-dropped"))
def test_large_packets_vanish(t: Traffic, size=1200):
    for _ in range(2):
        client = Client(t)
        client.heartbeat()
        retransmit(t, client.tcp, int32(5000) + bytes(size - 4), 3000)


@expect(
    "packet-loss",
    found().having(count=10),
    absent(losses=9, delay=1000),
    absent(delay=299),
    absent(delay=0, losses=100),
    found(clean=263),
    absent(clean=265),
    found(losses=1, delay=3000),
    absent(losses=1, delay=2999),
)
def test_packet_loss(t: Traffic, losses=10, delay=300, clean=0):
    connection = tls_connection(t, clean + 1)
    for _ in range(losses):
        retransmit(t, connection, tls_record(), delay)
        connection.response(tls_record())


@expect(
    "network-delay",
    found().having(count=3),
    found(brokers=(1, 2)).having("client's host"),
    absent(count=2),
    absent(delay=999),
    absent(has_acks=False),
)
def test_late_acks(t: Traffic, count=3, delay=1000, has_acks=True, brokers=(1,)):
    for client in [Client(t, broker=broker) for broker in brokers] * count:
        with client.late_responses():
            client.heartbeat()
            t.wait(delay)
            if has_acks:
                client.tcp.flags(SERVER, ACK)


@pytest.mark.parametrize(
    "delay, reason",
    [(2000, "2.0 s network (late TCP ACK"), (600, "600 ms network (late"), (450, "ms broker or network")],
)
def test_a_late_ack_is_not_processing_time(scratch: Path, delay: int, reason: str) -> None:
    traffic = Traffic()
    client = Client(traffic)
    with client.late_responses():
        client.produce(traffic.batch(), 0, acks=-1, delay=delay)
        frame = client.tcp.flags(SERVER, ACK)
        traffic.wait(100)
    (row,) = table(traffic.write(scratch / "late.pcap"), "slow")
    assert reason in row["reason"]
    assert (f"frame {frame})" in row["reason"]) == ("late" in reason)


@expect(
    "zero-window",
    found().having(severity="warning"),
    found(side=CLIENT).having(severity="note"),
    absent(duration=2999),
    absent(is_gap=True),
)
def test_zero_window(t: Traffic, side=SERVER, duration=3000, is_gap=False):
    connection = tls_connection(t)
    connection.advertise_window(side, 0)
    t.wait(duration)
    connection.skip(CLIENT, 1000 * is_gap)
    connection.advertise_window(side, 1000)


@expect(
    "slow-transfer",
    found().having(severity="warning", count=3),
    found(growth=0).having(severity="note"),
    absent(transfer=2499),
    absent(count=2, transfer=5000),
    absent(transfer=1000, pause=2001),
)
def test_slow_transfer(t: Traffic, count=3, transfer=2500, pause=0, growth=10):
    client = Client(t)
    send = client.tcp.response

    def send_slowly(message: bytes) -> None:
        send(message[:100])
        t.wait(transfer)
        send(message[100:])

    client.tcp.response = send_slowly
    for offset in range(count):
        t.wait(pause)
        client.fetch(offset, Batch([Record(0, None, bytes(500))], base_offset=offset), 100 + offset * (1 + growth))


@expect(
    "slow-transfer",
    found().having("scaling is off: the client's SYN").advising("Enable window scaling"),
    found(scaling=[CLIENT]).having("scaling is off: the broker's SYN-ACK").advising("Enable window scaling"),
    found(scaling=[CLIENT, SERVER]).advising("Add bandwidth"),
    found(handshake=False).having("unknown whether TCP window scaling"),
    found(window=20000).advising("Add bandwidth"),
)
def test_window_scaling(t: Traffic, scaling=(), handshake=True, window=60000):
    tcp = t.connection()
    tcp.syn_options = dict.fromkeys(scaling, bytes.fromhex("020405b4 01 030307"))
    if handshake:
        tcp.send_syn()
        t.wait(300)
        tcp.complete_handshake()
    message = messages.produce_request(1, bytes(Batch([Record(0, None, bytes(20 * window))])))
    for start in range(0, len(message), window):
        tcp.request(message[start : start + window])
        t.wait(300)
        tcp.flags(SERVER, ACK)
    tcp.response(messages.produce_response(1))
    tcp.flags(CLIENT, ACK)


@expect("connection-leak", found().having(count=10), absent(count=9), absent(idle=9999), absent(closes=True))
def test_connection_leak(t: Traffic, count=10, idle=10000, closes=False):
    for _ in range(count):
        t.wait(2000)
        client = Client(t)
        client.heartbeat()
        if closes:
            client.tcp.close()
    t.wait(idle)
    Client(t).heartbeat()


@expect("reconnect-storm", found(), absent(count=19), absent(exchanges=1), absent(interval=1100))
def test_reconnect_storm(t: Traffic, count=20, exchanges=2, interval=1000):
    for _ in range(count):
        t.wait(interval)
        tls_connection(t, exchanges).close()


@expect("other-protocol", found().having("sent HTTP"), absent(count=2))
def test_other_protocol(t: Traffic, count=3):
    for _ in range(count):
        connection = t.connection().open()
        connection.request(b"GET /health HTTP/1.1\r\n\r\n")
        connection.flags(SERVER, FIN | ACK)


def test_a_rejected_request_with_acks_zero_refers_to_the_close(scratch: Path) -> None:
    traffic = Traffic()
    client = Client(traffic)
    for delay in 2001, 0:
        client.produce(traffic.batch(), None, acks=0, delay=delay)
    frame = client.tcp.flags(SERVER, FIN | ACK)
    arguments = ["-2", "-Y", "kafka.no_response.closed_after_acks_zero", "-Tfields", "-ekafka.connection_end.frame"]
    assert Tshark().read(traffic.write(scratch / "rejected.pcap"), arguments).text.split() == [str(frame)]


def test_reasons_for_a_missing_response(scratch: Path) -> None:
    traffic = Traffic()
    connection = traffic.connection().open()
    first, second = messages.heartbeat_response(1), messages.heartbeat_response(2)
    connection.request(messages.heartbeat_request(1) + messages.heartbeat_request(2))
    connection.segment(SERVER, len(first), second)
    traffic.wait(300)
    connection.segment(SERVER, 0, first[:8])
    connection.segment(SERVER, 8, first[8:])
    retransmit(traffic, connection, messages.heartbeat_request(3), 300)
    rows = table(traffic.write(scratch / "missing.pcap"), "unanswered", check_stderr=False)
    assert [row["reason"] for row in rows] == ["not acknowledged by TCP"]
