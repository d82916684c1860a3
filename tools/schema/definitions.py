# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads the message definitions (JSON with comments) that Kafka's jars contain."""

from __future__ import annotations

import json
import re
import zipfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tools.schema.model import SCALARS, Field, SchemaError, Versions

MESSAGE_DIRECTORY = "common/message/"
# Maps each internal topic to the NAME of the kafka-NAME-VERSION.jar that defines its records.
TOPICS = {
    "__cluster_metadata": "metadata",
    "__consumer_offsets": "group-coordinator",
    "__remote_log_metadata": "storage",
    "__share_group_state": "share-coordinator",
    "__transaction_state": "transaction-coordinator",
}
# Maps the "type" of a JSON definition to Definition.kind. Metadata records have a value but no key.
KINDS = {
    "request": "request",
    "response": "response",
    "data": "data",
    "coordinator-key": "key",
    "coordinator-value": "value",
    "metadata": "value",
}
# Strings are matched first so that "//" inside a string is not treated as a comment.
TOKEN = re.compile(r'("(?:[^"\\]|\\.)*")|//[^\n]*|/\*.*?\*/', re.DOTALL)


@dataclass
class Definition:
    """One message as one release defines it."""

    name: str
    kind: str  # "request", "response", "data", "key" or "value"
    api_key: int | None
    versions: Versions
    flexible: Versions
    fields: list[Field]


def parse_json(text: str) -> dict[str, Any]:
    """Parses JSON with comments, ignoring text after the object (one file in Kafka 2.8 has some)."""
    plain = TOKEN.sub(lambda match: match.group(1) or " ", text)
    definition: dict[str, Any] = json.JSONDecoder().raw_decode(plain.lstrip())[0]
    return definition


def default_text(value: Any) -> str | None:
    if value is None:
        return None
    return str(value).lower() if isinstance(value, bool) else str(value)


def read_field(raw: dict[str, Any], structs: dict[str, list[dict[str, Any]]], parents: tuple[str, ...]) -> Field:
    is_array = raw["type"].startswith("[]")
    kind = raw["type"][2:] if is_array else raw["type"]
    members = None
    if kind not in SCALARS:
        if kind in parents:
            raise SchemaError(f"structure {kind} contains itself")
        members = [read_field(member, structs, (*parents, kind)) for member in raw.get("fields") or structs[kind]]
    tagged = Versions.parse(raw.get("taggedVersions", "none"))
    # A field that is always tagged may omit "versions" (Kafka 3.5 has one).
    return Field(
        raw["name"],
        kind,
        is_array,
        Versions.parse(raw["versions"]) if "versions" in raw else tagged,
        nullable=Versions.parse(raw.get("nullableVersions", "none")),
        tagged=tagged,
        tag=int(raw["tag"]) if tagged else None,
        default=default_text(raw.get("default")),
        entity=raw.get("entityType"),
        members=members,
    )


def read_definition(text: str) -> Definition | None:
    """Parses one JSON definition. Returns None for headers and for messages without valid versions."""
    raw = parse_json(text)
    versions = Versions.parse(raw["validVersions"])
    if raw["type"] not in KINDS or not versions:
        return None
    structs = {struct["name"]: struct["fields"] for struct in raw.get("commonStructs", [])}

    # Structures that are defined inline can be referenced by name elsewhere.
    def collect(fields: list[dict[str, Any]]) -> None:
        for field in fields:
            if field.get("fields"):
                structs.setdefault(field["type"].removeprefix("[]"), field["fields"])
                collect(field["fields"])

    collect(raw["fields"])
    for fields in list(structs.values()):
        collect(fields)
    return Definition(
        raw["name"],
        KINDS[raw["type"]],
        raw.get("apiKey"),
        versions,
        Versions.parse(raw.get("flexibleVersions", "none")),
        [read_field(field, structs, ()) for field in raw["fields"]],
    )


def read_json(path: str, directory: str) -> list[Definition]:
    """Returns all definitions under a directory of a jar, sorted by file name."""
    found = []
    with zipfile.ZipFile(path) as jar:
        for name in sorted(jar.namelist()):
            if directory in name and name.endswith(".json"):
                definition = read_definition(jar.read(name).decode("utf-8"))
                if definition is not None:
                    found.append(definition)
    if not found:
        raise SchemaError(f"{path} has no message definitions")
    return found


def read_jar(path: str) -> list[Definition]:
    """Returns the requests, responses and data messages of a kafka-clients jar."""
    return read_json(path, MESSAGE_DIRECTORY)


def capitalize(fields: list[Field]) -> None:
    """Capitalizes field names in place. Older record definitions use lowerCamelCase."""
    for field in fields:
        field.name = field.name[0].upper() + field.name[1:]
        capitalize(field.members or [])


def read_records(servers: Path, topic: str) -> list[Definition]:
    """Returns the key and value definitions of an internal topic. `servers` is a directory of server jars."""
    jars = sorted(servers.glob(f"kafka-{TOPICS[topic]}-[0-9]*.jar"))
    if len(jars) != 1:
        raise SchemaError(f"{servers}: expected one kafka-{TOPICS[topic]} jar, found {len(jars)}")
    found = [definition for definition in read_json(str(jars[0]), "") if definition.kind in ("key", "value")]
    for definition in found:
        capitalize(definition.fields)
    return found
