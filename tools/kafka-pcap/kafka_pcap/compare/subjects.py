# SPDX-License-Identifier: GPL-2.0-or-later
"""Turns the rows of the plugin's tables into subjects with values, under keys that survive a deployment.

A subject is something to compare, such as a client, a topic or a network path. Clients are grouped by their ID without
its GENERATED parts, topics by name, brokers by node ID, and connections by host and broker. The rows of a subject are
combined into settings, rates and levels (values.py). A level is unknown if it has too few samples (the MIN_ constants).
The _NOISE constants are the differences to ignore.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable
from dataclasses import replace
from typing import Any, NamedTuple

from kafka_pcap.compare.values import Level, Rate, Setting, Value
from kafka_pcap.parquet import Row

Tables = dict[str, list[Row]]
Values = dict[str, Value | None]  # None is unknown.

TABLES = ("summary", "findings", "producers", "consumers", "clients", "latency", "errors", "topic_ids", "connections")
MIN_SAMPLES = 10  # For a median or an average.
MIN_STEADY_SAMPLES = 100  # With fewer requests, a median uses TAIL_NOISE, because all may be from client startup.
MIN_TAIL_SAMPLES = 500  # For a 99th percentile.
# In seconds:
TIME_NOISE = 0.01
TAIL_NOISE = 0.1
AGE_NOISE = 0.05
ROUND_TRIP_NOISE = 0.002
ACK_DELAY = 0.05
MIN_TURNS = 30  # For a busy connection. Fewer turns may all be from bootstrapping.
HANDSHAKE_SIZE = 4000  # Bytes of a typical TLS handshake.
LAG_NOISE = 100  # Offsets.
SHARE_NOISE = 25  # Percentage points.
MIN_SHARE_SAMPLES = 30  # Requests with records. A producer may put all records of one into the same partition.
GENERATED = re.compile(
    r"""(?<=-)(?: (?:[b-df-hj-np-tv-xz24-9]{5,10}-)? [b-df-hj-np-tv-xz24-9]{5} )(?![a-z\d])  # a Kubernetes pod
    | [\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}  # a UUID
    | (?<![a-z\d])(?=[a-f]*\d|[a-f]{8})[\da-f]{4,}(?![a-z\d])  # a hash or a container ID
    | \d+""",
    re.VERBOSE | re.IGNORECASE,
)


class Subject(NamedTuple):
    kind: str  # cluster, broker, topic, group, client, producer, consumer, error or path
    name: str = ""
    detail: str = ""  # The topic of a producer or consumer, or the API of an error.


def pattern(name: str | None) -> str:
    """Replaces the parts of a client ID that a deployment changes with asterisks."""
    return re.sub(r"\*([-.]\*)+", "*", GENERATED.sub("*", name)) if name else "(no client ID)"


def _grouped(rows: Iterable[Row], key: Callable[[Row], Any]) -> Iterable[tuple[Any, list[Row]]]:
    groups = defaultdict(list)
    for row in rows:
        groups[key(row)].append(row)
    return groups.items()


def _setting(values: Iterable[object]) -> Setting | None:
    values = set(values)
    known = frozenset(str(value).lower() if isinstance(value, bool) else str(value) for value in values - {None})
    return Setting(known, None in values) if known else None


def _settings(rows: list[Row], **columns: str) -> Values:
    return {name: _setting(row[column] for row in rows) for column, name in columns.items()}


def _total(rows: list[Row], *columns: str) -> int | None:
    values = [row[column] for row in rows for column in columns]
    return None if None in values else sum(values)


def _rate(count: int | None, duration: float, burst: float = 1) -> Rate | None:
    return None if count is None else Rate(count, duration, burst)


def _average(total: int | None, count: int | None) -> Level | None:
    return Level(total / count, 1.5) if total and count and count >= MIN_SAMPLES else None


def _time(rows: list[Row], column: str, samples: str, noise: float, needed: int = MIN_SAMPLES) -> Level | None:
    """Returns the highest time among the rows with enough samples, because percentiles cannot be combined."""
    times = [row[column] for row in rows if row[column] is not None and (row[samples] or 0) >= needed]
    return Level(max(times), 2, noise, "seconds") if times else None


def _deliveries(row: Row) -> int:
    return (row["fetches"] or 0) - (row["empty_fetches"] or 0)


def _top_share(rows: list[Row], samples: Callable[[Row], int]) -> Level | None:
    """Returns the busiest partition's share, averaged over the instances and weighted by their records."""
    known = [row for row in rows if row["top_share"] is not None and samples(row) >= MIN_SHARE_SAMPLES]
    if not (records := _total(known, "records")):
        return None
    return Level(sum(row["top_share"] * row["records"] for row in known) / records, 1.5, SHARE_NOISE, "percent")


