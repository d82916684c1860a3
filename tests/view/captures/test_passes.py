# SPDX-License-Identifier: GPL-2.0-or-later
"""Every pass produces the same tree, except for information that comes from later frames.

Values, the request frame, the response time and expert infos about the message bytes are identical in a single pass, in
the second pass, and in any redissection.

Only the second pass can show the fields in SECOND_PASS_FIELDS, a topic name resolved by a later frame (also in labels),
later events of a transaction (its start as seen from InitProducerId, its end, outcome and duration), and the broker ID
on messages that precede the one identifying the broker.
"""

import re

import pytest

from tests.common.manifest import capture
from tests.common.pdus import DissectedPdu, labels
from tests.common.sharkd import Sharkd
from tests.common.splitter import REQUEST
from tests.common.tshark import Item, Tshark
from tests.view.captures.sample import View

SECOND_PASS_FIELDS = {
    *("kafka.response_frame", "kafka.no_response.closed_after_acks_zero"),
    *("kafka.no_response", "kafka.no_response_yet", "kafka.connection_end.frame", "kafka.connection_end.time"),
    *("kafka.partial_response", "kafka.partial_response.length", "kafka.partial_response.time"),
}
START, END, OUTCOME, DURATION = (
    f"kafka.transaction.{name}" for name in ("first_frame", "end_frame", "outcome", "duration")
)
# (frame, first frame of a transaction) pairs for which the first pass has already seen the end confirmed.
Confirmed = set[tuple[int, int | None]]


BROKER = "kafka.broker"


def is_later_name(item: Item, frame: int) -> bool:
    name_frame = item.number("kafka.topic_name_frame") if item.name == "kafka.topic_name" else None
    return name_frame is not None and name_frame > frame


def confirmed_transactions(view: View) -> Confirmed:
    transactions = [(f, i) for f, pdus in view.shown.items() for s in pdus for i in s.item.all("kafka.transaction")]
    return {(frame, item.number(START)) for frame, item in transactions if item.display_values(DURATION)}


def is_later_transaction_field(item: Item, parent: Item, frame: int, confirmed: Confirmed) -> bool:
    """Returns whether a child of kafka.transaction depends on a later frame."""
    if item.name in (START, END):
        return int(item.show) > frame
    return item.name in (OUTCOME, DURATION) and (frame, parent.number(START)) not in confirmed


def strip_second_pass_fields(item: Item, frame: int, confirmed: Confirmed) -> Item:
    """Returns a copy of the item without the information that the first pass lacks at this frame."""
    children = []
    show, showname = item.show, item.showname
    for child in item.children:
        if child.name in (BROKER, f"{BROKER}.evidence", f"{BROKER}.cluster", *SECOND_PASS_FIELDS) or (
            child.name == "_ws.expert" and any(c.name in SECOND_PASS_FIELDS for c in child.children)
        ):
            continue
        if is_later_name(child, frame) or is_later_transaction_field(child, item, frame, confirmed):
            continue
        for name in child.children:
            if is_later_name(name, frame):
                uuid = child.display_values("kafka.uuid")[0]
                show = uuid if show == name.show else show.replace(f" {name.show}", f" {uuid}", 1)
                showname = showname.replace(f" {name.show}", f" {uuid}", 1)
        children.append(strip_second_pass_fields(child, frame, confirmed))
    return Item(item.name, show, showname, item.pos, item.size, item.value, item.hidden, children)


# Produced records get their log offsets from the response, so these fields change in the second pass.
LOG_FIELDS = {"kafka.offset", "kafka.sent_offset", "kafka.batch_last_offset", "kafka.log_append_time"}
LOG_FIELDS |= {"kafka.record_status"}
HEADINGS = {"", "kafka.batch", "kafka.sent_batch", "kafka.record", "kafka.sent_record", "kafka.compressed_message"}
OFFSETS = re.compile(r",? ?offsets? (delta )?-?\d+( to -?\d+)?( as sent)?")


def strip_log_fields(item: Item) -> Item:
    children = [
        strip_log_fields(child)
        for child in item.children
        if child.name not in LOG_FIELDS and not child.text.startswith(("Base Offset: ", "Offset: "))
    ]
    if item.name in HEADINGS:
        return Item("", OFFSETS.sub("", item.text), "", item.pos, item.size, "", item.hidden, children)
    # Only the response shows that a retry was a duplicate.
    show, showname = (
        text.replace("Duplicate of an acknowledged batch", "Retried batch") for text in (item.show, item.showname)
    )
    return Item(item.name, show, showname, item.pos, item.size, item.value, item.hidden, children)


