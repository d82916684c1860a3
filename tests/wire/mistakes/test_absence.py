# SPDX-License-Identifier: GPL-2.0-or-later
"""If the capture has lost nothing, what is absent was never sent. No output then blames the capture."""

import re
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.dissection import Dissection, dissect
from tests.common.marks import PASSES
from tests.common.messages import (
    array,
    framed,
    heartbeat_request,
    heartbeat_response,
    int16,
    int32,
    metadata_request,
    metadata_response,
    produce_request,
    produce_response,
    request,
    response,
    string,
)
from tests.common.pcap_writer import ACK, CLIENT, FIN, SERVER, Capture, Connection
from tests.common.records import Batch, Record
from tests.common.tables import table, text_of
from tests.common.tls import encrypt_conversation
from tests.common.tshark import Tshark
from tests.wire.mistakes.traffic import OPENING, SECOND, Talk, faults, findings, retried

BLAMES_CAPTURE = re.compile(r"(not|been|responses) captured|in the capture|capture has no|gaps: \w|buffer|max\.bytes")

# capture → the kind of its only finding, and a part of its text
CASES = {
    "response-skipped": ("protocol-violation", "The broker did not answer an earlier Produce request."),
    "response-stops": ("request-stalled", "5345 bytes were announced and 1444 sent. The rest was never sent."),
    "length-and-tag": ("request-stalled", "22 bytes were announced and 18 sent."),
    "length-zero": ("protocol-violation", "The length is 0, which is too short for a header."),
    "token-wrapped-after-v0": ("protocol-violation", "After SaslHandshake v0, the token must be sent without"),
    "close-on-new-apiversions": ("connection-failing", "Every connection ended at its first request, ApiVersions v5."),
    "linked-lz4-blocks-once": ("protocol-violation", "lz4 blocks must be independent"),
}

LARGE_REQUEST = produce_request(1, bytes(Batch([Record(value=b"v" * 9000)])), topic="orders")
LARGE_RESPONSE = metadata_response(1, [f"orders-{number}" for number in range(500)])


def all_text(tshark: Tshark, path: Path, options: tuple[str, ...] = ()) -> str:
    arguments = ["-2", *options, "-O", "kafka", "-P", "-z", "kafka,findings", "-z", "kafka,unanswered"]
    result = tshark.read(path, arguments, check_stderr=False)
    return " ".join((result.text + result.stderr).split())


@PASSES
@pytest.mark.parametrize("name", CASES)
def test_finding(name: str, passes: tuple[str, ...]) -> None:
    kind, text = CASES[name]
    (finding,) = [row for row in findings(case(f"peers/{name}"), passes) if row["rank"] == 1]
    assert finding["kind"] == kind
    assert text in text_of(finding)
    assert not re.search("overloaded|firewall", text_of(finding))


@pytest.mark.parametrize("name", CASES)
def test_capture_is_not_blamed(tshark: Tshark, name: str) -> None:
    assert not BLAMES_CAPTURE.search(all_text(tshark, case(f"peers/{name}")))


@pytest.mark.parametrize("name", ["response-stops", "length-and-tag"])
def test_two_possible_causes(tshark: Tshark, name: str) -> None:
    (finding,) = findings(case(f"peers/{name}"))
    stalled, length = finding["possible_causes"]
    assert finding["cause"] is None
    assert "stalled" in stalled and "length prefix is wrong" in length
    assert "the broker stalled, or the length is wrong" in all_text(tshark, case(f"peers/{name}"))


def test_unknown_version_is_a_possible_cause() -> None:
    (finding,) = findings(case("peers/close-on-new-apiversions"))
    assert "does not accept that request or its version" in text_of(finding)


def test_skipped_request_is_marked(tshark: Tshark) -> None:
    path = case("peers/response-skipped")
    experts = Dissection(tshark, path, ["-2"]).experts
    assert [expert.frame for expert in experts if expert.name == "kafka.no_response.passed_over"] == [33]
    (row,) = table(path, "unanswered")
    assert (row["frame"], row["reason"]) == (33, "a later request was answered")


