# SPDX-License-Identifier: GPL-2.0-or-later
"""The report command, and its page as a browser shows it."""

import base64
import lzma
import os
import re
import shutil
import signal
import subprocess
import tempfile
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path

import duckdb
import pytest
from playwright.sync_api import Page

from kafka_pcap.cli import main
from kafka_pcap.report.charts import EVENTS
from tests.common.cases import CASES, case
from tests.common.fetch import fetch_request, fetch_response
from tests.common.messages import array, int16, int32, int64, produce_response, request, response, string
from tests.common.pcap_writer import ACK, CLIENT, FIN, RST, SERVER, Capture, Connection
from tests.common.records import Batch, Record
from tests.common.tables import run_table, table
from tests.common.tshark import REPO, scratch_dir
from tests.kafka_pcap.browser import Report, chromium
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


@pytest.mark.parametrize("name", ["drills/broker-killed-below-min-isr", "incidents/advertised-unreachable"])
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
    assert [row[3] for row in report(path).rows("events")] == [row["description"] for row in changes]


def test_numbers_equal_the_tables(report, ingested) -> None:
    shown, plugin = report(ingested), table(case(INCIDENT), "topics")
    ((requests, replication),) = query(
        ingested, "SELECT count(request_key), count_if(follower AND request_key NOTNULL) FROM messages"
    )
    assert f"{requests:,} requests ({replication:,} for replication)" in shown.text("header")
    assert sum(number(row[-2]) for row in shown.rows("clients")) == requests - replication
    assert sum(number(row[1]) for row in shown.rows("brokers")) == requests - replication

    # The page counts what was on the wire, which kafka,topics divides by status.
    statuses = "records", "failed", "duplicate", "unacknowledged", "aborted", "before_fetch_offset"
    width = shown.page.evaluate("document.getElementById('chart-throughput').data[0].x.slice(0, 2)")
    width = (datetime.fromisoformat(width[1]) - datetime.fromisoformat(width[0])).total_seconds()
    for column, flow, api in (2, "produced", "Produce"), (3, "fetched", "Fetch"):
        rows = [row for row in plugin if row["api"] == api]
        records = sum(row[status] or 0 for row in rows for status in statuses)
        assert sum(number(row[column]) for row in shown.rows("topics")) == records > 0
        assert sum(shown.values("throughput", flow)) * width == pytest.approx(sum(row["bytes"] for row in rows), 1e-4)
    ((replicated,),) = query(ingested, "SELECT sum(bytes) FROM partitions WHERE follower")
    assert sum(shown.values("throughput", "replicated")) * width == pytest.approx(replicated, 1e-4)

    ((percentiles,),) = query(
        ingested, "SELECT quantile_disc(latency, [0.5, 0.99, 1]) FROM messages WHERE api = 'Produce'"
    )
    (cells,) = [row[-3:] for row in shown.rows("brokers") if row[-1] != "–"]
    assert list(map(seconds, cells)) == pytest.approx(percentiles, 0.005)
    assert max(shown.values("latency", "Produce max")) == pytest.approx(percentiles[-1], 0.005)

    events = Counter(event for (event,) in query(ingested, "SELECT event FROM timeline WHERE finding IS NULL"))
    listed = Counter()
    for row in shown.rows("events"):
        listed[row[1]] += 1 + int(row[-2] or 0)
    assert listed == events
    assert {"leader changed", "admin change"} <= shown.traces("timeline").keys()


@pytest.mark.parametrize("name", [INCIDENT, "incidents/not-enough-replicas"])
def test_the_header_agrees_with_the_summary(report, name: str) -> None:
    summary = table(case(name), "summary", check_stderr=False)
    sections = Counter(row["section"] for row in summary)
    roles = "producer", "consumer", "client"
    clients = {(row["address"], row["client_id"]) for row in summary if row["section"] in roles}
    header = " ".join(report(case(name)).text("header").split())
    for count, noun in (
        (len(clients), "client"),
        (sections["topic"], "topic"),
        (summary[0]["requests"], "request"),
    ):
        assert f" {count:,} {noun}" in header
    assert " 0 error responses" in header or "routine or not" in header


