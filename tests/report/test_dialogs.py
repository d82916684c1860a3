# SPDX-License-Identifier: GPL-2.0-or-later
"""Wireshark's statistics dialogs show the same rows that tshark prints."""

import json
import re
from datetime import datetime
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.coverage import parse_omissions
from tests.common.manifest import capture
from tests.common.messages import produce_request
from tests.common.pcap_reader import frames
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import Batch, Record
from tests.common.tables import TABLES, table
from tests.common.tshark import REPO, Tshark, plugin_dir


def dialog(path: Path, name: str, *extra_libraries: str) -> tuple[list[dict[str, str]], list[str]]:
    """Returns the rows and warnings of a dialog. A log file must consist of one chunk."""
    libraries = tuple(plugin_dir().parent / "tests" / f"{library}.so" for library in ("gui_stub", *extra_libraries))
    count = 1 if path.suffix == ".log" else len(list(frames(path)))
    wireshark = Tshark(extra_env=(("CAPTURE_FRAMES", str(count)),), preload=libraries)
    text = wireshark.read(path, ["-q", "-z", f"kafka,{name}"]).text
    names, *rows = [[cell.strip() for cell in line.split(" |")[:-1]] for line in text.splitlines() if " |" in line]
    return [dict(zip(names, row, strict=True)) for row in rows], re.findall("Warning: (.*)", text)


@pytest.mark.parametrize("name", TABLES)
def test_dialog_matches_json(name: str) -> None:
    samples = {"changes": "java-4.4-admin", "unanswered": "broker-0.11.0-kcat", "findings": "raw-4.4-slow-responses"}
    path = capture(samples.get(name, "java-4.4-transactions")).path
    shown, warnings = dialog(path, name)
    assert shown and not warnings
    source = (REPO / f"plugin/report/tables/{name}.c").read_text(encoding="utf-8")
    leading = "".join(re.findall(r'\.dialog_order =\s+"(.*)"', source)).split()
    assert list(shown[0])[: len(leading)] == leading
    for cells, row in zip(shown, table(path, name.replace("topics", "topics,decompress=yes")), strict=True):
        if name in ("records", "batches", "messages", "partitions"):
            assert datetime.fromisoformat(cells.pop("time")).timestamp() == row["time"]
        if name == "messages":
            assert datetime.fromisoformat(cells.pop("request_time")).timestamp() == row["request_time"]
            if row["broker"] is None:
                assert cells.pop("broker") == row["broker_address"]
        if name == "records":
            assert json.loads(cells.pop("headers")) == row["headers"]
        if name == "findings":
            for column in ("first_time", "last_time"):
                assert datetime.fromisoformat(cells.pop(column)).timestamp() == row[column]
        if name == "latency":
            assert cells.pop("broker") == f"{row['broker']} ({row['broker_address']})"
        for column, cell in cells.items():
            value = row[column]
            if value is None or isinstance(value, list):
                assert cell == ", ".join(map(str, value or "-"))
            else:
                assert (cell if isinstance(value, str) else json.loads(cell)) == value


def test_warning_without_rows(scratch: Path) -> None:
    log = scratch / "00000000000000000000.log"
    log.write_bytes(bytes(Batch()))
    rows, (warning,) = dialog(log, "latency")
    assert not rows
    assert "does not apply to log files" in warning


def test_incomplete_capture() -> None:
    rows, (warning,) = dialog(case("segment-not-captured"), "records")
    assert (len(rows), parse_omissions(warning)) == (20, {"lost": 1})
    rows, warnings = dialog(case("tls-without-keys"), "topics")
    assert (rows, parse_omissions("\n".join(warnings))) == ([], {"no Kafka": 1, "no keys": 1})


def test_row_limit(scratch: Path) -> None:
    pcap = Capture()
    batch = bytes(Batch([Record(i, None, None) for i in range(1000)]))
    Connection(pcap).open().request(produce_request(1, batch * 51), 60000)
    rows, (warning,) = dialog(pcap.write(scratch / "many.pcap"), "records")
    assert len(rows) == 50000
    assert "only the first 50000 rows" in warning


def test_each_dialog_has_its_own_rows() -> None:
    """Two dialogs for the same table receive packets alternately; see tests/common/two_dialogs.c."""
    sample = capture("sweep-4.4-broker")
    expected = [
        (row["frame"], row["error"]) for row in table(sample.path, "errors") if row["frame"] > sample.packets // 3
    ]
    assert expected[0][0] < sample.packets // 3 * 2 < expected[-1][0]
    rows, _ = dialog(sample.path, "errors", "two_dialogs")
    assert [(int(row["frame"]), row["error"]) for row in rows] == expected
