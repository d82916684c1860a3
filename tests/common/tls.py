# SPDX-License-Identifier: GPL-2.0-or-later
"""
Encrypts conversations with TLS and writes a key log. tls.pem contains a test-only key.

OpenSSL gets its random bytes from the module `random`, which conftest.py seeds for each test. So keys, nonces and the
lengths of signatures are the same in every run. Session tickets contain the time, so their bytes and those
of resumed sessions vary, but not their lengths.
"""

import contextlib
import ctypes
import random
import ssl
from collections.abc import Callable, Iterator
from pathlib import Path

# (sent by the client, data) pairs in chronological order.
Conversation = list[tuple[bool, bytes]]

CERTIFICATE = Path(__file__).with_suffix(".pem")
_libssl = ctypes.CDLL("libssl.so.3")


@ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p, ctypes.c_int)
def _random_bytes(buffer: int, size: int) -> int:
    ctypes.memmove(buffer, random.randbytes(size), size)
    return 1


@contextlib.contextmanager
def _seeded() -> Iterator[None]:
    """Replaces OpenSSL's generator. The second member of RAND_METHOD provides the bytes."""
    method = (ctypes.c_void_p * 6)(None, ctypes.cast(_random_bytes, ctypes.c_void_p))
    _libssl.RAND_set_rand_method(method)
    try:
        yield
    finally:
        _libssl.RAND_set_rand_method(None)


class Tls:
    """
    A TLS client and server that can open any number of connections to each other.

    record: returns the plaintext size of the next TLS record.
    hello: bytes of ClientHello padding, to mimic post-quantum key shares or long session tickets.
    resume: whether later connections resume an earlier session.
    update: number of records between key updates, or 0 for none (TLS 1.3 only).
    """

    @_seeded()
    def __init__(
        self,
        key_log: Path,
        version: ssl.TLSVersion = ssl.TLSVersion.TLSv1_2,
        record: Callable[[], int] = lambda: 16384,
        hello: int = 0,
        resume: bool = False,
        update: int = 0,
    ) -> None:
        self.record, self.resume, self.update = record, resume, update
        self.session: ssl.SSLSession | None = None
        self.client = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.client.check_hostname = False
        self.client.verify_mode = ssl.CERT_NONE
        self.client.keylog_filename = str(key_log)
        key_log.chmod(0o644)
        self.server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.server.load_cert_chain(CERTIFICATE)
        if hello:
            self.client.set_alpn_protocols(["x" * 200] * (hello // 200))
        for context in (self.client, self.server):
            context.minimum_version = context.maximum_version = version

    def connection(self, server_name: str | None = None) -> Callable[[bool, bytes], Conversation]:
        """Returns a function that encrypts the next message. Its first call also emits the handshake."""
        to_client, to_server, from_client, from_server = (ssl.MemoryBIO() for _ in range(4))
        session = self.session if self.resume else None
        client = self.client.wrap_bio(to_client, from_client, server_hostname=server_name, session=session)
        server = self.server.wrap_bio(to_server, from_server, server_side=True)
        records = 0

        def transfer() -> Conversation:
            payloads = []
            for is_client, source, target in ((True, from_client, to_server), (False, from_server, to_client)):
                if source.pending:
                    payloads.append((is_client, source.read()))
                    target.write(payloads[-1][1])
            return payloads

        def receive(endpoint: ssl.SSLObject) -> None:
            try:
                while endpoint.read(1 << 20):
                    pass
            except ssl.SSLWantReadError:
                pass

        def handshake() -> Conversation:
            payloads: Conversation = []
            for _ in range(3):
                for endpoint in (client, server):
                    with contextlib.suppress(ssl.SSLWantReadError):
                        endpoint.do_handshake()
                    payloads += transfer()
            receive(client)  # consume the TLS 1.3 session tickets
            return payloads

        @_seeded()
        def send(is_client: bool, payload: bytes) -> Conversation:
            nonlocal records
            payloads = [] if records else handshake()
            sender, receiver = (client, server) if is_client else (server, client)
            pos = 0
            while pos < len(payload):
                size = self.record()
                records += 1
                if self.update and records % self.update == 0:
                    _update_keys(sender)
                sender.write(payload[pos : pos + size])
                pos += size
            payloads += transfer()
            receive(receiver)
            if self.resume:
                self.session = client.session or self.session
            return payloads

        return send


def _update_keys(endpoint: ssl.SSLObject) -> None:
    """Calls SSL_key_update(), which Python does not expose. The SSL pointer follows the object header and socket."""
    pointer = ctypes.c_void_p.from_address(id(endpoint._sslobj) + 3 * ctypes.sizeof(ctypes.c_void_p))
    if _libssl.SSL_key_update(pointer, 0) != 1:
        raise RuntimeError("SSL_key_update failed")


def encrypt_conversation(talk: Conversation, key_log: Path, record: int = 16384) -> Conversation:
    """Returns the TCP payloads for the handshake and all messages, using TLS records of `record` bytes."""
    send = Tls(key_log, record=lambda: record).connection()
    return [piece for is_client, payload in talk for piece in send(is_client, payload)]
