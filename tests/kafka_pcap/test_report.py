# SPDX-License-Identifier: GPL-2.0-or-later
"""The report command. browser/ tests how its page looks."""

import html
import lzma
import os
import re
import shutil
import signal
import tempfile
from pathlib import Path

import pytest

from kafka_pcap.cli import main
from kafka_pcap.report.charts import EVENTS, Charts
from kafka_pcap.report.data import Lines
from tests.common.cases import CASES, case
from tests.common.pcap_writer import Capture, Connection
from tests.common.tables import table
from tests.common.tshark import REPO, scratch_dir
from tests.project.docs import example_capture

pytestmark = pytest.mark.usefixtures("worker_threads")

LOST_RECORDS = REPO / "captures" / "findings" / "lost-records.pcap.gz"


@pytest.fixture(scope="module")
def ingested(installed) -> Path:
    folder = scratch_dir()
    assert main(["ingest", str(LOST_RECORDS), "-o", str(folder)]) == 0
    return folder


def test_the_page_has_the_findings_and_charts_but_no_secrets(installed, scratch) -> None:
    login, output = example_capture.write(scratch / "login.pcap"), scratch / "report.html"
    assert main(["report", str(LOST_RECORDS), str(login), "--pref=kafka.show_passwords:TRUE", "-o", str(output)]) == 0
    page = html.unescape(output.read_text(encoding="utf-8"))
    (finding,) = table(LOST_RECORDS, "findings,contents=no")
    for text in finding["title"], finding["observed"], finding["filter"], 'id="chart-produced"', "payments":
        assert text in page
    for secret in example_capture.PASSWORD.decode(), "user-17":
        assert secret not in page


@pytest.mark.parametrize(("records", "is_partial", "is_drawn"), [(0, True, False), (0, False, True), (5, True, True)])
def test_a_subject_is_drawn_at_zero_only_if_all_was_read(records: int, is_partial: bool, is_drawn: bool) -> None:
    charts = Charts({"start": 0, "span": 2, "width": 1, "buckets": 2}, [], set())
    figure = charts.records(Lines({"group a": {0: 0, 1: records}}, {}), is_fetched=True, is_partial=is_partial)
    assert (figure is not None) == is_drawn


def test_an_unrelated_finding_does_not_hide_the_worst_lag() -> None:
    charts = Charts({"start": 0, "span": 2, "width": 1, "buckets": 2}, [], set())
    figure = charts.lag(Lines({"group a": {0: 5, 1: 5}}, {"group b": {0: 900, 1: 900}}), is_committed=True)
    assert [trace["visible"] for trace in figure["data"]] == [True, True]


def test_every_event_of_the_plugin_has_a_marker() -> None:
    source = (REPO / "plugin" / "analyzer" / "report" / "overview" / "timeline.c").read_text(encoding="utf-8")
    assignments = re.findall(r"\[(?:KAFKA_TIMELINE_\w+|COLUMN_EVENT)\] = [^{].*", source)
    names = set(re.findall(r'"(.*?)"', "".join(assignments)))
    assert names == {*EVENTS, "finding-started", "finding-ended"}
    assert len(set(EVENTS.values())) == len(EVENTS)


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


@pytest.mark.slow
@pytest.mark.parametrize("content", ["short text", "text", "HTTP"])
def test_input_without_kafka_fails(installed, scratch, capsys, content: str) -> None:
    path = scratch / "input"
    if content == "HTTP":
        web = Connection(Capture(), server_port=80).open()
        web.request(b"GET / HTTP/1.1\r\nHost: example.org\r\n\r\n")
        web.capture.write(path)
    else:
        path.write_text("hi\n" if content == "short text" else "This is not a capture.\n" * 100)
    assert main(["report", str(path), "-o", str(scratch / "report.html")]) == 1
    (line,) = re.findall(r"(?:warning|error): .*", capsys.readouterr().err)
    assert re.match(rf"error: {path}: .*(no Kafka messages were found|a capture file)", line)
    assert list(scratch.iterdir()) == [path]


@pytest.mark.slow
def test_default_names(ingested, scratch, capsys, monkeypatch) -> None:
    monkeypatch.chdir(scratch)
    gzip = REPO / "captures" / "java-4.4-produce-fetch-gzip.pcapng"
    for inputs, name in [
        ([LOST_RECORDS], "lost-records.html"),
        ([gzip], "java-4.4-produce-fetch-gzip.html"),
        ([ingested], f"{ingested.name}.html"),
        ([LOST_RECORDS, gzip], "kafka-report.html"),
    ]:
        assert main(["report", *map(str, inputs)]) == 0
        assert f"wrote {name}\n" in capsys.readouterr().err and (scratch / name).is_file()
    assert main(["report", str(LOST_RECORDS)]) == 0
    (scratch / "lost-records.html").write_text("a postmortem")
    assert main(["report", str(LOST_RECORDS)]) == 1 and "is not a report" in capsys.readouterr().err
    assert (scratch / "lost-records.html").read_text() == "a postmortem"


@pytest.mark.slow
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
