# SPDX-License-Identifier: GPL-2.0-or-later
"""Output and options of the -z kafka,<table> statistics."""

import base64
import json
from pathlib import Path
from random import Random

import pytest

from tests.common.fetch import fetch_request, fetch_response
from tests.common.manifest import captures
from tests.common.messages import (
    metadata_request,
    metadata_response,
    produce_request,
    produce_response,
    request,
    response,
)
from tests.common.pcap_reader import frames
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import (
    CONTROL,
    GZIP,
    LOG_APPEND_TIME,
    TIME,
    Batch,
    LegacyRecord,
    Record,
    compressed_batch,
    legacy_wrapper,
    marker,
)
from tests.common.tables import TABLES, pick, table, to_hex
from tests.common.tshark import Tshark, scratch_dir

PLUGIN = Tshark()
EMPTY = "<MISSING>"  # how tshark prints an empty bytes field


def lines(capture: Path, argument: str, options: list[str] | None = None, **kwargs) -> list[str]:
    return PLUGIN.read(capture, ["-q", *(options or []), "-z", argument], **kwargs).text.splitlines()


def records(capture: Path, arguments: str = "", options: list[str] | None = None, **kwargs) -> list[dict]:
    return [json.loads(line) for line in lines(capture, f"kafka,records{arguments}", options, **kwargs)]


ROWS = [
    Record(0, b"key-0", b'{"id": 0}', [(b"trace", b"a"), (b"none", None), (b"bytes", b"\xff\0")], timestamp_delta=5),
    Record(1, None, None),
    Record(2, b"", b""),
    Record(3, b"\0\1", b"\xff\xfe"),
]
SENT = bytes(Batch(ROWS, producer_id=7, producer_epoch=0, base_sequence=0))


@pytest.fixture(scope="module")
def synthetic() -> Path:
    """A synthetic capture with known records."""
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.send("client", produce_request(1, SENT))
    connection.send("server", produce_response(1))
    gzip_batch = compressed_batch(ROWS[:2], GZIP, base_offset=40)
    commit = Batch([marker(1)], attributes=CONTROL, base_offset=42)
    wrapper = legacy_wrapper([LegacyRecord(0), LegacyRecord(1, value=b"2")], offset=11)
    sets = [
        (0, 99, bytes(gzip_batch) + bytes(commit)),
        (1, 99, bytes(LegacyRecord(offset=9, magic=0)) + bytes(wrapper)),
        (2, 99, bytes(Batch(attributes=LOG_APPEND_TIME, max_timestamp=TIME + 9, base_offset=3))),
        (3, 99, bytes(Batch(crc=1)) + bytes(Batch(base_offset=1)) + bytes(Batch(base_offset=2))[:70]),
    ]
    connection.send("client", fetch_request(2, 0, -1, [("orders, old", range(4))]))
    connection.send("server", fetch_response(2, 0, [("orders, old", sets)]))
    return pcap.write(scratch_dir() / "synthetic.pcap")


def test_produced_records(synthetic: Path) -> None:
    found = [r for r in records(synthetic, check_stderr=False) if r["api"] == "Produce"]
    names = ("topic", "partition", "offset", "ts", "tstype", "codec", "producer_id", "client_id")
    assert pick(found[0], *names) == ("topic", 0, None, TIME + 5, "create", "none", 7, "client")
    assert found[0]["headers"] == [
        "trace",
        "a",
        "none",
        None,
        "bytes",
        {"base64": base64.b64encode(b"\xff\0").decode()},
    ]
    payloads = [{k: v for k, v in r.items() if k.startswith(("key", "payload"))} for r in found]
    assert payloads == [
        {"key": "key-0", "payload": '{"id": 0}'},
        {"key": None, "payload": None},
        {"key": "", "payload": ""},
        {"key_base64": "AAE=", "payload_base64": "//4="},
    ]


def test_fetched_records(synthetic: Path) -> None:
    found = [r for r in records(synthetic, check_stderr=False) if r["api"] == "Fetch"]
    assert [pick(r, "partition", "offset", "ts", "tstype", "codec") for r in found] == [
        (0, 40, TIME + 5, "create", "gzip"),
        (0, 41, TIME, "create", "gzip"),
        (1, 9, None, None, "none"),
        (1, 10, TIME, "create", "gzip"),
        (1, 11, TIME, "create", "gzip"),
        (2, 3, TIME + 9, "logappend", "none"),
        (3, 1, TIME, "create", "none"),
    ]


