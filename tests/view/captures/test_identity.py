# SPDX-License-Identifier: GPL-2.0-or-later
"""Responses inherit the identity fields of their request, and messages carry the connection's SASL user."""

import pytest

from tests.common.manifest import capture
from tests.common.pdus import DissectedPdu
from tests.common.splitter import REQUEST, RESPONSE
from tests.common.tshark import Tshark
from tests.view.captures.sample import View

IDENTITY_FIELDS = (
    "kafka.client_id",
    "kafka.consumer_group",
    "kafka.group_id",
    "kafka.member_id",
    "kafka.transactional_id",
)
EMPTY_VALUES = {"", "[ Null ]"}


def request_identity(shown: DissectedPdu, name: str) -> set[str]:
    """Returns the request's value for an identity field, or an empty set if it is absent or ambiguous."""
    values = set(shown.item.display_values(name)) if name != "kafka.client_id" else {shown.value(name)}
    return values - EMPTY_VALUES - {None} if len(values) == 1 else set()


def is_duplicated(shown: DissectedPdu, name: str) -> bool:
    """Returns whether a generated field duplicates one in the response body.

    Client IDs are exempt: those in a response body describe other clients.
    """
    if name == "kafka.client_id":
        return False
    generated = [child.show for child in shown.item.children if child.name == name and child.size == 0]
    return any(shown.item.display_values(name).count(value) > 1 for value in generated)


def test_response_inherits_request_identity(view: View) -> None:
    for pdus in (view.shown, view.shown_two_pass):
        requests = {(s.frame, s.correlation_id): s for found in pdus.values() for s in found if s.direction == REQUEST}
        failures = []
        for shown in (s for found in pdus.values() for s in found if s.direction == RESPONSE):
            request = requests.get((shown.number("kafka.request_frame"), shown.correlation_id))
            for name in IDENTITY_FIELDS if request else ():
                actual = shown.item.display_values(name)
                if not request_identity(request, name) <= set(actual) or is_duplicated(shown, name):
                    failures.append((shown.frame, name, request_identity(request, name), actual))
        assert failures == []


def test_group_filter_matches_requests_and_responses(tshark: Tshark) -> None:
    """The matches include FindCoordinator (API key 10) and MEMBER_ID_REQUIRED (error 79)."""
    fields = ("kafka.request_key", "kafka.response_key", "kafka.error")
    options = ["-Y", 'kafka.consumer_group == "connect-mini-sink"']
    for passes in ([], ["-2"]):
        rows = tshark.fields(capture("connect-4.4-two-workers").path, fields, [*passes, *options])
        requests, responses = ([key for row in rows for key in row[name]] for name in fields[:2])
        assert len(responses) == 27
        assert sorted(requests) == sorted(responses)
        assert "10" in requests
        assert any("79" in row["kafka.error"] for row in rows)


@pytest.mark.parametrize(
    ("name", "users"),
    [
        ("java-4.4-sasl-plain", {"admin", "alice"}),
        ("java-4.4-sasl-scram256", {"alice"}),
        ("java-4.4-sasl-oauthbearer", {"alice"}),
        ("broker-0.10.2-sasl-v0-scram", {"alice"}),
    ],
)
def test_authenticated_user_is_on_later_messages(tshark: Tshark, name: str, users: set[str]) -> None:
    """Once a SASL token names the user, every later message on the connection carries that name."""
    sample = capture(name)
    fields = ("tcp.stream", "kafka.sasl_user", "kafka.sasl_authentication")
    for passes in ([], ["-2"]):
        authenticated: set[str] = set()
        later = 0
        for row in tshark.fields(sample.path, fields, [*sample.options, *passes, "-Y", "kafka"]):
            stream, user = row["tcp.stream"][0], set(row["kafka.sasl_user"])
            assert user <= users and (user or stream not in authenticated)
            later += stream in authenticated and not row["kafka.sasl_authentication"]
            authenticated |= {stream} if user else set()
        assert later > 5
