# SPDX-License-Identifier: GPL-2.0-or-later
"""Detecting, opening and saving log segment files, including corrupt segments and files of other types."""

import gzip
import os
import struct
import subprocess
from collections.abc import Sequence
from pathlib import Path

import pytest

from tests.common.records import TIME, Batch, LegacyRecord, marker, sample_records
from tests.common.tshark import REPO, Tshark, scratch_dir

NAME = "00000000000000000000.log"
ID = "0123456789-_AAAAAAAA-7"
REMOTE_NAME = NAME.replace(".", f"-{ID}.")
FIELDS = ["kafka.topic_name", "kafka.partition", "kafka.offset", "_ws.col.Source", "_ws.col.Protocol", "_ws.col.Info"]


def batches(count: int = 4, size: int = 3) -> list[bytes]:
    return [bytes(Batch(sample_records(size), base_offset=size * i)) for i in range(count)]


GOOD = b"".join(batches())


def write(data: bytes, name: str = f"orders-3/{NAME}") -> Path:
    path = scratch_dir() / name
    path.parent.mkdir(parents=True, exist_ok=True)
    path.parent.chmod(0o755)
    path.write_bytes(data)
    return path


def infos(tshark: Tshark, path: Path, *options: str) -> list[str]:
    return [info for _, protocol, info in tshark.columns(path, options) if protocol == "Kafka"]


def run_tool(name: str, args: Sequence[str | Path]) -> None:
    Tshark().run(args, program=name)


without_sanitizers = pytest.mark.skipif(
    "LD_PRELOAD" in os.environ.get("KAFKA_TSHARK_ENV", ""),
    reason="capinfos, editcap and mergecap hang under the sanitizer runtime, even without the plugin",
)

GOOD_INFOS = ["0–2: 3 records", "3–5: 3 records", "6–8: 3 records", "9–11: 3 records"]


@pytest.mark.parametrize(
    ("name", "source"),
    [
        (f"orders-3/{NAME}", "orders-3"),
        (f"orders-3/{NAME}.gz", "orders-3"),
        (f"a-b-0.0123456789abcdef0123456789abcdef-delete/{NAME}", "a-b-0"),
        (f"a-1-{ID}/3/{REMOTE_NAME}", "a-1-3"),
        (f"orders-3-{ID}/{REMOTE_NAME}", "orders-3"),
        (f"orders-3/{REMOTE_NAME}", "orders-3"),
        (f"orders/3/{REMOTE_NAME}", ""),
        (f"a\x1b\nb-3/{NAME}", ""),
        ("anything", ""),
    ],
)
def test_topic_and_partition_from_path(tshark: Tshark, name: str, source: str) -> None:
    path = write(gzip.compress(GOOD) if name.endswith(".gz") else GOOD, name)
    rows = tshark.fields(path, FIELDS)
    topic, _, partition = source.rpartition("-")
    assert [row["_ws.col.Info"] for row in rows] == [[info] for info in GOOD_INFOS]
    for row in rows:
        assert row["kafka.topic_name"] == ([topic] if topic else [])
        assert row["kafka.partition"] == ([partition] if partition else [])
        assert row["_ws.col.Source"] == ([source] if source else [])


def test_standard_input(tshark: Tshark) -> None:
    command = tshark.command(["-r", "-", "-T", "fields", "-e", "_ws.col.Info"])
    result = subprocess.run(command, input=GOOD, capture_output=True, timeout=120, check=True)
    assert result.stdout.decode().splitlines() == GOOD_INFOS


@without_sanitizers
def test_merged(tshark: Tshark) -> None:
    """Topic and partition survive merging and conversion to pcap, which has no interface names."""
    paths = [write(GOOD, f"{topic}/{NAME}") for topic in ("orders-3", "payments-0")]
    expected = [row for path in paths for row in tshark.fields(path, FIELDS)]
    directory = scratch_dir()
    merged, saved = directory / "merged.pcapng", directory / "saved.pcap"
    run_tool("mergecap", ["-a", "-w", merged, *paths])
    run_tool("editcap", ["-F", "pcap", merged, saved])
    assert tshark.fields(merged, FIELDS) == tshark.fields(saved, FIELDS) == expected
    names = tshark.fields(merged, ["frame.interface_name"])
    assert [row["frame.interface_name"] for row in names] == [["orders-3"]] * 4 + [["payments-0"]] * 4


def test_saved(tshark: Tshark) -> None:
    path = write(GOOD)
    expected = tshark.fields(path, FIELDS)
    for kind in ("pcapng", "pcap"):
        saved = path.with_suffix(f".{kind}")
        path.parent.chmod(0o777)
        tshark.run(["-r", path, "-Y", "kafka.offset == 3", "-F", kind, "-w", saved])
        assert tshark.fields(saved, FIELDS) == expected[1:2]


