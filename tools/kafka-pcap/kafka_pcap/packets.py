# SPDX-License-Identifier: GPL-2.0-or-later
"""Parses the headers of a packet, from the link layer through any tunnels to TCP, and makes a copy that may be shared.

Checksums that cover the payload would confirm a guess about it, so they are cleared. So are unknown options.
"""

import ipaddress
import struct
from collections.abc import Callable
from typing import NamedTuple

FILLER = b"x"  # As in the plugin.
FIN, SYN, RST, ACK = 0x01, 0x02, 0x04, 0x10
MAX_LAYERS = 24
TCP_HEADER = struct.Struct("!2s2sI4xBB")
TCP_CHECKSUM = 16
# The valid sizes of MSS, window scale, SACK permitted, SACK and timestamps (RFC 9293, 7323 and 2018).
TCP_OPTIONS = {2: (4,), 3: (3,), 4: (2,), 5: (10, 18, 26, 34), 8: (10,)}
TIMESTAMPS_ONLY = b"\x01\x01\x08\x0a"
UDP, ICMPV6 = 17, 58
UDP_HEADER_SIZE = 8
DNS_PORT = 53
ICMP_ERRORS = {4: (3, 11), 16: (1, 2, 3)}  # By address size: unreachable, packet too big and time exceeded.

Endpoint = bytes  # An address, followed by a port.


class Segment(NamedTuple):
    source: Endpoint
    destination: Endpoint
    sequence: int
    flags: int
    header: int  # The offset of the TCP header in the frame.
    payload: bytes  # As far as it was captured.
    size: int  # Of the payload on the wire.


class DnsMessage(NamedTuple):
    payload: bytes  # As far as it was captured or quoted.
    size: int  # On the wire.
    is_from_server: bool


def port_of(endpoint: Endpoint) -> int:
    return int.from_bytes(endpoint[-2:])


def describe(endpoint: Endpoint) -> str:
    address = ipaddress.ip_address(endpoint[:-2])
    return f"{address}:{port_of(endpoint)}" if address.version == 4 else f"[{address}]:{port_of(endpoint)}"


def checksum(data: bytes | bytearray, total: int = 0) -> int:
    """Returns the Internet checksum (RFC 1071) of `data` and of further words whose sum is `total`."""
    return -(total + (int.from_bytes(data) % 0xFFFF << 8 * (len(data) & 1))) % 0xFFFF


def _clean_tcp_options(options: bytes) -> bytes:
    """Replaces all but the usual options with No-Operation. Others may hold signatures, cookies or keys."""
    clean, offset = bytearray(b"\x01" * len(options)), 0
    while offset + 1 < len(options) and (kind := options[offset]) != 0:
        size = 1 if kind == 1 else max(options[offset + 1], 2)
        if size in TCP_OPTIONS.get(kind, ()):
            clean[offset : offset + size] = options[offset : offset + size]
        offset += size
    return bytes(clean)


