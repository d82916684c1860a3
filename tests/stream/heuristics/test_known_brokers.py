# SPDX-License-Identifier: GPL-2.0-or-later
"""Connections to a known broker are Kafka, whichever protocol the client's port belongs to."""

from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.dissection import dissect
from tests.common.manifest import capture
from tests.common.marks import PASSES
from tests.common.pcap_writer import Capture, Connection
from tests.common.tshark import Tshark
from tests.stream.heuristics.kafka_conversation import KAFKA, KAFKA_HEADERS, headers

ECHO_PORT = 7
PMPROXY_PORT = 44322
PORT = 49092  # without a handshake, TCP tries the lower port first


def two_connections(
    address: str = "10.0.0.2", has_handshake: bool = True, ports: tuple[int, int] = (PMPROXY_PORT, PORT)
) -> Capture:
    pcap = Capture()
    first = Connection(pcap, server_port=ports[1]).open()
    second = Connection(pcap, client_port=ports[0], server_port=ports[1], server_address=address)
    for connection in first, second.open() if has_handshake else second:
        for is_request, message in KAFKA:
            connection.send("client" if is_request else "server", message)
    return pcap


@PASSES
def test_real_follower(tshark: Tshark, passes: tuple[str, ...]) -> None:
    sample = capture("zkcluster-3.9-two-brokers")
    options = [*passes, "-Y", f"kafka && tcp.port == {PMPROXY_PORT}"]
    rows = tshark.columns(sample.path, options)
    assert rows[0] == (116, "Kafka", "Fetch v17 Request, rep [0 (at 0)], follower 1")
    assert rows == tshark.columns(sample.path, [*options, *sample.options])


@PASSES
@pytest.mark.parametrize("has_handshake", [True, False])
@pytest.mark.parametrize("ports", [(PMPROXY_PORT, PORT), (ECHO_PORT, 9092)])
def test_broker_that_has_answered(
    tshark: Tshark, scratch: Path, has_handshake: bool, ports: tuple[int, int], passes: tuple[str, ...]
) -> None:
    pcap = two_connections(has_handshake=has_handshake, ports=ports)
    assert headers(dissect(tshark, pcap, scratch, passes)) == KAFKA_HEADERS * 2


def test_same_port_on_another_host(tshark: Tshark, scratch: Path) -> None:
    pcap = two_connections("10.0.0.3", has_handshake=False, ports=(ECHO_PORT, PORT))
    assert headers(dissect(tshark, pcap, scratch, ())) == KAFKA_HEADERS


@pytest.mark.parametrize(
    "options",
    [("-d", f"tcp.port=={PMPROXY_PORT},echo"), ("-d", "tcp.port==50000,kafka", "--disable-heuristic", "kafka_tcp")],
)
def test_user_settings_win(tshark: Tshark, scratch: Path, options: tuple[str, ...]) -> None:
    assert headers(dissect(tshark, two_connections(has_handshake=False), scratch, options)) == KAFKA_HEADERS


@PASSES
def test_tunnels_keep_their_stream_numbers(tshark: Tshark, passes: tuple[str, ...]) -> None:
    rows = tshark.fields(case("http-connect-two-connections"), ["tcp.stream"], [*passes, "-Y", "kafka"])
    assert [row["tcp.stream"] for row in rows] == [["0"]] * 6 + [["1"]] * 6
