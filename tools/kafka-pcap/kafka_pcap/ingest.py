# SPDX-License-Identifier: GPL-2.0-or-later
"""The ingest command: plans the chunks, has workers convert those that are missing, and merges them."""

import argparse
import hashlib
import json
import os
import re
import shutil
import uuid
from collections.abc import Iterator
from concurrent.futures import Executor, ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import filelock

from kafka_pcap import captures, plugin, workers
from kafka_pcap.chunks import CHUNK_SIZE, OVERLAP, Chunk, plan
from kafka_pcap.console import Error, log
from kafka_pcap.convert import Job, convert
from kafka_pcap.merge import UNFINISHED, check_path, merge
from kafka_pcap.rings import describe
from kafka_pcap.summary import summarize

FORMAT = 1  # Increment this to invalidate the chunks of earlier versions.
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
    add("captures", nargs="+", type=Path, metavar="CAPTURE", help="a capture, possibly compressed, or a folder of them")
    add("-o", "--output", required=True, type=Path, metavar="DIR", help="folder for the tables")
    add("--records", action="store_true", help="also store the keys, values and headers of records")
    add("--ports", help="the brokers' TCP ports, such as 9092,19092-19094")
    add("--keylog", type=Path, metavar="FILE", help="TLS key log; each capture or ring is then processed whole")
    add("--pref", action="append", default=[], metavar="NAME:VALUE", help="a Wireshark preference, like tshark -o")
    add("--tshark", default="tshark", metavar="PATH", help="the tshark program")
    size = partial(add, type=_size, metavar="SIZE")
    size("--chunk-size", default=f"{CHUNK_SIZE >> 20}M", help="chunk size, with 1K added per packet (%(default)s)")
    size("--overlap", default=f"{OVERLAP >> 20}M", help="how much is read before each chunk (%(default)s)")
    where = parser.add_mutually_exclusive_group().add_argument
    where("--workers", type=_count, metavar="N", help="parallel runs of tshark (one per core, if each has 1.5 GB)")
    where("--scheduler", metavar="ADDRESS", help="run on a Dask cluster whose workers see the same paths")


def _keylog(args: argparse.Namespace) -> Path | None:
    path = args.keylog or dict(pref.partition(":")[::2] for pref in args.pref).get("tls.keylog_file", "").strip()
    return Path(os.path.realpath(path)) if path else None


def _job(args: argparse.Namespace) -> Job:
    """Checks the installation and the options."""
    preferences, digest = list(args.pref), hashlib.sha256()
    if args.ports:
        preferences.append(f"kafka.tcp.ports:{args.ports}")
    if keylog := _keylog(args):
        preferences.append(f"tls.keylog_file:{keylog}")
        digest.update(keylog.read_bytes())
    arguments = tuple(word for preference in preferences for word in ("-o", preference))
    names = [name for name in plugin.TABLES if name != "records" or args.records]
    with ThreadPoolExecutor() as threads:
        columns = threads.map(lambda name: plugin.columns(args.tshark, name, arguments), names)
        for path in filter(Path.is_file, plugin.installed_files(args.tshark)):
            digest.update(path.read_bytes())
        tables = dict(zip(names, columns, strict=True))
    digest.update(ascii((FORMAT, arguments, tables)).encode())
    directory = check_path(args.output)
    scratch = directory / "scratch" / uuid.uuid4().hex  # The Dask tasks of a killed run may still use the previous one.
    return Job(directory, scratch, args.tshark, arguments, tables, digest.hexdigest()[:12])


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


def _convert_all(
    pool: Executor, job: Job, paths: list[Path], args: argparse.Namespace
) -> tuple[list[Chunk], list[str], list[str]]:
    """Returns all chunks, and the warnings and errors that are not stored with a chunk."""
    index = partial(captures.index, scratch=job.scratch, chunk_size=args.chunk_size, overlap=args.overlap)
    indexed = workers.run(pool, "Indexing", index, paths, [p.stat().st_size if p.exists() else 0 for p in paths])
    chunks, notes, warnings = plan(indexed, args.chunk_size, args.overlap, _keylog(args) is not None)
    for note in notes:
        log(note)
    missing = [chunk for chunk in chunks if not job.folder(chunk).exists()]
    log(f"files: {len(paths)}, chunks: {len(chunks)}, already done: {len(chunks) - len(missing)}")
    failures = workers.run(pool, "Decoding", partial(convert, job), missing, [chunk.size for chunk in missing])
    errors = [f"{capture.path}: {capture.error}" for capture in indexed if capture.error]
    return chunks, warnings, errors + list(dict.fromkeys(filter(None, failures)))


def _problems(job: Job, chunks: list[Chunk]) -> tuple[list[str], list[str]]:
    """Returns the warnings and errors stored with the chunks, which are in the order of plan()."""
    warnings, errors, files, ring = [], [], [], []
    for chunk in chunks:
        files += chunk.files
        if job.folder(chunk).exists():
            report = json.loads((job.folder(chunk) / "chunk.json").read_bytes())
            ring.append(report["warnings"])
            errors += report["errors"]
        if chunk.is_last:
            warnings += [f"{describe(files)}: {warning}" for warning in summarize(ring)]
            files, ring = [], []
    return warnings, errors


def _prune(job: Job, current: list[Path], paths: list[Path]) -> None:
    """Deletes the chunks of other inputs or options, which may hold records that are no longer wanted."""
    earlier = set()
    for folder in {path.parent for path in job.directory.glob("chunks/*/chunk.json")} - set(current):
        earlier.update(json.loads((folder / "chunk.json").read_bytes())["files"])
        folder.rename(job.scratch / folder.name)  # A half-deleted chunk must not look finished.
    if dropped := earlier - set(map(str, paths)):
        log(f"captures of an earlier run that are no longer in the tables: {len(dropped)}, such as {min(dropped)}")


def run(args: argparse.Namespace) -> int:
    paths, skipped = captures.discover(args.captures, exclude=args.output)
    warnings = [f"skipped files that are not captures: {len(skipped)}, such as {skipped[0]}"] if skipped else []
    if logs := [path for path in skipped if path.suffix == ".log" and path.stem.isdigit()]:
        warnings.append(f"log segments are read only if named individually, as in {logs[0].parent / '*.log'}")
    if not paths:
        raise Error("; ".join(["no captures were found", *warnings]))
    job = _job(args)
    count = args.workers or workers.default_count(args.chunk_size + args.overlap)
    with _claim(job):
        with workers.cluster(args.scheduler) if args.scheduler else workers.local(count) as pool:
            chunks, file_warnings, errors = _convert_all(pool, job, paths, args)
        stored_warnings, stored_errors = _problems(job, chunks)
        warnings += file_warnings + stored_warnings
        errors += stored_errors
        try:
            folders = [folder for folder in map(job.folder, chunks) if folder.exists()]
            if not folders:
                raise Error("no packets were read, so no tables were written")
            warnings += merge(job.directory, folders, errors + warnings, job.scratch)
            _prune(job, folders, paths)
            log(f"wrote {', '.join(job.tables)} to {args.output}")
        finally:
            for line in [f"warning: {text}" for text in warnings] + [f"error: {text}" for text in errors]:
                log(line)
    return 1 if errors else 0
