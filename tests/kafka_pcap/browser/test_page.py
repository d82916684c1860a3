# SPDX-License-Identifier: GPL-2.0-or-later
"""The page of the report command, as a browser shows it. KAFKA_SLOW=1 ./test.sh runs this suite."""

import base64
import itertools
import json
import operator
import re
import subprocess
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path

import duckdb
import pytest
from playwright.sync_api import Page

from kafka_pcap.cli import main
from kafka_pcap.report.charts import GRAY
from kafka_pcap.report.text import duration
from tests.common.cases import case
from tests.common.fetch import fetch_request, fetch_response
from tests.common.marks import sweeps
from tests.common.messages import array, int16, int32, int64, produce_response, request, response, string
from tests.common.pcap_writer import ACK, CLIENT, FIN, RST, SERVER, Capture, Connection
from tests.common.records import Batch, Record
from tests.common.tables import run_table, table
from tests.common.tshark import REPO, scratch_dir
from tests.kafka_pcap.browser.chromium import Report, chromium
from tests.project.docs import example_capture

pytestmark = pytest.mark.usefixtures("worker_threads")

SECOND = 10**9
BATCH = bytes(Batch([Record(0, b"key", b"value")]))
INCIDENT = "drills/healthy-maintenance-at-broker"  # It has producers, consumers, replication and events.
LOST_RECORDS = REPO / "captures" / "findings" / "lost-records.pcap.gz"
SHOWN = scratch_dir() / "shown.html"  # Chromium can reuse compiled scripts only for the same URL.
HOSTILE = [
    "</script><script>alert(1)</script><!--",
    "<img src=//x.test/a onerror=alert(1)>",
    "<a href=//x.test>link</a>",
    "\"'><b>$\\frac12$ %{x} {{7*7}} &lt;",
    "\u202egnp\x1b[2J\u2028\u2066",
    "W" * 20000,
]


@pytest.fixture(scope="module")
def window() -> Iterator[Callable[[bool], Page]]:
    with chromium() as window:
        yield window


@pytest.fixture
def report(installed, window) -> Iterator[Callable[..., Report]]:
    """Runs the command and opens the page, which must pass Report.check() after the test."""
    opened = []

    def run(*arguments: str | Path, status: int = 0, policy: bool = True) -> Report:
        assert not opened, "a test can open only one report"
        SHOWN.unlink(missing_ok=True)
        assert main(["report", *map(str, arguments), "-o", str(SHOWN)]) == status
        opened.append(Report(window(policy), SHOWN))
        return opened[-1]

    yield run
    for each in opened:
        with closing(each):
            each.check()


@pytest.fixture(scope="module")
def ingested(installed) -> Path:
    folder = scratch_dir()
    assert main(["ingest", str(case(INCIDENT)), "-o", str(folder)]) == 0
    return folder


def query(folder: Path, sql: str) -> list[tuple]:
    return duckdb.sql(re.sub(r"(?<=FROM )\w+", lambda name: f"'{folder}/tables/{name[0]}.parquet'", sql)).fetchall()


def number(cell: str) -> int:
    """Returns the count that a cell begins with."""
    return int(cell.split()[0].replace(",", "").replace("–", "0"))


def seconds(cell: str) -> float:
    value, unit = cell.split()
    return float(value) / {"ms": 1000, "s": 1}[unit]


def plugin(path: Path, name: str) -> list[dict]:
    return table(path, name if name == "errors" else f"{name},contents=no", check_stderr=False)


def topic_name(row: dict) -> str:
    return row["topic"] or (f"ID {row['topic_id']}" if row["topic_id"] else "–")


def cell(value: int | None) -> str:
    return "–" if value is None else f"{value:,}"


def charted(shown: Report, chart: str, name: str) -> float:
    """Returns the records under a line."""
    first, second = map(datetime.fromisoformat, shown.traces(chart)[name]["x"][:2])
    return sum(shown.values(chart, name)) * (second - first).total_seconds()


def utc(time: float) -> str:
    return f"{datetime.fromtimestamp(time, UTC):%Y-%m-%d %H:%M:%S}"


def produce(number: int, client: str, topic: str, partitions: range = range(1)) -> bytes:
    encoded = [int32(partition) + int32(len(BATCH)) + BATCH for partition in partitions]
    body = string(None) + int16(1) + int32(30000) + array([string(topic) + array(encoded)])
    return request(0, 3, number, body, client)