def test_every_event_of_the_plugin_has_a_marker() -> None:
    source = (REPO / "plugin" / "report" / "overview" / "timeline.c").read_text(encoding="utf-8")
    assignments = re.findall(r"\[(?:KAFKA_TIMELINE_\w+|COLUMN_EVENT)\] = [^{].*", source)
    names = set(re.findall(r'"(.*?)"', "".join(assignments)))
    assert names == {*EVENTS, "finding-started", "finding-ended"}
    assert len(set(EVENTS.values())) == len(EVENTS)


def test_errors_equal_those_of_the_plugin(report) -> None:
    path = REPO / "captures" / "java-4.4-errors.pcapng"
    first_errors = {row["frame"]: (row["error"], row["api"]) for row in reversed(table(path, "errors"))}
    shown = report(path)
    assert {(row[0], row[1]): number(row[2]) for row in shown.rows("errors")} == Counter(first_errors.values())
    assert "other" in shown.traces("errors")
    assert sum(sum(shown.values("errors", name)) for name in shown.traces("errors")) == len(first_errors)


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
    assert max(shown.values("latency", "other max")) < 0.01
    assert shown.values("latency", "Produce p50") == [2.0]
    produced = shown.traces("throughput")["produced"]["y"]
    assert (set(produced[:6]), set(produced[7:18])) == ({0}, {None})
    assert shown.values("lag", "group billing") == [50 - 10]
    assert shown.values("lag", "fetch lag")[-1] == 50 - 1


@pytest.mark.parametrize(
    ("name", "style", "headline", "reason"),
    [
        ("drills/healthy-idle-connections-closed", "healthy", "No findings", "No gaps"),
        ("drills/healthy-long-polls", "note", "Findings: 1 note", "No gaps"),
        ("drills/healthy-capture-gaps", "unknown", "No findings in what could be read", "segments are missing"),
        ("drills/healthy-tls-long-polls", "unknown", "No Kafka messages could be read", "not decrypted"),
    ],
)
def test_only_a_readable_capture_looks_healthy(report, name: str, style: str, headline: str, reason: str) -> None:
    shown = report(case(name))
    assert shown.text(f".verdict.{style} h2") == headline
    assert reason in shown.text("#unread")


@pytest.mark.parametrize("event", ["shutdown", "early end", "packet loss"])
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
    assert ("No gaps" in shown.text("#unread")) == (gaps is None)


def test_a_request_before_the_capture_is_not_a_gap(report) -> None:
    path = case("drills/congested-uplink")
    assert any(row["api"] is None for row in table(path, "messages"))
    assert table(path, "summary")[0]["gaps"] is None
    assert "No gaps" in report(path).text("#unread")


def test_a_corrupt_capture_does_not_look_healthy(report, scratch) -> None:
    path = scratch / "truncated.pcapng"
    path.write_bytes(case("drills/healthy-long-polls").read_bytes()[:-30])
    assert "error: truncated.pcapng" in report(path, status=1).text(".verdict.unknown")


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


def test_windows_are_stated(report) -> None:
    shown = report(case("drills/healthy-broker-restart"), "--chunk-size=1M", "--overlap=200K", "--window-size=2M")
    assert re.search(r"examined in \d+ windows", shown.text(".verdict.unknown"))
    assert shown.text("#measured").count("Window") > 1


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
        for place in "#findings", "#clients", "#topics":
            assert name in shown.text(place)
        assert f"group {name[:8]}" in shown.text("#chart-timeline .ytick")
    assert f"group {HOSTILE[0][:8]}" in shown.text("#chart-lag .legendtext")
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
    assert [sum(number(row[column]) for row in topics) for column in (1, 2)] == [1000, 8 * 1000]
    assert sum(number(row[-1]) for row in shown.rows("clients")) == sum(number(row[2]) for row in brokers) == 8 * 200
    assert "194 more groups" in shown.text("#chart-timeline") and "197 more groups" in shown.traces("lag")
    omitted = sum(map(number, re.findall(r"([\d,]+) ×", shown.text("#omitted-findings"))))
    assert [(shown.page.locator(".finding").count() + omitted,)] == query(folder, "SELECT count(*) FROM findings")
    ((events,),) = query(folder, "SELECT count(*) FROM timeline WHERE finding IS NULL")
    unlisted = number(re.search(r"Omitted: (\S+) events", shown.text("#events"))[1])
    assert unlisted + sum(1 + int(row[-2] or 0) for row in shown.rows("events")) == events
    assert max(len(shown.rows(section)) for section in ("clients", "topics", "events")) <= 40


