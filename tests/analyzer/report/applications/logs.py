# SPDX-License-Identifier: GPL-2.0-or-later
"""Derives every record that a capture must contain, and its status, from the application log alone (see stage.py)."""

import functools
import gzip
import json
from collections import defaultdict
from pathlib import Path
from typing import NamedTuple

DATA = Path(__file__).with_name("data")
ERRORS = {10: "MESSAGE_TOO_LARGE", 87: "INVALID_RECORD"}


def capture_path(name: str) -> Path:
    return DATA / f"{name}.pcap.gz"


def log_path(name: str) -> Path:
    return DATA / f"{name}.jsonl.gz"


class Record(NamedTuple):
    """One transmission of a record, with the property names of kafka,records."""

    api: str
    client_id: str
    status: str
    topic: str
    partition: int
    offset: int | None
    key: str | None
    payload: str | None
    error: str | None = None
    delivery_count: int | None = None


class _Replay:
    def __init__(self) -> None:
        self.records: list[Record] = []
        self.batches: list[list[Record]] = []  # the acknowledged records of each send to partition 0
        self.aborted: list[Record] = []
        # By client:
        self.configs: dict[str, dict] = {}
        self.faults: dict[str, list[str]] = defaultdict(list)
        self.transactions: dict[str, list[Record]] = defaultdict(list)
        self.seeks: dict[str, int] = {}

    def apply(self, entry: dict) -> None:
        client = entry["client"]
        match entry["action"]:
            case "consumer":
                self.configs[client] = entry["config"]
            case "lose_response" | "move_leader":
                self.faults[client].append(entry["action"])
            case "begin_transaction":
                self.transactions[client] = []
            case "abort_transaction":
                self.aborted += self.transactions[client]
            case "seek":
                self.seeks[client] = entry["offset"]
            case "send":
                self.send(client, entry["records"], entry["result"])
            case "read":
                self.read(client, entry["result"])
            case "share_poll":
                self.share_poll(client, entry["result"])

    def add(self, records: list[Record], **changes: object) -> None:
        self.records += [record._replace(**changes) for record in records]

    def send(self, client: str, records: list[dict], outcomes: list[dict]) -> None:
        sent = []
        for record, outcome in zip(records, outcomes, strict=True):
            offset, code = outcome["offset"], outcome["error_code"]
            status = "failed" if code else "unacknowledged" if offset is None else "acknowledged"
            sent.append(Record("Produce", client, status, offset=offset, error=code and ERRORS[code], **record))
        faults = self.faults.pop(client, [])
        self.add(sent * faults.count("move_leader"), status="failed", offset=None, error="NOT_LEADER_OR_FOLLOWER")
        self.add(sent)
        self.add(sent * faults.count("lose_response"), status="duplicate")
        self.transactions[client] += sent
        if batch := [r for r in sent if r.partition == 0 and r.status == "acknowledged"]:
            self.batches.append(batch)

    def overlapping_batches(self, first: int, last: int) -> list[Record]:
        """Returns the records that a broker sends for a range of offsets. It never splits a batch."""
        return [r for batch in self.batches if batch[0].offset <= last and first <= batch[-1].offset for r in batch]

    def read(self, client: str, polled: list[dict]) -> None:
        aborted = self.aborted if self.configs[client]["isolation.level"] == "read_committed" else []
        skipped = []
        if (start := self.seeks.pop(client, None)) is not None:
            aborted = [r for r in aborted if r.partition == 0 and r.offset >= start]
            # The client has read the whole partition before, which shows what compaction left.
            stored = {r.offset for r in self.records if r.client_id == client and r.partition == 0}
            skipped = [r for r in self.overlapping_batches(start, start) if r.offset < start and r.offset in stored]
        self.add_fetched("Fetch", client, polled, aborted=aborted, before_fetch_offset=skipped)

    def share_poll(self, client: str, polled: list[dict]) -> None:
        acquired = {record["offset"] for record in polled}
        others = [r for r in self.overlapping_batches(min(acquired), max(acquired)) if r.offset not in acquired]
        self.add_fetched("ShareFetch", client, polled, not_acquired=others)

    def add_fetched(self, api: str, client: str, polled: list[dict], **withheld: list[Record]) -> None:
        fetched = [Record(api, client, "delivered", **record) for record in polled]
        fetched += [record._replace(status=status) for status, records in withheld.items() for record in records]
        self.add(sorted(fetched, key=lambda record: record.offset), api=api, client_id=client)


@functools.cache
def logged_records(name: str) -> list[Record]:
    """Returns the records of a recording. Those of one client and partition are in the order of transmission."""
    replay = _Replay()
    with gzip.open(log_path(name)) as lines:
        for line in lines:
            replay.apply(json.loads(line))
    return replay.records