def consume(connection: Connection, number: int, client: str, group: str, topic: str) -> None:
    """Adds a Fetch that sees 50 records and a commit of 10."""
    connection.request(fetch_request(number, 0, -1, [(topic, [0])]))
    connection.response(fetch_response(number, 0, [(topic, [(0, 50, BATCH)])]))
    topics = array([string(topic) + array([int32(0) + int64(10) + string(None)])])
    connection.request(request(8, 2, number + 1, string(group) + int32(1) + string("m") + int64(-1) + topics, client))
    connection.response(response(number + 1, array([string(topic) + array([int32(0) + int16(0)])])))


def rebalance(connection: Connection, generation: int, client: str, group: str) -> None:
    """Adds a JoinGroup and a SyncGroup."""
    join = string(group) + int32(10000) + string("m") + string("other") + array([string("range") + int32(0)])
    connection.request(request(11, 0, 1000 + 2 * generation, join, client))
    joined = int16(0) + int32(generation) + string("range") + string("leader") + string("m") + array([])
    connection.response(response(1000 + 2 * generation, joined))
    sync = string(group) + int32(generation) + string("m") + array([])
    connection.request(request(14, 0, 1001 + 2 * generation, sync, client))
    connection.response(response(1001 + 2 * generation, int16(0) + int32(0)))


def test_findings_are_those_of_the_plugin(report) -> None:
    path = LOST_RECORDS
    shown, findings = report(path), table(path, "findings,contents=no")
    assert shown.page.locator(".finding").count() == len(findings) > 0
    for finding in findings:
        card = shown.text(f"#finding-{finding['rank']}.{finding['severity']}")
        parts = *(finding[name] for name in ("title", "observed", "cause", "remedy")), utc(finding["first_time"])
        assert re.search(".*".join(map(re.escape, (*parts, finding["filter"], path.name))), card, re.S)
    assert str(path.parent) not in shown.source
    assert shown.text(".verdict.error h2") == f"Findings: {len(findings)} error"
    assert shown.text("#measured h3") == "Measured"
    subjects, values = (shown.page.locator(f"#measured {tag}").all_text_contents() for tag in ("dt", "dd"))
    lines = [f"{subject.lower()}: {value}" for subject, value in zip(subjects, values, strict=True)]
    assert lines == table(path, "summary,contents=no")[0]["measured"]
    assert "reads: no consumer seen" in lines
    for chart in shown.page.locator("[id^=chart-]").all():
        assert chart.evaluate("chart => chart.layout.shapes[0].x0").startswith(utc(findings[0]["first_time"]))
        assert utc(findings[0]["first_time"])[11:16] in chart.locator(".xaxislayer-above").text_content()
        assert chart.bounding_box()["y"] + chart.bounding_box()["height"] < 900


@pytest.mark.parametrize(
    "name", sweeps(["drills/broker-killed-below-min-isr", "incidents/advertised-unreachable"], quick=1)
)
def test_findings_have_the_parts_of_the_text_output(report, name: str) -> None:
    shown, text = report(case(name)), run_table(case(name), "findings,contents=no,full=99", output_format="text").text
    assert shown.page.locator(".finding dt").all_text_contents() == re.findall(r"^  ([A-Z]\w+)", text, re.M)
    for finding in table(case(name), "findings,contents=no"):
        for part in *finding["possible_causes"], *finding["similar"], *finding["effects"]:
            assert part in shown.text("#findings")


def test_different_changes_do_not_share_a_row(report) -> None:
    """One client rewinds the offsets a second after another has committed them."""
    path = case("misleading/rewinds")
    changes = [row for row in table(path, "timeline", check_stderr=False) if row["event"] == "admin-change"]
    assert len({row["client_id"] for row in changes}) == 2
    assert [row["Description"] for row in report(path).table("events")] == [row["description"] for row in changes]


def test_numbers_equal_the_tables(report, ingested) -> None:
    shown = report(ingested)
    ((percentiles,),) = query(
        ingested, "SELECT quantile_disc(latency, [0.5, 0.99, 1]) FROM messages WHERE api = 'Produce'"
    )
    (cells,) = [row[-3:] for row in shown.rows("brokers") if row[-1] != "–"]
    assert list(map(seconds, cells)) == pytest.approx(percentiles, 0.005)

    events = Counter(event for (event,) in query(ingested, "SELECT event FROM timeline WHERE finding IS NULL"))
    listed = Counter()
    for row in shown.table("events"):
        listed[row["Event"]] += 1 + int(row.get("Similar", 0))
    assert listed == events
    assert {"leader changed", "admin change"} <= shown.traces("timeline").keys()


