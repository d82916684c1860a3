# SPDX-License-Identifier: GPL-2.0-or-later
"""Decrypts TLS 1.3 (RFC 8446) and TLS 1.2 with AEAD suites (RFC 5246), and encrypts redacted data under new secrets.

A record's authentication tag shows which cipher and secret apply, so the handshake need not be interpreted.
"""

import hmac
import os
import struct
from collections import defaultdict, deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from functools import partial
from io import BytesIO
from itertools import chain, takewhile
from typing import NamedTuple

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.ciphers.aead import AESCCM, AESGCM, ChaCha20Poly1305
from cryptography.hazmat.primitives.kdf.hkdf import HKDFExpand

from kafka_pcap.key_log import BY_RANDOM, BY_SESSION, MASTER_SECRET
from kafka_pcap.packets import FILLER
from kafka_pcap.redact.streams import Connection, Stream

CHANGE_CIPHER, ALERT, HANDSHAKE, DATA = 20, 21, 22, 23  # Record types.
CLIENT_HELLO, SERVER_HELLO, NEW_TICKET = 1, 2, 4  # Handshake types.
# End of early data, encrypted extensions, certificate, its request, its proof, key update and compressed certificate.
PUBLIC_MESSAGES = {5, 8, 11, 13, 15, 24, 25}
SERVER_NAME = b"\0\0"  # An extension type.
HEADER_SIZE = 5
MAX_RECORD = (1 << 14) + 2048
MIN_ENCRYPTED = 16  # Wireshark parses a shorter handshake record as plaintext.
MAX_SKIPPED = 16  # Records before the first one that can be decrypted, such as early data.
RECENT_SESSIONS = 32  # For each pair of hosts.


class Suite(NamedTuple):
    cipher: Callable[[bytes], AESCCM | AESGCM | ChaCha20Poly1305]
    key_size: int
    digest: hashes.HashAlgorithm
    tag_size: int = 16


SUITES = [
    Suite(AESGCM, 32, hashes.SHA384()),
    Suite(AESGCM, 16, hashes.SHA256()),
    Suite(ChaCha20Poly1305, 32, hashes.SHA256()),
    *(Suite(partial(AESCCM, tag_length=tag), size, hashes.SHA256(), tag) for size in (16, 32) for tag in (16, 8)),
]


class Record(NamedTuple):
    offset: int
    header: bytes
    body: bytes  # As far as it was captured.
    is_clear: bool


def _is_hello(body: bytes) -> bool:
    """Checks the type, the length, the version and the length of the session ID."""
    return (
        len(body) > 38 and body[0] in (CLIENT_HELLO, SERVER_HELLO) and (body[1], body[4]) == (0, 3) and body[38] <= 32
    )


def _records(stream: Stream) -> Iterator[Record]:
    """Where it finds no record, it tries again at the start of the next segment, as the plugin does."""
    offset = stream.pieces[0][0] if stream.start is None else stream.start
    in_handshake = _is_hello(stream.original(offset + HEADER_SIZE, 39))
    has_changed_cipher = False
    while True:
        header = stream.original(offset, HEADER_SIZE)
        kind, version, size = struct.unpack("!BHH", header) if len(header) == HEADER_SIZE else (0, 0, 0)
        if not (CHANGE_CIPHER <= kind <= DATA and 0x0300 <= version <= 0x0303 and 0 < size <= MAX_RECORD):
            if (piece := stream.piece_after(offset)) is None:
                return
            offset, in_handshake = piece[0], False
            continue
        body = stream.original(offset + HEADER_SIZE, size)
        in_handshake &= kind != DATA
        if kind == HANDSHAKE:  # After a Hello Retry Request, a second hello follows Change Cipher Spec.
            is_whole_hello = _is_hello(body) and int.from_bytes(body[1:4]) == size - 4
            is_clear = in_handshake and (not has_changed_cipher or is_whole_hello)
        else:
            is_clear = (kind, size) in ((CHANGE_CIPHER, 1), (ALERT, 2))
        has_changed_cipher |= kind == CHANGE_CIPHER
        yield Record(offset, header, body, is_clear)
        offset += HEADER_SIZE + size


