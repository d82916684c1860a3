# SPDX-License-Identifier: GPL-2.0-or-later
"""Simulates a capture on a host that translates addresses, where each TCP segment appears on two legs."""

import struct
from collections.abc import Iterable
from pathlib import Path

from tests.common.pcap_reader import frames
from tests.common.pcap_writer import ACK, SYN, Capture
from tests.common.traffic import Client, Topic, Traffic

IP = 14


def add_broker_leg(packets: Iterable[tuple[int, bytes]], client: bool = True, broker: bool = False) -> Capture:
    """
    Treats Ethernet frames with their times as the clients' leg, and adds a copy of each TCP segment over IPv4.

    In the copy, the address and port of the `client`, the `broker` or both are translated. A request precedes its copy,
    and a response follows it. Without a SYN, the lower port is the broker's.
    """
    capture = Capture()
    clients: dict[frozenset[bytes], bytes] = {}
    for time, data in packets:
        tcp = IP + (data[IP] & 15) * 4
        if data[12:14] != b"\x08\0" or data[IP + 9] != 6:
            capture.frames.append((time, data))
            continue
        addresses = slice(IP + 12, IP + 16), slice(IP + 16, IP + 20)
        ports = slice(tcp, tcp + 2), slice(tcp + 2, tcp + 4)
        ends = [data[port] + data[address] for port, address in zip(ports, addresses, strict=True)]
        is_syn = data[tcp + 13] & (SYN | ACK) == SYN
        is_request = ends[0] == clients.setdefault(frozenset(ends), ends[0] if is_syn else max(ends))
        copy = bytearray(data)
        for side in 0, 1:
            if client if (side == 0) == is_request else broker:
                copy[addresses[side].start] ^= 10 ^ 172
                copy[ports[side]] = struct.pack(">H", int.from_bytes(data[ports[side]]) ^ 0x200)
        capture.frames += [(time, data), (time, bytes(copy))][:: 1 if is_request else -1]
    return capture


def read_packets(path: Path) -> list[tuple[int, bytes]]:
    """Returns the frames of a capture with their times. The length of a truncated frame is lost."""
    return [(frame.time_ns, frame.data) for frame in frames(path)]


def tunneled_writes(*ports: int) -> Traffic:
    """For each UDP port in turn, a new connection in a VXLAN tunnel writes one record to a topic of its own."""
    traffic = Traffic()
    for number, port in enumerate(ports):
        start = len(traffic.frames)
        Client(traffic, topic=Topic(f"topic-{number}")).produce(traffic.batch(), 0, delay=5)
        for index, (time, data) in enumerate(traffic.frames[start:], start):
            udp = struct.pack(">4H2I", 40000, port, 16 + len(data), 0, 8 << 24, 1 << 8) + data
            ip = struct.pack(">BxH4xBBxx8B", 0x45, 20 + len(udp), 64, 17, 192, 168, 0, 1, 192, 168, 0, 2)
            traffic.frames[index] = time, data[:IP] + ip + udp
    return traffic
