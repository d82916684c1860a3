# SPDX-License-Identifier: GPL-2.0-or-later
"""Group errors identify the member that caused them, and authorization errors name the missing permission."""

import re
from pathlib import Path

from tests.common.dissection import Dissection, dissect
from tests.common.manifest import capture
from tests.common.marks import PASSES
from tests.common.messages import FETCH, array, compact, compact_array, int16, int32, int64, request, response, string
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.records import Batch
from tests.common.splitter import REQUEST
from tests.common.tables import table
from tests.common.tshark import Tshark

HEARTBEAT, JOIN_GROUP, LEAVE_GROUP, CONSUMER_HEARTBEAT = 12, 11, 13, 68
INCONSISTENT_PROTOCOL, UNKNOWN_MEMBER, REBALANCE, GROUP_AUTHORIZATION_FAILED, FENCED_INSTANCE, UNRELEASED_INSTANCE = (
    23,
    25,
    27,
    30,
    82,
    111,
)


class Client:
    """A member of the group "billing" with its own connection and client ID."""

    def __init__(self, pcap: Capture, name: str, port: int, instance: str | None = None) -> None:
        self.connection = Connection(pcap, client_port=port).open()
        self.name, self.instance, self.correlation_id = name, instance, 0

    def exchange(self, key: int, version: int, body: bytes, response_body: bytes, flexible: bool = False) -> None:
        self.correlation_id += 1
        tags = b"\0" if flexible else b""
        self.connection.send(CLIENT, request(key, version, self.correlation_id, body, self.name, tags))
        self.connection.send(SERVER, response(self.correlation_id, response_body, tags))

    def join(self, member: str, protocol: str = "range", error: int = 0) -> None:
        body = string("billing") + int32(30000) * 2 + string("") + string(self.instance) + string("consumer")
        response_body = int32(0) + int16(error) + int32(1) + string(protocol) + string("") + string(member) + array([])
        self.exchange(JOIN_GROUP, 5, body + array([string(protocol) + int32(0)]), response_body)

    def leave(self, member: str, reason: str | None, error: int = 0) -> None:
        identity = compact(member) + compact(None)
        body = compact("billing") + compact_array([identity + compact(reason) + b"\0"]) + b"\0"
        response_body = int32(0) + int16(0) + compact_array([identity + int16(error) + b"\0"]) + b"\0"
        self.exchange(LEAVE_GROUP, 5, body, response_body, flexible=True)

    def consumer_group_heartbeat(self, member: str, epoch: int, error: int = 0) -> None:
        """Adds a ConsumerGroupHeartbeat exchange. Epoch 0 joins the group and a negative epoch leaves it."""
        body = compact("billing") + compact(member) + int32(epoch) + compact(self.instance) + compact(None) + int32(-1)
        body += b"\0" * 4 + b"\0"
        response_body = int32(0) + int16(error) + compact(None) * 2 + int32(epoch) + int32(5000) + b"\xff\0"
        self.exchange(CONSUMER_HEARTBEAT, 0, body, response_body, flexible=True)

    def heartbeat(self, member: str, error: int) -> None:
        body = string("billing") + int32(1) + string(member) + string(self.instance)
        self.exchange(HEARTBEAT, 3, body, int32(0) + int16(error))


def error_causes(dissection: Dissection) -> list[tuple[str | None, str]]:
    """Returns (cause frame, expert info message) for each nonzero error code."""
    found = []
    for pdu in dissection.pdus:
        for item in pdu.item.walk():
            if item.name == "kafka.error" and item.show != "0":
                cause = item.first("kafka.error.cause_frame")
                message = item.first("_ws.expert.message")
                found.append((cause.show if cause else None, message.show if message else ""))
    return found


