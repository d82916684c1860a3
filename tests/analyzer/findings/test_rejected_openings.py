# SPDX-License-Identifier: GPL-2.0-or-later
"""Connections that end before the server has sent a certificate or a response."""

from pathlib import Path

import pytest

from tests.common.messages import api_versions_request
from tests.common.pcap_writer import ACK, CLIENT, FIN, RST, SERVER, Connection
from tests.common.routed import NAMES, ROUTER, RoutedTraffic
from tests.common.tables import table, text_of

HEADERS = [b"PROXY TCP4 10.7.0.1 10.0.5.1 40000 9092\r\n", b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c" + bytes(12)]


def findings(scratch: Path, traffic: RoutedTraffic) -> dict[str, str]:
    """Returns the text and remedy of each finding and effect, by kind."""
    rows = table(traffic.write(scratch / "case.pcap"), "findings,merge=no", check_stderr=False)
    texts = {row["kind"]: f"{text_of(row)} {row['remedy']} {row['effects']}" for row in rows}
    assert "certificate" not in str(texts)
    return texts


def reject(traffic: RoutedTraffic, count: int, server_name: str | None, **arguments) -> None:
    for _ in range(count):
        traffic.reject(ROUTER, server_name, **arguments)
        traffic.wait(1000)


@pytest.mark.parametrize("working", [ROUTER, "10.0.1.1"])
@pytest.mark.parametrize("flags", [RST | ACK, FIN | ACK])
@pytest.mark.parametrize("count", [3, 25])
def test_a_router_without_a_broker_is_no_tls_failure(scratch: Path, working: str, flags: int, count: int) -> None:
    traffic = RoutedTraffic(scratch / "keys")
    traffic.client(at=working, server_name=NAMES[1]).heartbeat()
    reject(traffic, count, NAMES[2], flags=flags)
    texts = findings(scratch, traffic)
    assert list(texts) == ["connection-failing"] * (count == 25)
    assert "TLS handshake" not in str(texts)


def test_plaintext_listener_beside_a_tls_listener(scratch: Path) -> None:
    traffic = RoutedTraffic(scratch / "keys")
    traffic.client().heartbeat()
    reject(traffic, 3, None)
    traffic.tls = None
    traffic.client(at=ROUTER).heartbeat()
    assert "That listener does not use TLS" in findings(scratch, traffic)["authentication-failing"]


@pytest.mark.parametrize("count", [3, 15])
@pytest.mark.parametrize("server_name", [None, NAMES[1]])
def test_missing_server_name(scratch: Path, count: int, server_name: str | None) -> None:
    traffic = RoutedTraffic(scratch / "keys")
    reject(traffic, count, server_name)
    (text,) = findings(scratch, traffic).values()
    assert ("had no server name" in text) == ("needs the server name" in text) == (server_name is None)
    assert "security.protocol" in text


def test_alert_instead_of_a_server_hello(scratch: Path) -> None:
    traffic = RoutedTraffic(scratch / "keys")
    assert traffic.tls
    tcp = Connection(traffic).open()
    tcp.request(traffic.tls.connection()(True, b"")[0][1])
    tcp.response(bytes.fromhex("15030300020270"))
    text = findings(scratch, traffic)["authentication-failing"]
    assert "had no server name" in text and "unknown server name" in text


@pytest.mark.parametrize("header", HEADERS, ids=["v1", "v2"])
@pytest.mark.parametrize("then", ["request", "hello", "nothing"])
def test_rejected_proxy_header(scratch: Path, header: bytes, then: str) -> None:
    traffic = RoutedTraffic(scratch / "keys" if then == "hello" else None)
    for _ in range(12):
        if then == "hello":
            traffic.reject(ROUTER, NAMES[1], preamble=header)
        else:
            tcp = traffic.client().tcp
            tcp.request(header)
            tcp.request(api_versions_request(1, 3) if then == "request" else b"")
            tcp.flags(SERVER, RST | ACK)
        traffic.wait(1000)
    (text,) = findings(scratch, traffic).values()
    assert "began with a PROXY protocol header" in text and "Turn off the PROXY protocol" in text


def test_what_the_listener_has_accepted_is_not_blamed(scratch: Path) -> None:
    traffic = RoutedTraffic(scratch / "keys")
    client = traffic.client(at=ROUTER)
    Connection.send(client.tcp, CLIENT, HEADERS[0])
    client.heartbeat()
    reject(traffic, 12, None, preamble=HEADERS[0])
    client.heartbeat()
    text = findings(scratch, traffic)["connection-failing"]
    assert "PROXY" not in text and "server name" not in text
