# SPDX-License-Identifier: GPL-2.0-or-later
"""Diagnostics for well-formed messages that still make clients fail."""

from pathlib import Path

import pytest

from tests.common.dissection import dissect
from tests.common.messages import (
    API_VERSIONS,
    METADATA,
    array,
    compact,
    int16,
    int32,
    int64,
    request,
    response,
    string,
)
from tests.common.pcap_writer import Capture, Connection
from tests.common.splitter import RESPONSE
from tests.common.tshark import Tshark

INVALID_REQUEST, UNSUPPORTED_VERSION, NOT_LEADER = 42, 35, 6


def metadata(*hosts: str) -> bytes:
    """Builds a Metadata v1 response body with the given brokers and no topics."""
    return (
        array([int32(n) + string(host) + int32(9092) + string(None) for n, host in enumerate(hosts)])
        + int32(0)
        + array([])
    )


def test_expert_infos_and_info_column(tshark: Tshark, scratch: Path) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    expected: list[tuple[str, str | None]] = []

    def exchange(key: int, version: int, body: bytes, response_body: bytes, info: str, expert: str | None) -> None:
        number = len(expected)
        flexible = key == API_VERSIONS and version >= 3
        connection.request(request(key, version, number, body, tags=b"\0" if flexible else b""))
        connection.response(response(number, response_body))
        expected.append((info, expert))

    software = compact("my client") + compact("1.0") + b"\0"
    success = int32(0) + int16(0)
    partitions = [int32(0) + int16(0) + int64(100) + int64(-1), int32(1) + int16(NOT_LEADER) + int64(-1) * 2]
    exchange(METADATA, 1, array([]), metadata(), "0 brokers", "kafka.no_brokers")
    exchange(METADATA, 1, array([]), metadata("localhost"), "broker 0 at localhost:9092", "kafka.loopback_host")
    exchange(METADATA, 1, array([]), metadata("127.0.0.9"), "broker 0 at 127.0.0.9:9092", "kafka.loopback_host")
    exchange(METADATA, 1, array([]), metadata("10.0.0.2", "b"), "broker 0 at 10.0.0.2:9092, broker 1 at b:9092", None)
    exchange(
        API_VERSIONS,
        3,
        software,
        int16(INVALID_REQUEST) + b"\1" + int32(0) + b"\0",
        "INVALID_REQUEST",
        "kafka.error.invalid_request",
    )
    exchange(
        API_VERSIONS,
        4,
        software,
        int16(UNSUPPORTED_VERSION) + b"\1" + int32(0) + b"\0",
        "UNSUPPORTED_VERSION",
        "kafka.api_versions.unreadable_rejection",
    )
    exchange(
        0,
        3,
        string(None) + int16(1) + int32(1500) + array([]),
        array([string("orders") + array(partitions)]) + int32(0),
        "orders [0 (at 100), 1 (NOT_LEADER_OR_FOLLOWER)]",
        "kafka.error.not_leader_or_follower",
    )
    exchange(12, 1, string("billing") + int32(1) + string("m"), success, "", None)
    dissection = dissect(tshark, pcap, scratch)
    responses = [shown for shown in dissection.pdus if shown.direction == RESPONSE]
    infos = {frame: info for frame, _, info in tshark.columns(dissection.path, ["-Y", "kafka"])}
    experts = [[e.name for e in dissection.kafka_experts if e.frame == shown.frame] for shown in responses]
    assert [infos[s.frame].partition("Response")[2].removeprefix(", ") for s in responses] == [
        info for info, _ in expected
    ]
    assert [(want in found) if want else found == [] for found, (_, want) in zip(experts, expected, strict=True)] == [
        True for _ in expected
    ]
    # Each expert info must also match when it is the only field referenced.
    names = ["kafka.no_brokers", "kafka.loopback_host", "kafka.api_versions.unreadable_rejection"]
    counts = [len(tshark.fields(dissection.path, ["frame.number"], ["-Y", name])) for name in names]
    assert counts == [1, 2, 1]


def test_loopback_address_is_accepted_for_local_clients(tshark: Tshark, scratch: Path) -> None:
    pcap = Capture()
    connection = Connection(pcap, client_address="127.0.0.1", server_address="127.0.0.1").open()
    connection.request(request(METADATA, 1, 1, array([])))
    connection.response(response(1, metadata("localhost")))
    assert dissect(tshark, pcap, scratch).kafka_experts == []


@pytest.mark.parametrize(
    ("version", "topics", "info"), [(0, 0, "all topics"), (1, 0, "no topics"), (1, -1, "all topics")]
)
def test_metadata_request_for_all_or_no_topics(
    tshark: Tshark, scratch: Path, version: int, topics: int, info: str
) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(request(METADATA, version, 1, int32(topics)))
    [(*_, shown)] = tshark.columns(pcap.write(scratch / "synthetic.pcap"), ["-Y", "kafka"])
    assert shown == f"Metadata v{version} Request, {info}"
