# SPDX-License-Identifier: GPL-2.0-or-later
"""The echo of a secret is masked even if the request that contains the secret is malformed."""

from pathlib import Path

import pytest

from tests.common.messages import array, compact, int16, int32, request, response, string
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.sasl import AUTHENTICATE, authenticate, authenticate_response, handshake
from tests.common.tshark import Tshark
from tests.view.masking.scenarios import RAW, SECRET, enveloped

SHORT = "hunter2"  # too short to be masked as a possible token
PROOF = b"c=biws,r=abcdef,p="


def assert_masked(tshark: Tshark, scratch: Path, connection: Connection, secret: str) -> None:
    text = tshark.read(connection.capture.write(scratch / "echo.pcap"), ["-O", "kafka"]).text
    assert secret not in text
    assert f"Error Message: Invalid {'*' * len(secret)}\n" in text


@pytest.mark.parametrize(
    ("mechanism", "body", "secret"),
    [
        ("PLAIN", compact(f"\0alice\0{SHORT}"), SHORT),
        ("PLAIN", b"\x0b\0alice\0" + RAW + b"\0", SECRET),
        ("SCRAM-SHA-256", compact(PROOF + SHORT.encode()), SHORT),
        ("SCRAM-SHA-256", b"\x7f" + PROOF + RAW + b"\0", SECRET),
    ],
    ids=["plain-no-tags", "plain-short-length", "scram-no-tags", "scram-long-length"],
)
def test_token(tshark: Tshark, scratch: Path, mechanism: str, body: bytes, secret: str) -> None:
    connection = Connection(Capture()).open()
    handshake(connection, mechanism)
    if mechanism != "PLAIN":
        authenticate(connection, b"n,,n=alice,r=abc", b"r=abcdef,s=c2FsdA==,i=4096")
    connection.request(request(AUTHENTICATE, 2, 3, body, tags=b"\0"))
    connection.response(authenticate_response(b"", 58, f"Invalid {secret}", correlation_id=3))
    assert_masked(tshark, scratch, connection, secret)


@pytest.mark.parametrize("is_forwarded", [False, True], ids=["direct", "forwarded"])
@pytest.mark.parametrize(("count", "secret"), [(1, SHORT), (1000, SECRET)], ids=["fails-after", "fails-before"])
def test_config(tshark: Tshark, scratch: Path, count: int, secret: str, is_forwarded: bool) -> None:
    resource = b"\4" + string("1")
    body = array([resource + int32(count) + string("ssl.key.password") + string(secret)])
    rejection = int32(0) + array([int16(40) + string(f"Invalid {secret}") + resource])
    messages = [(CLIENT, request(33, 0, 1, body)), (SERVER, response(1, rejection))]
    connection = Connection(Capture()).open()
    for side, message in enveloped(messages) if is_forwarded else messages:
        connection.send(side, message)
    assert_masked(tshark, scratch, connection, secret)