def test_produced_records_get_log_offsets() -> None:
    """The offsets of produced records are known only in the second pass, and must match those fetched later."""
    for name in ("java-4.4-produce-fetch-gzip", "broker-0.10.2-java-gzip", "broker-0.9-kafka-python"):
        path, options = sample(name)
        assert all(r["offset"] is None for r in records(path, ",kafka.api_key == Produce", options))
        found = records(path, "", [*options, "-2"])
        positions: dict[str, set[tuple]] = {"Produce": set(), "Fetch": set()}
        for record in found:
            positions[record["api"]].add(
                (*pick(record, "topic", "partition", "offset"), to_hex(record, "key"), to_hex(record, "payload"))
            )
        assert positions["Fetch"], name
        assert positions["Fetch"] <= positions["Produce"], name


def test_unreadable_batches_are_counted(synthetic: Path) -> None:
    result = PLUGIN.read(synthetic, ["-q", "-z", "kafka,records"], check_stderr=False)
    assert "1 corrupt batch" in result.stderr


@pytest.mark.parametrize(
    ("arguments", "positions"),
    [
        (',topic="orders, old",partition=1', [(1, 9), (1, 10), (1, 11)]),
        (",offsets=10-40", [(0, 40), (1, 10), (1, 11)]),
        (",offsets=41-", [(0, 41)]),
        (",key=key-0", [(0, None), (0, 40)]),
        (",topic=topic", [(0, None)] * 4),
        (",partition=2-3", [(2, 3), (3, 1)]),
        (",offsets=-3", [(2, 3), (3, 1)]),
        (',key=""', [(0, None)]),
        (f",from={TIME // 1000}.006", [(2, 3)]),
        (",from=2023-11-14T22:13:20.005Z", [(0, None), (0, 40), (2, 3)]),
        (",from=2023-11-14T23:13:20.005+01:00,to=2023-11-14T22:13:20.005", [(0, None), (0, 40)]),
        (",from=2023-11-14,to=2023-11-14,offsets=-3", [(2, 3), (3, 1)]),
        (",from=2023-11-15", []),
        (",to=2023-11-13,offsets=-3", []),
        (",to=2023-11-14T22:13:20Z,offsets=-3", [(3, 1)]),
        (',partition=2,kafka.topic_name == "orders, old"', [(2, 3)]),
        (",kafka.api_key==0", [(0, None)] * 4),
    ],
)
def test_record_selection_options(synthetic: Path, arguments: str, positions: list[tuple]) -> None:
    found = records(synthetic, arguments, check_stderr=False)
    assert [pick(r, "partition", "offset") for r in found] == positions


def test_batches_use_the_dump_log_format(synthetic: Path) -> None:
    found = lines(synthetic, "kafka,batches", check_stderr=False)
    assert found[0] == (
        "topic: topic partition: 0 baseOffset: 0 lastOffset: 3 count: 4 baseSequence: 0 lastSequence: 3 producerId: 7 "
        f"producerEpoch: 0 partitionLeaderEpoch: 0 isTransactional: false isControl: false deleteHorizonMs: "
        f"OptionalLong.empty frame: 4 CreateTime: {TIME} size: {len(SENT)} magic: 2 "
        f"compresscodec: none crc: {int.from_bytes(SENT[17:21], 'big')} isvalid: true"
    )
    corrupt = "false problem: corrupt defect: the checksum is wrong"
    assert [line.split("isvalid: ")[1] for line in found] == ["true"] * 6 + [corrupt, "true"]
    assert "offset: 9 frame" in found[3] and "NoTimestampType: -1" in found[3]


def test_batch_columns(synthetic: Path) -> None:
    rows = table(synthetic, "batches", check_stderr=False)
    columns = ("api", "client_id", "partition", "base_offset", "records", "producer_id", "control")
    assert [pick(row, *columns) for row in rows[:5]] == [
        ("Produce", "client", 0, 0, 4, 7, False),
        ("Fetch", "client", 0, 40, 2, None, False),
        ("Fetch", "client", 0, 42, 1, None, True),
        ("Fetch", "client", 1, None, 1, None, None),
        ("Fetch", "client", 1, None, 2, None, None),
    ]