COMPARED = [
    INCIDENT,
    "incidents/not-enough-replicas",  # rejected batches
    "incidents/duplicates-after-lost-responses",
    "drills/retry-on-same-connection",  # idempotent retries
    "drills/request-exceeds-socket-limit",  # interrupted requests
    "drills/acks-0-rejected",
    "drills/healthy-streams-exactly-once",
    "drills/healthy-capture-gaps",
    "drills/healthy-monitoring",  # groups that a tool only asks about
]


@pytest.mark.parametrize("name", sweeps(COMPARED, quick=1))
def test_numbers_equal_those_of_the_plugin(report, name: str) -> None:
    path = case(name)
    shown, summary = report(path), plugin(path, "summary")
    capture, sections = summary[0], Counter(row["section"] for row in summary)
    roles = "producer", "consumer", "client"
    clients = {(row["address"], row["client_id"]) for row in summary if row["section"] in roles}
    totals = len(clients), sections["group"], sections["topic"], capture["requests"], capture["errors"]
    assert shown.page.locator("header b").all_text_contents() == list(map(cell, totals))
    assert sum(number(row["Requests"]) for row in shown.table("clients")) == capture["requests"]
    assert {(row["Requests"], row.get("Errors", "0")) for row in shown.table("brokers")} - {("0", "0")} == {
        (cell(row["requests"]), cell(row["errors"]))
        for row in summary
        if row["section"] == "broker" and row["requests"]
    }

    def assert_table(section: str, rows: list[dict], columns: dict[str, Callable[[dict], str]]) -> None:
        """A column is absent only if it has no value, or if it counts harm and there was none."""
        found = shown.table(section)
        assert len(found) == min(len(rows), 20)
        for heading in columns.keys() - (found[0] if found else {}):
            assert {columns[heading](row) for row in rows} <= {
                "–",
                "0" if heading in ("Failed", "Redelivered", "Skipped") else "–",
            }
        expected = [{heading: value(row) for heading, value in columns.items()} for row in rows]
        for row in found:
            assert any(all(row.get(heading, text) == text for heading, text in each.items()) for each in expected), row

    def counts(**names: str) -> dict[str, Callable[[dict], str]]:
        return {heading: lambda row, name=name: cell(row[name]) for heading, name in names.items()}

    def section(name: str) -> list[dict]:
        return [row for row in summary if row["section"] == name]

    def active(role: str) -> list[dict]:
        key = operator.itemgetter("client_id", "address", "topic", "topic_id")
        return [row for row in plugin(path, f"{role}s") if key(row) in map(key, section(role))]

    columns = counts(Produced="produced", Failed="failed", Consumed="consumed")
    assert_table("topics", section("topic"), {"Topic": topic_name, **columns})
    lag = counts(**{"Committed lag at the end": "end_lag"})
    assert_table(
        "groups", section("group"), {"Group": lambda row: row["group"], **lag, **counts(Rebalances="rebalances")}
    )
    common = {
        "Topic": topic_name,
        "Library": lambda row: f"{row['software'] or '–'} {row['version'] or ''}".strip(),
        "Median age": lambda row: duration(row["age_p50"]),
    }
    columns = counts(Produced="records", Failed="failed") | {
        "acks": lambda row: "all" if row["acks"] == -1 else cell(row["acks"]),
        "Median response time": lambda row: duration(row["time_p50"]),
    }
    assert_table("producers", active("producer"), common | columns)
    assert_table(
        "consumers",
        active("consumer"),
        common | lag | counts(Consumed="records", Redelivered="redelivered", Skipped="skipped"),
    )

    slow = plugin(path, "slow")
    assert [(row["Duration"], row["API"], int(row["Frame"])) for row in shown.table("slow")] == [
        (duration(row["duration"]), row["api"], row["frame"])
        for row in sorted(slow, key=lambda r: (-r["duration"], r["frame"]))[:10]
    ]
    assert shown.table("slow")[0]["Reason"][:12] == slow[0]["reason"][:12] and "frame" not in shown.text("#slow tbody")
    assert max(shown.values("durations", "all requests")) == pytest.approx(slow[0]["duration"], abs=2e-6)

    for flow in "produced", "consumed":
        if capture[flow]:
            lines = [name for name in shown.traces(flow) if "client" in name]
            assert sum(charted(shown, flow, name) for name in lines) == pytest.approx(capture[flow], 1e-4)
    if capture["failed"]:
        assert charted(shown, "produced", "failed") == pytest.approx(capture["failed"], 1e-4)


