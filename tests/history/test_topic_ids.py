# SPDX-License-Identifier: GPL-2.0-or-later
"""Resolving topic IDs to topic names."""

import base64
import os
import re
import shutil
import subprocess
import uuid
from collections import Counter
from pathlib import Path

import pytest

from tests.common.dissection import Dissection, dissect
from tests.common.fetch import fetch_request as fetch_by_name
from tests.common.fetch import fetch_response
from tests.common.manifest import capture
from tests.common.marks import PASSES
from tests.common.messages import (
    FETCH,
    METADATA,
    compact,
    compact_array,
    int8,
    int16,
    int32,
    int64,
    request,
    response,
    uvarint,
)
from tests.common.nested_messages import envelope_request, envelope_response, unframed
from tests.common.pcap_writer import Capture, Connection
from tests.common.pdus import DissectedPdu
from tests.common.records import Batch, Record
from tests.common.tshark import REPO, Item, Tshark

ORDERS = uuid.UUID("9506455d-6453-4fcc-90bf-06d4635cc0ec")
OTHER = uuid.UUID("11111111-2222-3333-4444-555555555555")
PRODUCE_FETCH = capture("java-4.4-produce-fetch-none").path
CONFLICT = "kafka.topic_id_conflict"


def to_base64(topic_id: uuid.UUID) -> str:
    return base64.urlsafe_b64encode(topic_id.bytes).decode().rstrip("=")


def metadata_response(correlation_id: int, topics: list[tuple[str | None, uuid.UUID]], error: int = 0) -> bytes:
    """Builds a Metadata v12 response."""
    entries = [
        int16(error) + compact(name) + topic_id.bytes + b"\0" + compact_array([]) + int32(-(2**31)) + b"\0"
        for name, topic_id in topics
    ]
    body = int32(0) + compact_array([]) + compact("cluster") + int32(1) + compact_array(entries) + b"\0"
    return response(correlation_id, body, tags=b"\0")


def metadata_request(correlation_id: int, topics: list[tuple[str | None, uuid.UUID]]) -> bytes:
    """Builds a Metadata v12 request."""
    entries = [topic_id.bytes + compact(name) + b"\0" for name, topic_id in topics]
    return request(METADATA, 12, correlation_id, compact_array(entries) + b"\1\0\0", tags=b"\0")


def fetch_request(correlation_id: int, topics: list[uuid.UUID]) -> bytes:
    """Builds a Fetch v13 request for partition 0 of each topic."""
    partition = int32(0) + int32(-1) + int64(7) + int32(-1) + int64(-1) + int32(1000) + b"\0"
    entries = [topic.bytes + compact_array([partition]) + b"\0" for topic in topics]
    body = int32(-1) + int32(500) + int32(1) + int32(10**6) + int8(0) + int32(0) + int32(-1)
    return request(
        FETCH, 13, correlation_id, body + compact_array(entries) + compact_array([]) + compact("") + b"\0", tags=b"\0"
    )


def topic_id_items(pdu: DissectedPdu) -> list[Item]:
    return pdu.item.all("kafka.topic_id")


def names(pdu: DissectedPdu) -> list[str | None]:
    """Returns the resolved name under each topic ID item, or None if it has none."""
    found = [item.first("kafka.topic_name") for item in topic_id_items(pdu)]
    return [None if item is None else item.show for item in found]


def pdus_with_key(dissection: Dissection, key: int) -> list[DissectedPdu]:
    return [pdu for pdu in dissection.pdus if pdu.api_key == key]


