# SPDX-License-Identifier: GPL-2.0-or-later
"""Parses PDML without altering string values. Wireshark's PDML is not strictly valid XML."""

import re
from pathlib import Path

from tests.common.tshark import Item, Tshark, parse_pdml
from tests.wire.conformance.values import XML_SUBSTITUTES


def _as_xml(document: bytes) -> bytes:
    """Escapes attribute whitespace, which an XML parser would normalize, and replaces characters that XML forbids."""

    def escape(match: re.Match[bytes]) -> bytes:
        return match.group().replace(b"\t", b"&#9;").replace(b"\n", b"&#10;").replace(b"\r", b"&#13;")

    document = re.sub(rb'"[^"]*"', escape, document)
    for character, substitute in XML_SUBSTITUTES.items():
        document = document.replace(character.encode(), substitute.encode())
    return document


def kafka_items(tshark: Tshark, capture: Path) -> list[tuple[int, Item]]:
    """Returns (frame number, item) for each Kafka protocol item, using two-pass dissection."""
    options = ["-2", "-T", "pdml", "-Y", "kafka", "-J", "kafka", "-o", "kafka.show_passwords:TRUE"]
    document = tshark.read(capture, options).stdout
    # Hidden short names repeat other fields; test_short_names.py covers them.
    document = re.sub(rb'<field name="kafka\.(?:topic|group|partition)" [^>]*hide="yes"[^>]*/>', b"", document)
    return [
        (packet.number, proto)
        for packet in parse_pdml(_as_xml(document))
        for proto in packet.protos
        if proto.name == "kafka"
    ]
