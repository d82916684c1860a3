# SPDX-License-Identifier: GPL-2.0-or-later
"""ingest, report and compare identify brokers as the plugin does."""

import re
from collections import Counter
from pathlib import Path

import duckdb
import pytest

from kafka_pcap.cli import main
from kafka_pcap.compare.subjects import Names
from tests.common.cases import case
from tests.common.routed import NAMES, RoutedTraffic
from tests.common.tables import table

pytestmark = pytest.mark.usefixtures("installed", "worker_threads")


def report_rows(path: Path, scratch: Path) -> dict[str, str]:
    """Returns the number of requests in each row of the report's brokers, by label."""
    assert main(["report", str(path), "-o", str(scratch / "report.html")]) == 0
    section = (
        (scratch / "report.html").read_text(encoding="utf-8").partition('id="brokers"')[2].partition("</table>")[0]
    )
    return dict(re.findall(r'<tr[^>]*>\s*<td>([^<]*?) ?(?:<small>.*?)?</td>\s*<td class="n">(.*?)</td>', section))


@pytest.mark.parametrize(
    "name",
    ["killed-by-server-name", "roll-with-stale-address", "healthy-roll-by-address-midstream", "healthy-two-clusters"],
)
def test_ingest(name: str, scratch: Path) -> None:
    path = case(f"names/{name}")
    assert main(["ingest", str(path), "-o", str(scratch / "out")]) == 0
    query = f"SELECT broker, cluster_id FROM '{scratch}/out/tables/messages.parquet' WHERE broker IS NOT NULL"
    rows = table(path, "messages", ["-2"], check_stderr=False)
    assert Counter(duckdb.sql(query).fetchall()) == Counter((r["broker"], r["cluster_id"]) for r in rows if r["broker"])


@pytest.mark.parametrize("name", ["healthy-roll-reuses-address", "healthy-two-clusters"])
def test_one_row_and_subject_for_each_broker(name: str, scratch: Path) -> None:
    path = case(f"names/{name}")
    tables = {each: table(path, each, check_stderr=False) for each in ("summary", "latency", "topic_ids")}
    label = "broker {broker} in {cluster_id}" if "clusters" in name else "broker {broker}"
    expected = {label.format(**row): str(row["requests"]) for row in tables["summary"] if row["section"] == "broker"}
    assert report_rows(path, scratch) == expected
    assert {f"broker {Names(tables).broker(row)}" for row in tables["latency"]} == set(expected)


def test_report_does_not_count_unattributed_requests_as_none(scratch: Path) -> None:
    traffic = RoutedTraffic()
    traffic.client().metadata(NAMES)
    rows = report_rows(traffic.write(scratch / "a.pcap"), scratch)
    assert rows.pop("10.0.1.1:9092") == "1"
    assert len(rows) == 3 and not any(count.isdigit() for count in rows.values())
