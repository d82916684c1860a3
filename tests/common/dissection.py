# SPDX-License-Identifier: GPL-2.0-or-later
"""Dissects synthetic captures with tshark."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from tests.common.pcap_writer import Capture
from tests.common.pdus import PROTOCOLS, DissectedPdu, pdus
from tests.common.tshark import Expert, Packet, Tshark, experts


@dataclass
class Dissection:
    """tshark's dissection of a capture, computed on first use."""

    tshark: Tshark
    path: Path
    options: Sequence[str] = ()

    @cached_property
    def packets(self) -> list[Packet]:
        return list(self.tshark.pdml(self.path, [*self.options, "-J", f"{PROTOCOLS} tcp http tls data smpp dcerpc"]))

    @cached_property
    def items(self) -> list[DissectedPdu]:
        """All "kafka" protocol items, including continuation data."""
        return [pdu for packet in self.packets for pdu in pdus(packet)]

    @property
    def pdus(self) -> list[DissectedPdu]:
        return [pdu for pdu in self.items if pdu.is_message]

    @property
    def headers(self) -> list[tuple[int, str | None, int | None, int | None]]:
        """(frame, direction, API key, correlation ID) for each PDU."""
        return [(s.frame, s.direction, s.api_key, s.correlation_id) for s in self.pdus]

    @property
    def correlation_ids(self) -> list[int | None]:
        return [pdu.correlation_id for pdu in self.pdus]

    @cached_property
    def experts(self) -> list[Expert]:
        return [expert for packet in self.packets for expert in experts(packet)]

    @property
    def kafka_experts(self) -> list[Expert]:
        return [expert for expert in self.experts if expert.name.startswith(("kafka.", "_ws.malformed"))]

    @property
    def malformed(self) -> list[int]:
        return [packet.number for packet in self.packets if packet.malformed]

    def protocols(self, frame: int) -> list[str]:
        return [proto.name for proto in self.packets[frame - 1].protos]


def dissect(tshark: Tshark, capture: Capture, folder: Path, options: Sequence[str] = ()) -> Dissection:
    return Dissection(tshark, capture.write(folder / "made.pcap"), options)


def warnings_and_errors(experts_found: list[Expert]) -> list[Expert]:
    return [expert for expert in experts_found if expert.severity in ("warning", "error")]
