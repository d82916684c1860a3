# SPDX-License-Identifier: GPL-2.0-or-later
"""Generates schema/messages from the definitions in kafka-clients jars. Called by update.sh; see README.md."""

from __future__ import annotations

import argparse
import re
import shutil
import sys
from pathlib import Path

from tools.schema import notation
from tools.schema.definitions import TOPICS, Definition, read_jar, read_records
from tools.schema.differences import KnownDifferences, compare
from tools.schema.merge import merge_message
from tools.schema.model import Api, Message, SchemaError, Topic

ROOT = Path(__file__).resolve().parents[2]


def jar_version(path: str) -> tuple[int, ...]:
    found = re.search(r"(\d+(?:\.\d+)+)\.jar$", path)
    if found is None:
        raise SchemaError(f"{path}: the jar name must end with a version")
    return tuple(int(part) for part in found.group(1).split("."))


def identity(definition: Definition) -> tuple[str, object]:
    """Returns a key that is stable across releases. APIs have been renamed, but their keys never change."""
    return definition.kind, definition.name if definition.api_key is None else definition.api_key


def merge(releases: list[list[Definition]]) -> tuple[list[Api], list[Message]]:
    groups: dict[tuple[str, object], list[Definition]] = {}
    for release in releases:
        for definition in release:
            groups.setdefault(identity(definition), []).append(definition)
    apis: dict[int, Api] = {}
    data = []
    for (kind, key), definitions in groups.items():
        message = merge_message(definitions)
        if not isinstance(key, int):
            data.append(message)
            continue
        api = apis.setdefault(key, Api(key, ""))
        api.messages[kind] = message
        if kind in ("request", "value"):
            api.name = re.sub("(Request|Value|Record)$", "", message.name)
    return sorted(apis.values(), key=lambda api: api.key), sorted(data, key=lambda message: message.name)


def known_definitions(topics: list[Topic], name: str) -> list[Definition]:
    """Converts a topic's existing schema to definitions, so that merging retains what newer releases dropped."""
    found = []
    for record in [record for topic in topics if topic.name == name for record in topic.types]:
        for kind, message in record.messages.items():
            part: Message | None = message
            while part is not None:
                found.append(Definition(part.name, kind, record.key, part.versions, part.flexible, part.fields))
                part = part.variant
    return found


def write_records(directory: Path, servers: Path, known: Path) -> None:
    """Generates schema/records by merging the newest server jars with the existing files in `known`."""
    topics = notation.read_topics(known)
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    for name in TOPICS:
        types, _ = merge([read_records(servers, name), known_definitions(topics, name)])
        (directory / f"{name}.txt").write_text(notation.write_topic(Topic(name, types)), encoding="utf-8")


def write(directory: Path, apis: list[Api], data: list[Message]) -> None:
    shutil.rmtree(directory, ignore_errors=True)
    (directory / "data").mkdir(parents=True)
    for api in apis:
        (directory / f"{api.name}.txt").write_text(notation.write_api(api), encoding="utf-8")
    for message in data:
        (directory / "data" / f"{message.name}.txt").write_text(notation.write_data(message), encoding="utf-8")


def check(directory: Path, jars: list[str], known: KnownDifferences) -> None:
    """Reads the generated files back and compares them with every message version in every jar."""
    apis, data = notation.read_directory(directory)
    messages: dict[tuple[str, object], Message] = {("data", message.name): message for message in data}
    for api in apis:
        messages |= {(kind, api.key): message for kind, message in api.messages.items()}
    problems = []
    compared = 0
    for jar in jars:
        for definition in read_jar(jar):
            message = messages.get(identity(definition))
            where = f"{Path(jar).name}: {definition.name}"
            if message is None:
                problems.append(f"{where}: not in the schema")
                continue
            for version in definition.versions:
                problems += [f"{where} {version}: {text}" for text in compare(message, definition, version, known)]
                compared += 1
    if problems:
        raise SchemaError("\n".join(problems))
    pairs = sum(len(list(api.messages["request"].versions)) for api in apis)
    print(
        f"{len(apis)} APIs, {pairs} (API, version) pairs, {len(data)} other messages; "
        f"{compared} (message, version) layouts of {len(jars)} jars match"
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("jars", nargs="+", help="kafka-clients jars whose versions are merged")
    parser.add_argument("--out", type=Path, default=ROOT / "schema" / "messages", help="output directory (replaced)")
    parser.add_argument(
        "--known",
        type=Path,
        default=ROOT / "schema" / "differences.tsv",
        help="table of accepted differences between releases",
    )
    parser.add_argument("--check", nargs="*", default=[], metavar="JAR", help="jars to compare but not merge")
    parser.add_argument("--records-out", type=Path, help="output directory for internal topic records (replaced)")
    parser.add_argument("--servers", type=Path, help="directory of the newest server jars, for --records-out")
    parser.add_argument(
        "--known-records", type=Path, default=ROOT / "schema" / "records", help="existing record definitions"
    )
    arguments = parser.parse_args()
    try:
        jars = sorted(arguments.jars, key=jar_version, reverse=True)
        apis, data = merge([read_jar(jar) for jar in jars])
        write(arguments.out, apis, data)
        known = KnownDifferences.read(arguments.known)
        check(arguments.out, jars + arguments.check, known)
        if arguments.check:
            known.check_all_used()
        if arguments.records_out:
            write_records(arguments.records_out, arguments.servers, arguments.known_records)
    except SchemaError as error:
        sys.exit(f"extract.py: {error}")


if __name__ == "__main__":
    main()
