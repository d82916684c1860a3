# SPDX-License-Identifier: GPL-2.0-or-later
"""Wireshark's credentials table lists the frame, user and mechanism of each authentication, but never a password."""

from pathlib import Path

import pytest

from tests.common.manifest import capture
from tests.common.pcap_writer import Capture, Connection
from tests.common.sasl import authenticate, handshake
from tests.common.tshark import Tshark


def credential_rows(tshark: Tshark, path: Path, *options: str) -> list[list[str]]:
    lines = tshark.read(path, [*options, "-q", "-z", "credentials"]).text.splitlines()
    return [line.split() for line in lines if line[:1].isdigit()]


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("java-4.4-sasl-plain", ["11", "Kafka", "admin", "PLAIN"]),
        ("java-4.4-sasl-scram256", ["11", "Kafka", "alice", "SCRAM-SHA-256"]),
        ("java-4.4-sasl-oauthbearer", ["10", "Kafka", "alice", "OAUTHBEARER"]),
        ("java-4.4-sasl-gssapi", ["15", "Kafka", "alice@EXAMPLE.COM", "GSSAPI"]),
        ("broker-0.9-sasl-gssapi", ["8", "Kafka", "alice@EXAMPLE.COM", "GSSAPI"]),
        ("broker-0.10.2-sasl-v0-scram", ["12", "Kafka", "alice", "SCRAM-SHA-256"]),
    ],
)
def test_authentications_are_listed(tshark: Tshark, name: str, expected: list[str]) -> None:
    sample = capture(name)
    rows = credential_rows(tshark, sample.path, *sample.options)
    assert rows[0] == expected
    # One row per connection, regardless of how many tokens the mechanism exchanges.
    streams = {
        row["tcp.stream"][0]
        for row in tshark.fields(sample.path, ["tcp.stream"], [*sample.options, "-Y", "kafka.sasl_user"])
    }
    assert len(rows) == len(streams)
    assert credential_rows(tshark, sample.path, *sample.options, "-2", "-o", "kafka.show_passwords:TRUE") == rows


def test_control_characters_are_escaped(tshark: Tshark, scratch: Path) -> None:
    """A user name must not be able to inject terminal escape sequences."""
    pcap = Capture()
    connection = Connection(pcap).open()
    handshake(connection, "PLAIN")
    authenticate(connection, b"\0al\x1b[2Jice\0secret")
    ((_, _, user, _),) = credential_rows(tshark, pcap.write(scratch / "synthetic.pcap"))
    assert user == "al\\033[2Jice"
