# SPDX-License-Identifier: GPL-2.0-or-later
"""Why a request has no response: the connection was closed, another protocol replied, or the capture ended."""

import re
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.common.dissection import Dissection, dissect
from tests.common.expert_names import OTHER_PROTOCOL
from tests.common.messages import (
    api_versions_request,
    api_versions_response,
    heartbeat_request,
    heartbeat_response,
    int32,
    metadata_response,
    request,
)
from tests.common.pcap_writer import ACK, CLIENT, FIN, RST, SERVER, Capture, Connection
from tests.common.pdus import DissectedPdu
from tests.common.tls import encrypt_conversation
from tests.common.tshark import Tshark

TLS_ALERT = bytes.fromhex("15030300020246")
Ending = Callable[[Connection], None]


def closed_by_broker(connection: Connection) -> None:
    """The broker closes the connection, and the client follows five seconds later."""
    connection.flags(SERVER, FIN | ACK)
    connection.flags(CLIENT, ACK)
    connection.capture.time_ns += 5 * 10**9
    connection.flags(CLIENT, FIN | ACK)


def closed_by_client(connection: Connection) -> None:
    """The client closes its socket, so the broker's FIN triggers a reset."""
    connection.flags(CLIENT, FIN | ACK)
    connection.flags(SERVER, FIN | ACK)
    connection.flags(CLIENT, RST)


def client_timeout(connection: Connection) -> None:
    connection.capture.time_ns += 5 * 10**9
    closed_by_client(connection)


def reset_with_data_in_flight(connection: Connection) -> None:
    connection.flags(SERVER, RST)
    connection.request(heartbeat_request(3))


def response_lost(connection: Connection) -> None:
    """The response is missing from the capture, but the broker responds to the next request."""
    connection.skip(SERVER, 10)
    connection.request(heartbeat_request(3))
    connection.response(heartbeat_response(3))


BROKER_CLOSED, CLIENT_CLOSED = "kafka.no_response.closed_by_broker", "kafka.no_response.closed_by_client"
NOT_CAPTURED, FOREIGN = "kafka.no_response.not_captured", "kafka.no_response.other_protocol"
NOT_YET = "kafka.no_response_yet.expert"

# Each value is (what follows the request with correlation ID 2, expected expert info, part of its message, number of
# frames from the request to the end of the connection).
ENDINGS: dict[str, tuple[Ending, str, str, int | None]] = {
    "closed-by-broker": (closed_by_broker, BROKER_CLOSED, "The broker closed the connection after 1.000 ms", 1),
    "closed-by-client": (closed_by_client, CLIENT_CLOSED, "The client closed the connection after 1.000 ms", 1),
    "client-timeout": (client_timeout, CLIENT_CLOSED, "The client closed the connection after 5001.000 ms", 1),
    "reset-by-broker": (
        lambda c: c.flags(SERVER, RST),
        BROKER_CLOSED,
        "The broker reset the connection after 1.000 ms",
        1,
    ),
    "reset-by-client": (lambda c: c.flags(CLIENT, RST | ACK), CLIENT_CLOSED, "The client reset the connection", 1),
    "data-after-reset": (reset_with_data_in_flight, BROKER_CLOSED, "The broker reset the connection after 1.000", 1),
    "response-lost": (response_lost, NOT_CAPTURED, "show that it was sent", None),
    "tls-alert": (lambda c: c.response(TLS_ALERT), FOREIGN, "TLS", None),
    "http": (lambda c: c.response(b"HTTP/1.1 400 Bad Request\r\n\r\n"), FOREIGN, "HTTP", None),
    "text": (lambda c: c.response(b"220 mail.example ESMTP\r\n"), FOREIGN, "text", None),
    "nothing": (lambda c: None, NOT_YET, "No response by the end of the capture", None),
}


@pytest.fixture(scope="module")
def endings(tshark: Tshark, tmp_path_factory: pytest.TempPathFactory) -> dict[str, tuple[Dissection, int]]:
    """Maps each ending to the two-pass dissection and the frame of its unanswered request."""
    capture, frames = Capture(), {}
    for port, (name, (end, _, _, _)) in enumerate(ENDINGS.items(), 50000):
        connection = Connection(capture, client_port=port).open()
        connection.request(heartbeat_request(1))
        if name not in ("tls-alert", "http", "text"):
            connection.response(heartbeat_response(1))
        (frames[name],) = connection.request(heartbeat_request(2))
        end(connection)
    dissection = dissect(tshark, capture, tmp_path_factory.mktemp("endings"), ["-2"])
    return {name: (dissection, frame) for name, frame in frames.items()}