def keep_framing(stream: Stream, session: "Session | None") -> bool:
    """Keeps the record headers, and the handshake and alerts that are not encrypted. Returns whether there are any.

    Without its SYN, a stream may start in a value that resembles a handshake, so the session must confirm that.
    """
    before = stream.kept
    is_confirmed = stream.start is not None or (session is not None and session.is_confirmed)
    for record in _records(stream) if stream.pieces else ():
        is_public = record.is_clear and (is_confirmed or record.header[0] != HANDSHAKE)
        kept = record.header + record.body if is_public else record.header
        stream.write(record.offset, kept, len(kept))
        size = int.from_bytes(record.header[3:])
        if record.header[0] == HANDSHAKE and kept == record.header and 4 <= size < MIN_ENCRYPTED:
            # With filler as the message's length, Wireshark would expect more of it and could fail an assertion.
            stream.write(record.offset + HEADER_SIZE, FILLER + (size - 4).to_bytes(3), 0)
    return stream.kept > before


@dataclass(frozen=True, eq=False)
class Keys:
    """What protects the records of one direction until the next key change."""

    suite: Suite
    label: bytes  # In the key log.
    secret: bytes
    randoms: bytes = b""  # Only in TLS 1.2: the server's and the client's.
    is_client: bool = False
    updates: int = 0  # Only in TLS 1.3.

    def _expand(self, secret: bytes, label: bytes, size: int) -> bytes:
        info = struct.pack("!HB", size, 6 + len(label)) + b"tls13 " + label + b"\0"
        return HKDFExpand(self.suite.digest, size, info).derive(secret)

    def _key_block(self, size: int) -> bytes:
        sign = partial(hmac.digest, self.secret, digest=self.suite.digest.name)
        block = b""
        chained = seed = b"key expansion" + self.randoms
        while len(block) < size:
            chained = sign(chained)
            block += sign(chained + seed)
        return block

    def updated(self) -> "Keys":
        secret = self._expand(self.secret, b"traffic upd", len(self.secret))
        return Keys(self.suite, self.label, secret, updates=self.updates + 1)

    def derive(self) -> tuple[bytes, bytes]:
        """Returns the key, and the IV or the fixed part of the nonce."""
        size = self.suite.key_size
        if not self.randoms:
            return self._expand(self.secret, b"key", size), self._expand(self.secret, b"iv", 12)
        iv_size = 12 if self.suite.cipher is ChaCha20Poly1305 else 4
        block, side = self._key_block(2 * (size + iv_size)), 0 if self.is_client else 1
        return block[side * size :][:size], block[2 * size + side * iv_size :][:iv_size]


class Cipher:
    """Protects consecutive records."""

    def __init__(self, keys: Keys) -> None:
        self.keys = keys
        key, self._iv = keys.derive()
        self._aead = keys.suite.cipher(key)
        self._explicit_size = 12 - len(self._iv)  # The part of the nonce that precedes the ciphertext.
        self._count = 0

    def _parameters(self, header: bytes, explicit: bytes) -> tuple[bytes, bytes]:
        nonce = self._iv + explicit if explicit else (int.from_bytes(self._iv) ^ self._count).to_bytes(12)
        if not self.keys.randoms:
            return nonce, header
        size = int.from_bytes(header[3:]) - len(explicit) - self.keys.suite.tag_size
        return nonce, self._count.to_bytes(8) + header[:3] + size.to_bytes(2)

    def decrypt(self, record: Record) -> bytes | None:
        if len(record.body) < self._explicit_size + self.keys.suite.tag_size:
            return None
        nonce, associated = self._parameters(record.header, record.body[: self._explicit_size])
        try:
            plain = self._aead.decrypt(nonce, record.body[self._explicit_size :], associated)
        except InvalidTag:
            return None
        self._count += 1
        return plain

    def encrypt(self, header: bytes, plain: bytes) -> bytes:
        explicit = self._count.to_bytes(8) if self._explicit_size else b""
        nonce, associated = self._parameters(header, explicit)
        self._count += 1
        return explicit + self._aead.encrypt(nonce, plain, associated)


class Decrypted(NamedTuple):
    offset: int
    header: bytes
    keys: Keys
    kind: int
    size: int  # Of the contents.
    suffix: bytes  # In TLS 1.3, the type and the padding.
    alert: bytes


def _public_ranges(messages: bytearray) -> Iterator[tuple[int, int]]:
    """Yields the parts of handshake messages to keep. Tickets and Finished are derived from the original secrets."""
    offset = 0
    while offset + 4 <= len(messages):
        end = offset + 4 + int.from_bytes(messages[offset + 1 : offset + 4])
        yield offset, end if messages[offset] in PUBLIC_MESSAGES else offset + 4
        if messages[offset] == NEW_TICKET and offset + 13 <= min(end, len(messages)):
            ticket = offset + 13 + messages[offset + 12]
            extensions = ticket + 2 + int.from_bytes(messages[ticket : ticket + 2])
            # The lifetime, the lengths of the nonce and of the ticket, and the extensions.
            yield from ((offset + 4, offset + 8), (offset + 12, offset + 13), (ticket, ticket + 2), (extensions, end))
        offset = end


