# SPDX-License-Identifier: GPL-2.0-or-later
"""kafka,timeline, on generated traffic and on real incidents."""

import itertools
import subprocess
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.manifest import capture
from tests.common.marks import PASSES
from tests.common.pcap_writer import START_NS
from tests.common.tables import pick, run_table, table, table_with_warnings
from tests.common.traffic import Client, Topic, Traffic


def events(path: Path, *kinds: str, options: tuple[str, ...] = ()) -> list[dict]:
    return [row for row in table(path, "timeline", options, check_stderr=False) if row["event"].startswith(kinds)]


def elapsed(row: dict) -> float:
    return row["time"] - START_NS / 1e9


def listings(scratch: Path, *responses: dict) -> list[tuple]:
    """Returns the broker events for Metadata responses that are a second apart."""
    client = Client(Traffic())
    for arguments in responses:
        client.metadata(**arguments)
        client.traffic.wait(1000)
    rows = events(client.traffic.write(scratch / "listings.pcap"), "broker-")
    return [(*pick(row, "event", "broker"), elapsed(row), row["duration"]) for row in rows]


@PASSES
def test_leader_and_isr_changes(scratch: Path, passes: tuple[str, ...]) -> None:
    client = Client(Traffic())
    for replicas in [[1, 2], [1, 2], [3]], [[2], [2], [3]], [[2, 1], [2], [-1]]:
        client.metadata([1, 2, 3], replicas)
        client.traffic.wait(1000)
    path = client.traffic.write(scratch / "leaders.pcap")
    rows = events(path, "leader", "isr", options=passes)
    assert [(elapsed(row), *pick(row, "event", "partition", "broker", "description")) for row in rows[:3]] == [
        (1, "leader-changed", None, 2, "leader of 2 partitions changed from broker 1 to broker 2"),
        (1, "isr-shrunk", None, 1, "broker 1 left the ISR of 2 partitions"),
        (2, "leader-changed", 2, 3, "leader changed from broker 3 to none"),
    ]
    assert [pick(row, "identity", "state", "partition_count", "partitions", "leaders") for row in rows[:3]] == [
        ("leader", "2", 2, ["orders-0", "orders-1"], [2, 2]),
        ("replica 1", "out-of-sync", 2, ["orders-0", "orders-1"], None),
        ("leader", "none", 1, ["orders-2"], None),
    ]
    assert pick(rows[-1], "event", "topic", "partition", "broker") == ("isr-expanded", "orders", 0, 1)
    text = run_table(path, "timeline", passes, "text").text
    assert text.count("from broker 1 to broker 2") == text.count("to broker 2: orders-0, orders-1\n") == 1
    assert "orders-0: broker 1 joined the ISR, which now has brokers 1 and 2\n" in text


def test_changes_of_one_moment_share_a_row(scratch: Path) -> None:
    client = Client(Traffic())
    for replicas in [[3, 1], [3, 2], [1, 2, 3]], [[1], [2], [1, 2, 4]]:
        client.metadata([1, 2, 3, 4], replicas)
    rows = events(client.traffic.write(scratch / "moment.pcap"), "leader", "isr")
    assert [pick(row, "broker", "state", "leaders", "description") for row in rows] == [
        (None, "several", [1, 2], "leader of 2 partitions changed from broker 3 to brokers 1 and 2"),
        (3, "out-of-sync", None, "broker 3 left the ISR of 3 partitions"),
        (4, "in-sync", None, "broker 4 joined the ISR, which now has brokers 1, 2 and 4"),
    ]


def test_metadata_that_trails_the_log_shrinks_no_isr() -> None:
    """The broker answers a client before it has applied the records that it just fetched from the controller."""
    shrink, *rows = events(case("metadata-trails-log"), "isr")
    assert pick(shrink, "event", "broker", "partition_count") == ("isr-shrunk", 3, 484)
    assert {pick(row, "event", "broker") for row in rows} == {("isr-expanded", 3)}


@pytest.mark.parametrize("name", ["incidents/healthy-rolling-restart", "drills/healthy-broker-restart"])
def test_events_have_an_identity_and_a_state(name: str) -> None:
    rows = [row for row in table(case(name), "timeline") if row["finding"] is None]
    assert rows and all(row["identity"] and row["state"] for row in rows)


