# SPDX-License-Identifier: GPL-2.0-or-later
"""No output format reveals a password or the secret part of a token unless kafka.show_passwords is set.

The tests search all Kafka items for secrets in text and hex form. The TCP payload and the hex dump are not masked.
"""

import json
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.common.dissection import dissect
from tests.common.manifest import capture
from tests.common.marks import PASSES
from tests.common.messages import request, uvarint
from tests.common.pcap_writer import Capture, Connection
from tests.common.sasl import AUTHENTICATE, PASSWORD, PLAIN, authenticate, bearer, handshake, send_raw_tokens
from tests.common.tshark import Tshark

SIGNATURE = b"sign-that-is-secret"
ENCODED = "c2lnbi10aGF0LWlzLXNlY3JldA"
OPAQUE = "an-opaque-token"
SHOW = ("-o", "kafka.show_passwords:TRUE")

Output = Callable[[Tshark, Path, tuple[str, ...]], str]


def verbose(tshark: Tshark, path: Path, options: tuple[str, ...]) -> str:
    return tshark.read(path, [*options, "-V"]).text


def columns(tshark: Tshark, path: Path, options: tuple[str, ...]) -> str:
    return tshark.read(path, list(options)).text


def pdml(tshark: Tshark, path: Path, options: tuple[str, ...]) -> str:
    """Returns the text attributes of all Kafka items, including `value`, the packet bytes that an item covers."""
    found = []
    for packet in tshark.pdml(path, list(options)):
        for proto in packet.named("kafka"):
            found += [f"{item.show} {item.showname} {item.value}" for item in proto.walk()]
    return "\n".join(found)


def _kafka(node: object) -> Iterator[object]:
    if isinstance(node, dict):
        for name, child in node.items():
            if name == "kafka":
                yield child
            else:
                yield from _kafka(child)
    elif isinstance(node, list):
        for child in node:
            yield from _kafka(child)


def as_json(tshark: Tshark, path: Path, options: tuple[str, ...]) -> str:
    document = json.loads(tshark.read(path, [*options, "-T", "json"]).text)
    return json.dumps(list(_kafka(document)), ensure_ascii=False)


def elastic(tshark: Tshark, path: Path, options: tuple[str, ...]) -> str:
    lines = tshark.read(path, [*options, "-T", "ek"]).text.splitlines()
    return json.dumps([list(_kafka(json.loads(line))) for line in lines], ensure_ascii=False)


def fields(tshark: Tshark, path: Path, options: tuple[str, ...]) -> str:
    names = [row.split("\t")[2] for row in tshark.run(["-G", "fields"]).text.splitlines() if row.startswith("F\t")]
    selected = [
        name for name in names if (name.startswith("kafka.") and "sasl" in name) or "jwt" in name or "oauth" in name
    ]
    assert {"kafka.sasl_password", "kafka.sasl_authentication"} <= set(selected)
    selected += ["kafka", "kafka.undecoded", "kafka.problem", "kafka.body", "kafka.tagged_field_data", "_ws.col.Info"]
    rows = tshark.fields(path, selected, options)
    return "\n".join(" ".join(value) for row in rows for value in row.values())


def experts(tshark: Tshark, path: Path, options: tuple[str, ...]) -> str:
    return tshark.read(path, [*options, "-q", "-z", "expert"]).text


OUTPUTS: list[Output] = [verbose, columns, pdml, as_json, elastic, fields, experts]


def encodings(secret: str) -> list[str]:
    raw = secret.encode()
    return [secret, raw.hex(), raw.hex(":")]


def write_capture(scratch: Path) -> Path:
    """Writes a capture with valid and malformed credentials in valid and malformed messages."""
    pcap = Capture()
    ports = iter(range(50000, 51000))

    def connect(mechanism: str | None, version: int = 1) -> Connection:
        connection = Connection(pcap, client_port=next(ports)).open()
        if mechanism is not None:
            handshake(connection, mechanism, version)
        return connection

    secret = PASSWORD.encode()
    for message in (PLAIN, b"bob" + PLAIN, secret, b"\0" + secret, PLAIN + b"\0more", b"\0\0" + secret):
        authenticate(connect("PLAIN"), message)
        send_raw_tokens(connect("PLAIN", 0), message)
    # NUL is used as a terminator or as padding, which puts the password in the position of the user name.
    for padding in (b"\0", b"\0\0\0"):
        authenticate(connect("PLAIN"), b"alice\0" + secret + padding)
        send_raw_tokens(connect("PLAIN", 0), b"alice\0" + secret + padding)
    # No handshake, as in a capture that starts midstream.
    authenticate(connect(None), PLAIN)
    authenticate(connect(None), bearer({"sub": "alice"}, SIGNATURE))
    authenticate(connect("OAUTHBEARER"), bearer({"sub": "alice"}, SIGNATURE, b"traceId=7"))
    authenticate(connect("OAUTHBEARER"), f"n,,\1auth=Bearer {OPAQUE}\1\1".encode())
    authenticate(connect("OAUTHBEARER"), f"n,,\1auth=Bearer {OPAQUE}".encode())
    authenticate(connect("OAUTHBEARER"), f"auth=Bearer {OPAQUE}".encode())
    # A capitalized key, a duplicate key, a token for the wrong mechanism, and an unknown mechanism.
    authenticate(connect("OAUTHBEARER"), f"n,,\1Auth=Bearer {OPAQUE}\1\1".encode())
    authenticate(connect("OAUTHBEARER"), f"n,,\1auth=Bearer x\1auth=Bearer {OPAQUE}\1\1".encode())
    authenticate(connect("SCRAM-SHA-256"), PLAIN)
    authenticate(connect("plain"), PLAIN)
    # Wrong lengths, trailing bytes, and an unknown version.
    connect("PLAIN").request(request(AUTHENTICATE, 2, 2, uvarint(120) + PLAIN + b"\0", tags=b"\0"))
    connect("PLAIN").request(request(AUTHENTICATE, 2, 2, uvarint(4) + PLAIN + b"\0", tags=b"\0"))
    connect("PLAIN").request(request(AUTHENTICATE, 2, 2, uvarint(1) + b"\0" + PLAIN, tags=b"\0"))
    connect("PLAIN").request(request(AUTHENTICATE, 9, 2, uvarint(1) + PLAIN, tags=b"\0"))
    return pcap.write(scratch / "synthetic.pcap")


