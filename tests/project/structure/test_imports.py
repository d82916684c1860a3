# SPDX-License-Identifier: GPL-2.0-or-later
"""Package boundaries in kafka-pcap."""

import ast
from collections.abc import Iterator
from importlib.util import resolve_name
from pathlib import Path

import pytest

from tests.common.tshark import REPO

ROOT = REPO / "tools" / "kafka-pcap"


def imported_names(path: Path) -> Iterator[str]:
    """Yields the absolute name of everything that a file imports, also inside functions."""
    package = ".".join(path.parent.relative_to(ROOT).parts)
    for node in ast.walk(ast.parse(path.read_bytes())):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            module = resolve_name("." * node.level + (node.module or ""), package)
            yield from (f"{module}.{alias.name}" for alias in node.names)


@pytest.mark.parametrize("package", ["record", "redact"])
def test_only_the_command_line_imports(package: str) -> None:
    """So record and redact do not depend on each other, even indirectly. What they share belongs in kafka_pcap/."""
    importers = {
        path.relative_to(ROOT).as_posix()
        for path in (ROOT / "kafka_pcap").rglob("*.py")
        if not path.is_relative_to(ROOT / "kafka_pcap" / package)
        and any(name.split(".")[:2] == ["kafka_pcap", package] for name in imported_names(path))
    }
    assert importers == {"kafka_pcap/cli.py"}