@pytest.mark.parametrize("has_metadata", [False, True])
@pytest.mark.parametrize("rack", ["", "east"])
def test_leader_change_in_a_capture_that_starts_late(scratch: Path, has_metadata: bool, rack: str) -> None:
    """Writes show the change of partition 0, and reads that of partition 1, unless they may be from a follower."""
    traffic = Traffic()
    for broker in 1, 2, 2:
        if broker == 2 and has_metadata:
            Client(traffic).metadata([1, 2], [[2], [2]])
        for name in "ab":
            client = Client(traffic, name, broker, rack=rack)
            client.produce(traffic.batch(), traffic.batches)
            client.fetch(0, partition=1)
    rows = events(traffic.write(scratch / "late.pcap"), "leader")
    assert [pick(row, "partition", "broker_address") for row in rows] == [
        (partition, "10.0.1.2:9092") for partition in range(1 if rack else 2)
    ]
    assert all("inferred" in row["description"] for row in rows)


def test_broker_leaves_and_returns(scratch: Path) -> None:
    views = [1, 2, 3], [1, 3], [1, 3], [1, 2, 3], [1, 2, 3, 4]
    assert listings(scratch, *({"brokers": view} for view in views)) == [
        ("broker-lost", 2, 1, None),
        ("broker-back", 2, 3, 2),
        ("broker-back", 4, 4, None),
    ]


@pytest.mark.parametrize(("pause", "expected"), [(8000, ["broker-lost", "broker-back"]), (200, ["broker-lost"])])
def test_broker_is_back_when_it_resumes_replication(scratch: Path, pause: int, expected: list[str]) -> None:
    """A broker that was fenced while it kept fetching is not back."""
    client = Client(Traffic())
    follower = Client(client.traffic, "follower", address="10.0.1.2")
    for brokers in [1, 2], [1]:
        client.metadata(brokers)
        client.traffic.wait(pause)
        follower.fetch(0, replica=2)
    assert [row["event"] for row in events(client.traffic.write(scratch / "follower.pcap"), "broker")] == expected


def test_late_start_does_not_merge_rebalances(scratch: Path) -> None:
    whole, late = case("drills/healthy-consumer-group-scales"), scratch / "late.pcapng"
    subprocess.run(["editcap", whole, late, "1-2200"], check=True)
    expected, rows = (
        [pick(row, "time", "duration", "description") for row in events(path, "rebalance")] for path in (whole, late)
    )
    assert rows == expected[-6:]


@pytest.mark.parametrize(
    "other",
    [
        {"brokers": {1: "public-1"}},
        {"brokers": [1], "cluster_id": "other"},
        {"brokers": []},
        {"brokers": {1: "10.0.1.1", 2: "moved"}},
    ],
    ids=["listener", "cluster", "empty", "moved"],
)
def test_other_views_lose_no_broker(scratch: Path, other: dict) -> None:
    assert listings(scratch, {"brokers": [1, 2]}, other, {"brokers": [1, 2]}, other) == []


def test_coordinator_moves_once_for_all_members(scratch: Path) -> None:
    traffic = Traffic()
    for broker in 1, 1, 2:
        for name in "ab":
            Client(traffic, name, broker, member=name).commit(5)
    rows = events(traffic.write(scratch / "move.pcap"), "coordinator")
    assert [pick(row, "group", "broker_address") for row in rows] == [("group", "10.0.1.2:9092")]


def test_equal_group_names_in_two_clusters_are_no_move(scratch: Path) -> None:
    traffic = Traffic()
    clients = Client(traffic, "east", 1), Client(traffic, "west", 2)
    for client in clients * 3:
        client.commit(5)
    assert events(traffic.write(scratch / "clusters.pcap"), "coordinator") == []


@pytest.mark.parametrize("has_id", [False, True])
def test_equal_topic_names_in_two_clusters_are_no_change(scratch: Path, has_id: bool) -> None:
    traffic = Traffic()
    east, west = Client(traffic, "east", 1), Client(traffic, "west", 2, topic=Topic("orders", 1))
    for client in (east, west) * 3:
        client.metadata([client.broker], [[client.broker]], client.name, has_id)
    rows, warnings = table_with_warnings(traffic.write(scratch / "clusters.pcap"), "timeline")
    assert rows == [] and warnings == []


def test_orderly_restart() -> None:
    rows = events(case("drills/healthy-broker-restart"), "broker", "coordinator", "finding")
    assert [pick(row, "event", "broker") for row in rows] == [
        ("coordinator-moved", 3),
        ("broker-lost", 2),
        ("broker-back", 2),
        ("coordinator-moved", 2),
    ]
    assert rows[2]["duration"] == pytest.approx(rows[2]["time"] - rows[1]["time"], abs=1e-5)