def test_overlapping_windows_count_records_once(report) -> None:
    path = case("drills/healthy-broker-restart")
    shown, summary = report(path, "--chunk-size=1M", "--overlap=200K", "--window-size=2M"), plugin(path, "summary")
    assert re.search(r"examined in \d+ windows", shown.text(".verdict.unknown"))
    assert shown.text("#measured").count("Window") > 1
    assert f" {summary[0]['requests']:,} requests" in shown.text("header")
    for flow in "produced", "consumed":
        assert sum(number(row[flow.capitalize()]) for row in shown.table("topics")) == summary[0][flow] > 0
    producers = shown.table("producers")
    assert len({(row["Client"], row["Topic"]) for row in producers}) == len(producers)
    assert " UTC" in producers[0]["Busiest window"]
    assert len({row["Frame"] for row in shown.table("slow")}) == 10


def test_assignments(report) -> None:
    path = case("drills/more-members-than-partitions")
    expected = Counter(f"{row['assigned']} of {row['partitions']}" for row in plugin(path, "consumers") if row["group"])
    found = Counter(row["Assigned partitions"].removesuffix(", left") for row in report(path).table("consumers"))
    assert found == expected and any(text.startswith("0 of") for text in found)


LAGGING = [
    "incidents/lag-growing",
    "incidents/open-transaction",
    "drills/sawtooth-lag",
    "drills/hot-key-overloads-member",
    "staged/lag-growing",
    "drills/slow-consumer",
    "drills/slow-consumer-long",
]


@pytest.mark.parametrize("name", sweeps(LAGGING, quick=1))
def test_the_chart_has_the_lag_of_the_finding(report, name: str) -> None:
    shown, findings = report(case(name)), plugin(case(name), "findings")
    lags = [
        (finding["rank"], *match.groups())
        for finding in findings
        for title in (finding["title"], *finding["similar"], *finding["effects"])
        if (match := re.search(r"lag of group (\S+) \D+(\d+)", title))
    ]
    assert lags
    for rank, group, lag in lags:
        assert f"#{rank}: {int(lag):,}" in shown.text("#chart-lag .textpoint")
        (line,) = [name for name in shown.traces("lag") if f"group {group}" in name]
        assert int(lag) in shown.values("lag", line)
    assert shown.page.locator("[id^=chart-]").nth(1).get_attribute("id") == "chart-lag"


def test_the_subject_and_each_client_have_a_line(report) -> None:
    """Broker 2 becomes unreachable, so one of two producers stops. A consumer begins with a backlog."""
    shown = report(case("setups/firewall-reject"))
    for name in "<b>broker 2</b>", "client fraud-tagger":
        values = shown.values("produced", name)
        assert any(values[:5]) and not any(values[8:])
    assert any(shown.values("produced", "client weblog-103")[-5:])
    first, *later = filter(None, shown.values("consumed", "client rules-103"))
    top = shown.page.evaluate("document.getElementById('chart-consumed').layout.yaxis.range[1]")
    assert max(later) < top < 2 * max(later) < first
    assert shown.text("#chart-consumed .annotation") == f"↑ {first:.0f}"


def test_a_busy_client_does_not_flatten_the_subject(report, scratch) -> None:
    capture = Capture()
    victim, busy = (Connection(capture, port).open() for port in (50000, 50001))
    for turn in range(30):
        victim.request(produce(turn, "victim", "denied"))
        victim.response(produce_response(turn, "denied", error=29 if turn else 0))
        for correlation_id in range(10 * turn, 10 * turn + 10):
            busy.request(produce(correlation_id, "busy", "orders"))
            busy.response(produce_response(correlation_id, "orders"))
        capture.time_ns += SECOND
    lines = report(capture.write(scratch / "a.pcap")).traces("produced")
    assert list(lines) == ["<b>client victim, topic denied</b>", "client busy", "failed"]
    assert [line.get("visible", True) for line in lines.values()] == [True, "legendonly", True]


