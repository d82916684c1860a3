# SPDX-License-Identifier: GPL-2.0-or-later
"""How the format of group protocol payloads is determined, and how undecodable payloads are shown."""

from pathlib import Path

import pytest

from tests.common import expert_names as names
from tests.common.dissection import Dissection, dissect, warnings_and_errors
from tests.common.messages import array, int16, int32, int64, string
from tests.common.nested_messages import connect_worker, describe_groups, join_group, subscription, sync_group
from tests.common.pcap_writer import Capture, Connection
from tests.common.tshark import Item, Tshark

ASSIGNMENT = int16(0) + int32(0) + int32(-1)  # no partitions, no user data


def fields(dissection: Dissection, name: str) -> list[Item]:
    return [item for packet in dissection.packets for proto in packet.named("kafka") for item in proto.all(name)]


def undecoded_notes(dissection: Dissection) -> list[str]:
    return [expert.message for expert in dissection.experts if expert.name == names.NESTED_UNDECODED]


def decoded(dissection: Dissection) -> list[bool]:
    """Returns whether each assignment was decoded."""
    return [bool(item.display_values("kafka.nested_version")) for item in fields(dissection, "kafka.member_assignment")]


def test_protocol_is_tracked_from_earlier_message(tshark: Tshark, scratch: Path) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    join_group(connection, "consumer", "range", subscription(0, ["orders"]), group="one")
    sync_group(connection, 0, None, None, ASSIGNMENT, group="one")
    sync_group(connection, 0, None, None, ASSIGNMENT, correlation_id=3, group="other")
    # Group protocols are tracked per connection.
    second = Connection(capture, client_port=50001).open()
    sync_group(second, 0, None, None, ASSIGNMENT, group="one")
    dissection = dissect(tshark, capture, scratch)
    assert decoded(dissection) == [True, True, False, False, False, False]
    assert undecoded_notes(dissection) == []


