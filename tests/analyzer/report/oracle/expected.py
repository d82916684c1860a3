# SPDX-License-Identifier: GPL-2.0-or-later
"""Computes the expected table contents from messages decoded by Kafka's Java classes (see generate.py)."""

import gzip
import json
import struct
from base64 import b64decode
from collections import Counter, defaultdict
from collections.abc import Iterator
from pathlib import Path

DATA = Path(__file__).resolve().parent / "data"
PRODUCE, FETCH, API_VERSIONS, SHARE_FETCH = 0, 1, 18, 78
ADD_PARTITIONS_TO_TXN, ADD_OFFSETS_TO_TXN, END_TXN, TXN_OFFSET_COMMIT = 24, 25, 26, 28
TRANSACTION_APIS = {PRODUCE, ADD_PARTITIONS_TO_TXN, ADD_OFFSETS_TO_TXN, END_TXN, TXN_OFFSET_COMMIT}
JOIN_GROUP, SYNC_GROUP, HEARTBEATS_WITH_EPOCH = 11, 14, {68, 76, 88}
APIS = {PRODUCE: "Produce", FETCH: "Fetch", SHARE_FETCH: "ShareFetch"}
NO_ERROR = "NONE"
# APIs that modify topics, records, ACLs, configs, log directories, partitions, groups, leaders, reassignments, offsets,
# quotas, credentials, tokens, features, nodes, voters or share group offsets.
MUTATING_APIS = {19, 20, 21, 30, 31, 33, 34, 37, 38, 39, 40, 42, 43, 44, 45, 47, 49, 51, 57, 64, 80, 81, 91, 92, 94}

Message = dict
Row = tuple


def names() -> list[str]:
    return sorted(path.name.removesuffix(".jsonl.gz") for path in DATA.iterdir())


def messages(name: str) -> list[Message]:
    with gzip.open(DATA / f"{name}.jsonl.gz", "rt", encoding="utf-8") as lines:
        return [json.loads(line) for line in lines]


def parse_assignment(assignment: bytes) -> set[str]:
    """Parses a ConsumerProtocolAssignment into a set of "topic partition" strings."""
    found: set[str] = set()
    (count,), at = struct.unpack_from(">i", assignment, 2) if assignment else (0,), 6
    for _ in range(count):
        (size,) = struct.unpack_from(">h", assignment, at)
        topic, at = assignment[at + 2 : at + 2 + size].decode(), at + 2 + size
        (partitions,) = struct.unpack_from(">i", assignment, at)
        found |= {f"{topic} {number}" for number in struct.unpack_from(f">{partitions}i", assignment, at + 4)}
        at += 4 + 4 * partitions
    return found


def objects(value: object) -> Iterator[dict]:
    """Yields all structs of a message, outermost first."""
    if isinstance(value, dict):
        yield value
    for child in value.values() if isinstance(value, dict) else value if isinstance(value, list) else ():
        yield from objects(child)


