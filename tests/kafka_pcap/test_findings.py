# SPDX-License-Identifier: GPL-2.0-or-later
"""The tables that are computed per window, however the traffic is divided into hosts, files and windows."""

import base64
import contextlib
import io
import itertools
import json
import lzma
import operator
import re
import subprocess
from pathlib import Path

import pytest

from kafka_pcap import workers
from kafka_pcap.captures import Span, index
from kafka_pcap.chunks import WINDOW_OVERLAP, Chunk, plan_windows
from kafka_pcap.cli import main
from kafka_pcap.findings import Finding, combine, group_copies, read_subjects
from kafka_pcap.timeline import Event, Source, find_copies
from tests.common.cases import CASES
from tests.common.marks import sweeps
from tests.common.messages import (
    METADATA,
    PRODUCE,
    compact,
    compact_array,
    heartbeat_request,
    heartbeat_response,
    int16,
    int32,
    request,
    response,
    string,
)
from tests.common.pcap_reader import frames
from tests.common.pcap_writer import Capture, Connection
from tests.common.tables import run_table, table_with_warnings
from tests.common.traffic import Client, Traffic
from tests.common.tshark import scratch_dir

pytestmark = pytest.mark.usefixtures("installed", "worker_threads")

LEAVE_GROUP = 13


def drill(name: str, folder: Path, target: str = "") -> Path:
    path = folder / f"{target or name}.pcapng"
    path.write_bytes(lzma.decompress((CASES / "drills" / f"{name}.pcapng.xz").read_bytes()))
    return path.resolve()


def in_windows(path: Path, percent: int = 45) -> list[str]:
    """Returns the options for two chunks, and for windows of this size. By default, there are three."""
    cost = sum(span.cost for span in index(path, path.parent, 1 << 30, 1 << 20).spans) >> 10
    return [f"--chunk-size={cost * 6 // 10}K", f"--overlap={cost // 10}K", f"--window-size={cost * percent // 100}K"]


def ingest(*arguments: str | Path, out: Path | None = None, status: int = 0) -> Path:
    out = out or scratch_dir()
    assert main(["ingest", "-o", str(out), "--workers=2", *map(str, arguments)]) == status
    return out


def rows(out: Path, query: str) -> list[dict]:
    with contextlib.redirect_stdout(io.TextIOWrapper(io.BytesIO())) as stdout:
        assert main(["sql", "--format=json", str(out), query]) == 0
    return [json.loads(line) for line in stdout.buffer.getvalue().splitlines()]


def plugin_rows(path: Path, name: str) -> list[dict]:
    return table_with_warnings(path, f"{name},contents=no")[0]


def assert_measured_like_the_plugin(out: Path, window: dict, path: Path, *options: str) -> None:
    """`path` has the packets of the window."""
    stderr = run_table(path, "findings,contents=no", options, check_stderr=False).stderr
    assert window["measured"] == re.findall(r"^kafka,findings: note: measured (.*)", stderr, re.M)
    assert len(window["measured"]) == 6
    key = {column: window[column] for column in ("file", "start_time", "end_time")}
    for name in "producers", "consumers":
        stored = [row for row in rows(out, f"FROM {name}") if key.items() <= row.items()]
        expected = [key | row for row in table_with_warnings(path, f"{name},contents=no", options)[0]]
        order = operator.itemgetter("client_id", "address", "topic", "topic_id")
        assert sorted(stored, key=lambda row: str(order(row))) == sorted(expected, key=lambda row: str(order(row)))


@pytest.mark.parametrize("name", sweeps(["broker-killed-below-min-isr", "healthy-burst"], quick=1))
def test_a_whole_capture_equals_the_plugin(scratch, name) -> None:
    path = drill(name, scratch)
    expected = plugin_rows(path, "findings")
    for options, runs in ([], 1), (in_windows(path)[:2], 3):
        out = ingest(path, *options)
        assert len(list(out.glob("chunks/*"))) == runs
        added = {"file": str(path), "window_length": None, "other_evidence": []}
        assert rows(out, "FROM findings") == [row | added for row in expected]
        assert rows(out, "FROM timeline") == [
            row | {"file": str(path), "time": pytest.approx(row["time"], abs=2e-6)}
            for row in plugin_rows(path, "timeline")
        ]
        (window,) = rows(out, "FROM windows")
        times = [frame.time_ns / 1e9 for frame in frames(path)]
        assert (window["file"], window["whole"]) == (str(path), True)
        assert [window["start_time"], window["end_time"]] == pytest.approx([min(times), max(times)], abs=2e-6)
        assert_measured_like_the_plugin(out, window, path)
    assert bool(expected) != name.startswith("healthy")


