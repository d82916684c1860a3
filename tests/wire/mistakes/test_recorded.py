# SPDX-License-Identifier: GPL-2.0-or-later
"""
Mistakes from public bug reports. Most of these captures have a real peer: Kafka 4.4, its Java client or librdkafka.
"""

import re
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.dissection import Dissection
from tests.common.marks import PASSES
from tests.common.tables import table, text_of
from tests.common.tshark import REPO, Tshark
from tests.wire.mistakes.traffic import FAULT_KINDS, faults, findings

CLIENT, BROKER = r"(?!Broker)\S+ violated the protocol", r"Broker \S+ violated the protocol"
BATCH = r"\d batch(es)? of \S+ (is|are) corrupt"

# capture → the start of the finding's title, and its cause or possible causes; None if no mistake is named
FAULTS: dict[str, tuple[str, str | list[str] | None]] = {
    "wrong-correlation-id": (BROKER, "The response has correlation ID 0, but the only pending request has ID 1."),
    "acks0-answered": (BROKER, "A Produce request with acks=0 must not get a response."),
    "body-without-tags": (
        CLIENT,
        ["Sent as version 0, 1 or 2 (without the final tag section).", "Sent with header version 1 instead of 2."],
    ),
    "request-length-little-endian": (CLIENT, "The length would be right in the other byte order."),
    "length-too-large": (BROKER, "The length is 3135, but the message is complete after 3134 bytes."),
    "response-length-without-header": (BROKER, "The length omits the header."),
    "request-header-v1": (
        CLIENT,
        ["Sent with header version 1 instead of 2.", "Sent without TransactionalId.", "Sent with Acks as int8."],
    ),
    "response-header-v0": (BROKER, "Sent with header version 0 instead of 1."),
    "tag-of-later-version": (CLIENT, "Tag 0 is not valid in version 12: ReplicaDirectoryId exists from version 17."),
    "assignment-without-user-data": (CLIENT, "Consumer Assignment v0 ends before its field UserData."),
    "batch-crc-ieee": (BATCH, "The checksum is the CRC-32 of the same bytes, not their CRC-32C."),
    "sync-group-without-assignment": (CLIENT, "Sent without Assignment."),
    "compact-count-without-plus-one": (BROKER, "Sent with a compact length of N instead of N + 1 for ApiKeys."),
    "null-member-id": (CLIENT, "MemberId is null, which version 2 does not allow."),
    "responses-out-of-order": (BROKER, "The broker answered a later request first."),
    "length-in-characters": (CLIENT, "Sent with string lengths in characters instead of bytes."),
    "token-without-handshake": (CLIENT, "A SaslHandshake request must precede the SASL token."),
    "last-offset-delta-zero": (
        CLIENT,
        "The records are invalid: the last offset delta must be the record count minus 1.",
    ),
    "bytes-with-int16-length": (BROKER, "Sent with an int16 length of Metadata."),
    "error-response-in-v0": (BROKER, "Sent as version 0."),
    "api-versions-with-header-v1": (BROKER, "Sent with header version 1 instead of 0."),
    "tagged-struct-without-tags": (BROKER, "Sent without the tag section of CurrentLeader."),
    "null-auth-bytes": (BROKER, "AuthBytes is null, which version 1 does not allow."),
    "linked-lz4-blocks": (CLIENT, "The records are invalid: lz4 blocks must be independent, not linked."),
    "stub-response": (BROKER, None),
    "records-length-overflow": (BROKER, None),
    "two-fields-missing": (BROKER, None),
    "torn-request": (CLIENT, None),
    "record-length-overflow": (BATCH, None),
}

# What else really happened in a capture.
OTHER_KINDS = {
    "responses-out-of-order": {"persistent-error"},  # The proxy rejects records.
    "null-auth-bytes": {"authentication-failing"},  # The password is wrong.
    "torn-request": {"retry-duplicates"},  # Each attempt repeats a write that had succeeded.
    "record-length-overflow": {"persistent-error"},  # Its cause is the corrupt batch.
}


def path_of(name: str) -> Path:
    return REPO / "captures/findings/wrong-header.pcap.gz" if name == "request-header-v1" else case(f"peers/{name}")


def second_pass(tshark: Tshark, name: str) -> Dissection:
    return Dissection(tshark, path_of(name), ["-2"])


