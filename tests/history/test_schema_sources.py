# SPDX-License-Identifier: GPL-2.0-or-later
"""Schemas learned from the _schemas topic, registry traffic and the schema folder."""

import gzip
import json
import uuid
from pathlib import Path

import pytest

from tests.common import record_capture
from tests.common.messages import produce_request, produce_response
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.records import Batch, Record
from tests.common.tables import table, table_with_warnings
from tests.common.tshark import Tshark, scratch_dir

REGISTRY_TYPE = "application/vnd.schemaregistry.v1+json"
GUID = uuid.UUID("01234567-89ab-cdef-0123-456789abcdef")
PREFIX = b"\0\0\0\0\7"
AVRO_VALUE = PREFIX + b"\x54"
NESTED_PROTOBUF_VALUE = PREFIX + b"\0\x0a\x02\x08\x2a"


def avro(name: str, field: str, field_type: str = "long") -> str:
    fields = [{"name": field, "type": field_type}]
    return json.dumps({"type": "record", "namespace": "shop", "name": name, "fields": fields})


def registered(schema_id: int, subject: str, text: str, *references: str, **more: str) -> dict:
    listed = [{"name": name, "subject": name, "version": 1} for name in references]
    return {"id": schema_id, "subject": subject, "version": 1, "schema": text, "references": listed, **more}


def batch(*documents: dict, compress: bool = False, **kwargs) -> bytes:
    records = [Record(i, value=json.dumps(document).encode()) for i, document in enumerate(documents)]
    payload = gzip.compress(b"".join(map(bytes, records))) if compress else None
    return bytes(Batch(records, payload, attributes=int(compress), **kwargs))


def folder(files: dict[str, str | bytes]) -> list[str]:
    root = scratch_dir()
    for name, content in files.items():
        (root / name).parent.mkdir(exist_ok=True)
        (root / name).write_bytes(content.encode() if isinstance(content, str) else content)
    return ["-o", f"kafka.schema_path:{root}"]


ITEM, ORDER = avro("Item", "count"), avro("Order", "item", "Item")
ITEM_7 = registered(7, "item", ITEM)
ITEM_PROTO = 'syntax = "proto3"; message Item { int32 count = 1; }'
ORDER_PROTO = 'syntax = "proto3"; import "shop/item.proto"; message Order { Item item = 1; }'
DECODED = {"count": 42}
NESTED = {"item": DECODED}


class Traffic:
    def __init__(self) -> None:
        self.capture = Capture()
        self.kafka = Connection(self.capture).open()
        self.http = Connection(self.capture, server_port=8081).open()
        self.media_type = REGISTRY_TYPE

    def _message(self, line: str, document: object) -> bytes:
        body = "" if document is None else json.dumps(document)
        return f"{line}\r\nContent-Type: {self.media_type}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()

    def request(self, uri: str, document: object = None) -> None:
        self.http.request(self._message(f"{'POST' if document else 'GET'} {uri} HTTP/1.1", document), 150)

    def respond(self, document: object, status: str = "200 OK") -> int:
        return self.http.response(self._message(f"HTTP/1.1 {status}", document), 150)[-1]

    def register(self, *documents: dict, **kwargs) -> int:
        frames = self.kafka.request(produce_request(1, batch(*documents, **kwargs), topic="_schemas"))
        self.kafka.response(produce_response(1, "_schemas"))
        return frames[-1]

    def produce(self, value: bytes = AVRO_VALUE, **kwargs) -> "Traffic":
        records = bytes(Batch([Record(value=value, **kwargs)]))
        self.kafka.request(produce_request(2, records, acks=0, topic="orders"))
        return self

    def write(self) -> Path:
        return self.capture.write(scratch_dir() / "schemas.pcap")

    def rows(self, *options: str) -> list[dict]:
        rows = table(self.write(), "records,decode=yes", options, check_stderr=False)
        return [row for row in rows if row["topic"] == "orders"]

    def values(self, *options: str) -> list[dict | None]:
        return [row["payload"] if isinstance(row.get("payload"), dict) else None for row in self.rows(*options)]

    def field(self, name: str, *options: str) -> str:
        arguments = ["-Tfields", "-e", name, *options]
        return Tshark().read(self.write(), arguments, check_stderr="-M" not in options).text.strip()


