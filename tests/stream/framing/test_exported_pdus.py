# SPDX-License-Identifier: GPL-2.0-or-later
"""A file from Export PDUs reopens with the same messages as the capture that it came from."""

from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from random import Random

import pytest

from tests.common import manifest
from tests.common.cases import case
from tests.common.coverage import omissions
from tests.common.marks import PASSES, sweeps
from tests.common.messages import heartbeat_request, heartbeat_response, produce_request, produce_response
from tests.common.pcap_reader import frames
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.records import Batch, Record
from tests.common.tables import pick, table
from tests.common.tls import encrypt_conversation
from tests.common.translation import add_broker_leg, read_packets
from tests.common.tshark import Tshark, scratch_dir

LAYERS = pytest.mark.parametrize("layer", [4, 7])
FIELDS = ["kafka.correlation_id", "kafka.request_key", "kafka.response_key", "kafka.message_value", "kafka.truncated"]
SAMPLES = [
    "go-franz-4.4-tls13-dsb",
    "hard-reorder",
    "hard-7byte-segments",
    "hard-snaplen200",
    "broker-0.10.2-sasl-v0-scram",
]


def export(tshark: Tshark, path: Path, layer: int, options: Sequence[str] = ()) -> Path:
    copy = scratch_dir() / "exported.pcapng"
    tshark.read(path, [*options, "-U", f"OSI layer {layer}", "-w", copy])
    return copy


def contents(tshark: Tshark, path: Path, options: Sequence[str] = ()) -> Counter[tuple[str, str]]:
    rows = tshark.fields(path, FIELDS, options)
    return Counter((name, value) for row in rows for name, values in row.items() for value in values)


def record_counts(path: Path, options: Sequence[str] = ()) -> list[tuple]:
    rows = table(path, "topics", options, check_stderr=False)
    return sorted((pick(row, "topic", "partition", "api", "client_id", "records") for row in rows), key=str)


@PASSES
@LAYERS
def test_display_filter(tshark: Tshark, layer: int, passes: tuple[str, ...]) -> None:
    """One of the four requests is completed by a retransmission."""
    path, options = case("framing/retransmission"), ["-Y", "kafka.api_key == 0 && tcp.dstport == 9092"]
    found = contents(tshark, export(tshark, path, layer, [*passes, *options]), passes)
    assert found == contents(tshark, path, options)
    assert found["kafka.request_key", "0"] == 4


@LAYERS
@pytest.mark.parametrize("relative", ["TRUE", "FALSE"])
@pytest.mark.parametrize("order", [(0, 1, 2, 3), (3, 2, 1, 0), (2, 0, 3, 1), (0, 1, 3, 2)], ids=str)
def test_reordered_segments(tshark: Tshark, scratch: Path, order: tuple[int, ...], relative: str, layer: int) -> None:
    connection = Connection(Capture()).open()
    connection.request(heartbeat_request(1))
    start, stream = connection.sent[CLIENT], produce_request(2, bytes(Batch([Record(value=b"v" * 800)])))
    parts = [stream[:500], stream[500:], heartbeat_request(3), heartbeat_request(4)]
    for index in order:
        connection.segment(CLIENT, start + sum(map(len, parts[:index])), parts[index])
    path = connection.capture.write(scratch / "reordered.pcap")
    found = contents(tshark, export(tshark, path, layer, ["-o", f"tcp.relative_sequence_numbers:{relative}"]))
    assert found == contents(tshark, path)
    assert [found["kafka.correlation_id", number] for number in "1234"] == [1] * 4


@PASSES
@pytest.mark.parametrize("name", sweeps([sample.name for sample in manifest.captures()], SAMPLES))
def test_sample_captures(tshark: Tshark, name: str, passes: tuple[str, ...]) -> None:
    """The file is read without any option, such as the ports or the TLS keys."""
    sample = manifest.capture(name)
    copy = export(tshark, sample.path, 7, [*passes, *sample.options])
    assert contents(tshark, copy, passes) == contents(tshark, sample.path, [*passes, *sample.options])
    assert record_counts(copy, passes) == record_counts(sample.path, [*passes, *sample.options])
    assert "no reassembly" not in omissions(tshark, copy)


