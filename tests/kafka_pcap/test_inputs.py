# SPDX-License-Identifier: GPL-2.0-or-later
"""One file, several files, a pipe and an ingested folder give the same answer in the same layout."""

import csv
import gzip
import io
import os
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

import pytest

from kafka_pcap import captures, joined
from tests.common.cases import CASES, case
from tests.common.marks import sweeps
from tests.common.tables import pick, run_table
from tests.common.tshark import REPO, Tshark
from tests.kafka_pcap.command import kafka_pcap

pytestmark = pytest.mark.usefixtures("installed", "worker_threads", "temporary")

LOST = REPO / "captures/findings/lost-records.pcap.gz"
CONTENT = gzip.decompress(LOST.read_bytes())
WITH_EFFECTS = "drills/broker-killed-below-min-isr"
INCIDENTS = [f"incidents/{path.name.partition('.')[0]}" for path in sorted(CASES.glob("incidents/*.pcap*"))]
EVIDENCE = re.compile(r"^  Frames .*\n(?: {12}.*\n)*", re.M)


@pytest.fixture
def temporary(scratch: Path, monkeypatch):
    """The folder for temporary files. kafka-pcap must leave nothing in it."""
    folder = scratch / "temporary"
    folder.mkdir()
    original = tempfile.TemporaryDirectory
    monkeypatch.setattr(tempfile, "TemporaryDirectory", lambda **options: original(**{"dir": folder} | options))
    yield folder
    assert not list(folder.iterdir())


@pytest.fixture
def piped(monkeypatch):
    def run(content: bytes, command: str, *options: str | Path):
        monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(content)))
        return kafka_pcap(command, "-", *options)

    return run


def editcap(*arguments: str | Path) -> None:
    subprocess.run(["editcap", *arguments], check=True, capture_output=True)


def times(path: Path | str) -> list[str]:
    return Tshark().read(Path(path), ["-T", "fields", "-e", "frame.time_epoch"]).text.split()


