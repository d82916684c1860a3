# SPDX-License-Identifier: GPL-2.0-or-later
"""A response without a captured request is decoded if exactly one layout matches; otherwise candidates are listed."""

from pathlib import Path

import pytest

from tests.common.dissection import Dissection, dissect
from tests.common.expert_names import REQUEST_MISSING, RESPONSE_ASSUMED
from tests.common.manifest import capture
from tests.common.marks import sweeps
from tests.common.messages import (
    api_versions_request,
    api_versions_response,
    array,
    heartbeat_request,
    heartbeat_response,
    int16,
    int32,
    metadata_response,
    produce_response,
    request,
    response,
    string,
)
from tests.common.pcap_writer import Capture, Connection
from tests.common.pdus import DissectedPdu
from tests.common.splitter import RESPONSE
from tests.common.tshark import Tshark
from tests.stream.recovery.measure import Stats, measure
from tests.stream.recovery.measure import read as read_all
from tests.stream.recovery.partial_captures import Copy, Source, write

# The read filter makes tshark build a tree in the first pass as well.
PASSES = pytest.mark.parametrize(
    "passes", [(), ("-2",), ("-2", "-R", "kafka or frame")], ids=["one-pass", "two-pass", "read-filter"]
)
FIND_COORDINATOR = 10
UNDECODED = "kafka.body"
# Minimum fraction of responses identified per capture. Old versions and small messages are often ambiguous.
MIN_RATES = {
    "broker-0.10.2-sarama": 0.6,
    "broker-0.8.2-oldproducer-gzip": 0.35,
    "broker-2.3-kcat": 0.6,
    "cluster-4.4-raft-election": 0.95,
    "connect-4.4-two-workers": 0.95,
    "go-kafkago-4.4": 0.95,
    "java-4.4-admin": 0.6,
    "java-4.4-consumer-kip848": 0.6,
    "java-4.4-fetch-sessions": 0.6,
    "java-4.4-share-group": 0.3,
    "java-4.4-transactions": 0.6,
    "node-kafkajs-4.4": 0.6,
    "sweep-0.10.2-broker": 0.35,
    "sweep-4.4-broker": 0.45,
    "zkcluster-3.9-two-brokers": 0.6,
}


def midstream_connection(pcap: Capture) -> Connection:
    connection = Connection(pcap)
    connection.skip("client", 1000)
    connection.skip("server", 1000)
    return connection


def count_notes(dissection: Dissection, name: str) -> int:
    return sum(expert.name == name and expert.severity == "note" for expert in dissection.experts)


def only_response(dissection: Dissection) -> DissectedPdu:
    (pdu,) = [pdu for pdu in dissection.pdus if pdu.direction == RESPONSE]
    return pdu


