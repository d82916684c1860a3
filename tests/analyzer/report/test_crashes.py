# SPDX-License-Identifier: GPL-2.0-or-later
"""Inputs that crashed a table. Some of them fail only under the sanitizers."""

import os
import shutil
from pathlib import Path

import pytest

from tests.common.tables import TABLES
from tests.common.tshark import REPO, Tshark

CASES = REPO / "tests" / "cases"
LOG = "minimum-record-count/orders-0/00000000000000000000.log"
ALL_TABLES = [word for table in TABLES for word in ("-z", f"kafka,{table}")]


@pytest.mark.parametrize(
    "name", ["mechanism-not-utf-8.pcap.gz", "timestamp-in-nanoseconds.pcap.gz", "minimum-offset.pcap.gz", LOG]
)
def test_extreme_values_give_valid_utf8(tshark: Tshark, name: str) -> None:
    assert tshark.read(CASES / name, ["-q", *ALL_TABLES], check_stderr=False).stdout.decode()


def test_fifo_next_to_a_log_is_not_opened(tshark: Tshark, scratch: Path) -> None:
    log = Path(shutil.copy(CASES / LOG, scratch))
    os.mkfifo(log.with_suffix(".index"))
    assert tshark.columns(log, timeout=20)
