# SPDX-License-Identifier: GPL-2.0-or-later
"""Identifying a connection's broker by its address or by the records it accepts, never reporting a wrong ID."""

from pathlib import Path

import pytest

from tests.common.manifest import capture
from tests.common.messages import (
    api_versions_request,
    api_versions_response,
    array,
    heartbeat_request,
    heartbeat_response,
    int16,
    int32,
    produce_request,
    produce_response,
    request,
    response,
    string,
)
from tests.common.pcap_writer import Capture, Connection
from tests.common.traffic import Client, Traffic
from tests.common.tshark import Tshark

METADATA = 3
FIRST, SECOND = "10.0.1.1", "10.0.1.2"
Brokers = dict[int, str]


def exchange_api_versions(connection: Connection, correlation_id: int) -> None:
    """Adds the ApiVersions exchange that clients start with, which any broker can serve."""
    connection.request(api_versions_request(correlation_id))
    connection.response(api_versions_response(correlation_id))


def exchange_metadata(connection: Connection, correlation_id: int, brokers: Brokers, leader: int = 0) -> None:
    """Adds a Metadata v0 exchange that lists `brokers` and the leader of partition 0 of "topic"."""
    hosts = array([int32(node) + string(host) + int32(9092) for node, host in brokers.items()])
    partition = int16(0) + int32(0) + int32(leader) + array([]) + array([])
    connection.request(request(METADATA, 0, correlation_id, array([string("topic")])))
    connection.response(response(correlation_id, hosts + array([int16(0) + string("topic") + array([partition])])))


def exchange_heartbeat(connection: Connection, correlation_id: int) -> None:
    connection.request(heartbeat_request(correlation_id))
    connection.response(heartbeat_response(correlation_id))


def exchange_produce(connection: Connection, correlation_id: int, error: int = 0) -> None:
    connection.request(produce_request(correlation_id, b""))
    connection.response(produce_response(correlation_id, error=error))


def connect(pcap: Capture, port: int, address: str) -> Connection:
    return Connection(pcap, client_port=port, server_address=address).open()


def broker_ids(tshark: Tshark, pcap: Capture, directory: Path) -> list[dict[int, str]]:
    """Returns the one-pass and the two-pass result.

    Each maps a client port to a string with one character per message: the broker ID, or "-" if it is unknown.
    """
    path = pcap.write(directory / "test.pcap")
    found = []
    for passes in ([], ["-2"]):
        brokers: dict[int, str] = {}
        rows = tshark.fields(path, ("tcp.port", "kafka.broker"), [*passes, "-Y", "kafka"])
        for row in rows:
            port = next(int(port) for port in row["tcp.port"] if port != "9092")
            brokers[port] = brokers.get(port, "") + (row["kafka.broker"] or ["-"])[0]
        found.append(brokers)
    return found


def test_identified_by_address(tshark: Tshark, scratch: Path) -> None:
    pcap = Capture()
    early = connect(pcap, 50000, SECOND)
    exchange_heartbeat(early, 1)
    first = connect(pcap, 50001, FIRST)
    exchange_api_versions(first, 1)
    exchange_metadata(first, 2, {1: FIRST, 2: SECOND})
    second = connect(pcap, 50002, SECOND)
    exchange_api_versions(second, 1)
    exchange_heartbeat(second, 2)
    exchange_heartbeat(early, 2)
    one_pass, two_pass = broker_ids(tshark, pcap, scratch)
    # Requests that any broker can serve do not identify the connection yet.
    assert one_pass == {50000: "--22", 50001: "---1", 50002: "--22"}
    assert two_pass == {50000: "2222", 50001: "1111", 50002: "2222"}


@pytest.mark.parametrize("host", ["localhost", "LOCALHOST", "127.0.0.1"])
def test_loopback(tshark: Tshark, scratch: Path, host: str) -> None:
    pcap = Capture()
    exchange_metadata(connect(pcap, 50000, "127.0.0.1"), 1, {7: host})
    assert broker_ids(tshark, pcap, scratch) == [{50000: "-7"}, {50000: "77"}]


def test_advertised_host_names(tshark: Tshark, scratch: Path) -> None:
    """A broker that accepts records is the partition leader. Later connections to its address inherit the ID."""
    pcap = Capture()
    names = {1: "kafka-1", 2: "kafka-2"}
    exchange_metadata(connect(pcap, 50000, FIRST), 1, names, leader=2)
    producer = connect(pcap, 50001, SECOND)
    exchange_produce(producer, 1, error=6)
    exchange_produce(producer, 2)
    exchange_heartbeat(connect(pcap, 50002, SECOND), 1)
    one_pass, two_pass = broker_ids(tshark, pcap, scratch)
    assert one_pass == {50000: "--", 50001: "---2", 50002: "22"}
    assert two_pass == {50000: "--", 50001: "2222", 50002: "22"}