@pytest.mark.parametrize("passes", [(), ("-2",)])
def test_protocol_change_is_not_retroactive(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """When a group switches protocol type, earlier packets are still decoded with the old type."""
    capture = Capture()
    connection = Connection(capture).open()
    join_group(connection, "consumer", "range", subscription(0, ["orders"]))
    sync_group(connection, 0, None, None, ASSIGNMENT)
    join_group(connection, "connect", "default", connect_worker("http://a/", 7), correlation_id=3)
    sync_group(connection, 0, None, None, b"", correlation_id=4)
    join_group(connection, "unknown", "x", b"{}", correlation_id=5)
    sync_group(connection, 0, None, None, ASSIGNMENT, correlation_id=6)
    dissection = dissect(tshark, capture, scratch, passes)
    assert decoded(dissection) == [True, True, False, False, False, False]
    assert [item.show for item in fields(dissection, "kafka.connect_url")] == ["http://a/"] * 2
    assert undecoded_notes(dissection) == []
    assert warnings_and_errors(dissection.kafka_experts) == []


def test_unknown_protocol_is_not_decoded(tshark: Tshark, scratch: Path) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    join_group(connection, "sr", "v0", b'{"version":1}')
    join_group(connection, "", "range", subscription(0, ["orders"]), correlation_id=2)
    join_group(connection, "consumer", "mine", subscription(0, ["orders"])[:-4] + int32(2) + b"ab", correlation_id=3)
    dissection = dissect(tshark, capture, scratch)
    assert [len(item.children) for item in fields(dissection, "kafka.protocol_metadata")][:2] == [0, 0]
    # The user data of an unknown assignor is opaque.
    assert [(item.show, item.children) for item in fields(dissection, "kafka.user_data")] == [("61:62", [])] * 2
    assert undecoded_notes(dissection) == []


@pytest.mark.parametrize(
    "name, data, text",
    [
        ("range", b"\0", "Not a valid Consumer Subscription"),
        ("range", subscription(0, ["orders"])[:-1], "Not a valid Consumer Subscription v0"),
        ("range", subscription(-1, []), "Not a valid Consumer Subscription v-1"),
        ("range", int16(0) + int32(1 << 30), "Not a valid Consumer Subscription v0"),
        ("sticky", subscription(0, [])[:-4] + int32(3) + b"abc", "Not a valid Sticky Assignor"),
        (
            "stream",
            subscription(0, [])[:-4] + int32(4) + int32(12),
            "Not a valid Streams Subscription v12",
        ),
        ("range", subscription(0, ["a"], b"\1\2"), "2 trailing bytes after Consumer Subscription v0"),
        ("range", subscription(1, ["a"]), "Consumer Subscription declares version 1 but is encoded as version 0"),
    ],
)
def test_malformed_payload(tshark: Tshark, scratch: Path, name: str, data: bytes, text: str) -> None:
    """The payload gets a note and retains its raw value; the enclosing message is not flagged."""
    capture = Capture()
    join_group(Connection(capture).open(), "consumer", name, data)
    dissection = dissect(tshark, capture, scratch)
    assert undecoded_notes(dissection) == [text] * 2
    assert dissection.malformed == []
    assert warnings_and_errors(dissection.kafka_experts) == []
    (item,) = fields(dissection, "kafka.protocol_metadata")
    assert item.show == data.hex(":")
    # Both the request and the response are still dissected.
    assert len(dissection.pdus) == 2


def test_trailing_bytes_in_newer_version(tshark: Tshark, scratch: Path) -> None:
    newer = subscription(8, ["orders"], int32(0) + int32(5) + int16(-1) + b"new")
    capture = Capture()
    join_group(Connection(capture).open(), "consumer", "range", newer)
    dissection = dissect(tshark, capture, scratch)
    assert undecoded_notes(dissection) == ["3 trailing bytes after Consumer Subscription v8"] * 2
    for item in fields(dissection, "kafka.protocol_metadata"):
        assert item.display_values("kafka.nested_version") == ["8"]
        assert item.display_values("kafka.topic_name") == ["orders"]
        assert item.display_values("kafka.undecoded") == [b"new".hex(":")]


def test_truncated_payload(tshark: Tshark, scratch: Path) -> None:
    capture = Capture(snaplen=150)
    topics = [f"topic-{number}" for number in range(20)]
    connection = Connection(capture).open()
    join_group(connection, "consumer", "range", subscription(0, topics))
    dissection = dissect(tshark, capture, scratch)
    shown = [item.display_values("kafka.topic_name") for item in fields(dissection, "kafka.protocol_metadata")]
    assert shown and 0 < len(shown[0]) < 20
    assert shown[0] == topics[: len(shown[0])]
    assert warnings_and_errors(dissection.kafka_experts) == []
    assert names.TRUNCATED in {expert.name for expert in dissection.kafka_experts}


@pytest.mark.parametrize(
    "expression",
    ['kafka.topic_name == "inside"', "kafka.nested_version == 0", "kafka.topics_count == 1"],
)
def test_filters_match_nested_fields(tshark: Tshark, scratch: Path, expression: str) -> None:
    """Filters match with and without a visible tree."""
    capture = Capture()
    connection = Connection(capture).open()
    join_group(connection, "consumer", "range", subscription(0, ["inside"]))
    describe_groups(connection, "consumer", "range", subscription(0, ["inside"]), ASSIGNMENT)
    path = capture.write(scratch / "made.pcap")
    for passes in ((), ("-2",)):
        frames = [row["frame.number"] for row in tshark.fields(path, ["frame.number"], [*passes, "-Y", expression])]
        assert frames == [["4"], ["5"], ["7"]]
    assert tshark.read(path, ["-Y", expression]).text.count("\n") == 3


def test_subscription_is_not_shown_in_info(tshark: Tshark, scratch: Path) -> None:
    capture = Capture()
    join_group(Connection(capture).open(), "consumer", "range", subscription(0, ["inside"]))
    infos = [info for _, _, info in tshark.columns(capture.write(scratch / "made.pcap"), ["-Y", "kafka"])]
    assert infos == [
        "JoinGroup v2 Request, group group, protocol range",
        "JoinGroup v2 Response, generation 1, protocol range, member member, 1 member",
    ]


def test_info_lists_connectors(tshark: Tshark, scratch: Path) -> None:
    """Info lists a Connect worker's assigned and revoked connectors (protocol version 1, KIP-415)."""
    tasks = array([int32(0)])
    head = int16(1) + int16(0) + string("leader") + string("http://a/") + int64(7)
    assignment = head + array([string("orders-sink") + tasks]) + array([string("old-source") + tasks]) + int32(0)
    capture = Capture()
    connection = Connection(capture).open()
    sync_group(connection, 5, "connect", "compatible", assignment)
    path = dissect(tshark, capture, scratch).path
    (response_info,) = [info for _, _, info in tshark.columns(path, ["-Y", "kafka.response_key == 14"])]
    assert response_info == "SyncGroup v5 Response, protocol compatible, orders-sink, revoked old-source"
