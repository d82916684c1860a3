# SPDX-License-Identifier: GPL-2.0-or-later
"""Labels must agree with field values. The plugin formats most labels itself instead of leaving it to Wireshark."""

import re

import pytest

from tests.common.manifest import capture
from tests.common.pdus import STRUCT_FIELDS
from tests.common.tshark import Item, Tshark
from tests.view.captures.sample import View

INTEGERS = {f"FT_{sign}INT{bits}" for sign in ("", "U") for bits in (8, 16, 32, 64)}
BITS = re.compile(r"[01. ]+ = ")
ENUM_LABEL = re.compile(r".* \((-?\d+)\)")
UNITS = ("ms", " byte", " bytes")
# Fields whose label does not have the form "<field name>: <value>".
CUSTOM_LABELS = {
    "kafka.offset",
    "kafka.sent_offset",
    "kafka.bytes_length",
    "kafka.record_header_count",
    "kafka.decoded",
    "kafka.decoded.path",
}

FieldRegistry = dict[str, tuple[str, str]]  # filter name -> (display name, field type)


@pytest.fixture(scope="session")
def registry(tshark: Tshark) -> FieldRegistry:
    rows = (line.split("\t") for line in tshark.run(["-G", "fields"]).text.splitlines() if line.startswith("F\t"))
    return {row[2]: (row[1], row[3]) for row in rows if row[2].startswith("kafka.")}


def matches_value(text: str, item: Item, kind: str) -> bool:
    """Returns whether `text`, the label without the field name, represents the item's value."""
    shown = item.show
    if kind == "FT_BOOLEAN":
        return text == {"1": "True", "0": "False"}.get(shown, shown)
    if kind == "FT_STRING" and text.endswith("…"):
        return shown.startswith(text[:-1])
    if kind == "FT_STRING":
        return (text == "(empty)" and not shown) or "\\" in text or text.split(" (")[0] == shown.split(" (")[0]
    number = int(shown, 0)
    if match := ENUM_LABEL.match(text):
        return int(match[1]) == number
    plain = re.split(r" (?=[\[(A-Z])", text)[0]
    return plain in (shown, *(f"{number}{unit}" for unit in UNITS))


def test_labels_match_values(view: View, registry: FieldRegistry) -> None:
    failures, checked = [], 0
    for packet in view.one_pass:
        for item in (item for proto in packet.named("kafka") for item in proto.walk()):
            name, kind = registry.get(item.name, ("", ""))
            if item.name in STRUCT_FIELDS | {"kafka.record"}:
                # A heading contains the value plus a summary of the struct.
                if item.show[:50] not in item.text:
                    failures.append((packet.number, item.name, item.show, item.showname))
                continue
            if item.hidden or kind not in {*INTEGERS, "FT_BOOLEAN", "FT_STRING"}:
                continue
            text = BITS.sub("", item.showname, count=1) if BITS.match(item.showname) else item.showname
            if item.name == "kafka.offset_time" and not text.startswith(name):
                name = "Log Append Time"
            if not text.startswith(f"{name}: "):
                # An array heading, or a label that Wireshark truncated.
                is_exempt = item.name.endswith("_count") or text.startswith((f"{name} (", f"{name} [")) or item.children
                if item.name not in CUSTOM_LABELS and not is_exempt:
                    failures.append((packet.number, item.name, item.showname))
                continue
            checked += 1
            if not matches_value(text[len(name) + 2 :], item, kind):
                failures.append((packet.number, item.name, item.show, item.showname))
    assert failures == []
    assert checked > 0


@pytest.mark.parametrize(
    "name, pattern",
    [
        ("java-4.4-fenced-producer", "Log Append Time: -1"),
        ("java-4.4-fenced-producer", "Delete Horizon: Not set"),
        ("java-4.4-fenced-producer", r"InitProducerId v\d+ Response, producer ID \d+, epoch 0"),
        ("java-4.4-consumer-kip848", "Group Instance ID: "),
        ("java-4.4-consumer-kip848", "group g848, generation/epoch "),
    ],
)
def test_wording(tshark: Tshark, name: str, pattern: str) -> None:
    assert re.search(pattern, tshark.read(capture(name).path, ["-P", "-O", "kafka"]).text)


@pytest.mark.parametrize("options", [[], ["-o", 'gui.column.format:"No.","%m"']], ids=["with Info", "without Info"])
def test_labels_count_topics_partitions_and_records(tshark: Tshark, options: list[str]) -> None:
    path = capture("java-4.4-produce-fetch-gzip").path
    text = tshark.read(path, ["-O", "kafka", "-Y", "frame.number in {21, 75}", *options]).text
    counts = re.findall(r"^ +((?:Topics|Partitions|Records) \(.*)", text, re.MULTILINE)
    assert counts == [
        *("Topics (1)", "Partitions (2)", "Records (13 records, 521 bytes)", "Records (7 records, 422 bytes)"),
        *("Topics (1)", "Partitions (2)", "Records (2 batches, 25 records, 1046 bytes)"),
        "Records (2 batches, 15 records, 814 bytes)",
    ]
