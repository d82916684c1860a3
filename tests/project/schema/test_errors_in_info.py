# SPDX-License-Identifier: GPL-2.0-or-later
"""For every API, the Info column shows an element's error next to the element's name."""

import re
import struct
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.common.messages import compact, int16, request, response, string, uvarint
from tests.common.pcap_writer import Capture, Connection
from tests.common.tshark import Tshark
from tools.schema import notation
from tools.schema.model import Api, Field, Message, in_version

INVALID_CONFIG, API_VERSIONS = 40, 18
ERROR_AFTER_NAME = re.compile(r" \((at \d+, )?INVALID_CONFIG(, at \d+)?\)")
# Array depths, by API, at which elements have no name or are identified by a list.
NAMELESS = {"CreateAcls": {1}, "DeleteAcls": {1}, "AlterClientQuotas": {1}}
# Fields that do not identify a failed element.
NON_IDENTIFYING = ("ErrorMessage", "Host")
FORMATS = {
    "bool": ">b",
    "int8": ">b",
    "int16": ">h",
    "int32": ">i",
    "int64": ">q",
    "uint16": ">H",
    "uint32": ">I",
    "float64": ">d",
}


class Writer:
    """Encodes a body with single-element arrays down to `error_depth`, where it sets the error codes.

    As in real broker responses, the failed element has a name, empty arrays and little else.
    """

    def __init__(self, version: int, flexible: bool, error_depth: int) -> None:
        self.version, self.flexible, self.error_depth = version, flexible, error_depth

    def struct(self, fields: list[Field], depth: int) -> bytes:
        present = [field for field in in_version(fields, self.version) if not field.tagged]
        names = [
            field.name
            for field in present
            if not field.is_array and not is_error(field) and field.name not in NON_IDENTIFYING
        ]
        body = b"".join(self.field(field, depth, depth > 0 and field.name in names[:1]) for field in present)
        return body + (b"\0" if self.flexible else b"")

    def field(self, field: Field, depth: int, is_name: bool) -> bytes:
        if field.is_array:
            count = int(depth < self.error_depth)
            element = self.value(field, depth + 1, True) if count else b""
            return (uvarint(count + 1) if self.flexible else struct.pack(">i", count)) + element
        return self.value(field, depth, is_name)

    def value(self, field: Field, depth: int, is_name: bool) -> bytes:
        if field.members is not None:
            return (b"\1" if field.nullable and not field.is_array else b"") + self.struct(field.members, depth)
        if is_error(field):
            return int16(INVALID_CONFIG if depth == self.error_depth else 0)
        if field.type in ("string", "bytes", "records"):
            text = "" if field.name in NON_IDENTIFYING else "name"
            return compact(text) if self.flexible else string(text) if field.type == "string" else struct.pack(">i", 0)
        if field.type == "uuid":
            return bytes(range(16))
        # Acks must be nonzero, or the Produce request expects no response.
        return struct.pack(FORMATS[field.type], int(is_name or field.name == "Acks"))


def is_error(field: Field) -> bool:
    return field.name == "ErrorCode"


def error_depths(fields: list[Field], version: int, depth: int = 0) -> Iterator[int]:
    """Yields the array nesting depth of each error code that is inside an array."""
    for field in in_version(fields, version):
        if field.members is not None and not field.tagged:
            yield from error_depths(field.members, version, depth + field.is_array)
        elif is_error(field) and depth > 0:
            yield depth


def encode(message: Message, version: int, error_depth: int) -> bytes:
    return Writer(version, version in message.flexible, error_depth).struct(message.fields, 0)


@pytest.fixture(scope="module")
def cases(schema_dir: Path) -> list[tuple[Api, int, int]]:
    """Returns (API, version, error depth) for the first and last version of every API."""
    apis, _ = notation.read_directory(schema_dir / "messages")
    found = []
    for api in apis:
        response_schema = api.messages.get("response")
        for version in {response_schema.versions.first, response_schema.versions.last} if response_schema else ():
            depths = set(error_depths(response_schema.fields, version)) - NAMELESS.get(api.name, set())
            found.extend((api, version, depth) for depth in depths)
    return found


def test_error_follows_element_name(tshark: Tshark, scratch: Path, cases: list[tuple[Api, int, int]]) -> None:
    capture = Capture()
    for port, (api, version, depth) in enumerate(cases, 20000):
        connection = Connection(capture, client_port=port).open()
        request_schema, response_schema = api.messages["request"], api.messages["response"]
        tags = b"\0" if version in request_schema.flexible else b""
        connection.request(request(api.key, version, 1, encode(request_schema, version, 0), tags=tags))
        tags = b"\0" if version in response_schema.flexible and api.key != API_VERSIONS else b""
        connection.response(response(1, encode(response_schema, version, depth), tags))
    infos = [info for *_, info in tshark.columns(capture.write(scratch / "errors.pcap"), ["-Y", "kafka.response_key"])]
    assert len(infos) == len(cases) > 90
    assert [info for info in infos if not ERROR_AFTER_NAME.search(info)] == []
