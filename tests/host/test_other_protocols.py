# SPDX-License-Identifier: GPL-2.0-or-later
"""The plugin wraps several of Wireshark's dissectors. Traffic without Kafka must look the same with and without it."""

import itertools
import random
import struct
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

import pytest

from tests.common.marks import PASSES, sweeps
from tests.common.messages import framed, metadata_request
from tests.common.other_protocols import CONVERSATIONS, add_connection, dns, send_all, thrift
from tests.common.pcap_writer import Capture, Connection
from tests.common.tls import Conversation, encrypt_conversation
from tests.common.tshark import Tshark

ICMP, IPIP, TCP, UDP, GRE, AH, ICMPV6, DESTINATION_OPTIONS = 1, 4, 6, 17, 47, 51, 58, 60
ETHERNET_SIZE = 14
ROUTERS = bytes([192, 0, 2, 1, 192, 0, 2, 2])
PORTS = {"postgresql": 5432, "smb": 445, "modbus": 502, "mysql": 3306, "mqtt": 1883, "ldap": 389, "dns": 53}

GET = b"GET /orders HTTP/1.1\r\nHost: shop\r\n\r\n"
JSON = b'Content-Type: application/json\r\nContent-Length: 9\r\n\r\n{"id": 7}'
OK = b"HTTP/1.1 200 OK\r\n" + JSON
HTTP: Conversation = [(True, b"POST /orders HTTP/1.1\r\n" + JSON), (False, OK), (True, GET * 2), (False, OK * 2)]
# An RSocket frame (REQUEST_N), on which LBMSRS is based.
RSOCKET = b"\0\0\x0a" + struct.pack(">IHI", 1, 8 << 10, 5)


def ethernet(packet: bytes) -> bytes:
    return bytes(12) + (b"\x86\xdd" if packet[0] >> 4 == 6 else b"\x08\0") + packet


def ipv4(protocol: int, payload: bytes, addresses: bytes = ROUTERS, fragment: int = 0) -> bytes:
    return struct.pack(">BBHHHBBH", 0x45, 0, 20 + len(payload), 0, fragment, 64, protocol, 0) + addresses + payload


def ipv6(protocol: int, payload: bytes, addresses: bytes = ROUTERS) -> bytes:
    prefix = b"\xfd" + bytes(11)
    header = struct.pack(">IHBB", 6 << 28, len(payload), protocol, 64)
    return header + prefix + addresses[:4] + prefix + addresses[4:] + payload


def udp(port: int, payload: bytes) -> bytes:
    return struct.pack(">4H", 50000, port, 8 + len(payload), 0) + payload


def to_ipv6(packet: bytes) -> bytes:
    return ipv6(packet[9], packet[20:], packet[12:20])


# Each turns an IPv4 packet into the IP packets that carry or quote it.
CARRIERS: list[Callable[[bytes], list[bytes]]] = [
    lambda p: [p],
    lambda p: [to_ipv6(p)],
    lambda p: [ipv6(DESTINATION_OPTIONS, bytes([p[9], 0, 1, 4, 0, 0, 0, 0]) + p[20:], p[12:20])],
    lambda p: [ipv4(AH, bytes([p[9], 4]) + bytes(22) + p[20:], p[12:20])],
    lambda p: [ipv4(p[9], p[20:36], p[12:20], fragment=0x2000), ipv4(p[9], p[36:], p[12:20], fragment=2)],
    lambda p: [ipv4(IPIP, p)],
    lambda p: [ipv4(GRE, b"\0\0\x08\0" + p)],
    lambda p: [ipv4(UDP, udp(4789, b"\x08" + bytes(7) + ethernet(p)))],  # VXLAN
    lambda p: [ipv4(UDP, udp(14789, b"\x08" + bytes(7) + ethernet(p)))],  # VXLAN that Wireshark does not decode
    lambda p: [ipv6(UDP, udp(6081, b"\0\0\x65\x58" + bytes(4) + ethernet(to_ipv6(p))))],  # Geneve
    lambda p: [p, ipv4(ICMP, b"\3\1" + bytes(6) + p[:28])],
    lambda p: [ipv4(ICMP, b"\3\3" + bytes(6) + p)],
    lambda p: [to_ipv6(p), ipv6(ICMPV6, b"\2\0\0\0\0\0\5\0" + to_ipv6(p))],
]


def packets_of(capture: Capture) -> list[bytes]:
    return [frame[ETHERNET_SIZE:] for _, frame in capture.frames]


def carried(alter: Callable[[bytes], bytes] = bytes) -> Iterator[bytes]:
    """Yields HTTP, DNS and a ping in every carrier. `alter` changes the inner packets."""
    for number, carry in enumerate(CARRIERS):
        capture = Capture()
        add_connection(capture, HTTP, 80, 51000 + number)
        for packet in *packets_of(capture), ipv4(UDP, udp(53, dns()[0][1][2:])), ipv4(ICMP, b"\x08" + bytes(23)):
            yield from carry(alter(packet))


def applications(key_log: Path) -> list[bytes]:
    capture = Capture()
    for number, (name, build) in enumerate(CONVERSATIONS.items()):
        add_connection(capture, build()[:8], PORTS.get(name, 39100 + number))
    send_all(Connection(capture, 50000, 39200, "127.0.0.1", "127.0.0.1").open(), [(True, RSOCKET)] * 2)
    connect = [(True, b"CONNECT shop:80 HTTP/1.1\r\n\r\n"), (False, b"HTTP/1.1 200 OK\r\n\r\n")]
    add_connection(capture, connect + HTTP, 3128)
    add_connection(capture, encrypt_conversation(HTTP, key_log), 443)
    add_connection(capture, encrypt_conversation(thrift(), key_log), 39201)
    add_connection(capture, encrypt_conversation(HTTP, key_log.with_suffix(".unused")), 39202)
    return packets_of(capture)


