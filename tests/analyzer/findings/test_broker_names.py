# SPDX-License-Identifier: GPL-2.0-or-later
"""
Brokers with host names, behind a shared address, or at a reused one.

The captures in tests/cases/names/ are of real brokers and HAProxy. brokers.tsv has the true broker of each connection,
from the proxy's log and the address assignments, and whether the packets suffice to identify it without DNS.
"""

import csv
import subprocess
from pathlib import Path

import pytest

from tests.common.cases import CASES, case
from tests.common.pcap_writer import ACK, CLIENT, FIN, RST, SERVER
from tests.common.routed import BOOTSTRAP, NAMES, ROUTER, RoutedTraffic
from tests.common.tables import pick, table, text_of
from tests.common.traffic import Client, Traffic
from tests.common.tshark import Tshark

TRUTH = list(csv.DictReader((CASES / "names/brokers.tsv").read_text(encoding="utf-8").splitlines(), delimiter="\t"))
LEADERS = [[1, 2, 3], [2, 3, 1], [3, 1, 2]]  # Broker n leads partition n - 1.
NOT_LEADER = 6


def rows(path: Path, spec: str, *options: str) -> list[dict]:
    return table(path, spec, options, check_stderr=False)


def brokers(path: Path, *options: str) -> list[dict]:
    return [row for row in rows(path, "summary", *options) if row["section"] == "broker"]


def by_stream(path: Path, field: str = "kafka.broker", *options: str) -> dict[int, str | None]:
    found = Tshark().fields(path, ("tcp.stream", field), ["-2", "-Y", "kafka.len", *options])
    return {int(row["tcp.stream"][0]): (row[field] or [None])[0] for row in found}


def without_keys(name: str, scratch: Path) -> Path:
    subprocess.run(["editcap", "--discard-all-secrets", case(f"names/{name}"), scratch / "plain.pcapng"], check=True)
    return scratch / "plain.pcapng"


@pytest.mark.parametrize("name", sorted({row["capture"] for row in TRUTH}))
def test_true_broker_of_each_connection(name: str) -> None:
    found = by_stream(case(f"names/{name}"))
    for row in (row for row in TRUTH if row["capture"] == name):
        assert found[int(row["stream"])] in ({row["broker"]} if row["identifiable"] == "yes" else {row["broker"], None})


@pytest.mark.parametrize(
    "name, evidence",
    [
        ("killed-by-server-name", "TLS server name"),
        ("killed-by-address", "Advertised address"),
        ("healthy-follower-fetch", "Leader for ListOffsets"),
        ("healthy-follower-fetch", "Group coordinator"),
        ("killed-by-name", "Leader for Produce"),
        ("healthy-roll-reuses-address", "Leader for Fetch"),
        ("killed-by-name", "Another connection to this address"),
        ("killed-seen-at-broker", "Replica ID of this host"),
    ],
)
def test_the_tree_shows_the_evidence(tshark: Tshark, name: str, evidence: str) -> None:
    assert tshark.fields(
        case(f"names/{name}"), ["kafka.broker"], ["-2", "-Y", f'kafka.broker.evidence == "{evidence}"']
    )


@pytest.mark.parametrize(
    "name, clusters",
    [
        ("killed-by-name", 1),
        ("healthy-roll-reuses-address", 1),
        ("healthy-follower-fetch", 1),
        ("healthy-two-clusters", 2),
    ],
)
def test_one_row_for_each_broker(name: str, clusters: int) -> None:
    path = case(f"names/{name}")
    found = brokers(path)
    assert sorted(row["broker"] for row in found) == sorted([1, 2, 3] * clusters)
    assert all(row["requests"] > 0 and row["address"].startswith(f"kafka-{row['broker']}.") for row in found)
    assert len([row for row in rows(path, "latency") if row["api"] == "ApiVersions"]) == 3 * clusters
    shown = set(by_stream(path, "kafka.broker.cluster").values())
    assert shown == ({row["cluster_id"] for row in found} if clusters > 1 else {None})


