# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads a capture into memory, and writes a new pcapng file that has nothing but its redacted packets."""

import struct
from collections.abc import Callable, Iterator
from io import BufferedIOBase
from pathlib import Path
from typing import BinaryIO

from kafka_pcap import captures
from kafka_pcap.captures import (
    INTERFACE,
    OLD_PACKET,
    PACKET,
    PACKET_COST,
    SECRETS,
    SECTION,
    SIMPLE_PACKET,
    TIME_RESOLUTION,
    TLS_KEY_LOG,
    pcapng_block,
)
from kafka_pcap.console import Error
from kafka_pcap.packets import FILLER, LINK_TYPES, TCP_CHECKSUM, Headers, checksum
from kafka_pcap.redact.lookups import Lookups
from kafka_pcap.redact.streams import Connections, Stream

COMMENT, DESCRIPTION, FCS_LENGTH, TIME_OFFSET = 1, 3, 13, 14  # Option codes.
MARK = b"Redacted by kafka-pcap"  # The plugin recognizes this description of an interface.
NOTICE = MARK + b": record contents, credentials and everything that was not understood have been overwritten."
PROGRESS_STEP = 4096  # Packets.
PROGRESS_BYTES = 4 << 20
PACKET_HEADER = struct.Struct("<IIIIIII")

# The interface, the timestamp's high and low half, and the size on the wire.
Stamp = tuple[int, int, int, int]
# A stream, an offset and size in it, the offset of the TCP header, and the sum of the pseudo-header or None if the
# packet is truncated.
Payload = tuple[Stream, int, int, int, int | None]


