# SPDX-License-Identifier: GPL-2.0-or-later
"""The legs of a TCP relay are separate connections. A warning says how to keep one."""

import gzip
import re
from pathlib import Path
from struct import pack

import pytest

from tests.analyzer.report.translation.results import CAPTURES, Results, results
from tests.common.fetch import fetch_request, fetch_response
from tests.common.messages import produce_request, produce_response
from tests.common.pcap_writer import CLIENT, SERVER, Connection
from tests.common.tables import table_with_warnings
from tests.common.traffic import Client, Traffic
from tests.common.tshark import Tshark
from tests.stream.transport.packets import ip4


def total(found: Results, column: str) -> int:
    return sum(row[column] or 0 for row in found.tables["topics"])


def keep_one_leg(tshark: Tshark, path: Path, output: Path) -> Results:
    """Follows the advice of the warning."""
    (warning,) = (line for line in results(path).warnings if line.startswith("counts are doubled"))
    tshark.read(path, ["-w", output, "-Y", re.fullmatch(r".* tshark -r FILE -w NEW -Y '(.*)'", warning)[1]])
    return results(output)


@pytest.mark.parametrize("name", ["relay", "sidecar"])
def test_real_relay(tshark: Tshark, scratch: Path, name: str) -> None:
    path = CAPTURES / f"{name}.any.pcap.gz"
    both, reference = results(path), results(CAPTURES / f"{name}.client.pcap.gz")
    assert (total(both, "records"), total(both, "duplicate"), both.tables["findings"]) == (360, 0, [])
    assert tshark.fields(path, ["frame.number"], ["-Y", "kafka.producer.duplicate || kafka.copy"]) == []
    leg = keep_one_leg(tshark, path, scratch / "leg.pcapng")
    assert total(leg, "records") == 180
    for each in "topics", "producers", "consumers", "findings":
        assert leg.tables[each] == reference.tables[each]
    # "(relay)" is the name of the group in a measured line.
    assert not [line for line in leg.warnings | reference.warnings if "relay" in line.replace("(relay)", "")]


def test_one_leg_keeps_dns_on_loopback(tshark: Tshark, scratch: Path) -> None:
    query = pack("!4H", 40000, 53, 20, 0) + bytes(12)
    frame = pack("!H2xIH10x", 0x800, 1, 772) + ip4(bytes((127, 0, 0, 1)), bytes((127, 0, 0, 53)), 17, query)
    data, path = gzip.decompress((CAPTURES / "sidecar.any.pcap.gz").read_bytes()), scratch / "dns.pcap"
    path.write_bytes(data[:32] + pack("<II", len(frame), len(frame)) + frame + data[24:])  # At the first packet's time.
    keep_one_leg(tshark, path, scratch / "leg.pcapng")
    assert tshark.fields(scratch / "leg.pcapng", ["sll.hatype"], ["-Y", "dns"]) == [{"sll.hatype": ["772"]}]


def connect(traffic: Traffic, client: str, broker: str, port: int = 9092) -> Connection:
    number = len(traffic.frames)
    return Connection(
        traffic, 41000 + number, port, client, broker, {CLIENT: number << 20, SERVER: number << 21}
    ).open()


def pass_through(traffic: Traffic, legs: list[Connection], request: bytes, response: bytes) -> None:
    for leg in legs:
        leg.request(request)
        traffic.wait(1)
    for leg in reversed(legs):
        leg.response(response)
        traffic.wait(1)


def fetch(traffic: Traffic, number: int) -> tuple[bytes, bytes]:
    records = bytes(traffic.batch(1, number))
    return fetch_request(number, 0, -1, [("orders", [0])]), fetch_response(
        number, 0, [("orders", [(0, number + 1, records)])]
    )


def test_consumer_and_several_brokers(tshark: Tshark, scratch: Path) -> None:
    traffic = Traffic()
    for broker in range(3):
        legs = [
            connect(traffic, "127.0.0.1", "127.0.0.1", 19092 + broker),
            connect(traffic, "172.17.0.1", f"172.17.0.{broker + 2}"),
        ]
        for number in range(3 * broker, 3 * broker + 3):
            pass_through(traffic, legs, *fetch(traffic, number))
    leg = keep_one_leg(tshark, traffic.write(scratch / "relay.pcap"), scratch / "leg.pcapng")
    assert [(row["address"], row["records"]) for row in leg.tables["topics"]] == [("127.0.0.1", 9)]


@pytest.mark.parametrize(("relay", "is_warned"), [("127.0.0.6", True), ("10.0.1.1", True), ("10.0.0.2", False)])
def test_legs_to_one_listener(scratch: Path, relay: str, is_warned: bool) -> None:
    """A broker's sidecar connects from the broker's host. From elsewhere, this is another consumer."""
    traffic = Traffic()
    legs = [connect(traffic, address, "10.0.1.1") for address in ("10.0.0.1", relay)]
    for number in range(5):
        pass_through(traffic, legs, *fetch(traffic, number))
    _, warnings = table_with_warnings(traffic.write(scratch / "relay.pcap"), "topics")
    assert ["counts are doubled" in line for line in warnings] == [True] * is_warned


