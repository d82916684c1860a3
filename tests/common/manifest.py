# SPDX-License-Identifier: GPL-2.0-or-later
"""The sample captures listed in captures/MANIFEST.tsv and the tshark options that each one needs."""

from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from tests.common.tshark import REPO

CAPTURES_DIR = REPO / "captures"


@dataclass(frozen=True)
class SampleCapture:
    name: str  # file name without its extension
    broker: str
    client: str
    description: str
    packets: int
    port_list: str
    is_normal: bool  # healthy traffic without failures

    @property
    def path(self) -> Path:
        return CAPTURES_DIR / f"{self.name}.pcapng"

    @cached_property
    def ports(self) -> frozenset[int]:
        ports: set[int] = set()
        for part in self.port_list.split(","):
            first, _, last = part.partition("-")
            ports.update(range(int(first), int(last or first) + 1))
        return frozenset(ports)

    @property
    def tls(self) -> bool:
        return "tls" in self.name

    @property
    def options(self) -> list[str]:
        """tshark options that decode the capture's ports as Kafka and load its TLS key log, if any."""
        keys = self.path.with_suffix(".keylog")
        if self.tls:
            options = [option for port in sorted(self.ports) for option in ("-d", f"tls.port=={port},kafka")]
            return options + (["-o", f"tls.keylog_file:{keys}"] if keys.exists() else [])
        return [] if self.ports == {9092} else ["-o", f"kafka.tcp.ports:{self.port_list}"]


def captures() -> list[SampleCapture]:
    lines = (CAPTURES_DIR / "MANIFEST.tsv").read_text(encoding="utf-8").splitlines()[1:]
    found = []
    for line in lines:
        file, broker, client, description, packets, ports, normal = line.split("\t")
        found.append(
            SampleCapture(
                file.removesuffix(".pcapng"), broker, client, description, int(packets), ports, normal == "yes"
            )
        )
    return sorted(found, key=lambda capture: capture.name)


def capture(name: str) -> SampleCapture:
    return next(capture for capture in captures() if capture.name == name)
