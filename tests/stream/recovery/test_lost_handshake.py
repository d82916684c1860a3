# SPDX-License-Identifier: GPL-2.0-or-later
"""Raw SASL tokens follow a SaslHandshake v0 request even if its response was not captured."""

from pathlib import Path

from tests.common.dissection import dissect
from tests.common.marks import PASSES
from tests.common.messages import SASL_HANDSHAKE, framed, metadata_request, metadata_response, request, string
from tests.common.pcap_writer import Capture, Connection
from tests.common.tshark import Tshark


@PASSES
def test_token_is_not_a_request(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(request(SASL_HANDSHAKE, 0, 1, string("PLAIN")))
    connection.skip("server", 21)
    (token,) = connection.request(framed(b"\0alice\0secret"))
    connection.skip("server", 4)
    connection.request(metadata_request(2, ["orders"]))
    connection.response(metadata_response(2, ["orders"]))
    dissection = dissect(tshark, pcap, scratch, passes)
    (token_pdu,) = [pdu for pdu in dissection.pdus if pdu.frame == token]
    assert token_pdu.direction is None
    assert token_pdu.item.display_values("kafka.sasl_user") == ["alice"]
    assert token_pdu.item.display_values("kafka.sasl_password") == ["********"]
    assert [(pdu.api_key, pdu.direction) for pdu in dissection.pdus][-2:] == [(3, "request"), (3, "response")]
