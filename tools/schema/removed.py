# SPDX-License-Identifier: GPL-2.0-or-later
"""Finds the request versions that each release removed (KIP-896). update.sh saves the output as removed.tsv."""

from __future__ import annotations

import argparse
import re
import sys
from pathlib import Path

from tools.schema.definitions import read_jar
from tools.schema.emit import HEADER, c_string, c_versions
from tools.schema.model import SchemaError, Versions

TSV_HEADER = """# SPDX-License-Identifier: GPL-2.0-or-later
# Generated from Kafka's message definitions by tools/schema/removed.py. Do not edit.
# Request versions that a release dropped from APIs it still supports.
# Tab-separated columns: API key, versions, the release"""

Removal = tuple[int, Versions, str]


def find(jars: list[str]) -> list[Removal]:
    """Compares consecutive releases, given oldest first.

    APIs that were removed entirely are omitted, because there is no newer version to upgrade to.
    """
    releases = []
    for jar in jars:
        found = re.search(r"-(\d+\.\d+)[.\d]*\.jar$", jar)
        if found is None:
            raise SchemaError(f"{jar}: the jar name must end with a version")
        definitions = (each for each in read_jar(jar) if each.kind == "request")
        requests = {each.api_key: each.versions for each in definitions if each.api_key is not None}
        releases.append((found.group(1), requests))
    newest = releases[-1][1]
    removals = []
    for (_, before), (release, after) in zip(releases, releases[1:]):
        for key, versions in before.items():
            if key in newest and key in after and after[key].first > versions.first:
                removals.append((key, Versions(versions.first, after[key].first - 1), release))
    return sorted(removals, key=lambda removal: (removal[0], removal[1].first))


def read(directory: Path) -> list[Removal]:
    rows = []
    for line in (directory / "removed.tsv").read_text(encoding="utf-8").splitlines():
        if line and not line.startswith("#"):
            key, versions, release = line.split("\t")
            rows.append((int(key), Versions.parse(versions), release))
    return rows


def write(removals: list[Removal]) -> str:
    rows = [f"    {{{key}, {c_versions(versions)}, {c_string(release)}}}," for key, versions, release in removals]
    return "\n".join(
        [
            HEADER + '#include "wire/schema/removed.h"',
            "",
            "const struct kafka_removal kafka_removals[] = {",
            *rows,
            "};",
            f"const size_t kafka_removal_count = {len(rows)};",
            "",
        ]
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("jars", nargs="+", help="kafka-clients jars, the oldest first")
    arguments = parser.parse_args()
    try:
        rows = [f"{key}\t{versions}\t{release}" for key, versions, release in find(arguments.jars)]
    except SchemaError as error:
        sys.exit(f"removed.py: {error}")
    print("\n".join([TSV_HEADER, *rows]))


if __name__ == "__main__":
    main()
