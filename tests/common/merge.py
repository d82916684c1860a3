# SPDX-License-Identifier: GPL-2.0-or-later
"""
Merges captures into one file, because starting tshark takes longer than reading a typical capture.

Each capture is moved to its own subnet to keep connections distinct. File-wide plugin state that is keyed by Kafka
names or IDs, such as the topic ID map, is still shared. Tests that depend on it must read captures individually.
"""

import bisect
import struct
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from tests.common.manifest import SampleCapture
from tests.common.pcap_reader import frames

IPV4, IPV6 = b"\x08\x00", b"\x86\xdd"
ETHERNET_HEADER = 14


def remap_addresses(data: bytes, network: int, hosts: dict[bytes, int]) -> bytes:
    """
    Rewrites the IP addresses of an Ethernet frame into subnet number `network` (0 to 65535).

    `hosts` accumulates the address mapping: pass the same, initially empty dict for all frames of a capture. Checksums
    are not updated, because Wireshark does not verify IP or TCP checksums by default.
    """
    kind, remapped = data[12:14], bytearray(data)
    if kind not in (IPV4, IPV6):
        return data
    size, first = (4, ETHERNET_HEADER + 12) if kind == IPV4 else (16, ETHERNET_HEADER + 8)
    for pos in (first, first + size):
        host = hosts.setdefault(data[pos : pos + size], len(hosts) + 1)
        prefix = b"\x0a" if kind == IPV4 else b"\xfd" + bytes(12)
        remapped[pos : pos + size] = prefix + network.to_bytes(2, "big") + bytes([host])
    return bytes(remapped)


@dataclass(frozen=True)
class MergedCapture:
    path: Path
    captures: Sequence[SampleCapture]
    starts: Sequence[int]  # number of frames preceding each capture
    frames: int
    options: Sequence[str]

    def origin(self, frame: int) -> tuple[SampleCapture, int]:
        """Maps a merged frame number to (source capture, original frame number)."""
        index = bisect.bisect_left(self.starts, frame) - 1
        return self.captures[index], frame - self.starts[index]


def merge_captures(path: Path, captures: Sequence[SampleCapture]) -> MergedCapture:
    """Concatenates the captures into `path`. The result's options decode all of their ports as Kafka."""
    parts = [struct.pack("<IHHiIII", 0xA1B23C4D, 2, 4, 0, 0, 262144, 1)]
    starts, count = [], 0
    for network, capture in enumerate(captures):
        starts.append(count)
        hosts: dict[bytes, int] = {}
        for frame in frames(capture.path):
            seconds, nanoseconds = divmod(frame.time_ns, 10**9)
            parts.append(struct.pack("<IIII", seconds, nanoseconds, len(frame.data), frame.wire_length))
            parts.append(remap_addresses(frame.data, network, hosts))
            count += 1
    path.write_bytes(b"".join(parts))
    path.chmod(0o644)
    return MergedCapture(path, captures, starts, count, _options(captures))


def _options(captures: Sequence[SampleCapture]) -> list[str]:
    ports = sorted({port for capture in captures if not capture.tls for port in capture.ports})
    pairs = {("-o", "kafka.tcp.ports:" + ",".join(map(str, ports))): None} if ports else {}
    for capture in captures:
        if capture.tls:
            pairs |= dict.fromkeys(zip(capture.options[::2], capture.options[1::2], strict=True))
    return [word for pair in pairs for word in pair]
