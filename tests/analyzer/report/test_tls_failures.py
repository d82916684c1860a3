# SPDX-License-Identifier: GPL-2.0-or-later
"""kafka,errors lists failed TLS handshakes, and only those."""

import contextlib
import ssl
from pathlib import Path
from random import Random

import pytest

from tests.common.cases import case
from tests.common.marks import PASSES
from tests.common.messages import metadata_request
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.tables import TABLES, pick, run_table, table, table_with_warnings, z_option
from tests.common.tls import Tls

V12, V13 = ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3


def handshake(tls: Tls) -> list[tuple[str, bytes]]:
    """Returns the flights of a handshake, up to the alert if it fails."""
    up, down = ssl.MemoryBIO(), ssl.MemoryBIO()
    ends = [(CLIENT, tls.client.wrap_bio(down, up), up), (SERVER, tls.server.wrap_bio(up, down, True), down)]
    flights = []
    for side, end, output in ends * 3:
        with contextlib.suppress(ssl.SSLError):
            end.do_handshake()
            end.read()  # consumes session tickets
        if data := output.read():
            flights.append((side, data))
            output.write(data)
    return flights


def failures(
    scratch: Path, flights: list, size: int = 1448, keys: bool = False, lost: int = -1, is_reversed: bool = False
) -> list[tuple]:
    """Sends the flights, after which the client is the first to send a FIN.

    With `is_reversed`, the segments of each flight are captured in reverse order.
    """
    connection = Connection(Capture()).open()
    for number, (side, data) in enumerate(flights):
        if number == lost:
            connection.skip(side, len(data))
        else:
            frames, count = connection.capture.frames, len(connection.send(side, data, size))
            if is_reversed:
                frames[-count:] = reversed(frames[-count:])
    connection.close()
    options = ["-o", f"tls.keylog_file:{scratch / 'keys'}"] if keys else []
    rows = table(connection.capture.write(scratch / "tls.pcap"), "errors", options, check_stderr=False)
    return [pick(row, "error", "ended_by", "assumed") for row in rows]


@PASSES
@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("tls-unknown-ca", [(12, "TLS_UNKNOWN_CA", "client", "127.0.0.1", "127.0.0.1:9092")]),
        ("tls-client-at-plain-port", [(6, "TLS_NO_SERVER_HELLO", "broker", "127.0.0.1", "127.0.0.1:9098")]),
        ("tls-without-keys", []),
        ("tls-broker-closes-client-blamed", []),
        ("tls-lost-packet-blames-broker", []),
    ],
)
def test_real_clients(name: str, expected: list[tuple], passes: tuple[str, ...]) -> None:
    rows, _ = table_with_warnings(case(name), "errors", [*passes, "-o", "kafka.tcp.ports:9092-9098"])
    assert [pick(row, "frame", "error", "ended_by", "client_address", "broker_address") for row in rows] == expected


def test_other_ports_are_counted() -> None:
    rows, warnings = table_with_warnings(case("tls-client-at-plain-port"), "errors")
    assert rows == []
    assert "1 failed TLS handshake was not listed; if a port such as 9098" in warnings[0]


@pytest.mark.parametrize(("port", "count"), [(33312, 1), (1, 0)])
def test_filter(port: int, count: int) -> None:
    assert len(table(case("tls-unknown-ca"), f"errors,tcp.port=={port}", check_stderr=False)) == count


def test_other_tables_refer_to_errors() -> None:
    options = ["-z", "kafka,srt", "-z", "kafka,tree", *(word for name in TABLES for word in z_option(name))]
    result = run_table(case("tls-unknown-ca"), "topics", options, check_stderr=False)
    assert "kafka,topics: 1 TLS connection to port 9092 was not established; -z kafka,errors" in result.stderr


