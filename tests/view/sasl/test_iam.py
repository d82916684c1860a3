# SPDX-License-Identifier: GPL-2.0-or-later
"""AWS_MSK_IAM: the signature and security token are masked, and everything else is shown."""

from pathlib import Path

from tests.common.cases import case
from tests.common.dissection import dissect
from tests.common.pcap_writer import Capture, Connection
from tests.common.sasl import authenticate, child_values, token_items
from tests.common.tshark import Tshark

MASK = "*" * 8


def test_changed_principal(tshark: Tshark) -> None:
    role = "IAM.arn:aws:sts::000000000000:assumed-role/shop/session-"
    expected = {
        "kafka.sasl_user": {"MADEUPKEYID1", "MADEUPKEYID2"},
        "kafka.iam_credential": {f"MADEUPKEYID{i}/20231114/eu-west-1/kafka-cluster/aws4_request" for i in (1, 2)},
        "kafka.iam_date": {"20231114T221320Z"},
        "kafka.iam_expires": {"900"},
        "kafka.iam_security_token": {MASK},
        "kafka.iam_signature": {MASK},
        "kafka.iam_request_id": {"11111111-2222-3333-4444-555555555555"},
    }
    rows = tshark.fields(case("iam-principal-changed"), [*expected, "kafka.error_message"])
    assert {name: {value for row in rows for value in row[name]} for name in expected} == expected
    message = f"Cannot change principals during re-authentication from {role}1001: {role}1002"
    assert [message] in [row["kafka.error_message"] for row in rows]


def test_any_member_order_without_handshake(tshark: Tshark, scratch: Path) -> None:
    """Public members between the secrets are not mistaken for echoed secrets in the response."""
    token = rb'{"x-amz-signature":"a\"b","version":"2020_10_22", "x-amz-credential":"KEY\/1","new":7}'
    capture = Capture()
    authenticate(Connection(capture).open(), token, b'{"version":"2020_10_22"}')
    request, response = (dict(child_values(item)) for item in token_items(dissect(tshark, capture, scratch)))
    assert response == {"sasl_mechanism": "AWS_MSK_IAM", "iam_version": "2020_10_22"}
    assert request == response | {
        "sasl_user": "KEY",
        "iam_signature": MASK,
        "iam_credential": r"KEY\/1",
        "iam_other": MASK,
    }