class Capture:
    """The packets of a file. The original payloads are only in the streams of `connections`, and in `_dns`."""

    def __init__(self) -> None:
        self.connections = Connections()
        self.key_log = bytearray()  # The embedded TLS keys.
        self.is_truncated = False
        self.other_packets = 0  # Those without a TCP segment or a DNS message.
        self.other_bytes = 0  # What was overwritten in those.
        self.removed_blocks = 0
        self._link_types: list[int] = []
        self._interfaces: list[bytes] = []  # Their blocks for the output.
        self._packets: list[tuple[Stamp, bytes, int, Payload | None]] = []  # With the clean headers and captured size.
        self._dns: list[tuple[int, bytes]] = []  # The index and the original frame of each DNS message.

    def __len__(self) -> int:
        return len(self._packets)

    def _add_interface(self, link_type: int, snapshot_length: int, *options: tuple[int, bytes]) -> None:
        self._link_types.append(link_type)
        body = struct.pack("<HHI", link_type, 0, snapshot_length)
        self._interfaces.append(pcapng_block(INTERFACE, body, (DESCRIPTION, MARK), *options))

    def _read_pcap(self, file: BufferedIOBase, order: str, unit: float) -> Iterator[tuple[Stamp, bytes]]:
        snapshot_length, link_type = struct.unpack(order + "12xII", file.read(20))
        digits = 6 if unit == 1e-6 else 9
        self._add_interface(link_type & 0xFFFF, snapshot_length, (TIME_RESOLUTION, bytes([digits])))
        for seconds, fraction, record in captures.pcap_records(file, order):
            high, low = divmod(seconds * 10**digits + fraction, 1 << 32)
            yield (0, high, low, struct.unpack_from(order + "I", record, 12)[0]), record[16:]

    def _read_interface(self, block: bytes, order: str) -> None:
        link_type, snapshot_length = struct.unpack_from(order + "H2xI", block, 8)
        sizes = {TIME_RESOLUTION: 1, FCS_LENGTH: 1, TIME_OFFSET: 8}
        options = [
            (code, value if order == "<" else value[::-1])
            for code, value in captures.options(block, 16, order)
            if sizes.get(code) == len(value)
        ]
        self._add_interface(link_type, snapshot_length, *options)

    def _read_pcapng(self, file: BufferedIOBase) -> Iterator[tuple[Stamp | None, bytes]]:
        """Yields the packets, and the other blocks without a stamp."""
        first = 0  # The index of the section's first interface.
        for order, kind, block in captures.pcapng_blocks(file):
            if kind in (PACKET, OLD_PACKET):
                layout = "IIIII" if kind == PACKET else "H2xIIII"
                interface, high, low, captured, size = struct.unpack_from(order + layout, block, 8)
                if captured > len(block) - 32:
                    raise ValueError("invalid packet header")
                yield (first + interface, high, low, size), block[28 : 28 + captured]
            elif kind == SIMPLE_PACKET:
                (size,) = struct.unpack_from(order + "I", block, 8)
                yield (first, 0, 0, size), block[12:-4][:size]
            elif kind == SECTION:
                first = len(self._interfaces)
            elif kind == INTERFACE:
                self._read_interface(block, order)
            else:
                self.removed_blocks += 1
                if kind == SECRETS and struct.unpack_from(order + "I", block, 8)[0] == TLS_KEY_LOG:
                    self.key_log += block[16:-4].rstrip(b"\0") + b"\n"
            if kind not in (PACKET, OLD_PACKET, SIMPLE_PACKET):
                yield None, block

    def _add_packet(self, stamp: Stamp, frame: bytes) -> None:
        if stamp[0] >= len(self._link_types):
            raise ValueError("invalid packet header")
        headers = Headers(self._link_types[stamp[0]], frame, stamp[3])
        segment, payload = headers.segment, None
        if headers.dns:
            self._dns.append((len(self._packets), frame))
        elif segment is None:
            self.other_bytes += len(frame) - len(headers.clean)
            self.other_packets += 1
        else:
            captured = len(segment.payload)
            tcp_size = len(headers.clean) - segment.header + segment.size
            addresses = int.from_bytes(segment.source[:-2] + segment.destination[:-2]) % 0xFFFF
            total = addresses + 6 + tcp_size if captured == segment.size else None
            payload = (*self.connections.add(segment, len(self._packets)), captured, segment.header, total)
        self._packets.append((stamp, headers.clean, len(frame), payload))

    def read(self, path: Path, on_progress: Callable[[int, int], None]) -> None:
        """Reports the decompressed bytes and the blocks so far. Raises Error if the file is corrupt, not truncated."""
        with captures.open_capture(path) as file:
            try:
                magic = file.read(4)
                if magic != captures.PCAPNG and magic not in captures.PCAP:
                    hint = captures.explain_damage(magic + file.read(captures.SAMPLE_SIZE))
                    raise Error(
                        f"{path} is neither pcap nor pcapng; {hint or 'editcap converts other packet captures'}"
                    )
                pcap = captures.PCAP.get(magic)
                blocks = self._read_pcap(file, *pcap) if pcap else self._read_pcapng(file)
                unreported = 0
                for count, (stamp, frame) in enumerate(blocks, 1):
                    if stamp is not None:
                        self._add_packet(stamp, frame)
                    if (unreported := unreported + len(frame) + PACKET_COST) > PROGRESS_BYTES:
                        on_progress(file.tell(), count)
                        unreported = 0
            except (EOFError, struct.error) as error:
                # An invalid length looks the same, if it reaches past the end of the file.
                self.is_truncated = True
                if not self._interfaces:
                    raise Error(f"{path} is truncated before its first packet") from error
            except captures.READ_ERRORS as error:
                raise Error(f"{path} is corrupt after frame {len(self)} ({error})") from error
        if self._link_types and not LINK_TYPES.keys() & self._link_types:
            raise Error(f"the link type of {path} ({self._link_types[0]}) is not supported")

    def redact_dns(self, lookups: Lookups) -> None:
        """Adds the redacted DNS messages to the clean headers of their packets."""
        for index, frame in self._dns:
            stamp = self._packets[index][0]
            headers = Headers(self._link_types[stamp[0]], frame, stamp[3])
            assert headers.dns
            headers.replace_dns(lookups.redact(headers.dns))
            self._packets[index] = stamp, headers.clean, len(frame), None
        self._dns.clear()

    def write(self, file: BinaryIO, key_log: bytes, on_progress: Callable[[int], object]) -> None:
        """Writes the packets with the redacted copies of their streams. Reports the number of further packets."""
        file.write(pcapng_block(SECTION, captures.SECTION_BODY, (COMMENT, NOTICE)))
        file.writelines(self._interfaces)
        for start in range(0, len(lines := key_log.splitlines(keepends=True)), PROGRESS_STEP):
            keys = b"".join(lines[start : start + PROGRESS_STEP])
            file.write(pcapng_block(SECRETS, struct.pack("<II", TLS_KEY_LOG, len(keys)) + keys))
        for number, ((interface, high, low, size), headers, captured, payload) in enumerate(self._packets, 1):
            frame = bytearray(headers)
            if payload is not None:
                stream, offset, length, tcp, total = payload
                if length:
                    frame += stream.redacted(offset, length)
                if total is not None:
                    frame[tcp + TCP_CHECKSUM : tcp + TCP_CHECKSUM + 2] = checksum(frame[tcp:], total).to_bytes(2)
            total_size = 32 + captured + -captured % 4
            file.write(PACKET_HEADER.pack(PACKET, total_size, interface, high, low, captured, size))
            file.write(frame.ljust(captured, FILLER if payload is None else b"\0"))
            file.write(bytes(-captured % 4) + total_size.to_bytes(4, "little"))
            if number % PROGRESS_STEP == 0:
                on_progress(PROGRESS_STEP)
