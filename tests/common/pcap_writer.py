# SPDX-License-Identifier: GPL-2.0-or-later
"""Writes captures of synthetic TCP connections, segment by segment."""

import ipaddress
import struct
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

FIN, SYN, RST, PSH, ACK = 1, 2, 4, 8, 16
CLIENT, SERVER = "client", "server"
START_NS = 1_700_000_000 * 10**9


def _checksum(data: bytes) -> int:
    if len(data) % 2:
        data += b"\0"
    total = sum(struct.unpack(f">{len(data) // 2}H", data))
    while total >> 16:
        total = (total & 0xFFFF) + (total >> 16)
    return ~total & 0xFFFF


@dataclass
class Capture:
    """A sequence of frames, one millisecond apart."""

    snaplen: int = 262144
    frames: list[tuple[int, bytes]] = field(default_factory=list)
    time_ns: int = START_NS

    def add(self, data: bytes) -> int:
        """Adds an Ethernet frame; returns its frame number."""
        self.time_ns += 1_000_000
        self.frames.append((self.time_ns, data))
        return len(self.frames)

    def write(self, path: Path) -> Path:
        parts = [struct.pack("<IHHiIII", 0xA1B23C4D, 2, 4, 0, 0, self.snaplen, 1)]
        for time_ns, data in self.frames:
            captured = data[: self.snaplen]
            seconds, nanoseconds = divmod(time_ns, 10**9)
            parts += [struct.pack("<IIII", seconds, nanoseconds, len(captured), len(data)), captured]
        path.write_bytes(b"".join(parts))
        path.chmod(0o644)
        return path


@dataclass
class Connection:
    """A TCP/IPv4 connection. `send` appends to a stream; `segment` writes at an arbitrary stream offset."""

    capture: Capture
    client_port: int = 50000
    server_port: int = 9092
    client_address: str = "10.0.0.1"
    server_address: str = "10.0.0.2"
    first_seq: dict[str, int] = field(default_factory=lambda: {CLIENT: 1000, SERVER: 7000})
    sent: dict[str, int] = field(default_factory=lambda: {CLIENT: 0, SERVER: 0})
    syn_options: dict[str, bytes] = field(default_factory=dict)  # By side; a multiple of 4 bytes.

    def open(self) -> "Connection":
        self.send_syn()
        self.complete_handshake()
        return self

    def send_syn(self) -> None:
        self._frame(CLIENT, -1, SYN)

    def complete_handshake(self) -> None:
        """Sends the SYN-ACK and the final ACK. Call it directly to simulate an uncaptured SYN."""
        self._frame(SERVER, -1, SYN | ACK)
        self._frame(CLIENT, 0, ACK)

    def close(self) -> None:
        self.flags(CLIENT, FIN | ACK)
        self.flags(SERVER, FIN | ACK)

    def flags(self, side: str, flags: int) -> int:
        """Sends a segment without payload; returns the frame number."""
        return self._frame(side, self.sent[side], flags)

    def advertise_window(self, side: str, window: int) -> int:
        """Sends an ACK with the given receive window in bytes; returns the frame number."""
        return self._frame(side, self.sent[side], ACK, window=window)

    def segment(self, side: str, offset: int, payload: bytes) -> int:
        """Sends a segment at the given stream offset; returns the frame number."""
        self.sent[side] = max(self.sent[side], offset + len(payload))
        return self._frame(side, offset, PSH | ACK, payload)

    def skip(self, side: str, count: int) -> None:
        """Advances the stream by `count` bytes to simulate capture loss."""
        self.sent[side] += count

    def send(self, side: str, payload: bytes, sizes: Iterable[int] | int = 1448) -> list[int]:
        """Sends the payload in segments of the given sizes (the last size repeats); returns the frame numbers."""
        pieces = split_payload(payload, sizes)
        return [self.segment(side, self.sent[side], piece) for piece in pieces]

    def request(self, payload: bytes, sizes: Iterable[int] | int = 1448) -> list[int]:
        return self.send(CLIENT, payload, sizes)

    def response(self, payload: bytes, sizes: Iterable[int] | int = 1448) -> list[int]:
        return self.send(SERVER, payload, sizes)

    def _frame(self, side: str, offset: int, flags: int, payload: bytes = b"", window: int = 65535) -> int:
        other = SERVER if side == CLIENT else CLIENT
        addresses = {CLIENT: self.client_address, SERVER: self.server_address}
        ports = {CLIENT: self.client_port, SERVER: self.server_port}
        source, target = (ipaddress.IPv4Address(addresses[name]).packed for name in (side, other))
        seq = (self.first_seq[side] + 1 + offset) % (1 << 32)
        ack = (self.first_seq[other] + 1 + self.sent[other]) % (1 << 32) if flags & ACK else 0
        options = self.syn_options.get(side, b"") if flags & SYN else b""
        words = 5 + len(options) // 4
        tcp = struct.pack(">HHIIBBHHH", ports[side], ports[other], seq, ack, words << 4, flags, window, 0, 0)
        tcp += options + payload
        pseudo = source + target + struct.pack(">BBH", 0, 6, len(tcp))
        tcp = tcp[:16] + struct.pack(">H", _checksum(pseudo + tcp)) + tcp[18:]
        ip = struct.pack(">BBHHHBBH4s4s", 0x45, 0, 20 + len(tcp), 0, 0, 64, 6, 0, source, target)
        ip = ip[:10] + struct.pack(">H", _checksum(ip)) + ip[12:]
        return self.capture.add(bytes(6) + b"\x02\0\0\0\0\x01" + b"\x08\0" + ip + tcp)


def split_payload(payload: bytes, sizes: Iterable[int] | int) -> list[bytes]:
    """Splits the payload into pieces of the given sizes; the last size repeats."""
    size_list: Sequence[int] = [sizes] if isinstance(sizes, int) else list(sizes)
    pieces, pos, index = [], 0, 0
    while pos < len(payload):
        size = size_list[min(index, len(size_list) - 1)]
        pieces.append(payload[pos : pos + size])
        pos, index = pos + size, index + 1
    return pieces