@pytest.mark.parametrize("other_batches", [0, 2])
def test_single_relayed_batch(scratch: Path, other_batches: int) -> None:
    """Among other batches, it may be a coincidence."""
    traffic = Traffic()
    legs = [connect(traffic, "10.0.0.1", "10.0.0.9"), connect(traffic, "10.0.0.9", "10.0.1.1")]
    for number in range(other_batches + 1):
        pass_through(traffic, legs[: 1 if number else 2], *fetch(traffic, number))
    assert len(table_with_warnings(traffic.write(scratch / "relay.pcap"), "topics")[1]) == (other_batches == 0)


def test_retry_through_a_relay_is_still_a_retry(tshark: Tshark, scratch: Path) -> None:
    traffic = Traffic()
    legs = [connect(traffic, "10.0.0.1", "10.0.0.9"), connect(traffic, "10.0.0.9", "10.0.1.1")]
    batch = bytes(traffic.batch(producer_id=5, producer_epoch=0, base_sequence=0))
    pass_through(traffic, legs, produce_request(1, batch), produce_response(1, error=19))
    pass_through(traffic, legs, produce_request(2, batch), produce_response(2))
    rows = tshark.fields(
        traffic.write(scratch / "relay.pcap"), ["ip.src", "kafka.correlation_id"], ["-Y", "kafka.producer.duplicate"]
    )
    assert rows == [{"ip.src": ["10.0.0.1"], "kafka.correlation_id": ["2"]}]


def test_prompt_retries_at_new_leaders_are_not_a_relay(tshark: Tshark, scratch: Path) -> None:
    traffic = Traffic()
    old, new = (connect(traffic, "10.0.0.1", f"10.0.1.{broker}") for broker in (1, 2))
    for number in range(5):
        batch = bytes(traffic.batch(producer_id=5, producer_epoch=0, base_sequence=number))
        pass_through(traffic, [old], produce_request(number, batch), produce_response(number, error=6))
        pass_through(traffic, [new], produce_request(number, batch), produce_response(number))
    path = traffic.write(scratch / "retries.pcap")
    assert table_with_warnings(path, "topics")[1] == []
    assert len(tshark.fields(path, ["frame.number"], ["-Y", "kafka.producer.duplicate"])) == 5


def test_writing_to_two_clusters_is_not_a_relay(scratch: Path) -> None:
    traffic = Traffic()
    clusters = [connect(traffic, "10.0.0.1", f"10.0.{number}.1") for number in (1, 2)]
    for number in range(5):
        batch = bytes(traffic.batch())
        for index, cluster in enumerate(clusters):
            cluster.request(produce_request(2 * number + index, batch))
        for index, cluster in enumerate(clusters):
            cluster.response(produce_response(2 * number + index))
    assert table_with_warnings(traffic.write(scratch / "two.pcap"), "topics")[1] == []


@pytest.mark.parametrize("count", [2, 3])
@pytest.mark.parametrize("difference", [None, "client ID", "cluster ID", "offsets"])
def test_equal_writes_in_step(scratch: Path, difference: str | None, count: int) -> None:
    """Any one difference shows that they go to separate clusters."""
    traffic, legs = Traffic(), []
    for broker in range(count):
        client = Client(traffic, broker=broker)
        client.metadata([broker], cluster_id=f"cluster-{broker * (difference == 'cluster ID')}")
        legs.append(client.tcp)
        traffic.wait(5)
    for number in range(100, 105):
        request = produce_request(number, bytes(traffic.batch()))
        for index, leg in enumerate(legs):
            leg.request(request.replace(b"client", b"app-%02d" % (index * (difference == "client ID"))))
            traffic.wait(1)
        for index, leg in reversed(list(enumerate(legs))):
            leg.response(produce_response(number, base_offset=number + 1000 * index * (difference == "offsets")))
            traffic.wait(1)
    _, warnings = table_with_warnings(traffic.write(scratch / "a.pcap"), "topics")
    expected = {None: ["counts are doubled"], "cluster ID": ["shares topics or groups"] * count}.get(difference, [])
    assert all(text in line for text, line in zip(expected, warnings, strict=True))


@pytest.mark.parametrize("writer", ["10.0.0.9", "10.0.0.5"])
def test_the_filter_for_a_relay_keeps_writes_to_two_clusters(tshark: Tshark, scratch: Path, writer: str) -> None:
    traffic = Traffic()
    clusters = [connect(traffic, writer, f"10.0.{number}.1") for number in (2, 3)]
    legs = [connect(traffic, "10.0.0.1", "10.0.0.9"), connect(traffic, "10.0.0.9", "10.0.1.1")]
    for number in range(5):
        request = produce_request(number, bytes(traffic.batch()))
        for cluster in clusters:
            cluster.request(request)
        pass_through(traffic, legs, *fetch(traffic, number))
        for index, cluster in enumerate(clusters):
            cluster.response(produce_response(number, base_offset=1000 * index + number))
    leg = keep_one_leg(tshark, traffic.write(scratch / "relay.pcap"), scratch / "leg.pcapng")
    assert {row["address"]: row["records"] for row in leg.tables["topics"]} == {writer: 10, "10.0.0.1": 5}
