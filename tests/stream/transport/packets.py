# SPDX-License-Identifier: GPL-2.0-or-later
"""Writes TCP segments to a pcapng file that has one interface per link type."""

from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from struct import pack

FIN, SYN, RST, PSH, ACK, URG = 1, 2, 4, 8, 16, 32
MAC_ADDRESSES = bytes.fromhex("020000000002020000000001")
UNLIMITED = 262144

Address = tuple[int, int]  # host, port


@dataclass(frozen=True, slots=True)
class Segment:
    time_ns: int
    connection: int
    is_client: bool
    offset: int  # stream offset; -1 for the SYN
    data: bytes
    flags: int = PSH | ACK
    acknowledged: int = 0  # bytes received from the peer
    window: int = 65535
    urgent: int = 0

    @property
    def end(self) -> int:
        return self.offset + len(self.data)


def checksum(data: bytes) -> int:
    """Returns the Internet checksum. The ones' complement sum of 16-bit words is the remainder modulo 0xFFFF."""
    total = int.from_bytes(data + b"\0" * (len(data) & 1), "big") % 0xFFFF
    return ~total & 0xFFFF


def ip4(source: bytes, destination: bytes, protocol: int, data: bytes, fragment: int = 0, ip_id: int = 0) -> bytes:
    header = pack(
        ">BBHHHBBH4s4s", 0x45, 0, len(data) + 20, ip_id & 0xFFFF, fragment, 64, protocol, 0, source, destination
    )
    return header[:10] + pack(">H", checksum(header)) + header[12:] + data


def ip6(source: bytes, destination: bytes, protocol: int, data: bytes) -> bytes:
    prefix = b"\xfd" + bytes(11)
    return pack(">IHBB", 6 << 28, len(data), protocol, 64) + prefix + source + prefix + destination + data


def ethertype(packet: bytes) -> bytes:
    return b"\x08\0" if packet[0] >> 4 == 4 else b"\x86\xdd"


def ethernet(packet: bytes) -> bytes:
    return MAC_ADDRESSES + ethertype(packet) + packet


def tunnel(protocol: int, data: bytes) -> bytes:
    return ethernet(ip4(bytes((172, 16, 0, 1)), bytes((172, 16, 0, 2)), protocol, data))


def udp(port: int, data: bytes) -> bytes:
    return tunnel(17, pack(">HHHH", 50000, port, len(data) + 8, 0) + data)


def pppoe(packet: bytes) -> bytes:
    protocol = b"\0\x21" if packet[0] >> 4 == 4 else b"\0\x57"
    return MAC_ADDRESSES + b"\x88\x64\x11\0\0\x01" + pack(">H", len(packet) + 2) + protocol + packet


# Name -> (pcapng link type, function that wraps an IP packet in a frame).
LINKS: dict[str, tuple[int, Callable[[bytes], bytes]]] = {
    "Ethernet": (1, ethernet),
    "VLAN": (1, lambda p: MAC_ADDRESSES + b"\x81\0\0\x64" + ethertype(p) + p),
    "QinQ": (1, lambda p: MAC_ADDRESSES + b"\x88\xa8\0\x64\x81\0\0\x65" + ethertype(p) + p),
    "MPLS": (1, lambda p: MAC_ADDRESSES + b"\x88\x47\0\x01\x01\x40" + p),
    "PPPoE": (1, pppoe),
    "Linux cooked": (113, lambda p: pack(">HHH8s", 0, 1, 6, MAC_ADDRESSES[6:]) + ethertype(p) + p),
    "Linux cooked 2": (276, lambda p: ethertype(p) + pack(">HIHBB8s", 0, 3, 1, 0, 6, MAC_ADDRESSES[6:]) + p),
    "BSD loopback": (0, lambda p: pack("<I", 2 if p[0] >> 4 == 4 else 30) + p),
    "OpenBSD loopback": (108, lambda p: pack(">I", 2 if p[0] >> 4 == 4 else 24) + p),
    "raw IP": (101, lambda p: p),
    "GRE": (1, lambda p: tunnel(47, b"\0\0" + ethertype(p) + p)),
    "IP in IP": (1, lambda p: tunnel(4, p)),
    "VXLAN": (1, lambda p: udp(4789, b"\x08\0\0\0\0\0\x2a\0" + ethernet(p))),
    "Geneve": (1, lambda p: udp(6081, b"\0\0\x65\x58\0\0\x2a\0" + ethernet(p))),
}
INTERFACES = sorted({link for link, _ in LINKS.values()})