@pytest.mark.parametrize(
    ("version", "size", "keys", "error", "assumed"),
    [
        (V12, 1448, False, "TLS_HANDSHAKE_FAILURE", False),
        (V12, 3, False, "TLS_HANDSHAKE_FAILURE", False),
        (V13, 1448, True, "TLS_CERTIFICATE_REQUIRED", False),
        (V13, 12, True, "TLS_CERTIFICATE_REQUIRED", False),
        (V13, 1448, False, "TLS_ENCRYPTED_ALERT", True),
        (V13, 3, False, "TLS_ENCRYPTED_ALERT", True),
    ],
)
def test_missing_client_certificate(
    scratch: Path, version: ssl.TLSVersion, size: int, keys: bool, error: str, assumed: bool
) -> None:
    tls = Tls(scratch / "keys", version)
    tls.server.verify_mode = ssl.CERT_REQUIRED
    assert failures(scratch, handshake(tls), size, keys) == [(error, "broker", assumed)]


@pytest.mark.parametrize(("version", "retry"), [(V12, False), (V13, False), (V13, True)])
def test_only_unfinished_handshakes_fail(scratch: Path, version: ssl.TLSVersion, retry: bool) -> None:
    tls = Tls(scratch / "keys", version)
    flights = handshake(tls)
    assert len(flights) == 4
    if retry:  # The records of a Hello Retry Request: a hello and Change Cipher Spec, before the real hellos.
        change_cipher = bytes.fromhex("140303000101")
        flights[:0] = [
            flights[0],
            (SERVER, bytes.fromhex("160303000402000000") + change_cipher),
            (CLIENT, change_cipher),
        ]
    for lost in range(-1, len(flights)):
        assert failures(scratch, flights, lost=lost) == []
    assert failures(scratch, flights[:1]) == [("TLS_NO_SERVER_HELLO", "client", False)]
    assert failures(scratch, flights[:-2]) == [("TLS_HANDSHAKE_CLOSED", "client", False)]


@pytest.mark.parametrize("version", [V12, V13])
@pytest.mark.parametrize("is_rejected", [False, True])
def test_reordered_handshakes(scratch: Path, version: ssl.TLSVersion, is_rejected: bool) -> None:
    tls = Tls(scratch / "keys", version)
    tls.server.verify_mode = ssl.CERT_REQUIRED if is_rejected else ssl.CERT_NONE
    flights = handshake(tls)
    expected = failures(scratch, flights)
    assert len(expected) == is_rejected
    assert failures(scratch, flights, size=200, is_reversed=True) == expected


def test_a_readable_alert_after_a_drop(scratch: Path) -> None:
    tls = Tls(scratch / "keys", V12)
    tls.server.verify_mode = ssl.CERT_REQUIRED
    assert failures(scratch, handshake(tls), lost=1) == [("TLS_HANDSHAKE_FAILURE", "broker", False)]


def test_plaintext_client(scratch: Path) -> None:
    request, alert = (CLIENT, metadata_request(1, [])), (SERVER, bytes.fromhex("15030300020250"))
    assert failures(scratch, [request, alert]) == [("TLS_REQUIRED", "broker", False)]
    assert failures(scratch, [request, (SERVER, bytes.fromhex("0000100000000001")), alert]) == []


def test_random_records(scratch: Path) -> None:
    random, pcap = Random(1), Capture()
    for port in range(40000, 40200):
        connection = Connection(pcap, client_port=port).open()
        for _ in range(8):
            side, size = random.choice([CLIENT, SERVER]), random.choice([0, 1, 2, 4, 19, 35])
            record = bytes([random.randint(20, 25), 3, 3, 0, size, *random.choices([0, 1, 2, 255], k=size)])
            connection.skip(side, random.choice([0, 0, 0, 3]))
            connection.send(side, record, random.randint(3, 40))
        connection.close()
    rows = table(pcap.write(scratch / "random.pcap"), "errors", check_stderr=False)
    assert "TLS_ALERT_255" in {row["error"] for row in rows}


def test_other_ports_beside_kafka_get_a_note(scratch: Path) -> None:
    pcap = Capture()
    Connection(pcap).open().request(metadata_request(1, []))
    https = Connection(pcap, server_port=443).open()
    https.send(*handshake(Tls(scratch / "keys", V12))[0])
    https.close()
    assert "note: 1 failed TLS handshake" in run_table(pcap.write(scratch / "https.pcap"), "errors").stderr