@pytest.mark.slow
def test_each_window_is_measured_like_the_plugin(scratch, capsys) -> None:
    path = drill("healthy-maintenance-at-client", scratch)
    out = ingest(path, *in_windows(path))
    windows, times = rows(out, "FROM windows"), [frame.time_ns / 1e9 for frame in frames(path)]
    names = [f'-ouat:kafka_topic_ids:"{row["topic_id"]}","{row["topic"]}"' for row in rows(out, "FROM topic_ids")]
    assert len(windows) == 3
    for window in windows:
        inside = [
            n for n, time in enumerate(times, 1) if window["start_time"] - 2e-6 < time < window["end_time"] + 2e-6
        ]
        part = scratch_dir() / "part.pcapng"
        subprocess.run(["editcap", "-r", path, part, f"{inside[0]}-{inside[-1]}"], check=True)
        assert_measured_like_the_plugin(out, window, part, *names)
    for name in "producers", "consumers":
        assert len(rows(out, f"SELECT DISTINCT start_time FROM {name}")) > 1
    rows(out, "findings")
    assert "parts were examined separately" in capsys.readouterr().err


def test_without_measurements_no_findings_do_not_look_healthy(scratch, capsys) -> None:
    out = ingest(drill("acls-missing", scratch), "--pref=kafka.detect_findings:off")
    assert rows(out, "SELECT measured FROM windows") == [{"measured": None}]
    assert rows(out, "findings") == []
    assert "nothing was measured, so findings may be missing" in capsys.readouterr().err


@pytest.mark.slow
def test_the_results_of_an_earlier_version_are_not_reused(scratch, capsys, monkeypatch) -> None:
    path = drill("acls-missing", scratch)
    with monkeypatch.context() as patch:
        patch.setattr("kafka_pcap.ingest.FORMAT", 2)
        out = ingest(path)
    expected = rows(out, "findings")
    capsys.readouterr()
    ingest(path, out=out)
    assert rows(out, "findings") == expected
    assert "reusing" not in capsys.readouterr().err


def test_record_contents_need_the_option(scratch) -> None:
    path = drill("timestamps-rejected", scratch)
    (complete,) = table_with_warnings(path, "findings")[0]
    assert [row["observed"] for row in rows(ingest(path, "--records"), "FROM findings")] == [complete["observed"]]
    assert [row["observed"] for row in rows(ingest(path), "FROM findings")] != [complete["observed"]]


def test_findings_that_span_windows_are_listed_once(scratch, capsys) -> None:
    """One host has two errors at the same time."""
    path = drill("acls-missing", scratch)
    out = ingest(path, *in_windows(path))
    assert re.search(r"events come from 3 overlapping windows of [\d.]+ s", capsys.readouterr().err)
    found, whole = rows(out, "FROM findings ORDER BY client_id"), plugin_rows(path, "findings")
    for row, expected in zip(found, sorted(whole, key=lambda row: row["client_id"]), strict=True):
        assert all(row[name] == expected[name] for name in ("kind", "topic", "group", "first_time", "last_time"))
        assert row["count"] < expected["count"] and re.search(
            rf"\b{row['count']}\b", "{title} {observed}".format(**row)
        )
        assert row["window_length"] < row["last_time"] - row["first_time"] and len(row["other_evidence"]) == 2
    events = rows(out, "SELECT time, event FROM timeline WHERE finding IS NOT NULL")
    assert sorted((row["event"], row["time"]) for row in events) == sorted(
        [("finding-started", row["first_time"]) for row in found]
        + [("finding-ended", row["last_time"]) for row in found]
    )
    windows = rows(out, "FROM windows")
    assert [row["whole"] for row in windows] == [False] * 3
    assert all(after["start_time"] < before["end_time"] for before, after in itertools.pairwise(windows))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "event"),
    sweeps([("member-crash-loop-at-coordinator", "rebalance"), ("broker-vanishes", "broker-lost")], quick=1),
)
def test_events_are_listed_once(scratch, name, event) -> None:
    """The second host has the same packets, and its clock is ahead."""
    path, other = drill(name, scratch), scratch_dir() / "other.pcapng"
    subprocess.run(["editcap", "-t", "0.5", path, other], check=True)
    expected = [row["frame"] for row in plugin_rows(path, "timeline") if row["event"] == event]
    out = ingest(path, other, *in_windows(path))
    assert expected
    assert [row["frame"] for row in rows(out, f"FROM timeline WHERE event = '{event}'")] == expected


