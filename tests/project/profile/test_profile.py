# SPDX-License-Identifier: GPL-2.0-or-later
"""The "Kafka" profile has valid filters, colors problems, and leaves healthy Kafka messages uncolored."""

import csv
import re
import shutil
from collections import defaultdict
from decimal import Decimal
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.gui import MENU, wireshark
from tests.common.manifest import capture
from tests.common.marks import sweeps
from tests.common.tables import table
from tests.common.tshark import REPO, Tshark

PROFILE = REPO / "profile" / "Kafka"
SAMPLE = capture("kcat-4.4-acks0")


def lines(name: str) -> list[str]:
    text = (PROFILE / name).read_text(encoding="utf-8").splitlines()
    return [line for line in text if line and not line.startswith("#")]


def rules() -> dict[str, str]:
    """Maps the name of each coloring rule to its filter."""
    return {name: expression for _, name, expression, _ in (line.split("@", 3) for line in lines("colorfilters"))}


def buttons() -> dict[str, str]:
    """Maps the label of each enabled filter button to its filter."""
    rows = csv.reader(lines("dfilter_buttons"))
    return {label: expression.replace(r"\x22", '"') for enabled, label, expression, _ in rows if enabled == "TRUE"}


def graphs() -> list[list[str]]:
    """Returns the rows of the I/O graphs: state, name, filter, color, style, Y axis, Y field, smoothing and factor."""
    return [[cell.replace(r"\x22", '"') for cell in row] for row in csv.reader(lines("io_graphs"))]


def columns() -> list[str]:
    """Returns the expression of each custom column: field names joined by "or"."""
    return re.findall(r'"%Cus:([^:"]*)', (PROFILE / "preferences").read_text(encoding="utf-8"))


def test_filters_are_valid(tshark: Tshark) -> None:
    """tshark rejects unknown field names and warns about deprecated syntax."""
    assert len(rules()) == len(lines("colorfilters")) and len(buttons()) == 12
    expressions = [*rules().values(), *buttons().values(), *columns(), *(row[2] for row in graphs() if row[2])]
    tshark.read(SAMPLE.path, ["-2", "-Y", " || ".join(f"({expression})" for expression in expressions)])


def test_graphs_use_only_what_wireshark_4_0_knows() -> None:
    """Later versions supply defaults for their additional columns."""
    styles = {"Line", "Impulse", "Bar", "Dot", "Square", "Diamond", "Cross", "Circle", "Plus"}
    for state, _, _, color, style, axis, field, smoothing, factor in graphs():
        assert state in ("Enabled", "Disabled") and re.fullmatch("#[0-9A-F]{6}", color) and style in styles
        assert axis in (("SUM(Y Field)", "MAX(Y Field)") if field else ("Packets",))
        assert smoothing == "None" and factor.isdigit()


def test_no_enabled_graph_dwarfs_the_evidence() -> None:
    assert [row[2] for row in graphs() if row[0] == "Enabled"] == ["kafka.finding"]
    assert all(re.search(r"(packets|records|ms|bytes)\)$", row[1]) for row in graphs())


@pytest.mark.parametrize("graph", graphs(), ids=lambda row: row[1])
def test_graph_has_data(tshark: Tshark, graph: list[str]) -> None:
    expression = " && ".join(f"({part})" for part in (graph[2], graph[6]) if part)
    assert tshark.read(case("drills/broker-frozen"), ["-2", "-Y", expression]).text


def test_window_sizes() -> None:
    """A window opens in full screen unless `maximized` is given."""
    windows = defaultdict(dict)
    for name, key, value in re.findall(r"^gui\.geom\.(.*)\.(\w+): (.*)", "\n".join(lines("recent")), re.MULTILINE):
        windows[name][key] = value
    menu = [f"Kafka {title}" for title in MENU.values()]
    assert list(windows) == ["Funnel Kafka Summary", "Funnel Kafka Findings", *menu[2:], "IOGraphDialog"]
    for window in windows.values():
        assert int(window.get("x", 0)) + int(window["width"]) <= 1440
        assert int(window.get("y", 0)) + int(window["height"]) <= 900
        assert window["maximized"] == "FALSE"


def test_columns(tshark: Tshark) -> None:
    assert len(columns()) == 3
    assert re.findall(r'"%Cus:([^"]*)"', "".join(lines("recent"))) == columns()


def test_columns_fit_a_laptop_screen() -> None:
    widths = {name: int(width) for name, width in re.findall(r'"(%[^"]+)", "(\d+)', "".join(lines("recent")))}
    (hidden,) = re.findall(r"gui\.column\.hidden: (\S+)", " ".join(lines("preferences")))
    assert len(widths) == 7 and widths["%m"] >= 90  # seven digits and the related-packet marks
    assert sum(widths.values()) - widths[hidden] <= 1440 * 0.4  # the rest is for Info


def test_response_time_is_short(tshark: Tshark) -> None:
    assert columns()[-1] == "kafka.time.ms"
    rows = tshark.fields(capture("raw-4.4-slow-responses").path, ["kafka.time", "kafka.time.ms"], ["-Y", "kafka.time"])
    assert rows
    for row in rows:
        assert row["kafka.time.ms"] == [str(int(Decimal(time) * 1000)) for time in row["kafka.time"]]


