# SPDX-License-Identifier: GPL-2.0-or-later
"""A masked secret does not leak through any other output, even from segmented, malformed or truncated messages.

Raw packet bytes are out of scope: TCP's fields, and the byte range of an item that encloses a secret.
"""

import base64
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.common.messages import array, int16, int32, request, response, string
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import Batch, sample_records
from tests.common.translation import add_broker_leg
from tests.common.tshark import REPO, Item, Tshark, scratch_dir
from tests.view.masking.scenarios import HARMLESS, RAW, REJECTION, SECRET, UNIT, build_capture, secret_records

FRAGMENT = RAW[1 : 1 + len(UNIT)].decode()
ENCODINGS = [
    FRAGMENT,
    FRAGMENT.encode().hex(),
    FRAGMENT.encode().hex(":"),
    *(base64.b64encode(RAW[start : start + 12]).decode() for start in range(len(UNIT))),
]
LEAK = re.compile("|".join(map(re.escape, ENCODINGS)))
PCAP_HEADER_SIZE = 24

# The fields that contain a secret in the test capture when masking is disabled.
SECRET_FIELDS = {
    "kafka.body",
    "kafka.config_value",
    "kafka.continuation",
    "kafka.error_message",
    "kafka.iam_other",
    "kafka.iam_security_token",
    "kafka.iam_signature",
    "kafka.message_value",
    "kafka.oauthbearer_extension",
    "kafka.oauthbearer_token",
    "kafka.problem",
    "kafka.request_data",
    "kafka.response_data",
    "kafka.salted_password",
    "kafka.server_key",
    "kafka.stored_key",
    "kafka.sasl_authentication",
    "kafka.sasl_password",
    "kafka.scram_extension",
    "kafka.token_hmac",
    "kafka.truncated_content",
    "kafka.undecoded",
}


@pytest.fixture(scope="module")
def capture() -> Path:
    """All scenarios, once in full and once truncated by a snapshot length."""
    path = build_capture(262144, "10.0.0.1").write(scratch_dir() / "scenarios.pcap")
    truncated = build_capture(150, "10.0.0.9").write(path.with_name("truncated.pcap"))
    path.write_bytes(path.read_bytes() + truncated.read_bytes()[PCAP_HEADER_SIZE:])
    return path


@pytest.fixture(scope="module")
def names(tshark: Tshark) -> list[str]:
    """The Info column and all Kafka string and bytes fields, except those of findings, which need -2."""
    rows = (row.split("\t") for row in tshark.run(["-G", "fields"]).text.splitlines())
    kafka = {row[2] for row in rows if row[2].startswith("kafka.") and row[3] in ("FT_STRING", "FT_BYTES")}
    return ["_ws.col.Info", *sorted(name for name in kafka if not name.startswith("kafka.finding"))]


def leaking_fields(tshark: Tshark, capture: Path, names: list[str], *options: str) -> set[str]:
    field_args = [argument for name in names for argument in ("-e", name)]
    text = tshark.read(capture, [*options, "-T", "fields", *field_args]).text
    rows = (line.split("\t") for line in text.splitlines() if LEAK.search(line))
    return {name for row in rows for name, cell in zip(names, row, strict=True) if LEAK.search(cell)}


def _encloses(item: Item) -> bool:
    return not item.name or item.name == "kafka" or any(child.name != "_ws.expert" for child in item.children)


def trees(tshark: Tshark, capture: Path) -> Iterator[str]:
    for packet in tshark.pdml(capture, ["-J", "kafka"]):
        for proto in packet.named("kafka"):
            for item in proto.walk():
                yield f"{item.name} {item.show} {item.showname} {'' if _encloses(item) else item.value}"


def test_the_preference_shows_secrets(tshark: Tshark, capture: Path, names: list[str]) -> None:
    """Also serves as a positive control for the leak detection in the other tests."""
    assert leaking_fields(tshark, capture, names, "-o", "kafka.show_passwords:TRUE") == SECRET_FIELDS


def test_no_value_has_a_secret(tshark: Tshark, capture: Path, names: list[str]) -> None:
    assert leaking_fields(tshark, capture, names) == set()


def test_no_copy_has_a_secret(tshark: Tshark, scratch: Path, names: list[str]) -> None:
    """Less is tracked for the copy of a translated connection."""
    path = add_broker_leg(build_capture(262144, "10.0.0.1").frames).write(scratch / "copies.pcap")
    assert "kafka.error_message" in leaking_fields(
        tshark, path, names, "-Y", "kafka.copy", "-o", "kafka.show_passwords:TRUE"
    )
    assert leaking_fields(tshark, path, names) == set()


def test_no_tree_has_a_secret(tshark: Tshark, capture: Path) -> None:
    assert {line[:200] for line in trees(tshark, capture) if LEAK.search(line)} == set()


def test_no_text_has_a_secret(tshark: Tshark, capture: Path) -> None:
    """Checks the packet list, trees and expert infos in two-pass mode with TCP reassembly disabled."""
    no_reassembly = ("-o", "tcp.desegment_tcp_streams:FALSE")
    text = tshark.read(capture, [*no_reassembly, "-2", "-P", "-V", "-O", "kafka", "-z", "expert"]).text
    assert {line.strip()[:200] for line in text.splitlines() if LEAK.search(line)} == set()
    assert f" Data: {HARMLESS.hex()}\n" in text
    assert f"Error Message: {REJECTION}{'*' * len(SECRET)}\n" in text


