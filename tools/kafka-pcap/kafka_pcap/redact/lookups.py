# SPDX-License-Identifier: GPL-2.0-or-later
"""Rebuilds DNS messages (RFC 1035, section 4) from what the plugin reads, if they are about a broker's name."""

import struct
from collections import Counter
from collections.abc import Iterable

import dns.message
import dns.name
from dns.exception import DNSException

from kafka_pcap.packets import DnsMessage, port_of
from kafka_pcap.redact import tls
from kafka_pcap.redact.streams import Connection

HEADER = struct.Struct("!6H")  # The ID, the flags, and the counts of the four sections.
RESPONSE, OPCODE, TRUNCATED, RECURSE, RESPONSE_CODE = 0x8000, 0x7800, 0x200, 0x100, 0xF
ADDRESS_TYPES = (b"\0\x01\0\x01", b"\0\x1c\0\x01")  # A and AAAA, with the class IN.
QUESTION_POINTER = b"\xc0\x0c"
NULL_RECORD = b"\0\0\x0a\0\x01\0\0\0\0"  # For the root, up to the length of its data.
MAX_SIZE = 1232  # The plugin reads no further.
MAX_LABEL = 63
DIGITS = b"x1234567890abcdefghijklmnopqrstuvwyz"  # Of a mask. Leading zeros look like filler.
CONVENTIONAL_PORTS = {base + port for base in (0, 10000, 20000) for port in range(9092, 9100)}  # As in the plugin.

Labels = tuple[bytes, ...]  # In lower case, without the root.


def broker_server_names(sessions: dict[Connection, tls.Session], ports: set[int]) -> set[bytes]:
    """Returns the names in ClientHellos to brokers. Call it after the Kafka messages have been redacted."""
    brokers = {flow.destination for connection in sessions for flow in connection.flows if flow.is_kafka}
    ports = ports | CONVENTIONAL_PORTS
    names = set()
    for connection, session in sessions.items():
        for flow, side in zip(connection.flows, session.sides, strict=True):
            is_likely = flow.destination in brokers or port_of(flow.destination) in ports
            is_broker = flow.is_kafka if side.plain.pieces else is_likely
            is_confirmed = session.is_confirmed or flow.stream.start is not None  # See tls.keep_framing().
            if is_broker and is_confirmed and (name := tls.server_name(flow.stream)):
                names.add(name)
    return names


def _read_addresses(data: bytes) -> list[bytes] | None:
    """Returns the addresses that a response gives for its question, or None if its answers are unreadable."""
    identifier, flags, _, count, _, _ = HEADER.unpack_from(data)
    if count == 0:
        return []
    try:
        header = HEADER.pack(identifier, RESPONSE, 1, count, 0, 0)  # The other sections may be malformed.
        response = dns.message.from_wire(header + data[HEADER.size :], ignore_trailing=True)
        assert isinstance(response, dns.message.QueryMessage)
        if flags & RESPONSE_CODE:
            return []
        if records := response.resolve_chaining().answer:
            return [record.to_generic().data for record in records]
    except DNSException:
        return None
    # Addresses of another name must not remain, and are no negative answer either.
    return None if any(each.rdtype == response.question[0].rdtype for each in response.answer) else []


def _build(original: DnsMessage, identifier: int, flags: int, question: bytes, answers: list[bytes]) -> bytes:
    """Fills the message to the original's size with a NULL record. Unlike EDNS padding, it can replace any record."""
    body = question + b"".join(answers)
    spare = original.size - HEADER.size - len(body) - len(NULL_RECORD) - 2
    if spare >= 0:
        body += NULL_RECORD + spare.to_bytes(2)
    message = HEADER.pack(identifier, flags, bool(question), len(answers), 0, spare >= 0) + body
    return message[: len(original.payload)].ljust(len(original.payload), b"\0")