def test_zooming_and_printing(report, ingested) -> None:
    shown = report(ingested)
    ranges = "[...document.querySelectorAll('[id^=chart-]')].map(chart => String(chart.layout.xaxis.range))"
    (whole,) = set(shown.page.evaluate(ranges))
    box = shown.page.locator("#chart-latency .nsewdrag").bounding_box()
    shown.page.mouse.move(box["x"] + 100, box["y"] + 30)
    shown.page.mouse.down()
    shown.page.mouse.move(box["x"] + 300, box["y"] + 30, steps=3)
    shown.page.mouse.up()
    shown.page.wait_for_function(f"new Set({ranges}).size == 1 && {ranges}[0] != '{whole}'")
    shown.page.locator("#chart-throughput .nsewdrag").dblclick(force=True)
    shown.page.wait_for_function(f"{ranges}.every(range => range == '{whole}')")
    assert shown.page.pdf().startswith(b"%PDF")


def test_the_policy_forbids_requests(report, ingested) -> None:
    shown = report(ingested)
    shown.check()
    violation = """new Promise(resolve => {
        addEventListener('securitypolicyviolation', event => resolve(event.effectiveDirective));
        fetch('http://127.0.0.1:9/').catch(() => setTimeout(resolve, 5000));
    })"""
    assert shown.page.evaluate(violation) == "connect-src"
    shown.incidents.clear()


@pytest.fixture
def temporary(scratch, monkeypatch) -> Path:
    """The folder for temporary files."""
    (scratch / "tmp").mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(scratch / "tmp"))
    return scratch / "tmp"


def test_replacing_a_report_among_the_captures(installed, scratch, temporary) -> None:
    capture, output = scratch / "healthy.pcapng", scratch / "report.html"
    capture.write_bytes(lzma.decompress((CASES / "drills" / "healthy-burst.pcapng.xz").read_bytes()))
    output.write_text("earlier")
    output.chmod(0o644)
    assert main(["report", str(scratch), "-o", str(output)]) == 0
    assert "verdict healthy" in output.read_text(encoding="utf-8")
    assert output.stat().st_mode & 0o777 == 0o600
    assert set(scratch.rglob("*")) == {capture, output, temporary}


@pytest.mark.parametrize(("action", "status"), [("kill -INT", 130), ("kill -TERM", 130), (":", 1)])
def test_failure_leaves_nothing(installed, scratch, temporary, action: str, status: int) -> None:
    tshark, output = scratch / "tshark", scratch / "report.html"
    tshark.write_text(f"""#!/bin/sh
        case $* in *output=*) {action} {os.getpid()}; exit 3; esac
        exec '{installed}' "$@"
    """)
    tshark.chmod(0o755)
    output.write_text("earlier")
    previous = signal.signal(signal.SIGINT, signal.default_int_handler)  # A shell's background jobs ignore it.
    try:
        assert main(["report", str(case("hostile-names")), f"--tshark={tshark}", "-o", str(output)]) == status
    finally:
        signal.signal(signal.SIGINT, previous)
    assert output.read_text() == "earlier"
    assert set(scratch.rglob("*")) == {tshark, output, temporary}


def test_rejected_arguments(ingested, scratch, capsys) -> None:
    capture, output = shutil.copy(case("hostile-names"), scratch), scratch / "report.html"
    assert main(["ingest", capture, "--records", "-o", str(scratch / "records")]) == 0
    unfinished = shutil.copytree(ingested, scratch / "unfinished")
    (unfinished / ".unfinished").touch()
    for arguments, message in [
        ([scratch / "records", "-o", output], "ingested with --records"),
        ([unfinished, "-o", output], "unfinished"),
        ([ingested, capture, "-o", output], "must be the only input"),
        ([capture, "-o", capture], "is not an HTML file"),
        ([capture, "-o", scratch / "missing" / "report.html"], "cannot write"),
    ]:
        assert main(["report", *map(str, arguments)]) == 1
        assert message in capsys.readouterr().err
    assert not output.exists()
