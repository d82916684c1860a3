# SPDX-License-Identifier: GPL-2.0-or-later
"""Builders for SASL exchanges in synthetic captures."""

import base64
import json

from tests.common.dissection import Dissection
from tests.common.messages import array, compact, framed, int16, int64, request, response, string, uvarint
from tests.common.pcap_writer import Connection
from tests.common.tshark import Item

HANDSHAKE, AUTHENTICATE = 17, 36
PASSWORD = "open-sesame"
PLAIN = b"\0alice\0" + PASSWORD.encode()


def handshake(
    connection: Connection, mechanism: str, version: int = 1, error: int = 0, correlation_id: int = 1
) -> None:
    connection.request(request(HANDSHAKE, version, correlation_id, string(mechanism)))
    connection.response(response(correlation_id, int16(error) + array([string("PLAIN"), string("SCRAM-SHA-256")])))


def authenticate_request(data: bytes, correlation_id: int = 2) -> bytes:
    """Builds a SaslAuthenticate v2 request."""
    return request(AUTHENTICATE, 2, correlation_id, uvarint(len(data) + 1) + data + b"\0", tags=b"\0")


def authenticate_response(
    data: bytes = b"", error: int = 0, message: str | None = None, lifetime: int = 0, correlation_id: int = 2
) -> bytes:
    body = int16(error) + compact(message) + uvarint(len(data) + 1) + data + int64(lifetime) + b"\0"
    return response(correlation_id, body, tags=b"\0")


def authenticate(connection: Connection, data: bytes, answer: bytes = b"", correlation_id: int = 2, **kwargs) -> None:
    connection.request(authenticate_request(data, correlation_id))
    connection.response(authenticate_response(answer, correlation_id=correlation_id, **kwargs))


def send_raw_tokens(connection: Connection, *messages: bytes) -> None:
    """Sends raw SASL tokens in alternating directions, starting with the client."""
    for number, message in enumerate(messages):
        (connection.response if number % 2 else connection.request)(framed(message))


def base64url(data: bytes) -> bytes:
    return base64.urlsafe_b64encode(data).rstrip(b"=")


def bearer(claims: dict, signature: bytes, *pairs: bytes) -> bytes:
    """Builds an OAUTHBEARER client message."""
    token = b".".join([base64url(b'{"alg":"RS256"}'), base64url(json.dumps(claims).encode()), base64url(signature)])
    return b"\1".join([b"n,,", b"auth=Bearer " + token, *pairs, b"", b""])


def token_items(reading: Dissection) -> list[Item]:
    """Returns the tree items of all SASL tokens."""
    return [item for pdu in reading.pdus for item in pdu.item.all("kafka.sasl_authentication")]


def child_values(item: Item) -> list[tuple[str, str]]:
    return [(child.name.removeprefix("kafka."), child.show) for child in item.children if child.name != "_ws.expert"]
