# SPDX-License-Identifier: GPL-2.0-or-later
"""Generates captures with many TCP connections that have nothing to do with Kafka."""

import ipaddress
import random
import ssl
from collections.abc import Iterator

from tests.common.pcap_writer import ACK, CLIENT, SERVER, Capture, Connection
from tests.common.tls import Conversation, Tls
from tests.common.tshark import scratch_dir

REQUEST = b"GET /index.html HTTP/1.1\r\nHost: shop.example\r\nUser-Agent: curl/8.5.0\r\nAccept: */*\r\n\r\n"
RESPONSE = b"HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 500\r\n\r\n" + b"x" * 500


def _connections(capture: Capture, count: int, port: int) -> Iterator[Connection]:
    """Yields unopened connections to one server, each from another address and with its own sequence numbers."""
    numbers = random.Random(port)
    for index in range(count):
        yield Connection(
            capture,
            client_port=numbers.randrange(32768, 61000),
            server_port=port,
            client_address=str(ipaddress.IPv4Address("100.64.0.0") + index),
            server_address="192.0.2.80",
            first_seq={CLIENT: numbers.getrandbits(32), SERVER: numbers.getrandbits(32)},
        )


def _repeat(count: int, port: int, conversation: Conversation) -> Capture:
    capture = Capture()
    for connection in _connections(capture, count, port):
        connection.open()
        for is_client, payload in conversation:
            connection.send(CLIENT if is_client else SERVER, payload)
            connection.flags(SERVER if is_client else CLIENT, ACK)
        connection.close()
    return capture


def _encrypt(response: bytes) -> Conversation:
    """Returns a TLS 1.3 exchange with a server name, but without ALPN, which would show that it is not Kafka."""
    send = Tls(scratch_dir() / "bystanders.keys", ssl.TLSVersion.TLSv1_3).connection("shop.example")
    return send(True, REQUEST) + send(False, response)


def syn_flood(count: int) -> Capture:
    """Returns `count` unanswered SYNs."""
    capture = Capture()
    for connection in _connections(capture, count, 80):
        connection.send_syn()
    return capture


def http_requests(count: int) -> Capture:
    """Returns `count` connections with one HTTP request each."""
    return _repeat(count, 80, [(True, REQUEST), (False, RESPONSE)])


def tls_requests(count: int) -> Capture:
    """Returns `count` connections with one encrypted request each."""
    return _repeat(count, 443, _encrypt(RESPONSE))


def tls_downloads(count: int) -> Capture:
    """Returns `count` connections that each receive 3 MB of encrypted data."""
    return _repeat(count, 443, _encrypt(bytes(3_000_000)))