def test_killed_broker_is_lost_once_when_tcp_fails() -> None:
    path = case("incidents/broker-killed")
    (finding,) = table(path, "findings", check_stderr=False)
    start, lost, end = events(path, "broker", "finding")
    assert pick(lost, "event", "broker", "frame") == ("broker-lost", 2, 3172) and lost["frame"] in finding["frames"]
    # The finding starts with the first request that the outage delayed.
    assert 0 < lost["time"] - start["time"] < 0.1
    assert pick(start, "time", "finding", "severity", "description") == pick(
        finding, "first_time", "kind", "severity", "title"
    )
    assert pick(end, "event", "time") == ("finding-ended", finding["last_time"])


def test_rebalances_agree_with_the_groups_table() -> None:
    path = capture("java-4.4-classic-two-members").path
    synced = {row["generation"]: row for row in reversed(table(path, "groups")) if row["event"] == "synced"}
    rows = events(path, "rebalance")
    assert [pick(row, "frame", "client_id") for row in rows] == [(synced[1]["frame"], "m0"), (synced[2]["frame"], "m1")]
    assert [row["duration"] for row in rows] == [synced[1]["duration"], synced[2]["duration"]]


def test_only_member_leaves_with_its_reason() -> None:
    texts = [row["description"] for row in events(case("drills/poll-timeout"), "rebalance", "member-left")]
    assert ['left ("consumer poll timeout has expired.")' in text for text in texts] == [True, False, True, False]
    masked = run_table(case("drills/poll-timeout"), "timeline,contents=no", check_stderr=False).text
    assert "member-left" in masked and "consumer poll timeout" not in masked


def test_aborts_and_changes_agree_with_their_tables() -> None:
    path = case("incidents/healthy-rolling-restart")
    aborts = [pick(row, "end_frame", "duration") for row in table(path, "transactions") if row["outcome"] == "ABORT"]
    assert [pick(row, "frame", "duration") for row in events(path, "transaction")] == aborts != []
    changes = [pick(row, "frame", "time", "client_id") for row in table(path, "changes")]
    assert [pick(row, "frame", "time", "client_id") for row in events(path, "admin")] == changes != []
    times = [row["time"] for row in table(path, "timeline")]
    assert times == sorted(times)


def test_forwarded_change_is_listed_once() -> None:
    path = case("drills/healthy-maintenance-at-broker")
    frames = {row["frame"] for row in events(path, "admin")}
    changes = table(path, "changes", check_stderr=False)
    assert frames >= {row["frame"] for row in changes if not row["forwarded"]}
    pairs = [(a, b) for a, b in itertools.pairwise(changes) if b["forwarded"] and not a["forwarded"]]
    copies = {b["frame"] for a, b in pairs if pick(a, "api", "resources") == pick(b, "api", "resources")}
    assert copies and not copies & frames


def test_filter_counts_what_it_hides() -> None:
    path = case("incidents/healthy-rolling-restart")
    result = run_table(path, 'timeline,kafka.group == "analytics"')
    assert result.text.count("\n") == result.text.count('"group":"analytics"') == 2
    hidden = len(events(path, "rebalance", "member", "transaction")) - 2
    assert f"the filter hides {hidden} events" in result.stderr


def test_findings_turned_off_is_stated() -> None:
    options = ["-o", "kafka.detect_findings:off"]
    for name in "timeline", "summary":
        result = run_table(case("incidents/broker-killed"), name, options, "text", check_stderr=False)
        assert "findings are turned off" in result.stderr and "No findings" not in result.text


@pytest.mark.parametrize(
    ("name", "shown"), [("findings", {"secret-key", "secret-value"}), ("timeline", set()), ("summary", set())]
)
def test_contents_can_be_withheld(scratch: Path, name: str, shown: set[str]) -> None:
    """The timeline and the summary have only the titles of the findings, which quote nothing."""
    client = Client(Traffic())
    for number in range(2000):
        client.produce(client.traffic.batch(5, key=b"secret-key"), number * 5)
        if number % 100 == 0:
            client.produce(client.traffic.batch(), number // 100, partition=[1, 2, 3])
        client.traffic.wait(20)
    client.join()
    client.leave("failed on secret-key")
    client.produce(client.traffic.batch(), error=87, message="secret-value is invalid")
    path = client.traffic.write(scratch / "contents.pcap")
    full, masked = (run_table(path, name + option).text for option in ("", ",contents=no"))
    assert "secret" not in masked and masked.count("\n") == full.count("\n")
    full_text, masked_text = (run_table(path, name + option, (), "text").text for option in ("", ",contents=no"))
    assert {secret for secret in ("secret-key", "secret-value") if secret in full + full_text} == shown
    assert "secret" not in masked_text