def timed_out(talk: Talk, is_answered: bool = True) -> Capture:
    """The client closes the connection after 30 s. Only the broker's reply shows that it has sent nothing more."""
    connection = Connection(Capture()).open()
    for side, payload in talk:
        connection.send(side, payload)
        connection.flags(SERVER if side == CLIENT else CLIENT, ACK)
    connection.capture.time_ns += 30 * SECOND
    connection.flags(CLIENT, FIN | ACK)
    if is_answered:
        connection.flags(SERVER, FIN | ACK)
    return connection.capture


@pytest.mark.parametrize("opening", [[], OPENING], ids=["first", "later"])
def test_request_that_stops_early(tshark: Tshark, scratch: Path, opening: Talk) -> None:
    path = timed_out([*opening, (CLIENT, LARGE_REQUEST[:2004])]).write(scratch / "request.pcap")
    (finding,) = findings(path)
    assert (finding["kind"], finding["title"]) == ("request-stalled", "1 request from client stopped early")
    assert f"{len(LARGE_REQUEST) - 4} bytes were announced and 2000 sent" in finding["observed"]
    assert not BLAMES_CAPTURE.search(all_text(tshark, path))


def test_network_may_have_lost_the_rest(scratch: Path) -> None:
    talk = [*OPENING, (CLIENT, metadata_request(1, ["orders"])), (SERVER, LARGE_RESPONSE[:2004])]
    (finding,) = findings(timed_out(talk, is_answered=False).write(scratch / "silent.pcap"))
    assert "and 2000 received" in finding["observed"] and "never sent" not in finding["observed"]
    assert "The network lost the rest" in text_of(finding)


def test_response_that_stops_early_over_tls(tshark: Tshark, scratch: Path) -> None:
    talk = [*OPENING, (CLIENT, metadata_request(1, ["orders"])), (SERVER, LARGE_RESPONSE[:2004])]
    records = encrypt_conversation([(side == CLIENT, data) for side, data in talk], scratch / "keys")
    path = timed_out([(CLIENT if is_client else SERVER, data) for is_client, data in records]).write(
        scratch / "tls.pcap"
    )
    options = ("-o", f"tls.keylog_file:{scratch / 'keys'}")
    (finding,) = findings(path, options)
    assert f"only a part of the {len(LARGE_RESPONSE) - 4} announced bytes was sent" in finding["observed"]
    assert not BLAMES_CAPTURE.search(all_text(tshark, path, options))


def test_rest_that_the_capture_dropped(tshark: Tshark, scratch: Path) -> None:
    connection = Connection(Capture()).open()
    connection.request(metadata_request(1, ["orders"]))
    connection.response(LARGE_RESPONSE[:2004])
    connection.skip(SERVER, len(LARGE_RESPONSE) - 2004)
    connection.capture.time_ns += 30 * SECOND
    connection.close()
    path = connection.capture.write(scratch / "dropped.pcap")
    assert findings(path) == []
    assert "the rest was not captured" in all_text(tshark, path)


@pytest.mark.parametrize("opening", [[], OPENING], ids=["first", "later"])
@pytest.mark.parametrize("length", range(4))
def test_response_too_short_for_its_header(tshark: Tshark, scratch: Path, opening: Talk, length: int) -> None:
    talk = [*opening, (CLIENT, heartbeat_request(1)), (SERVER, framed(bytes(length)))]
    path = retried(talk, CLIENT).write(scratch / "short.pcap")
    assert [row["kind"] for row in findings(path)] == ["protocol-violation"]
    assert not BLAMES_CAPTURE.search(all_text(tshark, path))


@pytest.mark.parametrize("garbage", [b"\xff" * 40, b"\0\0\1\0" + b"\xfe" * 40, heartbeat_response(9) * 2])
def test_invalid_bytes_are_no_gap(tshark: Tshark, scratch: Path, garbage: bytes) -> None:
    talk = [*OPENING, (CLIENT, heartbeat_request(1) + heartbeat_request(2)), (SERVER, garbage)]
    path = retried(talk, CLIENT).write(scratch / "garbage.pcap")
    assert faults(path) != []
    assert not BLAMES_CAPTURE.search(all_text(tshark, path))