@dataclass(frozen=True)
class Encapsulation:
    """Settings for turning TCP segments into captured frames."""

    link: str = "Ethernet"
    ipv6: bool = False
    fragment: int = 0  # IP fragment size in bytes, a multiple of 8; 0 disables fragmentation
    snaplen: int = UNLIMITED
    duplicate: bool = False
    initial_seq: Callable[[int, bool], int] = lambda connection, is_client: 1000 if is_client else 7000
    handshake_options: bytes = b""
    options: bytes = b""  # TCP options for segments without SYN
    wrong_checksum: bool = False
    no_length: bool = False  # zero the IP length field, as with TCP segmentation offload

    def frames(self, segment: Segment, endpoints: tuple[Address, Address], network: int, ip_id: int) -> list[bytes]:
        """Returns the frames that carry `segment`. `endpoints` is (client, server), in the subnet 10.`network`/16."""
        source, destination = endpoints if segment.is_client else endpoints[::-1]
        seq = self.initial_seq(segment.connection, segment.is_client) + 1 + segment.offset
        ack = self.initial_seq(segment.connection, not segment.is_client) + 1 + segment.acknowledged
        options = self.handshake_options if segment.flags & SYN else self.options
        tcp = pack(
            ">HHIIBBHHH",
            source[1],
            destination[1],
            seq & 0xFFFFFFFF,
            ack & 0xFFFFFFFF if segment.flags & ACK else 0,
            (20 + len(options)) // 4 << 4,
            segment.flags,
            segment.window,
            0xBAD if self.wrong_checksum else 0,
            segment.urgent,
        )
        tcp += options + segment.data
        hosts = [bytes((10, network)) + host.to_bytes(2, "big") for host, _ in (source, destination)]
        if not self.wrong_checksum:
            tcp = tcp[:16] + pack(">H", checksum(b"".join(hosts) + pack(">HH", 6, len(tcp) & 0xFFFF) + tcp)) + tcp[18:]
        _, frame = LINKS[self.link]
        if self.ipv6:
            packets = [ip6(*hosts, 6, tcp)]
        elif self.fragment and len(tcp) > self.fragment:
            starts = range(0, len(tcp), self.fragment)
            fragment_flags = [0x2000 if position + self.fragment < len(tcp) else 0 for position in starts]
            packets = [
                ip4(*hosts, 6, tcp[position : position + self.fragment], flags | position // 8, ip_id)
                for position, flags in zip(starts, fragment_flags, strict=True)
            ]
        else:
            packets = [ip4(*hosts, 6, tcp)]
        if self.no_length:
            position = 4 if self.ipv6 else 2
            packets = [packet[:position] + b"\0\0" + packet[position + 2 :] for packet in packets]
        return [frame(packet) for packet in packets for _ in range(2 if self.duplicate else 1)]


@dataclass
class Pcapng:
    blocks: list[bytes] = field(default_factory=list)
    packet_count: int = 0

    def block(self, block_type: int, body: bytes) -> None:
        body += b"\0" * (-len(body) % 4)
        size = pack("<I", len(body) + 12)
        self.blocks.append(pack("<I", block_type) + size + body + size)

    def add(self, time_ns: int, link: str, frame: bytes, snaplen: int = UNLIMITED) -> int:
        """Adds a frame and returns its frame number."""
        captured = frame[:snaplen]
        interface = INTERFACES.index(LINKS[link][0])
        header = pack("<IIIII", interface, time_ns >> 32, time_ns & 0xFFFFFFFF, len(captured), len(frame))
        self.block(6, header + captured)
        self.packet_count += 1
        return self.packet_count

    def write(self, path: Path, secrets: bytes = b"") -> None:
        """Writes the file, embedding `secrets` as a TLS key log."""
        frames, self.blocks = self.blocks, []
        self.block(0x0A0D0D0A, pack("<IHHq", 0x1A2B3C4D, 1, 0, -1))
        for link in INTERFACES:
            self.block(1, pack("<HHI", link, 0, 0) + pack("<HHB3xI", 9, 1, 9, 0))
        if secrets:
            self.block(10, pack("<II", 0x544C534B, len(secrets)) + secrets)
        path.write_bytes(b"".join([*self.blocks, *frames]))
        path.chmod(0o644)