def first_pass_labels(shown: DissectedPdu, frame: int, confirmed: Confirmed) -> list:
    item = strip_second_pass_fields(shown.item, frame, confirmed)
    return list(labels(strip_log_fields(item) if shown.direction == REQUEST else item))


def without_early_segments(view: View) -> dict[int, list[DissectedPdu]]:
    """Returns the PDUs of one pass, without the continuations that the second pass knows to be reordered segments."""
    if view.capture.name != "hard-reorder":
        return view.shown
    return {frame: kept for frame, pdus in view.shown.items() if (kept := [pdu for pdu in pdus if pdu.is_message])}


def test_one_pass_and_two_passes_agree(view: View) -> None:
    """Two passes show the same PDUs as one pass, with at least the same contents."""
    one_pass = without_early_segments(view)
    assert one_pass.keys() == view.shown_two_pass.keys()
    failures = []
    confirmed = confirmed_transactions(view)
    for frame, pdus in one_pass.items():
        others = view.shown_two_pass[frame]
        one = [first_pass_labels(shown, frame, confirmed) for shown in pdus]
        two = [first_pass_labels(shown, frame, confirmed) for shown in others]
        if one != two:
            first = next(
                ((a, b) for x, y in zip(one, two, strict=False) for a, b in zip(x, y, strict=False) if a != b),
                (len(one), len(two)),
            )
            failures.append((frame, first))
    # The request in frame 223 was captured late. Only the second pass accounts for it in frames 221 and 222.
    assert [frame for frame, _ in failures] == ([221, 222] if view.capture.name == "hard-reorder" else []), failures


def test_first_pass_has_no_information_from_later_frames(view: View) -> None:
    failures = []
    confirmed = confirmed_transactions(view)
    for frame, pdus in view.shown.items():
        for shown in pdus:
            items = list(shown.item.walk())
            failures += [
                (frame, item.name) for item in items if item.name in SECOND_PASS_FIELDS or is_later_name(item, frame)
            ]
            failures += [
                (frame, child.name)
                for item in items
                for child in item.children
                if is_later_transaction_field(child, item, frame, confirmed)
            ]
    assert failures == []


def test_broker_ids_are_stable_across_passes(view: View) -> None:
    """The second pass may add a broker ID to a message but never changes one."""
    failures = []
    for frame, pdus in without_early_segments(view).items():
        for shown, second in zip(pdus, view.shown_two_pass[frame], strict=True):
            if shown.value(BROKER) not in (None, second.value(BROKER)):
                failures.append((frame, shown.value(BROKER), second.value(BROKER)))
    assert failures == []


REDISSECTED = [
    "broker-0.10.2-sasl-v0-scram",
    "broker-0.9-kafka-python",
    "err-4.4-duplicate-batch",
    "go-franz-4.4",
    "hard-7byte-segments",
    "hard-loss2pct",
    "hard-midstream-large",
    "hard-midstream-small",
    "hard-reorder",
    "hard-snaplen200",
    "java-4.4-acks0-acks1-pipelined",
    "java-4.4-fetch-sessions",
    "java-4.4-fenced-producer",
    "java-4.4-share-group",
    "java-4.4-slow-responses",
    "java-4.4-transactions",
    "raw-4.4-apiversions-v99",
    "raw-4.4-pipelined",
    "raw-4.4-sasl-mechs",
    "raw-4.4-slow-responses",
]


@pytest.mark.parametrize("name", REDISSECTED)
@pytest.mark.sweep
def test_redissection_is_order_independent(tshark: Tshark, name: str) -> None:
    sample = capture(name)
    frames = sorted(without_early_segments(View(sample, tshark)))
    assert frames
    sharkd = Sharkd(tshark, str(sample.path))
    try:
        if sample.ports != {9092}:
            sharkd.call("setconf", name="kafka.tcp.ports", value=sample.port_list)
            sharkd.call("load", file=str(sample.path))
        forward = {frame: sharkd.kafka(frame) for frame in frames}
        backward = {frame: sharkd.kafka(frame) for frame in reversed(frames)}
        twice = {frame: sharkd.kafka(frame) for frame in frames for _ in range(2)}
    finally:
        sharkd.close()
    assert all(forward.values()), [frame for frame, tree in forward.items() if not tree]
    assert forward == backward
    assert forward == twice
    two_pass = View(sample, tshark).shown_two_pass
    failures = []
    for frame in frames:
        for node, shown in zip(forward[frame], two_pass[frame], strict=True):
            want = [item.showname or item.show for item in shown.item.walk() if not item.hidden]
            if sharkd_labels(node) != want:
                failures.append((frame, sharkd_labels(node), want))
    assert failures == []


def sharkd_labels(node: dict) -> list[str]:
    found = [node["l"]]
    for child in node.get("n", []):
        found += sharkd_labels(child)
    return found
