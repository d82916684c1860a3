# SPDX-License-Identifier: GPL-2.0-or-later
"""Valid and malformed messages of each SASL mechanism."""

from pathlib import Path

import pytest

from tests.common import expert_names as names
from tests.common.dissection import dissect, warnings_and_errors
from tests.common.pcap_writer import Capture, Connection
from tests.common.sasl import (
    authenticate,
    authenticate_request,
    authenticate_response,
    bearer,
    child_values,
    handshake,
    send_raw_tokens,
    token_items,
)
from tests.common.tshark import Tshark

SCRAM = ("sasl_mechanism", "SCRAM-SHA-256")
OAUTH = ("sasl_mechanism", "OAUTHBEARER")
MASKED = ("sasl_password", "********")


def exchange(mechanism: str, message: bytes, server_token: bytes = b"") -> Capture:
    capture = Capture()
    connection = Connection(capture).open()
    handshake(connection, mechanism)
    authenticate(connection, message, server_token)
    return capture


PLAIN_OK = [
    (b"\0alice\0secret", ["", "alice"]),
    (b"bob\0alice\0secret", ["bob", "alice"]),
    ("\0älice\0sëcret".encode(), ["", "älice"]),
]


@pytest.mark.parametrize("message, names_shown", PLAIN_OK)
def test_plain(tshark: Tshark, scratch: Path, message: bytes, names_shown: list[str]) -> None:
    dissection = dissect(tshark, exchange("PLAIN", message), scratch)
    request, response = token_items(dissection)
    assert child_values(request) == [
        ("sasl_mechanism", "PLAIN"),
        ("sasl_authorization_id", names_shown[0]),
        ("sasl_user", names_shown[1]),
        MASKED,
    ]
    assert child_values(response) == [("sasl_mechanism", "PLAIN")]
    assert warnings_and_errors(dissection.kafka_experts) == []


SCRAM_OK = [
    (b"n,,n=alice,r=abc", [("sasl_gs2_header", "n,,"), ("sasl_user", "alice"), ("scram_nonce", "abc")]),
    (
        b"n,a=bob,n=al=2Cic=3De,r=a+b/c,tokenauth=true",
        [
            ("sasl_gs2_header", "n,a=bob,"),
            ("sasl_authorization_id", "bob"),
            ("sasl_user", "al,ic=e"),
            ("scram_nonce", "a+b/c"),
            ("scram_extension", "tokenauth=true"),
        ],
    ),
    (
        b"c=biws,r=abcdef,p=cHJvb2Y=",
        [("scram_channel_binding", "biws"), ("scram_nonce", "abcdef"), ("scram_client_proof", "********")],
    ),
]


@pytest.mark.parametrize("message, shown", SCRAM_OK)
def test_scram_client_messages(tshark: Tshark, scratch: Path, message: bytes, shown: list[tuple[str, str]]) -> None:
    dissection = dissect(tshark, exchange("SCRAM-SHA-256", message), scratch)
    assert token_items(dissection)[0].show == message.replace(b"cHJvb2Y=", b"********").hex(":")
    assert child_values(token_items(dissection)[0]) == [SCRAM, *shown]
    assert warnings_and_errors(dissection.kafka_experts) == []


@pytest.mark.parametrize(
    "message, shown",
    [
        (
            b"r=abcdef,s=c2FsdA==,i=4096",
            [("scram_nonce", "abcdef"), ("scram_salt", "c2FsdA=="), ("scram_iterations", "4096")],
        ),
        (b"v=c2lnbmF0dXJl", [("scram_server_signature", "********")]),
    ],
)
def test_scram_server_messages(tshark: Tshark, scratch: Path, message: bytes, shown: list[tuple[str, str]]) -> None:
    dissection = dissect(tshark, exchange("SCRAM-SHA-256", b"n,,n=alice,r=abc", message), scratch)
    assert child_values(token_items(dissection)[1]) == [SCRAM, *shown]
    assert warnings_and_errors(dissection.kafka_experts) == []