@pytest.mark.slow
def test_the_last_member_leaves_once(scratch) -> None:
    """The windows of one host and the whole capture of another describe the event differently."""
    capture = Capture()
    member, other = Connection(capture).open(), Connection(capture, client_port=50001).open()
    for number in range(100):
        if number == 40:
            member.request(request(LEAVE_GROUP, 0, 1, string("leavers") + string("m")))
            left = member.response(response(1, int16(0)))[0]
        other.request(heartbeat_request(number))
        other.response(heartbeat_response(number))
    path, short = capture.write(scratch / "long.pcap"), scratch_dir() / "short.pcap"
    subprocess.run(["editcap", "-r", path, short, f"1-{left}"], check=True)
    (expected,) = plugin_rows(path, "timeline")
    (row,) = rows(ingest(path, short, in_windows(path, 60)[-1]), "FROM timeline")
    assert (row["event"], row["frame"]) == ("member-left", expected["frame"])


@pytest.mark.slow
@pytest.mark.parametrize("percent", sweeps([45, 110], quick=1))
def test_the_window_size_applies_to_a_single_chunk(scratch, percent: int) -> None:
    path = drill("acls-missing", scratch)
    out = ingest(path)
    messages = rows(out, "FROM messages ORDER BY ALL")
    ingest(path, in_windows(path, percent)[-1], out=out)
    windows = rows(out, "FROM windows")
    assert len(windows) >= 100 / percent
    assert {row["whole"] for row in windows} == {percent > 100}
    assert len(rows(out, "FROM findings")) == len(plugin_rows(path, "findings"))
    assert rows(out, "FROM messages ORDER BY ALL") == messages


@pytest.mark.slow
def test_a_reported_and_an_inferred_leader_change_are_one_event(scratch) -> None:
    """A window or capture that starts after the first Metadata response has to infer the change, a few frames later."""
    path, late = drill("healthy-maintenance-at-client", scratch), scratch_dir() / "late.pcapng"
    subprocess.run(["editcap", path, late, "1-1200"], check=True)
    expected, inferred = (
        [row["description"] for row in plugin_rows(each, "timeline") if row["event"] == "leader-changed"]
        for each in (path, late)
    )
    assert inferred and set(inferred).isdisjoint(expected)
    for arguments in [late], in_windows(path, 80):
        found = rows(ingest(path, *arguments), "FROM timeline WHERE event = 'leader-changed'")
        assert [row["description"] for row in found] == expected


@pytest.mark.slow
def test_the_end_of_a_window_is_not_the_end_of_the_capture(scratch) -> None:
    """The second window ends during a rebalance, whose end is in the third."""
    path = drill("healthy-consumer-group-scales", scratch)
    out = ingest(path, *in_windows(path))
    assert rows(out, f"SELECT frame FROM '{out}/chunks/*/timeline.parquet' WHERE state = 'rebalancing'")
    events = rows(out, "FROM timeline")
    assert all(" reached epoch " in row["description"] for row in events if row["event"] == "rebalance")
    assert "last evidence; it may continue after this window" in [row["description"] for row in events]


