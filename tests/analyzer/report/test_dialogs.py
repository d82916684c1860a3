# SPDX-License-Identifier: GPL-2.0-or-later
"""Wireshark's statistics dialogs show the same rows that tshark prints."""

import json
import re
from collections.abc import Sequence
from datetime import datetime
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.coverage import parse_omissions
from tests.common.gui import MENU, wireshark
from tests.common.manifest import capture
from tests.common.messages import produce_request
from tests.common.pcap_reader import frames
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import Batch, Record
from tests.common.tables import run_table, table
from tests.common.traffic import Client, Topic, Traffic
from tests.common.tshark import REPO


def dialog(
    path: Path, name: str, *extra_libraries: str, options: Sequence[str] = ()
) -> tuple[list[dict[str, str]], list[str]]:
    """Returns the rows and warnings of a dialog. A log file must consist of one chunk."""
    count = 1 if path.suffix == ".log" else len(list(frames(path)))
    text = wireshark(count, *extra_libraries).read(path, ["-q", *options, "-z", f"kafka,{name}"]).text
    assert f"\nKafka {MENU[name]}:" in text
    names, *rows = [[cell.strip() for cell in line.split(" |")[:-1]] for line in text.splitlines() if " |" in line]
    assert ("Go → Go to Packet" in text) == bool(rows and "frame" in names)
    assert names[0] == "row"  # Wireshark sorts by the first column
    assert extra_libraries or [int(row[0]) for row in rows] == list(range(1, len(rows) + 1))
    return [dict(zip(names[1:], row[1:], strict=True)) for row in rows], re.findall("Warning: (.*)", text)


def test_menu() -> None:
    """Each menu item has a -z argument."""
    listed = wireshark(0).run(["-z", "help"], check_stderr=False).stderr
    assert set(re.findall(r"kafka,(\w+)", listed)) == {*MENU, "srt", "tree"}


@pytest.mark.parametrize("name", list(MENU)[2:])
def test_dialog_matches_json(name: str) -> None:
    path = case("drills/broker-frozen") if name == "timeline" else capture("java-4.4-transactions").path
    shown, warnings = dialog(path, name)
    assert shown and not warnings
    specs = {"topics": "topics,decompress=yes", "records": "records,decode=yes"}
    spec = specs.get(name, name)
    printed = run_table(path, spec, [], "text", check_stderr=False).text.splitlines()[0].split()
    assert set(printed) <= set(shown[0])
    for cells, row in zip(shown, table(path, spec), strict=True):
        for digest in set(printed) - set(row):
            assert cells.pop(digest)
        for column in {"time", "start"} & set(cells):
            assert 0 <= row[column] - datetime.fromisoformat(cells.pop(column).replace(" UTC", "Z")).timestamp() < 0.001
        if name == "records":
            for column in ("key", "payload", "headers"):
                assert row[column] is None or json.loads(cells.pop(column)) == row[column]
        if name == "latency":
            assert cells.pop("broker") == f"{row['broker']} ({row['broker_address']})"
        for column, cell in cells.items():
            value = row[column]
            if value is None or isinstance(value, list):
                assert cell == ", ".join(map(str, value or "-"))
            elif isinstance(value, float):
                assert cell == f"{value:.6f} s"  # A column has one unit, so that it sorts.
            elif column.endswith("bytes") or column.startswith("bytes_"):
                assert cell == f"{value} B"
            elif column == "top_share":
                assert re.fullmatch(r"\d+\.\d %", cell) and abs(float(cell[:-2]) - value) <= 0.5
            elif column == "ts":
                assert round(datetime.fromisoformat(cell.replace(" UTC", "Z")).timestamp() * 1000) == value
            elif isinstance(value, int) and " " in cell:
                assert re.fullmatch(rf"{value} (record|partition|offset)s?", cell)
            elif column == "acks":
                assert (cell, value) == ("all", -1)
            else:
                assert (cell if isinstance(value, str) else json.loads(cell)) == value


def test_idle_time_continues_after_the_last_message(scratch: Path) -> None:
    traffic = Traffic()
    Client(traffic, "billing").on(Topic("orders")).fetch(0, bytes(traffic.batch()), 1)
    traffic.wait(30_000)
    traffic.connection().send_syn()
    (row,), _ = dialog(traffic.write(scratch / "outage.pcap"), "consumers")
    assert row["since_fetch"].startswith("30.0")


def test_useful_columns_come_first() -> None:
    path = capture("java-4.4-transactions").path
    records = list(dialog(path, "records")[0][0])
    assert records.index("client_id") < records.index("payload") < records.index("error")
    assert "headers" in records and "codec" not in records
    assert list(dialog(path, "errors")[0][0])[2:6] == ["api", "error", "subject", "client_id"]


def test_records_are_decoded() -> None:
    path = REPO / "captures/payloads/shop.pcap.gz"
    rows, _ = dialog(path, "records", options=["-o", f"kafka.schema_path:{path.parent / 'schemas'}"])
    assert json.loads(rows[0]["key"]) == {"name": "alice"}
    assert not [row for row in rows if "base64:" in row["key"] + row["payload"]]
    rows, _ = dialog(path, "records")
    assert rows[0]["key"].startswith("base64:") and "the schema is unknown" in rows[0]["decode_error"]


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
    assert (rows, parse_omissions("\n".join(warnings))) == ([], {"no keys": 1})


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
