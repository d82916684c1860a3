# SPDX-License-Identifier: GPL-2.0-or-later
"""Small captures that are built to cause much work. Each function takes a size and returns the capture."""

import ctypes
import ctypes.util
import json
from collections.abc import Sequence
from pathlib import Path

from tests.common.messages import array, int16, int32, int64, request, response, string
from tests.common.pcap_writer import CLIENT, SYN, Capture, Connection
from tests.common.records import ZSTD, Batch, Record, encode_records
from tests.common.tshark import scratch_dir

ORDER = '{"type":"record","name":"Order","fields":[{"name":"id","type":"string"}]}'
# An empty B stands for 1,000 default values.
DEFAULTS = 'syntax = "proto3"; message A { repeated B b = 1; } message B { %s }' % "".join(  # noqa: UP031
    f"double f{i}={i};" for i in range(1, 1001)
)


def zstd_compress(data: bytes) -> bytes:
    """Python has no zstd before 3.14, and the other codecs compress at most 1,000 to 1."""
    library = ctypes.CDLL(ctypes.util.find_library("zstd"))
    library.ZSTD_compress.restype = ctypes.c_size_t
    output = ctypes.create_string_buffer(len(data) + 1000)
    size = library.ZSTD_compress(output, ctypes.c_size_t(len(output)), data, ctypes.c_size_t(len(data)), 3)
    return output[:size]


def batch(values: Sequence[bytes]) -> bytes:
    records = [Record(i, None, value) for i, value in enumerate(values)]
    return bytes(Batch(records, zstd_compress(encode_records(records)), ZSTD))


def schema(number: int, text: str, kind: str = "AVRO", **more: object) -> bytes:
    """A record of the _schemas topic."""
    document = {"subject": f"s{number}", "version": 1, "id": number, "schemaType": kind, "schema": text}
    return json.dumps(document | more).encode()


def framed(number: int, body: bytes) -> bytes:
    return b"\0" + int32(number) + body


class Producer:
    def __init__(self) -> None:
        self.capture = Capture()
        self.connection = Connection(self.capture).open()
        self.requests = 0

    def send(self, topic: str | bytes, records: bytes, client: str | bytes = "client") -> int:
        """Sends a Produce request and returns its correlation ID."""
        self.requests += 1
        partitions = array([int32(0) + int32(len(records)) + records])
        body = string(None) + int16(1) + int32(1500) + array([string(topic) + partitions])
        self.connection.request(request(0, 7, self.requests, body, client), 60_000)
        return self.requests

    def respond(self, number: int, topic: str | bytes, error: int = 0) -> None:
        partitions = array([int32(0) + int16(error) + int64(-1 if error else number << 24) + 2 * int64(-1)])
        self.connection.response(response(number, array([string(topic) + partitions]) + int32(0)))

    def produce(self, topic: str | bytes, records: bytes, client: str | bytes = "client", error: int = 0) -> "Producer":
        self.respond(self.send(topic, records, client), topic, error)
        return self

    def repeat(self, count: int, topic: str, records: bytes) -> Capture:
        for _ in range(count):
            self.produce(topic, records)
        return self.capture


def write(capture: Capture) -> Path:
    path = scratch_dir() / "hostile.pcap"
    capture.write(path)
    return path


def empty_objects(count: int) -> bytes:
    return b"[" + b"{}," * count + b"{}]"


def registry_json(size: int) -> Capture:
    """Each request has 16 MB of JSON for _schemas, with too many values for one document or just below that."""
    return Producer().repeat(size, "_schemas", batch([empty_objects(2_790_000)] + [empty_objects(490_000)] * 5))


def json_values(size: int) -> Capture:
    return Producer().repeat(size, "t", batch([framed(9, empty_objects(240_000))] * 40))


def protobuf_defaults(size: int, definitions: int = 1) -> Capture:
    schemas = batch([schema(1, DEFAULTS + " " * i, "PROTOBUF") for i in range(definitions)])
    return Producer().produce("_schemas", schemas).repeat(4 * size, "t", batch([framed(1, b"\0" + b"\n\0" * 200)] * 64))


def protobuf_conflicts(size: int) -> Capture:
    return protobuf_defaults(size, 7)


def long_subjects(size: int) -> Capture:
    long = "x" * 4_000_000
    schemas = [schema(1, '"int"', subject=long), schema(2, '"int"', references=[{"subject": long, "version": 1}])]
    producer = Producer().produce("_schemas", batch(schemas))
    return producer.repeat(size, "t", batch([framed(1, b"\2"), framed(2, b"\2")] * 1000))


