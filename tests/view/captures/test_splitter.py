# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks the reference splitter, which the other tests use as an oracle, on captures with known contents."""

from pathlib import Path

from tests.common.manifest import capture
from tests.common.messages import (
    SASL_HANDSHAKE,
    array,
    framed,
    heartbeat_request,
    heartbeat_response,
    int16,
    metadata_request,
    metadata_response,
    produce_request,
    request,
    response,
    string,
)
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection, split_payload
from tests.common.splitter import REQUEST, RESPONSE, Pdu, split


def split_capture(pcap: Capture, directory: Path) -> list[Pdu]:
    return split(pcap.write(directory / "synthetic.pcap"), {9092})


def test_framing_is_independent_of_segmentation(tmp_path: Path) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    request_frames = [connection.request(metadata_request(i, ["topic"]), 7)[-1] for i in (1, 2)]
    response_frames = connection.response(metadata_response(1, ["topic"]) + metadata_response(2, ["topic"]))
    pdus = split_capture(pcap, tmp_path)
    assert [(p.direction, p.api_key, p.correlation_id, p.frame) for p in pdus] == [
        (REQUEST, 3, 1, request_frames[0]),
        (REQUEST, 3, 2, request_frames[1]),
        (RESPONSE, 3, 1, response_frames[0]),
        (RESPONSE, 3, 2, response_frames[0]),
    ]
    assert [p.pair and p.pair.frame for p in pdus] == [response_frames[0], response_frames[0], *request_frames]
    assert pdus[2].time_ns - pdus[0].time_ns == (response_frames[0] - request_frames[0]) * 10**6


def test_retransmitted_reordered_and_lost(tmp_path: Path) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    stream = b"".join(heartbeat_request(i) for i in range(1, 9))
    segments = [(i * 30, payload) for i, payload in enumerate(split_payload(stream, 30))]
    segments[2], segments[3] = segments[3], segments[2]
    segments.insert(5, segments[0])
    for offset, payload in segments:
        connection.segment(CLIENT, offset, payload)
    connection.skip(CLIENT, 10)
    connection.request(heartbeat_request(20))
    pdus = split_capture(pcap, tmp_path)
    assert [p.correlation_id for p in pdus] == [*range(1, 9), 20]
    assert [p.resynchronized for p in pdus] == [False] * 8 + [True]


def test_acks_0_expects_no_response(tmp_path: Path) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(produce_request(1, b"", acks=0) + produce_request(2, b"", acks=-1) + heartbeat_request(3))
    connection.response(heartbeat_response(3))
    assert [p.expects_response for p in split_capture(pcap, tmp_path)[:3]] == [False, True, True]


def test_raw_sasl_tokens(tmp_path: Path) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(request(SASL_HANDSHAKE, 0, 1, string("PLAIN")))
    connection.response(response(1, int16(0) + array([string("PLAIN")])))
    connection.request(framed(b"\0user\0secret"))
    connection.response(framed(b""))
    connection.request(heartbeat_request(2))
    connection.response(heartbeat_response(2))
    pdus = split_capture(pcap, tmp_path)
    assert [(p.direction, p.kind) for p in pdus] == [
        (REQUEST, "message"),
        (REQUEST, "token"),
        (REQUEST, "message"),
        (RESPONSE, "message"),
        (RESPONSE, "token"),
        (RESPONSE, "message"),
    ]
    assert pdus[2].pair is pdus[5]


def test_capture_starts_midstream(tmp_path: Path) -> None:
    pcap = Capture()
    connection = Connection(pcap)
    connection.request(b"x" * 40 + heartbeat_request(5) + heartbeat_request(6))
    connection.send(SERVER, b"y" * 9 + heartbeat_response(5) + heartbeat_response(6))
    assert [(p.offset, p.correlation_id, p.resynchronized) for p in split_capture(pcap, tmp_path)] == [
        (40, 5, True),
        (79, 6, True),
        (9, 5, True),
        (19, 6, True),
    ]


def test_truncated_by_snapshot_length(tmp_path: Path) -> None:
    pcap = Capture(snaplen=100)
    connection = Connection(pcap).open()
    connection.request(metadata_request(1, ["t" * 100]))
    connection.request(heartbeat_request(2))
    first, second = split_capture(pcap, tmp_path)
    assert (first.correlation_id, first.truncated, first.complete, len(first.data)) == (1, True, False, 100 - 54 - 4)
    assert (second.correlation_id, second.truncated, second.complete) == (2, False, True)


def test_known_counts_in_sample_captures() -> None:
    """The expected counts were recorded when the captures were created."""
    pipelined = split(capture("raw-4.4-pipelined").path, {9092})
    assert sum(p.direction == REQUEST for p in pipelined) == 44
    assert sum(p.direction == REQUEST and not p.expects_response for p in pipelined) == 10
    lost = split(capture("hard-loss2pct").path, {29092})
    assert [p.correlation_id for p in lost if not p.complete] == [15]
