# SPDX-License-Identifier: GPL-2.0-or-later
"""Consumer lag in Fetch responses and offset commits."""

from pathlib import Path

from tests.common.dissection import Dissection, dissect
from tests.common.fetch import fetch_request, fetch_response, offset_commit
from tests.common.manifest import capture
from tests.common.marks import PASSES
from tests.common.messages import (
    FETCH,
    array,
    int8,
    int32,
    int64,
    request,
    string,
)
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import Batch, marker, sample_batch
from tests.common.tshark import Tshark


@PASSES
def test_fetch_lag(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(fetch_request(1, 0, -1, [("a", [0, 1, 2, 3])]))
    aborted = bytes(Batch([marker(0)], attributes=0x30, base_offset=20, producer_id=7, producer_epoch=0))
    rows = [
        (0, 100, sample_batch(10, 5) + sample_batch(15, 5)),
        (1, 7, sample_batch(3, 4)),
        (2, 50, sample_batch(10, 10) + aborted),
    ]
    partial = (3, 40, sample_batch(0, 3) + sample_batch(3, 9)[:-1])
    connection.response(fetch_response(1, 0, [("a", [*rows, partial])]))
    dissection = dissect(tshark, pcap, scratch, passes)
    assert dissection.pdus[1].item.display_values("kafka.fetch_lag") == ["80", "0", "29", "37"]


FetchOffsets = list[tuple[int, int]]


def fetch_at_offsets(correlation_id: int, session: int, epoch: int, offsets: FetchOffsets) -> bytes:
    """Builds a Fetch v7 request for topic "a" from (partition, fetch offset) pairs."""
    partitions = [int32(partition) + int64(offset) + int64(-1) + int32(1000) for partition, offset in offsets]
    body = int32(-1) + int32(500) + int32(1) + int32(10**6) + int8(0) + int32(session) + int32(epoch)
    return request(FETCH, 7, correlation_id, body + array([string("a") + array(partitions)]) + array([]))


@PASSES
def test_fetch_lag_without_records(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """Lag is measured from the fetch offset, and omitted if that offset or the high watermark is unknown."""
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(fetch_at_offsets(1, 0, -1, [(0, 10), (1, 20), (2, 30), (3, -1)]))
    rows = [
        (2, 100, b""),
        (0, 100, None),
        (1, 100, sample_batch(20, 2)[:-1]),
        (3, 100, None),
        (4, 100, None),
        (0, -1, None),
    ]
    connection.response(fetch_response(1, 0, [("a", rows)]))
    dissection = dissect(tshark, pcap, scratch, passes)
    assert dissection.pdus[1].item.display_values("kafka.fetch_lag") == ["70", "90", "80"]


@PASSES
def test_lag_in_a_session(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """Incremental fetches list only changes. A response must not use the offsets of a later pipelined request."""
    pcap = Capture()
    connection = Connection(pcap).open()
    requests: list[tuple[int, FetchOffsets]] = [(0, [(0, 10), (1, 20)]), (1, [(1, 25)]), (2, [])]
    for number, (epoch, changes) in enumerate(requests):
        connection.request(fetch_at_offsets(number, 9 if epoch else 0, epoch, changes))
        connection.response(fetch_response(number, 9, [("a", [(0, 100, None), (1, 100, b"")])]))
    connection.request(fetch_at_offsets(3, 9, 3, []) + fetch_at_offsets(4, 9, 4, [(0, 50)]))
    for number in (3, 4):
        connection.response(fetch_response(number, 9, [("a", [(0, 100, None)])]))
    pdus = dissect(tshark, pcap, scratch, passes).pdus
    lags = [pdu.item.display_values("kafka.fetch_lag") for pdu in pdus if pdu.value("kafka.time") is not None]
    assert lags == [["90", "80"], ["90", "75"], ["90", "75"], ["90"], ["50"]]


@PASSES
def test_commit_lag(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """The high watermark may come from another connection. Partitions never fetched, or stale, have no lag."""
    pcap = Capture()
    fetching = Connection(pcap).open()
    committing = Connection(pcap, client_port=50001).open()
    committing.request(offset_commit(1, ("a", 0, 1)))
    frames = []
    for number, watermark in ((1, 100), (2, 120)):
        fetching.request(fetch_request(number, 0, -1, [("a", [0, 1])]))
        frames += fetching.response(fetch_response(number, 0, [("a", [(0, watermark, None), (1, 9, None)])]))
        committing.request(
            offset_commit(number + 1, ("b", 0, 5), ("a", 0, 90), ("a", 1, 9), ("a", 1, -1), ("a", 1, 11))
        )
    dissection = dissect(tshark, pcap, scratch, passes)
    commits = [pdu for pdu in dissection.pdus if pdu.api_key == 8]
    assert [pdu.item.display_values("kafka.commit_lag") for pdu in commits] == [
        [],
        ["10", "0"],
        ["30", "0"],
    ]
    assert [pdu.item.display_values("kafka.high_watermark_frame") for pdu in commits[1:]] == [
        [str(f)] * 2 for f in frames
    ]


@PASSES
def test_real_consumer(tshark: Tshark, passes: tuple[str, ...]) -> None:
    """The consumer reads and commits all records. Fetch identifies topics by ID, OffsetCommit by name."""
    dissection = Dissection(tshark, capture("java-4.4-produce-fetch-none").path, passes)
    lags = [pdu.item.display_values("kafka.fetch_lag") for pdu in dissection.pdus if pdu.api_key == 1]
    assert [found for found in lags if found] == [["0", "0"]]
    commits = [pdu.item.display_values("kafka.commit_lag") for pdu in dissection.pdus if pdu.api_key == 8]
    assert [found for found in commits if found] == [["0", "0"], ["0", "0"]]


def test_lag_in_io_graphs(tshark: Tshark) -> None:
    path = capture("java-4.4-produce-fetch-none").path
    graph = tshark.read(path, ["-q", "-z", "io,stat,0,MAX(kafka.commit_lag)kafka.commit_lag"]).text
    assert next(line for line in graph.splitlines() if "<>" in line).split("|")[2].strip() == "0"


def test_lag_filters(tshark: Tshark) -> None:
    path = capture("java-4.4-produce-fetch-none").path
    assert tshark.read(path, ["-Y", "kafka.fetch_lag == 0", "-T", "fields", "-e", "frame.number"]).text.split() == [
        "86"
    ]
    frames = tshark.read(path, ["-Y", "kafka.commit_lag == 0", "-T", "fields", "-e", "frame.number"]).text.split()
    assert frames == ["89", "92"]
