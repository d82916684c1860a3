# SPDX-License-Identifier: GPL-2.0-or-later
"""The data source tab for decompressed records is named by topic, partition and base offset, even in Produce."""

import re

import pytest

from tests.common.manifest import capture
from tests.common.tshark import Tshark

TAB = re.compile(r"^(\S+ \[\d+\] at \d+), decompressed \(\d+ bytes\):$", re.MULTILINE)


@pytest.mark.parametrize(
    ("name", "batches"),
    [
        (
            "java-4.4-produce-fetch-gzip",
            {"jp-gzip [0] at 0", "jp-gzip [0] at 13", "jp-gzip [1] at 0", "jp-gzip [1] at 7"},
        ),
        ("broker-0.9-java-gzip", {"t-gzip [0] at 0"}),
        (
            "java-4.4-produce-fetch-zstd",
            {"jp-zstd [0] at 0", "jp-zstd [0] at 9", "jp-zstd [1] at 0", "jp-zstd [1] at 11"},
        ),
    ],
)
@pytest.mark.parametrize("api", ["Produce", "Fetch"])
def test_tab_names(tshark: Tshark, name: str, batches: set[str], api: str) -> None:
    options = ["-2", "-V", "-x", "-Y", f"kafka.records && kafka.api_key == {api}"]
    assert set(TAB.findall(tshark.read(capture(name).path, options).text)) == batches