def _idle_members(rows: list[Row]) -> Level | None:
    """Counts the members of a busy group that received nothing.

    A member without Fetch requests counts only if it has no partitions, because it may use another broker.
    """
    if sum(map(_deliveries, rows)) < MIN_SHARE_SAMPLES:
        return None
    members = _grouped((row for row in rows if not row["left"]), lambda row: (row["client_id"], row["address"]))
    empty = [own for _, own in members if _total(own, "records") == 0]
    return Level(sum(bool(_total(own, "fetches")) or _total(own, "assigned") == 0 for own in empty), 1)


def is_encrypted(tables: Tables) -> bool:
    """Returns whether messages may be hidden in TLS, so that a count of 0 is unknown."""
    return not tables["clients"] or any(row["encrypted"] for row in tables["summary"])


def _producer(rows: list[Row], duration: float) -> Values:
    records, requests = _total(rows, "records"), sum(row["requests"] for row in rows)
    sent = _total(rows, "records", "failed", "unanswered")
    # Ignore "none" next to another codec, because clients do not compress a batch that would grow.
    codecs = [sorted(set(row["codec"]) - {"none"}) or ["none"] if row["codec"] else [None] for row in rows]
    return {
        "acks": _setting("all" if row["acks"] == -1 else row["acks"] for row in rows),
        "codec": _setting(codec for each in codecs for codec in each),
        **_settings(rows, idempotent="idempotent", transactional="transactional"),
        "records/s": _rate(records, duration, (sent or 0) / requests),
        "busiest partition's share": _top_share(rows, lambda row: row["requests"]),
        "records per request": _average(sent, requests),
        "bytes per record": _average(_total(rows, "bytes"), sent),
        "median response time": _time(rows, "time_p50", "requests", TIME_NOISE),
        "median age": _time(rows, "age_p50", "requests", AGE_NOISE),
    }


def _lag(rows: list[Row]) -> Level | None:
    """Returns the total committed lag. Its noise allows for what a healthy consumer reads between two commits."""
    known = [row for row in rows if row["end_lag"] is not None]
    if not known or any(row["lag_unknown"] for row in rows):
        return None
    noise = sum((row["records"] or 0) / max(row["commits"] or 0, 1) for row in known)
    return Level(sum(row["end_lag"] for row in known), 2, max(2 * noise, LAG_NOISE), "offsets")


def _consumer(rows: list[Row], duration: float) -> Values:
    records = _total(rows, "records")
    burst = (records or 0) / max(sum(map(_deliveries, rows)), 1)
    # Sum the known rows even if others are unknown, because the count is a lower bound.
    skipped = sum(row["skipped"] or 0 for row in rows) or _total(rows, "skipped")
    waits = (None if row["max_wait"] is None else round(row["max_wait"] * 1000) for row in rows)
    return {
        **_settings(rows, group="group", protocol="group.protocol", isolation="isolation.level"),
        **_settings(rows, min_bytes="fetch.min.bytes"),
        "fetch.max.wait.ms": _setting(waits),
        "records/s": _rate(records, duration, burst),
        "busiest partition's share": _top_share(rows, _deliveries),
        "redelivered records/s": _rate(_total(rows, "redelivered"), duration, burst),
        "skipped offsets/s": _rate(skipped, duration, burst),
        "median age": _time(rows, "age_p50", "records", AGE_NOISE),
    } | ({"committed lag at the end": _lag(rows)} if any(row["group"] for row in rows) else {})


def _client(rows: list[Row], duration: float) -> Values:
    versions = defaultdict(list)
    for api, used, *_ in (text.split() for row in rows for text in row["apis"]):
        versions[f"{api} version"].append(used)
    return {
        "library": _setting(row["version"] and f"{row['software']} {row['version']}" for row in rows),
        **{name: _setting(used) for name, used in versions.items()},
        **_settings(rows, mechanism="SASL mechanism", user="user", rack="rack"),
        "instances": _setting([len(rows)]),
        "requests/s": _rate(_total(rows, "requests"), duration, 10),  # Allow for startup and rebalance bursts.
    }


