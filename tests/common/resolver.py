# SPDX-License-Identifier: GPL-2.0-or-later
"""Scripts the DNS lookups of a client's host."""

import ipaddress
import struct
from collections.abc import Sequence
from dataclasses import dataclass

from tests.common.traffic import Traffic

A, AAAA = 1, 28
NOERROR, SERVFAIL, NXDOMAIN, REFUSED = 0, 2, 3, 5
KUBERNETES_SEARCH_LIST = ("shop.svc.cluster.local", "svc.cluster.local", "cluster.local")


def message(number: int, name: str, kind: int = A, answer: int | str | None = None) -> bytes:
    """Returns a query, or else a response. `answer` is an address or a response code."""
    flags = 0x100 if answer is None else 0x8180 | (answer if isinstance(answer, int) else 0)
    data = struct.pack(">4H4x", number & 0xFFFF, flags, 1, isinstance(answer, str))
    data += b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + struct.pack(">x2H", kind, 1)
    if isinstance(answer, str):
        address = ipaddress.ip_address(answer).packed
        data += struct.pack(">3HIH", 0xC00C, kind, 1, 30, len(address)) + address
    return data


@dataclass
class Resolver:
    traffic: Traffic
    host: bytes = bytes((10, 0, 0, 1))
    address: bytes = bytes((10, 0, 0, 53))
    port: int = 40000

    def send(self, data: bytes, is_response: bool = False) -> None:
        step = -1 if is_response else 1
        ip = struct.pack(">BxH4xBBxx4s4s", 0x45, 28 + len(data), 64, 17, *(self.host, self.address)[::step])
        udp = struct.pack(">3Hxx", *(self.port, 53)[::step], 8 + len(data))
        self.traffic.add(bytes(12) + b"\x08\0" + ip + udp + data)

    def ask(self, name: str, answer: int | str | None, kind: int = A, delay: float = 1) -> None:
        """Sends a query and, unless it is None, the answer `delay` milliseconds later."""
        number = len(self.traffic.frames)
        self.send(message(number, name, kind))
        self.traffic.wait(delay)
        if answer is not None:
            self.send(message(number, name, kind, answer), True)

    def look_up(
        self, name: str, answer: int | str | None, delay: float = 1, search: Sequence[str] = KUBERNETES_SEARCH_LIST
    ) -> None:
        """Tries the search list in vain, and then the name itself."""
        for domain in search:
            self.ask(f"{name}.{domain}", NXDOMAIN, delay=delay)
        self.ask(name, answer, delay=delay)
