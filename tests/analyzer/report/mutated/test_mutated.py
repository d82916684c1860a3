# SPDX-License-Identifier: GPL-2.0-or-later
"""
All tables and the export survive extreme numbers. Most defects show only under the sanitizers.

Set KAFKA_MUTATION_SEEDS to the number of seeds to try.
"""

import json
import os
import shutil
from collections.abc import Sequence
from pathlib import Path
from random import Random

import pytest

from tests.common.cases import CASES, case
from tests.common.manifest import capture
from tests.common.mutations import CaptureMutator, mutate_log, random_capture, random_entries
from tests.common.tables import TABLES, z_option
from tests.common.tshark import Tshark, scratch_dir

SEEDS = range(int(os.environ.get("KAFKA_MUTATION_SEEDS", "1")))
SPECS = [
    *TABLES,
    "topics,decompress=yes,followers=yes",
    "latency,by=topic",
    "records,offsets=1-,from=2020-01-01T00:00:00Z,decode=yes",
]
SAMPLES = ["java-4.4-transactions", "java-4.4-admin", "java-4.4-classic-two-members", "broker-0.10.2-java-gzip"]
SCENARIOS = ["share-group-one-record-again", "reset-skips-records", "epoch-keeps-partitions", "log-truncated"]
EXPECTED_MESSAGES = ("kafka", "resetting session.")
LOGS = sorted((CASES / "transactions-in-files").rglob("*.log"))


def run_everything(path: Path, options: Sequence[str] = ()) -> None:
    tables = [word for spec in SPECS for output in ("text", "csv", "json") for word in z_option(spec, output)]
    for mode in ([], ["-2"], ["-M", "37" if path.suffix == ".pcap" else "3"]):
        # The export disables leak detection, so it has its own run, which also builds the Info column.
        runs = (["-q", *tables], ["-z", "kafka,tree", "-z", "kafka,srt", "--export-objects", f"kafka,{scratch_dir()}"])
        results = [Tshark().read(path, [*options, *mode, *run], check_stderr=False) for run in runs]
        assert [
            line for result in results for line in result.stderr.splitlines() if not line.startswith(EXPECTED_MESSAGES)
        ] == []
        rows = [json.loads(line) for line in results[0].stdout.decode().split("\n") if line.startswith('{"')]
        assert rows
        assert [row for row in rows if row.get("valid") is False and row["crc"] is not None] == []
        assert [row for row in rows if "batches" in row and (row["records"] or 0) < 0] == []


@pytest.mark.parametrize("name", SAMPLES + SCENARIOS)
def test_mutated_capture(scratch: Path, name: str) -> None:
    path, options = (capture(name).path, capture(name).options) if name in SAMPLES else (case(name), [])
    mutator = CaptureMutator(path, options)
    for seed in SEEDS:
        pcap = mutator.mutate(Random(seed))
        assert [data for _, data in pcap.frames] != [frame.data for frame in mutator.frames]
        run_everything(pcap.write(scratch / f"seed-{seed}.pcap"), options)


@pytest.mark.parametrize("seed", SEEDS)
def test_random_capture(scratch: Path, seed: int) -> None:
    run_everything(random_capture(Random(seed)).write(scratch / "random.pcap"))


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("log", LOGS, ids=lambda log: log.parent.name)
def test_mutated_log(scratch: Path, log: Path, seed: int) -> None:
    random = Random(f"{log.parent.name} {seed}")
    copy = shutil.copytree(log.parent, scratch / log.parent.name) / log.name
    copy.write_bytes(mutate_log(random, log.read_bytes()) + random_entries(random, 150))
    run_everything(copy)
