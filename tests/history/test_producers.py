# SPDX-License-Identifier: GPL-2.0-or-later
"""Sequence number and epoch analysis for idempotent producers."""

from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.dissection import Dissection, dissect
from tests.common.manifest import capture
from tests.common.marks import PASSES, sweeps
from tests.common.messages import array, int16, int32, produce_response, request, string
from tests.common.pcap_writer import CLIENT, Capture, Connection
from tests.common.records import Batch, sample_records
from tests.common.tshark import Tshark

DUPLICATE, GAP, OUT_OF_ORDER = "kafka.producer.duplicate", "kafka.producer.gap", "kafka.producer.out_of_order"
NEW_EPOCH, EPOCH_START = "kafka.producer.new_epoch", "kafka.producer.epoch_start"
FENCED, WRAPPED = "kafka.producer.fenced", "kafka.producer.wrapped"
LINKS = ("kafka.producer.duplicate_frame", "kafka.producer.previous_frame")


def batch(sequence: int, count: int = 1, epoch: int = 0, producer_id: int = 4711) -> bytes:
    records = sample_records(count)
    return bytes(Batch(records, producer_id=producer_id, producer_epoch=epoch, base_sequence=sequence))


def produce(correlation_id: int, *partitions: tuple[str, int, bytes]) -> bytes:
    """Builds a Produce v3 request from (topic, partition, records) tuples."""
    topics = [
        string(topic) + array([int32(number) + int32(len(records)) + records]) for topic, number, records in partitions
    ]
    return request(0, 3, correlation_id, string(None) + int16(-1) + int32(1500) + array(topics))


def producer_experts(dissection: Dissection) -> list[tuple[int, str, str]]:
    return [(e.frame, e.name, e.severity) for e in dissection.experts if e.name.startswith("kafka.producer.")]


def links(dissection: Dissection) -> dict[int, list[str]]:
    return {
        pdu.frame: [v for name in LINKS for v in pdu.item.display_values(name)]
        for pdu in dissection.pdus
        if pdu.api_key == 0
    }


@PASSES
def test_real_duplicates(tshark: Tshark, passes: tuple[str, ...]) -> None:
    """A proxy duplicated several requests, one of them after a long delay."""
    dissection = Dissection(tshark, capture("err-4.4-duplicate-batch").path, passes)
    assert producer_experts(dissection) == [(frame, DUPLICATE, "note") for frame in (24, 33, 51)]
    frame_links = links(dissection)
    assert {frame: targets for frame, targets in frame_links.items() if targets} == {24: ["22"], 33: ["31"], 51: ["21"]}


@PASSES
def test_real_fencing(tshark: Tshark, passes: tuple[str, ...]) -> None:
    """A second producer with the same transactional ID fences the first."""
    dissection = Dissection(tshark, capture("java-4.4-fenced-producer").path, passes)
    assert producer_experts(dissection) == [(63, NEW_EPOCH, "chat"), (69, FENCED, "warning")]
    assert links(dissection)[69] == ["63"]


@PASSES
@pytest.mark.parametrize(
    "name", sweeps(["java-4.4-produce-fetch-none", "java-4.4-acks0-acks1-pipelined", "go-franz-4.4"], quick=1)
)
def test_healthy_producers(tshark: Tshark, name: str, passes: tuple[str, ...]) -> None:
    dissection = Dissection(tshark, capture(name).path, passes)
    assert [row for row in producer_experts(dissection) if row[2] != "chat"] == []


@PASSES
def test_only_acknowledged_batches_have_duplicates(tshark: Tshark, passes: tuple[str, ...]) -> None:
    def labels(path: Path) -> list[str]:
        return [e.message.split(":")[0] for e in Dissection(tshark, path, passes).experts if e.name == DUPLICATE]

    assert labels(case("refused-twice-then-written")) == ["Retried batch"] * 2
    assert labels(capture("err-4.4-duplicate-batch").path)[1] == "Duplicate of an acknowledged batch"


def test_filters(tshark: Tshark) -> None:
    """Filters match without a visible tree."""
    path = capture("err-4.4-duplicate-batch").path
    for display_filter in (DUPLICATE, "kafka.producer.duplicate_frame"):
        assert tshark.read(path, ["-Y", display_filter, "-T", "fields", "-e", "frame.number"]).text.split() == [
            "24",
            "33",
            "51",
        ]