def add_to_length(packet: bytes, change: int = 20) -> bytes:
    at = 4 if packet[0] >> 4 == 6 else 2
    return (
        packet[:at] + struct.pack(">H", (struct.unpack_from(">H", packet, at)[0] + change) % 65536) + packet[at + 2 :]
    )


def mutate(rng: random.Random, packet: bytes) -> bytes:
    """Changes the IP length, removes the end or flips a bit. Most packets stay intact, to keep connections going."""
    at = rng.randrange(1, len(packet))
    flipped = packet[:at] + bytes([packet[at] ^ 1 << rng.randrange(8)]) + packet[at + 1 :]
    wrong_length = add_to_length(packet, rng.choice([-20, -1, 1, 20, 9000]))
    return rng.choice([wrong_length, packet[: max(at, 20)], flipped, *[packet] * 7])


def write(scratch: Path, packets: Iterable[bytes], snaplen: int = 65535) -> Path:
    capture = Capture(snaplen)
    for packet in packets:
        capture.add(ethernet(packet))
    return capture.write(scratch / "other.pcap")


def assert_unchanged(path: Path, *options: str) -> str:
    """Compares the columns and the trees, and returns them."""
    # Wireshark's own dissectors may leak memory or log a warning when a packet is malformed.
    environment = (("LSAN_OPTIONS", "detect_leaks=0"),)
    actual, expected = (
        Tshark(plugin, environment).read(path, ["-P", "-V", *options], check_stderr=False).text
        for plugin in (True, False)
    )
    for one, other in itertools.zip_longest(actual.split("\n\n"), expected.split("\n\n")):
        assert one == other
    return actual


@PASSES
def test_whole(scratch: Path, passes: tuple[str, ...]) -> None:
    path = write(scratch, [*carried(), *applications(scratch / "keys")])
    text = assert_unchanged(path, *passes, "-o", f"tls.keylog_file:{scratch / 'keys'}")
    for layers in "tcp:smpp", "tcp:dcerpc", "tls:http:json", "icmp:ip:tcp", "icmpv6:ipv6:tcp", "udp:vxlan", "udp:dns":
        assert layers in text


@PASSES
@pytest.mark.parametrize("seed", sweeps(range(12), quick=[0]))
def test_mutated(scratch: Path, passes: tuple[str, ...], seed: int) -> None:
    rng = random.Random(seed)
    packets = [*carried(lambda packet: mutate(rng, packet)), *applications(scratch / "keys")]
    path = write(scratch, [mutate(rng, packet) for packet in packets])
    assert_unchanged(path, *passes, "-o", f"tls.keylog_file:{scratch / 'keys'}")


@pytest.mark.parametrize("snaplen", sweeps([38, 42, 53, 54, 58, 70, 96, 128], quick=[70]))
def test_snapshot_length(scratch: Path, snaplen: int) -> None:
    assert_unchanged(write(scratch, [*carried(), *applications(scratch / "keys")], snaplen), "-2")


WITHOUT_TCP = '--disable-protocol tcp -o gui.column.format:"From","%uS","To","%uD"'
SETTINGS = [
    WITHOUT_TCP,
    "--disable-protocol udp --disable-protocol icmp --disable-protocol json",
    "-d ip.proto==6,udp -d ip.proto==17,tcp",
    "-o tcp.try_heuristic_first:TRUE -o udp.try_heuristic_first:TRUE",
    "-o tcp.desegment_tcp_streams:FALSE -o ip.defragment:FALSE",
    "-2 -R tcp.len>0",
    "-2 -Y _ws.expert",  # runs the detectors
]


@pytest.mark.parametrize("options", sweeps(SETTINGS, quick=[WITHOUT_TCP]))
def test_settings(scratch: Path, options: str) -> None:
    assert_unchanged(write(scratch, [*carried(), *carried(add_to_length)]), *options.split())


@PASSES
def test_resemblance_to_kafka(scratch: Path, passes: tuple[str, ...]) -> None:
    """A length prefix alone is no reason to keep a packet from another heuristic, even if that is mistaken."""
    capture = Capture()
    add_connection(capture, [(True, framed(struct.pack(">3I", 4, 0, 1) + b"\xfe" * 21))], 39100)
    send_all(Connection(capture, 50000, 39101, "127.0.0.1", "127.0.0.1").open(), [(True, bytes(3) + RSOCKET[3:])])
    records = [(True, b"hello"), (True, b"\0\0\0\x20"), (True, b"x" * 32)]
    add_connection(capture, encrypt_conversation(records, scratch / "keys"), 39102)
    assert_unchanged(capture.write(scratch / "other.pcap"), *passes, "-o", f"tls.keylog_file:{scratch / 'keys'}")


@PASSES
def test_length_is_restored_only_for_kafka(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    capture = Capture()
    request = metadata_request(1, ["t" * 30])
    Connection(capture, 50000).open().request(GET.ljust(len(request)))
    Connection(capture, 50001).response(bytes(len(request)))
    unknown_port = Connection(capture, 50002, 39100)
    for payload in b"x" * len(request), request:
        unknown_port.request(payload)
    path = write(scratch, [packet[:80] for packet in packets_of(capture)])

    def lengths(*options: str) -> list[int]:
        return [int(row["tcp.len"][0]) for row in tshark.fields(path, ["tcp.len"], [*passes, *options])[3:]]

    assert lengths() == [40, len(request), 40, len(request)]
    assert lengths("--disable-protocol", "kafka") == lengths("-o", "kafka.use_builtin:TRUE") == [40] * 4
