# SPDX-License-Identifier: GPL-2.0-or-later
"""A minimal broker, and the client functions that the recorded scripts use. TLS comes from Python's OpenSSL."""

import contextlib
import itertools
import os
import socket
import socketserver
import ssl
import threading
from collections.abc import Iterator

from tests.common.messages import PRODUCE, metadata_request, metadata_response, produce_request, produce_response
from tests.common.records import Batch, Record
from tests.common.tls import CERTIFICATE

HTTP_SECRET = b"Authorization: Bearer 4f1c9a"
_correlation_ids = itertools.count(1)


class _Handler(socketserver.BaseRequestHandler):
    """Answers Produce, Metadata and HTTP on one port, with or without TLS."""

    def handle(self) -> None:
        connection = self.request
        with contextlib.suppress(OSError):
            if connection.recv(1, socket.MSG_PEEK) == b"\x16":
                connection = self.server.context.wrap_socket(connection, server_side=True)
            with connection, connection.makefile("rb") as stream:
                while prefix := stream.read(4):
                    if prefix == b"GET ":
                        stream.read1()
                        connection.sendall(b"HTTP/1.1 204 No Content\r\n\r\n")
                        continue
                    request = stream.read(int.from_bytes(prefix))
                    number = int.from_bytes(request[4:8])
                    is_produce = int.from_bytes(request[:2]) == PRODUCE
                    connection.sendall(produce_response(number) if is_produce else metadata_response(number, []))


@contextlib.contextmanager
def serve(host: str = "127.0.0.1") -> Iterator[int]:
    """Yields the port."""

    class Server(socketserver.ThreadingTCPServer):
        address_family = socket.AF_INET6 if ":" in host else socket.AF_INET
        daemon_threads = True

    with Server((host, 0), _Handler) as server:
        server.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        server.context.load_cert_chain(CERTIFICATE)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        yield server.server_address[1]
        server.shutdown()


def tls(version: str = "TLSv1_3", key_log: str | None = None, verify: bool = False) -> ssl.SSLContext:
    """Returns a context that ignores SSLKEYLOGFILE. Verification fails, because the certificate is self-signed."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_REQUIRED if verify else ssl.CERT_NONE
    context.minimum_version = context.maximum_version = ssl.TLSVersion[version]
    if key_log:
        context.keylog_filename = key_log
    return context


def connect(context: ssl.SSLContext | None = None, session: ssl.SSLSession | None = None) -> socket.socket:
    connection = socket.create_connection((os.environ.get("BROKER_HOST", "127.0.0.1"), int(os.environ["BROKER_PORT"])))
    return context.wrap_socket(connection, session=session) if context else connection


def produce(connection: socket.socket, *values: str) -> None:
    for value in values:
        connection.sendall(produce_request(next(_correlation_ids), bytes(Batch([Record(value=value.encode())]))))
        assert connection.recv(1000)


def get_metadata(connection: socket.socket) -> None:
    connection.sendall(metadata_request(next(_correlation_ids), []))
    assert connection.recv(1000)


def get_http(connection: socket.socket) -> None:
    connection.sendall(b"GET / HTTP/1.1\r\n" + HTTP_SECRET + b"\r\n\r\n")
    assert connection.recv(1000)


def pause(name: str = "paused") -> None:
    """Prints a line, and waits for one on standard input."""
    print(name, flush=True)
    os.read(0, 1)
