# SPDX-License-Identifier: GPL-2.0-or-later
"""The Protocol and Info columns of every Kafka frame."""

import re

from tests.common.apis import APIS
from tests.view.captures.sample import View

MAX_INFO_LENGTH = 1024


def test_protocol_column(view: View) -> None:
    assert [row for row in view.columns if row[1] != "Kafka"] == []


def test_every_pdu_is_named_in_info(view: View) -> None:
    """Info lists the API, version and direction of each PDU in wire order, up to its length limit."""
    failures = []
    for frame, _, info in view.columns:
        position = 0
        for shown in view.shown.get(frame, []):
            if shown.direction is None or shown.api_key not in APIS or shown.is_assumed:
                continue
            want = rf"{APIS[shown.api_key].name} v{shown.api_version} {shown.direction.capitalize()}"
            found = info.find(want, position)
            if found < 0 and not info.endswith("…"):
                failures.append((frame, want, info))
            position = max(found, position)
    assert failures == []


def test_info_is_the_same_without_a_tree(view: View) -> None:
    """Without a tree the dissector skips unwanted fields. Prints columns because -T fields builds a tree in 4.0."""
    columns = 'gui.column.format:"No.","%m","Info","%i"'
    lines = view.tshark.read(view.capture.path, [*view.options, "-o", columns]).text.splitlines()
    seen = {int(number): info.strip() for number, _, info in (line.strip().partition(" ") for line in lines)}
    assert {frame: seen.get(frame) for frame, _, _ in view.columns} == {n: info.strip() for n, _, info in view.columns}


def test_info_is_nonempty_bounded_and_printable(view: View) -> None:
    failures = []
    for frame, _, info in view.columns:
        if not info.strip() or len(info) > MAX_INFO_LENGTH or re.search(r"[\x00-\x1f\x7f]", info):
            failures.append((frame, info))
    assert failures == []


def test_several_pdus_are_separated(view: View) -> None:
    """Every PDU after the first is preceded by a separator."""
    failures = []
    for frame, _, info in view.columns:
        headings = list(re.finditer(r"[A-Z]\w+ v\d+ (Request|Response)", info))
        for heading in headings[1:]:
            if not re.search(r"[,;|] ?(Kafka )?$", info[: heading.start()]):
                failures.append((frame, info))
    assert failures == []