def test_scram_error(tshark: Tshark, scratch: Path) -> None:
    dissection = dissect(tshark, exchange("SCRAM-SHA-256", b"c=biws,r=abc,p=cA==", b"e=other-error"), scratch)
    assert child_values(token_items(dissection)[1]) == [SCRAM, ("scram_error", "other-error")]
    (expert,) = warnings_and_errors(dissection.kafka_experts)
    assert (expert.name, expert.severity, expert.message) == (
        names.SASL_FAILED,
        "warning",
        "The broker reports: other-error",
    )


def test_oauthbearer(tshark: Tshark, scratch: Path) -> None:
    message = bearer({"sub": "alice"}, b"signature", b"traceId=7", b"host=broker")
    dissection = dissect(tshark, exchange("OAUTHBEARER", message), scratch)
    assert child_values(token_items(dissection)[0]) == [
        OAUTH,
        ("sasl_gs2_header", "n,,"),
        ("jwt_header", '{"alg":"RS256"}'),
        ("jwt_claims", '{"sub": "alice"}'),
        ("oauthbearer_extension", "traceId=7"),
        ("oauthbearer_extension", "host=broker"),
    ]
    assert warnings_and_errors(dissection.kafka_experts) == []


def test_oauthbearer_with_an_opaque_token(tshark: Tshark, scratch: Path) -> None:
    dissection = dissect(tshark, exchange("OAUTHBEARER", b"n,,\1auth=Bearer 0123456789\1\1"), scratch)
    assert child_values(token_items(dissection)[0]) == [
        OAUTH,
        ("sasl_gs2_header", "n,,"),
        ("oauthbearer_token", "********"),
    ]
    assert warnings_and_errors(dissection.kafka_experts) == []


def test_oauthbearer_error(tshark: Tshark, scratch: Path) -> None:
    """The client acknowledges the error with a single 0x01 byte (RFC 7628)."""
    error = b'{"status":"invalid_token"}'
    capture = exchange("OAUTHBEARER", bearer({}, b""), error)
    connection = Connection(capture, client_port=50001).open()
    handshake(connection, "OAUTHBEARER")
    authenticate(connection, b"\1")
    dissection = dissect(tshark, capture, scratch)
    assert child_values(token_items(dissection)[1]) == [OAUTH, ("oauthbearer_error", error.decode())]
    assert child_values(token_items(dissection)[2]) == [OAUTH]
    assert [(expert.name, expert.message) for expert in warnings_and_errors(dissection.kafka_experts)] == [
        (names.SASL_FAILED, f"The broker reports: {error.decode()}")
    ]


@pytest.mark.parametrize(
    "mechanism, message, text",
    [
        ("PLAIN", b"alice", "Malformed PLAIN message: expected authorization ID, user and password separated by NUL"),
        ("PLAIN", b"\0\0\0", "Malformed PLAIN message: expected authorization ID, user and password separated by NUL"),
        ("SCRAM-SHA-256", b"n,,alice", "Malformed SCRAM message"),
        ("SCRAM-SHA-256", b"\xff\xfe", "Malformed SCRAM message"),
        ("SCRAM-SHA-256", b"c=biws,", "Malformed SCRAM message"),
        ("SCRAM-SHA-256", b"r=x,s=y,i=many", "The iteration count is not a valid number"),
        ("SCRAM-SHA-256", b"r=x,s=y,i=99999999999", "The iteration count is not a valid number"),
        ("OAUTHBEARER", b"{}", "Malformed OAUTHBEARER message: expected a GS2 header"),
        (
            "OAUTHBEARER",
            b"n,,\1auth=Bearer x",
            "Malformed OAUTHBEARER message: expected key-value pairs separated by 0x01",
        ),
        ("OAUTHBEARER", b"n,,\1auth=Bearer ey!.e30.\1\1", "JSON Web Token part is not valid base64"),
    ],
)
def test_malformed(tshark: Tshark, scratch: Path, mechanism: str, message: bytes, text: str) -> None:
    dissection = dissect(tshark, exchange(mechanism, message), scratch)
    assert [(expert.name, expert.message) for expert in warnings_and_errors(dissection.kafka_experts)] == [
        (names.SASL_MALFORMED, text)
    ]
    assert dissection.malformed == []
    assert len(dissection.pdus) == 4


