# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares Wireshark's tree, item by item, with the nodes that the generator recorded."""

import re
import socket
from collections.abc import Generator, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from tests.common import field_names
from tests.common.pdus import STRUCT_FIELDS
from tests.common.tshark import Item
from tests.wire.conformance import expected, values
from tests.wire.conformance.expected import Node, Pdu, Record

RELATIONS = {
    "kafka.header_version",
    "kafka.request_frame",
    "kafka.response_frame",
    "kafka.no_response",
    "kafka.no_response_yet",
    "kafka.time",
    "kafka.time.ms",
    "kafka.response.version",
}
# Fields derived from earlier messages; covered by tests/history.
STATE = {
    "kafka.broker",
    "kafka.created_topic",
    "kafka.created_topic_frame",
    "kafka.in_flight",
    "kafka.session",
    "kafka.transaction",
}
# Identity fields, generated when the message lacks them; covered by tests/view/captures/test_identity.py.
IDENTITY = {
    "kafka.client_id",
    "kafka.consumer_group",
    "kafka.group_id",
    "kafka.member_id",
    "kafka.sasl_user",
    "kafka.transactional_id",
}
EXPERT = "_ws.expert"
# Warning and error. ERROR_CODES are exempt, because a broker error does not make the response malformed.
PROBLEM_SEVERITIES = {"6291456", "8388608"}
KEYS_AND_VALUES = ("kafka.message_key", "kafka.message_value")
RECORD_TYPE = "kafka.record_type"
ERROR_CODES = ("kafka.error.", "kafka.sasl_failed")
RANDOM_RECORDS = ("kafka.invalid_batch",)
# Auxiliary items that accompany a field.
NULL_MARK = "kafka.null"
UUID_TEXT = "kafka.uuid"
RECORDS_SIZE = "kafka.records_size"
BYTES_LENGTH = "kafka.bytes_length"
TIMESTAMP = "kafka.timestamp"
SESSION_END = "kafka.session_end"
# Timestamp of the first packet in milliseconds since the epoch. Packets are one millisecond apart.
FIRST_PACKET_MS = 1_760_000_000_000
OPERATION = "kafka.authorized_operations."
# Child fields derived from tracked state, keyed by the parent's meaning; covered by tests/history.
TRACKED_CHILDREN = {
    "topic_id": ("kafka.topic_name", "kafka.topic_name_frame"),
    "position": ("kafka.commit_lag", "kafka.high_watermark_frame"),
    "partition": ("kafka.session.since_frame",),
    "error_code": ("kafka.error.name", "kafka.error.severity"),
    "producer_id": ("kafka.transaction.id", "kafka.producer.broker"),
}
MAX_REPORTED = 12


@dataclass(frozen=True)
class FieldPath:
    """A field's path. `display` includes array indexes; `schema` omits them and uses current names for lookups."""

    display: str
    schema: str

    def child(self, name: str, newest: str) -> "FieldPath":
        return FieldPath(f"{self.display}.{name}", f"{self.schema}.{newest}")

    def element(self, index: str) -> "FieldPath":
        return FieldPath(f"{self.display}[{index}]", self.schema)


