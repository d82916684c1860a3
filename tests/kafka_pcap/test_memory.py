# SPDX-License-Identifier: GPL-2.0-or-later
"""A capture is read in one pass if that fits in memory. Otherwise, the result is windows or an error."""

import io
import resource
import struct
import subprocess
import sys
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import psutil
import pytest

from kafka_pcap import memory
from tests.common.tables import run_table
from tests.common.traffic import Client, Traffic
from tests.common.tshark import REPO, scratch_dir
from tests.kafka_pcap.command import Outcome, kafka_pcap

pytestmark = pytest.mark.usefixtures("installed", "worker_threads")

LOST = REPO / "captures/findings/lost-records.pcap.gz"
TLS = REPO / "captures/go-franz-4.4-tls13.pcapng"
TINY_CHUNKS = "--chunk-size=10K", "--overlap=2K", "--workers=1"  # Both captures are much larger.
FRAGMENTS, FRAGMENT_SIZE = 6400, 64_000
MORE_FRAGMENTS, UDP = 0x2000, 17
LARGE_CHUNKS = "--chunk-size=70M", "--overlap=1M", "--workers=1"  # About a fifth of those fragments.


@pytest.mark.parametrize("command", ["findings", "summary", "timeline", "measurements"])
def test_a_file_and_a_pipe_are_read_in_one_pass(monkeypatch, command: str) -> None:
    expected = run_table(LOST, command, [], "text", check_stderr=False).text
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(LOST.read_bytes())))
    for source in LOST, "-":
        result = kafka_pcap(command, source, *TINY_CHUNKS)
        assert (result.status, result.stdout) == (0, expected)


def test_tls_is_read_in_one_pass() -> None:
    keys = TLS.with_suffix(".keylog")
    expected = run_table(TLS, "summary", ["-o", f"tls.keylog_file:{keys}"], "json", check_stderr=False).text
    result = kafka_pcap("summary", TLS, "--keylog", keys, "--format=json", *TINY_CHUNKS)
    assert (result.stdout, result.rows[0]["requests"]) == (expected, 27)


def test_a_ring_is_read_in_one_pass(scratch: Path) -> None:
    subprocess.run(["editcap", "-c", "50", LOST, scratch / "ring.pcap"], check=True)
    expected = run_table(LOST, "measurements", [], "text", check_stderr=False).text
    assert kafka_pcap("measurements", scratch, *TINY_CHUNKS).stdout == expected


def test_ingest_examines_a_capture_beside_its_chunks(installed: Path, scratch: Path) -> None:
    """The pass and the chunks wait for each other to start."""
    script = scratch / "tshark"
    script.write_text(f"""#!/bin/sh
        meet() {{ touch "$0.$1"; timeout 100 sh -c 'until [ -e "$0" ]; do sleep 0.05; done' "$0.$2" || exit; }}
        case $* in *findings.csv*) meet pass chunk ;; *messages.csv*) meet chunk pass ;; esac
        exec '{installed}' "$@"
    """)
    script.chmod(0o755)
    options = "--chunk-size=150K", "--overlap=20K", "--workers=2", f"--tshark={script}"
    for reused in "", "reusing 5 of 5 parts":
        result = kafka_pcap("ingest", LOST, "-o", scratch / "out", *options)
        assert result.status == 0 and reused in result.stderr and "windows" not in result.stderr
    assert kafka_pcap("sql", scratch / "out", "--format=json", "SELECT whole FROM windows").rows == [{"whole": True}]


@dataclass
class Fragments:
    """A capture of IP fragments, which Wireshark retains for reassembly, with a rejected write at each end."""

    path: Path
    rss: int  # The bytes that tshark needs for three quarters of it.
    data: int


@pytest.fixture(scope="module")
def fragments(unforked: Path) -> Fragments:
    traffic = Traffic()
    Client(traffic).produce(traffic.batch(), 0, error=29)
    for number in range(FRAGMENTS):
        header = struct.pack(">BxHHHBB2x8s", 0x45, 20 + FRAGMENT_SIZE, number, MORE_FRAGMENTS, 64, UDP, b"\n\0\2\1" * 2)
        traffic.add(bytes(12) + b"\x08\0" + header + bytes(FRAGMENT_SIZE))
    Client(traffic, address="10.0.0.3").produce(traffic.batch(), 0, error=10)
    path = traffic.write(scratch_dir() / "fragments.pcap")
    command = [unforked, "-n", "-q", "-r", "-", "-z", "kafka,findings"]
    with psutil.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        process.stdin.write(path.read_bytes()[: path.stat().st_size * 3 // 4])
        usage = process.memory_info()
    return Fragments(path, usage.rss, usage.data)


def used_by_tshark() -> int:
    used = 0
    for child in psutil.Process().children():
        with suppress(psutil.Error):
            used += child.memory_info().rss * ("-z" in child.cmdline())
    return used


@pytest.fixture
def limited(request, fragments: Fragments, unforked: Path, monkeypatch):
    """Runs kafka-pcap with too little memory for the whole capture. The parameter selects how tshark ends."""
    script = scratch_dir() / "tshark"
    setup = ""
    if request.param == "watched":
        total = fragments.rss * (1 + memory.RESERVE_SHARE) + memory.MIN_RESERVE
        monkeypatch.setattr(memory, "available", lambda: total - used_by_tshark())
        monkeypatch.setattr(memory, "INTERVAL", 0.01)
    elif request.param == "allocation":
        setup = f"ulimit -c 0; ulimit -d {fragments.data >> 10}"
    else:  # Like the kernel's OOM killer.
        check = f"[ $((pages * {resource.getpagesize()})) -lt {fragments.rss} ] || kill -KILL $$"
        setup = f"while read -r _ pages _ </proc/$$/statm; do {check}; sleep 0.01; done >/dev/null 2>&1 &"
    script.write_text(f"#!/bin/sh\n{setup}\nexec '{unforked}' \"$@\"\n")
    script.chmod(0o755)
    return lambda *arguments: kafka_pcap(*arguments, f"--tshark={script}")


def errors(result: Outcome) -> list[str]:
    return sorted(row["kind"] for row in result.rows if row["severity"] == "error")


@pytest.mark.slow
@pytest.mark.parametrize("limited", ["watched", "allocation", "killed"], indirect=True)
def test_a_pipe_falls_back_to_windows(limited, fragments: Fragments, monkeypatch) -> None:
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(fragments.path.read_bytes())))
    result = limited("findings", "-", "--format=json", *LARGE_CHUNKS)
    assert result.status == 0 and "overlapping windows" in result.stderr
    assert result.stderr.count("in one pass") == 1 and "memory" in result.stderr.splitlines()[0]
    assert errors(result) == errors(kafka_pcap("findings", fragments.path, "--format=json"))
    assert len(errors(result)) == 2


