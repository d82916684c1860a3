# SPDX-License-Identifier: GPL-2.0-or-later
"""The task of a worker: runs tshark on one chunk and converts its tables to Parquet."""

import glob
import hashlib
import json
import os
import shutil
import uuid
from dataclasses import asdict, dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

import duckdb

from kafka_pcap import captures, memory, plugin, problems
from kafka_pcap.chunks import Chunk
from kafka_pcap.console import Error
from kafka_pcap.problems import Problem
from kafka_pcap.rings import describe

# The notes of the plugin that describe the capture or the selection.
KEPT_NOTES = ("address-translation", "proxy-header", *problems.NOT_SEEN, *problems.FILTERED)
WARNINGS = "warnings.json"


@dataclass(frozen=True)
class Job:
    """What all chunks of a run have in common."""

    directory: Path
    scratch: Path  # On the same file system.
    tshark: str
    arguments: tuple[str, ...]
    tables: dict[str, list[plugin.Column]]  # All that any chunk or window needs.
    selections: dict[str, str]  # Further options of some tables, each after a comma.
    installation: str  # A digest of the files that affect the rows.

    @cached_property
    def fingerprint(self) -> str:
        """A digest of everything besides the packets that affects the rows."""
        settings = self.installation, self.arguments, self.tables, self.selections
        return hashlib.sha256(ascii(settings).encode()).hexdigest()[:12]

    def folder(self, chunk: Chunk) -> Path:
        """Where the chunk's results are. The folder is either complete or absent."""
        return self.directory / "chunks" / f"{chunk.id}-{self.fingerprint}"

    def report(self, chunk: Chunk) -> dict[str, Any] | None:
        """Returns the chunk's `files`, `problems`, `absence` and `unreadable`, or None."""
        path = self.folder(chunk) / "chunk.json"
        return json.loads(path.read_bytes()) if path.exists() else None

    def problems(self, chunk: Chunk) -> list[Problem]:
        """Returns the errors, warnings and notes that are stored with a chunk."""
        return [Problem(**each) for each in (self.report(chunk) or {}).get("problems", [])]

    def tables_of(self, chunk: Chunk) -> list[str]:
        """The tables that tshark writes for a chunk."""
        if chunk.is_window:
            return list(plugin.EXAMINATIONS)
        return [table for table in self.tables if chunk.is_examined or table not in plugin.EXAMINATIONS]

    def sql_types(self, table: str) -> dict[str, str]:
        """The columns that a table has in CSV by default, with their SQL types."""
        return {column.name: plugin.SQL_TYPES[column.type] for column in self.tables[table] if not column.is_optional}

    def options(self, table: str) -> str:
        """The plugin's options for a table, each after a comma."""
        if table not in plugin.EXAMINATIONS:
            return plugin.TABLES[table]
        contents = "" if "records" in self.tables else ",contents=no"
        return contents + (",fail=error" if table == "findings" else "") + self.selections.get(table, "")


def _run_tshark(job: Job, chunk: Chunk, work: Path) -> tuple[int, list[str]]:
    """Writes TABLE.csv and WARNINGS to `work`. Returns tshark's exit status and diagnostics. Raises OutOfMemory."""
    by_path = chunk.body[0].is_read_by_path
    source = str(chunk.files[0]) if by_path else "-"
    command = [plugin.find_tshark(job.tshark), *job.arguments, "-n", "-q", "-r", source]
    if by_path and ".log" in chunk.files[0].name:
        command.append("-2")  # A transaction's outcome follows its records.
    command += ["-o", f"kafka.overlap_frames:{chunk.overlap_frames}", *plugin.WITHOUT_FRAMES]
    command += ["-z", f"kafka,warnings,format=json,output={plugin.quote(work / WARNINGS)}"]
    for topic_id, name in chunk.topic_names:
        command += ["-o", f'uat:kafka_topic_ids:"{topic_id}","{name}"']
    for table in job.tables_of(chunk):
        output = plugin.quote(work / f"{table}.csv")
        command += ["-z", f"kafka,{table}{job.options(table)},format=csv,output={output}"]
    log = work / "tshark.log"
    with memory.watched_tshark(command, log) as process:
        assert process.stdin
        for data in () if by_path else chunk.read():
            try:
                process.stdin.write(data)
            except OSError:
                break  # tshark has ended, and its status says why.
    return process.returncode, plugin.diagnostics(log.read_bytes())


def _select(name: str, kind: str) -> str:
    """Returns the SQL expressions for a CSV column. A frame number becomes a file and the number in that file."""
    value = f'csv."{name}"'
    if name == "frame" or name.endswith("_frame"):
        return f'{name}_map.path AS {name[:-5]}file, {value}::BIGINT + {name}_map.shift AS "{name}"'
    if kind == "time":
        return f'try(make_timestamptz(({value}::DECIMAL(18, 6) * 1000000::DECIMAL(19, 0))::BIGINT)) AS "{name}"'
    return f'{value}{"::JSON" if kind in ("strings", "integers") else ""}::{plugin.SQL_TYPES[kind]} AS "{name}"'


