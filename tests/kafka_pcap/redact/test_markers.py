# SPDX-License-Identifier: GPL-2.0-or-later
"""No marker that is planted in a private place survives kafka-pcap redact, and the messages around it do."""

import copy
import re
import shlex
import shutil
import ssl
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from random import Random
from struct import pack
from types import SimpleNamespace

import pytest

from tests.common import manifest, sasl
from tests.common.marks import sweeps
from tests.common.messages import compact, int32, request
from tests.common.pcap_writer import CLIENT
from tests.common.tshark import REPO, Tshark, plugin_dir
from tests.kafka_pcap.redact import conversations
from tests.kafka_pcap.redact.markers import Contents, Markers
from tests.kafka_pcap.redact.running import redact
from tests.stream.transport import packets, replay, scenarios
from tests.stream.transport.packets import Encapsulation, Pcapng, Segment
from tests.stream.transport.scenarios import INCOMPLETE, SCENARIOS, Scenario, fixed
from tests.view.masking.scenarios import Messages
from tools.schema import privacy
from tools.schema.resolve import resolve

pytestmark = pytest.mark.usefixtures("installed")

START_NS = 1_700_000_000 * 10**9
TLS_APPLICATION_DATA, PUSH_TELEMETRY = 23, 72
REAL_SAMPLES = re.compile("produce-fetch|0.10.2-java|0.9-kcat|sasl-[^o]|token|telemetry|kafkago")
REAL_BYTES = ("kafka.message_value", "kafka.header_value", "kafka.token_hmac", "kafka.metrics")
REAL_TEXT = ("kafka.sasl_password", "kafka.scram_salt", "kafka.scram_client_proof", "kafka.scram_server_signature")
NAMES = ("kafka.topic_name", "kafka.client_id", "kafka.consumer_group", "kafka.header_key", "kafka.sasl_user")
PLAIN = Scenario(ack_every=0, end=packets.FIN)
MALFORMED = replace(PLAIN, limitation="what is malformed need not be decoded after redaction")
ALL_KINDS = (
    conversations.corpus,
    conversations.envelopes,
    conversations.internal_topics,
    conversations.records,
    conversations.credentials,
    conversations.masked_secrets,
    conversations.opaque_data,
    conversations.unusual_records,
)


def lossy(random: Random, segments: Iterable[Segment]) -> Iterator[Segment]:
    return (segment for segment in segments if random.random() > 0.15)


def late_start(random: Random, segments: Iterable[Segment]) -> Iterator[Segment]:
    """Starts each direction of each connection at a random byte."""
    for segment in segments:
        skipped = random.randrange(len(segment.data)) if segment.data and segment.offset == 0 else 0
        yield replace(segment, offset=segment.offset + skipped, data=segment.data[skipped:])


IMPAIRMENTS = {
    "lossy": replace(PLAIN, size=fixed(150), transforms=(lossy,), limitation=INCOMPLETE),
    "late start": replace(PLAIN, syn=False, transforms=(late_start,), limitation=INCOMPLETE),
    "truncated": replace(PLAIN, encapsulation=Encapsulation(snaplen=230), limitation=INCOMPLETE),
}


