# SPDX-License-Identifier: GPL-2.0-or-later
"""The report and the output of redact omit the names of messages that may be parts of records."""

import re
from pathlib import Path

import duckdb
import pytest

from kafka_pcap import plugin
from kafka_pcap.cli import main
from tests.common import lookalikes, messages
from tests.common.lookalikes import BATCH, CAPTURES, MARKER, WARNING, exchange
from tests.common.pcap_writer import Capture, Connection

pytestmark = pytest.mark.usefixtures("installed")


def report(source: Path, *options: str) -> str:
    output = source.parent / "report.html"
    assert main(["report", str(source), "-o", str(output), "--workers=1", *options]) == 0
    return output.read_text(encoding="utf-8")


@pytest.mark.slow
def test_report_of_an_ingested_folder(scratch):
    (captures := scratch / "captures").mkdir()
    for hour, build in enumerate(CAPTURES):
        capture = build()
        capture.frames = [(time + hour * 3600 * 10**9, data) for time, data in capture.frames]
        capture.write(captures / f"{build.__name__}.pcap")
    assert main(["ingest", str(captures), "-o", str(scratch / "out"), "--workers=1"]) == 0
    assert duckdb.sql(f"FROM '{scratch}/out/tables/messages.parquet' WHERE client_id = '{MARKER}-client'").fetchall()
    for table in plugin.MEASUREMENTS:
        rows = duckdb.sql(f"SELECT t::VARCHAR FROM '{scratch}/out/tables/{table}.parquet' t").fetchall()
        assert rows and MARKER not in str(rows)
    page = report(scratch / "out")
    assert MARKER not in page
    assert "orders" in page
    assert WARNING in page


@pytest.mark.slow
def test_report_of_chunks_and_windows(scratch, capsys):
    """Only the first chunk confirms the names that the later ones repeat."""
    capture = lookalikes.confirmed_later()
    connection = Connection(capture, 50001)
    exchange(connection, 1)
    for number in range(2, 40):
        connection.request(messages.produce_request(number, BATCH * 15, acks=0, topic="orders"))
    page = report(capture.write(scratch / "a.pcap"), "--chunk-size=30K", "--overlap=5K", "--window-size=30K")
    assert "overlapping windows" in capsys.readouterr().err
    assert MARKER not in page
    assert f"<li>9 unconfirmed messages {WARNING}</li>" in page


def test_report_has_the_names_of_the_first_answered_request(scratch):
    exchange(Connection(capture := Capture()), 1)
    page = report(capture.write(scratch / "a.pcap"))
    assert re.search(r"<td>client\s+<small>", page)
    assert "orders" in page
    assert WARNING not in page


def test_redact_prints_no_planted_name(scratch, capsys):
    path = lookalikes.unanswered().write(scratch / "a.pcap")
    assert main(["redact", str(path), "-o", str(scratch / "b.pcapng")]) == 0
    printed = capsys.readouterr().err
    assert "only in the original" in printed
    assert MARKER not in printed
