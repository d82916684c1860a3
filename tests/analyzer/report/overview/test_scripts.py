# SPDX-License-Identifier: GPL-2.0-or-later
"""Exit statuses, live output, and several tables in one run."""

import json
import os
import re
import select
import subprocess
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.manifest import capture
from tests.common.marks import sweeps
from tests.common.messages import PRODUCE
from tests.common.tables import TABLES, pick, run_table, table, text_of, z_option
from tests.common.traffic import Client, Traffic
from tests.common.tshark import Tshark

RECORD_TOO_LARGE = 10


def status(path: Path, *arguments: str) -> int:
    return Tshark().read(path, ["-q", *arguments], check_status=False, check_stderr=False).returncode


@pytest.mark.parametrize(
    ("name", "statuses"),
    [
        ("incidents/broker-killed", [20, 20, 20]),
        ("drills/poll-timeout", [0, 20, 20]),
        ("drills/never-commits", [0, 0, 20]),
        ("drills/healthy-broker-restart", [0, 0, 0]),
        ("drills/healthy-tls-rolling-restart", [21, 21, 21]),
        ("drills/tls-client-certificate-expired", [20, 20, 20]),
    ],
)
def test_exit_status(name: str, statuses: list[int]) -> None:
    severities = "error", "warning", "note"
    assert [status(case(name), "-z", f"kafka,findings,fail={severity}") for severity in severities] == statuses
    assert status(case(name), "-z", "kafka,findings") == 0


def test_unreadable_traffic_is_not_success(scratch: Path) -> None:
    healthy, fail = case("drills/healthy-broker-restart"), ("-z", "kafka,findings,fail=error")
    assert status(Traffic().write(scratch / "empty.pcap"), *fail) == 21
    assert status(healthy, "-o", "kafka.detect_findings:off", *fail) == 21
    assert status(healthy, "-o", "kafka.use_builtin:TRUE", *fail) == 21
    mixed = scratch / "mixed.pcapng"
    subprocess.run(["mergecap", "-w", mixed, healthy, case("drills/healthy-tls-long-polls")], check=True)
    assert status(mixed, *fail) == 21


def test_exit_status_covers_all_periods_and_loses_no_output() -> None:
    arguments = ["-q", "-M", "850", "-z", "io,phs", "-z", "kafka,findings,fail=error"]
    result = Tshark().read(case("drills/record-too-large"), arguments, check_status=False, check_stderr=False)
    assert result.returncode == 20 and "Protocol Hierarchy" in result.text


def rejections(scratch: Path, *phases: tuple[int, int]) -> Path:
    """Writes one Produce request per second. Each phase is a number of seconds and an error code."""
    client = Client(Traffic())
    for offset, error in enumerate(error for seconds, error in phases for _ in range(seconds)):
        client.produce(client.traffic.batch(), offset, error=error)
        client.traffic.wait(1000)
    return client.traffic.write(scratch / "rejections.pcap")


def test_interval_reports_new_and_ended_findings(scratch: Path) -> None:
    path = rejections(scratch, (7, 0), (10, RECORD_TOO_LARGE), (20, 0), (10, RECORD_TOO_LARGE))
    start = table(path, "summary")[0]["first_time"]
    rows = table(path, "findings,interval=5")
    assert [(round(row["status_time"] - start), *pick(row, "status", "kind")) for row in rows] == [
        (10, "new", "persistent-error"),
        (30, "ended", "persistent-error"),
        (40, "new", "persistent-error"),
        (46, "ongoing", "persistent-error"),
    ]
    assert text_of(rows[-1]) == text_of(table(path, "findings")[0])
    assert "status" not in table(path, "findings")[0]


@pytest.mark.parametrize(
    "name", ["incidents/broker-killed", "drills/broker-frozen", "drills/slow-consumer", "drills/tls-broker-frozen"]
)
def test_interval_ends_with_the_findings_of_the_whole_capture(name: str) -> None:
    final = table(case(name), "findings", check_stderr=False)
    last = {row["kind"]: row["status"] for row in table(case(name), "findings,interval=1", check_stderr=False)}
    kinds = {row["kind"] for row in final}
    effects = {kind for row in final for kind in row["effect_kinds"]}
    assert {kind for kind, status in last.items() if status != "withdrawn"} - (effects - kinds) == kinds != set()


@pytest.mark.parametrize("name", ["tls-client-certificate-expired", "poll-timeout", "mtu-black-hole"])
def test_growing_finding_is_not_withdrawn(name: str) -> None:
    (final,) = table(case(f"drills/{name}"), "findings", check_stderr=False)
    rows = table(case(f"drills/{name}"), "findings,interval=1", check_stderr=False)
    statuses = {row["status"] for row in rows if row["kind"] == final["kind"]}
    assert "new" in statuses and "withdrawn" not in statuses