def test_raw_token_after_handshake_v1(tshark: Tshark, scratch: Path) -> None:
    talk = [(CLIENT, request(17, 1, 1, string("PLAIN"))), (SERVER, response(1, int16(0) + array([string("PLAIN")])))]
    path = retried([*talk, (CLIENT, framed(b"\0alice\0hunter2"))], SERVER).write(scratch / "raw.pcap")
    (finding,) = findings(path)
    assert finding["cause"] == "After SaslHandshake v1, the token must be in a SaslAuthenticate request."
    assert "hunter2" not in all_text(tshark, path)


def test_late_response_is_not_also_skipped(scratch: Path) -> None:
    talk = [(CLIENT, heartbeat_request(1) + heartbeat_request(2)), (SERVER, heartbeat_response(2))]
    (finding,) = findings(retried([*talk, (SERVER, heartbeat_response(1))], CLIENT).write(scratch / "late.pcap"))
    assert "out of order" in finding["observed"]


def test_connections_that_end_at_a_later_request(scratch: Path) -> None:
    talk = [*OPENING, (CLIENT, heartbeat_request(1)), (SERVER, heartbeat_response(1))]
    (finding,) = findings(retried([*talk, (CLIENT, request(16, 1, 2, b""))], SERVER).write(scratch / "closed.pcap"))
    assert "Every connection ended at a request for ListGroups v1." in finding["observed"]


def test_records_that_the_broker_accepts_are_no_violation(scratch: Path) -> None:
    """Kafka 4 rejects a base offset other than 0, but earlier releases do not."""
    talk = [(CLIENT, produce_request(1, bytes(Batch(base_offset=5)))), (SERVER, produce_response(1))]
    assert faults(retried(talk, CLIENT).write(scratch / "accepted.pcap")) == []


@PASSES
def test_time_of_a_response_with_a_wrong_length(tshark: Tshark, passes: tuple[str, ...]) -> None:
    """It arrives after 1.1 ms, but is shown only with the next response, a second later."""
    path = case("peers/wrong-length-time")
    (row,) = tshark.fields(path, ["kafka.time", "_ws.col.Info"], [*passes, "-Y", "frame.number == 18"])
    assert row["kafka.time"][0] == "0.001100000"
    assert "broker processing" not in row["_ws.col.Info"][0]
    assert max(row["latency"] for row in table(path, "messages", passes, check_stderr=False) if row["latency"]) < 0.002


def test_first_request_without_client_id(tshark: Tshark) -> None:
    path = case("peers/first-request-without-client-id")
    (finding,) = findings(path)
    assert "header version 0 instead of 1" in text_of(finding)
    assert [(pdu.frame, pdu.api_key) for pdu in Dissection(tshark, path).pdus] == [(4, 18), (12, 18), (20, 18)]


@pytest.mark.parametrize("sizes", [1448, [4, 1448], 5])
def test_first_request_that_no_reading_explains(tshark: Tshark, scratch: Path, sizes: int | list[int]) -> None:
    connection = Connection(Capture()).open()
    connection.request(framed(int16(3) + int16(9) + int32(1) + b"\xee" * 30), sizes)
    assert [pdu.api_key for pdu in dissect(tshark, connection.capture, scratch).pdus] == [3]


def test_recorded_api_versions_request_is_paired(tshark: Tshark) -> None:
    _, answer = Dissection(tshark, case("peers/apiversions-v1698")).pdus
    assert (answer.number("kafka.request_frame"), answer.number("kafka.error")) == (4, 35)


