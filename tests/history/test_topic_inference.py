# SPDX-License-Identifier: GPL-2.0-or-later
"""Topic names inferred from matching batches and offsets."""

import csv
from pathlib import Path

import pytest

from tests.common.cases import CASES, case
from tests.common.internal_topics import (
    OFFSETS,
    TRANSACTIONS,
    batch,
    offset_commit_key,
    offset_commit_value,
    transaction_value,
)
from tests.common.messages import (
    FETCH,
    array,
    compact,
    compact_array,
    int8,
    int16,
    int32,
    int64,
    produce_request,
    request,
    response,
    string,
)
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import sample_batch
from tests.common.tables import pick, run_table, table, table_with_warnings
from tests.common.tshark import Tshark

OFFSET_COMMIT = 8
ID_1, ID_2 = "AQEBAQEBAQEBAQEBAQEBAQ", "AgICAgICAgICAgICAgICAg"


def fetch(connection: Connection, topic: int, offset: int = 0, count: int = 10, records: bytes = b"") -> None:
    """Adds a Fetch v13 exchange for the topic ID whose bytes all equal `topic`."""

    def topics(partition: bytes) -> bytes:
        return compact_array([bytes([topic]) * 16 + compact_array([int32(0) + partition + b"\0"]) + b"\0"])

    body = int32(-1) + int32(500) + int32(1) + int32(10**6) + int8(0) + int32(0) + int32(-1)
    body += topics(int32(-1) + int64(offset) + int32(-1) + int64(-1) + int32(10**6)) + b"\1\1\0"
    connection.request(request(FETCH, 13, 1, body, tags=b"\0"))
    partition = (
        int16(0) + int64(900) * 2 + int64(0) + b"\0" + int32(-1) + compact(records or sample_batch(offset, count))
    )
    connection.response(response(1, int32(0) + int16(0) + int32(0) + topics(partition) + b"\0", b"\0"))


def produce(connection: Connection, topic: str, count: int = 10) -> None:
    connection.request(produce_request(2, sample_batch(0, count), acks=0, topic=topic))


def commit(connection: Connection, topic: str, *offsets: int) -> None:
    for offset in offsets:
        topics = array([string(topic) + array([int32(0) + int64(offset) + string("")])])
        connection.request(request(OFFSET_COMMIT, 5, 3, string("group") + int32(1) + string("member") + topics))
        connection.response(response(3, int32(0) + array([string(topic) + array([int32(0) + int16(0)])])))


def write(scratch: Path, steps: list[tuple]) -> Path:
    pcap = Capture()
    connection = Connection(pcap).open()
    for step, *arguments in steps:
        step(connection, *arguments)
    return pcap.write(scratch / "inference.pcap")


def inferred(path: Path, options: tuple[str, ...] = ()) -> dict[str, str]:
    rows = table(path, "topics,followers=yes", options, check_stderr=False)
    return {row["topic_id"]: row["topic"] for row in rows if row["topic"] and row["topic_id"]}


SAME_BATCH = [(produce, "a"), (fetch, 1)]
COMMITS = [(fetch, 1), (commit, "a", 2, 4, 6)]
SCENARIOS = {
    "same batch": (SAME_BATCH, {ID_1: "a"}),
    "different batch": ([(produce, "a", 9), (fetch, 1)], {}),
    "mirroring tool": ([(fetch, 1), (produce, "copy"), (fetch, 1)], {}),
    "batch sent to two topics": ([(produce, "b"), *SAME_BATCH], {}),
    "batch fetched from two topics": ([*SAME_BATCH, (fetch, 2)], {}),
    "recreated topic": ([*SAME_BATCH, (produce, "a", 5), (fetch, 2, 0, 5)], {}),
    "invalid name": ([(produce, "a\x1b"), (fetch, 1)], {}),
    "commits": (COMMITS, {ID_1: "a"}),
    "too few commits": ([(fetch, 1), (commit, "a", 2, 4, 4, 4)], {}),
    "commit beyond the range": ([*COMMITS, (commit, "a", 11)], {}),
    "early commit beyond the range": ([(fetch, 1), (commit, "a", 12), (fetch, 1, 10), (commit, "a", 14, 16, 18)], {}),
    "two names at equal offsets": ([*COMMITS, (commit, "b", 6)], {}),
    "two IDs at equal offsets": ([(fetch, 2), *COMMITS], {}),
    "distinct offsets": ([(fetch, 2, 50), *COMMITS, (commit, "b", 52, 54, 60)], {ID_1: "a", ID_2: "b"}),
    "batches outrank offsets": ([*COMMITS, (produce, "a", 5), (fetch, 2, 50, 5)], {ID_2: "a"}),
}


@pytest.mark.parametrize("scenario", SCENARIOS)
def test_evidence(scratch: Path, scenario: str) -> None:
    steps, expected = SCENARIOS[scenario]
    assert inferred(write(scratch, steps)) == expected


@pytest.mark.parametrize("row", [f'"{ID_1}","other"', f'"{ID_2}","a"'])
def test_known_names_win(scratch: Path, row: str) -> None:
    assert inferred(write(scratch, SAME_BATCH), ("-o", f"uat:kafka_topic_ids:{row}")) == {}


def test_names_are_marked(tshark: Tshark, scratch: Path) -> None:
    path = write(scratch, SAME_BATCH)
    text = tshark.read(path, ["-2", "-PV", "-Y", 'kafka.topic_name_inferred && kafka.topic == "a"']).text
    assert text.count("[Topic Name: a (inferred)]") == text.count("[Named in Frame: 6]") == 2
    assert text.count("a (inferred) [0") == 2
    assert "note: topic names inferred from the traffic: a (frame 6)" in run_table(path, "topics").stderr


