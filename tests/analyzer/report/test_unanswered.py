# SPDX-License-Identifier: GPL-2.0-or-later
"""A request waits until its connection ends, or else until the end of the capture."""

from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.marks import PASSES
from tests.common.messages import metadata_request, metadata_response, produce_request
from tests.common.pcap_writer import RST, SERVER, Capture, Connection
from tests.common.tables import pick, table, table_with_warnings
from tests.common.tshark import Tshark


@PASSES
@pytest.mark.parametrize(
    ("name", "ages"),
    [
        ("client-gives-up-after-30-s", [30.001]),
        ("client-gives-up-at-once", [0.001]),
        ("idle-connections-dropped", [0.001, 30.008]),
    ],
)
def test_closed_connections(name: str, ages: list[float], passes: tuple[str, ...]) -> None:
    assert [row["age"] for row in table(case(name), "unanswered", passes)] == ages


def test_open_connection(scratch: Path) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(metadata_request(1, []) + metadata_request(2, []))
    connection.response(metadata_response(2, []))
    connection.request(metadata_request(3, []))
    pcap.time_ns += 5 * 10**9
    Connection(pcap, server_port=22).open()
    rows = table(pcap.write(scratch / "open.pcap"), "unanswered")
    assert [pick(row, "age", "reason") for row in rows] == [
        (None, "a later request was answered"),
        (5.003, "pending after a skipped response"),
    ]


LOST, CLOSED = "response not captured", "closed by the client"


@pytest.mark.parametrize(
    ("events", "reasons"),
    [
        ("request loss", [LOST]),
        ("request loss request loss", [LOST, LOST]),
        ("request loss request", [LOST, CLOSED]),
        ("request request loss", [LOST, CLOSED]),
        ("request request request loss response", [LOST, CLOSED]),
        ("loss request", [CLOSED]),
    ],
)
def test_lost_response_before_a_close(scratch: Path, events: str, reasons: list[str]) -> None:
    connection = Connection(Capture()).open()
    for number, event in enumerate(events.split(), 1):
        if event == "request":
            connection.request(metadata_request(number, []))
        elif event == "response":
            connection.response(metadata_response(2, []))
        else:
            connection.skip(SERVER, 50)
    connection.close()
    rows = table(connection.capture.write(scratch / "lost.pcap"), "unanswered", check_stderr=False)
    assert [row["reason"] for row in rows] == reasons


@PASSES
@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("tls-lost-packet-blames-broker", [(LOST, None)] + [("response not decrypted", None)] * 3),
        ("tls-broker-closes-client-blamed", [("closed by the broker", 0.004464)]),
    ],
)
def test_tls(name: str, expected: list[tuple], passes: tuple[str, ...]) -> None:
    rows = table(case(name), "unanswered", passes, check_stderr=False)
    assert [pick(row, "reason", "age") for row in rows] == expected


@PASSES
def test_idle_connections(passes: tuple[str, ...]) -> None:
    rows = table(case("idle-connections-dropped"), "unanswered", passes)
    assert [pick(row, "reason", "idle_before", "tcp_unacked") for row in rows] == [
        ("reset by the broker or a middlebox", 360.007, False),
        (CLOSED, 360.004, True),
    ]


@pytest.mark.parametrize(("seconds", "side"), [(59, "broker"), (60, "broker or a middlebox")])
def test_reset_while_waiting(scratch: Path, seconds: int, side: str) -> None:
    connection = Connection(Capture()).open()
    connection.request(metadata_request(1, []))
    connection.capture.time_ns += seconds * 10**9
    connection.flags(SERVER, RST)
    (row,) = table(connection.capture.write(scratch / "reset.pcap"), "unanswered")
    assert pick(row, "reason", "idle_before") == (f"reset by the {side}", None)


@pytest.mark.parametrize(
    ("name", "condition", "frames"),
    [
        ("idle-connections-dropped", "kafka.no_response.after_idle", "17 19"),
        ("idle-connections-dropped", "kafka.no_response.tcp_unacked", "19"),
        ("tls-lost-packet-blames-broker", "kafka.no_response.not_decrypted", "41 47 53"),
        ("tls-lost-packet-blames-broker", "kafka.connection_end.frame == 62", "35 41 47 53"),
    ],
)
def test_tree(name: str, condition: str, frames: str) -> None:
    result = Tshark().read(case(name), ["-2", "-Y", condition, "-T", "fields", "-e", "frame.number"])
    assert result.text.split() == frames.split()


def test_leader_is_not_blamed_for_acks_all(scratch: Path) -> None:
    pcap = Capture()
    for acks in 1, -1:
        Connection(pcap, client_port=40000 + acks).open().request(produce_request(1, b"", acks))
    rows = table(pcap.write(scratch / "acks.pcap"), "unanswered")
    assert [row["reason"] for row in rows] == [None, "waiting for this broker or a follower (acks=all)"]


@PASSES
def test_reset_within_the_response(scratch: Path, passes: tuple[str, ...]) -> None:
    connection = Connection(Capture()).open()
    connection.request(metadata_request(1, ["orders"]))
    connection.response(metadata_response(1, ["orders"])[:-5])
    connection.flags(SERVER, RST)
    (row,), (warning,) = table_with_warnings(connection.capture.write(scratch / "reset.pcap"), "unanswered", passes)
    assert "1 message was incomplete when the connection ended" in warning
    assert pick(row, "age", "reason") == (0.002, "response incomplete; reset by the broker")
