# SPDX-License-Identifier: GPL-2.0-or-later
"""Other protocols on a Kafka port go to their own dissectors, or are flagged if they occur in a Kafka connection."""

import random
from pathlib import Path

import pytest

from tests.common.dissection import dissect
from tests.common.expert_names import OTHER_PROTOCOL
from tests.common.marks import PASSES
from tests.common.messages import heartbeat_request, heartbeat_response
from tests.common.pcap_writer import Capture, Connection
from tests.common.tshark import Tshark

HTTP_REQUEST = b"GET /metrics HTTP/1.1\r\nHost: broker:9092\r\nAccept: */*\r\n\r\n"
HTTP_RESPONSE = b"HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n"
# A TLS 1.2 ClientHello with one cipher suite and no extensions.
CLIENT_HELLO = bytes.fromhex("160301002d010000290303" + "ab" * 32 + "00" + "0002c02f" + "0100")
TLS_ALERT = bytes.fromhex("15030300020228")


@PASSES
def test_http_on_the_port(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    (request,) = connection.request(HTTP_REQUEST)
    (response_frame,) = connection.response(HTTP_RESPONSE)
    dissection = dissect(tshark, capture, scratch, passes)
    assert dissection.pdus == []
    assert "http" in dissection.protocols(request)
    assert "http" in dissection.protocols(response_frame)
    assert dissection.malformed == []


@PASSES
def test_tls_on_the_port(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    (hello,) = connection.request(CLIENT_HELLO)
    (alert,) = connection.response(TLS_ALERT)
    dissection = dissect(tshark, capture, scratch, passes)
    assert dissection.pdus == []
    assert "tls" in dissection.protocols(hello)
    assert "tls" in dissection.protocols(alert)
    assert dissection.malformed == []


@PASSES
def test_tls_midstream(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """The capture starts inside a large TLS record that happens to resemble a Kafka response.

    The next record that starts on a segment boundary identifies the connection as TLS.
    """
    capture = Capture()
    connection = Connection(capture)
    rng = random.Random(1)
    response_lookalike = (
        "00c88cf676ecce9847c9b5b74ba71bae420572e7270462502d15be036f4183c9a7fa41a59155acb58aa743d8fb773c50"
    )
    connection.response(bytes.fromhex(response_lookalike) + rng.randbytes(1400 * 4))
    frames = connection.request(b"\x17\3\3" + (80).to_bytes(2, "big") + rng.randbytes(80))
    frames += connection.response(b"\x17\3\3" + (70).to_bytes(2, "big") + rng.randbytes(70))
    dissection = dissect(tshark, capture, scratch, passes)
    assert [pdu.frame for pdu in dissection.items] != [], "the first bytes should be mistaken for Kafka"
    assert all("tls" in dissection.protocols(frame) for frame in frames)


@PASSES
@pytest.mark.parametrize(
    "foreign",
    [
        HTTP_REQUEST,
        b"PUT /x HTTP/1.1\r\n\r\n",
        b"PROXY TCP4 10.0.0.1 10.0.0.2 50000 9092\r\n",
        b"SSH-2.0-OpenSSH_9.2\r\n",
    ],
    ids=["GET", "PUT", "PROXY", "SSH"],
)
def test_other_protocol_within_kafka_connection(
    tshark: Tshark, scratch: Path, foreign: bytes, passes: tuple[str, ...]
) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(heartbeat_request(1))
    connection.response(heartbeat_response(1))
    (frame,) = connection.request(foreign)
    dissection = dissect(tshark, capture, scratch, passes)
    assert [pdu.correlation_id for pdu in dissection.pdus if pdu.frame != frame] == [1, 1]
    experts = [e for e in dissection.experts if e.frame == frame and e.name == OTHER_PROTOCOL]
    assert len(experts) == 1
    protocol = {b"GET": "HTTP", b"PUT": "HTTP", b"PRO": "PROXY", b"SSH": "SSH"}[foreign[:3]]
    assert protocol in experts[0].message
    assert dissection.malformed == []


@PASSES
def test_http_response_to_kafka_request(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """A load balancer responds to a Kafka request with an HTTP error."""
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(heartbeat_request(1))
    (frame,) = connection.response(HTTP_RESPONSE)
    dissection = dissect(tshark, capture, scratch, passes)
    experts = [e for e in dissection.experts if e.frame == frame and e.name == OTHER_PROTOCOL]
    assert len(experts) == 1 and "HTTP" in experts[0].message


@PASSES
def test_client_port_9092_to_another_service(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """A connection to port 80 is HTTP even if its source port is 9092."""
    capture = Capture()
    connection = Connection(capture, client_port=9092, server_port=80).open()
    (request,) = connection.request(HTTP_REQUEST)
    (response_frame,) = connection.response(b"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello")
    dissection = dissect(tshark, capture, scratch, passes)
    assert dissection.pdus == []
    assert "http" in dissection.protocols(request)
    assert "http" in dissection.protocols(response_frame)
    assert dissection.malformed == []


@PASSES
def test_client_port_9092_to_tls(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    capture = Capture()
    connection = Connection(capture, client_port=9092, server_port=443).open()
    (hello,) = connection.request(CLIENT_HELLO)
    (alert,) = connection.response(TLS_ALERT)
    dissection = dissect(tshark, capture, scratch, passes)
    assert dissection.pdus == []
    assert "tls" in dissection.protocols(hello) and "tls" in dissection.protocols(alert)


@PASSES
def test_client_port_9092_to_kafka_elsewhere(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """Only the client uses port 9092, so the roles must come from the traffic rather than the ports."""
    capture = Capture()
    connection = Connection(capture, client_port=9092, server_port=39092).open()
    (request,) = connection.request(heartbeat_request(1))
    (response_frame,) = connection.response(heartbeat_response(1))
    dissection = dissect(tshark, capture, scratch, passes)
    assert dissection.headers == [(request, "request", 12, 1), (response_frame, "response", 12, 1)]
    assert dissection.pdus[1].number("kafka.request_frame") == request


@pytest.mark.parametrize(("rest", "is_proxy"), [(b"\0\r\nQUIT\n\x20\0\0\0", True), (b"two empty lines", False)])
def test_whole_proxy_v2_signature_must_match(tshark: Tshark, scratch: Path, rest: bytes, is_proxy: bool) -> None:
    """The signature continues after its NUL byte."""
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(heartbeat_request(1))
    connection.response(heartbeat_response(1))
    connection.request(b"\r\n\r\n" + rest)
    assert any("PROXY" in expert.message for expert in dissect(tshark, capture, scratch).experts) == is_proxy
