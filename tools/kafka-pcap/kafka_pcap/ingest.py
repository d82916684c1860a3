# SPDX-License-Identifier: GPL-2.0-or-later
"""The ingest command: plans the chunks, has workers convert those that are missing, and merges them."""

import argparse
import hashlib
import json
import os
import re
import shlex
import shutil
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import Executor, ThreadPoolExecutor
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path

import filelock

from kafka_pcap import captures, plugin, remedies, workers
from kafka_pcap.chunks import CHUNK_SIZE, OVERLAP, Chunk, by_ring, plan, plan_windows
from kafka_pcap.console import Error, log
from kafka_pcap.convert import UNKNOWN_NAME, Job, convert
from kafka_pcap.merge import ERROR, NOTE, UNFINISHED, certain_topic_names, check_path, merge
from kafka_pcap.ports import format_ports, parse_ports
from kafka_pcap.rings import describe
from kafka_pcap.summary import summarize

FORMAT = 5  # Increment this to invalidate the chunks of earlier versions.
MARKER = ".kafka-pcap"


@dataclass
class Problems:
    """Sentences for the user. An error means that a part of the input was not read or examined. Notes are routine."""

    warnings: list[str] = field(default_factory=list)
    errors: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)

    def add(self, other: "Problems") -> None:
        self.warnings += [text for text in other.warnings if text not in self.warnings]
        self.errors += other.errors
        self.notes += other.notes


def _size(text: str) -> int:
    if not (match := re.fullmatch(r"([1-9]\d*)([KMG])(I?B)?", text.upper())):
        raise argparse.ArgumentTypeError("expected a size with a unit, such as 500K, 64M or 2G")
    return int(match[1]) << 10 * " KMG".index(match[2])


def _count(text: str) -> int:
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError("expected a positive number")
    return int(text)


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.description = "Replaces the tables in DIR with those of the given captures, reusing finished work."
    add = parser.add_argument
    add("-o", "--output", required=True, type=Path, metavar="DIR", help="folder for the tables")
    add("--records", action="store_true", help="also store the keys, values and headers of records")
    add_options(parser)
    parser.usage = "%(prog)s -o DIR [OPTION]... CAPTURE..."
    parser.set_defaults(uses_remedies=False)  # A later run must find the same chunks.


def add_options(parser: argparse.ArgumentParser, takes_several: bool = True) -> None:
    """Adds the arguments that ingest() needs. Record contents are omitted unless the caller sets `records`."""
    parser.set_defaults(records=False, uses_remedies=True)
    parser.usage = "%(prog)s [OPTION]... CAPTURE" + "..." * takes_several
    add = parser.add_argument
    inputs = "a capture, possibly compressed" + ", or a folder of them" * takes_several
    add("captures", nargs="+", type=Path, metavar="CAPTURE", help=inputs)
    add_tshark_options(parser, "TLS key log; each capture or ring is then processed whole")
    group = parser.add_argument_group("tuning for large captures")
    size = partial(group.add_argument, type=_size, metavar="SIZE")
    size("--chunk-size", default=f"{CHUNK_SIZE >> 20}M", help="chunk size, with 1K added per packet (%(default)s)")
    size("--overlap", default=f"{OVERLAP >> 20}M", help="how much is read before each chunk (%(default)s)")
    size("--window-size", help="how much is examined for findings at once, counted like chunks (what fits in memory)")
    where = group.add_mutually_exclusive_group().add_argument
    where("--workers", type=_count, metavar="N", help="parallel runs of tshark (one per core, if each has 1.5 GB)")
    where("--scheduler", metavar="ADDRESS", help="run on a Dask cluster whose workers see the same paths")


def add_tshark_options(parser: argparse.ArgumentParser, keylog_help: str) -> None:
    add = parser.add_argument
    add("--ports", action="extend", type=parse_ports, help="the brokers' TCP ports, such as 9092,19092-19094")
    add("--keylog", type=Path, metavar="FILE", help=keylog_help)
    add("--pref", action="append", default=[], metavar="NAME:VALUE", help="a Wireshark preference, like tshark -o")
    add("--tshark", default="tshark", metavar="PATH", help="the tshark program")


def find_keylog(args: argparse.Namespace) -> Path | None:
    path = args.keylog or dict(pref.partition(":")[::2] for pref in args.pref).get("tls.keylog_file", "").strip()
    return Path(os.path.realpath(path)) if path else None


def tshark_arguments(args: argparse.Namespace) -> tuple[str, ...]:
    """Returns the -o arguments for the options of add_tshark_options(). Raises OSError for the key log."""
    preferences = list(args.pref)
    if args.ports:
        preferences.append(f"kafka.tcp.ports:{format_ports(args.ports)}")
    if keylog := find_keylog(args):
        keylog.stat()
        preferences.append(f"tls.keylog_file:{keylog}")
    return tuple(word for preference in preferences for word in ("-o", preference))


