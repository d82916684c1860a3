# SPDX-License-Identifier: GPL-2.0-or-later
"""Every tree item is a field and every heading has a value, so that Copy and Apply as Filter or Column work."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.common.messages import metadata_request, metadata_response
from tests.common.pcap_writer import Capture, Connection
from tests.common.tshark import Item, Tshark
from tests.view.captures.sample import View

LEADER_NOT_AVAILABLE = 5


@pytest.fixture(scope="session")
def valueless_fields(tshark: Tshark) -> set[str]:
    rows = (line.split("\t") for line in tshark.run(["-G", "fields"]).text.splitlines() if line.startswith("F\t"))
    return {row[2] for row in rows if row[3] == "FT_NONE"}


def visible_items(item: Item) -> Iterator[Item]:
    """Yields the visible descendants of an item, excluding expert infos and other dissectors' fields."""
    for child in item.children:
        if not child.hidden and (not child.name or child.name.startswith("kafka")):
            yield child
            yield from visible_items(child)


def is_truncated(item: Item) -> bool:
    """A string truncated by the capture is shown as text only, without a field value."""
    return item.text.endswith("…")


def test_items_are_fields_and_headings_have_values(view: View, valueless_fields: set[str]) -> None:
    shown = [(frame, pdu.item) for frame, pdus in view.shown_two_pass.items() for pdu in pdus]
    failures = [
        (frame, line.name, line.text)
        for frame, pdu in shown
        for line in visible_items(pdu)
        if (not line.name and not is_truncated(line))
        or (line.name in valueless_fields and any(not child.hidden for child in line.children))
    ]
    assert failures == []


def test_truncated_topic_name_has_no_value(tshark: Tshark, scratch: Path) -> None:
    """If a topic name is truncated, other text in the heading must not become the value of kafka.topic."""
    pcap = Capture(snaplen=170)
    for length in range(1, 60):
        connection = Connection(pcap, client_port=50000 + length).open()
        connection.request(metadata_request(1, []))
        connection.response(metadata_response(1, ["x" * length, "orders"], error=LEADER_NOT_AVAILABLE))
    found = tshark.run(["-r", pcap.write(scratch / "truncated.pcap"), "-T", "fields", "-e", "kafka.topic"]).text
    names = {name for line in found.splitlines() if line for name in line.split(",")}
    assert "orders" in names
    assert {name for name in names if name.strip("x")} == {"orders"}