class Planted:
    """A capture under construction, and its markers."""

    def __init__(self, tshark: Tshark, folder: Path, seed: str) -> None:
        self.tshark, self.path, self.key_log = tshark, folder / "planted.pcapng", folder / "planted.keys"
        self.key_log.touch()
        self.markers, self.file = Markers(seed), Pcapng()
        self.networks = 0
        self.decodable: dict[str, slice] = {}  # the frames that must keep their messages and records

    def add(
        self, talks: Iterable[Messages], scenario: Scenario = PLAIN, change: Callable[[bytes], bytes] = bytes
    ) -> None:
        """Sends each conversation over a connection of its own. `change` is applied to each frame."""
        writes = [replay.Write(0, i, side == CLIENT, data) for i, talk in enumerate(talks) for side, data in talk]
        endpoints = [((1, 40000 + i), (2, scenarios.KAFKA_PORT)) for i in range(writes[-1].connection + 1)]
        self.replay(SimpleNamespace(writes=writes, endpoints=endpoints), scenario, change)

    def replay(self, traffic: replay.Traffic, scenario: Scenario, change: Callable[[bytes], bytes] = bytes) -> None:
        self.networks += 1
        random, first, link = self.markers.random, self.file.packet_count, scenario.encapsulation
        writes = replay.tcp_writes(traffic, scenario, random, self.key_log)
        for write in writes:
            # Whoever has the original keys could read ciphertext that survives. TLS 1.2 starts it with a counter.
            if scenario.tls and write.data[0] == TLS_APPLICATION_DATA:
                self.markers.add("ciphertext", write.data[13 : 5 + int.from_bytes(write.data[3:5], "big")])
        segments = replay.segments(writes, scenario, random)
        for transform in scenario.transforms:
            segments = transform(random, segments)
        for segment in segments:
            ends = scenario.endpoints(segment.connection, traffic.endpoints[segment.connection])
            for frame in link.frames(segment, ends, self.networks, self.file.packet_count):
                self.add_frame(change(frame), link)
        if not scenario.limitation and not scenario.options:
            self.decodable[self.markers.scope] = slice(first, self.file.packet_count)

    def add_frame(self, frame: bytes, link: Encapsulation = PLAIN.encapsulation) -> None:
        self.file.add(START_NS + self.file.packet_count * 10**5, link.link, frame, link.snaplen)

    def values(self, fields: Sequence[str], display_filter: str = "kafka") -> dict[str, set[str]]:
        """Returns the unmasked values of each field in the frames added so far."""
        copy.copy(self.file).write(self.path)
        rows = self.tshark.fields(self.path, fields, ["-o", "kafka.show_passwords:TRUE", "-Y", display_filter])
        return {field: {value for row in rows for value in row[field]} for field in fields}

    def check(self, visible: float = 1, keys: str = "embedded", options: Sequence[str | Path] = ()) -> None:
        """
        Requires that the search finds the markers in the input and none in the output.

        visible: the share of markers that the input must reveal. Those of the decodable parts must all be found.
        keys: how the command gets the TLS keys: "embedded", "file" or "none".
        """
        self.markers.scope = "key log"
        if keys == "embedded":
            self.markers.add_secrets(self.key_log)
        self.file.write(self.path, self.key_log.read_bytes() if keys == "embedded" else b"")
        before = Contents(self.tshark, self.path, ["-o", f"tls.keylog_file:{self.key_log}"])
        found = self.markers.found(before.data)
        assert len(found) / len(self.markers.labels) >= visible
        missing = [label for marker, label in self.markers.labels.items() if marker not in found]
        assert [label for label in missing if label.partition(": ")[0] in self.decodable] == []

        self.markers.add_secrets(self.key_log)
        options = [*options, "--keylog", self.key_log] if keys == "file" else options
        after = Contents(self.tshark, redact(self.path, *options)[0])
        leaks = [f"{label}: {marker[:40]!r}" for marker, label in self.markers.found(after.data).items()]
        assert not leaks, "\n".join([f"{len(leaks)} markers survived", *leaks[:50]])
        assert len(after.structure) == len(before.structure)
        if keys != "none":
            assert any(map(any, after.structure))
            assert [
                name for name, part in self.decodable.items() if after.structure[part] != before.structure[part]
            ] == []


@pytest.fixture
def planted(tshark: Tshark, scratch: Path, request: pytest.FixtureRequest) -> Planted:
    return Planted(tshark, scratch, request.node.name)


def everyday(markers: Markers) -> list[Messages]:
    """Returns a PLAIN authentication, and records in all formats and codecs."""
    login = conversations.Conversation()
    sasl.handshake(login, "PLAIN")
    sasl.authenticate(login, b"\0alice\0" + markers.text("password"))
    return [login, *conversations.records(markers)]


def test_every_message(planted: Planted) -> None:
    for kind in ALL_KINDS:
        planted.markers.scope = kind.__name__
        planted.add(kind(planted.markers), MALFORMED if kind is conversations.unusual_records else PLAIN)
    planted.check()


@pytest.mark.sweep
def test_other_shapes_of_every_message(planted: Planted) -> None:
    planted.add(conversations.corpus(planted.markers, lambda pdu: pdu.shape != "full"))
    planted.check()


