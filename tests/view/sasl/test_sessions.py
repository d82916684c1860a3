# SPDX-License-Identifier: GPL-2.0-or-later
"""Authentication failures, session lifetimes, and re-authentication (KIP-368)."""

from pathlib import Path

import pytest

from tests.common import expert_names as names
from tests.common.dissection import Dissection, dissect, warnings_and_errors
from tests.common.messages import heartbeat_request, heartbeat_response
from tests.common.pcap_writer import Capture, Connection
from tests.common.sasl import PLAIN, authenticate, handshake
from tests.common.tshark import Item, Tshark

FAILED, UNSUPPORTED = 58, 33


def items_named(dissection: Dissection, name: str) -> list[Item]:
    return [item for shown in dissection.pdus for item in shown.item.all(name)]


def reauthentication_notes(dissection: Dissection) -> list[tuple[int, str]]:
    return [
        (expert.frame, expert.message) for expert in dissection.experts if expert.name == names.SASL_REAUTHENTICATION
    ]


def test_failure(tshark: Tshark, scratch: Path) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    handshake(connection, "PLAIN")
    authenticate(connection, PLAIN, error=FAILED, message="Invalid username or password")
    dissection = dissect(tshark, capture, scratch)
    (failure,) = [expert for expert in dissection.kafka_experts if expert.name == names.SASL_FAILED]
    assert (failure.severity, failure.message) == ("warning", "The broker reports: Invalid username or password")
    (message,) = [item for item in items_named(dissection, "kafka.error_message") if item.show]
    assert (failure.pos, failure.size) == (message.pos, message.size)
    assert tshark.columns(dissection.path, ["-Y", "kafka"])[-1][2] == (
        "SaslAuthenticate v2 Response, PLAIN, SASL_AUTHENTICATION_FAILED"
    )
    # The message also appears in the expert statistics, which run without a visible tree.
    report = tshark.read(dissection.path, ["-q", "-z", "expert"]).text
    assert "The broker reports: Invalid username or password" in report


def test_unsupported_mechanism(tshark: Tshark, scratch: Path) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    handshake(connection, "GSSAPI", error=UNSUPPORTED)
    dissection = dissect(tshark, capture, scratch)
    assert [expert.name for expert in warnings_and_errors(dissection.kafka_experts)] == [
        names.error("UNSUPPORTED_SASL_MECHANISM"),
        names.SASL_FAILED,
    ]
    assert [item.show for item in items_named(dissection, "kafka.sasl_mechanism")] == [
        "GSSAPI",
        "PLAIN",
        "SCRAM-SHA-256",
    ]


@pytest.mark.parametrize(
    "lifetime, text, end",
    [
        (3_600_000, "3600000ms (1 hour)", "2023-11-14T23:13:20.007000000Z"),
        (2500, "2500ms (2.500000000 seconds)", "2023-11-14T22:13:22.507000000Z"),
        (0, "0ms (no expiry)", None),
    ],
)
def test_session_lifetime(tshark: Tshark, scratch: Path, lifetime: int, text: str, end: str | None) -> None:
    """The session expires at the time of the response plus the lifetime."""
    capture = Capture()
    connection = Connection(capture).open()
    handshake(connection, "PLAIN")
    authenticate(connection, PLAIN, lifetime=lifetime)
    dissection = dissect(tshark, capture, scratch)
    (item,) = items_named(dissection, "kafka.session_lifetime_ms")
    assert item.show == str(lifetime)
    assert item.showname.endswith(text)
    ends = [_iso(child.show) for child in item.children if child.name == "kafka.session_end"]
    assert ends == ([] if end is None else [end])


def _iso(text: str) -> str:
    """Normalizes the date format of Wireshark before 4.6 to ISO 8601."""
    return text.replace("Nov 14, 2023 ", "2023-11-14T").replace(" UTC", "Z")


@pytest.mark.parametrize("lifetime", [-1, (1 << 63) - 1])
def test_out_of_range_lifetimes(tshark: Tshark, scratch: Path, lifetime: int) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    handshake(connection, "PLAIN")
    authenticate(connection, PLAIN, lifetime=lifetime)
    dissection = dissect(tshark, capture, scratch)
    assert [item.show for item in items_named(dissection, "kafka.session_lifetime_ms")] == [str(lifetime)]
    assert dissection.malformed == []


@pytest.mark.parametrize("passes", [(), ("-2",)])
def test_reauthentication(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    handshake(connection, "PLAIN")
    authenticate(connection, PLAIN, lifetime=2500)
    connection.request(heartbeat_request(3))
    connection.response(heartbeat_response(3))
    handshake(connection, "PLAIN", correlation_id=4)
    authenticate(connection, PLAIN, correlation_id=5, error=FAILED, message="Expired")
    # The rejected attempt does not count as the previous authentication.
    handshake(connection, "SCRAM-SHA-256", correlation_id=6)
    authenticate(connection, b"n,,n=alice,r=x", b"r=xy,s=cw==,i=4096", correlation_id=7)
    authenticate(connection, b"c=biws,r=xy,p=cA==", b"v=dg==", correlation_id=8)
    handshake(connection, "SCRAM-SHA-256", correlation_id=9)
    dissection = dissect(tshark, capture, scratch, passes)
    text = "Re-authentication: this connection was last authenticated in frame {}"
    assert reauthentication_notes(dissection) == [(10, text.format(7)), (14, text.format(7)), (20, text.format(19))]
    assert [item.show for item in items_named(dissection, "kafka.sasl_previous_authentication")] == ["7", "7", "19"]
    mechanisms = [item.show for item in items_named(dissection, "kafka.sasl_mechanism")]
    assert mechanisms.count("SCRAM-SHA-256") == 2 + 4 + 4  # handshakes, tokens, mechanisms offered by the broker


def test_authentication_state_is_per_connection(tshark: Tshark, scratch: Path) -> None:
    capture = Capture()
    for port in (50000, 50001):
        connection = Connection(capture, client_port=port).open()
        handshake(connection, "PLAIN")
        authenticate(connection, PLAIN)
    assert reauthentication_notes(dissect(tshark, capture, scratch)) == []
