# SPDX-License-Identifier: GPL-2.0-or-later
"""kafka,errors lists exactly the errors in the protocol tree, each with its subject."""

import json
from collections import Counter
from pathlib import Path
from random import Random

import pytest

from tests.common.cases import case
from tests.common.manifest import capture, captures
from tests.common.messages import compact, compact_array, int8, int16, int32, request, response
from tests.common.pcap_reader import frames
from tests.common.pcap_writer import Capture, Connection
from tests.common.tables import pick, table, z_option
from tests.common.tshark import REPO, Tshark

CORPUS = sorted((REPO / "tests/wire/conformance/corpus").glob("*.pcap.gz"))
FIND_COORDINATOR, SHARE_FETCH = 10, 78


def compare_with_tree(path: Path, options: list[str]) -> int:
    """Returns the number of errors."""
    fields = ["-T", "fields", "-e", "frame.number", "-e", "kafka.error.name", "-Y", "kafka.error.name"]
    in_tree, in_table = Counter(), Counter()
    for line in Tshark().read(path, [*options, *fields, *z_option("errors")], check_stderr=False).stdout.splitlines():
        if line.startswith(b"{"):
            in_table[pick(json.loads(line), "frame", "error")] += 1
        else:
            frame, names = line.decode().split("\t")
            in_tree.update((int(frame), name.removeprefix("error ")) for name in names.split(","))
    assert in_table == in_tree, path.name
    return in_tree.total()


@pytest.mark.sweep
def test_conformance_corpus() -> None:
    assert sum(compare_with_tree(path, []) for path in CORPUS) > 2000


@pytest.mark.sweep
def test_sample_captures() -> None:
    assert sum(compare_with_tree(sample.path, sample.options) for sample in captures()) > 500


@pytest.mark.parametrize("name", ["java-4.4-errors", "java-4.4-admin", "sweep-4.4-broker", "connect-4.4-two-workers"])
@pytest.mark.parametrize(
    ("start", "loss", "snaplen"), [(0.3, 0, 65535), (0, 0.2, 65535), (0, 0, 120)], ids=["mid-stream", "lossy", "cut"]
)
def test_incomplete_captures(scratch: Path, name: str, start: float, loss: float, snaplen: int) -> None:
    random = Random(1)
    packets = [(frame.time_ns, frame.data) for frame in frames(capture(name).path) if random.random() >= loss]
    path = Capture(snaplen, packets[int(len(packets) * start) :]).write(scratch / "incomplete.pcap")
    for passes in ([], ["-2"]):
        assert compare_with_tree(path, [*capture(name).options, *passes]) > 0


def flexible_exchange(scratch: Path, key: int, version: int, request_body: bytes, response_body: bytes) -> Path:
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(request(key, version, 1, request_body + b"\0", tags=b"\0"))
    connection.response(response(1, int32(0) + response_body + b"\0", tags=b"\0"))
    return pcap.write(scratch / "exchange.pcap")


def test_both_codes_of_a_share_fetch(scratch: Path) -> None:
    assert [row["error"] for row in table(case("share-fetch-error"), "errors")] == ["TOPIC_AUTHORIZATION_FAILED"]
    partition = int32(3) + int16(6) + compact(None) + int16(121) + compact(None) + bytes(9) + b"\1\1\0"
    topics = compact_array([b"\7" * 16 + compact_array([partition]) + b"\0"])
    fetch = compact("g") + compact("m") + bytes(24) + b"\1\1"
    path = flexible_exchange(scratch, SHARE_FETCH, 1, fetch, int16(0) + compact(None) + int32(0) + topics + b"\1")
    assert [pick(row, "field", "error", "partition", "group", "member") for row in table(path, "errors")] == [
        ("ErrorCode", "NOT_LEADER_OR_FOLLOWER", 3, "g", "m"),
        ("AcknowledgeErrorCode", "INVALID_RECORD_STATE", 3, "g", "m"),
    ]


@pytest.mark.parametrize(("key_type", "column"), list(enumerate(["group", "transactional_id", "resource"])))
def test_coordinator_keys(scratch: Path, key_type: int, column: str) -> None:
    keys = [compact("a"), compact("b")]
    results = [key + int32(-1) + compact("") + int32(-1) + int16(15) + compact(None) + b"\0" for key in keys]
    path = flexible_exchange(scratch, FIND_COORDINATOR, 6, int8(key_type) + compact_array(keys), compact_array(results))
    assert [row[column] for row in table(path, "errors")] == ["a", "b"]


def test_subjects_in_admin_responses() -> None:
    rows = [pick(row, "api", "topic", "group") for row in table(capture("java-4.4-admin").path, "errors")]
    assert ("IncrementalAlterConfigs", "adm-a", None) in rows
    assert [group for api, _, group in rows if api == "ConsumerGroupDescribe"] == ["no-such-group", "g-jp-none"]


def test_partition_errors_have_the_enclosing_group() -> None:
    (path,) = (path for path in CORPUS if "DescribeShareGroupOffsets" in path.name)
    rows = table(path, "errors")
    groups = {pick(row, "frame", "group") for row in rows if row["partition"] is not None and row["group"]}
    assert max(Counter(frame for frame, _ in groups).values()) > 1


def test_forwarded_error(tshark: Tshark) -> None:
    (row,) = table(case("error-in-envelope"), "errors")
    assert pick(row, "api", "error", "topic", "forwarded") == (
        "DeleteTopics",
        "TOPIC_AUTHORIZATION_FAILED",
        "orders",
        True,
    )
    overview = tshark.read(case("error-in-envelope"), ["-q", "-z", "kafka,tree"]).text
    assert ["TOPIC_AUTHORIZATION_FAILED", "1"] in [line.split()[:2] for line in overview.splitlines()]