def corrupt_segment(case: str) -> bytes:
    first, second, third, fourth = batches()
    return {
        "empty": b"",
        "truncated": GOOD[:-10],
        "truncated in the header": first + second[:9],
        "tail": first + bytes(50_000),
        "only zeros": bytes(50_000),
        "hole": first + bytes(len(second)) + third + fourth,
        "overwritten": first + b"x" * len(second) + third + fourth,
        "corrupt start": b"\xff" * 100 + second,
        "wrong length": first + second[:9] + b"\x10" + second[10:] + third + fourth,
        "wrong content": first + second[:-1] + b"\xff" + third + fourth,
        "legacy records": bytes(LegacyRecord(0, 0)) + bytes(LegacyRecord(1, 1)) + third,
    }[case]


@pytest.mark.parametrize(
    ("case", "expected", "experts"),
    [
        ("empty", [], {}),
        ("truncated", [*GOOD_INFOS[:3], "9–11: 3 records [truncated: 108 of 118 bytes]"], {4: "kafka.truncated_batch"}),
        (
            "truncated in the header",
            [GOOD_INFOS[0], "Batch [truncated: 9 bytes of its header]"],
            {2: "kafka.partial_batch"},
        ),
        ("tail", [GOOD_INFOS[0], "Unused: 50000 zeros"], {}),
        ("only zeros", ["Unused: 50000 zeros"], {}),
        ("hole", [GOOD_INFOS[0], "Hole: 118 zeros", *GOOD_INFOS[2:]], {2: "kafka.segment.hole"}),
        (
            "overwritten",
            [GOOD_INFOS[0], "Corrupt: 118 bytes without a batch", *GOOD_INFOS[2:]],
            {2: "kafka.segment.corrupt"},
        ),
        ("corrupt start", ["Corrupt: 100 bytes without a batch", GOOD_INFOS[1]], {1: "kafka.segment.corrupt"}),
        (
            "wrong length",
            [GOOD_INFOS[0], "Corrupt: 118 bytes without a batch", *GOOD_INFOS[2:]],
            {2: "kafka.segment.corrupt"},
        ),
        (
            "wrong content",
            [GOOD_INFOS[0], f"{GOOD_INFOS[1]} [bad checksum]", *GOOD_INFOS[2:]],
            {2: "kafka.batch_crc.bad"},
        ),
        ("legacy records", ["0: legacy record, magic 0", "1: legacy record, magic 1", GOOD_INFOS[2]], {}),
    ],
)
def test_corrupt_segment(tshark: Tshark, case: str, expected: list[str], experts: dict[int, str]) -> None:
    """Valid batches are shown, and corruption is reported where it occurs."""
    path = write(corrupt_segment(case))
    names = sorted(set(experts.values()))
    columns = ["frame.number", "_ws.col.Info", "_ws.expert.severity", *names]
    rows = tshark.fields(path, columns)
    assert [row["_ws.col.Info"] for row in rows] == [[info] for info in expected]
    assert {i: name for i, row in enumerate(rows, 1) for name in names if row[name]} == experts
    severe = {i for i, row in enumerate(rows, 1) if set(row["_ws.expert.severity"]) - {"4194304"}}
    assert severe <= set(experts)


@pytest.mark.parametrize(
    ("case", "records", "unreadable"),
    [
        ("truncated", 11, 1),
        ("truncated in the header", 3, 1),
        ("tail", 3, 0),
        ("hole", 9, 1),
        ("overwritten", 9, 1),
        ("wrong length", 9, 1),
        ("wrong content", 9, 1),
    ],
)
def test_tables_report_corruption(tshark: Tshark, case: str, records: int, unreadable: int) -> None:
    """The tables skip corrupt records and warn that records are missing."""
    path = write(corrupt_segment(case))
    result = tshark.read(path, ["-q", "-z", "kafka,records", "-z", "kafka,batches"], check_stderr=False)
    lines = result.text.splitlines()
    assert len([line for line in lines if line.startswith("{")]) == records
    assert len([line for line in lines if "isvalid: true" in line]) == (records + 2) // 3 - (case == "truncated")
    assert (
        f"kafka,records: {unreadable} {'truncated' if case == 'truncated' else 'corrupt'} batch" in result.stderr
    ) == (unreadable > 0)