@dataclass
class Side:
    """One direction of a TLS connection."""

    encrypted: Stream
    plain: Stream = field(default_factory=Stream)  # The application data.
    records: list[Decrypted] = field(default_factory=list)
    handshake: bytearray = field(default_factory=bytearray)  # Its encrypted part.
    is_complete: bool = True  # All encrypted records were decrypted.

    def _add(self, record: Record, keys: Keys, plain: bytes) -> None:
        size = len(plain) if keys.randoms else max(len(plain.rstrip(b"\0")) - 1, 0)
        kind = record.header[0] if keys.randoms or not plain else plain[size]
        alert = plain[:2] if kind == ALERT and size == 2 else b""
        self.records.append(Decrypted(record.offset, record.header, keys, kind, size, plain[size:], alert))
        if kind == HANDSHAKE:
            self.handshake += plain[:size]
        elif kind == DATA and size:
            last = self.encrypted.piece_at(record.offset + HEADER_SIZE + len(record.body) - 1)
            assert last
            self.plain.add(self.plain.pieces[-1][1] if self.plain.pieces else 0, size, last[2], plain[:size])

    def decrypt(self, candidates: list[Keys]) -> None:
        """Decrypts up to the first gap, after which Wireshark cannot continue either."""
        cipher, skipped, expected = None, 0, 0
        for record in _records(self.encrypted):
            if cipher is not None and record.offset != expected:  # After a key change, decryption would succeed.
                self.is_complete = False
                break
            expected = record.offset + HEADER_SIZE + int.from_bytes(record.header[3:])
            if record.is_clear:
                continue
            for attempt in chain([cipher] if cipher else [], map(Cipher, _successors(cipher, candidates))):
                if (plain := attempt.decrypt(record)) is not None:
                    cipher = attempt
                    self._add(record, cipher.keys, plain)
                    break
            else:
                self.is_complete, skipped = False, skipped + 1
                if cipher is not None or skipped > MAX_SKIPPED:
                    break
        self.plain.start = 0

    def encrypt(self, secrets: dict[bytes, bytes]) -> None:
        """Writes the redacted records. `secrets` maps the original ones in the key log to the new ones."""
        handshake, in_handshake, in_data = bytearray(FILLER * len(self.handshake)), 0, 0
        for first, last in _public_ranges(self.handshake):
            handshake[first:last] = public = self.handshake[first:last]
            self.encrypted.kept += len(public)
        cipher: Cipher | None = None
        original = None
        contents: bytes | bytearray
        for offset, header, keys, kind, size, suffix, alert in self.records:
            if cipher is None or keys is not original:
                fresh = cipher.keys.updated() if cipher and keys.updates else replace(keys, secret=secrets[keys.secret])
                cipher, original = Cipher(fresh), keys
            if kind == HANDSHAKE:
                contents, in_handshake = handshake[in_handshake : in_handshake + size], in_handshake + size
            elif kind == DATA:
                contents, in_data = self.plain.redacted(in_data, size), in_data + size
            else:
                contents = alert or FILLER * size
            self.encrypted.write(offset + HEADER_SIZE, cipher.encrypt(header, bytes(contents) + suffix), 0)


def _successors(cipher: Cipher | None, candidates: list[Keys]) -> Iterator[Keys]:
    """Yields the keys that may follow those of `cipher`. In TLS 1.2, renegotiation is not supported."""
    if cipher is None:
        yield from candidates
    elif b"HANDSHAKE" in cipher.keys.label:
        yield from (keys for keys in candidates if keys.suite is cipher.keys.suite and keys.label.endswith(b"_0"))
    elif not cipher.keys.randoms:
        yield cipher.keys.updated()


@dataclass
class Session:
    client_random: bytes
    sides: tuple[Side, Side]  # In the order of the connection's flows.
    is_confirmed: bool  # The server has answered with a hello, or a record was decrypted.


def _hello(stream: Stream) -> bytes:
    """Returns the start of the hello message with which a stream begins, through the session ID; or nothing."""
    offset = stream.pieces[0][0] if stream.pieces and stream.start is None else stream.start or 0
    record = stream.original(offset, HEADER_SIZE + 39 + 32)
    return record[HEADER_SIZE:] if record.startswith(b"\x16\x03") and _is_hello(record[HEADER_SIZE:]) else b""