def test_withdrawn_name_is_reported(scratch: Path) -> None:
    path = write(scratch, [*SAME_BATCH, (fetch, 2)])
    assert f"may be wrong: topic a was assumed for ID {ID_1}; use -2" in table_with_warnings(path, "records")[1][0]
    assert {row["topic"] for row in table(path, "records", ["-2"]) if row["api"] == "Fetch"} == {None}


def test_many_names_take_two_lines(scratch: Path) -> None:
    steps = [step for n in range(3, 63) for step in ((produce, f"t{n}", n), (fetch, n, 0, n))]
    steps += [(produce, f"other{n}", n) for n in range(3, 33)]
    stderr = run_table(write(scratch, steps), "batches", check_stderr=False).stderr
    withdrawn, inferred_names = stderr.splitlines()
    assert "30 topic names were inferred and later withdrawn" in withdrawn
    assert inferred_names.count("(frame ") == 20 and " and 10 more" in inferred_names


def test_no_lag_from_a_withdrawn_name(tshark: Tshark, scratch: Path) -> None:
    path = write(scratch, [*COMMITS, (fetch, 1), (commit, "a", 8, 11, 12)])
    lags = [lag for row in tshark.fields(path, ["kafka.commit_lag"]) for lag in row["kafka.commit_lag"]]
    assert lags == ["894", "892"]  # from the commit that completes the inference to the one that contradicts it
    assert tshark.read(path, ["-2", "-Y", "kafka.commit_lag"]).text == ""


def test_lag_across_names_and_ids(scratch: Path) -> None:
    assert [pick(row, "topic", "lag") for row in table(write(scratch, COMMITS), "topics")] == [("a", 894)]
    assert {3797, 3747} <= {row["lag"] for row in table(case("incidents/lag-growing"), "topics")}


@pytest.mark.parametrize("incident", ["healthy-background", "broker-killed", "lag-growing", "healthy-rolling-restart"])
def test_real_traffic_without_metadata(tshark: Tshark, scratch: Path, incident: str) -> None:
    truth = dict(csv.reader((CASES / "incidents/kafka_topic_ids").read_text().splitlines()))
    path = scratch / "without-metadata.pcapng"
    path.write_bytes(tshark.read(case(f"incidents/{incident}"), ["-Y", "!(kafka.api_key == 3)", "-w", "-"]).stdout)
    truth |= {"k1G6vmYJSuqaRoTF04M3jg": OFFSETS, "9Ici7XnXS3OGHD1rGFrjWw": TRANSACTIONS}
    names = inferred(path)
    assert names and names.items() <= truth.items()


def test_name_learned_during_a_commit(scratch: Path) -> None:
    def topics(partition: bytes) -> bytes:
        return compact_array([b"\1" * 16 + compact_array([int32(0) + partition + b"\0"]) + b"\0"]) + b"\0"

    pcap = Capture()
    coordinator, leader = (Connection(pcap, client_port=port).open() for port in (40001, 40002))
    body = compact("group") + int32(1) + compact("member") + compact(None) + topics(int64(6) + int32(-1) + b"\0")
    coordinator.request(request(OFFSET_COMMIT, 10, 3, body, tags=b"\0"))
    produce(leader, "a")
    fetch(leader, 1)
    coordinator.response(response(3, int32(0) + topics(int16(0)), b"\0"))
    assert pick(table(pcap.write(scratch / "commit.pcap"), "topics")[-1], "topic", "lag") == ("a", 894)


@pytest.mark.parametrize(("directory", "is_inferred"), [("INC-4711", True), ("copies", False)])
def test_topic_from_a_directory_is_marked(scratch: Path, directory: str, is_inferred: bool) -> None:
    log = scratch / directory / "00000000000000000000.log"
    log.parent.mkdir()
    log.write_bytes(sample_batch(0, 1))
    assert ("inferred from the directory name" in run_table(log, "topics").stderr) == is_inferred


COMMIT = (offset_commit_key("billing", "orders", 3), offset_commit_value(3, 4711))
TRANSACTION = (int16(0) + string("wallet"), transaction_value(1))


@pytest.mark.parametrize(
    ("batches", "name"),
    [
        ([[COMMIT], [(COMMIT[0], None)]], OFFSETS),
        ([[(TRANSACTION[0], None), TRANSACTION]], TRANSACTIONS),
        ([[(COMMIT[0], None)]], None),
        ([[(bytes(4), bytes(len(TRANSACTION[1])))]], None),
        ([[(COMMIT[0], COMMIT[1] + b"!")]], None),
        ([[(b"key", b"value"), COMMIT]], None),
        ([[COMMIT], [TRANSACTION]], None),
        ([[COMMIT], [(b"key", b"value")], [COMMIT]], None),
    ],
)
def test_internal_topic_by_contents(tshark: Tshark, scratch: Path, batches: list, name: str | None) -> None:
    path = write(scratch, [(fetch, 1, 0, 0, batch(records)) for records in batches])
    row = tshark.fields(path, ["_ws.col.Info", "kafka.topic_name_inferred", "kafka.record_type"], ["-2"])[4]
    assert (f"{name} (inferred)" in row["_ws.col.Info"][0]) == bool(name)
    assert bool(row["kafka.topic_name_inferred"]) == bool(row["kafka.record_type"]) == bool(name)


def test_recognized_records_are_tracked_at_once(tshark: Tshark, scratch: Path) -> None:
    path = write(scratch, [(fetch, 1, 0, 0, batch([TRANSACTION, (TRANSACTION[0], transaction_value(2))]))])
    assert "ongoing → prepare commit" in tshark.columns(path)[4][2]