def test_transaction_that_commits_after_all_is_withdrawn() -> None:
    tshark = Tshark(extra_env=(("WIRESHARK_DEBUG_WMEM_OVERRIDE", "strict"),))  # no zeros follow an allocation
    text = tshark.read(
        case("drills/healthy-long-transactions"), ["-q", "-z", "kafka,findings,interval=2"], check_stderr=False
    ).text
    assert set(re.findall(r"^\S+ \S+ UTC (.*) note: .*\s+\[open-transaction\]", text, re.M)) == {"new", "withdrawn"}


def test_interval_waits_for_a_name_that_links_two_producers(scratch: Path) -> None:
    traffic = Traffic()
    for client in Client(traffic, by_id=[PRODUCE]), Client(traffic, broker=2):
        for offset in range(100, 110):
            client.produce(traffic.batch(), offset)
            traffic.wait(500)
    client.metadata([1, 2], [[2, 1]], has_id=True)
    assert status(traffic.write(scratch / "late.pcap"), "-z", "kafka,findings,interval=1,fail=error") == 20


def test_streaming_invents_no_event(scratch: Path) -> None:
    client = Client(Traffic(), member="")
    client.commit(5)
    client.traffic.wait(2000)
    client.fetch(5)
    assert table(client.traffic.write(scratch / "manual.pcap"), "changes", ["-l"]) == []
    rows = table(case("drills/nat-drops-idle-connections"), "timeline", ["-l"], check_stderr=False)
    assert rows and not any(row["event"].startswith("broker") for row in rows)


def test_interval_needs_one_pass() -> None:
    assert status(case("drills/poll-timeout"), "-2", "-z", "kafka,findings,interval=5") == 1


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        ("errors", b"MESSAGE_TOO_LARGE"),
        ("findings,interval=2", b"persistent-error"),
        ("timeline", b"finding-started"),
    ],
)
@pytest.mark.parametrize("output_format", ["text", "csv", "json"])
def test_rows_appear_while_the_input_is_open(scratch: Path, spec: str, expected: bytes, output_format: str) -> None:
    command = Tshark().command(["-r", "-", "-q", "-l", *z_option(spec, output_format)])
    data = rejections(scratch, (300, RECORD_TOO_LARGE)).read_bytes()
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as tshark:
        output = b""
        tshark.stdin.write(data[:30000])
        tshark.stdin.flush()
        while expected not in output and select.select([tshark.stdout], [], [], 60)[0]:
            block = os.read(tshark.stdout.fileno(), 4096)
            assert block
            output += block
        tshark.communicate(data[30000:])
    assert expected in output


@pytest.mark.parametrize("name", sweeps(["errors", "groups", "changes", "transactions", "timeline"], quick=1))
def test_streaming_changes_no_row(name: str) -> None:
    path = case("incidents/healthy-rolling-restart")
    streamed, stored = (
        sorted(run_table(path, name, flags, check_stderr=False).text.splitlines()) for flags in (["-l"], [])
    )
    # The name of a topic ID or the ID of a broker may follow the row, as may a transaction's WriteTxnMarkers.
    late = "topic", "topic_id", "broker", "partitions", "offsets", "requests"
    rows = [[{**json.loads(line), **dict.fromkeys(late)} for line in lines] for lines in (streamed, stored)]
    assert rows[0] == rows[1] != []


def test_tables_print_in_order_with_titles(tshark: Tshark) -> None:
    path = capture("java-4.4-errors").path
    names = ["summary", "errors", "findings", "clients"]
    text = tshark.read(path, ["-q", *(word for name in names for word in ("-z", f"kafka,{name}"))]).text
    alone = [run_table(path, name, output_format="text").text for name in names]
    assert text == "\n".join(f"== kafka,{name}\n{output}" for name, output in zip(names, alone, strict=True))
    both = tshark.read(path, ["-q", *z_option("errors"), *z_option("clients")]).text
    assert both == run_table(path, "errors").text + run_table(path, "clients").text


@pytest.mark.slow
@pytest.mark.parametrize("name", TABLES)
def test_time_is_the_unix_time_of_the_frame(tshark: Tshark, name: str) -> None:
    path = case("incidents/healthy-rolling-restart")
    columns = dict(re.findall(r"^  (\w*time) \(([^)]+)\)", run_table(path, f"{name},help").text, re.M))
    assert columns.get("time", "Unix time") == "Unix time"
    assert set(columns.values()) <= {"Unix time"} or name == "messages"  # whose throttle_time is a duration
    if name in ("timeline", "errors", "groups", "slow", "transactions", "changes"):
        row = table(path, name)[0]
        time = tshark.read(path, ["-c", str(row["frame"]), "-T", "fields", "-e", "frame.time_epoch"]).text.split()[-1]
        assert row["time"] == pytest.approx(float(time), abs=2e-6, rel=0)