class Producer:
    def __init__(self) -> None:
        self.capture = Capture()
        self.connection = Connection(self.capture).open()
        self.correlation_id = 0

    def send(self, *partitions: tuple[str, int, bytes]) -> int:
        self.correlation_id += 1
        (frame,) = self.connection.request(produce(self.correlation_id, *partitions), 60000)
        self.connection.response(produce_response(self.correlation_id))
        return frame


@PASSES
def test_sequences_are_per_partition_and_producer(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    client = Producer()
    client.send(("a", 0, batch(0, 3)), ("a", 1, batch(0, 2)), ("b", 0, batch(0)))
    client.send(("a", 0, batch(3)), ("a", 1, batch(2)), ("b", 0, batch(1)))
    client.send(("a", 0, batch(0, producer_id=5)), ("a", 0, batch(4)))
    client.send(("a", 0, batch(-1, producer_id=-1)), ("a", 0, batch(5) + batch(6)))
    dissection = dissect(tshark, client.capture, scratch, passes)
    assert producer_experts(dissection) == []


@PASSES
def test_duplicate_gap_and_out_of_order(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    client = Producer()
    first = client.send(("a", 0, batch(0, 3)))
    duplicate = client.send(("a", 0, batch(0, 3)))
    gap = client.send(("a", 0, batch(5, 2)))
    out_of_order = client.send(("a", 0, batch(4)))
    client.send(("a", 0, batch(7)))
    dissection = dissect(tshark, client.capture, scratch, passes)
    assert producer_experts(dissection) == [
        (duplicate, DUPLICATE, "note"),
        (gap, GAP, "note"),
        (out_of_order, OUT_OF_ORDER, "warning"),
    ]
    messages = [e.message for e in dissection.experts if e.name.startswith("kafka.producer.")]
    assert messages == [
        f"Retried batch: sequence 0 to 2 was first sent in frame {first}",
        f"Sequence numbers 3 to 4 are missing after frame {first}",
        f"Out-of-order sequence 4: expected 7 after frame {gap}",
    ]
    assert links(dissection)[duplicate] == [str(first)]
    assert links(dissection)[out_of_order] == [str(gap)]


@PASSES
def test_epochs_and_sequence_wraparound(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    client = Producer()
    client.send(("a", 0, batch(2**31 - 2, 2)))
    wrapped = client.send(("a", 0, batch(0, 2)))
    higher = client.send(("a", 0, batch(0, 2, epoch=1)))
    client.send(("a", 0, batch(2, 2, epoch=1)))
    fenced = client.send(("a", 0, batch(2, 2)))
    nonzero_start = client.send(("a", 0, batch(9, epoch=3)))
    dissection = dissect(tshark, client.capture, scratch, passes)
    assert producer_experts(dissection) == [
        (wrapped, WRAPPED, "chat"),
        (higher, NEW_EPOCH, "chat"),
        (fenced, FENCED, "warning"),
        (nonzero_start, EPOCH_START, "note"),
    ]
    assert links(dissection)[fenced] == [str(higher)]


@PASSES
def test_retry_on_another_connection(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    first = Connection(pcap).open()
    second = Connection(pcap, client_port=50001).open()
    (frame,) = first.request(produce(1, ("a", 0, batch(0))))
    second.request(produce(1, ("a", 0, batch(0))))
    dissection = dissect(tshark, pcap, scratch, passes)
    assert [row[1] for row in producer_experts(dissection)] == [DUPLICATE]
    assert list(links(dissection).values()) == [[], [str(frame)]]


@PASSES
@pytest.mark.parametrize("options", [(), ("-o", "tcp.reassemble_out_of_order:TRUE")], ids=["default", "out-of-order"])
def test_tcp_retransmissions_are_not_duplicates(
    tshark: Tshark, scratch: Path, options: tuple[str, ...], passes: tuple[str, ...]
) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    for number in range(5):
        message = produce(number, ("a", 0, batch(number)))
        offset = connection.sent[CLIENT]
        connection.request(message)
        connection.segment(CLIENT, offset, message)
    dissection = dissect(tshark, pcap, scratch, (*options, *passes))
    assert len([pdu for pdu in dissection.pdus if pdu.api_key == 0]) == 5
    assert producer_experts(dissection) == []