@pytest.mark.parametrize(("choice", "size"), [("no", None), ("yes", 3214)])
def test_decompress_option(choice: str, size: int | None) -> None:
    path, _ = sample("java-4.4-produce-fetch-gzip")
    assert table(path, f"topics,decompress={choice}")[0].get("uncompressed_bytes") == size


def test_topic_ids_are_resolved_in_two_passes() -> None:
    """With -2, every record has a topic name, even if the name first appears in a later frame."""
    capture = next(c for c in captures() if c.name == "java-4.4-produce-fetch-none")
    found = records(capture.path, "", [*capture.options, "-2"])
    assert found and all(record["topic"] for record in found)


def values_in_tree(rows: list[dict[str, list[str]]], name: str) -> dict[int, list[str]]:
    return {int(row["frame.number"][0]): row[name] for row in rows if row[name]}


@pytest.mark.parametrize(
    "name",
    ["broker-0.10.2-java-gzip", "broker-2.3-kcat", "go-franz-4.4", "java-4.4-streams-classic", "java-4.4-share-group"],
)
def test_records_match_the_tree(name: str) -> None:
    capture = next(c for c in captures() if c.name == name)
    field_names = ["frame.number", "kafka.message_key", "kafka.message_value"]
    is_data = "kafka.message_value && !kafka.batch_control_batch == 1"
    rows = PLUGIN.fields(capture.path, field_names, [*capture.options, "-Y", is_data])
    shown: dict[str, dict[int, list[str]]] = {"key": {}, "payload": {}}
    for record in records(capture.path, "", capture.options):
        for part, by_frame in shown.items():
            value = to_hex(record, part)
            if value:
                by_frame.setdefault(record["frame"], []).append(value)
    assert rows
    for part, field in (("key", "kafka.message_key"), ("payload", "kafka.message_value")):
        for frame, values in values_in_tree(rows, field).items():
            assert shown[part].get(frame, []) == [v for v in values if v != EMPTY], (part, frame)


def sample(name: str) -> tuple[Path, list[str]]:
    capture = next(c for c in captures() if c.name == name)
    return capture.path, capture.options


def count_values(values: list[str]) -> dict[str, int]:
    return {value: values.count(value) for value in set(values)}


def test_error_subjects() -> None:
    capture, options = sample("java-4.4-errors")
    rows = table(capture, "errors", options)
    first = {row["error"]: row for row in reversed(rows)}
    # In a Metadata response, a topic's error code precedes its name.
    assert first["INVALID_TOPIC_EXCEPTION"]["partition"] is None
    assert pick(first["UNKNOWN_TOPIC_OR_PARTITION"], "topic", "partition") == ("no-such-topic-xyz", None)
    assert pick(first["OFFSET_OUT_OF_RANGE"], "topic", "partition", "client_id") == ("err-small", 0, "java-consumer")


def test_ties_are_sorted_by_name(scratch: Path) -> None:
    """Rows with equal latency have a deterministic order."""
    pcap = Capture()
    clients = [f"client-{i}" for i in range(9)]
    connection = Connection(pcap).open()
    for i, client in enumerate(reversed(clients)):
        connection.request(metadata_request(i, ["orders"], client))
        connection.response(metadata_response(i, ["orders"]))
    rows = table(pcap.write(scratch / "equal.pcap"), "latency,by=client")
    assert [row["client_id"] for row in rows] == clients


@pytest.mark.parametrize("by", ["broker", "client"])
def test_latency_counts_every_response_once(by: str) -> None:
    capture, options = sample("java-4.4-streams-classic")
    rows = table(capture, f"latency,by={by}", options)
    shown = PLUGIN.fields(capture, ["kafka.time"], [*options, "-Y", "kafka.time"])
    times = [float(time) for row in shown for time in row["kafka.time"]]
    assert sum(row["requests"] for row in rows) == len(times)
    # For an API with a single request, the processing time and the other components add up to the response time.
    totals = [
        sum(pick(row, "min", "queued", "throttled", "waiting", "network", "transfer", "unknown", "round_trip"))
        for row in rows
        if row["requests"] == 1
    ]
    assert totals
    assert all(min(abs(total - time) for time in times) < 1e-5 for total in totals)


