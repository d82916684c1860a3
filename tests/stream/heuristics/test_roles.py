# SPDX-License-Identifier: GPL-2.0-or-later
"""The client and broker roles are determined from the messages, regardless of the ports."""

from collections.abc import Iterator
from pathlib import Path

from tests.common.dissection import dissect
from tests.common.marks import PASSES
from tests.common.messages import (
    array,
    heartbeat_request,
    heartbeat_response,
    int16,
    int32,
    metadata_request,
    metadata_response,
    response,
    string,
)
from tests.common.pcap_writer import Capture, Connection
from tests.common.tshark import Tshark

KAFKA_PORTS = ["-o", "kafka.tcp.ports:9092,9093,39077"]
# (client port, broker port)
PORTS = [(9092, 9092), (9092, 9093), (9093, 9092), (39077, 39077), (9092, 50000), (50000, 39077)]
EXPECTED = [("request", 3, 2), ("response", 3, 2), ("request", 12, 3), ("response", 12, 3)]


def connections(pcap: Capture) -> Iterator[Connection]:
    for number, (client, server) in enumerate(PORTS):
        yield Connection(pcap, client_port=client, server_port=server, client_address=f"10.0.1.{number}")


def start_midstream(connection: Connection) -> None:
    connection.skip("client", 1000)
    connection.skip("server", 1000)


def exchange(connection: Connection) -> None:
    connection.request(metadata_request(2, ["orders"]))
    connection.response(metadata_response(2, ["orders"]))
    connection.request(heartbeat_request(3))
    connection.response(heartbeat_response(3))


@PASSES
def test_from_the_start(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    for connection in connections(pcap):
        exchange(connection.open())
    dissection = dissect(tshark, pcap, scratch, [*passes, *KAFKA_PORTS])
    assert [header[1:] for header in dissection.headers] == EXPECTED * len(PORTS)


@PASSES
def test_midstream(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    for connection in connections(pcap):
        start_midstream(connection)
        exchange(connection)
    dissection = dissect(tshark, pcap, scratch, [*passes, *KAFKA_PORTS])
    assert [header[1:] for header in dissection.headers] == EXPECTED * len(PORTS)


@PASSES
def test_responses_first(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """A response is never shown as a request, although the first few may go undecoded."""
    pcap = Capture()
    first_frames = []
    for connection in connections(pcap):
        start_midstream(connection)
        first_frames += connection.response(heartbeat_response(71))
        for correlation_id in (72, 73):
            connection.response(heartbeat_response(correlation_id))
        connection.response(metadata_response(74, ["orders"]))
        exchange(connection)
    dissection = dissect(tshark, pcap, scratch, [*passes, *KAFKA_PORTS])
    for first in first_frames:
        headers = [header for header in dissection.headers if first <= header[0] < first + 8]
        assert [header[1:] for header in headers[-4:]] == EXPECTED
        assert {header[1] for header in headers[:-4]} <= {"response"}
    assert dissection.malformed == []


@PASSES
def test_response_resembling_a_request(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """This OffsetCommit response with correlation ID 0 also parses exactly as a Produce request."""
    pcap = Capture()
    connection = Connection(pcap)
    start_midstream(connection)
    partition = int32(0) + int16(0)
    connection.response(response(0, array([string("orders") + array([partition])])))
    dissection = dissect(tshark, pcap, scratch, passes)
    assert [header for header in dissection.headers if header[1] == "request"] == []