def test_no_record_has_a_secret(tshark: Tshark, capture: Path) -> None:
    """Checks -z kafka,records, which reads records without a tree."""

    def lines(*options: str) -> list[str]:
        return tshark.run(["-r", capture, *options, "-q", "-z", "kafka,records"], check_stderr=False).text.splitlines()

    assert {line[:200] for line in lines() if LEAK.search(line)} == set()
    assert any(LEAK.search(line) for line in lines("-o", "kafka.show_passwords:TRUE"))


def test_no_rule_reveals_a_secret(tshark: Tshark, capture: Path) -> None:
    """The rule for windowed keys decodes any bytes."""
    rule = ["-o", 'uat:kafka_payload_rules:"*","value","time-window","",""']
    copy = scratch_dir() / "copied.log"
    copy.write_bytes(bytes(Batch(sample_records(40))) + bytes(Batch(secret_records(), base_offset=40)))
    for path in capture, copy:
        options = [*rule, "-O", "kafka", "-z", "kafka,records,decode=yes", "-z", "kafka,schemas"]
        assert not LEAK.search(tshark.read(path, options, check_stderr=False).text)
    for options in ["-Tfields", "-e", "kafka.decoded"], ["-q", "-z", "kafka,records,decode=yes"]:
        assert LEAK.search(tshark.read(copy, [*rule, *options, "-o", "kafka.show_passwords:TRUE"]).text)
        assert not LEAK.search(tshark.read(copy, [*rule, *options]).text)


@pytest.mark.parametrize("directory", ["copy", "ticket-4711", "kafka-1"])
def test_no_copied_log_has_a_secret(tshark: Tshark, names: list[str], directory: str) -> None:
    """A metadata log is masked regardless of the name of its directory."""
    path = scratch_dir() / directory / "copied.log"
    path.parent.mkdir()
    path.write_bytes(bytes(Batch(secret_records())) + bytes(Batch(secret_records(), base_offset=100)))
    path.chmod(0o644)
    assert leaking_fields(tshark, path, names, "-o", "kafka.show_passwords:TRUE") >= {"kafka.config_value"}
    assert leaking_fields(tshark, path, names) == set()
    for options in ["-V"], ["-q", "-z", "kafka,records"]:
        assert not LEAK.search(tshark.read(path, options).text)


def test_ordinary_configs_stay_readable(tshark: Tshark, scratch: Path) -> None:
    configs = {
        "cleanup.policy": "compact",
        "listener.name.outside.ssl.protocol": "TLSv1.3",
        "listener.name.outside.plain.sasl.server.callback.handler.class": "com.example.Handler",
        "message.format.version": "2.8-IV1",
        "retention.mss": "-1000",
        "kafka.server.ReplicaManager": "DEBUG",
    }
    entries = array([string(name) + string(value) for name, value in configs.items()])
    pcap = Capture()
    Connection(pcap).open().request(request(33, 1, 1, array([b"\4" + string("1") + entries]) + b"\0"))
    rows = tshark.fields(pcap.write(scratch / "configs.pcap"), ["kafka.config_value"])
    assert rows[-1]["kafka.config_value"] == list(configs.values())


def test_plugin_configs_hide_neither_a_password_nor_the_topic(tshark: Tshark, scratch: Path) -> None:
    """The request has more masked values than are stored for the response."""
    configs = [*((f"plugin.option{i}", "orders") for i in range(40)), ("ssl.key.password", "hunter2")]
    entries = array([string(name) + string(value) for name, value in configs])
    connection = Connection(Capture()).open()
    topic = string("orders") + int32(1) + int16(1) + array([]) + entries
    connection.request(request(19, 1, 1, array([topic]) + int32(1000) + b"\0"))
    connection.response(response(1, array([string("orders") + int16(40) + string("Invalid value hunter2")])))
    path = connection.capture.write(scratch / "create.pcap")
    assert "hunter2" not in tshark.read(path, ["-O", "kafka"]).text
    assert tshark.fields(path, ["kafka.topic_name"])[-1]["kafka.topic_name"] == ["orders"]


METADATA = bytes(Batch(secret_records()))
DAMAGED_LOGS = {
    "truncated first record": METADATA[: METADATA.index(RAW) + 20],
    "truncated last record": METADATA[:-20],
    "missing start": METADATA[70:] + METADATA,
    "wrong length": METADATA[:10] + b"\0\x70" + METADATA[12:],
    "hole": bytes(2_000_000) + METADATA + METADATA[70:],
    "after user records": bytes(Batch(sample_records(40))) + METADATA,
}


@pytest.mark.parametrize("damage", DAMAGED_LOGS)
def test_no_damaged_log_has_a_secret(tshark: Tshark, damage: str) -> None:
    path = scratch_dir() / "00000000000000000000.log"
    path.write_bytes(DAMAGED_LOGS[damage])
    text = tshark.read(path, ["-T", "json", "-J", "kafka"]).text
    assert ("__cluster_metadata" in text) == (damage != "after user records")
    assert not LEAK.search(text)


def test_the_text_recommended_for_sharing_has_no_records(tshark: Tshark) -> None:
    (options,) = re.findall(r"`tshark -r capture.pcapng (.*?)`", (REPO / "docs/secrets.md").read_text(encoding="utf-8"))
    path = REPO / "captures" / "java-4.4-produce-fetch-none.pcapng"
    assert "key-1" in tshark.read(path, ["-V"]).text
    assert "key-1" not in tshark.read(path, options.split()).text
