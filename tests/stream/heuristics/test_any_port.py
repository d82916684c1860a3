# SPDX-License-Identifier: GPL-2.0-or-later
"""The heuristics detect Kafka on unconfigured ports, over TCP and TLS, without false positives."""

from pathlib import Path

import pytest

from tests.common.dissection import dissect, warnings_and_errors
from tests.common.manifest import SampleCapture, capture
from tests.common.marks import PASSES
from tests.common.messages import (
    compact,
    metadata_request,
    metadata_response,
    produce_request,
    produce_response,
    request,
)
from tests.common.other_protocols import CONVERSATIONS, add_connection, dcerpc, random_bytes, smpp
from tests.common.pcap_writer import Capture, Connection
from tests.common.tls import Conversation, Tls, encrypt_conversation
from tests.common.tshark import Tshark
from tests.stream.heuristics.kafka_conversation import KAFKA, KAFKA_HEADERS, headers

PORT = 39077
FIELDS = [
    "frame.number",
    "kafka.len",
    "kafka.api_key",
    "kafka.api_version",
    "kafka.response.version",
    "kafka.correlation_id",
    "kafka.request_frame",
]
# These captures include the start of each connection. In others, the heuristic misses data before the first request.
ON_OTHER_PORTS = [
    "java-4.4-nonstd-port-19092",
    "broker-0.8.2-oldproducer-gzip",
    "broker-0.10.2-sarama",
    "broker-0.10.2-sasl-v0-scram",
    "broker-2.3-kcat",
    "go-franz-4.4-tls13-dsb",
]


@pytest.mark.parametrize("name", ON_OTHER_PORTS)
def test_real_captures(tshark: Tshark, name: str) -> None:
    sample: SampleCapture = capture(name)
    found = tshark.fields(sample.path, FIELDS)
    assert sum(len(row["kafka.len"]) for row in found) > 10
    assert found == tshark.fields(sample.path, FIELDS, sample.options)
    assert found == tshark.fields(sample.path, FIELDS, ["-2"])


@pytest.mark.parametrize("name", ["cluster-4.4-update-voter-jbod", "cluster-4.4-leader-change"])
def test_real_captures_midstream(tshark: Tshark, name: str) -> None:
    """These captures start at or inside responses. No other heuristic may claim the connections."""
    sample: SampleCapture = capture(name)
    others = [protocol for _, protocol, _ in tshark.columns(sample.path) if protocol not in ("Kafka", "TCP")]
    assert others == []
    requests_only = ["-Y", "kafka.request_key"]
    assert len(tshark.columns(sample.path, requests_only)) == len(
        tshark.columns(sample.path, [*sample.options, *requests_only])
    )
    unanswered = len(tshark.columns(sample.path, ["-2", "-Y", "kafka.no_response"]))
    assert unanswered == len(tshark.columns(sample.path, [*sample.options, "-2", "-Y", "kafka.no_response"]))


def test_raw_sasl_tokens_are_not_lbmsrs(tshark: Tshark) -> None:
    """The LBMSRS dissector would wait for more data, and so hide the requests that follow."""
    rows = tshark.fields(capture("broker-0.9-sasl-gssapi").path, ["kafka.request_key"], ["-Y", "kafka.request_key"])
    assert [row["kafka.request_key"] for row in rows] == [["3"], ["0"]]