@pytest.mark.parametrize(
    "name, lost, moves",
    [
        ("killed-by-name", [2], []),
        ("killed-by-server-name", [2], []),
        ("healthy-roll-reuses-address", [3, 1, 2], [2, 1]),
        ("healthy-roll-by-server-name", [3, 1, 2], [2, 1]),
        ("healthy-two-clusters", [], []),
    ],
)
def test_timeline(name: str, lost: list[int], moves: list[int]) -> None:
    events = rows(case(f"names/{name}"), "timeline")
    assert [row["broker"] for row in events if row["event"] == "broker-lost"] == lost
    assert [row["broker"] for row in events if row["event"] == "coordinator-moved"] == moves


@pytest.mark.parametrize("name, broker", [("killed-by-server-name", 2), ("frozen-by-server-name", 3)])
def test_server_names_without_keys(name: str, broker: int, scratch: Path) -> None:
    first, *others = rows(without_keys(name, scratch), "findings")
    assert f"kafka-{broker}.kafka.example.com:9093" in first["title"]
    assert {row["severity"] for row in others} <= {"note"}


def write(client: Client, offset: int = 0, error: int = 0) -> None:
    """Writes to the partition that the client's broker leads."""
    now = client.traffic.time_ns // 10**6
    client.produce(
        client.traffic.batch(base_timestamp=now, max_timestamp=now), offset, client.broker - 1, error, delay=2
    )
    client.tcp.flags(CLIENT, ACK)


def routed(scratch: Path, fault: str = "", at: str | None = ROUTER) -> tuple[Path, str]:
    """Writes to three brokers over TLS for 30 s. Returns the capture, and the option that decrypts it."""
    traffic = RoutedTraffic(scratch / "keys")
    bootstrap = traffic.client(at=ROUTER, server_name=BOOTSTRAP)
    bootstrap.metadata(NAMES, LEADERS)
    clients = [traffic.client("app", n, at, BOOTSTRAP if fault == "fixed name" else NAMES[n]) for n in NAMES]
    for second in range(30):
        for client in clients:
            if fault == "down" and client.broker == 2 and second >= 5:
                if second == 5:
                    client.tcp.flags(SERVER, RST | ACK)
                traffic.reject(at or "10.0.1.2", NAMES[2])
                bootstrap.metadata(NAMES, LEADERS)
            else:
                write(client, second, NOT_LEADER if fault == "fixed name" and client.broker != 1 else 0)
        traffic.wait(1000)
    return traffic.write(scratch / "routed.pcap"), f"-otls.keylog_file:{scratch / 'keys'}"


def test_shared_address(scratch: Path) -> None:
    found = {row["address"]: pick(row, "broker", "requests") for row in brokers(*routed(scratch))}
    assert found == {f"{BOOTSTRAP}:9092": (None, 1)} | {f"{name}:9092": (n, 30) for n, name in NAMES.items()}


@pytest.mark.parametrize("at", [ROUTER, None], ids=["shared", "own"])
def test_router_closes_the_connections_to_one_broker(scratch: Path, at: str | None) -> None:
    path, keys = routed(scratch, "down", at)
    (decrypted,), (encrypted,) = rows(path, "findings", keys), rows(path, "findings")
    assert pick(decrypted, "kind", "broker") == ("broker-down", 2)
    assert NAMES[2] in encrypted["title"]
    for text in map(text_of, (decrypted, encrypted)):
        assert ("Other server names worked" in text) == (at == ROUTER)
        assert "certificate" not in text and "max.connections" not in text


def test_one_server_name_for_all_brokers(scratch: Path) -> None:
    path, keys = routed(scratch, "fixed name")
    (finding,) = rows(path, "findings", keys)
    assert f"The TLS server name is {BOOTSTRAP}, but the leader" in finding["observed"]
    assert finding["cause"] is None and "Restart" not in finding["remedy"]