def test_mapped_ports(tshark: Tshark, scratch: Path) -> None:
    """Clients reach the brokers at addresses other than the advertised ones."""
    pcap = Capture()
    addresses = {1: "172.17.0.2", 2: "172.17.0.3"}
    exchange_metadata(connect(pcap, 50000, FIRST), 1, addresses, leader=2)
    exchange_produce(connect(pcap, 50001, SECOND), 1)
    exchange_heartbeat(connect(pcap, 50002, SECOND), 1)
    one_pass, two_pass = broker_ids(tshark, pcap, scratch)
    assert one_pass == {50000: "--", 50001: "-2", 50002: "22"}
    assert two_pass == {50000: "--", 50001: "22", 50002: "22"}


def test_stale_leader_is_ignored(tshark: Tshark, scratch: Path) -> None:
    """Leader metadata does not identify a broker if it is old."""
    pcap = Capture()
    names = {1: "kafka-1", 2: "kafka-2"}
    bootstrap = connect(pcap, 50000, FIRST)
    exchange_metadata(bootstrap, 1, names, leader=1)
    pcap.time_ns += 60 * 10**9
    exchange_produce(connect(pcap, 50001, SECOND), 1)
    exchange_metadata(bootstrap, 2, names, leader=2)
    exchange_produce(connect(pcap, 50002, SECOND), 1)
    assert broker_ids(tshark, pcap, scratch) == [
        {50000: "----", 50001: "--", 50002: "-2"},
        {50000: "----", 50001: "22", 50002: "22"},
    ]


def test_two_clusters(tshark: Tshark, scratch: Path) -> None:
    """Two clusters on separate networks use the same addresses with different broker IDs."""
    pcap = Capture()
    one_cluster = connect(pcap, 50000, FIRST)
    exchange_api_versions(one_cluster, 1)
    exchange_metadata(one_cluster, 2, {1: FIRST, 2: SECOND})
    exchange_heartbeat(connect(pcap, 50001, SECOND), 1)
    other = connect(pcap, 50002, FIRST)
    exchange_api_versions(other, 1)
    exchange_metadata(other, 2, {2: FIRST, 1: SECOND})
    exchange_heartbeat(other, 3)
    exchange_heartbeat(connect(pcap, 50003, SECOND), 1)
    one_pass, two_pass = broker_ids(tshark, pcap, scratch)
    assert one_pass == {50000: "---1", 50001: "22", 50002: "---222", 50003: "--"}
    assert two_pass == {50000: "1111", 50001: "22", 50002: "222222", 50003: "--"}


def test_second_cluster_with_host_names(tshark: Tshark, scratch: Path) -> None:
    """An address that one cluster has advertised does not identify a broker of another."""
    traffic = Traffic()
    Client(traffic).metadata({1: FIRST}, cluster_id="old")
    other = Client(traffic)
    other.metadata({1: "kafka-1", 2: "kafka-2"}, cluster_id="new")
    other.heartbeat()
    assert [list(found.values()) for found in broker_ids(tshark, traffic, scratch)] == [["-1", "----"], ["11", "----"]]


def test_conflicting_ids(tshark: Tshark, scratch: Path) -> None:
    """If new metadata on a connection contradicts its known broker ID, neither ID is reported."""
    pcap = Capture()
    connection = connect(pcap, 50000, FIRST)
    exchange_metadata(connection, 1, {1: FIRST})
    exchange_heartbeat(connection, 2)
    exchange_metadata(connection, 3, {2: FIRST})
    exchange_heartbeat(connection, 4)
    one_pass, two_pass = broker_ids(tshark, pcap, scratch)
    assert one_pass == {50000: "-111" + "1---"}
    assert two_pass == {50000: "-" * 8}


def test_real_cluster(tshark: Tshark) -> None:
    """Three broker listeners and one controller listener are distinguished by port."""
    sample = capture("cluster-4.4-leader-change")
    ids = {"19191": "1", "19192": "2", "19193": "3", "19291": "1"}
    for passes in ([], ["-2"]):
        rows = tshark.fields(
            sample.path, ("tcp.port", "kafka.broker"), [*sample.options, *passes, "-Y", "kafka.broker"]
        )
        assert {(next(ids[p] for p in row["tcp.port"] if p in ids), *set(row["kafka.broker"])) for row in rows} == {
            (node, node) for node in ids.values()
        }