def _broker(rows: list[Row], with_network: set[str]) -> Values:
    """Returns the median and p99 processing time of each API.

    Adds the round trip for the APIs in `with_network`, because one of the captures could not subtract it.
    """
    values: Values = {}
    for api, same in _grouped(sorted(rows, key=lambda row: -row["requests"]), lambda row: row["api"]):
        requests = sum(row["requests"] for row in same)
        noise = TIME_NOISE if requests >= MIN_STEADY_SAMPLES else TAIL_NOISE
        label, added = "processing", 0.0
        if api in with_network:
            label, added = "broker and network", sum(row["round_trip"] or 0 for row in same) / requests
        for name, time in (
            ("median", _time(same, "p50", "requests", noise)),
            ("p99", _time(same, "p99", "requests", TAIL_NOISE, MIN_TAIL_SAMPLES)),
        ):
            values[f"{name} {label} time of {api}"] = time and replace(time, value=time.value + added)
    return values


def _connections(tables: Tables) -> list[Row]:
    return [row for row in tables["connections"] if row["bytes_sent"] or row["bytes_received"]]


def _replaced(seen: list[set[str]], noun: str) -> dict[str, str]:
    """Gives one name to the addresses that only one capture has, if each has some: pods get new addresses."""
    own = [each - set.intersection(*seen) for each in seen]
    addresses = [address for each in own for address in each] if all(own) else []
    return dict.fromkeys(addresses, " or ".join(addresses) if len(addresses) == 2 else f"{noun} with changed addresses")


def _round_trip(rows: list[Row], columns: tuple[str, ...], noise: float) -> Level | None:
    """Takes the shortest time between each pair of hosts, and returns the longest of those."""
    pairs = _grouped(rows, lambda row: (row["client_address"], row["broker_endpoint"]))
    times = [[row[name] for row in same for name in columns if row[name] is not None] for _, same in pairs]
    return Level(max(min(each) for each in times if each), 1.5, noise, "seconds") if any(times) else None


def _volumes(rows: list[Row], duration: float) -> Values:
    """Returns the rates of turns and bytes, and the wait of the fastest busy connection: others may be long polls."""
    counts = [row["turns"] for row in rows if row["turns"] is not None]
    needed = max(MIN_TURNS, max(counts, default=0) / 4)
    waits = [row["turn_wait"] for row in rows if (row["turns"] or 0) >= needed]
    values: Values = {
        "turns/s": Rate(sum(counts), duration, 10) if counts else None,  # Allow for a burst on each new connection.
        "median wait in a turn": Level(min(waits), 2, TIME_NOISE, "seconds") if waits and None not in waits else None,
    }
    for side in "sent", "received":
        size = sum(row[f"bytes_{side}"] for row in rows)
        values[f"bytes/s {side}"] = Rate(size, duration, max(size / max(sum(counts), MIN_TURNS), HANDSHAKE_SIZE))
    return values


class Paths:
    """Groups the connections by host and broker, under names that suit both captures."""

    def __init__(self, *captures: Tables) -> None:
        sides = list(map(_connections, captures))
        # Name a broker by its endpoint if any connection lacks the server name, as when its handshake is missing.
        self._unnamed = {row["broker_endpoint"] for rows in sides for row in rows if not row["server_name"]}
        self._replaced = _replaced([{row["client_address"] for row in rows} for rows in sides], "hosts")
        self._replaced |= _replaced([set(map(self._broker, rows)) for rows in sides], "brokers")
        paths = [path for rows in sides for path in _grouped(rows, self._name)]
        self._unmeasured = {name for name, rows in paths if all(row["rtt"] is None for row in rows)}
        self._encrypted = {name for name, rows in paths if any(row["encrypted"] for row in rows)}

    def _broker(self, row: Row) -> str:
        return str(row["broker_endpoint" if row["broker_endpoint"] in self._unnamed else "broker_address"])

    def _name(self, row: Row) -> str:
        host, broker = row["client_address"], self._broker(row)
        return f"from {self._replaced.get(host, host)} to {self._replaced.get(broker, broker)}"

    def collect(self, tables: Tables) -> dict[Subject, Values]:
        """Returns each path's values. Only encrypted paths get volumes; producers and consumers show the others."""
        duration, subjects = tables["summary"][0]["duration"], {}
        for name, rows in _grouped(_connections(tables), self._name):
            bound = _round_trip(rows, ("rtt", "rtt_at_most"), ACK_DELAY) if name in self._unmeasured else None
            subjects[Subject("path", name)] = {
                "round trip": _round_trip(rows, ("rtt",), ROUND_TRIP_NOISE),
                "round trip at most": bound,
                "retransmissions/s": _rate(_total(rows, "retransmissions"), duration, 3),
                "zero windows/s": _rate(_total(rows, "zero_windows"), duration),
                **(_volumes(rows, duration) if name in self._encrypted else {}),
            }
        return subjects