def named() -> RoutedTraffic:
    """Returns plaintext traffic in which stream 0 has bootstrapped through a load balancer."""
    traffic = RoutedTraffic()
    traffic.client(at="10.0.8.8").metadata(NAMES, LEADERS)
    return traffic


@pytest.mark.parametrize("rack, requests", [("", 1), ("r2", None)])
def test_fetch_identifies_a_broker_only_without_a_rack(scratch: Path, rack: str, requests: int | None) -> None:
    traffic = named()
    for node in NAMES:
        traffic.client("reader", node, rack=rack).fetch(0, partition=node - 1)
    assert [row["requests"] for row in brokers(traffic.write(scratch / "a.pcap")) if row["broker"]] == [requests] * 3


def test_an_address_with_several_brokers_identifies_none(scratch: Path) -> None:
    traffic = named()
    write(traffic.client("app", 1, ROUTER))
    write(traffic.client("app", 2, ROUTER))
    traffic.client(at=ROUTER).heartbeat()
    assert by_stream(traffic.write(scratch / "a.pcap")) == {0: None, 1: "1", 2: "2", 3: None}


def test_two_leaders_on_one_connection_conflict(scratch: Path) -> None:
    traffic = named()
    traffic.client().produce(traffic.batch(), 0, [0, 1])
    assert by_stream(traffic.write(scratch / "a.pcap")) == {0: None, 1: None}


@pytest.mark.parametrize("closer, later", [(CLIENT, "1"), (SERVER, None)])
def test_a_restart_ends_what_is_known_about_an_address(scratch: Path, closer: str, later: str | None) -> None:
    traffic = named()
    write(client := traffic.client())
    client.tcp.flags(closer, FIN | ACK)
    traffic.wait(10000)
    traffic.client().heartbeat()
    assert by_stream(traffic.write(scratch / "a.pcap")) == {0: None, 1: "1", 2: later}


@pytest.mark.parametrize(("microseconds", "later"), [(10, "1"), (10**6, None)], ids=["duplicate", "retransmission"])
def test_only_a_retransmitted_syn_suggests_a_restart(scratch: Path, microseconds: int, later: str | None) -> None:
    traffic = named()
    write(traffic.client())
    traffic.wait(10000)
    syn = len(traffic.frames)
    traffic.client().heartbeat()
    time_ns, data = traffic.frames[syn]
    traffic.frames.insert(syn, (time_ns - 1000 * microseconds, data))
    assert by_stream(traffic.write(scratch / "a.pcap")) == {0: None, 1: "1", 2: later}


@pytest.mark.parametrize("is_unique", [True, False])
def test_advertised_port(scratch: Path, is_unique: bool) -> None:
    traffic = RoutedTraffic()
    traffic.client().metadata({2: NAMES[2]} if is_unique else NAMES)
    assert by_stream(traffic.write(scratch / "a.pcap")) == {0: "2" if is_unique else None}


def test_one_outage_across_a_change_of_address(scratch: Path) -> None:
    traffic = named()
    write(old := traffic.client())
    old.tcp.flags(SERVER, RST | ACK)
    for _ in range(8):
        traffic.client().tcp.flags(SERVER, FIN | ACK)
        traffic.wait(1000)
        traffic.client(at="10.0.8.8").metadata(NAMES, LEADERS)
    write(traffic.client(at="10.0.1.77"), 1)
    path = traffic.write(scratch / "a.pcap")
    (finding,) = rows(path, "findings")
    assert pick(finding, "kind", "broker") == ("broker-down", 1) and "It responded later" in finding["observed"]
    events = [pick(row, "event", "broker") for row in rows(path, "timeline") if row["event"].startswith("broker")]
    assert events == [("broker-lost", 1), ("broker-back", 1)]


def refuse(traffic: RoutedTraffic, broker: int) -> None:
    """Adds an attempt to connect to the broker's own address, which is refused."""
    attempt = traffic.connection(broker)
    attempt.send_syn()
    attempt.flags(SERVER, RST | ACK)