@PASSES
def test_names_resolved_from_capture(tshark: Tshark, passes: tuple[str, ...]) -> None:
    """In real producer and consumer traffic, every topic ID has a name and a link to the frame that provided it."""
    dissection = Dissection(tshark, PRODUCE_FETCH, passes)
    counts: Counter[int] = Counter()
    for pdu in dissection.pdus:
        if pdu.api_key in (0, FETCH):
            counts[pdu.api_key] += len(topic_id_items(pdu))
            assert set(names(pdu)) <= {"jp-none"}
            for item in topic_id_items(pdu):
                assert item.display_values("kafka.topic_name_frame") == ["10"]
                name = item.first("kafka.topic_name")
                assert (name.pos, name.size) == (item.pos, 16)
        elif pdu.api_key == METADATA:
            assert set(names(pdu)) == {None}, "Metadata already has a name field"
    assert counts[0] >= 4
    assert counts[FETCH] >= 2


def test_name_in_info(tshark: Tshark) -> None:
    info = {number: text for number, _, text in tshark.columns(PRODUCE_FETCH, ["-Y", "kafka"])}
    assert info[24].startswith("Produce v13 Request, jp-none [0 (13 records")
    assert info[26] == "Produce v13 Response, jp-none [1 (at 0, up to 6), 0 (at 0, up to 12)]"


def test_name_in_tree(tshark: Tshark) -> None:
    text = tshark.read(PRODUCE_FETCH, ["-Y", "frame.number == 24", "-V"]).text
    assert "Topic Data: jp-none, 2 Partition Data" in text or "jp-none, 2 Partition" in text
    assert "[Topic Name: jp-none]" in text


@PASSES
@pytest.mark.parametrize("topic, matches", [("jp-none", True), ("another", False)])
def test_filter_by_name(tshark: Tshark, topic: str, matches: bool, passes: tuple[str, ...]) -> None:
    """The filter matches without a visible tree."""
    by_id = tshark.read(PRODUCE_FETCH, [*passes, "-Y", "kafka.topic_id && kafka.api_key != 3"]).text.splitlines()
    options = [*passes, "-Y", f'kafka.topic_name == "{topic}" && kafka.api_key in {{0, 1}}']
    by_name = tshark.read(PRODUCE_FETCH, options).text.splitlines()
    assert len(by_id) >= 6
    assert (by_name == by_id) == matches
    assert matches or by_name == []


def test_filter_by_name_frame(tshark: Tshark) -> None:
    assert tshark.read(PRODUCE_FETCH, ["-Y", "kafka.topic_name_frame == 10"]).text.count("\n") >= 6


def capture_with_late_metadata() -> tuple[Capture, int]:
    """Returns a capture in which another connection resolves a topic ID after its first use, and that frame."""
    pcap = Capture()
    first = Connection(pcap).open()
    second = Connection(pcap, client_port=50001).open()
    first.request(fetch_request(1, [ORDERS]))
    second.request(metadata_request(1, [("orders", uuid.UUID(int=0))]))
    (frame,) = second.response(metadata_response(1, [("orders", ORDERS)]))
    first.request(fetch_request(2, [ORDERS, OTHER]))
    return pcap, frame


def test_name_resolved_by_later_frame(tshark: Tshark, scratch: Path) -> None:
    pcap, frame = capture_with_late_metadata()
    for passes, early in (((), None), (("-2",), "orders")):
        dissection = dissect(tshark, pcap, scratch, passes)
        before, after = pdus_with_key(dissection, FETCH)
        assert names(before) == [early]
        assert names(after) == ["orders", None]
        assert topic_id_items(after)[0].display_values("kafka.topic_name_frame") == [str(frame)]
        info = [text for _, _, text in tshark.columns(dissection.path, ["-Y", "kafka.api_key == 1", *passes])]
        assert info[0] == f"Fetch v13 Request, {'orders' if early else 'ID ' + to_base64(ORDERS)[:8] + '…'} [0 (at 7)]"
        assert info[1] == f"Fetch v13 Request, orders [0 (at 7)], ID {to_base64(OTHER)[:8]}… [0 (at 7)]"
        assert {e.name for e in dissection.kafka_experts} <= {"kafka.no_response_yet.expert", "kafka.no_brokers"}