def many_references(size: int) -> Capture:
    """Each new schema makes the store look up the references of all used schemas again."""
    references = [{"subject": "x" * 1000, "version": 1}] * 1000
    producer = Producer()
    producer.produce("_schemas", batch([schema(i, '"int"' + " " * i, references=references) for i in range(1, 29)]))
    for i in range(20 * size):
        producer.produce("_schemas", batch([schema(100 + i, '"int"')]))
        producer.produce("t", batch([framed(i, b"\2") for i in range(1, 29)]))
    return producer.capture


def large_references(size: int) -> Capture:
    """Many small schemas include one of 8 MB."""
    producer = Producer().produce("_schemas", batch([schema(2, '"int"' + " " * 7_900_000)]))
    for i in range(10, 10 + 30 * size):
        references = [{"subject": "s2", "version": 1}]
        producer.produce("_schemas", batch([schema(i, '"long"' + " " * i, references=references)]))
        producer.produce("t", batch([framed(i, b"\2")]))
    return producer.capture


def ambiguous_references(size: int) -> Capture:
    """Each reference has two definitions, of which one is 7 MB."""
    producer = Producer()
    producer.produce("_schemas", batch([schema(2, text, "PROTOBUF") for text in ("a b", "A" * 7_000_000)]))
    references = [{"subject": "s2", "version": 1}] * 1000
    producer.produce("_schemas", batch([schema(i, " " * i, "PROTOBUF", references=references) for i in range(10, 38)]))
    for i in range(5 * size):
        producer.produce("_schemas", batch([schema(100 + i, '"int"')]))
        producer.produce("t", batch([framed(i, b"\0") for i in range(10, 38)]))
    return producer.capture


def long_canonical_forms(size: int) -> Capture:
    """A fingerprint covers the full name of every reference to a type."""
    producer = Producer()
    for i in range(10 * size):
        fields = [{"name": "a", "type": {"type": "fixed", "name": "a", "size": 1}}, {"name": "u", "type": ["a"] * 5000}]
        text = json.dumps({"type": "record", "name": f"R{i}", "namespace": "n" * 1000, "fields": fields})
        producer.produce("_schemas", batch([schema(i, text)]))
    return producer.repeat(1, "t", batch([b"\xc3\1" + bytes(9)]))


def repeated_records(size: int) -> Capture:
    """The records all have one offset, so they take no space when compressed."""
    payload = zstd_compress(bytes(Record(0, None, framed(9, b"{}"))) * 800_000)
    return Producer().repeat(4 * size, "t", bytes(Batch([], payload, ZSTD, count=800_000)))


def client_id_collisions(size: int) -> Capture:
    """All client IDs have the same g_str_hash()."""
    producer, records = Producer(), batch([b"v"])
    for i in range(8000 * size):
        producer.produce("t", records, "".join(("Az", "BY")[i >> bit & 1] for bit in range(18)))
    return producer.capture


def tcp_collisions(size: int) -> Capture:
    """SYNs to port 80, whose address cancels a multiplicative hash of their port."""
    capture = Capture()
    for i in range(16_000 * size):
        port = 1024 + i % 64_000
        address = (port * 2654435761 ^ 0x0A000001 + i // 64_000) & 0xFFFFFFFF
        Connection(capture, port, 80, ".".join(map(str, address.to_bytes(4, "big"))))._frame(CLIENT, -1, SYN)
    return capture


def invalid_messages(size: int) -> Capture:
    """No reading fits the requests, so all are tried. The responses have a wrong length or correlation ID."""
    connection = Connection(Capture()).open()
    connection.request(request(18, 0, 0, b""))
    connection.response(response(0, int16(0) + array([])))
    for i in range(1, 4000 * size):
        connection.request(request(1, 12, i, bytes(25) + b"\xff" * 9, tags=b"\0"))
        answer = response(i if i % 2 else -i, bytes(10) + b"\1\0", b"\0")
        connection.response(int32(len(answer) - 4 - i % 2) + answer[4:])
    return connection.capture


def invalid_large_messages(size: int) -> Capture:
    """Each request has thousands of values, and is invalid only at its end."""
    connection = Connection(Capture()).open()
    topics = array([string("t") + array([bytes(16)] * 3000)])
    for i in range(40 * size):
        connection.request(request(1, 4, i, bytes(17) + topics[:-5]), 60_000)
    return connection.capture


def invalid_batches(size: int) -> Capture:
    """No mistake explains the checksums, so all are tried."""
    return Producer().repeat(40 * size, "t", bytes(Batch([Record(value=bytes(400))], crc=1)) * 100)


PAYLOAD_CASES = [
    registry_json,
    json_values,
    protobuf_defaults,
    protobuf_conflicts,
    long_subjects,
    many_references,
    large_references,
    ambiguous_references,
    long_canonical_forms,
]
INVALID_CASES = [invalid_messages, invalid_large_messages, invalid_batches]
CASES = [*PAYLOAD_CASES, repeated_records, client_id_collisions, tcp_collisions, *INVALID_CASES]
