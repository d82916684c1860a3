# SPDX-License-Identifier: GPL-2.0-or-later
"""kafka,changes says what was changed, by whom, and whether it worked."""

from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.manifest import capture
from tests.common.marks import PASSES
from tests.common.messages import array, int16, int32, int64, request, response, string
from tests.common.pcap_reader import frames
from tests.common.pcap_writer import Capture, Connection
from tests.common.tables import pick, run_table, table, table_with_warnings
from tests.common.traffic import Client, Topic, Traffic

ADMIN = capture("java-4.4-admin").path
OFFSET_COMMIT, DELETE_TOPICS, WRITE_TXN_MARKERS = 8, 20, 27


def test_admin_requests() -> None:
    rows = {row["frame"]: pick(row, "resources", "result", "error") for row in table(ADMIN, "changes")}
    assert 20 not in rows, "a validate-only request is not a change"
    assert rows[18][1:] == ("partly failed", "INVALID_TOPIC_EXCEPTION")
    assert rows[50] == (["topic adm-a", "retention.ms", "cleanup.policy", "segment.bytes"], "succeeded", None)
    assert rows[56][0][0] == "ALLOW User:carol READ on PREFIXED TOPIC acl-topic from *"
    assert rows[56][0][1].startswith("DENY ")
    assert rows[88] == (["group g-jp-none", "adm-a 0: ? → 0"], "succeeded", None)
    assert rows[129] == (["adm-a 1: before 99999", "adm-a 0: before 2"], "partly failed", "OFFSET_OUT_OF_RANGE")
    assert rows[132][1] == "failed", "a top-level code of 0 is not a success"
    assert rows[156] == (["adm-a"], "succeeded", None)


def test_auto_created_topic_but_no_routine_commits() -> None:
    (row,) = table(capture("java-2.8-client-vs-4.4").path, "changes")
    assert pick(row, "frame", "api", "resources", "client_id") == (28, "Metadata", ["old28-txn"], "old-txn")


@PASSES
def test_offset_reset(passes: tuple[str, ...]) -> None:
    (row,) = table(case("reset-skips-records"), "changes", passes)
    assert row["resources"] == ["group stats", "clicks 0: 52 → 20"]


def test_checkpoints_are_routine() -> None:
    """Flink commits without joining the group, and this subtask fetches from a broker that was not captured."""
    result = run_table(case("flink-checkpoint-commits"), "changes", check_stderr=False)
    assert result.text == "" and "omitted 10 routine commits" in result.stderr


@pytest.mark.parametrize(
    ("offsets", "varies", "listed"),
    [
        ([5, 9], None, [5, 9]),
        ([5, 9, 9], None, []),
        ([5, 7, 9, 2, 4], None, [2]),
        ([9, 7, 5], None, [9, 7, 5]),
        ([5, 7, 9], "connection", [5, 7, 9]),
        ([5, 7, 9], "topic", [5, 7, 9]),
    ],
)
def test_resets_are_not_routine(scratch: Path, offsets: list[int], varies: str | None, listed: list[int]) -> None:
    client = Client(Traffic(), member="")
    for offset in offsets:
        client = Client(client.traffic, member="") if varies == "connection" else client
        client.on(Topic(f"t{offset}" if varies == "topic" else "t")).commit(offset)
    rows = table(client.traffic.write(scratch / "commits.pcap"), "changes", check_stderr=False)
    assert [int(row["resources"][1].split()[-1]) for row in rows] == listed


@pytest.mark.parametrize(("spec", "first"), [("changes", "succeeded"), ("changes,tcp.dstport == 9092", None)])
def test_unanswered_request(spec: str, first: str | None) -> None:
    assert [row["result"] for row in table(case("unanswered-delete"), spec)] == [first, "no response"]


def test_truncated_response_is_not_a_success(scratch: Path) -> None:
    pcap = Capture(snaplen=150)
    connection = Connection(pcap).open()
    connection.request(request(DELETE_TOPICS, 0, 1, array([string("a"), string("b" * 200)]) + int32(0)))
    connection.response(response(1, array([string("a") + int16(0), string("b" * 200) + int16(3)])))
    (row,) = table(pcap.write(scratch / "truncated.pcap"), "changes", check_stderr=False)
    assert row["result"] is None


def test_response_without_request(scratch: Path) -> None:
    pcap = Capture(frames=[(frame.time_ns, frame.data) for frame in frames(ADMIN) if frame.number != 18])
    row = table(pcap.write(scratch / "lossy.pcap"), "changes", check_stderr=False)[0]
    assert pick(row, "api", "result", "assumed") == ("CreateTopics", "partly failed", True)
    assert sorted(row["resources"]) == ["adm-a", "adm-b", "bad/name"]


def test_forwarded_request() -> None:
    (row,) = table(case("error-in-envelope"), "changes")
    assert pick(row, "api", "resources", "result") == ("DeleteTopics", ["orders"], "failed")
    assert pick(row, "user", "address", "forwarded") == ("alice", "10.0.0.1", True)


def test_delegation_tokens() -> None:
    sample = capture("java-4.4-delegation-tokens")
    rows = {row["api"]: row["resources"] for row in table(sample.path, "changes", sample.options)}
    assert rows == {
        "CreateDelegationToken": ["renewer bob"],
        "RenewDelegationToken": None,
        "ExpireDelegationToken": None,
    }


def test_removed_members() -> None:
    (row,) = table(case("leave-three"), "changes")
    assert row["resources"] == ["group g", *(f"instance instance-{i}" for i in range(3))]


def test_only_manual_transaction_markers(scratch: Path) -> None:
    pcap = Capture()
    body = array([int64(7) + int16(0) + b"\0" + array([string("orders") + array([int32(2)])]) + int32(0)])
    for port, client in enumerate(("broker-1-txn-marker-sender", "admin"), 50000):
        Connection(pcap, port).open().request(request(WRITE_TXN_MARKERS, 0, 1, body, client))
    (row,) = table(pcap.write(scratch / "markers.pcap"), "changes", check_stderr=False)
    assert pick(row, "client_id", "resources") == ("admin", ["producer 7", "ABORT", "orders 2"])


def test_truncated_ids_do_not_make_a_change(scratch: Path) -> None:
    connection = Connection(Capture(snaplen=130)).open()
    connection.request(request(WRITE_TXN_MARKERS, 0, 1, array([]), "b" * 60 + "-txn-marker-sender"))
    offsets = array([string("t") + array([int32(0) + int64(5) + string("x" * 99)])])
    for number, member in enumerate(("m" * 99, ""), 2):
        connection.request(request(OFFSET_COMMIT, 5, number, string("g") + int32(-1) + string(member) + offsets))
    rows, warnings = table_with_warnings(connection.capture.write(scratch / "cut.pcap"), "changes")
    assert [row["frame"] for row in rows] == [6]
    assert any("omitted 2 truncated" in warning for warning in warnings)