def split(path: Path, folder: Path) -> tuple[list[Path], int]:
    """Returns ten files, and the number of packets in each but the last."""
    size = -(-len(times(path)) // 10)
    editcap("-c", str(size), path, folder / "ring.pcapng")
    return sorted(folder.glob("ring_*")), size


def evidence(row: dict) -> list[tuple[str, int]]:
    sources = row, *row["other_evidence"]
    return [(each["file"], int(frame)) for each in sources for frame in re.findall(r"\d+", each["filter"] or "")]


@pytest.mark.parametrize("name", sweeps([WITH_EFFECTS, "setups/saturated-uplink", *INCIDENTS], quick=1))
def test_ten_files_are_one_capture(scratch: Path, name: str) -> None:
    whole = case(name)
    parts, size = split(whole, scratch)
    assert len(parts) == 10

    def both(*arguments: str):
        return kafka_pcap(*arguments, whole), kafka_pcap(*arguments, *reversed(parts))

    def original(file: str, frame: int) -> int:
        return parts.index(Path(file)) * size + frame

    for arguments in ["findings", "--fail=note"], ["summary"], ["measurements", "--format=json"]:
        one, ten = both(*arguments)
        assert (ten.status, EVIDENCE.sub("", ten.stdout)) == (one.status, EVIDENCE.sub("", one.stdout))
        assert "Measured in" in ten.stdout
    one, ten = both("findings", "--format=json")
    for expected, row in zip(one.rows, ten.rows, strict=True):
        row |= {"frames": sorted(original(*each) for each in evidence(row)), "filter": expected["filter"]}
        assert {column: row[column] for column in expected} == expected
    one, ten = both("timeline", "--format=json")
    assert [{**row, "frame": original(row["file"], row["frame"]), "file": None} for row in ten.rows] == [
        row | {"file": None} for row in one.rows
    ]


@pytest.mark.slow
@pytest.mark.parametrize("name", [WITH_EFFECTS, "setups/both-sides-of-nat"])
def test_ingested_folder_has_the_same_layout(scratch: Path, name: str) -> None:
    assert kafka_pcap("ingest", case(name), "-o", scratch / "out").status == 0
    for full in 0, 99:
        expected = run_table(case(name), f"findings,contents=no,full={full}", [], "text", check_stderr=False).text
        shown = kafka_pcap("findings", scratch / "out", f"--full={full}").stdout
        assert EVIDENCE.sub("", shown) == EVIDENCE.sub("", expected)
        assert [text.split() for text in EVIDENCE.findall(shown)] == [
            [*text.split(), "in", case(name).name] for text in EVIDENCE.findall(expected)
        ]
    stored, direct = (kafka_pcap("measurements", path, "--format=json").rows for path in (scratch / "out", case(name)))
    assert [{column: row[column] for column in direct[0]} for row in stored] == direct


def test_names_and_formats_do_not_matter(scratch: Path) -> None:
    parts = [scratch / name for name in ("morning", "lunch", "evening")]
    for part, kind, frames in zip(parts, ("pcap", "pcapng", "nsecpcap"), ("1-60", "61-250", "251-999"), strict=True):
        editcap("-F", kind, "-r", LOST, part, frames)
    parts[1].write_bytes(gzip.compress(parts[1].read_bytes()))
    result = kafka_pcap("findings", *parts)
    assert (EVIDENCE.sub("", result.stdout), result.stderr) == (
        EVIDENCE.sub("", kafka_pcap("findings", LOST).stdout),
        "",
    )
    assert "{1, 4, 7, 10, 13, 16, 187} in lunch\n" in result.stdout and "{14} in evening\n" in result.stdout
    assert re.search(r"^evening +14 .* leader-changed ", kafka_pcap("timeline", *parts).stdout, re.M)
    (row,) = csv.DictReader(kafka_pcap("findings", *parts, "--format=csv").stdout.splitlines())
    assert pick(row, "file", "frames", "count") == (str(parts[1]), "[1,4,7,10,13,16,187]", "309")
    assert kafka_pcap("timeline", *parts, "--topic=other").stdout == "No events match the filter\n"


def test_directions_in_two_files_are_merged(tshark: Tshark, scratch: Path) -> None:
    parts = scratch / "up.pcapng", scratch / "down.pcapng"
    for part, operator in zip(parts, "><", strict=True):
        part.write_bytes(tshark.read(LOST, ["-Y", f"tcp.srcport {operator} tcp.dstport", "-w", "-"]).stdout)
    merged = kafka_pcap("summary", *parts)
    assert merged.stdout == kafka_pcap("summary", LOST).stdout and "if their clocks differ" in merged.stderr
    (row,), (expected,) = (kafka_pcap("findings", *each, "--format=json").rows for each in (parts, [LOST]))
    stamps = {str(path): times(path) for path in (*parts, LOST)}
    found = sorted(stamps[file][frame - 1] for file, frame in evidence(row))
    assert found == [stamps[str(LOST)][frame - 1] for frame in expected["frames"]]


def test_embedded_keys_apply_to_later_files(scratch: Path) -> None:
    path = REPO / "captures/go-franz-4.4-tls13.pcapng"
    first, *others = split(path, scratch)[0]
    editcap("--inject-secrets", f"tls,{path.with_suffix('.keylog')}", first, scratch / "keys.pcapng")
    assert kafka_pcap("summary", scratch / "keys.pcapng", *others, "--format=json").rows[0]["requests"] == 27


def test_frames_in_warnings_are_those_of_the_files(scratch: Path) -> None:
    frame = int(re.search(r"first in frame (\d+)\)", kafka_pcap("summary", case("bad-crc")).stderr)[1])
    editcap("-r", case("bad-crc"), scratch / "a", f"1-{frame - 1}")
    editcap(case("bad-crc"), scratch / "b", f"1-{frame - 1}")
    assert "(first in frame 1 of b)" in kafka_pcap("summary", scratch / "a", scratch / "b").stderr


@pytest.mark.slow
def test_pause_between_captures_is_not_a_stall() -> None:
    result = kafka_pcap("findings", *REPO.glob("captures/deployment/*.pcap.xz"), "--fail=note")
    assert result.status == 0 and "because there is a pause" in result.stderr
    assert re.findall(r"^Measured in \S+ s \((\w+)", result.stdout, re.M) == ["before", "after"]


def test_silence_between_files_is_not_a_pause(scratch: Path) -> None:
    path = case("idle-connections-dropped")
    editcap("-i", "10", path, scratch / "ring.pcap")
    parts = [part.rename(scratch / f"kafka-{n:06}.pcap") for n, part in enumerate(sorted(scratch.glob("ring_*")))]
    assert EVIDENCE.sub("", kafka_pcap("findings", *parts).stdout) == EVIDENCE.sub(
        "", kafka_pcap("findings", path).stdout
    )


@pytest.mark.slow
def test_unrelated_capture_leaves_the_others_joined(scratch: Path) -> None:
    editcap("-r", LOST, scratch / "a", "1-150")
    editcap(LOST, scratch / "b", "1-150")
    result = kafka_pcap("findings", scratch / "a", scratch / "b", REPO / "captures/java-4.4-transactions.pcapng")
    assert "error: 309 acknowledged records" in result.stdout and result.stdout.count("Measured in") == 2


@pytest.mark.parametrize(("kind", "length_offset"), [("pcap", 8), ("pcapng", 4)])
def test_corrupt_length_is_not_a_truncation(scratch: Path, kind: str, length_offset: int) -> None:
    path = scratch / "corrupt"
    editcap("-F", kind, "-r", LOST, path, "1-50")
    content = bytearray(path.read_bytes())
    _, offset, _, _ = list(captures.blocks(captures.Capture(path)))[38]
    content[offset + length_offset + 2] = 3
    path.write_bytes(content)
    result = kafka_pcap("findings", path)
    assert result.status == 2 and "corrupt (invalid length) after frame 38" in result.stderr


def test_traffic_from_two_hosts_is_not_mixed(scratch: Path) -> None:
    editcap("-t", "0.3", LOST, scratch / "broker.pcapng")
    result = kafka_pcap("summary", LOST, scratch / "broker.pcapng", "--format=json")
    totals = [pick(row, "file", "requests", "gaps") for row in result.rows if row["section"] == "capture"]
    assert totals == [(str(LOST), 147, None), (str(scratch / "broker.pcapng"), 147, None)]
    assert "because they contain the same connections" in result.stderr


def test_missing_and_bad_files_of_a_ring_are_reported(scratch: Path) -> None:
    parts, _ = split(LOST, scratch)
    parts[-1].write_bytes(b"")
    parts[-2].write_bytes(parts[-2].read_bytes()[:-9])
    result = kafka_pcap("findings", *parts[:3], *parts[4:])
    assert result.status == 0 and "acked-records-lost" in result.stdout
    for text in f"files may be missing between {parts[2]}", f"{parts[-2]}: truncated", f"{parts[-1]}: no packets":
        assert f"warning: {text}" in result.stderr
    parts[0].write_bytes(parts[0].read_bytes() + bytes(64))
    result = kafka_pcap("findings", *parts)
    assert result.status == 2 and f"error: {parts[0]}: corrupt" in result.stderr


def test_file_that_the_ring_overwrites_is_an_error(scratch: Path) -> None:
    parts, _ = split(LOST, scratch)
    (source,), _ = joined.join(captures.scan_all(parts))
    parts[0].write_bytes(parts[5].read_bytes())
    with pytest.raises(OSError, match="changed while it was being read"):
        list(source.read())


@pytest.mark.parametrize("command", ["findings", "summary", "timeline"])
def test_standard_input(piped, command: str) -> None:
    assert piped(CONTENT, command) == piped(LOST.read_bytes(), command) == kafka_pcap(command, LOST)


def test_named_pipe(scratch: Path) -> None:
    os.mkfifo(scratch / "pipe")
    threading.Thread(target=(scratch / "pipe").write_bytes, args=[CONTENT], daemon=True).start()
    assert kafka_pcap("findings", scratch / "pipe") == kafka_pcap("findings", LOST)


def test_report_from_a_truncated_pipe(piped, scratch: Path, temporary: Path, monkeypatch) -> None:
    monkeypatch.chdir(scratch)
    result = piped(CONTENT[:-9], "report")
    page = (scratch / "kafka-report.html").read_text(encoding="utf-8")
    assert result.status == 0 and "309 acknowledged records" in page
    for text in result.stderr, page:
        assert "standard input: truncated after frame" in text and str(temporary) not in text


@pytest.mark.slow
@pytest.mark.parametrize("command", ["findings", "summary", "timeline", "compare", "ingest", "redact"])
def test_truncated_last_packet_is_a_warning(scratch: Path, command: str) -> None:
    (scratch / "cut.pcap").write_bytes(CONTENT[:-9])
    more = {"compare": [LOST], "ingest": ["-o", scratch / "out"], "redact": ["-o", scratch / "out.pcapng"]}
    result = kafka_pcap(command, scratch / "cut.pcap", *more.get(command, []))
    assert result.status == 0 and "error" not in result.stderr
    assert re.search(rf"warning: .*cut.pcap.* truncated after frame {len(times(LOST)) - 1}\b", result.stderr)


def test_truncated_file_that_only_tshark_reads(scratch: Path) -> None:
    editcap("-F", "modpcap", LOST, scratch / "cut")
    os.truncate(scratch / "cut", (scratch / "cut").stat().st_size - 9)
    result = kafka_pcap("findings", scratch / "cut")
    assert (result.status, result.stderr) == (0, f"kafka-pcap: warning: {scratch}/cut: truncated in its last packet\n")


BAD_INPUTS = {
    "empty": (b"", "empty|no packets"),
    "text": (b"Permission denied\n" * 9, "a capture file"),
    "word": (b"hello\n", "not a capture file"),
    "header": (CONTENT[:10], "truncated before its first packet"),
    "terminal": ((b"tcpdump: listening\n" + CONTENT).replace(b"\n", b"\r\n"), "omit -t"),
    "powershell": (CONTENT.decode("cp437").encode("utf-16"), "PowerShell"),
}


@pytest.mark.parametrize("name", BAD_INPUTS)
def test_other_input_gets_one_error(piped, scratch: Path, name: str) -> None:
    content, reason = BAD_INPUTS[name]
    (scratch / name).write_bytes(content)
    for result, status, source in (
        (kafka_pcap("findings", scratch / name), 2, scratch / name),
        (piped(content, "findings"), 2, "standard input"),
        (piped(content, "report", "-o", scratch / "out.html"), 1, "standard input"),
    ):
        assert (result.status, result.stdout) == (status, "")
        assert re.fullmatch(rf"kafka-pcap: error: {source}: .*({reason}).*\n", result.stderr)


def test_endless_input_is_not_copied() -> None:
    assert "/dev/zero: not a capture file" in kafka_pcap("findings", "/dev/zero").stderr


def test_copy_is_private_and_deleted_after_a_signal(temporary: Path) -> None:
    command, environment = [sys.executable, "-m", "kafka_pcap", "findings", "-"], os.environ | {"TMPDIR": temporary}
    with subprocess.Popen(command, stdin=subprocess.PIPE, env=environment, umask=0) as process:
        process.stdin.write(CONTENT)
        process.stdin.flush()
        while not list(temporary.glob("*/*")) and process.poll() is None:
            time.sleep(0.01)
        assert sorted(path.stat().st_mode & 0o777 for path in temporary.rglob("*")) == [0o600, 0o700]
        process.send_signal(signal.SIGTERM)
    assert process.returncode == 130
