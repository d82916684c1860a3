# SPDX-License-Identifier: GPL-2.0-or-later
"""Matches the subjects and findings of two captures, and lists what differs.

Findings match by kind and subject, ignoring addresses, partitions and clusters. Other subjects match by the keys from
subjects.py. A client that is gone and one that is new count as renamed if they are the only such pair with the same
topics and groups. Unmatched subjects are listed as new or gone. For matched ones, values.py decides which properties
have clearly changed; unknown values are skipped. The result is ordered by CATEGORIES, and changes within a category
by KINDS and size, except that libraries and round trips come first.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, replace

from kafka_pcap.compare.subjects import Names, Paths, Subject, Tables, Values, collect, is_encrypted, pattern
from kafka_pcap.compare.values import Rate, Setting, format_value
from kafka_pcap.console import plural
from kafka_pcap.findings import SEVERITIES

CATEGORIES = ("coverage", "finding", "presence", "setting", "measurement")  # The most important first.
KINDS = ("error", "cluster", "broker", "producer", "consumer", "client", "group", "topic", "path")  # In output order.
FLOWS = ("producer", "consumer")
# A note lists these properties if they are unknown, so that the user does not assume that they are unchanged.
MAIN_PROPERTIES = ("library", "records/s", "committed lag at the end")


@dataclass(frozen=True)
class Difference:
    category: str
    subject: str
    change: str  # "new", "gone", "newly seen", "not seen", or the property that has changed
    before: float | list[str] | None = None
    after: float | list[str] | None = None
    unit: str | None = None

    def __str__(self) -> str:
        if self.before is None or self.after is None:
            return f"{self.change}{':' * self.change.endswith('seen')} {self.subject}"
        before, after = (format_value(value, self.unit) for value in (self.before, self.after))
        return f"{self.subject}: {self.change} {before} → {after}"


def _finding_key(subject: str, names: Names) -> frozenset[tuple[str, str]]:
    """Returns a key for matching findings. It omits addresses, partition and cluster, which vary between runs."""
    parts = dict(part.partition("=")[::2] for part in subject.split("\t"))
    if "topic" in parts:
        parts["topic"] = names.topics.get(parts["topic"], parts["topic"])
    if "client_id" in parts:
        parts["client_id"] = pattern(parts["client_id"])
    return frozenset(part for part in parts.items() if part[0] not in ("host", "address", "partition", "cluster"))


def _effect_keys(subjects: str, names: Names) -> set[frozenset[tuple[str, str]]]:
    """Returns the keys of an effect and of the similar ones that were merged into it."""
    return {_finding_key(subject, names) for subject in re.split(r"\t(?=kind=)", subjects)}


def _findings(before: Tables, after: Tables, names: Names) -> Iterator[Difference]:
    """Lists the findings that only one capture has. For shared findings, lists the effects that only one has.

    A finding that has become more severe is new. One that has become an effect is not gone.
    """
    for change, own, other in ("new", after, before), ("gone", before, after):
        worst = {
            _finding_key(subject, names): SEVERITIES.index(row["severity"])
            for row in reversed(other["findings"])
            for subject in row["subjects"]
        }
        effects = {kind for row in other["findings"] for kind in row["effect_kinds"]}
        known = set(worst).union(
            *(_effect_keys(subjects, names) for row in other["findings"] for subjects in row["effect_subjects"])
        )
        for row in own["findings"]:
            limit = SEVERITIES.index(row["severity"]) if change == "new" else len(SEVERITIES) - 1
            titles = [
                title
                for subject, title in zip(row["subjects"], [row["title"], *row["similar"]], strict=True)
                if worst.get(_finding_key(subject, names), len(SEVERITIES)) > limit
            ]
            if titles and (change == "new" or row["kind"] not in effects):
                yield Difference("finding", f"{row['severity']}: {titles[0]} [{row['kind']}]", change)
            if any(_finding_key(subject, names) in known for subject in row["subjects"]):
                columns = row["effects"], row["effect_kinds"], row["effect_subjects"]
                for title, kind, subjects in zip(*columns, strict=True):
                    if not _effect_keys(subjects, names) <= known:
                        yield Difference("finding", f"effect of {row['kind']}: {title} [{kind}]", change)


def _find_renamed(before: dict[Subject, Values], after: dict[Subject, Values]) -> dict[str, str]:
    """Maps old client names to new ones, because switching libraries changes the default client ID.

    Two unmatched clients are paired if no other unmatched client has the same topics and groups.
    """
    uses: dict[frozenset[object], tuple[list[str], list[str]]] = defaultdict(lambda: ([], []))
    for side, (own, other) in enumerate(((before, after), (after, before))):
        flows = defaultdict(set)
        for subject, values in own.items():
            if subject.kind in FLOWS and Subject("client", subject.name) not in other:
                flows[subject.name].add((subject.kind, subject.detail, values.get("group")))
        for name, each in flows.items():
            uses[frozenset(each)][side].append(name)
    return {old[0]: new[0] for old, new in uses.values() if len(old) == len(new) == 1}


def _label(subject: Subject, client_ids: dict[str, str]) -> str:
    name = client_ids.get(subject.name, subject.name) if subject.kind in ("client", *FLOWS) else subject.name
    return " ".join(filter(None, (subject.kind, name, subject.detail and f"({subject.detail})")))


def _presence(
    change: str, own: dict[Subject, Values], other: dict[Subject, Values], client_ids: dict[str, str]
) -> Iterator[Difference]:
    """Lists the subjects that only `own` has, except brokers.

    Omits a client that is already listed as a producer or consumer, and a path unless it is busy and encrypted.
    """
    missing = [subject for subject in own if subject not in other and subject.kind != "broker"]
    missing = [subject for subject in missing if subject.kind != "path" or own[subject].get("median wait in a turn")]
    covered = {Subject("client", subject.name) for subject in missing if subject.kind in FLOWS}
    for subject in sorted(set(missing) - covered, key=lambda subject: (KINDS.index(subject.kind), subject)):
        yield Difference("presence", _label(subject, client_ids), change)


def _changes(label: str, before: Values, after: Values) -> list[tuple[Difference, float]]:
    """Returns the clear changes with their sizes."""
    changes = []
    for name, old in before.items():
        if old and (new := after.get(name)) and (size := old.change(new)):
            category = "setting" if isinstance(old, Setting) else "measurement"
            changes.append((Difference(category, label, name, old.value, new.value, old.unit), size))
    return changes


def _client_ids(*captures: Tables) -> dict[str, str]:
    """Returns the client ID for each pattern that matches only one."""
    ids = {row["client_id"] for tables in captures for row in tables["clients"]} - {None, ""}
    counts = Counter(map(pattern, ids))
    return {pattern(each): each for each in ids if counts[pattern(each)] == 1}


def _add_missing_errors(subjects: dict[Subject, Values], other: dict[Subject, Values], tables: Tables) -> None:
    if is_encrypted(tables):
        return
    duration = tables["summary"][0]["duration"]
    for subject, values in other.items():
        if subject.kind == "error" and subject not in subjects:
            rates = ((name, value) for name, value in values.items() if isinstance(value, Rate))
            subjects[subject] = {name: replace(rate, count=0, duration=duration) for name, rate in rates}


def _with_gaps(found: list[Difference], before: Tables, after: Tables) -> list[Difference]:
    """Reports differing gaps, and softens "new" and "gone" where a capture's gaps may have hidden the subject."""
    old, new = (tables["summary"][0]["gaps"] for tables in (before, after))
    gaps = [Difference("coverage", "capture", "gaps", [old or "none"], [new or "none"])] if old != new else []
    labels = {"new": "newly seen" if old else "new", "gone": "not seen" if new else "gone"}
    return gaps + [replace(each, change=labels.get(each.change, each.change)) for each in found]