@pytest.mark.slow
@pytest.mark.parametrize("whole_corpus", sweeps([False, True], quick=[False]))
def test_incomplete_messages(planted: Planted, whole_corpus: bool) -> None:
    for name, scenario in IMPAIRMENTS.items():
        for kind in ALL_KINDS if whole_corpus else ALL_KINDS[2:]:
            planted.markers.scope = f"{name}, {kind.__name__}"
            planted.add(kind(planted.markers), scenario)
    planted.check(visible=0.4)


@pytest.mark.slow
@pytest.mark.parametrize("seed", sweeps(range(2), quick=[0]))
def test_mutated_messages(planted: Planted, seed: int) -> None:
    markers = planted.markers
    markers.random.seed(seed)
    for kind in ALL_KINDS:
        markers.scope = kind.__name__
        planted.add(conversations.mutated(markers.random, kind(markers)), MALFORMED)
    markers.scope = "mutated records"
    planted.add(conversations.mutated_records(markers), MALFORMED)
    # A NUL inside a password can turn its start into the user name of a well-formed token.
    markers.exempt(planted.values(["kafka.sasl_user"])["kafka.sasl_user"])
    planted.check(visible=0.7)


@pytest.mark.slow
def test_mutated_packet_headers(planted: Planted) -> None:
    random = Random(0)

    def change(frame: bytes) -> bytes:
        position = random.randrange(12, 400)
        return frame[:position] + random.randbytes(1) + frame[position + 1 :] if position < len(frame) else frame

    for link in packets.LINKS:
        planted.markers.scope = link
        scenario = replace(MALFORMED, size=fixed(100), encapsulation=Encapsulation(link))
        planted.add([talk for _ in range(4) for talk in everyday(planted.markers)], scenario, change)
    planted.check(visible=0.7)


@pytest.mark.sweep
def test_transports(planted: Planted) -> None:
    def connect(endpoints: scenarios.Endpoints) -> Iterator[tuple[bool, bytes]]:
        header = b"\r\nProxy-Authorization: Basic %s\r\n\r\n" % planted.markers.text("proxy password")
        yield True, b"CONNECT broker:9092 HTTP/1.1" + header
        yield False, b"HTTP/1.1 200 OK\r\nSet-Cookie: %s\r\n\r\n" % planted.markers.text("proxy cookie")

    def proxy(endpoints: scenarios.Endpoints) -> Iterator[tuple[bool, bytes]]:
        ((_, header),) = scenarios.proxy_v2(endpoints)
        yield True, header[:15] + b"\x27" + header[16:] + b"\xe0\0\x18" + planted.markers.binary("PROXY TLV")

    extra = {
        "proxy with a password": Scenario(preamble=connect, endpoints=scenarios.server_at(3128)),
        "PROXY 2 with a TLV": Scenario(preamble=proxy),
    }
    for name, scenario in (SCENARIOS | extra).items():
        if not scenario.tls:
            planted.markers.scope = name
            planted.add(everyday(planted.markers), scenario)
    # These packets are overwritten whole. The second has IPv6 under the protocol number of IPv4.
    del planted.decodable["IP fragments"], planted.decodable["IP in IP, IPv6"]
    planted.check(visible=0.9)


@pytest.mark.parametrize("keys", sweeps(["embedded", "file", "none"], quick=["file", "none"]))
def test_tls(planted: Planted, keys: str) -> None:
    for name, scenario in SCENARIOS.items():
        if scenario.tls and (keys == "embedded" or re.search("any size|resumption|key update", name)):
            planted.markers.scope = name
            planted.add(everyday(planted.markers), scenario)
    for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
        for name, scenario in IMPAIRMENTS.items():
            planted.markers.scope = f"{version.name}, {name}"
            planted.add(everyday(planted.markers), replace(scenario, tls={"version": version, "record": fixed(400)}))
    planted.check(visible=0.5, keys=keys)