@pytest.mark.parametrize("limited", ["watched"], indirect=True)
def test_ingest_falls_back_to_windows(limited, fragments: Fragments, scratch: Path) -> None:
    result = limited("ingest", fragments.path, "-o", scratch, *LARGE_CHUNKS)
    assert result.status == 0 and "in one pass" in result.stderr and "overlapping windows" in result.stderr
    assert len(errors(kafka_pcap("findings", scratch, "--format=json"))) == 2


@pytest.mark.parametrize("limited", ["allocation"], indirect=True)
@pytest.mark.parametrize(
    ("arguments", "advice"),
    [
        (["summary"], "run: kafka-pcap report"),
        (["findings", "--keylog", TLS.with_suffix(".keylog")], "TLS decryption needs each connection's handshake"),
        (["findings", "--window-size=1G"], "use a smaller --window-size"),
        (["findings", LOST], "a smaller --chunk-size"),  # The other capture's findings would be a partial answer.
        (["compare", LOST], "compare needs a capture that fits in memory"),
    ],
    ids=["summary", "tls", "window-size", "one-of-two", "compare"],
)
def test_without_a_fallback_nothing_is_printed(limited, fragments: Fragments, arguments: list, advice: str) -> None:
    result = limited(arguments[0], fragments.path, *arguments[1:], *["--workers=1"] * (arguments[0] != "compare"))
    assert (result.status, result.stdout) == (1, "")
    assert "memory" in result.stderr and advice in result.stderr.splitlines()[-1]


def test_the_status_of_a_finding_does_not_hide_a_failed_allocation(scratch: Path) -> None:
    """tshark prints the tables so far, and with fail=, the plugin replaces its status."""
    command = ["sh", "-c", "echo 'tshark: Out Of Memory.' >&2; exit 20"]
    with pytest.raises(memory.OutOfMemory), memory.watched_tshark(command, scratch / "log"):
        pass


@pytest.mark.parametrize(("log", "reason"), [("", "File too large"), ("2>/dev/null", "has free space")])
@pytest.mark.parametrize("arguments", [["findings"], ["timeline", "--format=json"], ["compare", LOST]])
def test_a_truncated_table_is_not_printed(
    unforked: Path, scratch: Path, arguments: list, log: str, reason: str
) -> None:
    """The tables and the log are temporary files, which may be in memory too. Here, a file has at most 512 bytes."""
    script = scratch / "tshark"
    script.write_text(f"""#!/bin/sh
        case $* in *output=*) trap '' XFSZ; ulimit -f 1; exec {log} ;; esac
        exec '{unforked}' "$@"
    """)
    script.chmod(0o755)
    result = kafka_pcap(arguments[0], LOST, *arguments[1:], f"--tshark={script}")
    assert (result.status, result.stdout) == (1, "")
    assert reason in result.stderr


def test_a_chunk_that_lacked_memory_beside_the_pass_is_repeated(installed: Path, scratch: Path) -> None:
    script = scratch / "tshark"
    script.write_text(f"""#!/bin/sh
        case $* in *messages.csv*) mkdir "$0.killed" 2>/dev/null && kill -KILL $$ ;; esac
        exec '{installed}' "$@"
    """)
    script.chmod(0o755)
    options = "--chunk-size=150K", "--overlap=20K", "--workers=1", f"--tshark={script}"
    result = kafka_pcap("ingest", LOST, "-o", scratch / "out", *options)
    assert (scratch / "tshark.killed").exists()
    assert result.status == 0 and "memory" not in result.stderr


def test_the_usage_of_a_container_counts(scratch: Path, monkeypatch) -> None:
    """The page cache can be reclaimed, except for files in tmpfs."""
    monkeypatch.setattr(memory, "CONTAINERS", [(scratch, *memory.CONTAINERS[0][1:])])
    (scratch / "memory.max").write_text("9000\n")
    (scratch / "memory.stat").write_text("anon 2000\nfile 6000\nshmem 500\n")
    assert memory.available() == 6500