@pytest.mark.parametrize("advertised", [NAMES, list(NAMES)], ids=["names", "addresses"])
@pytest.mark.parametrize("fixed", [None, NAMES[1], BOOTSTRAP])
def test_direct_tls_with_any_server_names(scratch: Path, advertised: dict | list, fixed: str | None) -> None:
    traffic = RoutedTraffic(scratch / "keys")
    clients = [traffic.client("app", node, None, fixed or name) for node, name in NAMES.items()]
    for second in range(20):
        clients[0].metadata(advertised, LEADERS)
        if second == 5:
            clients.pop().tcp.flags(SERVER, RST | ACK)
        if second >= 5:
            refuse(traffic, 3)
        for client in clients:
            write(client, second)
        traffic.wait(1000)
    path, keys = traffic.write(scratch / "a.pcap"), f"-otls.keylog_file:{scratch / 'keys'}"
    assert by_stream(path, "kafka.broker", keys) == {0: "1", 1: "2", 2: "3"}
    assert [pick(row, "kind", "broker") for row in rows(path, "findings", keys)] == [("broker-down", 3)]
    (encrypted,) = rows(path, "findings")
    assert encrypted["title"].endswith(f"{'10.0.1.3' if fixed else NAMES[3]}:9092") and len(brokers(path)) == 3


def test_a_router_that_is_down_is_not_a_wrong_address(scratch: Path) -> None:
    traffic = RoutedTraffic(scratch / "keys")
    clients = [traffic.client("app", node, "10.0.1.9", name) for node, name in NAMES.items()]
    clients[0].metadata(NAMES, LEADERS)
    for client in clients * 5:
        client.fetch(0, partition=client.broker - 1, watermark=0)
        traffic.wait(200)
    for _ in range(10):
        refuse(traffic, 9)
        traffic.wait(1000)
    (finding,) = rows(traffic.write(scratch / "a.pcap"), "findings", f"-otls.keylog_file:{scratch / 'keys'}")
    assert pick(finding, "kind", "broker") == ("broker-down", None)


def test_a_router_without_a_route_to_one_broker(scratch: Path) -> None:
    traffic = RoutedTraffic(scratch / "keys")
    client = traffic.client("app", 1, ROUTER, NAMES[1])
    client.metadata(NAMES, LEADERS)
    for second in range(10):
        write(client, second)
        traffic.reject(ROUTER, NAMES[2])
        traffic.wait(1000)
    (finding,) = rows(traffic.write(scratch / "a.pcap"), "findings", f"-otls.keylog_file:{scratch / 'keys'}")
    assert pick(finding, "severity", "kind", "broker") == ("error", "connection-failing", 2)


def test_the_only_broker_is_advertised_with_a_wrong_name(scratch: Path) -> None:
    """Stream 1 goes to an unrelated server with the same port."""
    traffic = RoutedTraffic()
    bootstrap = traffic.client()
    bootstrap.metadata({1: NAMES[1]}, [[1]])
    traffic.client("other", 5).heartbeat()
    for _ in range(10):
        refuse(traffic, 7)
        traffic.wait(1000)
        bootstrap.metadata({1: NAMES[1]}, [[1]])
    path = traffic.write(scratch / "a.pcap")
    assert [pick(row, "kind", "broker") for row in rows(path, "findings")] == [("advertised-unreachable", 1)]
    assert by_stream(path) == {0: "1", 1: None}


def test_two_clusters_without_topic_ids(scratch: Path) -> None:
    traffic = RoutedTraffic()
    for number, leaders in enumerate((LEADERS, LEADERS[::-1])):
        hosts = {node: f"{number}.{name}" for node, name in NAMES.items()}
        traffic.client(f"app-{number}", at=f"10.{number}.1.1").metadata(hosts, leaders, f"cluster-{number}")
    for number in 0, 1:
        for node in NAMES:
            write(traffic.client(f"app-{number}", node, f"10.{number}.1.{node}"))
    path = traffic.write(scratch / "a.pcap")
    assert "".join(by_stream(path).values()) == "13" + "123" + "321" and len(brokers(path)) == 6