class Names:
    """Names topics and brokers by what either capture knows about them."""

    def __init__(self, *captures: Tables) -> None:
        ids = sorted((row for tables in captures for row in tables["topic_ids"]), key=lambda row: not row["inferred"])
        brokers = [row for tables in captures for row in tables["latency"] if row["broker"] is not None]
        self.has_clusters = any(len({row["cluster_id"] for row in each["summary"]} - {None}) > 1 for each in captures)
        self.topics = {row["topic_id"]: row["topic"] for row in ids if row["topic"]}
        names = [(at, set(map(self.broker, rows))) for at, rows in _grouped(brokers, lambda row: row["broker_address"])]
        self.brokers = {address: found.pop() for address, found in names if len(found) == 1}
        self.with_network = defaultdict[str, set[str]](set)  # The APIs of each broker, for _broker().
        for row in (row for tables in captures for row in tables["latency"]):
            if 2 * row["round_trip_unknown"] >= row["requests"]:
                self.with_network[self.broker(row)].add(row["api"])

    def topic(self, row: Row) -> str:
        return row["topic"] or self.topics.get(row["topic_id"]) or f"ID {row['topic_id']}"

    def broker(self, row: Row) -> str:
        """Returns the broker's ID, with its cluster if a capture has several; or else its address."""
        if row["broker"] is None:
            return str(self.brokers.get(row["broker_address"], row["broker_address"]))
        return (
            f"{row['broker']} in {row['cluster_id']}" if self.has_clusters and row["cluster_id"] else str(row["broker"])
        )


def collect(tables: Tables, names: Names) -> dict[Subject, Values]:
    """Returns the values of each subject. The capture must have a duration."""
    sections = defaultdict(list, _grouped(tables["summary"], lambda row: row["section"]))
    duration = sections["capture"][0]["duration"]
    listed = [row for row in sections["broker"] if row["broker"] is not None and not row["not_in_metadata"]]
    errors = Counter((row["error"], row["api"] or "") for row in tables["errors"] if not row["routine"])
    subjects: dict[Subject, Values] = {
        Subject("cluster"): {
            "ID": _setting(row["cluster_id"] for row in sections["cluster"]),
            "brokers": _setting(
                names.broker(row) if names.has_clusters else row["broker"] for row in listed if sections["cluster"]
            ),
        },
        **{Subject("error", *key): {"errors/s": Rate(count, duration, is_rare=True)} for key, count in errors.items()},
    }
    for name, rows in _grouped(tables["latency"], names.broker):
        subjects[Subject("broker", name)] = _broker(rows, names.with_network[name])
    users = dict(_grouped(tables["producers"] + tables["consumers"], names.topic))
    for name in map(names.topic, sections["topic"]):
        subjects[Subject("topic", name)] = _settings(users.get(name, []), partitions="partitions")
    readers = dict(_grouped(tables["consumers"], lambda row: row["group"]))
    for name, rows in _grouped(sections["group"], lambda row: row["group"]):
        subjects[Subject("group", name)] = {
            "rebalances/s": _rate(_total(rows, "rebalances"), duration),
            "idle members": _idle_members(readers.get(name, [])),
        }
    for name, rows in _grouped(tables["clients"], lambda row: pattern(row["client_id"])):
        subjects[Subject("client", name)] = _client(rows, duration)
    for kind, describe, rows in (
        ("producer", _producer, [row for row in tables["producers"] if row["requests"]]),
        (
            "consumer",
            _consumer,
            [row for row in tables["consumers"] if row["fetches"] or row["records"] or row["assigned"]],
        ),
    ):
        rows = [row for row in rows if row["topic"] or row["topic_id"]]
        for key, same in _grouped(rows, lambda row: (pattern(row["client_id"]), names.topic(row))):
            if Subject("client", key[0]) in subjects:  # Skip unmatched responses, which have no client.
                subjects[Subject(kind, *key)] = describe(same, duration)
    # Treat zero rates as unknown if a client's host has encrypted connections, which may hide its other requests.
    encrypted = {row["address"] for row in sections["path"] if row["encrypted"]}
    if any(row["address"] in encrypted for row in tables["clients"]):
        for values in subjects.values():
            values.update({name: None for name, value in values.items() if isinstance(value, Rate) and not value.count})
    return subjects
