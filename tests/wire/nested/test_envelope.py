# SPDX-License-Identifier: GPL-2.0-or-later
"""Envelope (KIP-590): the forwarded request, its principal and the forwarded response."""

from pathlib import Path

import pytest

from tests.common import expert_names as names
from tests.common.dissection import Dissection, dissect, warnings_and_errors
from tests.common.messages import int16, metadata_request, metadata_response
from tests.common.nested_messages import envelope_request, envelope_response, unframed
from tests.common.pcap_writer import Capture, Connection
from tests.common.tshark import Item, Tshark

ALICE = int16(0) + b"\x05User\x06alice\x00\x00"
ADDRESS = bytes([10, 0, 0, 1])
UNKNOWN_REQUEST = "Cannot decode the forwarded response: its request is unknown"


def single_item(dissection: Dissection, name: str) -> Item:
    (item,) = [item for pdu in dissection.pdus for item in pdu.item.all(name)]
    return item


def undecoded_notes(dissection: Dissection) -> list[str]:
    return [expert.message for expert in dissection.experts if expert.name == names.NESTED_UNDECODED]


def exchange(
    inner: bytes, inner_response: bytes | None, principal: bytes | None = ALICE, address: bytes = ADDRESS
) -> Capture:
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(envelope_request(inner, principal, address))
    connection.response(envelope_response(inner_response))
    return capture