def test_truncated_records_are_unknown(report, scratch) -> None:
    path = scratch / "truncated.pcapng"
    subprocess.run(["editcap", "-s", "256", REPO / "captures" / "java-4.4-produce-fetch-gzip.pcapng", path], check=True)
    assert plugin(path, "summary")[0]["produced"] is None
    shown = report(path)
    assert "Produced" not in shown.table("topics")[0]
    assert {shown.table("producers")[0][name] for name in ("Produced", "Failed", "Unanswered")} == {cell(None)}
    assert "Produced Readable records" in shown.text("#charts") and any(
        shown.values("produced", "client java-producer")
    )


def test_unreadable_records_are_not_drawn_as_zero(report, scratch) -> None:
    """Each packet has at most 60 bytes of payload, which is less than a batch header."""
    path = scratch / "truncated.pcapng"
    subprocess.run(["editcap", "-s", "126", case("deployments/shop-redeployed"), path], check=True)
    shown = report(path)
    assert "deliveries unknown" in shown.text("#measured")
    assert [shown.page.locator(f"#chart-{name}").count() for name in ("consumed", "durations")] == [0, 1]


def test_a_healthy_capture_has_no_clutter(report) -> None:
    shown = report(REPO / "captures" / "java-4.4-produce-fetch-gzip.pcapng")
    charts = shown.page.locator("[id^=chart-]").evaluate_all("charts => charts.map(chart => chart.id.slice(6))")
    assert charts == ["timeline", "produced", "consumed", "durations"]
    assert shown.text("header").endswith(" 0 broker errors") and "MEMBER_ID_REQUIRED" in shown.text("#errors .routine")
    assert shown.page.locator("#unread, #notes, .bad").count() == 0
    assert shown.page.locator("#unknown li").count() > shown.page.locator("#unknown li:visible").count() == 0
    assert re.fullmatch(r"2026-11-29 23:04:4\d\.\d{3} UTC", shown.table("slow")[0]["Time"])


def test_notes_and_topic_ids_are_explained(report, scratch) -> None:
    path, folder = case("incidents/throttled"), scratch / "tables"
    unnamed = [topic_name(row) for row in plugin(path, "summary") if row["section"] == "topic" and not row["topic"]]
    assert main(["ingest", str(path), "-o", str(folder)]) == 0
    warnings = folder / "tables" / "warnings.json"
    warnings.write_text(
        json.dumps(
            [*json.loads(warnings.read_bytes()), {"severity": "note", "kind": "remedy", "problem": "used --ports 1234"}]
        )
    )
    shown = report(folder)
    assert unnamed and set(unnamed) <= {row["Topic"] for row in shown.table("topics")}
    assert "used --ports 1234" in shown.text("#notes") and "kafka_topic_ids" in shown.text("#notes")
    assert "responses" not in shown.text("#notes")


def test_errors_equal_those_of_the_plugin(report) -> None:
    path = REPO / "captures" / "java-4.4-errors.pcapng"
    shown, errors, total = report(path), plugin(path, "errors"), plugin(path, "summary")[0]["errors"]
    listed = {(row["Error"], row["API"]): number(row["Count"]) for row in shown.table("errors")}
    assert listed == Counter((row["error"], row["api"]) for row in errors)
    assert sum(map(number, shown.page.locator("#errors tr:not(.routine) td:nth-child(3)").all_text_contents())) == total
    sums = {name: sum(shown.values("errors", name)) for name in shown.traces("errors")}
    assert "other" in sums
    assert (sums.pop("routine"), sum(sums.values())) == (len(errors) - total, total)
    assert shown.traces("errors")["routine"]["marker"]["color"] == GRAY


def test_long_polls_gaps_and_lag(report, scratch) -> None:
    """A consumer polls for 10 s, the capture has nothing for 20 s, and then a Produce takes 2 s."""
    capture = Capture()
    client = Connection(capture).open()
    for correlation_id in range(20):
        client.request(fetch_request(correlation_id, 0, -1, [("orders", [0])]))
        capture.time_ns += SECOND // 2
        client.response(fetch_response(correlation_id, 0, [("orders", [(0, 0, b"")])]))
    capture.time_ns += 20 * SECOND
    client.request(produce(20, "client", "orders"))
    capture.time_ns += 2 * SECOND
    client.response(produce_response(20, "orders"))
    consume(client, 21, "client", "billing", "orders")
    shown = report(capture.write(scratch / "polls.pcap"))
    *polls, slowest = shown.values("durations", "all requests")
    assert max(polls) < 0.01 and slowest == pytest.approx(2, abs=0.01)
    produced = shown.traces("produced")["client client"]["y"]
    assert (set(produced[:6]), set(produced[7:18])) == ({0}, {None})
    assert shown.values("lag", "group billing") == [50 - 10]