def test_nonempty_plain_response_is_flagged(tshark: Tshark, scratch: Path) -> None:
    """PLAIN has no server data (RFC 4616), but some brokers send some, in SaslAuthenticate or as a raw token."""
    capture = exchange("PLAIN", b"\0alice\0secret", b"\0\0\0\0")
    for port, server_token in (50001, b"\0\0\0\0"), (50002, b""):
        connection = Connection(capture, client_port=port).open()
        handshake(connection, "PLAIN", version=0)
        send_raw_tokens(connection, b"\0alice\0secret", server_token)
    dissection = dissect(tshark, capture, scratch)
    assert [(expert.name, expert.message) for expert in warnings_and_errors(dissection.kafka_experts)] == [
        (names.SASL_MALFORMED, "PLAIN response is not empty: clients may reject it")
    ] * 2


def test_user_name_with_invalid_utf8(tshark: Tshark, scratch: Path) -> None:
    """The client controls the user name. XML parsing turns the line feed in the PDML attribute into a space."""
    dissection = dissect(tshark, exchange("PLAIN", b"\0al\xffi\nce\0secret"), scratch)
    assert ("sasl_user", "al\ufffdi ce") in child_values(token_items(dissection)[0])
    assert {expert.name for expert in dissection.kafka_experts} == {names.BAD_UTF8}
    infos = [info for _, _, info in tshark.columns(dissection.path, ["-Y", "kafka.sasl_user && kafka.request_key"])]
    assert infos == ['SaslAuthenticate v2 Request, PLAIN, user "al\ufffdi\\x0ace"']


def test_long_names_are_shortened_in_info(tshark: Tshark, scratch: Path) -> None:
    dissection = dissect(tshark, exchange("PLAIN", b"\0" + "ä".encode() * 100 + b"\0secret"), scratch)
    (info,) = [info for _, _, info in tshark.columns(dissection.path, ["-Y", "kafka.sasl_user && kafka.request_key"])]
    assert info == f"SaslAuthenticate v2 Request, PLAIN, user {'ä' * 30}…"
    assert ("sasl_user", "ä" * 100) in child_values(token_items(dissection)[0])


def test_unknown_mechanisms_are_not_decoded(tshark: Tshark, scratch: Path) -> None:
    dissection = dissect(tshark, exchange("CUSTOM", b'{"version":"2020_10_22"}', b"{}"), scratch)
    assert [child_values(item) for item in token_items(dissection)] == [[("sasl_mechanism", "CUSTOM")]] * 2
    # Any part of the token could be secret, so all of it is masked.
    assert [item.show for item in token_items(dissection)] == [(b"*" * 24).hex(":"), (b"*" * 2).hex(":")]
    shown = dissect(
        tshark, exchange("CUSTOM", b'{"version":"2020_10_22"}'), scratch, ["-o", "kafka.show_passwords:TRUE"]
    )
    assert token_items(shown)[0].show == b'{"version":"2020_10_22"}'.hex(":")
    assert dissection.kafka_experts == []


def test_raw_tokens(tshark: Tshark, scratch: Path) -> None:
    """After SaslHandshake v0, tokens are sent without Kafka headers until authentication completes."""
    capture = Capture()
    connection = Connection(capture).open()
    handshake(connection, "SCRAM-SHA-256", version=0)
    send_raw_tokens(connection, b"n,,n=alice,r=x", b"r=xy,s=cw==,i=4096", b"c=biws,r=xy,p=cA==", b"v=dg==")
    handshake(connection, "PLAIN", version=0, correlation_id=5)
    send_raw_tokens(connection, b"\0bob\0secret", b"")
    dissection = dissect(tshark, capture, scratch)
    assert [child_values(item)[0][1] for item in token_items(dissection)] == ["SCRAM-SHA-256"] * 4 + ["PLAIN"] * 2
    assert [child_values(item)[-1] for item in token_items(dissection)] == [
        ("scram_nonce", "x"),
        ("scram_iterations", "4096"),
        ("scram_client_proof", "********"),
        ("scram_server_signature", "********"),
        MASKED,
        ("sasl_mechanism", "PLAIN"),
    ]
    infos = [info for _, _, info in tshark.columns(dissection.path, ["-Y", "kafka.sasl_authentication"])]
    assert infos == [
        "SASL token, SCRAM-SHA-256, user alice",
        *["SASL token, SCRAM-SHA-256"] * 3,
        "SASL token, PLAIN, user bob",
        "SASL token, PLAIN",
    ]