def test_hosts_are_compared_by_partition(scratch) -> None:
    """The second host repeats a part of the first one's event, and then sees other leaders."""
    paths = []
    for host, views in enumerate(([[1, 1, 1], [2, 3, 2]], [[1, 1], [2, 3], [3, 2]])):
        client = Client(Traffic(), address=f"10.0.0.{host + 1}")
        for leaders in views:
            client.traffic.wait(1000 + 100 * host)
            client.metadata([1, 2, 3], [[leader, *{1, 2, 3} - {leader}] for leader in leaders])
        paths.append(client.traffic.write(scratch / f"host-{'ab'[host]}.pcap"))
    assert rows(ingest(*paths), "SELECT partitions, leaders FROM timeline") == [
        {"partitions": ["orders-0", "orders-1", "orders-2"], "leaders": [2, 3, 2]},
        {"partitions": ["orders-0", "orders-1"], "leaders": [3, 2]},
    ]


@pytest.mark.slow
def test_listed_partitions_get_the_topic_names_of_all_captures(scratch) -> None:
    traffic, other = Traffic(), Client(Traffic(), address="10.0.0.2")
    for broker in 1, 2:
        Client(traffic, broker=broker, by_id={PRODUCE}).produce(traffic.batch(), traffic.batches)
    other.metadata([1, 2], has_id=True)
    path = traffic.write(scratch / "by-id.pcap")
    query = "SELECT partitions FROM timeline WHERE finding IS NULL"
    assert rows(ingest(path), query) == [{"partitions": [f"{other.topic.id_text}-0"]}]
    assert rows(ingest(path, other.traffic.write(scratch / "names.pcap")), query) == [{"partitions": ["orders-0"]}]


def test_evidence_leads_to_the_files_of_a_ring(scratch) -> None:
    path, ring = drill("broker-killed-below-min-isr", scratch), scratch_dir()
    subprocess.run(["editcap", "-c", "200", path, ring / "ring.pcapng"], check=True)
    files = sorted(str(file.resolve()) for file in ring.iterdir())

    def original(file: str, frame: int | str) -> int:
        return files.index(file) * 200 + int(frame)

    def evidence(row: dict) -> list[int]:
        assert row["filter"] == f"frame.number in {{{', '.join(map(str, row['frames']))}}}"
        parts = row, *row["other_evidence"]
        return sorted(original(part["file"], n) for part in parts for n in re.findall(r"\d+", part["filter"]))

    found = rows(ingest(ring), "FROM findings")
    assert any(row["other_evidence"] for row in found)
    assert list(map(evidence, found)) == [row["frames"] for row in plugin_rows(path, "findings")]

    out, times = ingest(ring, *in_windows(path)), [frame.time_ns / 1e9 for frame in frames(path)]
    found, events = rows(out, "FROM findings"), rows(out, "FROM timeline")
    assert found and events
    for row in found:
        assert pytest.approx(row["last_time"], abs=2e-6) in [times[frame - 1] for frame in evidence(row)]
    for row in events:
        assert row["time"] == pytest.approx(times[original(row["file"], row["frame"]) - 1], abs=2e-6)


@pytest.mark.slow
def test_windows_get_the_topic_names_of_all_captures(scratch) -> None:
    path = drill("share-lock-expires", scratch)
    (unnamed,) = plugin_rows(path, "findings")
    topic = int16(0) + compact(b"jobs") + base64.urlsafe_b64decode(unnamed["topic_id"] + "==") + b"\0\1" + int32(0)
    capture = Capture()
    client = Connection(capture).open()
    client.request(request(METADATA, 12, 1, bytes(4), tags=b"\0"))
    client.response(response(1, int32(0) + b"\1\0" + int32(1) + compact_array([topic + b"\0"]) + b"\0", b"\0"))
    other = capture.write(scratch / "other.pcap")
    query = "SELECT DISTINCT topic, topic_id FROM consumers WHERE topic IS DISTINCT FROM 'price-rules'"
    out = ingest(path, other, *in_windows(path)[:2])
    (named,) = rows(out, "FROM findings")
    assert "topic=jobs" in named["identity"] and "jobs-0" in named["title"] + named["observed"]
    assert f"topic={unnamed['topic_id']}" in unnamed["identity"]
    assert rows(ingest(path), query) == [{"topic": None, "topic_id": unnamed["topic_id"]}]
    assert rows(out, query) == rows(ingest(path, other), query) == [{"topic": "jobs", "topic_id": None}]