def test_a_consumer_without_commits_has_a_fetch_lag(report, scratch) -> None:
    client = Connection(Capture()).open()
    client.request(fetch_request(1, 0, -1, [("orders", [0])]))
    client.response(fetch_response(1, 0, [("orders", [(0, 50, BATCH)])]))
    assert report(client.capture.write(scratch / "a.pcap")).values("fetch-lag", "all consumers") == [50 - 1]


@pytest.mark.parametrize(
    ("name", "style", "headline", "reason"),
    [
        ("drills/healthy-proxy-closes-idle-librdkafka", "healthy", "No findings", ""),
        ("drills/healthy-long-polls", "note", "Findings: 1 note", ""),
        ("drills/healthy-capture-gaps", "unknown", "No findings in what could be read", "segments are missing"),
        ("drills/healthy-tls-long-polls", "unknown", "No Kafka messages could be read", "not decrypted"),
    ],
)
def test_only_a_readable_capture_looks_healthy(report, name: str, style: str, headline: str, reason: str) -> None:
    shown = report(case(name))
    assert shown.text(f".verdict.{style} h2") == headline
    assert reason in shown.text("#unread") and bool(reason) == bool(shown.text("#unread"))


@pytest.mark.parametrize("event", sweeps(["shutdown", "early end", "packet loss"], quick=["packet loss"]))
def test_gaps_are_those_of_the_plugin(report, scratch, event: str) -> None:
    """One response cannot be read, which only packet loss makes a gap."""
    capture = Capture()
    client = Connection(capture).open()
    consume(client, 1, "client", "billing", "orders")
    client.request(fetch_request(3, 0, -1, [("orders", [0])]))
    if event == "shutdown":
        client.flags(CLIENT, FIN | ACK)
    answer = fetch_response(3, 0, [("orders", [(0, 50, BATCH)])])
    client.response(answer[:40])
    if event == "shutdown":
        client.flags(CLIENT, RST)
    if event == "packet loss":
        client.skip(SERVER, len(answer) - 40)
        consume(client, 4, "client", "billing", "orders")
    path = capture.write(scratch / "consumer.pcap")
    assert any(row["errors"] is None for row in table(path, "messages", check_stderr=False))
    shown, gaps = report(path), table(path, "summary", check_stderr=False)[0]["gaps"]
    assert ("incomplete" in shown.text(".verdict")) == (gaps is not None) == (event == "packet loss")
    assert (shown.text("#unread") == "") == (gaps is None)


def test_a_request_before_the_capture_is_not_a_gap(report) -> None:
    path = case("drills/congested-uplink")
    assert any(row["api"] is None for row in table(path, "messages"))
    assert table(path, "summary")[0]["gaps"] is None
    assert report(path).text("#unread") == ""


def test_a_truncated_capture_does_not_look_healthy(report, scratch) -> None:
    path = scratch / "truncated.pcapng"
    path.write_bytes(case("drills/healthy-long-polls").read_bytes()[:-30])
    assert "truncated.pcapng: truncated after frame" in report(path).text(".verdict.unknown")


def test_an_unexamined_incident_does_not_look_healthy(report) -> None:
    shown = report(LOST_RECORDS, "--pref=kafka.detect_findings:off")
    assert shown.text(".verdict.unknown h2") == "No checks for findings could run"
    assert shown.text("#measured dl").strip() == "Nothing was measured."


def test_a_merged_finding_has_the_numbers_of_each_host(report, scratch) -> None:
    late = scratch / "late.pcapng"
    subprocess.run(["editcap", LOST_RECORDS, late, "1-150"], check=True)
    (whole,), (part,) = (table(path, "findings", check_stderr=False) for path in (LOST_RECORDS, late))
    shown = report(LOST_RECORDS, late)
    assert shown.text(".finding > .title") == whole["title"] != part["title"]
    assert all(part[name] in shown.text(".finding details") for name in ("title", "observed"))


def test_evidence_is_shown_once(report, scratch) -> None:
    """Two windows cite the same frames."""
    folder = scratch / "tables"
    assert main(["ingest", str(LOST_RECORDS), "--window-size=540K", "-o", str(folder)]) == 0
    ((first, others),) = query(folder, "SELECT filter, [e.filter FOR e IN other_evidence] FROM findings")
    distinct = list(dict.fromkeys([first, *others]))
    assert len(distinct) <= len(others)
    shown = report(folder)
    assert shown.page.locator(".finding .filter").all_text_contents() == distinct
    assert "from a window of" in shown.text(".finding")


