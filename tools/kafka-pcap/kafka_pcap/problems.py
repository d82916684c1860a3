# SPDX-License-Identifier: GPL-2.0-or-later
"""Errors, warnings and notes as data. Code decides by their kinds and counts, never by their wording."""

import json
import re
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, fields, replace
from pathlib import Path
from typing import Any

from kafka_pcap.console import log

# These hold for a ring only if each of its chunks has one of them.
NO_MESSAGES = ("only-tls", "no-messages", "builtin-dissector")
# A run has at most one of these: the first if it found no message.
NO_KEYS = ("only-tls", "tls-no-keys")
KEYS_REMEDY = "if this is Kafka, capture it with kafka-pcap record, or supply the handshakes and --keylog FILE"
PORTS_OPTION = "-o kafka.tcp.ports:"
# The notes on --topic and --group.
NOT_SEEN, FILTERED = ("topic-not-seen", "group-not-seen"), ("filtered-findings", "filtered-events")
# In warnings about the input, the plugin excludes the overlap from counts with these units.
ADDITIVE_UNITS = ("messages", "packets", "bytes")
# The plugin's templates have only the plural.
ONE_MISSING = "at least 1 message was not read because TCP segments are missing from the capture"
VXLAN_PORTS = "4789", "8472"  # Wireshark's defaults, which a preference replaces.
TOPIC_NAMES = """--pref 'uat:kafka_topic_ids:"ID","NAME"'"""
# The plugin's remedies are written for tshark. These kinds need more than another spelling of the suggested option.
OWN_WORDING: dict[str, dict[str, Any]] = {
    "no-messages": {"remedy": "check the capture filter, and that --ports lists the brokers' ports"},
    "unrecognized-bytes": {"remedy": "check tshark -z expert, and that --ports lists the brokers' ports"},
    "unlisted-handshakes": {"remedy": "check that --ports lists the brokers' ports"},
    "corrupt-batches": {
        "remedy": "see tshark -z expert, or ignore bad checksums with --pref kafka.verify_checksums:FALSE"
    },
    "withdrawn-names": {"remedy": f"give the names with {TOPIC_NAMES}"},
    "late-names": {"remedy": f"give the names with {TOPIC_NAMES}"},
    "late-aborts": {"remedy": "keep the .txnindex file next to the log file"},
    "unnamed-topics": {
        "problem": f"to name the topics shown by ID, copy their names from kafka-topics.sh --describe to {TOPIC_NAMES}"
    },
}


@dataclass(frozen=True)
class Problem:
    """The fields are those of kafka,warnings, except for `source` and `file`."""

    severity: str  # An "error" means that a part of the input was not read. A "note" is routine.
    kind: str
    problem: str
    remedy: str | None = None
    source: str | None = None  # The file or ring concerned.
    detail: str | None = None  # It may quote the capture, so it must not be in a report.
    table: str | None = None
    count: int | None = None
    unit: str | None = None
    at_least: bool | None = None
    option: str | None = None
    filter: str | None = None
    template: str | None = None
    frame: int | None = None
    file: str | None = None  # The name of the file with `frame`, if there may be several.

    @property
    def message(self) -> str:
        place = f" (first in frame {self.frame}{f' of {self.file}' if self.file else ''})" if self.frame else ""
        text = ": ".join(filter(None, [self.source, self.problem + place, self.detail]))
        return f"{text}; {self.remedy}" if self.remedy else text

    def with_count(self, count: int, at_least: bool) -> "Problem":
        """Returns a copy with another count, also in its text."""
        text = self.problem
        if self.template and count > 1:  # The template is in the plural.
            text = self.template.replace("{count}", f"{'at least ' * at_least}{count}")
        elif self.template and at_least and not self.at_least:
            start = max(self.template.find("{count}"), 0)
            text = f"{text[:start]}at least {text[start:]}"
        return replace(self, count=count, at_least=at_least, problem=text)


def _own_option(option: str) -> str:
    """Returns tshark's arguments as a user of kafka-pcap would give them."""
    if option.startswith("-o tls.keylog_file:"):
        return "--keylog FILE"
    if option.startswith(PORTS_OPTION):
        return f"--ports {option.removeprefix(PORTS_OPTION)}"
    if ports := re.findall(r"-d tcp\.port==(\d+),kafka", option):
        return f"--ports {','.join(ports)}"
    if ports := re.findall(r"-d udp\.port==(\d+),vxlan", option):
        return f"--pref vxlan.udp.port:{','.join(dict.fromkeys([*VXLAN_PORTS, *ports]))}"
    return option.replace("-o ", "--pref ") if option.startswith("-o ") else f"tshark {option}"