def test_two_hosts(scratch) -> None:
    paths = [drill(f"no-controller-at-{host}", scratch) for host in ("broker", "client")]
    stalled, failing = rows(ingest(*paths), "FROM findings ORDER BY kind DESC")
    assert (stalled["kind"], stalled["count"], failing["kind"]) == ("request-stalled", 1, "connection-failing")
    assert sorted(each["file"] for each in [stalled, *stalled["other_evidence"]]) == list(map(str, paths))


@pytest.mark.slow
def test_a_failed_window_is_reported_and_resumed(installed, scratch, capsys) -> None:
    path, script = drill("wrong-password", scratch), scratch / "tshark"
    script.write_text(f"""#!/bin/sh
        case $* in *findings.csv*) mkdir '{scratch}/failed' 2>/dev/null && kill -KILL $$; esac
        exec '{installed}' "$@"
    """)
    script.chmod(0o755)
    arguments = path, *in_windows(path), f"--tshark={script}"
    out = ingest(*arguments, status=1)
    assert "not examined for findings: tshark ended with status -9" in capsys.readouterr().err
    assert len(rows(out, "FROM windows WHERE measured IS NULL")) == 1
    assert "errors, so rows and findings may be missing" in capsys.readouterr().err
    ingest(*arguments, out=out)
    assert "reusing 2 of 3 parts" in capsys.readouterr().err
    (row,) = rows(out, "FROM findings")
    assert len(row["other_evidence"]) == 2


