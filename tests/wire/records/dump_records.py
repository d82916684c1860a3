# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs dump_records, which parses a record set with plugin/wire and prints the result."""

import functools
import json
import os
import subprocess
import tempfile
from pathlib import Path
from typing import Any

Row = dict[str, Any]

# enum kafka_decompress_note
LZ4_OLD_CHECKSUM = 1 << 0


def program() -> Path:
    path = Path(os.environ.get("KAFKA_BUILD_DIR", "build")) / "tests" / "dump_records"
    if not path.exists():
        raise FileNotFoundError(f"{path}: build the target dump_records, or set KAFKA_BUILD_DIR")
    return path


@functools.cache
def dump(data: bytes) -> list[Row]:
    """Returns a row per batch, record and legacy record, plus a "stats" row per batch. "what" is the row type."""
    with tempfile.NamedTemporaryFile() as file:
        file.write(data)
        file.flush()
        result = subprocess.run([program(), file.name], capture_output=True, check=True)
    assert result.stderr == b""
    return [json.loads(line) for line in result.stdout.splitlines()]