@pytest.mark.parametrize(
    ("name", "filter_"), [("raw-4.4-slow-responses", ""), ("java-4.4-streams-classic", ",kafka.api_key == Metadata")]
)
def test_slowest_responses(name: str, filter_: str) -> None:
    """The table lists the slowest responses, each with the same reason as in Info."""
    capture, options = sample(name)
    rows = table(capture, f"slow,limit=7{filter_}", options)
    info_options = ["-o", "kafka.slow_response:1", "-Y", "kafka.time" + filter_.replace(",", " && ")]
    names = ["frame.number", "kafka.api_key", "kafka.time", "_ws.col.Info"]
    names += [f"kafka.time.{part}" for part in ("waiting", "unknown", "follower")]
    busy: dict[str, float] = {}
    for row in PLUGIN.fields(capture, names, [*options, *info_options]):
        if len(row["kafka.time"]) == 1:
            waiting = 0 if row["kafka.time.follower"] else float((row["kafka.time.waiting"] or ["0"])[0])
            if row["kafka.api_key"] == ["1"]:
                # A Fetch may have spent the unexplained time waiting for data.
                waiting += float((row["kafka.time.unknown"] or ["0"])[0])
            busy[row["frame.number"][0]] = round(float(row["kafka.time"][0]) - waiting, 6)
            reason = [found["reason"] for found in rows if found["frame"] == int(row["frame.number"][0])]
            assert all(row["_ws.col.Info"][0].endswith(", " + text) for text in reason)
    assert [row["duration"] for row in rows] == pytest.approx(sorted(busy.values(), reverse=True)[:7], abs=2e-6)


def test_apis_without_a_name() -> None:
    """Each unknown API key gets its own row."""
    pcap = Capture()
    connection = Connection(pcap).open()
    for number in range(1, 5):
        connection.send("client", request(900 + number % 2, 0, number, b"12345678"))
        connection.send("server", response(number, b"12345678"))
    path = pcap.write(scratch_dir() / "unknown.pcap")
    assert {pick(row, "api", "requests") for row in table(path, "latency", check_stderr=False)} == {
        ("API 900", 2),
        ("API 901", 2),
    }


def test_topic_totals_match_batches() -> None:
    capture, options = sample("java-4.4-streams-classic")
    rows = table(capture, "topics", options)
    batches = table(capture, "batches", options)
    assert sum(row["batches"] for row in rows) == len(batches)
    assert sum(row["bytes"] for row in rows) == sum(b["bytes"] for b in batches)
    assert sum(row["records"] for row in rows) == len(records(capture, "", options))


def test_unanswered_requests() -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.send("client", metadata_request(1, ["a"]))
    connection.send("client", metadata_request(2, ["a"]))
    connection.send("client", produce_request(3, bytes(Batch()), acks=0))
    connection.send("server", metadata_response(1, ["a"]))
    rows = table(pcap.write(scratch_dir() / "unanswered.pcap"), "unanswered")
    assert [pick(row, "frame", "api", "client_id") for row in rows] == [(5, "Metadata", "client")]


def test_srt_and_stats_tree() -> None:
    capture, options = sample("java-4.4-produce-fetch-none")
    shown = PLUGIN.fields(capture, ["kafka.response_key"], [*options, "-Y", "kafka.response_key == Produce"])
    count = sum(row["kafka.response_key"].count("0") for row in shown)
    (times,) = [line.split() for line in lines(capture, "kafka,srt", options) if " Produce " in line]
    assert times[2] == str(count)
    overview = lines(capture, "kafka,tree", options)
    assert any("API Versions and Errors" in line for line in overview)
    # Produce is listed once under requests and once under responses.
    assert [line.split()[1] for line in overview if line.split()[:1] == ["Produce"]] == [str(count)] * 2
    capture, options = sample("java-4.4-errors")
    errors = count_values([row["error"] for row in table(capture, "errors", options)])
    overview = [line.split() for line in lines(capture, "kafka,tree", options)]
    assert {words[0]: int(words[1]) for words in overview if words and words[0] in errors} == errors
    assert [words[1] for words in overview if words[:1] == ["Errors"]] == [str(sum(errors.values()))]


def test_values_are_exported_as_files(synthetic: Path) -> None:
    directory = scratch_dir() / "exported"
    directory.mkdir(mode=0o777)
    directory.chmod(0o777)
    PLUGIN.read(synthetic, ["-q", "--export-objects", f"kafka,{directory}"], check_stderr=False)
    files = {path.name: path.read_bytes() for path in directory.iterdir()}
    assert files["orders__old-0-40"] == b'{"id": 0}'
    assert files["topic-0-sent-4-4"] == b"\xff\xfe"
    assert "orders__old-0-41" not in files  # a tombstone
    assert len(files) == 3 + 6, "sent and fetched"


