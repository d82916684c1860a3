# SPDX-License-Identifier: GPL-2.0-or-later
"""Wireshark's text windows show what tshark prints, and their buttons lead to the evidence."""

import re
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.gui import wireshark
from tests.common.manifest import capture
from tests.common.pcap_reader import frames
from tests.common.records import Batch
from tests.common.tables import run_table, table

INCIDENT = "drills/broker-frozen"
BUTTON = re.compile(r"^\[(.*)\] ?(.*)\n", re.MULTILINE)


def frame_count(path: Path) -> int:
    return sum(1 for _ in frames(path))


def window(
    path: Path, spec: str = "findings", *options: str, loaded: int | None = None, pass_frames: int = 0
) -> tuple[str, dict[str, str]]:
    """Returns the text of a window, and the filter that each button applies."""
    gui = wireshark(frame_count(path) if loaded is None else loaded, pass_frames=pass_frames)
    output = gui.read(path, ["-q", *options, "-z", f"kafka,{spec}"], check_stderr="-M" not in options).text
    buttons = dict(BUTTON.findall(output))
    assert buttons.pop("Copy") == "the text" or output.startswith("OUT OF DATE")
    return BUTTON.sub("", output), buttons


@pytest.mark.parametrize("name", ["findings", "summary"])
def test_findings_lead_to_their_frames(name: str) -> None:
    path = case(INCIDENT)
    text, buttons = window(path, name, "-2")
    rows = table(path, "findings", ["-2"], check_stderr=False)
    assert len(rows) > 1
    assert buttons == {f"Show #{row['rank']}": row["filter"] for row in rows} | {"Show All": "kafka.finding"}
    titles = re.findall(r"^#(\d+) \w+: [^[]*\[(\S+)\]$", text, re.MULTILINE)
    assert titles == [(str(row["rank"]), row["kind"]) for row in rows]
    printed = run_table(path, name, ["-2"], "text", check_stderr=False)
    assert printed.text in re.sub(r"^#\d+ ", "", text, flags=re.MULTILINE)
    notes = re.findall("note: (.*)", printed.stderr)
    assert re.findall("Note: (.*)", text)[:-1] == notes


def test_log_file(scratch: Path) -> None:
    log = scratch / "00000000000000000000.log"
    log.write_bytes(bytes(Batch()))
    assert window(log, "findings", loaded=1)[0].startswith("No findings (examined: 1 log file chunk")
    assert "does not apply to log files" in window(log, "summary", loaded=1)[0]


def test_healthy_capture() -> None:
    text, buttons = window(capture("java-4.4-produce-fetch-gzip").path)
    assert text.startswith("No findings (examined: ") and "\nMeasured in " in text
    assert not buttons


def test_warnings_come_first() -> None:
    text, _ = window(case("tls-without-keys"))
    assert text.startswith("Warning: ") and "not decrypted" in text and "No Kafka messages could be read" in text


@pytest.mark.parametrize("name", ["findings", "summary"])
def test_findings_turned_off(name: str) -> None:
    text, buttons = window(case(INCIDENT), name, "-o", "kafka.detect_findings:off")
    assert "findings are turned off" in text and "No findings" not in text
    assert not buttons


def test_no_capture() -> None:
    text, buttons = window(case(INCIDENT), loaded=0)
    assert text.startswith("No packets are loaded") and not buttons


@pytest.mark.parametrize(("spec", "message"), [("findings,format=x", "Invalid options"), ("findings,nosuch", "nosuch")])
def test_invalid_arguments(spec: str, message: str) -> None:
    text, buttons = window(case(INCIDENT), spec)
    assert message in text and not buttons


def test_stopped_pass() -> None:
    text, buttons = window(case(INCIDENT), pass_frames=100)
    assert text.startswith("Not all packets were read") and not buttons


def test_capture_closed_during_the_pass() -> None:
    """With -M, tshark frees the capture state and counts frames from 1 again."""
    text, buttons = window(case(INCIDENT), "findings", "-M", "100", loaded=200)
    assert text.startswith("Not all packets were read") and not buttons


def test_packets_that_arrive_during_the_pass() -> None:
    path = case(INCIDENT)
    text, buttons = window(path, "findings", "-2", loaded=frame_count(path) - 50)
    assert f"covers frames 1 to {frame_count(path) - 50} " in text
    assert buttons and buttons == window(path, "findings", "-2")[1]


def test_buttons_do_not_apply_to_the_next_capture() -> None:
    path = case(INCIDENT)
    count = frame_count(path) - 10
    text, buttons = window(path, "findings", "-M", str(count + 5), loaded=count, pass_frames=count)
    assert text.startswith("OUT OF DATE")
    assert buttons and not any(buttons.values())
