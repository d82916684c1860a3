# SPDX-License-Identifier: GPL-2.0-or-later
"""The breakdown of response times, and the number of requests in flight."""

from collections.abc import Sequence
from decimal import Decimal
from pathlib import Path

import pytest

from tests.common.dissection import dissect
from tests.common.fetch import fetch_request, fetch_response
from tests.common.manifest import capture, captures
from tests.common.marks import PASSES
from tests.common.merge import merge_captures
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
from tests.common.pcap_writer import ACK, CLIENT, SERVER, Capture, Connection
from tests.common.records import sample_batch
from tests.common.tables import table
from tests.common.tshark import Tshark

COMPONENTS = ["round_trip", "queued", "throttled", "waiting", "network", "unknown", "processing", "transfer"]

Breakdown = dict[str, int]


def milliseconds(time: str) -> int:
    return round(Decimal(time) * 1000)


def open_at_broker(pcap: Capture) -> Connection:
    """Returns a connection whose SYN was answered at once, so that its response times have no round trip."""
    connection = Connection(pcap)
    connection.send_syn()
    pcap.time_ns -= 10**6
    connection.complete_handshake()
    return connection


def breakdowns(tshark: Tshark, pcap: Capture, directory: Path, passes: Sequence[str]) -> list[Breakdown]:
    """Returns the kafka.time.* fields of each response, as milliseconds or frame numbers."""
    names = [f"kafka.time.{component}" for component in [*COMPONENTS, "arrival", "queued_frame", "throttled_frame"]]
    path = pcap.write(directory / "times.pcap")
    rows = tshark.fields(path, names, [*passes, "-Y", "kafka.time"])
    return [
        {
            name.removeprefix("kafka.time."): int(found[0]) if "frame" in name else milliseconds(found[0])
            for name, found in row.items()
            if found
        }
        for row in rows
    ]