class Comparison:
    """Compares one PDU or record. differences() yields one line per mismatch."""

    def __init__(self, pdu: Pdu | Record, shown: Item, message: str, renamed: bool, version: values.Version) -> None:
        self.pdu = pdu
        self.root = shown
        self.message = message
        self.renamed = renamed
        self.version = version

    def differences(self) -> Iterator[str]:
        for line in self._differences():
            yield f"{self.pdu}: {line}"

    def _differences(self) -> Iterator[str]:
        if self.root.size != self.pdu.length:
            yield f"the protocol item covers {self.root.size} bytes of {self.pdu.length}"
        yield from self._unexpected_experts()
        top = [item for item in self.root.children if item.name not in (EXPERT, *STATE) and not _is_identity(item)]
        relations = [item for item in top if item.name in RELATIONS or self._is_generated_key(item)]
        yield from self._relations(relations)
        items = _without(top, relations)
        nodes = [Node("Length", "int32", 0, 4, self.pdu.length - 4), *self.pdu.head, *self.pdu.body]
        head = len(self.pdu.head) + 1
        header = self._header_fields()
        used = yield from self._fields(nodes[:head], items, FieldPath(self.message, self.message), header)
        yield from self._fields_to_end(nodes[head:], items[used:], FieldPath(self.message, self.message))

    def message_differences(self, nodes: Sequence[Node], items: Sequence[Item]) -> Iterator[str]:
        """Yields the mismatches for a headerless message embedded in the root item, such as a record key."""
        for line in self._fields_to_end(nodes, items, FieldPath(self.message, self.message)):
            yield f"{self.pdu}: {line}"

    # Header

    def _is_generated_key(self, item: Item) -> bool:
        return not self.pdu.request and item.name in ("kafka.api_key", "kafka.response_key")

    def _header_fields(self) -> dict[str, field_names.ExpectedField]:
        return {
            "Length": field_names.ExpectedField("kafka.len", "int32"),
            "RequestApiKey": field_names.ExpectedField("kafka.api_key", "int16", ("kafka.request_key",)),
            "RequestApiVersion": field_names.ExpectedField("kafka.api_version", "int16", ("kafka.request.version",)),
            "CorrelationId": field_names.ExpectedField("kafka.correlation_id", "int32"),
            "ClientId": field_names.ExpectedField("kafka.client_id", "string"),
        }

    def _relations(self, items: Sequence[Item]) -> Iterator[str]:
        """Checks the generated fields that link a request and its response."""
        shown: dict[str, str] = {}
        for item in items:
            if item.name in shown:
                yield f"{item.name} appears twice"
            shown[item.name] = item.show
            if item.size != 0:
                yield f"{item.name} is generated but covers {item.size} bytes"
        want: dict[str, str | None] = {"kafka.header_version": str(self.pdu.header)}
        partner = self.pdu.partner
        if self.pdu.request:
            want["kafka.response_frame"] = str(partner.frame) if partner else None
        elif partner:
            want["kafka.request_frame"] = str(partner.frame)
            want["kafka.api_key"] = want["kafka.response_key"] = str(self.pdu.api)
            want["kafka.response.version"] = str(self.pdu.version)
            milliseconds = self.pdu.frame - partner.frame
            want["kafka.time"] = f"{milliseconds // 1000}.{milliseconds % 1000:03}000000"
            want["kafka.time.ms"] = str(milliseconds)
        for name in want.keys() | shown.keys():
            if shown.get(name) != want.get(name):
                yield f"{name}: expected {want.get(name)}, got {shown.get(name)}"

    def _unexpected_experts(self) -> Iterator[str]:
        """Reports warnings and errors, which are false positives because all corpus messages are valid."""
        inside = set() if isinstance(self.pdu, Record) else self._inside_records()
        for item in self.root.walk():
            if item.name != EXPERT or id(item) in inside:
                continue
            severity = next((child.show for child in item.children if child.name == "_ws.expert.severity"), "")
            kinds = {child.name for child in item.children if not child.name.startswith(EXPERT)}
            # Error codes are random, and so are high watermarks and the number and offsets of produced batches.
            is_random = any(kind.startswith(ERROR_CODES) or kind in RANDOM_RECORDS for kind in kinds)
            if severity in PROBLEM_SEVERITIES and not is_random:
                text = next((child.show for child in item.children if child.name == "_ws.expert.message"), "")
                yield f"expert info {', '.join(sorted(kinds))}: {text}"

    def _inside_records(self) -> set[int]:
        """Returns the id() of each item decoded as internal topic data; the generator's payloads are arbitrary."""
        parts = [item for item in self.root.walk() if item.name.startswith(KEYS_AND_VALUES)]
        read = [p for p in parts if any(descendant.name.startswith(RECORD_TYPE) for descendant in p.walk())]
        return {id(descendant) for item in read for descendant in item.walk()}

    # Fields

    def _fields_to_end(self, nodes: Sequence[Node], items: Sequence[Item], path: FieldPath) -> Iterator[str]:
        used = yield from self._fields(nodes, items, path, {})
        for item in items[used:]:
            yield f"{path.display}: unexpected trailing item {_describe(item)}"

    def _fields(
        self,
        nodes: Sequence[Node],
        items: Sequence[Item],
        path: FieldPath,
        known: Mapping[str, field_names.ExpectedField],
    ) -> Generator[str, None, int]:
        """Compares nodes with items pairwise; returns the number of items consumed."""
        siblings = [node.name for node in nodes]
        index = 0
        for node in nodes:
            newest = field_names.newest(path.schema, node.name, siblings) if self.renamed else node.name
            child_path = path.child(node.name, newest) if node.name else path
            if index >= len(items):
                yield f"{child_path.display}: missing ({node.type} at byte {node.offset})"
                continue
            index = yield from self._node(node, items, index, child_path, known.get(node.name))
        return index

    def _node(
        self, node: Node, items: Sequence[Item], index: int, path: FieldPath, shown: field_names.ExpectedField | None
    ) -> Generator[str, None, int]:
        """Compares one node; returns the index of the next item."""
        if node.type == "array":
            yield from self._array(node, items[index], path)
        elif node.type == "struct":
            yield from self._struct(node, items[index], path)
        elif node.type == expected.TAGS:
            yield from self._tags(node, items[index], path)
        else:
            if node.type == "bytes":
                node = yield from self._length_prefix(node, items[index], path)
                index += 1
                if index == len(items):
                    yield f"{path.display}: missing after its length"
                    return index
            shown = shown or field_names.field(path.schema, node.type)
            # Hidden aliases may precede or follow the field.
            candidates = items[index : index + 1 + len(shown.aliases)]
            item = next((item for item in candidates if not item.hidden), candidates[0])
            yield from self._scalar(node, item, path, shown)
            yield from self._aliases(item, _without(candidates, [item]), path, shown.aliases)
            index += len(shown.aliases)
        return index + 1

    def _length_prefix(self, node: Node, item: Item, path: FieldPath) -> Generator[str, None, Node]:
        """Checks the separate length item of a bytes field; returns the node without its length prefix."""
        size = 0 if node.value is None else len(node.value) // 2
        prefix = replace(node, length=node.length - size)
        yield from self._check_item(prefix, item, path, BYTES_LENGTH)
        if item.show != str(-1 if node.value is None else size):
            yield f"{path.display}: {BYTES_LENGTH}: expected {size}, got {item.show}"
        return replace(node, offset=prefix.end, length=size)

    def _check_item(self, node: Node, item: Item, path: FieldPath, name: str) -> Iterator[str]:
        if item.name != name:
            yield f"{path.display}: expected {name or 'a structure'}, got {_describe(item)}"
        start = item.pos - self.root.pos
        if (start, item.size) != (node.offset, node.length):
            yield (
                f"{path.display} ({name}): expected at bytes {node.offset} to {node.end}, "
                f"got {start} to {start + item.size}"
            )
        if item.hidden:
            yield f"{path.display} ({name}): hidden"

    def _children(self, node: Node, item: Item, path: FieldPath, allowed: Sequence[str] = ()) -> Iterator[str]:
        """Checks that an item's only children are expert infos, `allowed` names and, if null, the null marker."""
        null = [child for child in item.children if child.name == NULL_MARK]
        if len(null) != (node.value is None):
            yield f"{path.display}: {'not ' if node.value is None else ''}marked as null"
        for child in item.children:
            if child.name not in (NULL_MARK, EXPERT, *allowed):
                yield f"{path.display}: {_describe(child)} is unexpected"

    def _array(self, node: Node, item: Item, path: FieldPath) -> Iterator[str]:
        name = path.schema.rsplit(".", 1)[-1]
        yield from self._check_item(node, item, path, field_names.count(name))
        count = -1 if node.value is None else node.value
        if item.show != str(count):
            yield f"{path.display}: expected {count} elements, got {item.show}"
        children = [child for child in item.children if child.name not in (EXPERT, NULL_MARK)]
        index = 0
        for element in node.children:
            child_path = path.element(element.name)
            if index >= len(children):
                yield f"{child_path.display}: missing"
                return
            index = yield from self._node(element, children, index, child_path, None)
        for extra in children[index:]:
            yield f"{path.display}: unexpected array element {_describe(extra)}"

    def _struct(self, node: Node, item: Item, path: FieldPath) -> Iterator[str]:
        yield from self._check_item(node, item, path, item.name if item.name in STRUCT_FIELDS else "")
        if item.name in STRUCT_FIELDS and node.value is not None and not _heading_matches_content(item):
            yield f"{path.display}: no field matches the heading value {item.show}"
        if node.value is None:
            yield from self._children(node, item, path)
            return
        children = [child for child in item.children if child.name != EXPERT]
        yield from self._fields_to_end(node.children, children, path)

    def _tags(self, node: Node, item: Item, path: FieldPath) -> Iterator[str]:
        child_path = FieldPath(f"{path.display}.<tags>", path.schema)
        yield from self._check_item(node, item, child_path, "kafka.tagged_fields_count")
        if item.show != str(node.value):
            yield f"{child_path.display}: expected {node.value}, got {item.show}"
        children = [child for child in item.children if child.name != EXPERT]
        if len(children) != len(node.children):
            yield f"{child_path.display}: {len(node.children)} tagged fields, {len(children)} items"
        for tag, child in zip(node.children, children, strict=False):
            yield from self._tag(tag, child, path)

    def _tag(self, node: Node, item: Item, path: FieldPath) -> Iterator[str]:
        number, _, content = node.children
        child_path = FieldPath(f"{path.display}.<tag {number.value}>", path.schema)
        yield from self._check_item(node, item, child_path, "kafka.tagged_field")
        known = {
            expected.TAG_NUMBER: field_names.ExpectedField("kafka.tagged_field_tag", "uint64"),
            expected.TAG_SIZE: field_names.ExpectedField("kafka.tagged_field_size", "uint32"),
            expected.RAW: field_names.ExpectedField("kafka.tagged_field_data", "bytes"),
        }
        items = [child for child in item.children if child.name != EXPERT]
        index = 0
        for part in node.children:
            if index >= len(items):
                yield f"{child_path.display}: {part.name or part.type} is missing"
                return
            if part is content and part.type != expected.RAW:
                newest = field_names.newest(path.schema, part.name, []) if self.renamed else part.name
                index = yield from self._node(part, items, index, path.child(part.name, newest), None)
            else:
                index = yield from self._node(part, items, index, child_path, known[part.type])
        for extra in items[index:]:
            yield f"{child_path.display}: {_describe(extra)} is unexpected"

    def _scalar(self, node: Node, item: Item, path: FieldPath, shown: field_names.ExpectedField) -> Iterator[str]:
        yield from self._check_item(node, item, path, shown.filter)
        if node.type == "records":
            yield from self._records(node, item, path)
            return
        yield from self._value(node, item, path, shown)
        children = {}
        if node.value is not None:
            children = self._generated(node, path, shown)
        allowed = [*children, *TRACKED_CHILDREN.get(shown.meaning, ())]
        yield from self._children(node, item, path, allowed)
        for name, want in children.items():
            if item.display_values(name) != [want]:
                yield f"{path.display}: {name}: expected {want}, got {item.display_values(name)}"
        if node.type == "uuid":
            yield from self._reserved(node, item, path, shown)

    def _generated(self, node: Node, path: FieldPath, shown: field_names.ExpectedField) -> dict[str, str]:
        """Returns the expected generated children of a field, by filter name."""
        if node.type == "uuid":
            return {UUID_TEXT: values.uuid_text(node.value)}
        if shown.meaning in ("timestamp_ms", "list_offsets_timestamp") and node.value >= 0:
            return {TIMESTAMP: values.time(node.value, self.version)}
        if shown.meaning == "session_lifetime" and node.value > 0:
            return {SESSION_END: values.time(FIRST_PACKET_MS + self.pdu.frame - 1 + node.value, self.version)}
        if shown.meaning == "client_address" and len(node.value) == 2 * 4:
            return {"kafka.client_ipv4": socket.inet_ntop(socket.AF_INET, bytes.fromhex(node.value))}
        if shown.meaning == "client_address" and len(node.value) == 2 * 16:
            return {"kafka.client_ipv6": socket.inet_ntop(socket.AF_INET6, bytes.fromhex(node.value))}
        if shown.meaning == "authorized_operations" and node.value != values.NOT_REQUESTED:
            operations = values.operations(node.value)
            return {OPERATION + name: values.boolean(bit) for name, bit in operations.items()}
        return {}

    def _reserved(self, node: Node, item: Item, path: FieldPath, shown: field_names.ExpectedField) -> Iterator[str]:
        """Checks that a UUID label ends with Kafka's base64 form or reserved name."""
        name = values.reserved_name(node.value, shown.meaning == "directory_id")
        text = f"({name or values.uuid_text(node.value)})"
        if not item.showname.endswith(text):
            yield f"{path.display}: expected {text}, got {item.showname}"

    def _value(self, node: Node, item: Item, path: FieldPath, shown: field_names.ExpectedField) -> Iterator[str]:
        value, kind = node.value, shown.kind
        want: str | int
        if kind == "string":
            want = values.string(value)
        elif kind == "bytes":
            want = values.hex_bytes(value)
        elif kind == "guid":
            want = values.guid(value)
        elif kind == "bool":
            want = values.boolean(value)
        elif kind == "double":
            if values.is_double(item.show, value, self.version):
                return
            want = f"the double {value}"
        elif kind == "time":
            want = values.time(value, self.version)
        else:
            want = values.integer(int(value), kind)
            # Bit masks are displayed in hexadecimal.
            if re.fullmatch(r"-?\d+|0x[0-9a-f]+", item.show) and int(item.show, 0) == want:
                return
        if item.show != want:
            yield f"{path.display} ({shown.filter}): expected {want!r:.200}, got {item.show!r:.200}"

    def _records(self, node: Node, item: Item, path: FieldPath) -> Iterator[str]:
        """Checks only the size of a record set; tests/wire/records covers the contents."""
        size = -1 if node.value is None else len(node.value) // 2
        prefix = node.length - max(size, 0)
        sizes = [child for child in item.children if child.name == RECORDS_SIZE]
        if [child.show for child in sizes] != [str(size)]:
            yield f"{path.display}: {RECORDS_SIZE}: expected {size}, got {[child.show for child in sizes]}"
        for child in sizes:
            start = child.pos - self.root.pos
            if (start, child.size) != (node.offset, prefix):
                yield f"{path.display}: {RECORDS_SIZE}: at bytes {start} to {start + child.size}"

    def _aliases(self, item: Item, aliases: Sequence[Item], path: FieldPath, want: Sequence[str]) -> Iterator[str]:
        """Checks that each alias is hidden and has the same value and byte range as the field."""
        if sorted(alias.name for alias in aliases) != sorted(want):
            yield f"{path.display}: expected aliases {list(want)}, got {[alias.name for alias in aliases]}"
            return
        for alias in aliases:
            if not alias.hidden:
                yield f"{path.display}: alias {alias.name} is not hidden"
            if (alias.pos, alias.size, alias.show) != (item.pos, item.size, item.show):
                yield f"{path.display}: alias {_describe(alias)} differs from {_describe(item)}"


def _without(items: Sequence[Item], excluded: Sequence[Item]) -> list[Item]:
    return [item for item in items if not any(item is other for other in excluded)]


def _is_identity(item: Item) -> bool:
    return item.name in IDENTITY and item.size == 0


def _heading_matches_content(head: Item) -> bool:
    """Whether a heading's value comes from a descendant: a field value, an enum name or an array count."""
    for descendant in (descendant for child in head.children for descendant in child.walk()):
        if head.show == descendant.show or head.show in descendant.text:
            return True
        if descendant.name == "kafka.batch_index" and int(head.show) % 2**32 == int(descendant.show):
            return True  # unsigned, as in the built-in dissector
        if descendant.name.endswith("_count") and head.show.split(" ")[0] == descendant.show:
            return True
    return False


def _describe(item: Item) -> str:
    return f"{item.name or 'a text node'} = {item.show!r:.60}, {item.size} bytes at {item.pos}"
