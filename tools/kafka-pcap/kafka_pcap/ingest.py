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
from collections.abc import Iterable, Iterator
from concurrent.futures import Executor, ThreadPoolExecutor
from contextlib import AbstractContextManager, contextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path

import filelock

from kafka_pcap import captures, pipes, plugin, problems, remedies, workers
from kafka_pcap.chunks import CHUNK_SIZE, OVERLAP, Chunk, by_ring, plan, plan_windows
from kafka_pcap.console import Error, Unreadable, log
from kafka_pcap.convert import Job, convert
from kafka_pcap.merge import UNFINISHED, certain_topic_names, check_path, lacks_names, merge
from kafka_pcap.ports import format_ports, parse_ports
from kafka_pcap.problems import Problem
from kafka_pcap.rings import check_files, describe

FORMAT = 6  # Increment this to invalidate the chunks of earlier versions.
MARKER = ".kafka-pcap"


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
    add_options(parser, reads_pipes=False)
    parser.usage = "%(prog)s -o DIR [OPTION]... CAPTURE..."
    parser.set_defaults(is_temporary=False)


def add_options(parser: argparse.ArgumentParser, reads_pipes: bool = True) -> None:
    """Adds the arguments that ingest() needs. Record contents are omitted unless the caller sets `records`."""
    parser.set_defaults(records=False, is_temporary=True)
    parser.usage = "%(prog)s [OPTION]... CAPTURE..."
    add = parser.add_argument
    inputs = "a capture, possibly compressed, or a folder of them" + "; - is the standard input" * reads_pipes
    add("captures", nargs="+", type=Path, metavar="CAPTURE", help=inputs)
    add_tshark_options(parser, "TLS key log; each capture or ring is then processed whole")
    group = parser.add_argument_group("tuning for large captures")
    size = partial(group.add_argument, type=_size, metavar="SIZE")
    size("--chunk-size", default=f"{CHUNK_SIZE >> 20}M", help="chunk size, with 1K added per packet (%(default)s)")
    size("--overlap", default=f"{OVERLAP >> 20}M", help="how much is read before each chunk (%(default)s)")
    size("--window-size", help="how much is examined for findings at once, counted like chunks (all, if it fits)")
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
    """Returns the size of the windows that replace one pass, as a Span.cost in bytes."""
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


def _convert_missing(pool: Executor, title: str, job: Job, chunks: list[Chunk]) -> list[Problem]:
    """Returns the errors that are not stored with a chunk."""
    missing = [chunk for chunk in chunks if not job.folder(chunk).exists()]
    if len(missing) < len(chunks):
        log(f"reusing {len(chunks) - len(missing)} of {len(chunks)} parts from an earlier run")
    results = workers.run(pool, title, partial(convert, job), missing, [chunk.size for chunk in missing])
    failures = []
    for chunk, failure in zip(missing, results, strict=True):
        if failure and chunk.is_trial:
            log(f"note: {failure.message}")
        elif failure:
            failures.append(failure)
    return list(dict.fromkeys(failures))


def _single_passes(chunks: list[Chunk], args: argparse.Namespace) -> list[Chunk]:
    """Returns a whole window for each ring whose chunks are not examined, unless the user has set a size."""
    return [] if args.window_size else [replace(window, is_trial=True) for window in plan_windows(chunks)]


def _decode(
    job: Job, paths: list[Path], lanes: Iterable[list[Path]], args: argparse.Namespace, count: int
) -> tuple[Job, list[Chunk], list[Problem]]:
    """Returns the job with any remedies, all chunks, and the problems that are not stored with one.

    `count` is the number of workers. The single passes run beside the chunks, and start first because they are longest.
    """
    shortest = min(args.overlap, args.window_size or args.overlap)  # Windows consist of spans too.
    index = partial(captures.index, scratch=job.scratch, chunk_size=args.chunk_size, overlap=shortest)
    with _pool(args, count) as pool:
        indexed = workers.run(pool, "Indexing", index, paths, [p.stat().st_size if p.exists() else 0 for p in paths])
        chunks, notes = plan(
            indexed, args.chunk_size, args.overlap, find_keylog(args) is not None, args.window_size, lanes
        )
        for note in notes:
            log(note)

        def attempt(arguments: remedies.Arguments) -> tuple[tuple[Job, list[Problem]], list[Problem]]:
            tried = replace(job, arguments=arguments)
            passes = _single_passes(chunks, args)
            failures = _convert_missing(pool, "Decoding", tried, passes + chunks)
            if passes and any(each.kind == "out-of-memory" for each in failures):  # A pass may have taken the memory.
                failures = _convert_missing(pool, "Decoding", tried, chunks)
            remediable = chunks if args.is_temporary else []  # Otherwise, a later run must find the same chunks.
            return (tried, failures), [each for chunk in remediable for each in tried.problems(chunk)]

        (final, failures), applied = remedies.apply(attempt, job.arguments)
    return final, chunks, applied + check_files(indexed) + [each.problem for each in indexed if each.problem] + failures


def _describe_windows(ring: list[Chunk], size: int) -> Problem:
    shortest = min((end - start for start, end in filter(None, (window.period for window in ring))), default=0)
    option = f"{size >> 10}K" if size % (1 << 20) else f"{size >> 20}M"
    text = (
        f"findings and events come from {len(ring)} overlapping windows of {shortest:.1f} s or more, so what takes "
        "longer to show may be missed"
    )
    remedy = f"if memory allows, raise --window-size (now {option})"
    return Problem("warning", "windows", text, remedy, _name(ring), count=len(ring), unit="windows")