def _worker_count(args: argparse.Namespace) -> int:
    # Nothing is known about the memory of a cluster, except that each of its workers can hold a chunk.
    return 1 if args.scheduler else args.workers or workers.default_count(args.chunk_size + args.overlap)


def window_size(args: argparse.Namespace) -> int:
    """Returns how much of a capture is examined at once, as a Span.cost in bytes."""
    return args.window_size or workers.window_size(_worker_count(args), args.chunk_size + args.overlap)


def find_ingested(args: argparse.Namespace) -> Path | None:
    """Returns the folder of an ingest if that is the input. Raises Error for other inputs or tshark's options."""
    ingested = [path for path in args.captures if (path / MARKER).exists()]
    if ingested and tshark_arguments(args):
        raise Error("--ports, --keylog and --pref need the captures; run kafka-pcap ingest again with them")
    if ingested and len(args.captures) > 1:
        raise Error(f"{ingested[0]} was written by kafka-pcap ingest, so it must be the only input")
    return check_path(ingested[0]) if ingested else None


def _job(args: argparse.Namespace, output: Path, selections: dict[str, str]) -> Job:
    """Checks the installation and the options."""
    arguments, digest = tshark_arguments(args), hashlib.sha256(bytes([FORMAT]))
    if keylog := find_keylog(args):
        digest.update(keylog.read_bytes())
    names = [name for name in (*plugin.TABLES, *plugin.EXAMINATIONS) if name != "records" or args.records]
    with ThreadPoolExecutor() as threads:
        columns = threads.map(lambda name: plugin.columns(args.tshark, name, arguments), names)
        plugin.check_version(args.tshark)
        for path in filter(Path.is_file, plugin.installed_files(args.tshark)):
            digest.update(path.read_bytes())
        tables = dict(zip(names, columns, strict=True))
    directory = check_path(output)
    scratch = directory / "scratch" / uuid.uuid4().hex  # The Dask tasks of a killed run may still use the previous one.
    return Job(directory, scratch, args.tshark, arguments, tables, selections, digest.hexdigest())


@contextmanager
def _claim(job: Job) -> Iterator[None]:
    """Locks the output folder and provides the scratch folder."""
    job.directory.mkdir(parents=True, exist_ok=True)
    if any(job.directory.iterdir()) and not (job.directory / MARKER).exists():
        raise Error(f"{job.directory} contains other files; choose a new or empty folder")
    (job.directory / MARKER).touch()
    try:
        lock = filelock.FileLock(job.directory / ".lock").acquire(blocking=False)
    except filelock.Timeout as error:
        raise Error(f"another ingest is writing to {job.directory}") from error
    with lock:
        (job.directory / UNFINISHED).touch()
        shutil.rmtree(job.scratch.parent, ignore_errors=True)
        job.scratch.mkdir(parents=True)
        (job.directory / "chunks").mkdir(exist_ok=True)
        try:
            yield
        finally:
            shutil.rmtree(job.scratch.parent, ignore_errors=True)


def _pool(args: argparse.Namespace, count: int) -> AbstractContextManager[Executor]:
    return workers.cluster(args.scheduler) if args.scheduler else workers.local(count)


def _convert_missing(pool: Executor, title: str, job: Job, chunks: list[Chunk]) -> list[str]:
    """Returns the errors that are not stored with a chunk."""
    missing = [chunk for chunk in chunks if not job.folder(chunk).exists()]
    if len(missing) < len(chunks):
        log(f"reusing {len(chunks) - len(missing)} of {len(chunks)} parts from an earlier run")
    failures = workers.run(pool, title, partial(convert, job), missing, [chunk.size for chunk in missing])
    return list(dict.fromkeys(filter(None, failures)))


def _decode(job: Job, paths: list[Path], args: argparse.Namespace, count: int) -> tuple[Job, list[Chunk], Problems]:
    """Returns the job with any remedies, all chunks, and the problems that are not stored with one.

    `count` is the number of workers.
    """
    shortest = min(args.overlap, args.window_size or args.overlap)  # Windows consist of spans too.
    index = partial(captures.index, scratch=job.scratch, chunk_size=args.chunk_size, overlap=shortest)
    with _pool(args, count) as pool:
        indexed = workers.run(pool, "Indexing", index, paths, [p.stat().st_size if p.exists() else 0 for p in paths])
        chunks, notes, warnings = plan(
            indexed, args.chunk_size, args.overlap, find_keylog(args) is not None, args.window_size
        )
        for note in notes:
            log(note)

        def attempt(arguments: remedies.Arguments) -> tuple[tuple[Job, list[str]], list[str]]:
            tried = replace(job, arguments=arguments)
            failures = _convert_missing(pool, "Decoding", tried, chunks)
            reports = filter(None, map(tried.report, chunks)) if args.uses_remedies else []
            return (tried, failures), [warning for report in reports for warning in report["warnings"]]

        (final, failures), notes = remedies.apply(attempt, job.arguments)
    for note in notes:
        log(NOTE + note)
    errors = [f"{capture.path}: {capture.error}" for capture in indexed if capture.error]
    return final, chunks, Problems(warnings, errors + failures, notes)