@pytest.fixture
def profile_tshark(scratch: Path) -> Tshark:
    """tshark with the profile installed in its personal configuration directory."""
    directory = scratch / "wireshark" / "profiles"
    directory.mkdir(parents=True, mode=0o755)
    shutil.copytree(PROFILE, directory / "Kafka")
    return Tshark(extra_env=(("XDG_CONFIG_HOME", str(scratch)),))


def frame_colors(tshark: Tshark, name: str) -> dict[int, str]:
    """Maps the number of each frame that a Kafka rule colors to the name of the rule."""
    sample = capture(name)
    rows = tshark.fields(
        sample.path, ["frame.number", "frame.coloring_rule.name"], ["-2", "-C", "Kafka", "--color", *sample.options]
    )
    return {
        int(row["frame.number"][0]): row["frame.coloring_rule.name"][0]
        for row in rows
        if any(rule.startswith("Kafka") for rule in row["frame.coloring_rule.name"])
    }


@pytest.mark.parametrize(
    "name",
    sweeps(
        [
            "java-4.4-produce-fetch-none",
            "java-4.4-transactions",
            "java-4.4-streams-kip1071",
            "broker-0.10.2-kcat",
            "python-confluent-4.4",
            "node-kafkajs-4.4",
        ],
        quick=1,
    ),
)
def test_healthy_traffic_is_not_colored(profile_tshark: Tshark, name: str) -> None:
    assert frame_colors(profile_tshark, name) == {}


MALFORMED = "Kafka: malformed message"
ERROR = "Kafka: error"
SEQUENCE = "Kafka: retried or out-of-order batch"
THROTTLED, SLOW = "Kafka: throttled", "Kafka: slow"


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("java-4.4-errors", {24: ERROR, 26: ERROR, 29: ERROR, 55: ERROR}),
        ("err-4.4-duplicate-batch", {24: SEQUENCE, 33: SEQUENCE, 51: SEQUENCE, 57: ERROR}),
        ("raw-4.4-apiversions-v99", {32: MALFORMED, 51: MALFORMED, 58: MALFORMED, 43: ERROR}),
        ("java-4.4-classic-two-members", {}),
        ("raw-4.4-slow-responses", {187: SLOW, 201: THROTTLED, 210: THROTTLED, 213: THROTTLED, 216: THROTTLED}),
    ],
)
def test_problems_are_colored(profile_tshark: Tshark, name: str, expected: dict[int, str]) -> None:
    assert frame_colors(profile_tshark, name) == expected


def test_evidence_is_colored(profile_tshark: Tshark) -> None:
    path = REPO / "captures/findings/lost-records.pcap.gz"
    (finding,) = table(path, "findings", check_stderr=False)
    rows = profile_tshark.fields(path, ["frame.number", "frame.coloring_rule.name"], ["-2", "-C", "Kafka", "--color"])
    colored = [row for row in rows if row["frame.coloring_rule.name"] == ["Kafka: evidence for a finding"]]
    assert [int(row["frame.number"][0]) for row in colored] == finding["frames"]


def test_overview_is_colored_unless_it_has_only_notes() -> None:
    options = ["-2", "-Y", f"kafka.findings && ({rules()['Kafka: evidence for a finding']})"]
    assert wireshark(0).read(REPO / "captures/findings/lost-records.pcap.gz", options).text
    assert not wireshark(0).read(case("drills/healthy-long-polls"), options).text


def test_acknowledgments_are_dimmed(profile_tshark: Tshark) -> None:
    fields = ["frame.coloring_rule.name", "kafka.len", "tcp.flags"]
    rows = profile_tshark.fields(SAMPLE.path, fields, ["-2", "-C", "Kafka", "--color"])
    dimmed = [row for row in rows if row["frame.coloring_rule.name"] == ["TCP without a message"]]
    assert dimmed and not any(row["kafka.len"] for row in dimmed)
    assert all(row["frame.coloring_rule.name"] for row in rows if not row["kafka.len"])


def test_bad_checksum_is_colored(profile_tshark: Tshark) -> None:
    rows = profile_tshark.fields(case("bad-crc"), ["frame.coloring_rule.name"], ["-2", "-C", "Kafka", "--color"])
    assert sum(row["frame.coloring_rule.name"] == [MALFORMED] for row in rows) == 1


def test_dying_broker_is_colored(profile_tshark: Tshark) -> None:
    fields = ["frame.number", "frame.coloring_rule.name", "tcp.connection.rst"]
    rows = profile_tshark.fields(
        case("incidents/broker-killed"), fields, ["-2", "-C", "Kafka", "--color", "-c", "3500"]
    )
    colors = {int(row["frame.number"][0]): "".join(row["frame.coloring_rule.name"]) for row in rows}
    assert (colors[3103], colors[3105]) == ("Bad TCP", "TCP SYN/FIN")
    assert {row["frame.coloring_rule.name"][0] for row in rows if row["tcp.connection.rst"]} == {"TCP RST"}