def test_transactions() -> None:
    capture, options = sample("java-4.4-transactions")
    rows = table(capture, "transactions", options)
    assert [pick(row, "transactional_id", "epoch", "frame", "end_frame", "outcome") for row in rows] == [
        ("tx-1", 0, 30, 42, "COMMIT"),
        ("tx-1", 1, 44, 60, "ABORT"),
        ("tx-1", 2, 123, 133, "COMMIT"),
        ("tx-1", 3, 136, 177, "COMMIT"),
    ]
    seconds = PLUGIN.fields(
        capture, ["kafka.transaction.duration"], [*options, "-2", "-Y", "kafka.transaction.duration"]
    )
    assert {row["duration"] for row in rows} == {round(float(row[name][0]), 6) for row in seconds for name in row}


def test_clients() -> None:
    capture, options = sample("java-4.4-sasl-scram256")
    rows = {row["client_id"]: row for row in table(capture, "clients", options)}
    shown = PLUGIN.fields(capture, ["kafka.client_id"], [*options, "-Y", "kafka.request_key"])
    requests = count_values([name for row in shown for name in row["kafka.client_id"]])
    assert {name: row["requests"] for name, row in rows.items()} == requests
    columns = ("address", "software", "version", "mechanism", "user")
    assert pick(rows["java-producer"], *columns) == (
        "127.0.0.1",
        "apache-kafka-java",
        "4.4.0",
        "SCRAM-SHA-256",
        "alice",
    )


def test_racks_and_removed_versions_of_clients() -> None:
    capture, options = sample("cluster-4.4-leader-change")
    rows = {row["client_id"]: row for row in table(capture, "clients", options)}
    assert pick(rows["broker-2-fetcher-0"], "rack", "broker_rack") == (None, ["r1", "r3"])
    assert table(sample("sweep-4.4-broker")[0], "clients")[-1]["rack"] == "x"
    capture, options = sample("broker-0.9-java-gzip")
    (row,) = table(capture, "clients", options)
    assert row["removed"] == [
        f"{api} (removed in 4.0)" for api in ("Produce v1", "Fetch v1", "ListOffsets v0", "JoinGroup v0")
    ]


def test_group_events() -> None:
    capture, options = sample("java-4.4-consumer-kip848")
    found = [pick(row, "group", "event", "generation") for row in table(capture, "groups", options)]
    assert found == [("g848", "join", None), ("g848", "epoch", 2), ("g848", "leave", None), ("g848", "left", None)]
    capture, options = sample("connect-4.4-two-workers")
    found = [pick(row, "frame", "event", "generation", "error") for row in table(capture, "groups", options)]
    assert found[:5] == [
        (230, "join", None, None),
        (232, "JoinGroup", None, "MEMBER_ID_REQUIRED"),
        (233, "join", None, None),
        (238, "joined", 1, None),
        (241, "synced", 1, None),
    ]


HEADERS = 80  # bytes left intact: the Ethernet, IP and TCP headers plus a margin


@pytest.mark.parametrize(
    "name", ["java-4.4-transactions", "broker-0.10.2-java-gzip", "java-4.4-admin", "connect-4.4-two-workers"]
)
def test_tables_with_corrupt_messages(name: str) -> None:
    """Bit flips may cause records to be omitted, but never to be reported with altered contents."""
    random = Random(1)
    path, options = sample(name)
    pcap = Capture()
    for frame in frames(path):
        data = bytearray(frame.data)
        if len(data) > HEADERS and random.random() < 0.3:
            data[random.randrange(HEADERS, len(data))] ^= 1 << random.randrange(8)
        pcap.add(bytes(data))
    corrupt = pcap.write(scratch_dir() / "corrupt.pcap")
    tables = [argument for spec in [*TABLES, "latency,by=topic", "srt", "tree"] for argument in ("-z", f"kafka,{spec}")]
    for passes in ([], ["-2"]):
        PLUGIN.read(corrupt, ["-q", *options, *passes, *tables], check_stderr=False)
    sent = {(to_hex(record, "key"), to_hex(record, "payload")) for record in records(path, "", options)}
    found = {
        (to_hex(record, "key"), to_hex(record, "payload"))
        for record in records(corrupt, "", options, check_stderr=False)
    }
    assert found <= sent
    assert len(found) >= len(sent) / 2