def test_each_packet_is_one_message(tshark: Tshark) -> None:
    copy = export(tshark, case("framing/retransmission"), 7)
    rows = tshark.fields(copy, ["kafka.len", "exported_pdu.exported_pdu"])
    assert len(rows) == 8
    for row in rows:
        assert [str(len(row["exported_pdu.exported_pdu"][0]) // 2 - 4)] == row["kafka.len"]


@PASSES
@pytest.mark.parametrize(("layer", "is_encrypted"), [(4, False), (7, False), (7, True)])
def test_messages_larger_than_a_packet(
    tshark: Tshark, scratch: Path, layer: int, is_encrypted: bool, passes: tuple[str, ...]
) -> None:
    """Wireshark writes no packet of more than 256 KiB."""
    talk = []
    for number, size in enumerate([10, 259_000, 259_879, 700_000, 10]):
        request = produce_request(number, bytes(Batch([Record(value=Random(0).randbytes(size))])))
        talk += [(True, request), (False, produce_response(number, base_offset=number))]
    keys, connection = scratch / "keys", Connection(Capture()).open()
    for is_client, payload in encrypt_conversation(talk, keys) if is_encrypted else talk:
        connection.send(CLIENT if is_client else SERVER, payload, 60_000)
    path = connection.capture.write(scratch / "large.pcap")
    options = [*passes, *(["-o", f"tls.keylog_file:{keys}"] * is_encrypted)]
    copy = export(tshark, path, layer, options)
    assert contents(tshark, copy, passes) == contents(tshark, path, options)
    assert record_counts(copy, passes) == [("topic", 0, "Produce", "client", 5)]


@PASSES
def test_reused_ports(tshark: Tshark, passes: tuple[str, ...]) -> None:
    path = case("framing/port-reuse-without-syn")
    assert contents(tshark, export(tshark, path, 7, passes), passes) == contents(tshark, path)


def test_translated_connection_is_exported_once(tshark: Tshark, scratch: Path) -> None:
    original = manifest.capture("java-4.4-produce-fetch-none").path
    both = add_broker_leg(read_packets(original)).write(scratch / "legs.pcap")
    assert len(list(frames(both))) == 2 * len(list(frames(original)))
    assert record_counts(export(tshark, both, 7)) == record_counts(original)


@pytest.mark.parametrize("removed", [1, 2, 3])
def test_part_removed_from_the_file(tshark: Tshark, scratch: Path, removed: int) -> None:
    connection = Connection(Capture()).open()
    connection.request(produce_request(1, bytes(Batch([Record(value=bytes(600_000))]))) + heartbeat_request(2), 60_000)
    copy = export(tshark, connection.capture.write(scratch / "large.pcap"), 7)
    tshark.read(copy, ["-Y", f"frame.number != {removed}", "-w", scratch / "edited.pcapng"])
    assert contents(tshark, scratch / "edited.pcapng") == {
        ("kafka.correlation_id", "2"): 1,
        ("kafka.request_key", "12"): 1,
    }


def test_truncated_tls_segment(tshark: Tshark, scratch: Path) -> None:
    """TLS throws an exception after it has passed on the segment's first record."""
    keys, connection = scratch / "keys", Connection(Capture(snaplen=3000)).open()
    large = produce_request(3, bytes(Batch([Record(value=bytes(4000))])))
    talk = [(True, heartbeat_request(1)), (False, heartbeat_response(1)), (True, heartbeat_request(2) + large)]
    for is_client, payload in encrypt_conversation(talk, keys, 1000):
        connection.send(CLIENT if is_client else SERVER, payload, 60_000)
    path, options = connection.capture.write(scratch / "truncated.pcap"), ["-o", f"tls.keylog_file:{keys}"]
    found = contents(tshark, export(tshark, path, 7, options))
    assert found == contents(tshark, path, options)
    assert found["kafka.correlation_id", "2"] == 1


def test_warning(tshark: Tshark) -> None:
    copy = export(tshark, case("framing/retransmission"), 7)
    stderr = tshark.read(copy, ["-q", "-z", "kafka,topics"], check_stderr=False).stderr
    assert stderr.endswith("exported PDUs have no TCP header; read the original capture\n")


def test_export_of_an_export(tshark: Tshark) -> None:
    path = case("framing/retransmission")
    assert contents(tshark, export(tshark, export(tshark, path, 7), 7)) == contents(tshark, path)


def test_other_protocols_are_exported_as_before(tshark: Tshark, scratch: Path) -> None:
    keys, capture = scratch / "keys", Capture()
    web = [(True, b"GET / HTTP/1.1\r\nHost: a\r\n\r\n"), (False, b"HTTP/1.1 204 No Content\r\n\r\n")]
    for port, talk in ((443, web), (9092, [(True, heartbeat_request(1)), (False, heartbeat_response(1))])):
        connection = Connection(capture, server_port=port).open()
        for is_client, payload in encrypt_conversation(talk, keys):
            connection.send(CLIENT if is_client else SERVER, payload)
    path, options = capture.write(scratch / "mixed.pcap"), ["-o", f"tls.keylog_file:{keys}", "-Y", "tcp.port == 443"]
    builtin = Tshark(plugin=False)
    with_plugin, without = (builtin.read(export(each, path, 7, options), ["-x"]).text for each in (tshark, builtin))
    assert with_plugin == without != ""


def test_other_protocol_on_the_kafka_port(tshark: Tshark, scratch: Path) -> None:
    keys, connection = scratch / "keys", Connection(Capture()).open()
    request = b"GET / HTTP/1.1\r\nHost: a\r\n\r\n"
    for is_client, payload in encrypt_conversation([(True, request)], keys):
        connection.send(CLIENT if is_client else SERVER, payload)
    copy = export(tshark, connection.capture.write(scratch / "web.pcap"), 7, ["-o", f"tls.keylog_file:{keys}"])
    assert request in copy.read_bytes()