@pytest.fixture
def traffic() -> Traffic:
    return Traffic()


@pytest.mark.parametrize("compress", [False, True])
def test_produced_schema(traffic: Traffic, compress: bool) -> None:
    frame = traffic.register({"compatibilityLevel": "FULL"}, ITEM_7, compress=compress)
    assert traffic.produce().values() == [DECODED]
    assert traffic.field("kafka.schema_frame") == str(frame)


def test_fetched_schema(traffic: Traffic, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(record_capture, "TOPIC", "_schemas")
    record_capture.RecordCapture(traffic.capture).fetch(12, batch(ITEM_7))
    assert traffic.produce().values() == [DECODED]


def test_corrupt_batch_defines_nothing(traffic: Traffic) -> None:
    traffic.register(ITEM_7, crc=1)
    assert traffic.produce().values() == [None]


@pytest.mark.parametrize("media_type", [REGISTRY_TYPE, "application/json; charset=utf-8"])
@pytest.mark.parametrize(
    ("uri", "posted", "response"),
    [
        ("/schemas/ids/7?subject=a/b", None, {"schema": ITEM}),
        ("/apis/ccompat/v6/subjects/item/versions", {"schema": ITEM}, {"id": 7}),
        ("/subjects/item/versions/latest", None, ITEM_7),
        ("/schemas", None, [ITEM_7]),
        ("/apis/registry/v2/ids/globalIds/7", None, json.loads(ITEM)),
    ],
)
def test_http(traffic: Traffic, media_type: str, uri: str, posted: object, response: object) -> None:
    traffic.media_type = media_type
    traffic.request("/apis/registry/v2/ids/globalIds/7")
    traffic.respond({"error_code": 404}, "404 Not Found")
    traffic.request(uri, posted)
    frame = traffic.respond(response)
    assert traffic.produce().values() == [DECODED]
    assert traffic.field("kafka.schema_frame") == str(frame)
    assert "tcp:http:json" in traffic.field("frame.protocols")


def test_guid(traffic: Traffic) -> None:
    traffic.request(f"/schemas/guids/{GUID}")
    traffic.respond({"schema": ITEM})
    assert traffic.produce(b"\x54", headers=[(b"__value_schema_id", b"\1" + GUID.bytes)]).values() == [DECODED]


@pytest.mark.parametrize("is_one_packet", [False, True])
def test_pipelined_lookups_define_nothing(traffic: Traffic, is_one_packet: bool) -> None:
    requests = [b"GET /schemas/ids/%d HTTP/1.1\r\nHost: registry\r\n\r\n" % number for number in (5, 7)]
    for packet in [b"".join(requests)] if is_one_packet else requests:
        traffic.http.request(packet)
    traffic.respond({"schema": avro("Item", "price")})
    traffic.produce().request("/schemas/ids/8")
    traffic.respond({"schema": ITEM})
    assert traffic.produce(b"\0\0\0\0\x08\x54").values() == [None, None]


def test_missing_import_is_named(traffic: Traffic) -> None:
    options = folder({"7.proto": ORDER_PROTO})
    assert "type Item is undefined" in traffic.produce(NESTED_PROTOBUF_VALUE).field("kafka.payload.guess", *options)
    assert "type Item is undefined" in traffic.rows(*options)[0]["decode_note"]


def test_pipelined_registration_is_not_given_the_wrong_id(traffic: Traffic) -> None:
    traffic.request("/subjects/order/versions", {"schema": ORDER})
    traffic.request("/subjects/item/versions", {"schema": ITEM})
    traffic.respond({"id": 7})
    assert traffic.produce().values() == [None]


@pytest.mark.parametrize("is_response_lost", [False, True])
def test_response_to_lost_request_is_not_given_the_wrong_id(traffic: Traffic, is_response_lost: bool) -> None:
    traffic.request("/schemas/ids/7")
    if is_response_lost:
        traffic.http.skip(SERVER, 100)
    else:
        traffic.respond({"error_code": 404}, "404 Not Found")
    traffic.http.skip(CLIENT, 100)
    traffic.respond({"schema": ITEM})
    assert traffic.produce().values() == [None]


def test_late_and_cyclic_references(traffic: Traffic) -> None:
    traffic.register(registered(7, "order", ORDER, "item"))
    traffic.produce().register(registered(6, "item", ITEM, "order"))
    assert "subject item version 1" in traffic.produce().field("_ws.expert.message")
    assert traffic.values()[1] == NESTED
    assert traffic.values("-2") == [NESTED, NESTED]


def test_references_stay_in_their_context(traffic: Traffic) -> None:
    traffic.register(registered(5, "item", avro("Item", "price")), registered(6, ":.test:item", ITEM))
    traffic.register(registered(7, ":.test:order", ORDER, "item"))
    assert traffic.produce().values() == [NESTED]


def test_conflicting_reference(traffic: Traffic) -> None:
    traffic.register(registered(5, "item", avro("Item", "price")), registered(6, "item", ITEM))
    traffic.register(registered(7, "order", ORDER, "item"))
    assert "conflicting definitions of subject item" in traffic.produce().rows()[0]["decode_error"]


@pytest.mark.parametrize(("other", "is_guess"), [(avro("Item", "price"), True), (ITEM.replace(" ", ""), False)])
def test_two_definitions_of_an_id(traffic: Traffic, other: str, is_guess: bool) -> None:
    traffic.register(ITEM_7, registered(7, "other", other))
    assert bool(traffic.produce().field("kafka.payload.guess")) == is_guess


def test_schemas_survive_a_reset(traffic: Traffic) -> None:
    frame = traffic.register(ITEM_7)
    assert traffic.produce().values("-M", str(frame)) == [DECODED]
    assert traffic.field("kafka.schema_frame", "-M", str(frame)) == ""


GLUE = {"SchemaVersionId": str(GUID), "DataFormat": "AVRO", "SchemaDefinition": ITEM}
PROTO_DUMP = [registered(7, "order", ORDER_PROTO, "item", schemaType="PROTOBUF"), registered(6, "item", ITEM_PROTO)]
FOLDERS = {
    "avsc": ({"7.avsc": "\ufeff" + ITEM, "8.avsc": "{", "9.proto": ""}, AVRO_VALUE, DECODED),
    "avsc reference": ({"7.avsc": ORDER, "item.avsc": ITEM}, AVRO_VALUE, NESTED),
    "avsc comments": ({"7.avsc": f"/* a */{ORDER}", "item.avsc": f"// b\n{ITEM}"}, AVRO_VALUE, NESTED),
    "response with comments": ({"7.json": json.dumps({"schema": f"// a\n{ITEM}"})}, AVRO_VALUE, DECODED),
    "proto import": ({"7.proto": ORDER_PROTO, "shop/item.proto": ITEM_PROTO}, NESTED_PROTOBUF_VALUE, NESTED),
    "all schemas": ({"schemas.json": json.dumps(PROTO_DUMP)}, NESTED_PROTOBUF_VALUE, NESTED),
    "one response": ({"7.json": json.dumps({"schema": ITEM})}, AVRO_VALUE, DECODED),
    "JSON Schema": ({"7.json": '{"type": "object"}'}, PREFIX + b'{"count": 42}', DECODED),
    "segment": ({f"_schemas-0/{0:020}.log": batch(ITEM_7, compress=True)}, AVRO_VALUE, DECODED),
    "Glue response": ({"glue.json": json.dumps(GLUE)}, b"\3\0" + GUID.bytes + b"\x54", DECODED),
    "Glue avsc": ({f"{GUID}.avsc": ITEM}, b"\3\0" + GUID.bytes + b"\x54", DECODED),
}


def dump(*documents: dict) -> dict[str, str]:
    return {"schemas.json": json.dumps(documents)}


MIXED = {
    "registry imports file": (dump(PROTO_DUMP[0]) | {"shop/item.proto": ITEM_PROTO}, NESTED_PROTOBUF_VALUE),
    "file imports registry": (
        dump(registered(6, "shop/item.proto", ITEM_PROTO)) | {"7.proto": ORDER_PROTO},
        NESTED_PROTOBUF_VALUE,
    ),
    "registry uses avsc": (dump(registered(7, "order", ORDER, "shop.Item")) | {"item.avsc": ITEM}, AVRO_VALUE),
    "avsc uses registry": (dump(registered(6, "item", ITEM)) | {"7.avsc": ORDER}, AVRO_VALUE),
}


@pytest.mark.parametrize("name", MIXED)
def test_sources_mix(traffic: Traffic, name: str) -> None:
    files, value = MIXED[name]
    (row,) = traffic.produce(value).rows(*folder(files))
    assert row["payload"] == NESTED
    assert "found by name" in row["decode_note"]


@pytest.mark.parametrize(
    ("name", "text", "item", "value"),
    [("7.proto", ORDER_PROTO, ITEM_PROTO, NESTED_PROTOBUF_VALUE), ("7.avsc", ORDER, ITEM, AVRO_VALUE)],
    ids=["protobuf", "avro"],
)
def test_file_uses_the_only_version(traffic: Traffic, name: str, text: str, item: str, value: bytes) -> None:
    traffic.produce(value).register(registered(5, "shop/item.proto", item))
    traffic.produce(value).register(registered(6, "shop/item.proto", item.replace("count", "price"), version=2))
    assert [row == NESTED for row in traffic.produce(value).values(*folder({name: text}))] == [False, True, False]


@pytest.mark.parametrize("is_imported", [False, True])
@pytest.mark.parametrize("path", ["../item.proto", "a/../../item.proto", "{root}/item.proto", "item.proto"])
def test_capture_reads_nothing_outside_the_folder(traffic: Traffic, path: str, is_imported: bool) -> None:
    files = {"item.proto": ITEM_PROTO, "schemas/1.proto": ""}
    files |= {"schemas/7.proto": ORDER_PROTO} if is_imported else {}
    root = folder(files)[1].partition(":")[2]
    path = path.format(root=root)
    if is_imported:
        traffic.register(registered(6, "shop/item.proto", f'import "{path}";'))
    else:
        traffic.register(registered(7, "order", ORDER_PROTO.replace("shop/item.proto", path)))
    (row,) = traffic.produce(NESTED_PROTOBUF_VALUE).rows("-o", f"kafka.schema_path:{root}/schemas")
    assert "type Item is undefined" in row["decode_note"]


@pytest.mark.parametrize("name", FOLDERS)
def test_folder(traffic: Traffic, name: str) -> None:
    files, value, expected = FOLDERS[name]
    assert traffic.produce(value).values(*folder(files)) == [expected]
    assert traffic.field("kafka.schema_source", *folder(files)) == Path(next(iter(files))).name


@pytest.mark.parametrize(
    ("files", "warning"),
    [({"a.json": "<html>"}, "a.json: not valid JSON"), ({"a.json": '{"error_code": 401}'}, "error"), (None, "folder")],
)
def test_folder_problems_are_reported(traffic: Traffic, files: dict | None, warning: str) -> None:
    options = folder(files) if files else ["-o", "kafka.schema_path:/no/such/directory"]
    assert warning in Tshark().read(traffic.write(), options, check_stderr=False).warnings[0]


@pytest.mark.parametrize("looked_up", ["globalId", "contentId"])
@pytest.mark.parametrize("sent", ["globalId", "contentId"])
def test_apicurio_has_two_kinds_of_id(traffic: Traffic, looked_up: str, sent: str) -> None:
    traffic.request(f"/apis/registry/v2/ids/{looked_up}s/7")
    traffic.respond(json.loads(ITEM))
    (row,) = traffic.produce(b"\x54", headers=[(f"apicurio.value.{sent}".encode(), bytes(7) + b"\7")]).rows()
    assert (row["payload"], "global ID" in (row["decode_note"] or "")) == (DECODED, looked_up != sent)


def test_definition_beyond_the_limit(traffic: Traffic) -> None:
    spellings = [registered(7, "item", json.dumps(json.loads(ITEM) | {"doc": str(i)})) for i in range(8)]
    traffic.register(*spellings, registered(7, "other", avro("Item", "price")))
    assert traffic.produce().field("kafka.payload.guess")


@pytest.mark.parametrize("is_first", [False, True])
def test_export_marks_or_counts_a_poison_pill(traffic: Traffic, is_first: bool) -> None:
    traffic.register(ITEM_7)
    good = [PREFIX + bytes([number]) for number in (2, 4, 6)]
    for value in [b"oops", *good] if is_first else [*good, b"oops"]:
        traffic.produce(value)
    rows, warnings = table_with_warnings(traffic.write(), "records,decode=yes")
    assert sum(bool(row["decode_error"]) for row in rows) == (not is_first)
    assert ["missing for 1 poison pill" in warning for warning in warnings] == [True] * is_first
