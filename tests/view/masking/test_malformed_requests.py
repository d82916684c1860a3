# SPDX-License-Identifier: GPL-2.0-or-later
"""A secret and its echo are masked even if the request that contains it is invalid, or has an unknown version."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.marks import sweeps
from tests.common.messages import (
    api_versions_request,
    api_versions_response,
    array,
    compact,
    compact_array,
    framed,
    int16,
    int32,
    int64,
    request,
    response,
    string,
)
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.sasl import AUTHENTICATE, authenticate, authenticate_response, handshake
from tests.common.tables import TABLES, z_option
from tests.common.tshark import Tshark
from tests.view.masking.scenarios import (
    RAW,
    SECRET,
    TOKEN_DELIVERIES,
    UNIT,
    enveloped,
    scram_credential,
    tokens_as_client_id,
)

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


@pytest.mark.parametrize("name", ["config-password", "newer-config-echo"])
def test_cases(tshark: Tshark, name: str) -> None:
    """A request without ResourceType has its password in the place of a name. An unknown version has it echoed."""
    path = case(f"untrusted/{name}")
    assert "ThisIs" not in tshark.read(path, ["-V"]).text
    assert "ThisIsTheSecretPassword" in tshark.read(path, ["-V", "-o", "kafka.show_passwords:TRUE"]).text


@pytest.mark.parametrize("secret", ["a1!b2#c3 d4%e5", "p!4$"])
def test_echo_with_punctuation(tshark: Tshark, scratch: Path, secret: str) -> None:
    """No word of the password is long enough to be masked by itself."""
    connection = Connection(Capture()).open()
    connection.request(request(33, 0, 1, array([string("1") + array([string("ssl.key.password") + string(secret)])])))
    connection.response(response(1, int32(0) + array([int16(40) + string(f"Invalid {secret}") + b"\4" + string("1")])))
    assert_masked(tshark, scratch, connection, secret)


@pytest.mark.parametrize(
    "token", [f"alice\0{SHORT}", f"alice:{SHORT}", f"\0alice\0{SHORT}\0"], ids=["one", "no", "three"]
)
def test_token_with_wrong_separators(tshark: Tshark, scratch: Path, token: str) -> None:
    connection = Connection(Capture()).open()
    handshake(connection, "PLAIN")
    connection.request(request(AUTHENTICATE, 2, 3, compact(token) + b"\0", tags=b"\0"))
    connection.response(authenticate_response(b"", 58, f"Invalid {SHORT}", correlation_id=3))
    assert_masked(tshark, scratch, connection, SHORT)


def test_echo_after_gap(tshark: Tshark, scratch: Path) -> None:
    """The start of the request is invalid, and its end is missing from the capture."""
    body = int32(-16) + string("ssl.key.password") + string(SHORT) + b"\0"
    connection = Connection(Capture()).open()
    connection.request(api_versions_request(1))
    connection.response(api_versions_response(1))
    connection.request(request(33, 0, 2, body)[:-3])
    connection.skip(CLIENT, 3)
    connection.response(response(2, int32(0) + array([int16(40) + string(f"Invalid {SHORT}") + b"\4" + string("1")])))
    text = tshark.read(connection.capture.write(scratch / "gap.pcap"), ["-O", "kafka"]).text
    assert SHORT not in text
    assert "Error Message: ***" in text


def test_request_without_length(tshark: Tshark, scratch: Path) -> None:
    """The request is not framed, so the API of its response is only assumed."""
    message, answer = secret_exchanges()["create"]
    connection = Connection(Capture()).open()
    connection.request(api_versions_request(1))
    connection.response(api_versions_response(1))
    connection.request(message[4:])
    connection.response(answer)
    assert UNIT not in tshark.read(connection.capture.write(scratch / "echo.pcap"), ["-O", "kafka"]).text


@pytest.mark.parametrize("delivery", TOKEN_DELIVERIES)
def test_token_as_client_id(tshark: Tshark, scratch: Path, delivery: str) -> None:
    path = tokens_as_client_id(delivery).write(scratch / "token.pcap")
    tables = [word for table in TABLES for word in z_option(table)]
    for options in ["-P", "-O", "kafka", *tables], ["-2", "-P", "-O", "kafka"]:
        text = tshark.read(path, options, check_stderr=False).text
        assert [line for line in text.splitlines() if UNIT in line] == []


def test_new_client_id_in_valid_request(tshark: Tshark, scratch: Path) -> None:
    """The ID is in doubt only until the request is complete."""
    connection = Connection(Capture()).open()
    handshake(connection, "PLAIN")
    message = request(AUTHENTICATE, 1, 3, framed(b"\0alice\0" + RAW), client_id="second")
    connection.request(message[:-5])
    connection.request(message[-5:])
    rows = tshark.fields(connection.capture.write(scratch / "valid.pcap"), ["kafka.client_id"], ["-Y", "kafka"])
    assert rows[-1]["kafka.client_id"] == ["second"]


def test_valid_scram_credential(tshark: Tshark, scratch: Path) -> None:
    connection = Connection(Capture()).open()
    for side, message in zip((CLIENT, SERVER), secret_exchanges()["scram"], strict=True):
        connection.send(side, message)
    assert_masked(tshark, scratch, connection, SECRET)


@pytest.mark.parametrize("body", [RAW, int32(36) + RAW], ids=["as-length", "as-trailing-bytes"])
def test_four_bytes_of_secret(tshark: Tshark, scratch: Path, body: bytes) -> None:
    """Neither the offending bytes nor their value as a number are shown."""
    connection = Connection(Capture()).open()
    handshake(connection, "PLAIN")
    connection.request(request(AUTHENTICATE, 1, 3, body))
    path = connection.capture.write(scratch / "four.pcap")
    text = tshark.read(path, ["-O", "kafka", "-z", "kafka,findings"], check_stderr=False).text
    assert UNIT.encode().hex() not in text
    assert str(int.from_bytes(UNIT.encode())) not in text
    assert "To see them, set kafka.show_passwords" in text


def secret_exchanges() -> dict[str, tuple[bytes, bytes]]:
    """Returns requests with one secret, each with a response that repeats it in every string."""
    resource, name = b"\4" + string("1"), string("ssl.key.password")
    echo = string(f"Invalid {SECRET}")
    rejection = response(5, int32(0) + array([int16(40) + echo + b"\2" + string(SECRET)]))
    flexible_config = compact("ssl.key.password") + b"\0" + compact(SECRET * 2) + b"\0"
    flexible = compact_array([b"\4" + compact("1") + compact_array([flexible_config]) + b"\0"]) + b"\0\0"
    flexible_result = int16(40) + compact(f"Invalid {SECRET}") + b"\2" + compact(SECRET) + b"\0"
    topic = string("orders") + int32(1) + int16(1) + array([]) + array([name + string(SECRET)])
    scram_result = compact(SECRET) + int16(93) + compact(f"Invalid {SECRET}") + b"\0"
    return {
        "alter": (request(33, 0, 5, array([resource + array([name + string(SECRET)])]) + b"\0"), rejection),
        "incremental": (
            request(44, 1, 5, flexible, tags=b"\0"),
            response(5, int32(0) + compact_array([flexible_result]) + b"\0", tags=b"\0"),
        ),
        "create": (
            request(19, 1, 5, array([topic]) + int32(1000) + b"\0"),
            response(5, array([string(SECRET) + int16(40) + echo])),
        ),
        "scram": (scram_credential(), response(5, int32(0) + compact_array([scram_result]) + b"\0", tags=b"\0")),
        "renew": (request(39, 1, 5, framed(RAW) + int64(1000)), response(5, int16(62) + int64(2) + int32(0))),
        "plain": (
            request(AUTHENTICATE, 2, 5, compact(b"\0alice\0" + RAW) + b"\0", tags=b"\0"),
            response(5, int16(58) + compact(f"Invalid {SECRET}") + compact("") + int64(0) + b"\0", tags=b"\0"),
        ),
    }


def mistakes_in(message: bytes) -> Iterator[bytes]:
    """Yields a request with a newer version, and with each of several changes at each byte before its secret."""
    data = message[4:]
    yield framed(data[:2] + int16(50) + data[4:])
    for at in range(8, data.index(RAW)):
        for removed, added in (1, b""), (2, b""), (4, b""), (0, b"\0"), (0, b"\2"), (1, b"\x30"), (1, b"\0"):
            yield framed(data[:at] + added + data[at + removed :])


@pytest.mark.parametrize("is_forwarded", [False, True], ids=["direct", "forwarded"])
@pytest.mark.parametrize("name", sweeps(secret_exchanges(), ["incremental"]))
def test_each_mistake(tshark: Tshark, scratch: Path, name: str, is_forwarded: bool) -> None:
    """No output has a part of the secret, unless the changed request is valid, so that nothing shows the mistake."""
    original, answer = secret_exchanges()[name]

    def write(requests: list[bytes]) -> Path:
        capture = Capture()
        for number, message in enumerate(requests):
            connection = Connection(capture, client_port=30000 + number).open()
            connection.request(api_versions_request(1))
            connection.response(api_versions_response(1))
            talk = [(CLIENT, message), (SERVER, answer)]
            for side, payload in enveloped(talk) if is_forwarded else talk:
                connection.send(side, payload)
        return capture.write(scratch / "mistakes.pcap")

    changed = list(mistakes_in(original))
    is_marked = "tcp.dstport == 9092 && (_ws.expert.group == Malformed || kafka.unsupported_api_version)"
    marked = tshark.fields(write(changed), ["tcp.stream"], ["-Y", is_marked])
    assert len(marked) > len(changed) / 3
    path = write([changed[int(row["tcp.stream"][0])] for row in marked])
    tables = [word for table in TABLES for word in z_option(table)]
    for options in ["-O", "kafka"], ["-2"], ["-q", *tables]:
        result = tshark.read(path, options, check_stderr=False)
        assert [line for line in (result.text + result.stderr).splitlines() if UNIT in line] == []