def _describe_windows(ring: list[Chunk], size: int) -> str:
    shortest = min((end - start for start, end in filter(None, (window.period for window in ring))), default=0)
    option = f"{size >> 10}K" if size % (1 << 20) else f"{size >> 20}M"
    return (
        f"{_name(ring)}: findings and events come from {len(ring)} overlapping windows of {shortest:.1f} s or more, so "
        f"what takes longer to show may be missed; if memory allows, raise --window-size (now {option})"
    )


def _examine(job: Job, chunks: list[Chunk], args: argparse.Namespace, count: int) -> tuple[list[Chunk], Problems]:
    """Returns the windows of the rings whose chunks are not examined, and the problems that are not stored with one."""
    chunk_cost = args.chunk_size + args.overlap
    size = args.window_size or workers.window_size(count, chunk_cost)
    if not (windows := plan_windows(chunks, size)):
        return [], Problems()
    names = certain_topic_names(job, chunks)
    windows = [replace(window, topic_names=names) for window in windows]
    warnings = [_describe_windows(ring, size) for ring in by_ring(windows) if len(ring) > 1]
    largest = max(window.cost for window in windows)
    with _pool(args, workers.window_count(count, chunk_cost, largest)) as pool:
        return windows, Problems(warnings, _convert_missing(pool, "Examining", job, windows))


def _name(ring: list[Chunk]) -> str:
    return describe([ring[0].files[0], ring[-1].files[-1]])


def _stored_problems(job: Job, chunks: list[Chunk]) -> Problems:
    problems = Problems()
    for ring in by_ring(chunks):
        reports = list(filter(None, map(job.report, ring)))
        problems.warnings += [f"{_name(ring)}: {text}" for text in summarize([each["warnings"] for each in reports])]
        problems.errors += [text for report in reports for text in report["errors"]]
        problems.notes = list(dict.fromkeys(problems.notes + [text for report in reports for text in report["notes"]]))
    examined = [report["notes"] for chunk in chunks if chunk.is_examined and (report := job.report(chunk))]
    problems.notes = [
        text for text in problems.notes if not text.endswith(UNKNOWN_NAME) or all(text in notes for notes in examined)
    ]
    return problems


def _prune(job: Job, current: list[Path], paths: list[Path]) -> None:
    """Deletes the chunks of other inputs or options, which may hold records that are no longer wanted."""
    earlier = set()
    for folder in {path.parent for path in job.directory.glob("chunks/*/chunk.json")} - set(current):
        earlier.update(json.loads((folder / "chunk.json").read_bytes())["files"])
        folder.rename(job.scratch / folder.name)  # A half-deleted chunk must not look finished.
    if dropped := earlier - set(map(str, paths)):
        log(f"captures of an earlier run that are no longer in the tables: {len(dropped)}, such as {min(dropped)}")


def ingest(
    args: argparse.Namespace, output: Path, selections: dict[str, str] | None = None, warn: Callable[[str], None] = log
) -> Problems:
    """Replaces `output`/tables, given the options of add_options(). Logs its progress; `warn` gets the problems.

    `selections` are as in Job. With errors, the tables lack a part of the input. Raises Error or OSError if no
    tables could be written.
    """
    paths, skipped = captures.discover(args.captures, exclude=output)
    warnings = [f"skipped files that are not captures: {len(skipped)}, such as {skipped[0]}"] if skipped else []
    if logs := [path for path in skipped if path.suffix == ".log" and path.stem.isdigit()]:
        warnings.append(f"log segments are read only if named individually, as in {logs[0].parent / '*.log'}")
    if not paths:
        raise Error("; ".join(["no captures were found", *warnings]))
    job, problems, count = _job(args, output, selections or {}), Problems(warnings), _worker_count(args)
    with _claim(job):
        job, chunks, decoding = _decode(job, paths, args, count)
        windows, examining = _examine(job, chunks, args, count)
        chunks += windows
        for more in decoding, examining, _stored_problems(job, chunks):
            problems.add(more)
        try:
            stored = [ERROR + text for text in problems.errors] + problems.warnings
            gaps, notes = merge(job, chunks, stored + [NOTE + text for text in problems.notes])
            problems.add(Problems(gaps, notes=notes))
            _prune(job, list(map(job.folder, chunks)), paths)
        finally:
            for line in [f"warning: {text}" for text in problems.warnings] + [ERROR + text for text in problems.errors]:
                warn(line)
    return problems


def run(args: argparse.Namespace) -> int:
    problems = ingest(args, args.output)
    for text in problems.notes:
        log(NOTE + text)
    log(f"wrote the tables; start with: kafka-pcap findings {shlex.quote(str(args.output))}")
    return 1 if problems.errors else 0