def test_no_contents_or_credentials(report, scratch) -> None:
    hot, keyless = case("incidents/hot-partition"), case("drills/compacted-topic-without-key")
    key = Counter(row["key"] for row in table(hot, "records")).most_common(1)[0][0]
    quote = "cannot accept message without key"
    assert key in str(table(hot, "findings")) and quote in str(table(keyless, "findings"))
    shown = report(hot, keyless, example_capture.write(scratch / "login.pcap"), "--pref=kafka.show_passwords:TRUE")
    assert "hot-partition" in shown.text(".finding h3") and "payments" in shown.text("#topics")
    for secret in key, quote, example_capture.PASSWORD.decode(), "user-17", "17.1}":
        assert secret not in shown.source
        assert base64.b64encode(secret.encode()).decode() not in shown.source


def test_hostile_names_capture(report) -> None:
    names = [row[0] for row in report(case("hostile-names"), policy=False).rows("topics")]
    assert len(names) == len(table(case("hostile-names"), "topics"))
    assert "../../escape" in names and any(r"\u202e" in name for name in names)


def test_markup_in_names_stays_text(report, scratch) -> None:
    capture = Capture()
    for index, name in enumerate(HOSTILE):
        client = Connection(capture, client_port=50000 + index).open()
        rebalance(client, 1, name, name)
        consume(client, 0, name, name, name)
        for correlation_id in range(2, 8):
            client.request(produce(correlation_id, name, name))
            client.response(produce_response(correlation_id, name, error=29))
            capture.time_ns += 2 * SECOND
    shown = report(capture.write(scratch / "<img src=x onerror=alert(1)>.pcap"), policy=False)
    for name in HOSTILE[:4]:
        for place in "#findings", "#clients", "#topics", "#producers", "#consumers", "#groups":
            assert name in shown.text(place)
        assert f"group {name[:8]}" in shown.text("#chart-timeline .ytick")
    assert f"group {HOSTILE[0][:8]}" in shown.text("#chart-lag .legendtext")
    assert "client " in shown.text("#chart-produced .legendtext")
    hovered = ""
    for point in shown.page.locator("#chart-timeline .scatterlayer .point").all():
        point.hover(force=True)
        shown.page.wait_for_selector("#chart-timeline .hovertext")
        hovered += shown.text("#chart-timeline .hovertext")
        shown.check()
        shown.page.mouse.move(0, 0)
        shown.page.wait_for_selector("#chart-timeline .hovertext", state="detached")
    assert HOSTILE[2] in hovered


def test_large_cluster(report, scratch) -> None:
    """200 clients and groups on 20 brokers write to 1,000 partitions of 200 topics, all with long names."""
    capture = Capture()
    clients = [
        Connection(capture, client_address=f"10.1.0.{index}", server_address=f"10.0.0.{index % 20}").open()
        for index in range(200)
    ]
    for turn in range(8):
        for index, client in enumerate(clients):
            name = f"{'<long&name>' * 20}-{index}"
            rebalance(client, turn + 1, name, name)
            client.request(produce(turn * 3, name, name, range(5)))
            client.response(produce_response(turn * 3, name, error=29))
            consume(client, turn * 3 + 1, name, name, name)
            capture.time_ns += SECOND // 20
    folder = scratch / "tables"
    assert main(["ingest", str(capture.write(scratch / "large.pcap")), "-o", str(folder)]) == 0
    shown = report(folder)
    assert len(shown.source.encode()) < 10_000_000
    topics, brokers = shown.rows("topics"), shown.rows("brokers")
    assert (topics[-1][0], brokers[-1][0][:15]) == ("180 more topics", "12 more brokers")
    (capture_row, *_) = plugin(scratch / "large.pcap", "summary")
    for heading, total in ("Partitions", 1000), ("Failed", capture_row["failed"]), ("Consumed", 8 * 200):
        assert sum(number(row[heading]) for row in shown.table("topics")) == total > 0
    assert sum(number(row[-1]) for row in shown.rows("clients")) == sum(number(row[2]) for row in brokers) == 8 * 200
    assert "194 more groups" in shown.text("#chart-timeline")
    assert re.search(r"maximum of 19\d more groups", shown.text("#chart-lag"))
    assert "Omitted: 180 more rows" in shown.text("#producers")
    omitted = sum(map(number, re.findall(r"([\d,]+) ×", shown.text("#omitted-findings"))))
    assert [(shown.page.locator(".finding").count() + omitted,)] == query(folder, "SELECT count(*) FROM findings")
    ((events,),) = query(folder, "SELECT count(*) FROM timeline WHERE finding IS NULL")
    unlisted = number(re.search(r"Omitted: (\S+) events", shown.text("#events"))[1])
    assert unlisted + sum(1 + int(row.get("Similar", 0)) for row in shown.table("events")) == events
    assert max(len(shown.rows(section)) for section in ("clients", "topics", "events", "consumers", "groups")) <= 40