@PASSES
@pytest.mark.parametrize("name", FAULTS)
def test_finding(name: str, passes: tuple[str, ...]) -> None:
    title, cause = FAULTS[name]
    rows = findings(path_of(name), passes)
    (fault,) = [row for row in rows if row["kind"] in FAULT_KINDS]
    assert re.match(title, fault["title"])
    assert fault["possible_causes" if isinstance(cause, list) else "cause"] == cause
    assert {row["kind"] for row in rows} - {fault["kind"]} == OTHER_KINDS.get(name, set())
    assert not re.search("firewall|overloaded|frozen|requires SASL", text_of(fault))


@pytest.mark.parametrize("name", FAULTS)
def test_expert_infos(tshark: Tshark, name: str) -> None:
    _, cause = FAULTS[name]
    text = "\n".join(expert.message for expert in second_pass(tshark, name).kafka_experts).lower()
    assert not re.search("may require sasl|not captured|continuation", text)
    if name == "responses-out-of-order":
        assert "responded to a later request" in text
    elif cause is not None:
        for each in cause if isinstance(cause, list) else [cause]:
            assert each.lower().removeprefix("the records are invalid: ").rstrip(".") in text


def test_violation_fails_a_ci_job(tshark: Tshark) -> None:
    """The exit status that docs/implementers.md relies on."""
    options = ["-r", path_of("request-header-v1"), "-q", "-z", "kafka,findings,fail=warning"]
    assert tshark.run(options, check_stderr=False, check_status=False).returncode == 20


def test_responses_to_acks_zero_are_paired(tshark: Tshark) -> None:
    dissection = second_pass(tshark, "acks0-answered")
    responses = [pdu for pdu in dissection.pdus if pdu.direction == "response" and pdu.api_key == 0]
    assert [pdu.number("kafka.request_frame") for pdu in responses] == [6, 8, 10, 12, 14, 16]
    marked = [expert.frame for expert in dissection.experts if expert.name == "kafka.response_to_acks_zero"]
    assert marked == [7, 9, 11, 13, 15, 17]


def test_response_with_wrong_id_is_paired(tshark: Tshark) -> None:
    dissection = second_pass(tshark, "wrong-correlation-id")
    assert [pdu.number("kafka.request_frame") for pdu in dissection.pdus if pdu.direction == "response"] == [4, 14]
    assert [expert.frame for expert in dissection.experts if expert.name == "kafka.assumed"] == [6, 16]


def test_second_pass_shows_a_response_that_is_shorter_than_its_length(tshark: Tshark) -> None:
    dissection = second_pass(tshark, "length-too-large")
    request, response = dissection.pdus[-2:]
    assert (request.number("kafka.response_frame"), response.frame) == (11, 11)
    assert response.item.number("kafka.batch_size") == 1
    names = {expert.name for expert in dissection.kafka_experts if expert.frame in (request.frame, 11)}
    assert names == {"kafka.wrong_length", "kafka.assumed"}
    (row,) = table(path_of("length-too-large"), "unanswered", check_stderr=False)
    assert row["reason"] == "closed by the client after a response with a wrong length"


@pytest.mark.parametrize(
    ("name", "frame", "field", "values"),
    [
        ("request-header-v1", 8, "kafka.topic_name", "orders"),
        ("response-header-v0", 7, "kafka.host", "10.0.1.1"),
        ("request-length-little-endian", 8, "kafka.topic_name", "orders"),
        ("assignment-without-user-data", 9, "kafka.partition_id", "0,1"),
        ("tag-of-later-version", 8, "kafka.tagged_field", "Replica Directory ID"),
    ],
)
def test_message_is_shown(tshark: Tshark, name: str, frame: int, field: str, values: str) -> None:
    options = ["-Y", f"frame.number == {frame}", "-T", "fields", "-e", field]
    assert tshark.read(path_of(name), options).text.strip() == values


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("null-array-as-int32", "with int32 instead of compact array lengths"),
        ("subscription-of-older-version", "declares version 1 but is encoded as version 0"),
    ],
)
def test_mistakes_that_are_no_violation(tshark: Tshark, name: str, text: str) -> None:
    """Widely used clients make these, and work."""
    assert faults(path_of(name)) == []
    assert any(text in expert.message for expert in second_pass(tshark, name).kafka_experts)
