# SPDX-License-Identifier: GPL-2.0-or-later
"""Connections that start with a PROXY protocol header are dissected normally."""

import ipaddress
import struct
from pathlib import Path

import pytest

from tests.common.dissection import dissect, warnings_and_errors
from tests.common.marks import PASSES
from tests.common.other_protocols import send_all
from tests.common.pcap_writer import Capture, Connection
from tests.common.tls import Conversation, encrypt_conversation
from tests.common.tshark import Tshark
from tests.stream.heuristics.kafka_conversation import KAFKA, KAFKA_HEADERS, headers

PORTS = pytest.mark.parametrize("port", [9092, 39077])
COALESCED = pytest.mark.parametrize("coalesced", [False, True], ids=["alone", "with the request"])
V1_HEADER = b"PROXY TCP4 192.0.2.1 192.0.2.2 40001 9092\r\n"


def v2_header(family: int, addresses: bytes, tlvs: bytes = b"", command: int = 1) -> bytes:
    body = addresses + tlvs
    return b"\r\n\r\n\0\r\nQUIT\n" + struct.pack(">BBH", 0x20 | command, family, len(body)) + body


def address_block(first: str, second: str, port: int) -> bytes:
    addresses = ipaddress.ip_address(first).packed + ipaddress.ip_address(second).packed
    return addresses + struct.pack(">HH", port, 9092)


# The headers use distinct endpoints because Wireshark 4.4 and later identifies conversations by them.
HEADERS = {
    "line": (V1_HEADER, V1_HEADER.decode().strip()),
    "line6": (b"PROXY TCP6 2001:db8::1 2001:db8::2 40001 9092\r\n", "PROXY TCP6 2001:db8::1 2001:db8::2 40001 9092"),
    "unknown": (b"PROXY UNKNOWN\r\n", "PROXY UNKNOWN"),
    "binary": (
        v2_header(0x11, address_block("192.0.2.1", "192.0.2.2", 40002)),
        "PROXY TCP4 192.0.2.1 192.0.2.2 40002 9092",
    ),
    "binary6": (
        v2_header(0x21, address_block("2001:db8::1", "2001:db8::2", 40002), b"\x04\0\1\0"),
        "PROXY TCP6 2001:db8::1 2001:db8::2 40002 9092",
    ),
    "local": (v2_header(0, b"", command=0), "PROXY UNKNOWN"),
}


@PASSES
@COALESCED
@PORTS
def test_before_the_first_request(
    tshark: Tshark, scratch: Path, port: int, coalesced: bool, passes: tuple[str, ...]
) -> None:
    pcap = Capture()
    frames = []
    for number, (header, _) in enumerate(HEADERS.values()):
        conversation: Conversation = (
            [(True, header + KAFKA[0][1]), *KAFKA[1:]] if coalesced else [(True, header), *KAFKA]
        )
        frames.append(send_all(Connection(pcap, client_port=50000 + number, server_port=port).open(), conversation))
    dissection = dissect(tshark, pcap, scratch, passes)
    assert headers(dissection) == KAFKA_HEADERS * len(HEADERS)
    assert [pdu.frame for pdu in dissection.pdus] == [
        n for connection_frames in frames for n in connection_frames[0 if coalesced else 1 :]
    ]
    assert dissection.malformed == []
    assert warnings_and_errors(dissection.kafka_experts) == []
    if coalesced or port == 9092:
        texts = [pdu.value("kafka.proxy_header") for pdu in dissection.items]
        assert [text for text in texts if text is not None] == [text for _, text in HEADERS.values()]


@PASSES
@PORTS
def test_after_another_proxied_connection(tshark: Tshark, scratch: Path, port: int, passes: tuple[str, ...]) -> None:
    """After a match, Wireshark's PROXY protocol heuristic is tried first."""
    pcap = Capture()
    send_all(Connection(pcap, client_port=50001, server_port=39078).open(), [(True, V1_HEADER)])
    send_all(Connection(pcap, server_port=port).open(), [(True, V1_HEADER + KAFKA[0][1]), *KAFKA[1:]])
    dissection = dissect(tshark, pcap, scratch, passes)
    assert headers(dissection) == KAFKA_HEADERS


@PASSES
@COALESCED
def test_before_tls(tshark: Tshark, scratch: Path, coalesced: bool, passes: tuple[str, ...]) -> None:
    key_log = scratch / "keys"
    conversation = encrypt_conversation(KAFKA, key_log)
    conversation = (
        [(True, V1_HEADER + conversation[0][1]), *conversation[1:]] if coalesced else [(True, V1_HEADER), *conversation]
    )
    pcap = Capture()
    frames = send_all(Connection(pcap).open(), conversation)
    dissection = dissect(tshark, pcap, scratch, [*passes, "-o", f"tls.keylog_file:{key_log}"])
    assert headers(dissection) == KAFKA_HEADERS
    assert all("tls" in dissection.protocols(frame) for frame in frames[0 if coalesced else 1 :])
