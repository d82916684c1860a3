# SPDX-License-Identifier: GPL-2.0-or-later
"""Every example filter matches a packet, and every field or preference named in the documentation exists."""

import re

from tests.common.manifest import capture
from tests.common.tshark import REPO, Tshark, scratch_dir
from tests.project.docs import example_capture
from tests.project.docs.examples import PAGES, filters, names

PLUGIN = Tshark()

# Sample captures to search. Each maps names used in the examples to the names that occur in that capture.
SAMPLES: dict[str, dict[str, str]] = {
    "java-4.4-transactions": {},
    "java-4.4-fenced-producer": {},
    "java-4.4-produce-fetch-gzip": {},
    "java-4.4-sasl-failure": {},
    "err-4.4-duplicate-batch": {},
    "raw-4.4-slow-responses": {},
    "connect-4.4-two-workers": {"source": "mini-src"},
    "cluster-4.4-leader-change": {},
    "java-4.4-internal-topics": {},
}


def count_matches(path, options: list[str], examples: list[str]) -> list[int]:
    """Returns the number of packets that match each filter."""
    table = PLUGIN.read(path, ["-2", *options, "-q", "-z", ",".join(["io,stat,0", *examples])]).text
    row = re.search(r"^\|[ \d.]+<>.*$", table, re.M)
    assert row, table
    return [int(cell) for cell in row.group().strip("|").split("|")[1::2]]


def test_every_filter_matches() -> None:
    examples = filters()
    assert examples
    unmatched = set(examples)
    directory = scratch_dir()
    samples = [
        (example_capture.write(directory / "capture.pcapng"), [], {}),
        (example_capture.write_anomalies(directory / "anomalies.pcapng"), [], {}),
    ]
    samples += [(capture(name).path, capture(name).options, renames) for name, renames in SAMPLES.items()]
    for path, options, renames in samples:
        adapted = [
            re.sub(r'"([^"]*)"', lambda name, renames=renames: f'"{renames.get(name[1], name[1])}"', text)
            for text in examples
        ]
        found = count_matches(path, options, adapted)
        unmatched -= {text for text, count in zip(examples, found, strict=True) if count}
    assert sorted(unmatched) == []


def test_value_names_are_quoted() -> None:
    """Wireshark 4.6 deprecates `kafka.api_key == Fetch`. Decode As rules, which have no spaces, are not filters."""
    word = r"(?!kafka\.|[Tt]rue\b|[Ff]alse\b)[A-Za-z]\w*"
    unquoted = re.compile(rf"kafka\.[\w.]+ (?:(?:[=!]==?|eq|ne) |in \{{(?:[^}}]*, *)?){word}")
    paths = [*PAGES, *(REPO / "profile").glob("*/*"), *(REPO / "plugin").rglob("*.c"), REPO / "install.sh"]
    assert [text for path in paths for text in unquoted.findall(path.read_text(encoding="utf-8"))] == []


def test_names_exist() -> None:
    fields = PLUGIN.run(["-G", "fields"]).text
    preferences = PLUGIN.run(["-G", "defaultprefs"]).text
    known = set(re.findall(r"^[FP]\t[^\t\n]*\t([^\t\n]+)", fields, re.M)) | set(
        re.findall(r"^#?([\w.]+): ", preferences, re.M)
    )
    known |= {"kafka.tcp.ports", "kafka.topic_ids", "kafka.so"}  # two unlisted preferences and the plugin file
    known |= {"kafka.payload_rules", "kafka.fields"}  # tshark does not list preference tables
    known.add("kafka.plugin")  # the name of the dissector
    assert {page.name: sorted(names(page) - known) for page in PAGES} == {page.name: [] for page in PAGES}