@pytest.mark.parametrize("size", [1, 10_000, 25_000, 99_000, 100_000])
def test_windows_are_full_and_overlap(size: int) -> None:
    spans = [Span(Path("a"), (0, 0), b"header", n * 1000, 1000, packets=0) for n in range(100)]
    chunks = [Chunk((), tuple(spans[:60]), True, False), Chunk(tuple(spans[50:60]), tuple(spans[60:]), False, True)]
    windows = [[span.offset for span in window.body] for window in plan_windows(chunks, size)]
    assert {len(window) for window in windows} == {max(1, size // 1000)}
    assert (windows[0][0], windows[-1][-1]) == (0, 99_000)
    for before, after in itertools.pairwise(windows):
        assert before[0] < after[0] <= before[-1] + 1000 - (size > 1) * size * WINDOW_OVERLAP


@pytest.mark.parametrize("count", [1, 2, 16])
def test_windows_fit_in_the_memory_of_the_workers(count: int) -> None:
    chunk = 768 << 20
    for window in (workers.window_size(share, chunk) for share in range(1, count + 1)):
        at_once = workers.window_count(count, chunk, window)
        assert at_once * (workers.BASE_MEMORY + window) <= count * (workers.BASE_MEMORY + chunk)
    assert workers.window_count(count, chunk, workers.window_size(count, chunk)) == 1
    assert workers.window_count(count, chunk, chunk) == count


def finding(*subjects: str, start: int = 0, end: int = 10, kind: str = "k", **columns) -> Finding:
    """Spaces separate the parts of a subject, which is also its title."""
    title, *similar = subjects or [""]
    parts = [[f"kind={kind}", *subject.split()] for subject in (title, *similar)]
    row = dict.fromkeys(("observed", "cause", "count")) | {"effects": [], "effect_kinds": [], "frames": [1]}
    row["effect_subjects"] = [f"kind={each}" for each in columns.get("effect_kinds", [])]
    row |= {"similar_counts": [None] * len(similar), "effect_counts": [None] * len(row["effect_subjects"])}
    row |= {"kind": kind, "severity": "warning", "title": title, "similar": similar}
    row |= {"subjects": list(map("\t".join, parts)), "identity": [p for p in parts[0] if all(p in s for s in parts)]}
    row |= {"first_time": start * 10**6, "last_time": end * 10**6} | columns
    window = Chunk((), (Span(Path("a"), (0, 0), times=(0, 100)),), True, True)
    return Finding(window, row, read_subjects(row, {"topic=ID": "topic=t"}))


@pytest.mark.parametrize(
    ("one", "other", "are_copies"),
    [
        (finding("topic=t"), finding("topic=t group=g", start=12, end=20), True),
        (finding("broker=1 address=10.0.0.1"), finding("address=10.0.0.1"), True),
        (finding("topic=t"), finding("topic=ID"), True),
        (finding("group=a", "group=b"), finding("group=c", "group=b topic=t"), True),
        (finding("group=a", "group=b"), finding("group=c"), False),
        (finding(), finding(start=16, end=20), False),
        (finding(), finding(kind="other"), False),
        (finding("topic=t"), finding("group=g"), False),
        (finding("topic=A"), finding("topic=B"), False),
        (finding("partition=0"), finding("partition=1"), False),
        (finding("topic=t partition=0"), finding("topic=t"), False),
        (finding("error=87"), finding("error=10"), False),
        (finding("host=10.0.0.7"), finding("host=10.0.0.8"), False),
        (finding("address=fd00::1"), finding("address=fd00::2"), False),
    ],
)
def test_only_copies_are_merged(one: Finding, other: Finding, are_copies: bool) -> None:
    assert len(group_copies([[one], [other]])) == (1 if are_copies else 2)
    assert len(group_copies([[one, other]])) == 2


@pytest.mark.parametrize(
    ("name", "observations", "copies"),
    [
        ("leader-changed", [(0, 10), (1, 90)], [1]),
        ("leader-changed", [(0, 10), (2, 210)], []),  # A later capture.
        ("transaction-aborted", [(0, 10), (1, 10), (0, 11), (1, 11), (0, 12), (1, 30)], [1, 3]),
        ("broker-lost", [(0, 10), (1, 90), (2, 210)], [1]),
    ],
)
def test_copies_of_events(name: str, observations: list[tuple[int, int]], copies: list[int]) -> None:
    hosts = [Source(ring, start * 1e6, (start + 100) * 1e6) for ring, start in enumerate((0, 1, 200))]
    events = (Event(n, hosts[host], name, None, time * 10**6, None) for n, (host, time) in enumerate(observations))
    assert list(find_copies(events)) == copies


def test_a_vague_finding_does_not_join_distinct_ones() -> None:
    vague, one, other = finding(), finding("topic=a"), finding("topic=b")
    assert group_copies([[vague], [one], [other]]) == [[vague, one], [other]]
    assert group_copies([[one], [vague, one]]) == [[one, one], [vague]]


def test_the_most_severe_copy_gets_the_period_and_effects_of_all() -> None:
    mild = finding(title="mild", count=9, effects=["lag of 5", "stall"], effect_kinds=["lag", "stall"])
    severe = finding(
        title="severe", start=8, end=30, count=2, severity="error", effects=["lag of 70"], effect_kinds=["lag"]
    )
    row = combine([mild, severe])
    assert (row["title"], row["count"], row["first_time"], row["last_time"]) == ("severe", 2, 0, 30 * 10**6)
    assert (row["effects"], row["effect_kinds"]) == (["lag of 70", "stall"], ["lag", "stall"])
    assert row["effect_subjects"] == ["kind=lag", "kind=stall"]
    assert [(each["title"], each["effects"]) for each in row["other_evidence"]] == [("mild", ["lag of 5", "stall"])]
    row = combine([finding(start=5, end=5), finding(start=6, end=6)])
    assert row["first_time"] == row["last_time"]


def test_a_merged_finding_has_the_subjects_of_all_copies() -> None:
    first, second, third = "topic=a partition=0", "topic=a partition=1", "topic=b partition=0"
    row = combine([finding(second), finding(first, second, count=9), finding(second, third, similar_counts=[7])])
    assert (row["title"], row["similar"], row["identity"]) == (first, [second, third], ["kind=k"])
    assert len(row["subjects"]) == 3 and row["similar_counts"] == [None, 7]