class Lookups:
    """Redacts the DNS messages of one capture. `hosts` are the brokers' names."""

    def __init__(self, hosts: Iterable[bytes], connections: Iterable[Connection] = ()) -> None:
        self._contacted = {flow.destination[:-2] for connection in connections for flow in connection.flows}
        self.total = self.kept = self.masked = 0  # Messages. Each count includes the next.
        self.total_bytes = self.kept_bytes = 0
        self._names = {tuple(host.lower().removesuffix(b".").split(b".")) for host in hosts}
        self._labels = {label for name in self._names for label in name}
        self._masks: dict[Labels, Labels] = {(): ()}  # By suffix.
        self._serials: Counter[int] = Counter()  # The latest one, by the length of the suffix.

    def _mask(self, suffix: Labels) -> Labels | None:
        """Returns a serial number of the same length, or None if there are no more."""
        size = len(b".".join(suffix))
        dots = size // (MAX_LABEL + 1)
        while suffix not in self._masks:
            self._serials[size] += 1
            rest, digits = self._serials[size], bytearray(size - dots)
            for index in reversed(range(len(digits))):
                rest, digits[index] = rest // len(DIGITS), DIGITS[rest % len(DIGITS)]
            if rest:
                return None
            mask = tuple(bytes(digits[index :: dots + 1]) for index in range(dots + 1))
            if mask[0] not in self._labels:  # It could complete another broker's name.
                self._masks[suffix] = mask
        return self._masks[suffix]

    def _keep_question(self, data: bytes) -> bytes:
        """Counts and returns the redacted question if it asks for a broker's addresses, and otherwise nothing."""
        start = HEADER.size
        # The first label rules out most names, which is much faster than parsing them.
        if len(data) <= start or data[start + 1 : start + 1 + data[start]].lower() not in self._labels:
            return b""
        try:
            name, size = dns.name.from_wire(data, start)
        except DNSException:
            return b""
        _, flags, count, *_ = HEADER.unpack_from(data)
        labels, kind = tuple(label.lower() for label in name.labels[:-1]), data[start + size : start + size + 4]
        is_compressed = size != len(b".".join(labels)) + 2
        if flags & OPCODE or count != 1 or kind not in ADDRESS_TYPES or is_compressed:
            return b""
        known = next((end for end in range(len(labels), 0, -1) if labels[:end] in self._names), 0)
        if not known or (mask := self._mask(labels[known:])) is None:
            return b""
        self.kept += 1
        self.masked += bool(mask)
        self.kept_bytes += start + size + len(kind) - len(b".".join(mask))
        return b"".join(bytes([len(label)]) + label for label in (*labels[:known], *mask, b"")) + kind

    def redact(self, message: DnsMessage) -> bytes:
        """Returns the substitute for the payload, which has the same size."""
        self.total += 1
        self.total_bytes += len(message.payload)
        data = message.payload[:MAX_SIZE]
        if not (question := self._keep_question(data)):
            # With equal IDs, Wireshark would report retransmissions.
            return _build(message, self.total & 0xFFFF, RESPONSE if message.is_from_server else 0, b"", [])
        identifier, flags, *_ = HEADER.unpack_from(data)
        flags &= RESPONSE | TRUNCATED | RECURSE | RESPONSE_CODE
        addresses = _read_addresses(data) if flags & RESPONSE else []
        if addresses and not data[HEADER.size :].lower().startswith(question):
            # The name was masked. It may be unrelated, and its address would reveal it.
            addresses = [each if each in self._contacted else bytes(len(each)) for each in addresses]
        answers = [QUESTION_POINTER + question[-4:] + struct.pack("!4xH", len(each)) + each for each in addresses or ()]
        if addresses is None or HEADER.size + len(question) + sum(map(len, answers)) > len(data):
            return _build(message, identifier, flags | TRUNCATED, question, [])
        self.kept_bytes += sum(map(len, addresses))
        return _build(message, identifier, flags, question, answers)