def _unknown(before: dict[Subject, Values], after: dict[Subject, Values]) -> list[str]:
    """Describes the main properties that cannot be compared."""
    pairs = [(values, after[subject]) for subject, values in before.items() if subject in after]
    texts = [
        f"{name} of {plural(count, 'client', 'clients')}"
        for name in MAIN_PROPERTIES
        if (count := sum(name in old | new and None in (old.get(name), new.get(name)) for old, new in pairs))
    ]
    if brokers := sum(subject.kind == "broker" for subject in after.keys() - before.keys()):
        texts.append(f"processing time of {plural(brokers, 'broker', 'brokers')}")
    return texts


def find(old_tables: Tables, new_tables: Tables) -> tuple[list[Difference], list[str]]:
    """Returns the differences, the most important first, and phrases for what could not be compared."""
    names, client_ids = Names(old_tables, new_tables), _client_ids(old_tables, new_tables)
    paths = Paths(old_tables, new_tables)
    before, after = (collect(tables, names) | paths.collect(tables) for tables in (old_tables, new_tables))
    _add_missing_errors(before, after, old_tables)
    _add_missing_errors(after, before, new_tables)
    found = list(_findings(old_tables, new_tables, names))
    renamed = _find_renamed(before, after)
    for old_name, new_name in renamed.items():
        ids = [client_ids.get(old_name, old_name)], [client_ids.get(new_name, new_name)]
        found.append(Difference("setting", _label(Subject("client", new_name), client_ids), "client ID", *ids))
    before = {
        subject._replace(name=renamed.get(subject.name, subject.name))
        if subject.kind in ("client", *FLOWS)
        else subject: values
        for subject, values in before.items()
    }
    found += [*_presence("new", after, before, client_ids), *_presence("gone", before, after, client_ids)]

    changed = []
    for subject in filter(after.__contains__, before):
        if changes := _changes(_label(subject, client_ids), before[subject], after[subject]):
            changed.append((KINDS.index(subject.kind), -max(size for _, size in changes), subject, changes))
    found += [difference for *_, changes in sorted(changed) for difference, _ in changes]
    found = _with_gaps(found, old_tables, new_tables)
    # List a changed library or round trip first, because it often explains the other changes.
    found.sort(
        key=lambda each: (CATEGORIES.index(each.category), not each.change.startswith(("library", "round trip")))
    )
    return found, _unknown(before, after)
