# SPDX-License-Identifier: GPL-2.0-or-later
"""A proxy that loses a Produce response on demand. A capture on the broker's side still contains that response."""

import socket
import socketserver
import threading
from collections.abc import Iterator
from contextlib import suppress

from tests.common.broker import Broker, Listener

PRODUCE = b"\0\0"


def _pdus(connection: socket.socket) -> Iterator[bytes]:
    with connection.makefile("rb") as stream:
        while length := stream.read(4):
            yield length + stream.read(int.from_bytes(length))


class Proxy(socketserver.ThreadingTCPServer):
    """Forwards a listener's advertised port to its real port until the script ends."""

    daemon_threads = True

    def __init__(self, broker: Broker, listener: Listener) -> None:
        super().__init__((broker.host, listener.advertised_port), _Connection)
        self.target = (broker.host, listener.port)
        self.responses_to_lose = 0
        threading.Thread(target=self.serve_forever, daemon=True).start()


class _Connection(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        self.api_keys: dict[bytes, bytes] = {}  # by correlation ID
        with socket.create_connection(self.server.target) as broker, suppress(OSError):
            threading.Thread(target=self.forward_requests, args=[broker], daemon=True).start()
            for response in _pdus(broker):
                if self.api_keys[response[4:8]] == PRODUCE and self.server.responses_to_lose:
                    self.server.responses_to_lose -= 1
                    return  # closes both connections
                self.request.sendall(response)

    def forward_requests(self, broker: socket.socket) -> None:
        with suppress(OSError):
            for request in _pdus(self.request):
                self.api_keys[request[8:12]] = request[4:6]
                broker.sendall(request)
        with suppress(OSError):
            broker.shutdown(socket.SHUT_WR)
