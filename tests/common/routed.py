# SPDX-License-Identifier: GPL-2.0-or-later
"""Scripts traffic to brokers that have host names, may share a router's address, and may use TLS."""

import random
import ssl
from collections.abc import Callable, Iterable
from pathlib import Path

from tests.common.pcap_writer import ACK, CLIENT, RST, SERVER, Connection
from tests.common.tls import Conversation, Tls
from tests.common.traffic import Client, Traffic

ROUTER = "10.0.9.9"
BOOTSTRAP = "boot.kafka.example"
NAMES = {node: f"b{node}.kafka.example" for node in (1, 2, 3)}


class TlsConnection(Connection):
    """Encrypts what it sends. The handshake precedes the first message."""

    encrypt: Callable[[bool, bytes], Conversation]

    def send(self, side: str, payload: bytes, sizes: Iterable[int] | int = 1448) -> list[int]:
        frames = []
        for is_client, data in self.encrypt(side == CLIENT, payload):
            frames += super().send(CLIENT if is_client else SERVER, data, sizes)
        return frames


class RoutedTraffic(Traffic):
    """Uses TLS 1.3 if there is a `key_log` to write. To decrypt it, set `tls.keylog_file` to that path."""

    def __init__(self, key_log: Path | None = None, port: int = 9092) -> None:
        super().__init__()
        self.port = port
        self.tls = Tls(key_log, ssl.TLSVersion.TLSv1_3) if key_log else None
        self._route: tuple[str | None, str | None] = (None, None)

    def connection(self, broker: int = 1, address: str = "10.0.0.1") -> Connection:
        (at, server_name), self._route = self._route, (None, None)
        kind = TlsConnection if self.tls else Connection
        tcp = kind(self, 20000 + len(self.frames), self.port, address, at or f"10.0.1.{broker}")
        tcp.first_seq = {side: random.getrandbits(31) for side in (CLIENT, SERVER)}
        if self.tls and isinstance(tcp, TlsConnection):
            tcp.encrypt = self.tls.connection(server_name)
        return tcp

    def client(
        self, name: str = "app", broker: int = 1, at: str | None = None, server_name: str | None = None, **fields
    ) -> Client:
        """Opens a connection to the address `at`, or else to the broker's own."""
        self._route = (at, server_name)
        return Client(self, name, broker, **fields)

    def reject(self, at: str, server_name: str | None, flags: int = RST | ACK, preamble: bytes = b"") -> None:
        """Adds a connection that the server closes with `flags`, 2 ms after the Client Hello."""
        tcp = self.client(at=at, server_name=server_name).tcp
        assert isinstance(tcp, TlsConnection)
        Connection.send(tcp, CLIENT, preamble + tcp.encrypt(True, b"")[0][1])
        self.wait(2)
        tcp.flags(SERVER, flags)
