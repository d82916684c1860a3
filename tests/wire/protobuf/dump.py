# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs dump_protobuf."""

import os
import subprocess
from base64 import b64encode
from pathlib import Path

from tests.common.messages import uvarint
from tests.common.tshark import REPO

PROGRAM = Path(os.environ.get("KAFKA_BUILD_DIR", REPO / "build")) / "tests" / "dump_protobuf"


def dump(cases: list[tuple[str, bytes, list[bytes]]]) -> list[str]:
    """Returns JSON or an error message for each (type name, value, sources)."""
    text = b"".join(
        b"\t".join([name.encode(), *map(b64encode, [data, *sources])]) + b"\n" for name, data, sources in cases
    )
    output = subprocess.run([PROGRAM], input=text, stdout=subprocess.PIPE, check=True, timeout=300).stdout
    return [line.decode() for line in output.splitlines()]


def wrap(body: bytes) -> bytes:
    """Encodes a length-delimited field with the number 1."""
    return b"\x0a" + uvarint(len(body)) + body