@PASSES
def test_after_smpp(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """After a match, the SMPP heuristic is tried first and would claim Produce requests."""
    pcap = Capture()
    smpp_frames = add_connection(pcap, smpp(), 39078)
    kafka_frames = add_connection(pcap, KAFKA, PORT, 50001)
    dissection = dissect(tshark, pcap, scratch, passes)
    assert all("smpp" in dissection.protocols(frame) for frame in smpp_frames)
    assert headers(dissection) == KAFKA_HEADERS
    assert [pdu.frame for pdu in dissection.pdus] == kafka_frames


@PASSES
@pytest.mark.parametrize("correlation_id", [3, 5000])
def test_producer_midstream(tshark: Tshark, scratch: Path, correlation_id: int, passes: tuple[str, ...]) -> None:
    """Produce requests resemble SMPP regardless of their correlation IDs."""
    pcap = Capture()
    smpp_frames = add_connection(pcap, smpp(), 39078)
    connection = Connection(pcap, server_port=PORT)
    connection.skip("client", 100)
    for number in range(4):
        connection.request(produce_request(correlation_id + number, b""))
        connection.response(produce_response(correlation_id + number))
    dissection = dissect(tshark, pcap, scratch, passes)
    assert all("smpp" in dissection.protocols(frame) for frame in smpp_frames)
    assert headers(dissection) == [(0, correlation_id + number) for number in range(4) for _ in range(2)]


@PASSES
def test_not_dcerpc(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """From its version byte on, a v5 request header resembles DCE/RPC.

    The DCE/RPC heuristic must not run on Kafka ports: it would wait for more data and consume the next message.
    """
    pcap = Capture()
    dcerpc_frames = add_connection(pcap, dcerpc(), PORT)
    connection = Connection(pcap)
    connection.skip("client", 7)
    names = compact("apache-kafka-java") + compact("4.4.0") + b"\0"
    connection.request(request(18, 5, 0, names, tags=b"\0")[7:])
    (frame,) = connection.request(metadata_request(1, ["orders"]))
    connection.response(metadata_response(1, ["orders"]))
    dissection = dissect(tshark, pcap, scratch, passes)
    assert all("dcerpc" in dissection.protocols(number) for number in dcerpc_frames)
    assert headers(dissection) == [(3, 1), (3, 1)]
    assert dissection.pdus[0].frame == frame


@pytest.mark.parametrize("conversation, protocol", [(dcerpc(), "dcerpc"), (smpp(), "smpp")], ids=["dcerpc", "smpp"])
def test_other_heuristics_with_kafka_disabled(
    tshark: Tshark, scratch: Path, conversation: Conversation, protocol: str
) -> None:
    """With Kafka disabled, other heuristics are not suppressed, even on the Kafka port."""
    pcap = Capture()
    frames = add_connection(pcap, conversation, 9092)
    path = pcap.write(scratch / "test.pcap")
    options = ["--disable-protocol", "kafka", "-Y", protocol]
    assert [number for number, _, _ in tshark.columns(path, options)] == frames


@PASSES
@pytest.mark.parametrize("conversation", [KAFKA, smpp()], ids=["kafka", "smpp"])
def test_inside_tls(tshark: Tshark, scratch: Path, conversation: Conversation, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    add_connection(pcap, smpp(), 39078)
    key_log = scratch / "keys"
    frames = add_connection(pcap, encrypt_conversation(conversation, key_log), PORT, 50001)
    dissection = dissect(tshark, pcap, scratch, [*passes, "-o", f"tls.keylog_file:{key_log}"])
    assert headers(dissection) == (KAFKA_HEADERS if conversation is KAFKA else [])
    assert all("tls" in dissection.protocols(frame) for frame in frames)
    assert dissection.malformed == []


@PASSES
@pytest.mark.parametrize("is_coalesced", [False, True])
def test_length_in_its_own_tls_record(scratch: Path, is_coalesced: bool, passes) -> None:
    """Java clients before 2.8 write the length separately."""
    # Wireshark 4.0 takes some of the other protocols for RDP, and then leaks memory, also without the plugin.
    tshark = Tshark(extra_env=(("LSAN_OPTIONS", "detect_leaks=0"),))
    pcap = Capture()
    key_log = scratch / "keys"
    for number, conversation in enumerate([KAFKA, *(build() for build in CONVERSATIONS.values())]):
        send = Tls(key_log).connection()
        segments = []
        for from_client, payload in conversation:
            *handshake, length = send(from_client, payload[:4])
            rest = send(from_client, payload[4:])
            if is_coalesced and rest:
                length = from_client, length[1] + rest.pop(0)[1]
            segments += [*handshake, length, *rest]
        add_connection(pcap, segments, PORT + number)
    dissection = dissect(tshark, pcap, scratch, [*passes, "-o", f"tls.keylog_file:{key_log}"])
    assert headers(dissection) == KAFKA_HEADERS
    assert [expert for expert in warnings_and_errors(dissection.experts) if expert.name.startswith("kafka.")] == []


@PASSES
def test_tls_without_keys(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    frames = add_connection(pcap, encrypt_conversation(KAFKA, scratch / "keys"), PORT)
    dissection = dissect(tshark, pcap, scratch, passes)
    assert dissection.items == []
    assert all("tls" in dissection.protocols(frame) for frame in frames)


@PASSES
def test_other_protocols(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    for number, build in enumerate(CONVERSATIONS.values()):
        add_connection(pcap, build(), 39100 + number)
        add_connection(pcap, [(not from_client, payload) for from_client, payload in build()], 39200 + number)
    rows = tshark.fields(pcap.write(scratch / "test.pcap"), ["frame.number", "kafka"], passes)
    assert len(rows) > 300
    assert [row["frame.number"] for row in rows if row["kafka"]] == []


@PASSES
def test_random_bytes(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    for seed in range(20):
        add_connection(pcap, random_bytes(seed, 500), 39100 + seed)
    rows = tshark.fields(pcap.write(scratch / "test.pcap"), ["frame.number", "kafka"], passes)
    assert [row["frame.number"] for row in rows if row["kafka"]] == []


def test_heuristic_disabled(tshark: Tshark, scratch: Path) -> None:
    pcap = Capture()
    add_connection(pcap, KAFKA, PORT)
    assert headers(dissect(tshark, pcap, scratch)) == KAFKA_HEADERS
    assert dissect(tshark, pcap, scratch, ["--disable-heuristic", "kafka_tcp"]).items == []
    assert dissect(tshark, pcap, scratch, ["-o", "kafka.use_builtin:TRUE"]).items == []