def test_a_mirror_keeps_its_growing_lag(scratch: Path) -> None:
    traffic = Traffic()
    source, target = Client(traffic, "source", 1), Client(traffic, "target", 2)
    source.metadata({1: "10.0.1.1"}, [[1]], "old")
    target.metadata({1: "10.0.1.2"}, [[1]], "new")
    for second in range(120):
        source.fetch(10 * second, traffic.batch(10, 10 * second), 1000 * (second + 1))
        write(target, second)
        source.commit(10 * second + 10)
        traffic.wait(1000)
    assert "lag-growing" in [row["kind"] for row in rows(traffic.write(scratch / "a.pcap"), "findings")]


def test_faults_at_two_ports_of_a_proxy_are_separate(scratch: Path) -> None:
    """Broker 2 is down. Another host is rejected at a port whose broker is unknown."""
    traffic = named()
    for node in 1, 2:
        traffic.port = 9092 + node
        client = traffic.client("app", node, ROUTER)
        for _ in range(5):
            client.fetch(0, partition=node - 1, watermark=0)
            traffic.wait(700)
    client.tcp.flags(SERVER, RST | ACK)
    for _ in range(10):
        for traffic.port, host in (9094, "10.0.0.1"), (9099, "10.0.0.2"):
            traffic.client(at=ROUTER, address=host).tcp.flags(SERVER, FIN | ACK)
        traffic.wait(1000)
    found = [pick(row, "kind", "broker") for row in rows(traffic.write(scratch / "a.pcap"), "findings")]
    assert found == [("broker-down", 2), ("connection-failing", None)]


def test_a_connection_without_a_proxy_header_does_not_hide_those_with_one(scratch: Path) -> None:
    traffic = Traffic()
    for _ in range(10):
        (tcp := Client(traffic).tcp).request(b"PROXY TCP4 10.7.0.1 10.0.0.1 40000 9092\r\n")
        tcp.flags(SERVER, RST | ACK)
        traffic.wait(1000)
    Client(traffic).metadata([1])
    (finding,) = rows(traffic.write(scratch / "a.pcap"), "findings")
    assert finding["severity"] == "error" and "PROXY protocol header" in finding["observed"]


@pytest.mark.parametrize("clusters, severity", [("aabb", "note"), ("abab", "error")])
def test_a_bootstrap_address_that_changes_its_cluster(scratch: Path, clusters: str, severity: str) -> None:
    traffic = Traffic()
    for cluster in clusters:
        (client := Client(traffic)).metadata({1: f"{cluster}.example"}, cluster_id=cluster)
        client.tcp.close()
    (finding,) = rows(traffic.write(scratch / "a.pcap"), "findings")
    assert pick(finding, "kind", "severity") == ("cluster-mismatch", severity)


@pytest.mark.parametrize(
    "name, address, broker",
    [
        ("*/healthy-maintenance-at-broker", "10.77.0.21", "1"),  # The metadata log names the next leader early.
        ("*/healthy-controlled-shutdown", "10.30.0.3", "3"),  # A consumer without leader epochs stays at a follower.
    ],
)
def test_a_former_leader_still_answers(tshark: Tshark, name: str, address: str, broker: str) -> None:
    found = tshark.fields(
        case(name), ["kafka.broker"], ["-Y", f"kafka.broker && kafka.request_frame && ip.src == {address}"]
    )
    assert {row["kafka.broker"][0] for row in found} == {broker}


def test_a_dead_connection_does_not_inherit_the_next_owner_of_its_address(tshark: Tshark, scratch: Path) -> None:
    """Broker 2 had closed stream 5 before this period. Stream 15 reaches broker 3 at the same address."""
    tshark.read(case("names/healthy-roll-late-closes"), ["-Y", "frame.time_relative >= 25", "-w", scratch / "a.pcapng"])
    assert pick(by_stream(scratch / "a.pcapng"), 5, 15) == (None, "3")