def test_bytes_outside_tcp_payloads(planted: Planted) -> None:
    new, file = planted.markers.either, planted.file
    planted.add(everyday(planted.markers), change=lambda frame: frame + new("Ethernet trailer"))
    for label, options in (("unknown TCP option", b"\1\1\xfd\x1a"), ("TCP option padding", bytes(4))):
        planted.markers.scope = label
        planted.add(everyday(planted.markers), Scenario(encapsulation=Encapsulation(options=options + new(label))))
    planted.markers.scope = "file"
    for frame in (
        packets.udp(9092, new("UDP")),
        packets.udp(4789, new("not VXLAN")),
        packets.tunnel(1, b"\x08" + bytes(7) + new("ICMP")),
        packets.tunnel(253, new("unknown IP protocol")),
        packets.ethernet(packets.ip4(bytes(4), bytes(4), 6, new("lone fragment"), fragment=100)),
        packets.ethernet(packets.ip6(bytes(4), bytes(4), 60, b"\x3b\3\x1e\x1c" + bytes(4) + new("IPv6 option"))),
        packets.MAC_ADDRESSES + b"\x88\xb5" + new("unknown EtherType"),
    ):
        planted.add_frame(frame)

    def comment(label: str) -> bytes:
        return pack("<HH", 1, 24) + planted.markers.text(f"comment of {label}") + bytes(4)

    frame = packets.udp(9, bytes(2))
    header = pack("<5I", packets.INTERFACES.index(1), *divmod(START_NS, 1 << 32), len(frame), len(frame))
    file.block(6, header + frame + comment("a packet"))
    file.block(1, pack("<HHI", 1, 0, 0) + comment("an interface"))
    file.block(5, bytes(12) + comment("statistics"))
    file.block(4, bytes(4) + comment("name resolution"))
    file.block(10, pack("<II", 0x57474B4C, 24) + planted.markers.text("WireGuard keys"))
    file.block(0x4242, new("unknown block"))
    file.block(0x0A0D0D0A, pack("<IHHq", 0x1A2B3C4D, 1, 0, -1) + comment("a section"))
    planted.check()


@pytest.mark.sweep
def test_real_traffic(planted: Planted) -> None:
    """The markers are the contents and credentials of the sample captures, except where they share text with a name."""
    traffic = replay.Traffic([sample for sample in manifest.captures() if REAL_SAMPLES.search(sample.name)])
    planted.replay(traffic, PLAIN)
    values = planted.values([*REAL_BYTES, *REAL_TEXT, *NAMES], "not kafka.record_type")
    for field in (*REAL_BYTES, *REAL_TEXT):
        contents = map(bytes.fromhex if field in REAL_BYTES else str.encode, values[field] - {"<MISSING>"})
        assert [planted.markers.add(field, value[:200]) for value in contents if len(set(value[:200])) >= 8]
    planted.markers.exempt(name for field in NAMES for name in values[field])
    for name, scenario in (IMPAIRMENTS | {"TLS": replace(PLAIN, tls={"version": ssl.TLSVersion.TLSv1_3})}).items():
        planted.markers.scope = name
        planted.replay(traffic, scenario)
    planted.check()


@pytest.mark.slow
def test_wrong_classification_is_detected(planted: Planted, scratch: Path) -> None:
    table = privacy.table(resolve(REPO / "schema", REPO / "plugin" / "wire" / "schema" / "meaning.h"))
    right, wrong = (bytes([0, *classes.values()]) for classes in (table, table | {"PushTelemetryRequest.Metrics": 1}))
    plugins = shutil.copytree(plugin_dir(), scratch / "plugins")
    for library in plugins.glob("*/epan/kafka.so"):
        assert library.read_bytes().count(right) == 1
        library.write_bytes(library.read_bytes().replace(right, wrong))
    wrapper = scratch / "tshark"
    command = Tshark(extra_env=(("WIRESHARK_PLUGIN_DIR", str(plugins)),)).command([])
    wrapper.write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
    wrapper.chmod(0o755)

    body = bytes(16) + int32(1) + bytes(2) + compact(planted.markers.text("metrics")) + b"\0"
    planted.add([[(CLIENT, request(PUSH_TELEMETRY, 0, 1, body, tags=b"\0"))], *everyday(planted.markers)])
    with pytest.raises(AssertionError, match=r"^1 markers survived\n.*: metrics: "):
        planted.check(options=["--tshark", wrapper])