def test_capture_without_handshake(tshark: Tshark, scratch: Path) -> None:
    """If the handshake was not captured, the mechanism is inferred from the client's token."""
    capture = Capture()
    for number, message in enumerate([b"\0alice\0secret", b"n,,n=alice,r=x", bearer({}, b"s"), b"unknown"]):
        authenticate(Connection(capture, client_port=50000 + number).open(), message, b"r=x,s=cw==,i=1")
    dissection = dissect(tshark, capture, scratch)
    shown = [child_values(item) for item in token_items(dissection)]
    assert shown[0] == [("sasl_authorization_id", ""), ("sasl_user", "alice"), MASKED]
    assert shown[2][1] == ("sasl_user", "alice")
    assert shown[3][-1] == ("scram_iterations", "1")
    assert shown[4][-1] == ("jwt_claims", "{}")
    assert shown[6] == shown[7] == []


@pytest.mark.parametrize("passes", [(), ("-2",)])
def test_later_mechanism_does_not_affect_earlier_tokens(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    authenticate(connection, b"what is this")
    authenticate(connection, b"\0alice\0secret", correlation_id=3)
    handshake(connection, "SCRAM-SHA-256", correlation_id=4)
    authenticate(connection, b"n,,n=bob,r=x", b"r=xy,s=cw==,i=4096", correlation_id=5)
    dissection = dissect(tshark, capture, scratch, passes)
    users = [[value for name, value in child_values(item) if name == "sasl_user"] for item in token_items(dissection)]
    assert users == [[], [], ["alice"], [], ["bob"], []]
    assert token_items(dissection)[0].show == (b"*" * len("what is this")).hex(":")


@pytest.mark.parametrize(
    "nonce, flagged_frames", [(b"abcDEF", []), (b"abcabcDEF", [5, 6]), (b"abc", [5, 6]), (b"abcDEG", [5, 6])]
)
def test_scram_nonce(tshark: Tshark, scratch: Path, nonce: bytes, flagged_frames: list[int]) -> None:
    """A nonce mismatch is flagged on the request and its rejection, which would otherwise suggest a bad password."""
    capture = Capture()
    connection = Connection(capture)
    handshake(connection, "SCRAM-SHA-256")
    authenticate(connection, b"n,,n=alice,r=abc", b"r=abcDEF,s=c2FsdA==,i=4096")
    connection.request(authenticate_request(b"c=biws,r=" + nonce + b",p=cHJvb2Y=", 3))
    connection.response(authenticate_response(error=58, message="Authentication failed", correlation_id=3))
    experts = dissect(tshark, capture, scratch).kafka_experts
    frames = [expert.frame for expert in experts if expert.name == names.SASL_WRONG_NONCE]
    assert frames == flagged_frames


def test_scram_nonce_in_raw_tokens(tshark: Tshark, scratch: Path) -> None:
    capture = Capture()
    connection = Connection(capture)
    handshake(connection, "SCRAM-SHA-256", version=0)
    send_raw_tokens(connection, b"n,,n=alice,r=abc", b"r=abcDEF,s=c2FsdA==,i=4096", b"c=biws,r=abcabcDEF,p=cHJvb2Y=")
    experts = dissect(tshark, capture, scratch).kafka_experts
    assert [expert.frame for expert in experts if expert.name == names.SASL_WRONG_NONCE] == [5]


def test_rejected_handshake_is_a_failure(tshark: Tshark, scratch: Path) -> None:
    pcap = Capture()
    handshake(Connection(pcap, client_port=50000).open(), "PLAIN")
    handshake(Connection(pcap, client_port=50001).open(), "GSSAPI", error=33)
    rows = tshark.fields(pcap.write(scratch / "rejected.pcap"), ["tcp.dstport"], ["-Y", "kafka.sasl_failed"])
    assert [row["tcp.dstport"] for row in rows] == [["50001"]]