class Oracle:
    def __init__(self, name: str) -> None:
        self.messages = messages(name)
        self.responses = {m["request_frame"]: m for m in self.messages if not m["is_request"]}
        self.topics = {
            found["topicId"]: found.get("name") or found.get("topicName")
            for message in self.messages
            for found in objects(message["body"])
            if found.get("topicId") and (found.get("name") or found.get("topicName"))
        }

    def partitions(self, message: Message) -> Iterator[tuple[str, int, dict]]:
        """Yields (topic, partition index, partition struct) for a Produce, Fetch or ShareFetch message."""
        if APIS.get(message["api_key"]) is None:
            return
        for topic in message["body"].get("topicData") or message["body"].get("responses") or []:
            name = (
                topic.get("name") or topic.get("topic") or self.topics.get(topic.get("topicId"), topic.get("topicId"))
            )
            for partition in topic.get("partitionData") or topic.get("partitions") or topic.get("partitionResponses"):
                yield name, partition.get("index", partition.get("partitionIndex")), partition

    def entries(self) -> Iterator[tuple[Message, str, int, dict]]:
        for message in self.messages:
            for topic, partition, found in self.partitions(message):
                for batch in found.get("records") or []:
                    yield message, topic, partition, batch

    def log_offset(self, message: Message, topic: str, partition: int) -> int:
        """Returns the base offset that the broker assigned to a Produce request's records, or -1."""
        response = self.responses.get(message["frame"])
        results = self.partitions(response) if response else ()
        return next((found["baseOffset"] for name, index, found in results if (name, index) == (topic, partition)), -1)

    def records(self) -> Counter[Row]:
        found: Counter[Row] = Counter()
        preceding: Counter[Row] = Counter()  # number of records in earlier batches of the same record set
        for message, topic, partition, batch in self.entries():
            key = (message["frame"], id(message), topic, partition)
            first = self.log_offset(message, topic, partition) if message["is_request"] else 0
            for number, record in enumerate(batch["records"]):
                offset = record["offset"]
                if message["is_request"]:
                    offset = first + preceding[key] + number if first >= 0 else None
                if not batch["isControl"]:
                    origin = message["frame"], APIS[message["api_key"]], message["client_id"], topic, partition, offset
                    time = record["ts"] if batch["magic"] else None
                    content = record["key"], record["payload"], tuple(record["headers"])
                    found[*origin, time, *content, batch["compresscodec"]] += 1
            preceding[key] += len(batch["records"])
        return found

    def batches(self) -> Counter[str]:
        """Returns the expected lines of kafka,batches, which follow the format of kafka-dump-log.sh."""
        found: Counter[str] = Counter()
        for message, topic, partition, batch in self.entries():
            fields = {"topic": topic, "partition": partition}
            if batch["magic"] < 2:
                fields["offset"] = batch["lastOffset"]
            else:
                first = list(batch)[: list(batch).index("isControl") + 1]
                fields |= {name: batch[name] for name in first} | {"deleteHorizonMs": "OptionalLong.empty"}
            fields["frame"] = message["frame"]
            (time,) = (name for name in batch if name.endswith(("Time", "TimestampType")))
            fields |= {name: batch[name] for name in (time, "size", "magic", "compresscodec", "crc", "isvalid")}
            found[
                " ".join(
                    f"{name}: {str(value).lower() if isinstance(value, bool) else value}"
                    for name, value in fields.items()
                )
            ] += 1
        return found

    def errors(self) -> Counter[Row]:
        """Counts errors by (frame, error name)."""
        return Counter(
            (message["frame"], value)
            for message in self.messages
            if not message["is_request"]
            for found in objects(message["body"])
            for name, value in found.items()
            if name.endswith("rrorCode") and value != NO_ERROR
        )

    def changes(self) -> dict[int, set[str]]:
        """Maps the frame of each mutating request to the errors in its response."""
        requests = [
            m["frame"]
            for m in self.messages
            if m["is_request"] and m["api_key"] in MUTATING_APIS and not m["body"].get("validateOnly")
        ]
        errors = self.errors()
        return {frame: {error for at, error in errors if at == self.responses[frame]["frame"]} for frame in requests}

    def memberships(self) -> list[Row]:
        """Returns (frame, event, generation, member, partitions) for each membership change in a response."""
        found: list[Row] = []
        generations: dict[str, int] = {}
        assignments: dict[str, set[str]] = {}
        requests = {message["frame"]: message["body"] for message in self.messages if message["is_request"]}
        for message in self.messages:
            body, key = message["body"], message["api_key"]
            if message["is_request"] or body.get("errorCode", NO_ERROR) != NO_ERROR:
                continue
            if key == JOIN_GROUP:
                generations[body["memberId"]] = body["generationId"]
                found.append((message["frame"], "joined", body["generationId"], body["memberId"], set()))
            elif key == SYNC_GROUP:
                member = requests[message["request_frame"]]["memberId"]
                found.append(
                    (
                        message["frame"],
                        "synced",
                        generations.get(member),
                        member,
                        parse_assignment(b64decode(body["assignment"])),
                    )
                )
            elif key in HEARTBEATS_WITH_EPOCH:
                parts = ((body.get("assignment") or {}).get("topicPartitions")) or []
                partitions = {
                    f"{self.topics.get(p['topicId'], p['topicId'])} {number}"
                    for p in parts
                    for number in p["partitions"]
                }
                partitions |= {
                    f"{task['subtopologyId']}_{number}"
                    for task in body.get("activeTasks") or []
                    for number in task["partitions"]
                }
                member, epoch = body["memberId"], body["memberEpoch"]
                if body.get("assignment") is None and body.get("activeTasks") is None and epoch >= 0:
                    partitions = assignments.get(member, set())
                if partitions != assignments.get(member) or generations.get(member) != epoch:
                    assignments[member] = partitions
                    found.append(
                        (
                            message["frame"],
                            "epoch" if epoch >= 0 else "left",
                            epoch if epoch >= 0 else None,
                            member,
                            partitions,
                        )
                    )
                generations[member] = epoch
        return found

    def transactions(self) -> list[Row]:
        """Returns (first frame, ID, outcome, records, partitions, committed offsets) for each transaction."""
        found: list[dict] = []
        ongoing: dict[str, dict] = {}
        for message in self.messages:
            body = message["body"]
            name = body.get("transactionalId") or body.get("v3AndBelowTransactionalId")
            topics = body.get("v3AndBelowTopics") or []
            if len(body.get("transactions") or []) == 1:  # sent by a broker on behalf of the client
                name, topics = (body["transactions"][0][key] for key in ("transactionalId", "topics"))
            if not message["is_request"] or not name or message["api_key"] not in TRANSACTION_APIS:
                continue
            new = {
                "frame": message["frame"],
                "id": name,
                "outcome": None,
                "records": 0,
                "partitions": set(),
                "offsets": set(),
            }
            if name not in ongoing:
                ongoing[name] = new
                found.append(new)
            for topic, partition, sent in self.partitions(message):
                ongoing[name]["partitions"].add(f"{topic} {partition}")
                ongoing[name]["records"] += sum(len(batch["records"]) for batch in sent["records"])
            for topic in topics:
                ongoing[name]["partitions"] |= {f"{topic['name']} {partition}" for partition in topic["partitions"]}
            for topic in (body.get("topics") or []) if message["api_key"] == TXN_OFFSET_COMMIT else []:
                topic_name = topic.get("name") or self.topics.get(topic.get("topicId"))
                ongoing[name]["offsets"] |= {
                    f"{topic_name} {p['partitionIndex']} at {p['committedOffset']}" for p in topic["partitions"]
                }
            if message["api_key"] == END_TXN:
                ongoing.pop(name)["outcome"] = "COMMIT" if body["committed"] else "ABORT"
        return [tuple(transaction.values()) for transaction in found]

    def clients(self) -> dict[str | None, dict]:
        """Maps each client ID to its request, byte and connection totals and its used and supported API versions."""
        found: dict[str | None, dict] = {}
        for message in self.messages:
            new = {
                "requests": 0,
                "bytes": 0,
                "connections": set(),
                "requests_by_second": Counter(),
                "used": defaultdict(set),
                "range": {},
            }
            client = found.setdefault(message["client_id"], new)
            if message["is_request"]:
                client["requests"] += 1
                client["bytes"] += message["size"]
                client["connections"].add(message["stream"])
                client["requests_by_second"][message["time"] // 10**9] += 1
                client["used"][message["api_key"]].add(message["api_version"])
            for api in message["body"].get("apiKeys", []) if message["api_key"] == API_VERSIONS else []:
                client["range"][api["apiKey"]] = api["minVersion"], api["maxVersion"]
        return found

    def flows(self) -> dict[Row, dict]:
        """Returns the columns of kafka,topics for each (topic, partition, API, client ID)."""
        flows: dict[Row, dict] = {}
        seen: dict[Row, set[int]] = defaultdict(set)
        fetch_offsets: dict[Row, int] = {}  # incremental fetch requests omit unchanged offsets
        for message in self.messages:
            for topic in (
                message["body"].get("topics") or [] if message["is_request"] and message["api_key"] == FETCH else []
            ):
                for partition in topic["partitions"]:
                    name = topic.get("topic") or self.topics.get(topic.get("topicId"))
                    fetch_offsets[message["stream"], name, partition["partition"]] = partition["fetchOffset"]
            for topic, partition, found in self.partitions(message):
                key = topic, partition, APIS[message["api_key"]], message["client_id"]
                new = dict.fromkeys(("batches", "records", "bytes", "uncompressed_bytes", "refetched"), 0)
                flow = flows.setdefault(
                    key, new | {"codecs": set(), "errors": Counter(), "age": None, "fetch_lag": None}
                )
                self._update_flow(flow, seen[key], message, topic, partition, found)
                if message["api_key"] == FETCH and found["highWatermark"] >= 0:
                    records = found["records"]
                    end = (
                        records[-1]["lastOffset"] + 1 if records else fetch_offsets[message["stream"], topic, partition]
                    )
                    flow["fetch_lag"] = max(found["highWatermark"] - end, 0)
        for key, flow in flows.items():
            flow["first_offset"], flow["last_offset"] = min(seen[key], default=None), max(seen[key], default=None)
        return flows

    def _update_flow(
        self, flow: dict, seen: set[int], message: Message, topic: str, partition: int, found: dict
    ) -> None:
        flow["errors"].update(
            {found[name] for name in ("errorCode", "acknowledgeErrorCode") if found.get(name, NO_ERROR) != NO_ERROR}
        )
        first = self.log_offset(message, topic, partition) if message["is_request"] else None
        for batch in found.get("records") or []:
            count = 0 if batch["isControl"] else len(batch["records"])
            for name, value in (
                ("batches", 1),
                ("records", count),
                ("bytes", batch["size"]),
                ("uncompressed_bytes", batch["uncompressedSize"]),
            ):
                flow[name] += value
            if batch["isControl"]:
                continue
            flow["codecs"].add(batch["compresscodec"])
            offsets = set(range(batch["baseOffset"], batch["lastOffset"] + 1))
            if message["is_request"]:  # old clients put arbitrary offsets in compressed legacy records
                offsets = set(range(first, first + len(batch["records"]))) if first >= 0 else set()
                first += len(offsets)
            elif offsets <= seen:
                flow["refetched"] += count
            seen |= offsets
            if not message["is_request"] and batch.get("CreateTime", -1) >= 0 and count:
                created = batch["records"][0]["ts"] if batch["magic"] > 1 else batch["CreateTime"]
                flow["age"] = max(flow["age"] or 0, message["time"] // 10**6 - created)
