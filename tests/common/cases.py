# SPDX-License-Identifier: GPL-2.0-or-later
"""Locates the input files in tests/cases/."""

import functools
import lzma
from pathlib import Path

from tests.common.tshark import REPO, scratch_dir

CASES = REPO / "tests" / "cases"


@functools.cache
def case(name: str) -> Path:
    """Returns the capture with this name, such as "incidents/healthy-background", in a form that tshark can read."""
    (path,) = CASES.glob(f"{name}.pcap*")
    if path.suffix != ".xz":
        return path
    decompressed = scratch_dir() / f"{path.parent.name}-{path.stem}"
    decompressed.write_bytes(lzma.decompress(path.read_bytes()))
    return decompressed