def test_indexes(tshark: Tshark) -> None:
    """Index entries and index mismatches are shown on the batch they refer to."""
    size = len(batches()[0])
    path = write(GOOD)
    offsets = [(5, size), (8, 2 * size + 1), (11, 9 * size)]
    path.with_suffix(".index").write_bytes(b"".join(struct.pack(">ii", *entry) for entry in offsets))
    path.with_suffix(".timeindex").write_bytes(struct.pack(">qi", TIME, 2) + struct.pack(">qi", TIME + 1, 5))
    path.with_suffix(".txnindex").write_bytes(struct.pack(">hqqqq", 0, 7, 0, 9, 10))
    names = ["kafka.segment.offset_index", "kafka.segment.transaction_index", "_ws.expert.message"]
    shown = [[value for name in names for value in row[name]] for row in tshark.fields(path, names)]
    assert shown == [
        [],
        [
            "5",
            f"The time index has {TIME + 1} as the maximum timestamp up to offset 5, "
            "which does not match the batch at that offset",
        ],
        ["8", f"The offset index has offset 8 at byte {2 * size + 1}, which is not the start of a batch"],
        [
            "11",
            "7",
            f"The offset index has offset 11 at byte {9 * size}, past the end of the segment",
            "The transaction index reports that producer ID 7 aborted a transaction at offset 9, "
            "but there is no matching abort marker",
        ],
    ]


@pytest.mark.parametrize(
    ("indexes", "is_reported"),
    [
        ({}, False),
        ({"index": b"", "timeindex": b""}, True),
        ({"txnindex": b""}, True),
        ({"txnindex": struct.pack(">hqqqq", 0, 7, 0, 2, 3)}, False),
    ],
    ids=["log only", "missing", "empty", "valid"],
)
def test_aborted_transaction_without_index(tshark: Tshark, indexes: dict[str, bytes], is_reported: bool) -> None:
    """A missing entry would expose aborted records to consumers. A log copied without any index is not flagged."""
    data = bytes(Batch(sample_records(2), attributes=0x10, producer_id=7, base_sequence=0))
    path = write(data + bytes(Batch([marker(0)], attributes=0x30, base_offset=2, producer_id=7)))
    for suffix, content in indexes.items():
        path.with_suffix(f".{suffix}").write_bytes(content)
    rows = tshark.fields(path, ["kafka.segment.position", "_ws.expert.message"], ["-Y", "kafka.segment.bad_index"])
    text = "The transaction index is missing the aborted transaction of producer ID 7 (first offset 0)"
    assert [list(row.values()) for row in rows] == ([[[str(len(data))], [text]]] if is_reported else [])


def test_large_entry_and_long_resynchronization(tshark: Tshark) -> None:
    """A record too large for Wireshark to save is still shown, as are batches that follow megabytes of garbage."""
    large = bytes(LegacyRecord(value=b"x" * 3_000_000))
    path = write(large + b"x" * 2_500_000 + GOOD)
    shown = infos(tshark, path)
    assert shown[0] == "0: legacy record, magic 1"
    assert shown[-4:] == [GOOD_INFOS[0] + " [bad offset]", *GOOD_INFOS[1:]]
    assert sum(int(info.split()[1]) for info in shown[1:-4]) == 2_500_000
    assert infos(tshark, path, "-2") == shown


def file_types(plugin: bool, *paths: Path) -> str:
    """Returns capinfos output. Failures are ignored: Wireshark cannot fully read some formats that it writes."""
    result = Tshark(plugin=plugin).run(["-t", *paths], program="capinfos", check_status=False, check_stderr=False)
    return result.text + result.stderr


OTHERS = {
    "text.log": b"[2026-12-20 10:00:00,000] INFO Kafka version: 4.4.0\n" * 100,
    "zeros": bytes(5000),
    "index": b"".join(i.to_bytes(4) + (4096 * i).to_bytes(4) for i in range(1, 20)),
    "corrupt first batch": GOOD[:100] + b"x" + GOOD[101:],
    "empty": b"",
}


@without_sanitizers
@pytest.mark.parametrize("name", OTHERS)
def test_other_files_are_not_claimed(name: str) -> None:
    """The plugin does not change the detected type of files that are not segments."""
    path = write(OTHERS[name], name)
    assert file_types(True, path) == file_types(False, path)


@without_sanitizers
def test_other_capture_formats_are_not_claimed() -> None:
    """The plugin does not change the detected type of any capture format that Wireshark can write."""
    directory = scratch_dir()
    capture = REPO / "captures" / "hard-snaplen200.pcapng"
    listed = Tshark().run(["-F"], program="editcap", check_status=False, check_stderr=False)
    types = [line.split()[0] for line in (listed.text + listed.stderr).splitlines() if line.startswith("    ")]
    written = []
    for kind in types:
        path = directory / kind
        result = Tshark().run(["-F", kind, capture, path], program="editcap", check_status=False, check_stderr=False)
        if result.returncode == 0:
            written.append(path)
    assert len(written) > 10
    assert file_types(True, *written) == file_types(False, *written)