def test_zooming_and_printing(report, ingested) -> None:
    shown = report(ingested)
    ranges = "[...document.querySelectorAll('[id^=chart-]')].map(chart => String(chart.layout.xaxis.range))"
    (whole,) = set(shown.page.evaluate(ranges))
    box = shown.page.locator("#chart-durations .nsewdrag").bounding_box()
    shown.page.mouse.move(box["x"] + 100, box["y"] + 30)
    shown.page.mouse.down()
    shown.page.mouse.move(box["x"] + 300, box["y"] + 30, steps=3)
    shown.page.mouse.up()
    shown.wait_until(f"new Set({ranges}).size == 1 && {ranges}[0] != '{whole}'")
    # Stop the page's clock, because Plotly ignores a slow double-click.
    shown.page.evaluate("() => { Date = class extends Date { constructor(t = 2e12, ...rest) { super(t, ...rest) } } }")
    shown.page.locator("#chart-produced .nsewdrag").dblclick(force=True, delay=600)
    shown.wait_until(f"{ranges}.every(range => range == '{whole}')")
    assert shown.page.pdf().startswith(b"%PDF")


def test_narrow_windows_and_paper_are_readable(report) -> None:
    shown = report(case("drills/broker-killed-below-min-isr"))
    boxes = "nodes => nodes.map(node => node.getBoundingClientRect().toJSON())"
    try:
        shown.page.set_viewport_size({"width": 500, "height": 900})
        shown.wait_until("[...document.querySelectorAll('[id^=chart-]')].every(c => c.layout.width < 500)")
        shown.check()
        for chart in shown.page.locator("[id^=chart-]").all():
            ticks = chart.locator(".xtick text").evaluate_all(boxes)
            assert ticks and all(one["right"] + 4 < other["left"] for one, other in itertools.pairwise(ticks))
            area, legend, plot = (
                each.evaluate_all(boxes)[0] for each in (chart, chart.locator(".legend"), chart.locator(".nsewdrag"))
            )
            assert area["top"] <= legend["top"] and legend["bottom"] <= plot["top"] + 1 and plot["height"] > 50
        shown.page.emulate_media(media="print")
        wraps = shown.page.locator("th").evaluate_all("cells => cells.map(th => getComputedStyle(th).overflowWrap)")
        assert set(wraps) == {"normal"}
    finally:
        shown.page.emulate_media(media="null")
        shown.page.set_viewport_size({"width": 1440, "height": 900})
    shown.wait_until("document.getElementById('chart-timeline').layout.width > 500")


def test_the_policy_forbids_requests(report, ingested) -> None:
    shown = report(ingested)
    shown.check()
    violation = """new Promise(resolve => {
        addEventListener('securitypolicyviolation', event => resolve(event.effectiveDirective));
        fetch('http://127.0.0.1:9/').catch(() => setTimeout(resolve, 5000));
    })"""
    shown.close()  # The violation is also logged, at any time.
    assert shown.page.evaluate(violation) == "connect-src"


@pytest.mark.parametrize("name", sweeps(["drills/tls-client-certificate-expired", "misleading/lost-state"], quick=1))
def test_findings_without_messages_are_reported(report, name: str) -> None:
    path = case(name)
    assert plugin(path, "summary")[0]["requests"] == 0
    assert report(path).page.locator(".finding").count() > 0


def test_paths_without_keys(report) -> None:
    path = case("incidents/flush-each-record-tls")
    rows = report(path).table("paths")
    assert [seconds(row["Round trip"]) for row in rows] == pytest.approx([0.07] * 3, rel=0.1)
    assert sum(number(row["Turns"]) for row in rows) == sum(row["turns"] for row in plugin(path, "connections"))