def pdu_in_frame(dissection: Dissection, frame: int) -> DissectedPdu:
    (pdu,) = [pdu for pdu in dissection.pdus if pdu.frame == frame]
    return pdu


@pytest.mark.parametrize("name", ENDINGS)
def test_expert_info_reports_reason(endings: dict[str, tuple[Dissection, int]], name: str) -> None:
    dissection, frame = endings[name]
    _, expert, text, end = ENDINGS[name]
    pdu = pdu_in_frame(dissection, frame)
    (found,) = [e for e in dissection.kafka_experts if e.frame == frame]
    assert (found.name, text in found.message) == (expert, True), found.message
    assert pdu.number("kafka.connection_end.frame") == (None if end is None else frame + end)
    is_open = name == "nothing"
    assert (pdu.value("kafka.no_response") is None, pdu.value("kafka.no_response_yet") is None) == (
        is_open,
        not is_open,
    )


def test_info_column_reports_reason(tshark: Tshark, endings: dict[str, tuple[Dissection, int]]) -> None:
    lines = {frame: info for frame, _, info in tshark.columns(endings["http"][0].path, ["-2"])}
    suffixes = {name: lines[endings[name][1]].split("member member")[1] for name in ENDINGS}
    assert suffixes["closed-by-broker"] == ", connection closed by the broker"
    assert suffixes["reset-by-broker"] == ", connection reset by the broker"
    assert suffixes["http"] == ", answered by HTTP"
    assert suffixes["client-timeout"] == ", connection closed by the client after 5.0 s"
    assert [suffixes[name] for name in ("closed-by-client", "response-lost", "nothing")] == ["", "", ""]
    response_frame = endings["tls-alert"][1] + 1
    assert lines[response_frame] == "Not Kafka: looks like a TLS alert (this port uses TLS)"


def test_table_reports_reason(tshark: Tshark, endings: dict[str, tuple[Dissection, int]]) -> None:
    """The table is printed at the end of the capture, so one pass is enough."""
    text = tshark.read(endings["http"][0].path, ["-q", "-z", "kafka,unanswered"], check_stderr=False).text
    reasons = {int(row.split()[0]): re.split(" {2,}", row.strip())[-1] for row in text.splitlines()[1:]}
    assert {name: reasons[frame] for name, (_, frame) in endings.items()} == {
        "closed-by-broker": "closed by the broker",
        "closed-by-client": "closed by the client",
        "client-timeout": "closed by the client",
        "reset-by-broker": "reset by the broker",
        "reset-by-client": "reset by the client",
        "data-after-reset": "reset by the broker",
        "response-lost": "response not captured",
        "tls-alert": "answered by a TLS alert (this port uses TLS)",
        "http": "answered by HTTP",
        "text": "answered by text",
        "nothing": "-",
    }


def test_no_reason_in_first_pass(tshark: Tshark, endings: dict[str, tuple[Dissection, int]]) -> None:
    """In the first pass a response may still arrive, so only replies in another protocol are flagged."""
    path = endings["http"][0].path
    assert (
        tshark.columns(path, ["-Y", "kafka.no_response || kafka.no_response_yet || kafka.connection_end.frame"]) == []
    )
    flagged = tshark.columns(path, ["-Y", OTHER_PROTOCOL])
    assert [frame for frame, _, _ in flagged] == [endings[name][1] + 1 for name in ("tls-alert", "http", "text")]


def test_closed_without_authentication(tshark: Tshark, scratch: Path) -> None:
    """A SASL listener serves ApiVersions and closes on the next request, while another one is already in transit."""
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(api_versions_request(1))
    connection.response(api_versions_response(1))
    (first,) = connection.request(heartbeat_request(2))
    closed = connection.flags(SERVER, FIN | ACK)
    (second,) = connection.request(heartbeat_request(3))
    dissection = dissect(tshark, capture, scratch, ["-2"])
    messages = {e.frame: e.message for e in dissection.kafka_experts if e.name == BROKER_CLOSED}
    assert "SASL" in messages[first]
    assert f"The broker had closed the connection in frame {closed}" in messages[second]
    assert "SASL" not in messages[second]
    assert pdu_in_frame(dissection, second).value("kafka.connection_end.time") is None