def read_table(path: Path) -> list[Problem]:
    """Returns the rows of kafka,warnings in a JSON file, with remedies for kafka-pcap. The file may be missing."""
    found = []
    for row in map(json.loads, path.read_bytes().splitlines() if path.exists() else []):
        if row["remedy"] and row["option"]:
            row["remedy"] = row["remedy"].replace(row["option"], _own_option(row["option"]))
        if row["remedy"] or row["kind"] != "no-messages":
            row |= OWN_WORDING.get(row["kind"], {})
        found.append(Problem(**{field.name: row.get(field.name) for field in fields(Problem)}))
    return found


def distinct(problems: Iterable[Problem]) -> list[Problem]:
    """Removes the repetitions that come from several tables."""
    return list({replace(problem, table=None): problem for problem in problems}.values())


def has_error(problems: Iterable[Problem]) -> bool:
    return any(problem.severity == "error" for problem in problems)


def join_encrypted(problems: list[Problem]) -> list[Problem]:
    """Replaces the warnings of several captures about missing keys with one."""
    copies = distinct(each for each in problems if each.kind in NO_KEYS)
    if len(copies) < 2:
        return problems
    remedy = copies[0].remedy if len({each.remedy for each in copies}) == 1 else KEYS_REMEDY
    template = f"{{count}} TLS connections in {len(copies)} captures were not decrypted"
    joined = Problem("warning", "tls-no-keys", "", remedy, template=template)
    joined = joined.with_count(sum(each.count or 1 for each in copies), any(each.at_least for each in copies))
    return [*(each for each in problems if each.kind not in NO_KEYS), joined]


def log_all(problems: Iterable[Problem]) -> None:
    for problem in join_encrypted(distinct(problems)):
        log(f"{problem.severity}: {problem.message}")


def _combine(copies: list[Problem]) -> Problem:
    """Returns one warning for those of one kind in different chunks."""
    largest = max(copies, key=lambda copy: copy.count or 0)
    if len(copies) == 1 or largest.count is None:
        return largest
    # A long message is counted in each chunk that it spans.
    if largest.table is None and largest.unit in ADDITIVE_UNITS and largest.kind != "short-overlap":
        return largest.with_count(sum(copy.count or 0 for copy in copies), bool(largest.at_least))
    return largest.with_count(largest.count, at_least=True)  # Chunks overlap, so the sum would be too high.


def _subtract_rechecked(combined: list[Problem]) -> list[Problem]:
    """A segment that is missing at the end of a chunk may follow in the next, whose count replaces the earlier one."""
    rechecked = sum(each.count or 0 for each in combined if each.kind == "rechecked-messages")
    result = []
    for each in combined:
        if each.kind == "missing-segments" and rechecked:
            count = (each.count or 0) - rechecked
            if count > 0:
                result.append(replace(each, problem=ONE_MISSING).with_count(count, at_least=True))
        elif each.kind != "rechecked-messages":
            result.append(each)
    return result


def summarize(chunks: list[list[Problem]]) -> list[Problem]:
    """Returns one warning of each kind and remedy, given the warnings of every chunk of a ring or file."""
    is_empty = all(any(each.kind in NO_MESSAGES for each in warnings) for warnings in chunks)
    kinds = defaultdict(list)
    for warnings in chunks:
        for each in distinct(warnings):
            if len(chunks) > 1 and each.kind in NO_KEYS and each.count:  # A handshake may be in another chunk.
                needs_port = is_empty and (each.option or "").startswith(PORTS_OPTION)
                each = replace(
                    each,
                    kind="only-tls" if is_empty else "tls-no-keys",
                    problem="1 TLS connection was not decrypted",
                    template="{count} TLS connections were not decrypted",
                    remedy=each.remedy if needs_port else KEYS_REMEDY,
                    option=each.option if needs_port else "-o tls.keylog_file:FILE",
                ).with_count(each.count, at_least=False)
            kinds[each.kind, each.option, each.filter, each.count is None and each.message].append(each)
    combined = _subtract_rechecked(list(map(_combine, kinds.values())))
    others = [each for each in combined if each.kind not in NO_MESSAGES]
    if is_empty:
        return [each for kind in NO_MESSAGES for each in combined if each.kind == kind][:1] + others
    return others