class Headers:
    """Parses one frame. Each layer's method copies its header, and returns the next layer's method or None.

    With `is_filtered`, a capture filter has selected the frame as TCP, DNS or ICMP. Then a first fragment or a
    suspicious header does not end the parsing, but a tunnel does, and `clean` must not be shared.
    """

    def __init__(self, link_type: int, frame: bytes, wire_size: int, is_filtered: bool = False) -> None:
        self.clean = b""  # The start of the frame that may be shared.
        self.segment: Segment | None = None
        self.quoted: Segment | None = None  # In an ICMP error. It has no payload, and its flags may be missing.
        self.dns: DnsMessage | None = None  # Over UDP. It may be in an ICMP error.
        self._frame = frame
        self._is_filtered = is_filtered
        self._end = wire_size if wire_size > len(frame) else len(frame)  # Of the innermost IP packet.
        self._source = self._destination = b""  # The addresses of that packet.
        self._is_quoted = False  # Inside an ICMP error.
        self._icmp: tuple[int, bytes] | None = None  # The offset of an ICMP header, and the addresses before it.
        layer, depth = LINK_TYPES.get(link_type), 0
        try:
            while layer is not None and depth < MAX_LAYERS:
                layer, depth = layer(self), depth + 1
        except (EOFError, IndexError):
            pass
        if self._icmp and self._end <= len(frame):
            self._set_icmp_checksum(*self._icmp)

    def replace_dns(self, message: bytes) -> None:
        """Appends a substitute for `dns.payload`, of the same size, to `clean`. IPv6 requires a UDP checksum."""
        header = self.clean[-UDP_HEADER_SIZE:]
        total = checksum(self._source + self._destination + header + message, UDP + int.from_bytes(header[4:6]))
        self.clean = self.clean[:-2] + (total or 0xFFFF).to_bytes(2) + message
        if self._icmp and self._end <= len(self._frame):
            self._set_icmp_checksum(*self._icmp)

    def _set_icmp_checksum(self, start: int, addresses: bytes) -> None:
        """Covers the filler that will follow the headers. Only ICMPv6 has a pseudo-header."""
        message = self.clean.ljust(self._end, FILLER)[start:]
        total = int.from_bytes(addresses) % 0xFFFF + ICMPV6 + len(message) if len(addresses) == 32 else 0
        value = checksum(message[:2] + message[4:], total)
        self.clean = self.clean[: start + 2] + value.to_bytes(2) + self.clean[start + 4 :]

    def _peek(self, size: int) -> bytes:
        start = len(self.clean)
        header = self._frame[start : start + size]
        if len(header) < size or start + size > self._end:
            raise EOFError
        return header

    def _keep(self, size: int) -> bytes:
        self.clean += (header := self._peek(size))
        return header

    def _clear(self, size: int) -> None:
        self.clean += bytes(len(self._peek(size)))

    def ethernet(self) -> "Layer":
        return ETHER_TYPES.get(self._keep(14)[12:])

    def vlan(self) -> "Layer":
        return ETHER_TYPES.get(self._keep(4)[2:])

    def cooked(self) -> "Layer":
        return ETHER_TYPES.get(self._keep_cooked(16, 6, 5)[14:])

    def cooked2(self) -> "Layer":
        return ETHER_TYPES.get(self._keep_cooked(20, 12, 11)[:2])

    def _keep_cooked(self, size: int, address: int, address_size: int) -> bytes:
        """What follows a short address can be left over from another packet."""
        header = self._peek(size)
        end = address + 8
        used = address + header[address_size]
        self.clean += header[:used].ljust(end, b"\0") + header[end:] if used < end else header
        return header

    def loopback(self) -> "Layer":
        self._keep(4)
        return Headers.ip

    def mpls(self) -> "Layer":
        return Headers.ip if self._keep(4)[2] & 1 else Headers.mpls

    def pppoe(self) -> "Layer":
        return Headers.ip if self._keep(8)[6:] in (b"\0\x21", b"\0\x57") else None

    def ip(self) -> "Layer":
        return {4: Headers.ipv4, 6: Headers.ipv6}.get(self._peek(1)[0] >> 4)

    def _limit(self, start: int, size: int) -> None:
        if size and start + size < self._end and not self._is_quoted:  # With segmentation offload, the size can be 0.
            self._end = start + size

    def ipv4(self) -> "Layer":
        start, header = len(self.clean), self._peek(20)
        if header[0] != 0x45:
            size = (header[0] & 15) * 4
            # A corrupt header length would put the TCP header into the payload.
            if header[0] >> 4 != 4 or size < 20 or (checksum(self._peek(size)) != 0 and not self._is_filtered):
                return None
            header = (header[:10] + bytes(2) + header[12:]).ljust(size, b"\x01")
            header = header[:10] + checksum(header).to_bytes(2) + header[12:]
        self.clean += header
        self._source, self._destination = header[12:16], header[16:20]
        self._limit(start, header[2] << 8 | header[3])
        if self._is_filtered:
            return None if header[6] & 0x1F or header[7] else FILTERED_PROTOCOLS.get(header[9])
        is_fragment = header[6] & 0x3F or header[7]
        return None if is_fragment else PROTOCOLS.get(header[9])

    def ipv6(self) -> "Layer":
        if self._peek(1)[0] >> 4 != 6:
            return None
        header = self._keep(40)
        self._source, self._destination = header[8:24], header[24:]
        self._limit(len(self.clean), header[4] << 8 | header[5])
        return (FILTERED_PROTOCOLS if self._is_filtered else PROTOCOLS).get(header[6])

    def ipv6_options(self) -> "Layer":
        protocol, size = self._keep(2)
        self._clear(size * 8 + 6)
        return PROTOCOLS.get(protocol)

    def gre(self) -> "Layer":
        """RFC 2784 and 2890, and Cisco's ERSPAN for port mirrors."""
        flags, version, *_ = header = self._peek(4)
        if flags & 0x4F or version:
            return None
        self._keep(4)
        self._clear(4 if flags & 0x80 else 0)
        self._keep(4 * (flags & 0x30).bit_count())  # The key and the sequence number.
        if header[2:] == b"\x88\xbe":
            self._keep(8 if flags & 0x10 else 0)
            return Headers.ethernet
        if header[2:] == b"\x22\xeb":
            self._clear(8 if self._keep(12)[11] & 1 else 0)
            return Headers.ethernet
        return ETHER_TYPES.get(header[2:])

    def udp(self) -> "Layer":
        source, destination, size = struct.unpack("!HHH", self._keep(6))
        self._clear(2)
        if DNS_PORT not in (source, destination):
            return None if self._is_filtered else UDP_PORTS.get(destination)
        start, size = len(self.clean), max(size - UDP_HEADER_SIZE, 0)
        self.dns = DnsMessage(self._frame[start : min(start + size, self._end)], size, source == DNS_PORT)
        return None

    def vxlan(self) -> "Layer":
        if self._peek(1)[0] & 0x7F != 0x08:
            return None
        self._keep(8)
        return Headers.ethernet

    def geneve(self) -> "Layer":
        header = self._peek(8)
        if header[0] >> 6 or header[2:4] not in ETHER_TYPES:
            return None
        self._keep(8)
        self._clear(header[0] * 4)
        return ETHER_TYPES[header[2:4]]

    def icmp(self) -> "Layer":
        kind = self._keep(2)[0]
        self._clear(2)
        if self._is_quoted or kind not in ICMP_ERRORS[len(self._source)]:
            return None
        self._keep(4)  # It has the MTU.
        self._icmp, self._is_quoted = (len(self.clean) - 8, self._source + self._destination), True
        return Headers.ip

    def tcp(self) -> "Layer":
        start = len(self.clean)
        is_partial = self._is_quoted and start + 20 > min(self._end, len(self._frame))
        if is_partial:
            self._keep(8)  # A quote has at least the ports and the sequence number (RFC 792).
        header = self._frame[start : self._end].ljust(20, b"\0") if is_partial else self._peek(20)
        source, destination, sequence, offset, flags = TCP_HEADER.unpack_from(header)
        size = (offset >> 4) * 4
        if not (is_partial or self._is_filtered):
            if size < 20 or offset & 0x0E or (start + size > self._end and not self._is_quoted):
                return None
            options = self._frame[start + 20 : min(start + size, self._end)]
            if options and (size != 32 or not options.startswith(TIMESTAMPS_ONLY)):
                options = _clean_tcp_options(options)
            self.clean += header[:TCP_CHECKSUM] + b"\0\0" + header[TCP_CHECKSUM + 2 :] + options
        source, destination = self._source + source, self._destination + destination
        if self._is_quoted:
            self.quoted = Segment(source, destination, sequence, flags, start, b"", 0)
        else:
            payload = self._frame[start + size : self._end]
            self.segment = Segment(source, destination, sequence, flags, start, payload, self._end - start - size)
        return None


Layer = Callable[[Headers], "Layer"] | None
LINK_TYPES: dict[int, Layer] = {1: Headers.ethernet, 113: Headers.cooked, 276: Headers.cooked2}
LINK_TYPES |= dict.fromkeys((0, 108), Headers.loopback) | dict.fromkeys((12, 14, 101, 228, 229), Headers.ip)
ETHER_TYPES = {
    b"\x08\x00": Headers.ipv4,
    b"\x86\xdd": Headers.ipv6,
    b"\x81\x00": Headers.vlan,
    b"\x88\xa8": Headers.vlan,
    b"\x88\x47": Headers.mpls,
    b"\x88\x64": Headers.pppoe,
    b"\x65\x58": Headers.ethernet,
}
FILTERED_PROTOCOLS = {1: Headers.icmp, 6: Headers.tcp, UDP: Headers.udp, ICMPV6: Headers.icmp}
PROTOCOLS = FILTERED_PROTOCOLS | {
    0: Headers.ipv6_options,
    4: Headers.ip,
    41: Headers.ip,
    47: Headers.gre,
    60: Headers.ipv6_options,
}
UDP_PORTS = {4789: Headers.vxlan, 8472: Headers.vxlan, 6081: Headers.geneve}