SECRETS = [*encodings(PASSWORD), *encodings(ENCODED), *encodings(OPAQUE)]


@PASSES
@pytest.mark.parametrize("output", OUTPUTS, ids=lambda output: output.__name__)
def test_nothing_shows_a_secret(tshark: Tshark, scratch: Path, output: Output, passes: tuple[str, ...]) -> None:
    text = output(tshark, write_capture(scratch), passes)
    assert "Sasl" in text or "alice" in text or "SASL" in text  # guards against empty output
    assert [secret for secret in SECRETS if secret in text] == []


@pytest.mark.parametrize("output", [verbose, pdml, as_json, elastic, fields], ids=lambda output: output.__name__)
def test_preference_shows_secrets(tshark: Tshark, scratch: Path, output: Output) -> None:
    text = output(tshark, write_capture(scratch), SHOW)
    assert PASSWORD in text
    assert OPAQUE in text
    assert any(encoding in text for encoding in encodings(ENCODED)[1:]) or output is verbose


@pytest.mark.parametrize("output", [columns, experts], ids=lambda output: output.__name__)
def test_columns_and_expert_infos_never_show_secrets(tshark: Tshark, scratch: Path, output: Output) -> None:
    text = output(tshark, write_capture(scratch), SHOW)
    assert [secret for secret in SECRETS if secret in text] == []


@pytest.mark.parametrize("output", OUTPUTS, ids=lambda output: output.__name__)
@pytest.mark.parametrize(
    "name, secret",
    [
        ("java-4.4-sasl-plain", "admin-secret"),
        ("java-4.4-sasl-failure", "wrong"),
        ("java-4.4-sasl-reauth", "alice-secret"),
        ("broker-0.10.2-sasl-v0-librdkafka", "alice-secret"),
        ("raw-4.4-sasl-mechs", "alice-secret"),
    ],
)
def test_real_captures(tshark: Tshark, output: Output, name: str, secret: str) -> None:
    sample = capture(name)
    text = output(tshark, sample.path, tuple(sample.options))
    assert [encoding for encoding in encodings(secret) if encoding in text] == []


def test_echoed_substrings_are_masked(tshark: Tshark, scratch: Path) -> None:
    """A broker may echo any substring of a secret. The rest of its error message stays readable."""
    secret = "correct-password-battery"
    parts = [secret[start : start + 12] for start in range(len(secret) - 11)] + [secret[3:], secret[:-3], secret]
    pcap = Capture()
    for number, part in enumerate(parts):
        connection = Connection(pcap, client_port=50000 + number).open()
        handshake(connection, "PLAIN")
        authenticate(connection, b"\0alice\0" + secret.encode(), error=58, message=f"Wrong password <{part}> of alice")
    path = pcap.write(scratch / "parts.pcap")
    texts = [value for row in tshark.fields(path, ["kafka.error_message"]) for value in row["kafka.error_message"]]
    assert len(texts) == len(parts)
    assert set(texts) == {f"Wrong password <{'*' * len(part)}> of alice" for part in parts}
    assert [part for part in parts if part in verbose(tshark, path, ())] == []


def test_masked_bytes(tshark: Tshark, scratch: Path) -> None:
    """The masked value has the original length, but the item's byte range ends before the secret."""
    pcap = Capture()
    connection = Connection(pcap).open()
    handshake(connection, "PLAIN")
    authenticate(connection, PLAIN)
    (masked,) = [
        i for s in dissect(tshark, pcap, scratch).pdus for i in s.item.all("kafka.sasl_authentication") if i.show
    ]
    assert masked.show == (b"\0alice\0" + b"*" * len(PASSWORD)).hex(":")
    assert masked.size == len(b"\0alice\0")
    shown = dissect(tshark, pcap, scratch, SHOW).pdus
    (plain,) = [i for s in shown for i in s.item.all("kafka.sasl_authentication") if i.show]
    assert plain.show == PLAIN.hex(":")
    assert plain.size == len(PLAIN)
    assert [i.show for s in shown for i in s.item.all("kafka.sasl_password")] == [PASSWORD]


@pytest.mark.parametrize("output", [verbose, pdml, as_json, elastic, fields], ids=lambda output: output.__name__)
@pytest.mark.parametrize("reply", ["v={}", "v={},", "?,v={}", "e=bad-proof {1}"])
def test_scram_proof_and_signature(tshark: Tshark, scratch: Path, output: Output, reply: str) -> None:
    proof = "dGhlLWNsaWVudC1wcm9vZg"
    pcap = Capture()
    connection = Connection(pcap).open()
    handshake(connection, "SCRAM-SHA-256")
    authenticate(connection, f"c=biws,r=a,p={proof}".encode(), reply.format(ENCODED, proof).encode())
    path = pcap.write(scratch / "scram.pcap")
    secrets = encodings(proof) + encodings(ENCODED)
    masked, shown = output(tshark, path, ()), output(tshark, path, SHOW)
    assert [secret for secret in secrets if secret in masked] == []
    assert any(secret in shown for secret in secrets)