@pytest.mark.parametrize("version", [-32768, -1, 99, 127, 1698, 32767])
def test_any_version_of_api_versions(tshark: Tshark, scratch: Path, version: int) -> None:
    body = b"\6probe\x021\0"
    talk = [(CLIENT, request(18, version, 7, body, tags=b"\0")), (SERVER, response(7, int16(35) + array([])))]
    dissection = dissect(tshark, retried(talk, CLIENT, attempts=1), scratch)
    assert [pdu.number("kafka.error") for pdu in dissection.pdus[1:]] == [35]
    assert dissection.pdus[1].number("kafka.request_frame") == 4
    assert faults(dissection.path) == []


def test_pipelined_invalid_requests_across_segments(tshark: Tshark, scratch: Path) -> None:
    requests = b"".join(framed(int16(3) + int16(9) + int32(number) + b"\xee" * 30) for number in range(200))
    dissection = dissect(tshark, retried([*OPENING, (CLIENT, requests)], SERVER, 500, attempts=1), scratch)
    assert dissection.correlation_ids[2:] == list(range(200))


@pytest.mark.parametrize("size", [2, 4, 6, 13])
@pytest.mark.parametrize("sender", [CLIENT, SERVER])
def test_message_that_stops_in_its_header(tshark: Tshark, scratch: Path, sender: str, size: int) -> None:
    asked = metadata_request(1, ["orders"])
    talk = [(CLIENT, asked[:size])] if sender == CLIENT else [(CLIENT, asked), (SERVER, LARGE_RESPONSE[:size])]
    path = timed_out(OPENING + talk).write(scratch / "header.pcap")
    (finding,) = findings(path)
    assert finding["title"].startswith("1 request" if sender == CLIENT else "1 response")
    assert not BLAMES_CAPTURE.search(all_text(tshark, path))


def test_zero_window_is_not_a_stalled_sender(scratch: Path) -> None:
    connection = Connection(Capture()).open()
    connection.request(metadata_request(1, ["orders"]))
    connection.response(LARGE_RESPONSE[:2004])
    connection.advertise_window(CLIENT, 0)
    connection.capture.time_ns += 30 * SECOND
    connection.advertise_window(CLIENT, 65535)
    connection.close()
    assert [row["kind"] for row in findings(connection.capture.write(scratch / "window.pcap"))] == ["zero-window"]


def test_empty_response_to_sasl_authenticate(scratch: Path) -> None:
    talk = [(CLIENT, request(17, 1, 1, string("PLAIN"))), (SERVER, response(1, int16(0) + array([string("PLAIN")])))]
    talk += [(CLIENT, request(36, 0, 2, framed(b"\0alice\0hunter2"))), (SERVER, framed(b""))]
    (finding,) = findings(timed_out(talk).write(scratch / "empty.pcap"))
    assert "too short for a header" in finding["observed"]


def test_response_that_has_begun_rules_out_sasl(scratch: Path) -> None:
    talk = [*OPENING, (CLIENT, metadata_request(1, ["orders"])), (SERVER, LARGE_RESPONSE[:20])]
    (finding,) = findings(retried(talk, SERVER).write(scratch / "half.pcap"))
    assert finding["kind"] == "connection-dropped"
    assert "Every connection ended at a request for Metadata" in finding["observed"]


def test_first_request_without_correlation_id(scratch: Path) -> None:
    talk = [(CLIENT, framed(int16(18) + int16(0) + string("client")))]
    assert len(faults(retried(talk, SERVER).write(scratch / "first.pcap"))) == 1


def test_other_protocol_with_a_small_type_is_not_claimed(tshark: Tshark, scratch: Path) -> None:
    path = retried([(CLIENT, framed(int32(1) + b'{"name": "value"}'))], SERVER).write(scratch / "other.pcap")
    assert tshark.read(path, ["-Y", "kafka.api_key"]).text == ""


def test_response_to_another_request_gets_no_reading(scratch: Path) -> None:
    talk = [*OPENING, (CLIENT, heartbeat_request(1) + metadata_request(2, [])), (SERVER, heartbeat_response(2))]
    (finding,) = faults(retried(talk, CLIENT).write(scratch / "next.pcap"))
    assert "would be a valid Heartbeat response" in finding["observed"]
    assert "Sent " not in text_of(finding)