@PASSES
def test_error_identifies_other_member(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    first, second = Client(pcap, "first", 40001, "till-1"), Client(pcap, "second", 40002, "till-1")
    first.join("till-1-aaaa")
    first.heartbeat("till-1-aaaa", 0)
    second.join("till-1-bbbb")
    first.heartbeat("till-1-aaaa", FENCED_INSTANCE)
    other = Client(pcap, "third", 40003)
    other.join("", "sticky", INCONSISTENT_PROTOCOL)
    second.leave("till-1-bbbb", "the consumer is being closed")
    second.heartbeat("till-1-bbbb", UNKNOWN_MEMBER)
    first.heartbeat("till-1-aaaa", REBALANCE)
    second.heartbeat("unknown", UNKNOWN_MEMBER)
    first.heartbeat("till-1-aaaa", GROUP_AUTHORIZATION_FAILED)
    dissection = dissect(tshark, pcap, scratch, passes)
    requests = {
        pdu.item.first("kafka.client_id").show + str(pdu.api_key): str(pdu.frame)
        for pdu in dissection.pdus
        if pdu.direction == REQUEST
    }
    joined, left = requests["second11"], requests["second13"]
    expected = [
        (joined, f"In frame {joined}, client second took over the instance ID till-1."),
        (joined, f"The group includes client second, which offered range in frame {joined}."),
        (left, "(the consumer is being closed)."),
        (left, f"In frame {left}, client second left (the consumer is being closed)."),
        (None, "the member must rejoin."),
        (None, "It needs Read on the group."),
    ]
    causes = error_causes(dissection)
    assert [frame for frame, _ in causes] == [frame for frame, _ in expected]
    assert [text for (_, text), (_, suffix) in zip(causes, expected, strict=True) if not text.endswith(suffix)] == []
    infos = [info for *_, info in tshark.columns(dissection.path, [*passes, "-Y", "kafka.error.cause_frame"])]
    assert infos[0].endswith(f"FENCED_INSTANCE_ID, see frame {joined}")


@PASSES
def test_real_rebalance_cause(tshark: Tshark, passes: tuple[str, ...]) -> None:
    dissection = Dissection(tshark, capture("java-4.4-classic-two-members").path, passes)
    [(frame, text)] = error_causes(dissection)
    assert frame == "127" and text.endswith("In frame 127, client m1 requested to join.")


def test_groups_table_reports_departures(scratch: Path) -> None:
    """Members can leave voluntarily, time out, or be removed by an admin client."""
    pcap = Capture()
    members = {
        name: Client(pcap, name, port) for port, name in enumerate(("silent", "removed", "leaves", "admin"), 40001)
    }
    for name in ("silent", "removed", "leaves"):
        members[name].join(f"{name}-1")
        members[name].heartbeat(f"{name}-1", 0)
    members["admin"].leave("removed-1", "too old")
    members["leaves"].leave("leaves-1", None)
    pcap.time_ns += 29 * 10**9
    members["removed"].heartbeat("removed-1", UNKNOWN_MEMBER)
    pcap.time_ns += 10**9
    members["silent"].heartbeat("silent-1", UNKNOWN_MEMBER)
    events = table(pcap.write(scratch / "gone.pcap"), "groups")
    assert [
        (row["event"], row["member"], row["client_id"], row["reason"])
        for row in events
        if not row["event"].startswith("join")
    ] == [
        ("removed", "removed-1", "admin", "too old"),
        ("leave", "leaves-1", "leaves", None),
        ("Heartbeat", "removed-1", "removed", None),
        ("timed out", "silent-1", "silent", None),
    ]


@PASSES
def test_session_timeout(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """The coordinator evicts members that are inactive for longer than their session timeout, 30 s here."""
    pcap = Capture()
    first, second = Client(pcap, "first", 40001), Client(pcap, "second", 40002)
    for client in (first, second):
        client.join(f"{client.name}-1")
        client.heartbeat(f"{client.name}-1", 0)
    last = len(pcap.frames)
    pcap.time_ns += 20 * 10**9
    first.heartbeat("first-1", 0)
    pcap.time_ns += 11 * 10**9
    first.heartbeat("first-1", UNKNOWN_MEMBER)
    second.heartbeat("second-1", UNKNOWN_MEMBER)
    dissection = dissect(tshark, pcap, scratch, passes)
    causes = error_causes(dissection)
    assert causes[0][0] is None
    assert causes[1][0] == str(last)
    assert causes[1][1].endswith(f"had been inactive for 31.0 s since frame {last}, and its session timeout is 30.0 s.")


@PASSES
def test_session_timeout_across_reconnect(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    client = Client(pcap, "first", 40001)
    client.join("first-1")
    client.heartbeat("first-1", 0)
    last = len(pcap.frames)
    client.connection.close()
    pcap.time_ns += 31 * 10**9
    Client(pcap, "first", 40002).heartbeat("first-1", UNKNOWN_MEMBER)
    [(frame, text)] = error_causes(dissect(tshark, pcap, scratch, passes))
    assert frame == str(last)
    assert "had been inactive for 31.0 s" in text


@PASSES
def test_cause_survives_later_events(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """The search covers 500 group events. In a second pass, those after the error must not count toward the limit."""
    pcap = Capture()
    client = Client(pcap, "first", 40001)
    left = len(pcap.frames) + 1
    client.leave("first-1", None)
    client.heartbeat("first-1", UNKNOWN_MEMBER)
    for number in range(510):
        client.leave(f"other-{number}", None)
    dissection = dissect(tshark, pcap, scratch, [*passes, "-Y", f"kafka.error == {UNKNOWN_MEMBER}"])
    assert [frame for frame, _ in error_causes(dissection)] == [str(left)]


@PASSES
def test_rejected_leave(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """A rejected LeaveGroup counts neither as a departure nor as the cause of a rebalance."""
    pcap = Capture()
    first, second = Client(pcap, "first", 40001), Client(pcap, "second", 40002)
    first.leave("first-1", None, UNKNOWN_MEMBER)
    first.heartbeat("first-1", UNKNOWN_MEMBER)
    second.heartbeat("second-1", REBALANCE)
    assert [frame for frame, _ in error_causes(dissect(tshark, pcap, scratch, passes))] == [None] * 3


@PASSES
def test_max_poll_interval(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """A consumer leaves when the application is too slow to process records fetched on another connection."""
    pcap = Capture()
    member, fetching, other = Client(pcap, "worker", 40001), Client(pcap, "worker", 40002), Client(pcap, "other", 40003)
    records = bytes(Batch())
    for client, wait in (fetching, 6), (other, 1):
        body = (
            int32(-1) + int32(500) + int32(1) + array([string("jobs") + array([int32(0) + int64(0) + int32(1 << 20)])])
        )
        partition = int32(0) + int16(0) + int64(1) + int32(len(records)) + records
        client.exchange(FETCH, 2, body, int32(0) + array([string("jobs") + array([partition])]))
        pcap.time_ns += wait * 10**9
    member.heartbeat("worker-1", 0)
    member.leave("worker-1", None)
    member.heartbeat("worker-1", UNKNOWN_MEMBER)
    [(_, text)] = error_causes(dissect(tshark, pcap, scratch, passes))
    assert text.endswith(
        "s earlier, 7.0 s after its last records; its client is still active: max.poll.interval.ms may have expired."
    )


@PASSES
def test_consumer_group_protocol(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """With KIP-848, members join and leave by sending special epochs in heartbeats."""
    pcap = Capture()
    first, second = Client(pcap, "first", 40001, "till-1"), Client(pcap, "second", 40002, "till-1")
    first.consumer_group_heartbeat("aaaa", 0)
    first.consumer_group_heartbeat("aaaa", 1)
    second.consumer_group_heartbeat("bbbb", 0, UNRELEASED_INSTANCE)
    first.consumer_group_heartbeat("aaaa", -1)
    first.consumer_group_heartbeat("aaaa", 1, UNKNOWN_MEMBER)
    dissection = dissect(tshark, pcap, scratch, passes)
    frames = [pdu.frame for pdu in dissection.pdus if pdu.direction == REQUEST]
    (holder_frame, holder_message), (left, left_message) = error_causes(dissection)
    assert holder_frame == str(frames[0]) and holder_message.endswith(
        f"In frame {frames[0]}, client first joined with the instance ID till-1."
    )
    assert left == str(frames[3]) and f"The member left in frame {frames[3]}, " in left_message


def test_rebalance_cause_fits_in_label(tshark: Tshark, scratch: Path) -> None:
    pcap = Capture()
    first, second = Client(pcap, "first", 40001), Client(pcap, "x" * 250, 40002)
    first.join("a")
    second.join("b")
    first.heartbeat("a", REBALANCE)
    text = tshark.read(pcap.write(scratch / "rebalance.pcap"), ["-V"]).text
    assert re.search(r"\[Expert Info .*PROGRESS: In frame \d+, client x+… requested to join\.\]", text)