@PASSES
def test_one_layout_matches(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    midstream_connection(pcap).response(metadata_response(7, ["orders"]))
    dissection = dissect(tshark, pcap, scratch, passes)
    pdu = only_response(dissection)
    assert (pdu.api_key, pdu.api_version, pdu.correlation_id) == (3, 1, 7)
    assert pdu.value("kafka.response.assumed") == "Metadata v1"
    assert pdu.item.display_values("kafka.topic_name") == ["orders"]
    assert pdu.item.first(UNDECODED) is None
    assert "Metadata v1 Response (assumed)" in pdu.text
    assert count_notes(dissection, RESPONSE_ASSUMED) == count_notes(dissection, REQUEST_MISSING) == 1
    assert dissection.malformed == []


@PASSES
def test_versions_sharing_a_layout(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """JoinGroup responses v2 to v4 share a layout, so a version range is reported."""
    member = string("member-1") + int32(3) + b"abc"
    body = int32(0) + int16(0) + int32(1) + string("range") + string("member-1") + string("member-1") + array([member])
    pcap = Capture()
    midstream_connection(pcap).response(response(7, body))
    pdu = only_response(dissect(tshark, pcap, scratch, passes))
    assert (pdu.api_key, pdu.api_version) == (11, None)
    assert pdu.value("kafka.response.assumed") == "JoinGroup v2\u20134"


@PASSES
def test_several_layouts_match(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    midstream_connection(pcap).response(heartbeat_response(700, error=27))
    dissection = dissect(tshark, pcap, scratch, passes)
    pdu = only_response(dissection)
    candidates = pdu.item.display_values("kafka.response.candidate")
    assert {"Heartbeat v0", "LeaveGroup v0"} < set(candidates)
    assert pdu.api_key is None and pdu.value("kafka.response.assumed") is None
    assert pdu.item.first(UNDECODED) is not None
    assert pdu.item.first("kafka.error") is None
    assert count_notes(dissection, RESPONSE_ASSUMED) == 0 and count_notes(dissection, REQUEST_MISSING) == 1


@PASSES
def test_known_versions_narrow_candidates(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """Two APIs respond with an error code, a node ID and an address. A client uses only one version of each API."""
    body = int16(0) + int32(7) + string("broker.example") + int32(9092)
    pcap = Capture()
    connection = midstream_connection(pcap)
    connection.response(response(70, body))
    connection.request(request(FIND_COORDINATOR, 2, 71, string("group") + b"\0"))
    connection.response(response(71, int32(0) + int16(0) + string(None) + body[2:]))
    connection.response(response(69, int32(0) + int16(0) + string(None) + body[2:]))
    dissection = dissect(tshark, pcap, scratch, passes)
    first, _, last = [pdu for pdu in dissection.pdus if pdu.direction == RESPONSE]
    assert first.value("kafka.response.assumed") == "FindCoordinator v0"
    assert last.value("kafka.response.assumed") == "FindCoordinator v1\u20132"
    assert (last.api_key, last.api_version) == (FIND_COORDINATOR, None)


@PASSES
@pytest.mark.parametrize("body", [b"", b"\1", bytes(3), b"\xff" * 40], ids=["empty", "byte", "zeros", "ones"])
def test_no_layout_matches(tshark: Tshark, scratch: Path, body: bytes, passes: tuple[str, ...]) -> None:
    """The unmatched response occurs between normally paired exchanges."""
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(heartbeat_request(1))
    connection.response(heartbeat_response(1))
    connection.response(response(2, body))
    connection.request(heartbeat_request(3))
    connection.response(heartbeat_response(3))
    dissection = dissect(tshark, pcap, scratch, passes)
    responses = [pdu for pdu in dissection.pdus if pdu.direction == RESPONSE]
    assert [pdu.correlation_id for pdu in responses] == [1, 2, 3]
    assert [pdu.api_key for pdu in responses] == [12, None, 12]
    assert responses[1].value("kafka.response.assumed") is None
    assert dissection.malformed == []


@PASSES
@pytest.mark.parametrize("body", [b"\1", bytes(3), b"\xff" * 40], ids=["byte", "zeros", "ones"])
def test_no_layout_matches_without_requests(
    tshark: Tshark, scratch: Path, body: bytes, passes: tuple[str, ...]
) -> None:
    """After other responses, a length prefix that matches the segment size is enough to accept a response."""
    pcap = Capture()
    connection = midstream_connection(pcap)
    connection.response(metadata_response(7, ["orders"]))
    connection.response(response(8, body))
    connection.response(metadata_response(9, ["orders"]))
    dissection = dissect(tshark, pcap, scratch, passes)
    responses = [pdu for pdu in dissection.pdus if pdu.direction == RESPONSE]
    assert [pdu.correlation_id for pdu in responses] == [7, 8, 9]
    assert [pdu.value("kafka.response.assumed") for pdu in responses] == ["Metadata v1", None, "Metadata v1"]
    assert dissection.malformed == []


@PASSES
def test_assumed_response_is_not_paired(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """An assumed response does not consume an in-flight request."""
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(api_versions_request(1))
    connection.response(produce_response(9))
    connection.response(api_versions_response(1))
    dissection = dissect(tshark, pcap, scratch, passes)
    assert [(pdu.api_key, pdu.number("kafka.request_frame")) for pdu in dissection.pdus][2] == (18, 4)


@pytest.mark.parametrize("name", sweeps(MIN_RATES, quick=3))
def test_real_captures_without_requests(tshark: Tshark, scratch: Path, name: str) -> None:
    """With only the broker's side of a real capture, no response is misidentified."""
    sample = capture(name)
    source = Source(sample)
    ports = sample.ports
    copy = Copy(source, name, [p for p in source.packets if p.segment.source[1] in ports and p.segment.payload])
    path = scratch / "responses.pcap"
    write(path, [copy])
    options = ["-o", f"kafka.tcp.ports:{sample.port_list}"]
    shown = read_all(tshark, path, options)
    total = Stats()
    for stats in measure(shown, [copy]).values():
        total.add(stats)
    assert total.wrong == []
    assert total.orphans > 10
    assert total.assumed >= total.orphans * MIN_RATES[name], f"{total.assumed} of {total.orphans}"
    assert shown == read_all(tshark, path, [*options, "-2"])