def test_only_one_direction(tshark: Tshark, scratch: Path) -> None:
    capture = Capture()
    connection = Connection(capture)
    frames = [connection.request(heartbeat_request(number))[0] for number in (1, 2)]
    dissection = dissect(tshark, capture, scratch, ["-2"])
    found = [(e.frame, e.name, "no packets from the broker" in e.message) for e in dissection.kafka_experts]
    assert found == [(frame, NOT_YET, True) for frame in frames]


def test_inside_tls(tshark: Tshark, scratch: Path) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    keys = scratch / "keys.log"
    conversation = [(True, heartbeat_request(1)), (False, heartbeat_response(1)), (True, heartbeat_request(2))]
    for is_client, payload in encrypt_conversation(conversation, keys):
        connection.send(CLIENT if is_client else SERVER, payload)
    connection.flags(SERVER, FIN | ACK)
    options = ["-2", "-d", "tls.port==9092,kafka", "-o", f"tls.keylog_file:{keys}"]
    dissection = dissect(tshark, capture, scratch, options)
    assert [e.message for e in dissection.kafka_experts if e.name == BROKER_CLOSED] == [
        "The broker closed the connection after 1.000 ms, without a response"
    ]


def test_text_from_a_port_scanner(tshark: Tshark, scratch: Path) -> None:
    """No dissector accepts the payload, so the Protocol column remains TCP."""
    capture = Capture()
    connection = Connection(capture).open()
    (probe,) = connection.request(b"HELP\r\n")
    for passes in ((), ("-2",)):
        columns = tshark.columns(capture.write(scratch / "test.pcap"), [*passes, "-Y", f"frame.number == {probe}"])
        assert [(protocol, info.count("[Not Kafka: looks like text]")) for _, protocol, info in columns] == [("TCP", 1)]


@pytest.mark.parametrize("continues", [False, True], ids=["capture-ends", "rest-lost"])
def test_partial_response(tshark: Tshark, scratch: Path, continues: bool) -> None:
    """The request shows the declared length and arrival time of a partially captured response."""
    capture = Capture()
    connection = Connection(capture).open()
    response = metadata_response(2, [f"topic-{number}" for number in range(300)])
    (request_frame,) = connection.request(request(3, 1, 2, int32(-1)))
    response_frames = connection.send(SERVER, response[:1000])
    if continues:
        connection.skip(SERVER, len(response) - 1000)
        for number in range(3, 9):
            connection.request(heartbeat_request(number))
            connection.response(heartbeat_response(number))
    dissection = dissect(tshark, capture, scratch, ["-2"])
    pdu = pdu_in_frame(dissection, request_frame)
    assert pdu.number("kafka.response_frame") == response_frames[0]
    assert pdu.number("kafka.partial_response.length") == len(response) - 4
    assert float(pdu.value("kafka.partial_response.time") or 0) == 0.001
    assert [e.name for e in dissection.kafka_experts if e.frame == request_frame] == ["kafka.partial_response"]


def test_segmented_response_is_not_partial(tshark: Tshark, scratch: Path) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    response = metadata_response(2, [f"topic-{number}" for number in range(300)])
    connection.request(request(3, 1, 2, int32(-1)))
    for start in range(0, len(response), 1448):
        connection.send(SERVER, response[start : start + 1448])
    path = dissect(tshark, capture, scratch, ["-2"]).path
    assert tshark.columns(path, ["-2", "-Y", "kafka.partial_response.length"]) == []


def test_binary_probes(tshark: Tshark, scratch: Path) -> None:
    """The first bytes of a connection cannot be the continuation of an earlier message."""
    capture = Capture()
    for port, probe in enumerate((bytes.fromhex("0300000b06e00000000000"), bytes.fromhex("0000000804d2162f")), 50000):
        Connection(capture, client_port=port).open().send(CLIENT, probe)
    for passes in ((), ("-2",)):
        dissection = dissect(tshark, capture, scratch, passes)
        assert {e.name for e in dissection.kafka_experts} == {OTHER_PROTOCOL}
        assert all(
            e.message.startswith("Not Kafka: the connection does not start with a request")
            for e in dissection.kafka_experts
        )