def to_parquet(source: Path, columns: list[plugin.Column], chunk: Chunk) -> None:
    """Replaces a CSV file with a Parquet file, without the rows of the overlap."""
    if source.stat().st_size == 0:  # The table does not apply to log files.
        source.write_bytes(",".join(column.name for column in columns).encode() + b"\r\n")
    with source.open("rb") as file:
        names = file.readline().decode().strip().split(",")
        longest = size = 0
        quoted = False
        for line in file:  # DuckDB's buffer must hold a row, and a quoted value may have line breaks.
            size = size * quoted + len(line)
            quoted ^= line.count(b'"') % 2 == 1
            longest = max(longest, size)
    kinds = {column.name: column.type for column in columns}
    if not kinds.keys() >= set(names):
        raise Error("a worker has another version of the Kafka plugin")
    joins = [
        f"LEFT JOIN files {name}_map ON csv.{name}::BIGINT BETWEEN {name}_map.low AND {name}_map.high"
        for name in names
        if name == "frame" or name.endswith("_frame")
    ]
    # A table of names lists each only once, which may be in the overlap.
    overlap = 0 if source.stem == "topic_ids" else chunk.overlap_frames
    starts = chunk.frame_map
    ends = [start - 1 for start, _, _ in starts[1:]] + [1 << 32]
    with duckdb.connect(config={"threads": 1, "temp_directory": str(source.parent / "spill")}) as db:
        db.execute("SET enable_progress_bar = false; SET preserve_insertion_order = false")
        db.execute("CREATE TABLE files (low BIGINT, high BIGINT, path VARCHAR, shift BIGINT)")
        for (start, path, frame), end in zip(starts, ends, strict=True):
            db.execute("INSERT INTO files VALUES (?, ?, ?, ?)", [start, end, captures.label(path), frame - start])
        db.execute(
            f"""COPY (
                SELECT {", ".join(_select(name, kinds[name]) for name in names)}
                FROM read_csv($source, columns = $columns, header = true, auto_detect = false, quote = '"',
                    escape = '"', new_line = '\\r\\n', allow_quoted_nulls = false, hive_partitioning = false,
                    parallel = false, max_line_size = $line, buffer_size = $line * 2) csv
                {" ".join(joins)} {f"WHERE csv.frame::BIGINT > {overlap}" if overlap else ""}
            ) TO $target (FORMAT parquet, COMPRESSION zstd, ROW_GROUP_SIZE_BYTES '32MB')""",
            {
                "source": glob.escape(str(source)),
                "target": str(source.with_suffix(".parquet")),
                "columns": dict.fromkeys(names, "VARCHAR"),
                "line": longest + (2 << 20),
            },
        )
    source.unlink()


def _report(chunk: Chunk, status: int, found: list[Problem]) -> dict[str, Any]:
    """Returns the content of chunk.json, given the problems of the plugin and tshark."""
    kept = [
        captures.locate_problem(each, chunk.locate)
        for each in found
        if (each.kind in KEPT_NOTES if each.severity == "note" else each.kind != "not-for-logs")
        # The chunks have reported what concerns the packets of a window.
        and not (chunk.is_window and each.table is None and each.severity != "error")
    ]
    return {
        "files": list(map(str, chunk.files)),
        "problems": list(map(asdict, kept)),
        "absence": next((each.problem for each in found if each.kind == "no-findings"), None),
        "unreadable": status == plugin.STATUS_UNREADABLE,
    }


def _publish(work: Path, folder: Path) -> None:
    for path in work.iterdir():
        if path.is_file():
            with path.open("r+b") as file:
                os.fsync(file.fileno())
    try:
        work.rename(folder)
    except OSError:
        if not folder.exists():  # Dask may run a task twice.
            raise


def _memory_remedy(chunk: Chunk) -> str:
    if chunk.is_trial:
        return "trying windows instead"
    if chunk.is_window:
        return "use a smaller --window-size"
    if chunk.is_indivisible:
        return "use fewer --workers, or select a period with editcap -A and -B"
    return "use fewer --workers or a smaller --chunk-size"


def convert(job: Job, chunk: Chunk) -> Problem | None:
    """Creates job.folder(chunk) with TABLE.parquet and chunk.json, or returns why this chunk failed.

    Raises Error for problems that would affect all chunks.
    """
    if not job.scratch.is_dir():
        raise Error(f"a worker cannot access {job.directory}; all workers need the same paths on shared storage")
    if job.folder(chunk).exists():
        return None
    work = job.scratch / uuid.uuid4().hex
    work.mkdir()
    outcome = "not examined for findings" if chunk.is_window else "not read"
    outcome += " in one pass" * chunk.is_trial
    source = describe(chunk.files)

    def failure(reason: str) -> Problem:
        return Problem("error", "failed-part", f"{outcome}: {reason}", source=source)

    try:
        status, lines = _run_tshark(job, chunk, work)
        found = plugin.tshark_problems(lines, status, chunk.files)
        if status not in plugin.COMPLETE_STATUSES:
            plugin.columns(job.tshark, "messages", job.arguments)  # Checks the installation on this worker.
            # Only a bad file is stored with its rows so far. Other failures may go away in a second attempt.
            if status < 0 or not plugin.blames_input(lines) or not any(work.glob("*.csv")):
                return failure(" ".join(each.problem for each in found[-3:]))
        for table in job.tables_of(chunk):
            to_parquet(work / f"{table}.csv", job.tables[table], chunk)
        report = _report(chunk, status, problems.read_table(work / WARNINGS) + found)
        (work / WARNINGS).unlink()
        (work / "chunk.json").write_text(json.dumps(report), encoding="utf-8")
        _publish(work, job.folder(chunk))
    except memory.OutOfMemory as error:
        return Problem("error", "out-of-memory", f"{outcome}: {error}", _memory_remedy(chunk), source)
    except (OSError, duckdb.Error) as error:
        return failure(str(error).splitlines()[0])  # Further lines may quote records.
    finally:
        shutil.rmtree(work, ignore_errors=True)
    return None