@PASSES
def test_metadata_request_by_id(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """In a Metadata request, the name follows the ID and may be null."""
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(metadata_request(1, [("orders", uuid.UUID(int=0)), ("other", uuid.UUID(int=0))]))
    connection.response(metadata_response(1, [("orders", ORDERS), ("other", OTHER)]))
    connection.request(metadata_request(2, [(None, ORDERS), ("orders", ORDERS), (None, OTHER)]))
    connection.response(metadata_response(2, [("orders", ORDERS), (None, OTHER)], 3))
    dissection = dissect(tshark, pcap, scratch, passes)
    assert [names(pdu) for pdu in dissection.pdus] == [
        [None, None],
        [None, None],
        ["orders", None, "other"],
        [None, "other"],
    ]


@PASSES
def test_conflicting_names(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    frames = []
    for i, name in enumerate(("orders", "orders", "renamed"), 1):
        connection.request(metadata_request(i, [(name, uuid.UUID(int=0))]))
        frames += connection.response(metadata_response(i, [(name, ORDERS)]))
    connection.request(fetch_request(9, [ORDERS]))
    dissection = dissect(tshark, pcap, scratch, passes)
    conflicts = [expert for expert in dissection.experts if expert.name == CONFLICT]
    assert [(e.frame, e.severity) for e in conflicts] == [(frames[2], "note")]
    assert conflicts[0].message == (
        f"This topic ID maps to orders in frame {frames[0]} and to renamed in frame {frames[2]}"
    )
    assert names(pdus_with_key(dissection, FETCH)[0]) == ["orders"]
    links = {pdu.frame: pdu.item.display_values("kafka.topic_name_frame") for pdu in dissection.pdus}
    assert links[frames[2]] == [str(frames[0])]
    assert links[frames[1]] == []


@pytest.mark.parametrize("character", ["\u00e4", "\u20ac", "\U0001d11e"])
def test_long_conflicting_names(tshark: Tshark, scratch: Path, character: str) -> None:
    """Long expert infos are truncated at a character boundary; otherwise the PDML would be invalid UTF-8."""
    pcap = Capture()
    connection = Connection(pcap).open()
    frames = []
    long = 200 // len(character.encode()) * character
    for i in range(6):
        # Shift the truncation point by one byte per iteration. The name is invalid, but is still reported once the ID
        # has a conflict.
        invalid_name = "a" * i + long
        for name in ("orders", "renamed", invalid_name):
            connection.request(metadata_request(len(frames), [(name, uuid.UUID(int=0))]))
            frames += connection.response(metadata_response(len(frames), [(name, uuid.UUID(int=i + 2))]))
    conflicts = [expert for expert in dissect(tshark, pcap, scratch).experts if expert.name == CONFLICT]
    assert [expert.frame for expert in conflicts] == [frame for i, frame in enumerate(frames) if i % 3 != 0]
    for i, expert in enumerate(conflicts[1::2]):
        frame = frames[3 * i]
        full_message = f"This topic ID maps to orders in frame {frame} and to {'a' * i}{long} in frame {expert.frame}"
        assert expert.message.endswith("\u2026") and full_message.startswith(expert.message[:-1])
        assert len(expert.message.encode()) > 230


@PASSES
def test_malformed_response_is_ignored(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(metadata_request(1, [("orders", uuid.UUID(int=0))]))
    malformed = bytearray(metadata_response(1, [("orders", ORDERS)]))
    malformed[-1] = 9
    connection.response(bytes(malformed))
    connection.request(fetch_request(2, [ORDERS]))
    dissection = dissect(tshark, pcap, scratch, passes)
    assert names(pdus_with_key(dissection, FETCH)[0]) == [None]


@PASSES
def test_metadata_topic_id_is_predefined(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    Connection(pcap).open().request(fetch_request(1, [uuid.UUID(int=1), uuid.UUID(int=0)]))
    dissection = dissect(tshark, pcap, scratch, passes)
    assert names(dissection.pdus[0]) == ["__cluster_metadata", None]
    assert dissection.pdus[0].item.display_values("kafka.topic_name_frame") == []


def preference(topic_id: str, name: str) -> tuple[str, str]:
    return ("-o", f'uat:kafka_topic_ids:"{topic_id}","{name}"')


@pytest.mark.parametrize("form", [to_base64(OTHER), str(OTHER), OTHER.hex.upper()])
def test_preference(tshark: Tshark, scratch: Path, form: str) -> None:
    """The preference supplies missing names, even in the first pass. Names from the capture take precedence."""
    pcap, frame = capture_with_late_metadata()
    options = (*preference(form, "given"), *preference(to_base64(ORDERS), "ignored"))
    before, after = pdus_with_key(dissect(tshark, pcap, scratch, options), FETCH)
    assert names(before) == ["ignored"], "the capture has not provided a name yet"
    assert names(after) == ["orders", "given"]
    assert [item.display_values("kafka.topic_name_frame") for item in topic_id_items(after)] == [[str(frame)], []]
    dissection = dissect(tshark, pcap, scratch, (*options, "-2"))
    before, after = pdus_with_key(dissection, FETCH)
    assert (names(before), names(after)) == (["orders"], ["orders", "given"])
    found = tshark.read(dissection.path, [*options, "-Y", 'kafka.topic_name == "given"']).text
    assert len(found.splitlines()) == 1


@pytest.mark.parametrize("row", [("short", "name"), (to_base64(OTHER), ""), (to_base64(OTHER), "no name")])
def test_preference_is_validated(tshark: Tshark, row: tuple[str, str]) -> None:
    result = tshark.read(PRODUCE_FETCH, [*preference(*row), "-c", "1"], check_stderr=False, check_status=False)
    assert result.returncode != 0
    assert "topic" in result.stderr


def topic_record(name: str, topic_id: uuid.UUID, key: int = 2) -> Record:
    """Builds a metadata log record: frame version, record type (`key`), record version, and fields."""
    return Record(0, None, b"\1" + uvarint(key) + b"\0" + compact(name) + topic_id.bytes + b"\0")


LOG = bytes(Batch([Record(0, None, b"\1\x14\0\0"), topic_record("orders", ORDERS)]))


@PASSES
@pytest.mark.parametrize(
    "topic, records, expected",
    [
        ("__cluster_metadata", LOG, ["orders"]),
        ("__cluster_metadata", LOG[:-1], [None]),
        ("__cluster_metadata", LOG + LOG[:-1], ["orders"]),
        ("__cluster_metadata", LOG[:-2] + b"\7\0", [None]),
        ("__cluster_metadata", bytes(Batch([topic_record("orders", ORDERS, 3)])), [None]),
        ("__cluster_metadata", bytes(Batch([topic_record("no name", ORDERS)])), [None]),
        ("another", LOG, [None]),
    ],
    ids=["log", "partial", "trailing-partial", "checksum", "other-record", "name", "topic"],
)
def test_names_from_metadata_log(
    tshark: Tshark, scratch: Path, topic: str, records: bytes, expected: list[str | None], passes: tuple[str, ...]
) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(fetch_by_name(1, 0, -1, [(topic, [0])]))
    (frame,) = connection.response(fetch_response(1, 0, [(topic, [(0, 100, records)])]))
    connection.request(fetch_request(2, [ORDERS]))
    last = dissect(tshark, pcap, scratch, passes).pdus[-1]
    assert names(last) == expected
    assert topic_id_items(last)[0].display_values("kafka.topic_name_frame") == ([str(frame)] if expected[0] else [])


@PASSES
def test_names_from_metadata_snapshot(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """A snapshot chunk may start and end in the middle of a batch."""
    chunk = LOG[9:] + bytes(Batch([topic_record("other", OTHER)])) + LOG[:30]
    snapshot = int64(500) + int32(3) + b"\0"
    request_partition = int32(0) + int32(3) + snapshot + int64(9) + b"\0"
    response_partition = (
        int32(0) + int16(0) + snapshot + int64(999) + int64(9) + uvarint(len(chunk) + 1) + chunk + b"\0"
    )
    topic = compact("__cluster_metadata")
    pcap = Capture()
    connection = Connection(pcap).open()
    body = int32(4) + int32(10**6) + compact_array([topic + compact_array([request_partition]) + b"\0"]) + b"\0"
    connection.request(request(59, 0, 1, body, tags=b"\0"))
    body = int32(0) + int16(0) + compact_array([topic + compact_array([response_partition]) + b"\0"]) + b"\0"
    connection.response(response(1, body, tags=b"\0"))
    connection.request(fetch_request(2, [ORDERS, OTHER]))
    dissection = dissect(tshark, pcap, scratch, passes)
    assert names(dissection.pdus[-1]) == [None, "other"]
    assert not [e for e in dissection.kafka_experts if e.severity == "error"]


@PASSES
def test_response_in_an_envelope(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """Topic IDs are also tracked in forwarded responses, such as the controller's response to CreateTopics."""
    pcap = Capture()
    connection = Connection(pcap).open()
    inner_request = unframed(metadata_request(7, [("orders", uuid.UUID(int=0))]))
    connection.request(envelope_request(inner_request, b"", bytes(4)))
    (frame,) = connection.response(envelope_response(unframed(metadata_response(7, [("orders", ORDERS)]))))
    connection.request(fetch_request(2, [ORDERS]))
    last = dissect(tshark, pcap, scratch, passes).pdus[-1]
    assert names(last) == ["orders"]
    assert topic_id_items(last)[0].display_values("kafka.topic_name_frame") == [str(frame)]


def test_names_survive_session_reset(tshark: Tshark, scratch: Path) -> None:
    """tshark resets its state with -M and for each ring buffer file, but topic IDs remain valid."""
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(metadata_request(1, [(None, ORDERS)]))
    connection.response(metadata_response(1, [("orders", ORDERS)]))
    frames = [connection.request(fetch_request(number, [ORDERS]))[0] for number in range(2, 14)]
    path = pcap.write(scratch / "test.pcap")
    options = ["-M", "3", "-Y", 'kafka.api_key == Fetch && kafka.topic_name == "orders"']
    found = tshark.run(["-r", path, *options], check_stderr=False).stdout
    assert found.count(b"Fetch v13 Request, orders") == len(frames)


@pytest.mark.parametrize("profile", [(), ("-C", "Kafka")], ids=["default profile", "profile Kafka"])
def test_names_from_kafka_topics_output(scratch: Path, profile: tuple[str, ...]) -> None:
    """The file written by the documented kafka-topics.sh pipeline is loaded in every profile."""
    describe_output = scratch / "described"
    topic = f"Topic: orders\tTopicId: {to_base64(ORDERS)}\tPartitionCount: 1\tReplicationFactor: 1\tConfigs: \n"
    describe_output.write_text(topic + "\tTopic: orders\tPartition: 0\tLeader: 1\tReplicas: 1\tIsr: 1\n")
    command = re.search(
        r"kafka-topics\.sh .*--describe (\|.*?kafka_topic_ids)$",
        (REPO / "docs" / "capture.md").read_text(encoding="utf-8"),
        re.DOTALL | re.MULTILINE,
    )
    assert command
    subprocess.run(
        ["sh", "-c", f"cat {describe_output} {command[1]}"], env={**os.environ, "HOME": str(scratch)}, check=True
    )
    config = scratch / ".config"
    shutil.copytree(REPO / "profile" / "Kafka", config / "wireshark" / "profiles" / "Kafka")
    pcap = Capture()
    Connection(pcap).open().request(fetch_request(1, [ORDERS]))
    program = Tshark(extra_env=(("XDG_CONFIG_HOME", str(config)),))
    assert "orders" in program.read(pcap.write(scratch / "test.pcap"), [*profile, "-V"]).text