def server_name(stream: Stream) -> bytes:
    """Returns the server name (RFC 6066, section 3) if a stream begins with a ClientHello that has one; or nothing."""
    if not _hello(stream).startswith(bytes([CLIENT_HELLO])):
        return b""
    records = takewhile(lambda record: record.is_clear and record.header[0] == HANDSHAKE, _records(stream))
    hello = BytesIO(b"".join(record.body for record in records)[38:])

    def vector(source: BytesIO, length_size: int) -> bytes:
        return source.read(int.from_bytes(source.read(length_size)))

    for length_size in 1, 2, 1:  # The session ID, the cipher suites and the compression methods.
        vector(hello, length_size)
    extensions = BytesIO(vector(hello, 2))
    while kind := extensions.read(2):
        data = vector(extensions, 2)
        if kind == SERVER_NAME:
            return data[5:] if int.from_bytes(data[2:5]) == len(data) - 5 else b""  # Type 0, and the name's length.
    return b""


class Sessions:
    """The TLS connections of a capture."""

    def __init__(self, key_log: bytes) -> None:
        self.all: dict[Connection, Session] = {}
        self._logged: dict[bytes, dict[bytes, bytes]] = defaultdict(dict)  # By client random or session ID, and label.
        self._masters: dict[frozenset[bytes], deque[bytes]] = defaultdict(partial(deque, maxlen=RECENT_SESSIONS))
        for label, identifier, secret in chain(BY_RANDOM.findall(key_log), BY_SESSION.findall(key_log)):
            secrets = self._logged[bytes.fromhex(identifier.decode())]
            secrets[MASTER_SECRET if label == b"RSA" else label] = bytes.fromhex(secret.decode())

    def _candidates(self, client: bytes, server: bytes, is_client: bool, recent: deque[bytes]) -> list[Keys]:
        """`client` and `server` are the hello messages. A resumed TLS 1.2 session may have a `recent` master secret."""
        logged = self._logged.get(client[6:38]) or self._logged.get(server[39 : 39 + server[38]] if server else b"", {})
        side = b"CLIENT_" if is_client else b"SERVER_"
        if keys := [
            Keys(suite, label, logged[label])
            for label in (side + b"HANDSHAKE_TRAFFIC_SECRET", side + b"TRAFFIC_SECRET_0")
            for suite in SUITES
            if len(logged.get(label, b"")) == suite.digest.digest_size
        ]:
            return keys
        masters = [logged[MASTER_SECRET]] if MASTER_SECRET in logged else recent if server else []
        randoms = server[6:38] + client[6:38]
        return [Keys(suite, MASTER_SECRET, master, randoms, is_client) for master in masters for suite in SUITES]

    def decrypt(self, connection: Connection) -> None:
        """Adds the connection to `all` if it begins with a ClientHello, and decrypts as much of it as possible."""
        hellos = [_hello(flow.stream) for flow in connection.flows]
        by_type = {hello[0]: hello for hello in hellos if hello}
        if CLIENT_HELLO not in by_type:
            return
        client, server = by_type[CLIENT_HELLO], by_type.get(SERVER_HELLO, b"")
        recent = self._masters[frozenset(flow.source[:-2] for flow in connection.flows)]
        sides = Side(connection.flows[0].stream), Side(connection.flows[1].stream)
        for side, hello in zip(sides, hellos, strict=True):
            if hello:
                side.decrypt(self._candidates(client, server, hello is client, recent))
            elif side.encrypted.pieces and side.encrypted.original(side.encrypted.pieces[0][0], 1) != bytes([ALERT]):
                side.is_complete = False
            if side.records and (keys := side.records[0].keys).randoms and keys.secret not in recent:
                recent.appendleft(keys.secret)
        self.all[connection] = Session(client[6:38], sides, bool(server) or any(side.records for side in sides))

    def encrypt(self) -> bytes:
        """Writes the redacted data to the encrypted streams. Returns the key log with the new secrets."""
        secrets: dict[bytes, bytes] = {}  # Resumed sessions share a master secret, and Wireshark relies on that.
        lines = {}
        for session in self.all.values():
            for side in session.sides:
                for keys in {record.keys for record in side.records if not record.keys.updates}:
                    secret = secrets.setdefault(keys.secret, os.urandom(len(keys.secret)))
                    lines[keys.label, session.client_random.hex().encode()] = secret.hex().encode()
                side.encrypt(secrets)
        return b"".join(b"%s %s %s\n" % (*name, secret) for name, secret in sorted(lines.items()))
