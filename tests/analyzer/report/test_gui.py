# SPDX-License-Identifier: GPL-2.0-or-later
"""What Wireshark shows when a capture has just been opened; see tests/common/gui_state.c."""

import re
from collections import Counter
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.gui import MENU, wireshark
from tests.common.manifest import capture
from tests.common.pcap_writer import Connection
from tests.common.tables import table
from tests.common.traffic import Traffic
from tests.common.tshark import REPO, Tshark

LOST = REPO / "captures/findings/lost-records.pcap.gz"
HEALTHY = capture("java-4.4-produce-fetch-gzip").path
POINTER = ": see Tools → Kafka → Findings"


def state(path: Path, label: str, *options: str) -> list[str]:
    text = wireshark(0, "gui_state").read(path, ["-2", *options]).text
    return re.findall(f"^{label}: (.*)", text, re.MULTILINE)


def overviews(tshark: Tshark, path: Path) -> list[dict[str, list[str]]]:
    fields = ["frame.number", "kafka.findings", "_ws.col.Info", "_ws.expert.message"]
    return tshark.fields(path, fields, ["-2", "-Y", "kafka.findings"])


@pytest.mark.parametrize(
    ("name", "first_packet"),
    [
        ("broker-frozen", "kafka"),
        ("random-group-id", "kafka"),
        ("healthy-long-polls", "kafka"),
        ("tls-broker-frozen", "tcp"),
    ],
)
def test_first_packet_counts_the_findings(tshark: Tshark, name: str, first_packet: str) -> None:
    path = case(f"drills/{name}")
    counts = Counter(row["severity"] for row in table(path, "findings", check_stderr=False))
    text = ", ".join(f"{count} {severity}{'s' * (count > 1)}" for severity, count in counts.items()) + POINTER
    (row,) = overviews(wireshark(0), path)
    assert row["frame.number"] == tshark.fields(path, ["frame.number"], ["-Y", first_packet])[0]["frame.number"]
    assert row["kafka.findings"] == [text] and text in row["_ws.expert.message"]
    assert row["_ws.col.Info"][0].startswith(f"[{text}] ")
    assert wireshark(0).read(path, ["-2", "-Y", f"kafka.findings.{next(iter(counts))}"]).text


def test_overview_is_not_on_another_protocol(scratch: Path) -> None:
    traffic = Traffic()
    Connection(traffic, server_port=22).open()
    for _ in range(40):
        traffic.connection().send_syn()
        traffic.wait(1000)
    (row,) = overviews(wireshark(0), traffic.write(scratch / "mixed.pcap"))
    assert row["frame.number"] == ["4"]


def test_no_overview_without_findings_or_a_menu(tshark: Tshark) -> None:
    assert not overviews(wireshark(0), HEALTHY)
    assert not overviews(tshark, LOST)


def test_expert_light() -> None:
    assert state(LOST, "Light") == ["Error"]
    assert state(LOST, "Light", "-o", "kafka.detect_findings:off") in (["Chat"], ["Note"])
    assert state(capture("java-4.4-classic-two-members").path, "Light") in (["Chat"], ["Note"])


def test_expert_summary_is_the_kind() -> None:
    """The Expert Information dialog lists the registered summary, also for a severity that is unusual for the kind."""
    path = case("drills/healthy-long-polls")
    assert wireshark(0).read(path, ["-2", "-Y", "kafka.finding.other_note"]).text
    assert {text for text in state(path, "Expert") if text.startswith("Finding:")} == {"Finding: request-stalled"}


def test_first_records_are_expanded() -> None:
    """Two Produce requests and a Fetch response have records, each for two partitions."""
    produce = ["batch", "records", "partition", "partition_data_count", "topic", "topic_data_count"]
    fetch = ["batch", "records", "partition", "partitions_count", "topic", "responses_count"]
    assert state(HEALTHY, "Expanded", "-V") == [f"kafka.{name}" for name in produce * 2 + fetch]


def test_menu_is_numbered() -> None:
    assert state(LOST, "Menu") == [f"Kafka/{number:02} {title}" for number, title in enumerate(MENU.values(), 1)][2:]


def test_preference_page_has_no_limits_or_internals() -> None:
    assert state(LOST, "Page") == ["slow_response"]
    limits = state(LOST, "Advanced")
    assert len(limits) == 8 and all(name.startswith("max_") for name in limits)