@pytest.mark.parametrize("passes", [(), ("-2",)])
def test_request_and_response(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    inner, inner_response = (
        unframed(metadata_request(77, ["orders"])),
        unframed(metadata_response(77, ["orders"], error=3)),
    )
    dissection = dissect(tshark, exchange(inner, inner_response), scratch, ("-o", "kafka.show_passwords:TRUE", *passes))
    assert dissection.headers == [(4, "request", 58, 4), (5, "response", 58, 4)]
    data = single_item(dissection, "kafka.request_data")
    assert data.show == inner.hex(":")
    assert data.showname.startswith("Request Data: Metadata v1 Request")
    assert [(child.name, child.show) for child in data.children if not child.hidden] == [
        ("kafka.api_key", "3"),
        ("kafka.api_version", "1"),
        ("kafka.correlation_id", "77"),
        ("kafka.client_id", "client"),
        ("kafka.header_version", "1"),
        ("kafka.topics_count", "1"),
    ]
    assert data.display_values("kafka.topic_name") == ["orders"]
    response_data = single_item(dissection, "kafka.response_data")
    assert response_data.show == inner_response.hex(":")
    assert response_data.showname.startswith("Response Data: Metadata v1 Response")
    assert response_data.display_values("kafka.correlation_id") == ["77"]
    assert response_data.display_values("kafka.api_key") == ["3"]
    assert response_data.display_values("kafka.response.version") == ["1"]
    assert response_data.display_values("kafka.topic_name") == ["orders"]
    assert response_data.display_values("kafka.error") == ["3", "3"]
    # Only the outer Envelope takes part in request/response matching.
    assert [item.show for pdu in dissection.pdus for item in pdu.item.all("kafka.request_frame")] == ["4"]
    assert len([item for pdu in dissection.pdus for item in pdu.item.all("kafka.time")]) == 1
    assert undecoded_notes(dissection) == []


def test_principal_and_client(tshark: Tshark, scratch: Path) -> None:
    inner = unframed(metadata_request(77, ["orders"]))
    dissection = dissect(tshark, exchange(inner, None), scratch)
    principal = single_item(dissection, "kafka.request_principal")
    assert [(child.name, child.show) for child in principal.children] == [
        ("kafka.nested_version", "0"),
        ("kafka.principal_type", "User"),
        ("kafka.principal_name", "alice"),
        ("kafka.token_authenticated", "0"),
    ]
    assert single_item(dissection, "kafka.client_host_address").display_values("kafka.client_ipv4") == ["10.0.0.1"]
    dissection = dissect(tshark, exchange(inner, None, None, bytes(15) + b"\1"), scratch)
    assert single_item(dissection, "kafka.client_host_address").display_values("kafka.client_ipv6") == ["::1"]
    assert single_item(dissection, "kafka.request_principal").display_values("kafka.null") != []


def test_filters_and_info(tshark: Tshark, scratch: Path) -> None:
    inner, inner_response = (
        unframed(metadata_request(77, ["orders"])),
        unframed(metadata_response(77, ["orders"], error=3)),
    )
    path = exchange(inner, inner_response).write(scratch / "made.pcap")
    assert [info for _, _, info in tshark.columns(path, ["-Y", "kafka"])] == [
        "Envelope v0 Request, Metadata v1 Request, orders",
        "Envelope v0 Response, Metadata v1 Response, broker 7 at broker.example:9092, "
        "orders (UNKNOWN_TOPIC_OR_PARTITION) [0 (same)]",
    ]
    for expression in ('kafka.topic_name == "orders"', "kafka.api_key == Metadata", "kafka.api_key == Envelope"):
        assert len(tshark.fields(path, ["frame.number"], ["-Y", expression])) == 2
    assert len(tshark.fields(path, ["frame.number"], ["-Y", 'kafka.principal_name == "alice"'])) == 1


def test_response_without_its_request(tshark: Tshark, scratch: Path) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    # The request body is lost, so the forwarded API and version are unknown.
    lost = envelope_request(unframed(metadata_request(77, ["orders"])), ALICE, ADDRESS)
    connection.segment("client", 0, lost[:20])
    connection.skip("client", len(lost) - 20)
    connection.response(envelope_response(unframed(metadata_response(77, ["orders"]))))
    dissection = dissect(tshark, capture, scratch)
    assert undecoded_notes(dissection) == [UNKNOWN_REQUEST]
    assert single_item(dissection, "kafka.response_data").children[0].name == "_ws.expert"


@pytest.mark.parametrize(
    "inner, text",
    [
        (b"\0\3", "Not a valid request"),
        (b"garbage that is no request", "Not a valid request"),
        (
            unframed(envelope_request(unframed(metadata_request(1, ["a"])), ALICE, ADDRESS)),
            "An Envelope cannot contain another Envelope",
        ),
    ],
    ids=["short", "garbage", "envelope"],
)
def test_invalid_inner_request(tshark: Tshark, scratch: Path, inner: bytes, text: str) -> None:
    dissection = dissect(tshark, exchange(inner, None), scratch)
    assert undecoded_notes(dissection) == [text]
    assert dissection.malformed == []
    assert warnings_and_errors(dissection.kafka_experts) == []
    # The fields after the request data are still decoded.
    assert dissection.pdus[0].item.display_values("kafka.client_ipv4")[-1] == "10.0.0.1"


@pytest.mark.parametrize(
    "inner",
    [
        b"\0\3",
        bytes.fromhex("fffc0000000000010000"),
        bytes.fromhex("00c800000000000100"),
        bytes.fromhex("0003ffff000000010000"),
        bytes.fromhex("00037fff000000010000"),
        bytes.fromhex("000300010000000100027f01"),
    ],
    ids=["short", "negative-key", "unknown-key", "negative-version", "huge-version", "client-id"],
)
def test_response_to_invalid_inner_request(tshark: Tshark, scratch: Path, inner: bytes) -> None:
    """The response data stays undecoded if the request data was invalid."""
    dissection = dissect(tshark, exchange(inner, bytes(range(40))), scratch, ("-o", "kafka.show_passwords:TRUE"))
    assert undecoded_notes(dissection) == ["Not a valid request", UNKNOWN_REQUEST]
    data = single_item(dissection, "kafka.response_data")
    assert data.show == bytes(range(40)).hex(":")
    assert [child.name for child in data.children] == ["_ws.expert"]
    assert data.showname.startswith("Response Data: 00010203")


@pytest.mark.parametrize(
    "principal, address, text",
    [
        (b"\0", ADDRESS, "Not a valid Principal"),
        (ALICE[:-1], ADDRESS, "Not a valid Principal v0"),
        (b"CN=alice,O=example", ADDRESS, "Not a valid Principal v17230"),
        (ALICE, b"\1\2\3", "Not a valid IP address"),
    ],
)
def test_undecodable_principals_and_addresses(
    tshark: Tshark, scratch: Path, principal: bytes, address: bytes, text: str
) -> None:
    """These are not errors, because a broker may use a custom principal builder."""
    dissection = dissect(tshark, exchange(unframed(metadata_request(1, ["a"])), None, principal, address), scratch)
    assert undecoded_notes(dissection) == [text]
    assert warnings_and_errors(dissection.kafka_experts) == []


def test_malformed_inner_message(tshark: Tshark, scratch: Path) -> None:
    """If the inner header is valid, errors in the body are reported as for any other request."""
    inner = unframed(metadata_request(77, ["orders"]))
    dissection = dissect(tshark, exchange(inner[:-3], None), scratch)
    assert {expert.name for expert in warnings_and_errors(dissection.kafka_experts)} == {names.BAD_STRING_LENGTH}
    assert single_item(dissection, "kafka.principal_name").show == "alice"
