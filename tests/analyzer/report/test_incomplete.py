# SPDX-License-Identifier: GPL-2.0-or-later
"""Messages that are never completed, and requests that take long to send."""

import ssl
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.coverage import OUT_OF_ORDER, omissions
from tests.common.marks import PASSES
from tests.common.messages import heartbeat_request, heartbeat_response, int32, produce_request, produce_response
from tests.common.pcap_writer import ACK, CLIENT, FIN, RST, SERVER, Capture, Connection
from tests.common.records import Batch, Record
from tests.common.tables import pick, table
from tests.common.tls import Tls
from tests.common.tshark import Tshark

SECOND = 10**9


def produce(size: int, acks: int = 1) -> bytes:
    return produce_request(7, bytes(Batch([Record(0, None, b"x" * size)])), acks)


LARGE = produce(20000)
START = f"Start of Produce v3 Request, client client, {len(LARGE) - 4} bytes"


def rows_of(path: Path, spec: str, options: tuple[str, ...] = ()) -> list[dict]:
    return table(path, spec, options, check_stderr=False)


@PASSES
def test_first_segment_has_info_but_no_fields(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    first, *_, last = connection.request(LARGE)
    shared = connection.request(heartbeat_request(8) + LARGE)
    path = capture.write(scratch / "large.pcap")
    info = {frame: text for frame, _, text in tshark.columns(path, passes)}
    assert info[first] == START
    assert info[shared[0]].startswith("Heartbeat") and info[shared[0]].endswith(f" | {START}")
    assert [frame for frame, _, _ in tshark.columns(path, [*passes, "-Y", "kafka"])] == [last, shared[0], shared[-1]]
    assert [row["frame"] for row in rows_of(path, "unanswered", passes)] == [last, shared[0], shared[-1]]


@PASSES
@pytest.mark.parametrize(("size", "starts"), [(60000, 0), (20000, 1)], ids=["one segment", "several"])
def test_start_under_tls(tshark: Tshark, scratch: Path, size: int, starts: int, passes: tuple[str, ...]) -> None:
    capture, keys = Capture(), scratch / "keys"
    connection, encrypt = Connection(capture).open(), Tls(keys).connection()
    for is_client, payload in encrypt(True, produce(50000)):
        connection.send(CLIENT if is_client else SERVER, payload, size)
    rows = tshark.columns(capture.write(scratch / "tls.pcap"), [*passes, "-o", f"tls.keylog_file:{keys}"])
    assert sum("Start of Produce" in info for _, _, info in rows) == starts
    assert "Produce v3 Request, topic" in rows[-1][2]


@pytest.mark.parametrize("acks", [0, 1])
@pytest.mark.parametrize(
    ("side", "flags", "reason"), [(SERVER, RST, "reset by the broker"), (CLIENT, FIN | ACK, "closed by the client")]
)
def test_connection_ends_first(tshark: Tshark, scratch: Path, side: str, flags: int, reason: str, acks: int) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    first, *_ = connection.request(produce(20000, acks)[:5000])
    connection.flags(side, flags)
    path = capture.write(scratch / "closed.pcap")
    assert tshark.columns(path, ["-2", "-Y", "kafka.incomplete_request"]) == [
        (first, "TCP", f"{START}, connection {reason}")
    ]
    for passes in (), ("-2",):
        rows = rows_of(path, "unanswered", passes)
        assert [pick(row, "frame", "api", "client_id", "reason") for row in rows] == [
            (first, "Produce", "client", f"request incomplete; {reason}")
        ]
    assert omissions(tshark, path) == {"incomplete": 1}


def test_capture_ends_first(tshark: Tshark, scratch: Path) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(LARGE[:5000])
    connection.flags(SERVER, ACK)
    capture.time_ns += 20 * SECOND
    connection.flags(SERVER, ACK)
    path = capture.write(scratch / "open.pcap")
    assert tshark.columns(path, ["-2", "-Y", "kafka.incomplete_request"]) == []
    assert table(path, "unanswered") == []
    assert rows_of(path, "findings") == []


def test_request_that_only_the_capture_lacks(tshark: Tshark, scratch: Path) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(LARGE[:5000])
    connection.skip(CLIENT, len(LARGE) - 5000)
    connection.close()
    path = capture.write(scratch / "lost.pcap")
    assert tshark.columns(path, ["-2", "-Y", "kafka.incomplete_request"]) == []
    assert omissions(tshark, path) == {"lost": 1}


def test_incomplete_response_is_a_gap(tshark: Tshark, scratch: Path) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(heartbeat_request(1))
    connection.response(heartbeat_response(1)[:-1])
    assert omissions(tshark, capture.write(scratch / "open.pcap")) == {}
    connection.close()
    assert omissions(tshark, capture.write(scratch / "closed.pcap")) == {"incomplete": 1}


def test_data_after_a_window_probe_is_not_reordered(tshark: Tshark, scratch: Path) -> None:
    connection, answer = Connection(Capture()).open(), produce_response(7)
    connection.request(produce(1))
    connection.response(answer[:20])
    connection.advertise_window(CLIENT, 0)
    connection.response(answer[20:21])
    connection.sent[SERVER] -= 1  # The client does not accept the probe.
    connection.advertise_window(CLIENT, 65535)
    connection.response(answer[20:-1])
    connection.close()
    assert omissions(tshark, connection.capture.write(scratch / "probed.pcap")) == {"incomplete": 1}


@pytest.mark.parametrize("size", [1448, 20])
def test_decrypted_data_with_the_length_of_an_alert_is_not_a_close(scratch: Path, size: int) -> None:
    connection, send = Connection(Capture()).open(), Tls(scratch / "keys", ssl.TLSVersion.TLSv1_3).connection()
    answer = produce_response(7)
    for is_client, data in send(True, produce(1)) + send(False, answer[:-18]):
        connection.send(CLIENT if is_client else SERVER, data)
    for is_client, data in send(False, answer[-18:]) + send(True, heartbeat_request(8)):
        connection.send(CLIENT if is_client else SERVER, data, size)
    connection.close()
    path = connection.capture.write(scratch / "short.pcap")
    (row,) = rows_of(path, "unanswered", ("-o", f"tls.keylog_file:{scratch / 'keys'}"))
    assert row["reason"] == "closed by the client"


def test_response_to_a_client_that_has_left_is_no_gap(tshark: Tshark, scratch: Path) -> None:
    connection = Connection(Capture()).open()
    connection.request(heartbeat_request(1))
    connection.flags(CLIENT, FIN | ACK)
    connection.response(heartbeat_response(1)[:-1])
    connection.flags(CLIENT, RST)
    assert omissions(tshark, connection.capture.write(scratch / "left.pcap")) == {}


def test_real_oversized_requests(tshark: Tshark) -> None:
    path = case("setups/oversized-request")
    (row,) = rows_of(path, "findings")
    assert pick(row, "kind", "client_id", "count") == ("connection-dropped", "sku-loader", 6)
    assert "socket.request.max.bytes" in row["remedy"]
    starts = [57, 78, 101, 124, 160, 200]
    assert [row["frame"] for row in rows_of(path, "unanswered")] == starts
    assert [row["frame"] for row in rows_of(path, "messages") if row["status"] == "unanswered"] == starts
    assert omissions(tshark, path) == {"incomplete": 6}


def closes_during(start: bytes, answered: bytes = b"") -> Capture:
    capture = Capture()
    if answered:
        connection = Connection(capture).open()
        connection.request(answered)
        connection.response(produce_response(7))
    for number in range(1, 6):
        connection = Connection(capture, 50000 + number).open()
        connection.request(start, 60000)
        connection.flags(SERVER, FIN | ACK)
        capture.time_ns += SECOND
    return capture


@pytest.mark.parametrize(
    "start",
    [LARGE[:5000], produce(20000, acks=0)[:5000], produce(600000), int32(200 << 20) + LARGE[4:1000]],
    ids=["incomplete", "acks=0", "complete", "above the default limit"],
)
def test_broker_closes_during_large_requests(scratch: Path, start: bytes) -> None:
    (row,) = rows_of(closes_during(start).write(scratch / "closes.pcap"), "findings")
    assert pick(row, "kind", "count") == ("connection-dropped", 5)
    assert "socket.request.max.bytes" in row["remedy"]


def test_single_close_during_a_large_request_is_a_note(scratch: Path) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(LARGE[:5000])
    connection.flags(SERVER, FIN | ACK)
    (row,) = rows_of(capture.write(scratch / "close.pcap"), "findings")
    assert pick(row, "kind", "severity") == ("connection-dropped", "note")


@pytest.mark.parametrize(
    ("start", "answered", "kinds"),
    [
        (LARGE[:5000], LARGE, ["connection-dropped"]),
        (produce(2000)[:1000], b"", ["connection-failing"]),
        (produce(100, acks=0) + produce(20000, acks=0)[:5000], b"", ["connection-failing", "connection-dropped"]),
    ],
    ids=["accepted before", "small", "after another with acks=0"],
)
def test_size_is_not_blamed(scratch: Path, start: bytes, answered: bytes, kinds: list[str]) -> None:
    capture = closes_during(start, answered)
    capture.time_ns += 10 * SECOND
    connection = Connection(capture, 51000).open()
    connection.request(start, 60000)
    connection.flags(SERVER, FIN | ACK)
    rows = rows_of(capture.write(scratch / "closes.pcap"), "findings")
    assert [row["kind"] for row in rows] == kinds
    assert not any("socket.request.max.bytes" in row["remedy"] for row in rows)


@pytest.mark.parametrize("options", [(), OUT_OF_ORDER], ids=["default", "out-of-order"])
def test_time_to_send_is_the_paths(options: tuple[str, ...]) -> None:
    path = case("setups/saturated-uplink")
    (row,) = rows_of(path, "findings", options)
    assert pick(row, "kind", "client_id") == ("slow-transfer", "session-router")
    assert "took 21.3 s to send 2 requests" in row["title"]
    durations = {row["frame"]: row["duration"] for row in rows_of(path, "slow", options)}
    assert durations[2296] == pytest.approx(0.746, abs=0.001)
    assert max(durations.values()) < 1.5


def test_time_to_send_with_a_snapshot_length(scratch: Path) -> None:
    capture = Capture(snaplen=200)
    connection = Connection(capture).open()
    connection.request(LARGE[:5000])
    capture.time_ns += 6 * SECOND
    connection.request(LARGE[5000:])
    connection.response(produce_response(7))
    path = capture.write(scratch / "truncated.pcap")
    assert [row["latency"] for row in rows_of(path, "messages")] == [0.001]
    assert [row["kind"] for row in rows_of(path, "findings")] == ["slow-transfer"]


@pytest.mark.parametrize(("window", "kinds"), [(65535, ["slow-transfer"]), (0, [])])
def test_broker_that_does_not_read_is_not_the_path(scratch: Path, window: int, kinds: list[str]) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(LARGE[:5000])
    connection.advertise_window(SERVER, window)
    capture.time_ns += 6 * SECOND
    connection.advertise_window(SERVER, 65535)
    connection.request(LARGE[5000:])
    connection.response(produce_response(7))
    assert [row["kind"] for row in rows_of(capture.write(scratch / "slow.pcap"), "findings")] == kinds
