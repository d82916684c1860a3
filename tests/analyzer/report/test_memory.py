# SPDX-License-Identifier: GPL-2.0-or-later
"""Memory must follow the bytes captured, and not the product of many small messages and a large state."""

from collections.abc import Callable
from pathlib import Path

import pytest

from tests.common.fetch import fetch_request, fetch_response
from tests.common.marks import PASSES
from tests.common.messages import compact, int16, int32
from tests.common.resource_usage import USES_ASAN, measure_tshark
from tests.common.tables import pick, table
from tests.common.traffic import Client, Topic, Traffic, structs
from tests.common.tshark import Tshark

SEGMENT = 60000
TXN_OFFSET_COMMIT, SHARE_FETCH = 28, 78

# Each of these sends hostile traffic, or harmless traffic of about the same size.
Sender = Callable[[Client, bool], None]


def session_topics_times_clients(client: Client, is_hostile: bool, topics: int = 1000, requests: int = 40) -> None:
    client.tcp.request(fetch_request(0, 0, 0, [(f"t{i}", [0]) for i in range(topics)]), SEGMENT)
    client.tcp.response(fetch_response(0, 7))
    for epoch in range(1, requests + 1):
        client.tcp.request(fetch_request(epoch, 7, epoch).replace(b"client", b"c%05d" % (epoch * is_hostile)))


def share_session_topics_times_groups(client: Client, is_hostile: bool) -> None:
    topics = [Topic(str(i)).id + structs(int32(0) + structs()) for i in range(1000)]
    for epoch in range(80):
        body = compact(f"g{epoch * is_hostile}") + compact(None) + int32(epoch) + int32(1) * 5
        client.exchange(SHARE_FETCH, 1, body + (structs() if epoch else structs(*topics)) + structs(), None)


def fetch_partitions(client: Client, count: int) -> None:
    client.tcp.request(fetch_request(0, 0, -1, [("orders", range(count))]), SEGMENT)
    client.tcp.response(fetch_response(0, 0, [("orders", [(i, 5, b"") for i in range(count)])]), SEGMENT)


def partitions_times_groups(client: Client, is_hostile: bool) -> None:
    fetch_partitions(client, 2000)
    for number in range(100):
        client.group = str(number * is_hostile).zfill(200)
        client.heartbeat()


def partitions_times_topic_ids(client: Client, is_hostile: bool) -> None:
    """Each new group makes the meter look at the client's partitions."""
    fetch_partitions(client, 1500)
    for number in range(101):
        client.group = str(number)
        client.heartbeat()
        client.on(Topic("orders", number * is_hostile)).metadata(has_id=True)


def partitions_times_intervals(client: Client, is_hostile: bool) -> None:
    fetch_partitions(client, 1500)
    for number in range(120):
        client.traffic.wait(1000)
        client.on(Topic("orders", number * is_hostile)).metadata(has_id=True)


def errors_times_names(client: Client, is_hostile: bool) -> None:
    name = compact(b"\xff" * 300 if is_hostile else "n")
    errors = structs(compact("orders") + structs(*(int32(i) + int16(29) for i in range(12000))))
    client.exchange(TXN_OFFSET_COMMIT, 3, name * 2 + bytes(14) + name + b"\0" + structs(), int32(0) + errors)


@pytest.mark.parametrize(
    ("send", "spec"),
    [
        (session_topics_times_clients, "summary"),
        (partitions_times_groups, "topics"),
        (errors_times_names, "errors"),
        pytest.param(share_session_topics_times_groups, "summary", marks=pytest.mark.sweep),
        pytest.param(partitions_times_topic_ids, "consumers", marks=pytest.mark.sweep),
        pytest.param(partitions_times_intervals, "findings,interval=1", marks=pytest.mark.sweep),
    ],
)
def test_memory_is_no_product(tshark: Tshark, scratch: Path, send: Sender, spec: str) -> None:
    def peak(is_hostile: bool) -> int:
        traffic = Traffic()
        send(Client(traffic, "client"), is_hostile)
        return measure_tshark(tshark, traffic.write(scratch / "made.pcap"), "-q", "-z", f"kafka,{spec}").memory

    hostile = peak(True)
    # AddressSanitizer retains freed memory.
    if not USES_ASAN:
        assert hostile - peak(False) < 14 << 20


@PASSES
def test_fetches_in_the_session_of_another_client_are_unknown(scratch: Path, passes: tuple[str, ...]) -> None:
    client = Client(Traffic())
    session_topics_times_clients(client, True, topics=2, requests=1)
    client.tcp.request(fetch_request(2, 7, 2))
    rows = table(client.traffic.write(scratch / "made.pcap"), "consumers", passes)
    expected = [("c00001", None, None), ("client", "t0", 2), ("client", "t1", 2)]
    assert [pick(row, "client_id", "topic", "fetches") for row in rows] == expected
