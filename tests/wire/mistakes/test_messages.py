# SPDX-License-Identifier: GPL-2.0-or-later
"""Each mistake in a length, header or body is blamed on its sender, and named in the finding and the tree."""

from pathlib import Path

import pytest

from tests.common.dissection import dissect
from tests.common.marks import PASSES
from tests.common.messages import (
    array,
    compact,
    compact_array,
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
from tests.common.pcap_writer import ACK, CLIENT, SERVER, Capture, Connection
from tests.common.records import Batch, Record
from tests.common.tls import encrypt_conversation
from tests.common.tshark import Tshark
from tests.wire.mistakes.traffic import OPENING, SECOND, Talk, faults, findings, retried

REQUEST = metadata_request(1, ["orders"])
RESPONSE = metadata_response(1, ["orders"])
LARGE_REQUEST = produce_request(1, bytes(Batch([Record(value=b"v" * 20_000)])), topic="orders")
LARGE_RESPONSE = metadata_response(1, [f"orders-{number}" for number in range(500)])


def with_length(message: bytes, change: int) -> bytes:
    return int32(len(message) - 4 + change) + message[4:]


def little_endian(message: bytes) -> bytes:
    return message[3::-1] + message[4:]


def by_client(message: bytes) -> tuple[str, Talk]:
    return CLIENT, [(CLIENT, message)]


def by_broker(message: bytes, answered: bytes = REQUEST) -> tuple[str, Talk]:
    return SERVER, [(CLIENT, answered), (SERVER, message)]


def flexible_metadata(topics: bytes, end: bytes = b"\1\0\0\0") -> tuple[str, Talk]:
    """Builds Metadata v9. `end` has the three flags and the final tag section."""
    return by_client(request(3, 9, 1, topics + end, tags=b"\0"))


def sasl_handshake(mechanism: bytes) -> tuple[str, Talk]:
    return by_client(request(17, 1, 1, mechanism))


TOPIC = compact("orders") + b"\0"
JOIN = string("group") + int32(6000) + string("") + string("consumer")

# name → the sender and its traffic, and a part of the explanation
MISTAKES = {
    "request length little-endian": (by_client(little_endian(REQUEST)), "other byte order"),
    "response length little-endian": (by_broker(little_endian(RESPONSE)), "other byte order"),
    "request length with itself": (by_client(with_length(REQUEST, 4)), "counts its own 4 bytes"),
    "response length with itself": (by_broker(with_length(RESPONSE, 4)), "counts its own 4 bytes"),
    "large request length with itself": (by_client(with_length(LARGE_REQUEST, 4)), "counts its own 4 bytes"),
    "large response length with itself": (by_broker(with_length(LARGE_RESPONSE, 4)), "counts its own 4 bytes"),
    "large request length little-endian": (by_client(little_endian(LARGE_REQUEST)), "other byte order"),
    "large response length little-endian": (by_broker(little_endian(LARGE_RESPONSE)), "other byte order"),
    "large request length too small": (by_client(with_length(LARGE_REQUEST, -1)), "but the message is complete after"),
    "large response length without header": (by_broker(with_length(LARGE_RESPONSE, -4)), "omits the header"),
    "request length without header": (by_client(with_length(REQUEST, -16)), "omits the header"),
    "request length without fixed header": (by_client(with_length(REQUEST, -8)), "omits the API key, version"),
    "response length without header": (by_broker(with_length(RESPONSE, -4)), "omits the header"),
    "request length with header twice": (by_client(with_length(REQUEST, 16)), "counts the header twice"),
    "request length too small": (by_client(with_length(REQUEST, -3)), "is 25, but the message is complete after 28"),
    "request length too large": (by_client(with_length(REQUEST, 9000)), "complete after 28 bytes"),
    "response length zero": (by_broker(int32(0) + RESPONSE[4:]), "the length is 0, but"),
    "request without length": (by_client(REQUEST[4:]), "length prefix is missing"),
    "response without length": (by_broker(RESPONSE[4:]), "length prefix is missing"),
    "header v2 instead of v1": (by_client(request(3, 1, 1, array([string("orders")]), tags=b"\0")), "header version 2"),
    "header v0 instead of v1": (by_client(framed(REQUEST[4:12] + array([string("orders")]))), "header version 0"),
    "compact client ID": (
        by_client(framed(REQUEST[4:12] + compact("client") + REQUEST[20:])),
        "length of the client ID",
    ),
    "large request with header v2": (
        by_client(framed(LARGE_REQUEST[4:20] + b"\0" + LARGE_REQUEST[20:])),
        "header version 2",
    ),
    "response header v1": (by_broker(response(1, RESPONSE[8:], b"\0")), "header version 1"),
    "response without header": (by_broker(framed(RESPONSE[8:]), metadata_request(5, ["orders"])), "has no header"),
    "wrong correlation ID": (by_broker(metadata_response(2, ["orders"])), "correlation ID 2, but"),
    "wrong correlation ID, large": (by_broker(response(2, LARGE_RESPONSE[8:])), "correlation ID 2, but"),
    "correlation ID little-endian": (by_broker(metadata_response(1 << 24, ["orders"])), "other byte order"),
    "response twice": (by_broker(RESPONSE + RESPONSE), "no pending request has correlation ID 1"),
    "response to acks=0": (by_broker(produce_response(1), produce_request(1, bytes(Batch()), acks=0)), "acks=0"),
    "older version": (by_client(request(3, 9, 1, array([string("orders")]))), "as version 0, 1, 2 or 3"),
    "no inner tags": (flexible_metadata(compact_array([compact("orders")] * 2)), "tag sections of nested structures"),
    "no tags": (flexible_metadata(compact_array([compact("orders")] * 2), b"\1\0\0"), "without tag sections"),
    "int16 string lengths": (
        flexible_metadata(compact_array([string("orders") + b"\0"] * 2)),
        "int16 instead of compact",
    ),
    "string length N": (flexible_metadata(compact_array([b"\6orders\0"] * 2)), "string lengths of N instead of N + 1"),
    "array length N": (flexible_metadata(b"\2" + TOPIC * 2), "array lengths of N instead of N + 1"),
    "compact string": (sasl_handshake(compact("PLAIN")), "compact instead of int16 string lengths"),
    "missing field": (by_client(request(12, 0, 1, string("group") + string("member"))), "without GenerationId"),
    "no client ID": (
        by_client(framed(int16(3) + int16(9) + int32(1) + b"\0\2" + TOPIC + b"\1\0\0\0")),
        "without a client ID",
    ),
    "no final tags": (flexible_metadata(compact_array([TOPIC] * 2), b"\1\0\0"), "without the final tag section"),
    "int32 array length": (flexible_metadata(array([TOPIC] * 2)), "int32 instead of compact array lengths"),
    "fixed-size lengths": (flexible_metadata(array([string("orders") + b"\0"] * 2)), "fixed-size instead of compact"),
    "all lengths N": (flexible_metadata(b"\2" + b"\6orders\0" * 2), "compact lengths of N instead of N + 1"),
    "tags": (by_client(request(3, 4, 1, array([string("orders") + b"\0"]) + b"\1\0")), "with tag sections"),
    "compact array": (by_client(request(3, 1, 1, compact_array([string("orders")]))), "compact instead of int32"),
    "compact lengths": (by_client(request(3, 1, 1, compact_array([compact("orders")]))), "instead of fixed-size"),
    "int16 array length": (
        by_client(request(3, 1, 1, int16(1) + string("orders"))),
        "int16 instead of int32 array lengths",
    ),
    "int32 string length": (sasl_handshake(framed(b"PLAIN")), "int32 instead of int16 string lengths"),
    "characters": (by_client(request(3, 4, 1, array([int16(4) + "café".encode()]) + b"\0")), "in characters"),
    "final tags": (by_broker(response(1, int16(0) + b"\0"), heartbeat_request(1)), "with a final tag section"),
}


def explanation_of(path: Path, sender: str, options: tuple[str, ...] = ()) -> str:
    (finding,) = findings(path, options)
    assert finding["kind"] == "protocol-violation"
    assert finding["title"].startswith("Broker") == (sender == SERVER)
    return (finding["cause"] or " ".join(finding["possible_causes"])).lower()


@pytest.mark.parametrize("name", MISTAKES)
def test_mistake(tshark: Tshark, scratch: Path, name: str) -> None:
    (sender, talk), text = MISTAKES[name]
    # A broker waits for the rest of a request.
    is_awaited = "with itself" in name or "twice" in name
    capture = retried(OPENING + talk, CLIENT if sender == SERVER or is_awaited else SERVER)
    dissection = dissect(tshark, capture, scratch, ["-2"])
    assert text.lower() in explanation_of(dissection.path, sender)
    messages = "\n".join(expert.message for expert in dissection.kafka_experts)
    assert text.lower() in messages.lower()
    assert "SASL auth" not in messages and "not captured" not in messages


@pytest.mark.parametrize("name", [name for name in MISTAKES if "request length" in name or "response length" in name])
def test_message_with_wrong_length_is_shown(tshark: Tshark, scratch: Path, name: str) -> None:
    (_, talk), _ = MISTAKES[name]
    dissection = dissect(tshark, retried(OPENING + talk, CLIENT, attempts=1), scratch, ["-2"])
    shown = dissection.pdus[-1]
    assert len(dissection.pdus) == len(OPENING + talk)
    assert shown.item.display_values("kafka.topic_name")[0].startswith("orders")
    (error,) = [each for each in dissection.kafka_experts if each.name in ("kafka.wrong_length", "kafka.bad_length")]
    assert (error.frame, error.size) == (shown.frame, 4)
    assert [each.frame for each in dissection.experts if each.name == "kafka.assumed"] == [shown.frame]


@pytest.mark.parametrize(
    "name",
    ["request length little-endian", "request length with itself", "request without length", "compact client ID"],
)
def test_first_request(scratch: Path, name: str) -> None:
    (sender, talk), text = MISTAKES[name]
    assert text.lower() in explanation_of(retried(talk, SERVER).write(scratch / "first.pcap"), sender)


@pytest.mark.parametrize(
    ("opening", "message"),
    [([], REQUEST), (OPENING, REQUEST), (OPENING, LARGE_REQUEST)],
    ids=["first", "later", "large"],
)
def test_length_in_its_own_segment(scratch: Path, opening: Talk, message: bytes) -> None:
    swapped = little_endian(message)
    capture = retried([*opening, (CLIENT, swapped[:4]), (CLIENT, swapped[4:])], SERVER)
    assert "other byte order" in explanation_of(capture.write(scratch / "split.pcap"), CLIENT)


@pytest.mark.parametrize(
    "name",
    [
        "request length little-endian",
        "response length with itself",
        "response length without header",
        "header v2 instead of v1",
        "wrong correlation ID",
        "response to acks=0",
    ],
)
@PASSES
def test_over_tls(scratch: Path, name: str, passes: tuple[str, ...]) -> None:
    (sender, talk), text = MISTAKES[name]
    keys, connection = scratch / "keys", Connection(Capture()).open()
    for is_client, payload in encrypt_conversation([(side == CLIENT, data) for side, data in OPENING + talk], keys):
        connection.send(CLIENT if is_client else SERVER, payload)
    path = connection.capture.write(scratch / "tls.pcap")
    assert text.lower() in explanation_of(path, sender, ("-o", f"tls.keylog_file:{keys}", *passes))


@PASSES
@pytest.mark.parametrize("change", [4, -4])
def test_every_response_has_a_wrong_length(tshark: Tshark, scratch: Path, change: int, passes: tuple[str, ...]) -> None:
    """A response is not late because only the next one shows where it ends."""
    connection = Connection(Capture()).open()
    for number in range(5):
        connection.request(metadata_request(number, ["orders"]))
        connection.response(with_length(metadata_response(number, ["orders"]), change))
        connection.capture.time_ns += 20 * 10**9
    dissection = dissect(tshark, connection.capture, scratch, passes)
    (finding,) = findings(dissection.path, passes)
    assert (finding["kind"], finding["count"]) == ("protocol-violation", 5)
    is_last_unknown = change > 0 and not passes
    assert len(dissection.pdus) == 10 - is_last_unknown


@pytest.mark.parametrize("sender", [CLIENT, SERVER])
@pytest.mark.parametrize(
    "garbage", [b"\xff" * 40, b"panic: index out of range\n", b"\0\0\1\0" + b"\xfe" * 40, bytes(4)]
)
def test_bytes_that_are_no_message(scratch: Path, sender: str, garbage: bytes) -> None:
    talk = [*OPENING, (CLIENT, REQUEST), (sender, garbage)]
    (finding,) = findings(retried(talk, SERVER if sender == CLIENT else CLIENT).write(scratch / "garbage.pcap"))
    assert (finding["kind"], finding["severity"], finding["cause"]) == ("protocol-violation", "error", None)
    assert finding["title"].startswith("Broker") == (sender == SERVER)


def test_malformed_response_that_never_ends(tshark: Tshark, scratch: Path) -> None:
    """Its length is too large as well, so the client times out."""
    malformed = with_length(response(1, int32(1 << 20) + bytes(40)), 2)
    dissection = dissect(tshark, retried(OPENING + by_broker(malformed)[1], CLIENT), scratch, ["-2"])
    (finding,) = findings(dissection.path)
    assert (finding["kind"], finding["count"], finding["cause"]) == ("protocol-violation", 4, None)
    assert [expert.name for expert in dissection.experts].count("kafka.bad_array_length") == 4


def test_subscription_that_ends_early(scratch: Path) -> None:
    protocols = array([string("range") + framed(int16(0) + array([string("orders")]))])
    capture = retried([*OPENING, (CLIENT, request(11, 0, 1, JOIN + protocols))], CLIENT, attempts=1)
    (finding,) = faults(capture.write(scratch / "join.pcap"))
    assert finding["cause"] == "Consumer Subscription v0 ends before its field UserData."


@pytest.mark.parametrize("pause", [0, 5 * SECOND])
def test_request_does_not_take_the_next_length(tshark: Tshark, scratch: Path, pause: int) -> None:
    """After the declared end, the rest of the second request resembles the start of a large Produce request."""
    connection = Connection(Capture()).open()
    for side, payload in [*OPENING, (CLIENT, with_length(REQUEST, 4))]:
        connection.send(side, payload)
    connection.capture.time_ns += pause
    connection.request(metadata_request(2, ["orders"]))
    connection.response(RESPONSE)
    dissection = dissect(tshark, connection.capture, scratch)
    assert dissection.correlation_ids[2:] == [1, 2, 1]
    assert explanation_of(dissection.path, CLIENT) == "the length counts its own 4 bytes."


def test_pipelined_little_endian_requests(tshark: Tshark, scratch: Path) -> None:
    requests = b"".join(little_endian(heartbeat_request(number)) for number in (1, 2, 3))
    dissection = dissect(tshark, retried([*OPENING, (CLIENT, requests)], SERVER, attempts=1), scratch)
    assert dissection.correlation_ids[2:] == [1, 2, 3]
    assert "other byte order" in explanation_of(dissection.path, CLIENT)


def test_little_endian_request_that_the_broker_interrupts(scratch: Path) -> None:
    capture = retried([*OPENING, (CLIENT, little_endian(LARGE_REQUEST)[:5000])], SERVER)
    assert [row["kind"] for row in findings(capture.write(scratch / "cut.pcap"))] == ["protocol-violation"]


def test_shorter_response_is_not_taken_for_an_older_version(scratch: Path) -> None:
    """Without its last four bytes, ApiVersions v1 is valid as v0."""
    answer = with_length(response(1, int16(0) + array([bytes(6)]) + int32(0)), -4)
    capture = retried([(CLIENT, request(18, 1, 1, b"")), (SERVER, answer)], CLIENT)
    assert explanation_of(capture.write(scratch / "short.pcap"), SERVER) == "the length omits the header."


def test_duplicate_response_does_not_take_the_next_request(tshark: Tshark, scratch: Path) -> None:
    talk = [(CLIENT, heartbeat_request(1)), (SERVER, heartbeat_response(1)), (CLIENT, heartbeat_request(2))]
    talk += [(SERVER, heartbeat_response(1)), (SERVER, heartbeat_response(2))]
    dissection = dissect(tshark, retried(talk, CLIENT, attempts=1), scratch)
    assert [pdu.value("kafka.request_frame") is not None for pdu in dissection.pdus[-2:]] == [False, True]
    assert [row["count"] for row in findings(dissection.path)] == [1]


def test_other_errors_are_not_an_effect(scratch: Path) -> None:
    not_authorized = 30
    talk = [*OPENING, *MISTAKES["missing field"][0][1], (SERVER, heartbeat_response(1, not_authorized))]
    rows = findings(retried(talk, CLIENT, attempts=8).write(scratch / "error.pcap"))
    assert {row["kind"] for row in rows} == {"protocol-violation", "persistent-error"}


def test_violation_does_not_explain_an_earlier_stall(scratch: Path) -> None:
    connection = Connection(Capture()).open()
    for side, payload in [*OPENING, (CLIENT, heartbeat_request(7))]:
        connection.send(side, payload)
    connection.flags(SERVER, ACK)
    connection.capture.time_ns += 60 * SECOND
    connection.request(MISTAKES["missing field"][0][1][0][1])
    connection.flags(SERVER, ACK)
    kinds = {row["kind"] for row in findings(connection.capture.write(scratch / "stall.pcap"))}
    assert kinds == {"protocol-violation", "request-stalled"}


def test_response_is_not_paired_while_two_requests_are_pending(tshark: Tshark, scratch: Path) -> None:
    talk = [*OPENING, (CLIENT, heartbeat_request(1) + heartbeat_request(2)), (SERVER, heartbeat_response(9))]
    dissection = dissect(tshark, retried(talk, CLIENT, attempts=1), scratch)
    assert dissection.pdus[-1].value("kafka.request_frame") is None
    assert "no pending request has correlation id 9" in explanation_of(dissection.path, SERVER)


def test_error_for_an_invalid_request_is_its_effect(scratch: Path) -> None:
    invalid_request = 42
    talk = [*OPENING, *MISTAKES["missing field"][0][1], (SERVER, heartbeat_response(1, invalid_request))]
    (finding,) = findings(retried(talk, CLIENT, attempts=8).write(scratch / "error.pcap"))
    assert finding["observed"].endswith("The broker returned INVALID_REQUEST.")


def test_violation_does_not_explain_a_stall_after_a_success(scratch: Path) -> None:
    talk = [*OPENING, *MISTAKES["wrong correlation ID"][0][1]]
    talk += [(CLIENT, heartbeat_request(5)), (SERVER, heartbeat_response(5)), (CLIENT, heartbeat_request(6))]
    rows = findings(retried(talk, CLIENT, attempts=1).write(scratch / "stall.pcap"))
    assert {row["kind"]: row["severity"] for row in rows} == {
        "request-stalled": "error",
        "protocol-violation": "warning",
    }


TOKEN = b"\0alice\0hunter2"
REJECTION = response(2, int16(58) + string("bad password hunter2") + int32(0) + bytes(8))
FLEXIBLE_REJECTION = response(2, int16(58) + compact("bad password hunter2") + b"\1" + bytes(9), b"\0")
AUTHENTICATE = request(36, 1, 2, framed(TOKEN))
LOGINS = {
    "header v1": (request(36, 2, 2, compact(TOKEN) + b"\0"), FLEXIBLE_REJECTION),
    "header v2": (request(36, 1, 2, framed(TOKEN), tags=b"\0"), REJECTION),
    "int32 length": (request(36, 2, 2, framed(TOKEN) + b"\0", tags=b"\0"), FLEXIBLE_REJECTION),
    "no client ID": (framed(int16(36) + int16(2) + int32(2) + b"\0" + compact(TOKEN) + b"\0"), FLEXIBLE_REJECTION),
    "client ID too long": (AUTHENTICATE[:12] + int16(len(AUTHENTICATE) - 14) + AUTHENTICATE[14:], REJECTION),
    "little-endian": (little_endian(AUTHENTICATE), REJECTION),
    "request too long": (with_length(AUTHENTICATE, 4), b""),
    "request too long, but answered": (with_length(AUTHENTICATE, 4), REJECTION),
    "response too long": (AUTHENTICATE, with_length(REJECTION, 4)),
}


@pytest.mark.parametrize("name", LOGINS)
def test_password_stays_masked(tshark: Tshark, scratch: Path, name: str) -> None:
    login, answer = LOGINS[name]
    talk = [(CLIENT, request(17, 1, 1, string("PLAIN"))), (SERVER, response(1, int16(0) + array([string("PLAIN")])))]
    path = retried([*talk, (CLIENT, login), (SERVER, answer)], SERVER, attempts=1).write(scratch / "sasl.pcap")
    text = tshark.read(path, ["-2", "-V", "-z", "kafka,findings", "-z", "kafka,errors"], check_stderr=False).text
    assert text.count("Kafka (SaslAuthenticate") == (2 if answer else 1)
    assert "violated the protocol" in text
    assert "hunter2" not in text and b"hunter2".hex() not in text