def _examine(job: Job, chunks: list[Chunk], args: argparse.Namespace, count: int) -> tuple[list[Chunk], list[Problem]]:
    """Returns the windows of the rings whose chunks are not examined, and the problems that are not stored with one.

    A single pass is replaced by shorter windows if it has failed, and repeated if the chunks have names that it lacked.
    """
    if not (rings := [ring for ring in by_ring(chunks) if not ring[0].is_examined]):
        return [], []
    chunk_cost = args.chunk_size + args.overlap
    size = args.window_size or workers.window_size(count, chunk_cost)
    names = certain_topic_names(job, chunks)
    windows: list[Chunk] = []
    for ring in rings:
        finished = list(filter(job.report, _single_passes(ring, args)))
        if finished and not lacks_names(job, finished[0], names):
            windows += finished
        else:
            planned = plan_windows(ring) if finished else plan_windows(ring, size)
            windows += [replace(window, topic_names=names) for window in planned]
    warnings = [_describe_windows(ring, size) for ring in by_ring(windows) if len(ring) > 1]
    if not (pending := [window for window in windows if not window.is_trial]):
        return windows, warnings
    largest = max(window.cost for window in pending)
    with _pool(args, workers.window_count(count, chunk_cost, largest)) as pool:
        return windows, warnings + _convert_missing(pool, "Examining", job, pending)


def _check_memory(found: list[Problem], args: argparse.Namespace) -> None:
    """Raises Error if a part is missing for lack of memory, unless another run of ingest can add it."""
    messages = [each.message for each in found if each.kind == "out-of-memory"]
    if messages and args.is_temporary:
        raise Error("\n".join(messages))


def _name(ring: list[Chunk]) -> str:
    return describe([ring[0].files[0], ring[-1].files[-1]])


def _stored_problems(job: Job, chunks: list[Chunk]) -> list[Problem]:
    """Returns the errors, one warning of each kind for each ring, and one note of each kind."""

    def stored(some: list[Chunk], severity: str) -> list[list[Problem]]:
        return [[each for each in job.problems(one) if each.severity == severity] for one in some if job.report(one)]

    found = [each for errors in stored(chunks, "error") for each in errors]
    for ring in by_ring(chunks):
        found += [replace(each, source=_name(ring)) for each in problems.summarize(stored(ring, "warning"))]
    # A topic or group was seen if any window has it.
    examined = [{each.kind for each in notes} for notes in stored([one for one in chunks if one.is_examined], "note")]
    seen = [kind for kind in problems.NOT_SEEN if not all(kind in kinds for kinds in examined)]
    return found + [each for each in problems.summarize(stored(chunks, "note")) if each.kind not in seen]


def _prune(job: Job, current: list[Path], paths: list[Path]) -> None:
    """Deletes the chunks of other inputs or options, which may hold records that are no longer wanted."""
    earlier = set()
    for folder in {path.parent for path in job.directory.glob("chunks/*/chunk.json")} - set(current):
        earlier.update(json.loads((folder / "chunk.json").read_bytes())["files"])
        folder.rename(job.scratch / folder.name)  # A half-deleted chunk must not look finished.
    if dropped := earlier - set(map(str, paths)):
        log(f"captures of an earlier run that are no longer in the tables: {len(dropped)}, such as {min(dropped)}")


def find_captures(inputs: list[Path], exclude: Iterable[Path] = ()) -> tuple[list[Path], list[Problem]]:
    """Like captures.discover(), but with warnings about what was skipped. Raises Error if there are no captures."""
    paths, skipped = captures.discover(inputs, exclude)
    warnings = []
    if skipped:
        text = f"skipped files that are not captures: {len(skipped)}, such as {skipped[0]}"
        warnings.append(Problem("warning", "skipped-files", text, count=len(skipped), unit="files"))
    if logs := [path for path in skipped if path.suffix == ".log" and path.stem.isdigit()]:
        text = f"log segments are read only if named individually, as in {logs[0].parent / '*.log'}"
        warnings.append(Problem("warning", "skipped-logs", text, count=len(logs), unit="files"))
    if not paths:
        raise Error("; ".join(["no captures were found", *(each.message for each in warnings)]))
    return paths, warnings


def ingest(
    inputs: list[Path],
    args: argparse.Namespace,
    output: Path,
    selections: dict[str, str] | None = None,
    exclude: Iterable[Path] = (),
    lanes: Iterable[list[Path]] = (),
) -> list[Problem]:
    """Replaces `output`/tables, given the options of add_options(). Logs its progress, but not the problems.

    `selections` are as in Job, and `lanes` as in plan(). The files in `exclude` are ignored in folders. With errors,
    the tables lack a part of the input. Raises Error or OSError if no tables could be written.
    """
    paths, skipping = find_captures(inputs, [output, *exclude])
    job, count = _job(args, output, selections or {}), _worker_count(args)
    with _claim(job):
        job, chunks, decoding = _decode(job, paths, lanes, args, count)
        _check_memory(decoding, args)
        if not any(map(job.report, chunks)):
            raise Unreadable("\n".join(each.message for each in decoding))
        windows, examining = _examine(job, chunks, args, count)
        _check_memory(examining, args)
        passes = _single_passes(chunks, args)  # Kept even if they were repeated, so that the next run reuses both.
        chunks += windows
        found = merge(job, chunks, problems.distinct(skipping + decoding + examining + _stored_problems(job, chunks)))
        _prune(job, list(map(job.folder, chunks + passes)), paths)
    return found


def run(args: argparse.Namespace) -> int:
    if any(map(pipes.is_pipe, args.captures)):
        raise Error("ingest cannot read a pipe; save the capture to a file")
    found = ingest(args.captures, args, args.output)
    problems.log_all(found)
    log(f"wrote the tables; start with: kafka-pcap findings {shlex.quote(str(args.output))}")
    return 1 if problems.has_error(found) else 0