@PASSES
def test_queued_behind_long_poll(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    connection = open_at_broker(pcap)
    [fetch] = connection.request(fetch_request(1, 0, -1, [("a", [0])]))
    connection.request(heartbeat_request(2))
    pcap.time_ns += 500 * 10**6
    connection.response(fetch_response(1, 0))
    connection.response(heartbeat_response(2))
    found = breakdowns(tshark, pcap, scratch, passes)
    assert found == [{"waiting": 500, "processing": 2}, {"queued": 501, "queued_frame": fetch, "processing": 1}]


@PASSES
def test_info_explains_slow_response(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """Info shows the largest component other than waiting. The threshold is a preference."""
    pcap = Capture()
    connection = open_at_broker(pcap)
    connection.request(fetch_request(1, 0, -1, [("a", [0])], wait=1000))
    connection.request(heartbeat_request(2))
    pcap.time_ns += 1000 * 10**6
    connection.response(fetch_response(1, 0))
    connection.response(heartbeat_response(2))
    connection.request(heartbeat_request(3))
    connection.response(heartbeat_response(3)[:5])
    pcap.time_ns += 699 * 10**6
    connection.response(heartbeat_response(3)[5:])
    path = pcap.write(scratch / "slow.pcap")
    reasons = {}
    for threshold in (0, 500, 800):
        options = [*passes, "-o", f"kafka.slow_response:{threshold}", "-Y", "kafka.time"]
        reasons[threshold] = [info.partition(" Response")[2] for _, _, info in tshark.columns(path, options)]
    queued, transfer = ", 1.0 s queued behind Fetch (frame 4)", ", 700 ms transfer"
    assert reasons == {0: ["", "", ""], 500: ["", queued, transfer], 800: ["", queued, ""]}


@PASSES
def test_possible_long_poll_is_not_reported_as_slow(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """For the first Fetch on a connection, it is unknown whether the broker had to wait for data."""
    pcap = Capture()
    connection = open_at_broker(pcap)
    for number, (wait, delay) in enumerate([(1000, 900), (0, 800)]):
        connection.request(fetch_request(number, 0, -1, [("a", [0])], wait=wait))
        pcap.time_ns += delay * 10**6
        connection.response(fetch_response(number, 0, [("a", [(0, number + 1, sample_batch(number, 1))])]))
    path = pcap.write(scratch / "first.pcap")
    infos = [info.rpartition("], ")[2] for _, _, info in tshark.columns(path, [*passes, "-Y", "kafka.time"])]
    assert infos == ["Fetch v7 Response, a [0 (1 record at 0, 80 bytes)]", "801 ms broker processing"]


@PASSES
def test_multi_segment_messages(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """The request spans two segments and its response three; the next response starts in the third."""
    pcap = Capture()
    connection = open_at_broker(pcap)
    metadata = request(3, 1, 1, array([string("topic")]))
    connection.request(metadata[:9])
    pcap.time_ns += 39 * 10**6
    connection.request(metadata[9:] + heartbeat_request(2))
    pcap.time_ns += 9 * 10**6
    topics = [int16(0) + string(f"topic-{number}") + b"\0" + array([]) for number in range(20)]
    responses = response(1, array([]) + int32(1) + array(topics)) + heartbeat_response(2)
    for segment in (responses[:2], responses[2:100], responses[100:-3], responses[-3:]):
        connection.response(segment)
        pcap.time_ns += 99 * 10**6
    found = breakdowns(tshark, pcap, scratch, passes)
    assert [row.pop("queued_frame", None) for row in found] == [None, 5]
    assert found == [{"processing": 10, "transfer": 200, "arrival": 40}, {"queued": 210, "transfer": 100}]


def throttled_response(number: int, throttle_time: int) -> bytes:
    """Builds a Heartbeat v1 response."""
    return response(number, int32(throttle_time) + int16(0))


@PASSES
@pytest.mark.parametrize("version", [None, 1, 2], ids=["unknown", "before-2.0", "since-2.0"])
def test_throttling(tshark: Tshark, scratch: Path, passes: tuple[str, ...], version: int | None) -> None:
    """Before 2.0, brokers delay the response that reports the throttle time. Newer ones delay the next request."""
    pcap = Capture()
    connection = open_at_broker(pcap)
    if version is not None:
        connection.request(api_versions_request(9))
        connection.response(api_versions_response(9, keys=[(0, 0, 7), (18, 0, version), (19, 0, 3)]))
    frames = []
    for number, (throttle, delay) in enumerate([(200, 249), (0, 199)]):
        connection.request(request(12, 1, number, string("g") + int32(1) + string("m")))
        pcap.time_ns += delay * 10**6
        frames += connection.response(throttled_response(number, throttle))
    found = breakdowns(tshark, pcap, scratch, passes)[-2:]
    assert (
        found
        == {
            None: [{"unknown": 200, "processing": 50}, {"unknown": 199, "processing": 1}],
            1: [{"throttled": 200, "throttled_frame": frames[0], "processing": 50}, {"processing": 200}],
            2: [{"processing": 250}, {"throttled": 199, "throttled_frame": frames[0], "processing": 1}],
        }[version]
    )
    suffix = {None: "", 1: ", and delayed this response", 2: ", starting with this response"}[version]
    notes = [(e.frame, e.severity, e.message) for e in dissect(tshark, pcap, scratch, passes).kafka_experts]
    assert notes == [(frames[0], "note", f"The broker throttles this client for 200 ms{suffix}")]


@PASSES
@pytest.mark.parametrize("is_queued", [True, False])
@pytest.mark.parametrize(
    ("body", "component"),
    [
        (b"\0" + int32(9000) + int16(0) + int32(123456789) + b"\1\0", "throttled"),
        (int32(9000) + int16(0) + int32(123456789) + array([]), "unknown"),
    ],
    ids=["flexible", "old"],
)
def test_throttling_by_unmatched_response(
    tshark: Tshark, scratch: Path, passes: tuple[str, ...], is_queued: bool, body: bytes, component: str
) -> None:
    pcap = Capture()
    connection = Connection(pcap)
    steps = [(CLIENT, heartbeat_request(8)), (SERVER, response(7, body))]
    for side, message in steps if is_queued else reversed(steps):
        connection.send(side, message)
    connection.flags(SERVER, ACK)
    pcap.time_ns += 9000 * 10**6
    connection.flags(SERVER, ACK)
    assert table(pcap.write(scratch / "unanswered.pcap"), "findings", check_stderr=False) == []
    connection.response(heartbeat_response(8))
    (found,) = breakdowns(tshark, pcap, scratch, passes)
    assert found[component] == pytest.approx(9000, abs=2) and found.get("processing", 0) <= 5
    assert table(scratch / "times.pcap", "findings", check_stderr=False) == []


@PASSES
def test_waiting_for_data(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """A Fetch counts as waiting if it returns too little data or the previous one reached the end of the log."""
    pcap = Capture()
    connection = open_at_broker(pcap)
    offset = 0
    # Each tuple is (response delay in ms, records returned, records remaining in the log).
    for number, (delay, count, remaining) in enumerate(
        [(300, 5, 0), (300, 5, 5), (300, 5, 0), (700, 1, 0), (300, 0, 0)]
    ):
        connection.request(fetch_request(number, 0, -1, [("a", [0])]))
        pcap.time_ns += (delay - 1) * 10**6
        records = sample_batch(offset, count) if count else None
        offset += count
        connection.response(fetch_response(number, 0, [("a", [(0, offset + remaining, records)])]))
    found = breakdowns(tshark, pcap, scratch, passes)
    assert found == [
        {"unknown": 300},
        {"waiting": 300},
        {"processing": 300},
        {"waiting": 500, "processing": 200},
        {"waiting": 300},
    ]


@PASSES
@pytest.mark.parametrize("session", [0, 7], ids=["no-session", "session"])
def test_waiting_for_data_with_new_partitions(
    tshark: Tshark, scratch: Path, passes: tuple[str, ...], session: int
) -> None:
    """When a partition is fetched for the first time, it is unknown whether it already had data."""
    pcap = Capture()
    connection = open_at_broker(pcap)
    # Each tuple is (topics requested, topics that return a record).
    exchanges = [(["a"], []), (["a", "b"], ["a"]), (["b", "c"], ["c"]), (["d"], ["d"]), (["d"], ["d"])]
    previous: list[str] = []
    for number, (requested, with_records) in enumerate(exchanges):
        listed = [(name, [0]) for name in requested if not session or name not in previous]
        forgotten = [(name, [0]) for name in previous if session and name not in requested]
        connection.request(
            fetch_request(number, session if number else 0, number if session else -1, listed, forgotten)
        )
        pcap.time_ns += 299 * 10**6
        rows = [
            (name, [(0, number, sample_batch(number - 1, 1) if name in with_records else None)])
            for name in with_records or requested
        ]
        connection.response(fetch_response(number, session, rows))
        previous = requested
    found = breakdowns(tshark, pcap, scratch, passes)
    assert found == [{"waiting": 300}, {"waiting": 300}, {"unknown": 300}, {"unknown": 300}, {"waiting": 300}]


def join_group(number: int) -> bytes:
    """Builds a JoinGroup v0 request."""
    body = string("g") + int32(30000) + string("") + string("consumer") + array([string("range") + int32(0)])
    return request(11, 0, number, body)


@PASSES
def test_waiting_for_other_members(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    connection = open_at_broker(pcap)
    joined = int32(1) + string("range") + string("m") + string("m") + array([])
    sync = string("g") + int32(1) + string("m")
    exchanges = [
        (join_group(1), int16(0) + joined),
        (join_group(2), int16(14) + joined),
        (request(14, 0, 3, sync + array([])), int16(0) + int32(0)),
        (request(14, 0, 4, sync + array([string("m") + int32(0)])), int16(0) + int32(0)),
    ]
    for number, (message, response_body) in enumerate(exchanges, 1):
        connection.request(message)
        pcap.time_ns += 2999 * 10**6
        connection.response(response(number, response_body))
    found = breakdowns(tshark, pcap, scratch, passes)
    assert found == [{"waiting": 3000}, {"processing": 3000}, {"waiting": 3000}, {"processing": 3000}]


@PASSES
def test_unattributable_time(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """Time is unattributed if the previous response is missing or the previous request expects none."""
    pcap = Capture()
    connection = open_at_broker(pcap)
    connection.request(heartbeat_request(1))
    connection.request(heartbeat_request(2))
    connection.response(heartbeat_response(2))
    connection.request(produce_request(3, sample_batch(0, 1), acks=0) + heartbeat_request(4))
    connection.response(heartbeat_response(4))
    connection.request(produce_request(5, sample_batch(0, 1)))
    connection.response(produce_response(5))
    assert breakdowns(tshark, pcap, scratch, passes) == [{"unknown": 1}, {"unknown": 1}, {"processing": 1}]


@PASSES
def test_after_uncaptured_requests(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """An uncaptured request may have caused queueing or throttling, so time is unattributed until the next response."""
    pcap = Capture()
    request_first = Connection(pcap)
    response_first = Connection(pcap, client_port=50001)
    for number in (1, 2):
        request_first.request(heartbeat_request(number))
        request_first.response(heartbeat_response(number))
    # Drop a request and its response.
    request_first.skip(CLIENT, len(heartbeat_request(3)))
    request_first.skip(SERVER, len(heartbeat_response(3)))
    for number in (4, 5):
        request_first.request(heartbeat_request(number))
        request_first.response(heartbeat_response(number))
    response_first.response(heartbeat_response(6))
    response_first.request(heartbeat_request(7))
    response_first.response(heartbeat_response(7))
    processing, unknown = {"processing": 1}, {"unknown": 1}
    assert breakdowns(tshark, pcap, scratch, passes) == [unknown, processing, unknown, processing, processing]


# Delays injected while recording the captures: response frame -> expected components in milliseconds.
INJECTED_DELAYS: dict[str, dict[int, Breakdown]] = {
    "raw-4.4-slow-responses": {
        50: {"waiting": 400},  # Fetch at the end of the log
        51: {"queued": 350},  # request sent 50 ms after the long poll
        60: {"waiting": 250},  # data arrived after 250 ms
        80: {"waiting": 400},  # less than min_bytes arrived
        97: {"waiting": 300},
        109: {"queued": 370},  # last of eight requests pipelined with a Fetch
        131: {"arrival": 300},  # 1000 bytes sent every 100 ms
        187: {"transfer": 800},  # the client started reading late
        210: {"throttled": 733},  # throttle time from the previous response
        213: {"throttled": 141},
        216: {"throttled": 140},
        242: {"waiting": 400},  # follower paused
    },
    "java-4.4-slow-responses": {
        104: {"waiting": 600},  # follower paused
        119: {"queued": 580},  # request sent 20 ms after the stalled Produce
        220: {"waiting": 800},  # Fetch at the end of the log
        221: {"queued": 700},  # request sent 100 ms after the long poll
        236: {"waiting": 300},  # data arrived after 300 ms
        301: {"waiting": 700},  # less than min_bytes arrived
        387: {"arrival": 480},  # 30,000 bytes at 500 kbit/s
        419: {"arrival": 480},
        463: {"throttled": 310},  # throttle time from the previous response
        465: {"throttled": 313},
        542: {"transfer": 900},  # the consumer was busy and did not read
        577: {"transfer": 900},
    },
    "broker-1.1-throttled": {
        49: {"throttled": 59},  # throttle time from the same response
        52: {"throttled": 390},
        55: {"throttled": 408},
        88: {"throttled": 845},
    },
}

REASONS = {
    "raw-4.4-slow-responses": {187: "796 ms transfer (client zero window)", 210: "724 ms throttled since frame 201"},
    "java-4.4-slow-responses": {
        104: "618 ms waiting for follower 3 (frame 102)",
        119: "608 ms queued: waiting for follower 3 (frame 102)",
        221: "699 ms queued behind Fetch (frame 216)",
        542: "900 ms transfer (client zero window)",
        577: "893 ms transfer (client zero window)",
    },
    "broker-1.1-throttled": {88: "845 ms throttled"},
}


@PASSES
@pytest.mark.parametrize("name", INJECTED_DELAYS)
def test_injected_delays(tshark: Tshark, name: str, passes: tuple[str, ...]) -> None:
    """Each component must be accurate to 10% of the response time or 2 ms, whichever is larger."""
    names = [f"kafka.time.{component}" for component in [*COMPONENTS, "arrival"]]
    options = [*passes, "-Y", "kafka.time"]
    rows = tshark.fields(capture(name).path, ["frame.number", "kafka.time", *names, "_ws.col.Info"], options)
    by_frame = {int(row["frame.number"][0]): row for row in rows}
    for frame, delays in INJECTED_DELAYS[name].items():
        total = milliseconds(by_frame[frame]["kafka.time"][0])
        found = {component: milliseconds(by_frame[frame][f"kafka.time.{component}"][0]) for component in delays}
        expected = {
            component: pytest.approx(time, abs=max(2, total / 10, time / 10)) for component, time in delays.items()
        }
        assert found == expected, frame
    for frame, reason in REASONS[name].items():
        assert by_frame[frame]["_ws.col.Info"][0].endswith(f", {reason}")


@PASSES
def test_slow_follower(tshark: Tshark, passes: tuple[str, ...]) -> None:
    """The slowest follower is the last one to fetch before the response to a Produce request with acks=all."""
    path = capture("raw-4.4-slow-responses").path
    names = ["kafka.time.follower", "kafka.time.follower_frame"]
    options = [*passes, "-o", "kafka.slow_response:400", "-Y", "kafka.time.follower"]
    rows = tshark.fields(path, ["frame.number", *names, "_ws.col.Info"], options)
    assert [[row[name][0] for name in ["frame.number", *names]] for row in rows][-1:] == [["242", "2", "241"]]
    assert rows[-1]["_ws.col.Info"][0].endswith(", 412 ms waiting for follower 2 (frame 241)")


@PASSES
def test_followers_in_cluster(tshark: Tshark, passes: tuple[str, ...]) -> None:
    """Every Produce response reports a last follower, even after one of the three brokers has left.

    The only exception is a request that was sent to the wrong broker.
    """
    sample = capture("cluster-4.4-leader-change")
    names = ["frame.number", "kafka.error", "kafka.time.follower", "kafka.time.processing"]
    options = [*sample.options, *passes, "-Y", "kafka.response_key == Produce && kafka.time"]
    rows = tshark.fields(sample.path, names, options)
    without_follower = [row["frame.number"][0] for row in rows if not row["kafka.time.follower"]]
    assert (len(rows), without_follower) == (215, ["788"])
    processing = sorted(Decimal(row["kafka.time.processing"][0]) for row in rows if row["kafka.time.follower"])
    assert milliseconds(str(processing[len(processing) // 2])) == 2


def test_components_in_io_graphs(tshark: Tshark) -> None:
    path = capture("raw-4.4-slow-responses").path
    graphs = ",".join(
        f"MAX(kafka.time.{component})kafka.time.{component}" for component in ("queued", "waiting", "transfer")
    )
    table = tshark.read(path, ["-q", "-z", f"io,stat,0,{graphs}"]).text
    found = next(line for line in table.splitlines() if "<>" in line).split("|")[2:5]
    assert [milliseconds(cell.strip()) for cell in found] == [373, 500, 797]


@pytest.mark.sweep
def test_components_add_up_in_all_captures(tshark: Tshark, scratch: Path) -> None:
    """The components are positive, add up to kafka.time, and are identical in one-pass and two-pass mode."""
    merged = merge_captures(scratch / "all.pcap", captures())
    names = ["frame.number", "kafka.time", *(f"kafka.time.{component}" for component in COMPONENTS)]
    selection = ["-Y", "kafka.time && !kafka.copy"]  # Two samples have the same packets.
    passes = [tshark.fields(merged.path, names, [*merged.options, *mode, *selection]) for mode in ([], ["-2"])]
    assert passes[0] == passes[1]
    assert len(passes[0]) > 5000
    mismatches = []
    for row in passes[0]:
        total, *components = ([Decimal(value) for value in row[name]] for name in names[1:])
        if sum(map(sum, components)) != sum(total) or any(
            value <= 0 for component in components for value in component
        ):
            mismatches.append((*merged.origin(int(row["frame.number"][0])), row))
    assert not mismatches


@PASSES
def test_in_flight(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    connection = open_at_broker(pcap)
    connection.request(heartbeat_request(1))
    connection.request(heartbeat_request(2) + produce_request(3, b"", acks=0) + heartbeat_request(4))
    connection.response(heartbeat_response(1))
    connection.request(heartbeat_request(5))
    connection.response(heartbeat_response(2) + heartbeat_response(4) + heartbeat_response(5))
    connection.response(heartbeat_response(6))
    dissection = dissect(tshark, pcap, scratch, passes)
    found = [pdu.number("kafka.in_flight") for pdu in dissection.pdus]
    assert found == [1, 2, 2, 3, 2, 3, 2, 1, 0, None]


@PASSES
def test_in_flight_with_multi_segment_requests(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """A request registered from its first segment is counted once, or not at all if it expects no response."""
    pcap = Capture()
    connection = open_at_broker(pcap)
    connection.request(produce_request(1, sample_batch(0, 50), acks=1), 100)
    connection.request(produce_request(2, sample_batch(0, 50), acks=0), 13)
    connection.request(heartbeat_request(3), 9)
    dissection = dissect(tshark, pcap, scratch, passes)
    assert [pdu.number("kafka.in_flight") for pdu in dissection.pdus] == [1, 1, 2]


@PASSES
def test_in_flight_with_lost_response(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """Brokers respond in order, so a response also retires all earlier requests."""
    pcap = Capture()
    connection = open_at_broker(pcap)
    for number in (1, 2, 3):
        connection.request(heartbeat_request(number))
    connection.response(heartbeat_response(2))
    connection.request(heartbeat_request(4))
    connection.response(heartbeat_response(4))
    connection.request(heartbeat_request(5))
    dissection = dissect(tshark, pcap, scratch, passes)
    assert [pdu.number("kafka.in_flight") for pdu in dissection.pdus] == [1, 2, 3, 1, 2, 0, 1]


def test_in_flight_in_io_graphs(tshark: Tshark) -> None:
    path = capture("raw-4.4-pipelined").path
    output = tshark.read(path, ["-Y", "kafka.in_flight", "-T", "fields", "-e", "kafka.in_flight"]).text
    peak = max(int(number) for number in output.replace(",", "\n").split())
    graph = tshark.read(path, ["-q", "-z", "io,stat,0,MAX(kafka.in_flight)kafka.in_flight"]).text
    assert peak > 1
    assert next(line for line in graph.splitlines() if "<>" in line).split("|")[2].strip() == str(peak)


@pytest.mark.parametrize(
    ("abandoned", "completed", "has_update"),
    [(0, 0, False), (0, 20, True), (20, 20, True)],
    ids=["window update lost", "concurrent responses", "after abandoned responses"],
)
def test_zero_window(tshark: Tshark, scratch: Path, abandoned: int, completed: int, has_update: bool) -> None:
    """The plugin watches at most 16 responses at once. Those that have completed or are older must not evict one."""
    pcap = Capture()
    ports = iter(range(50000, 51000))
    message = heartbeat_response(1)

    def start_response() -> Connection:
        connection = Connection(pcap, client_port=next(ports)).open()
        connection.request(heartbeat_request(1))
        connection.advertise_window(CLIENT, 1)
        connection.response(message[:-2])
        return connection

    for _ in range(abandoned):
        start_response()
    stalled = start_response()
    stalled.advertise_window(CLIENT, 0)
    start = pcap.time_ns
    for _ in range(completed):
        start_response().response(message[-2:])
    pcap.time_ns = start + 899 * 10**6  # the next frame adds 1 ms
    if has_update:
        stalled.advertise_window(CLIENT, 65535)
    stalled.response(message[-2:])
    rows = tshark.fields(pcap.write(scratch / "window.pcap"), ["kafka.time.zero_window"])
    assert [milliseconds(time) for time in rows[-1]["kafka.time.zero_window"]] == [900]


def test_delaying_is_not_mistaken_for_muting(tshark: Tshark, scratch: Path) -> None:
    """Without ApiVersions, consecutive throttled responses do not show how this old broker throttles."""
    late = scratch / "late.pcapng"
    tshark.read(capture("broker-1.1-throttled").path, ["-Y", "frame.number in {43..55}", "-w", late])
    rows = tshark.fields(late, ["kafka.time.throttled"], ["-Y", "kafka.throttle_time > 0"])
    assert [row["kafka.time.throttled"] for row in rows] == [[], [], []]
