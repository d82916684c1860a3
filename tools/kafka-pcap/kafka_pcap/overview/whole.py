# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs tshark on a whole capture."""

import json
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import IO

from tqdm import tqdm

from kafka_pcap import captures, memory, plugin, problems, remedies
from kafka_pcap.console import Error
from kafka_pcap.joined import Joined
from kafka_pcap.parquet import Row
from kafka_pcap.problems import Problem
from kafka_pcap.rings import describe

STATUS_UNREADABLE_FILE = 2  # The status of tshark depends on its version.


@dataclass(frozen=True)
class Run:
    status: int
    outputs: dict[str, bytes]  # By table.
    problems: list[Problem]

    def rows(self, table: str) -> list[Row]:
        """Parses a table that was written with format=json."""
        return list(map(json.loads, self.outputs[table].splitlines()))


def _file_content(capture: captures.Capture) -> Iterator[bytes]:
    """Yields the decompressed file without a truncated last packet. tshark may accept what scan() found corrupt."""
    left = capture.spans[0].size if capture.spans and (capture.is_truncated or not capture.error) else sys.maxsize
    with captures.open_capture(capture.path) as file:
        while left and (data := file.read1(min(left, captures.PIPE_SIZE))):
            left -= len(data)
            yield data


def _feed(source: Joined, pipe: IO[bytes]) -> str | None:
    """Returns why the rest of the input is unreadable, or None."""
    size = sum(span.size for capture in source.captures for span in capture.spans if span.header)
    with tqdm.wrapattr(pipe, "write", desc="Reading", total=size, delay=1, leave=False, disable=None) as counted:
        try:
            for data in source.read() if len(source.files) > 1 else _file_content(source.captures[0]):
                try:
                    counted.write(data)
                except OSError:
                    break  # tshark has ended, and its status says why.
        except captures.READ_ERRORS as error:
            return str(error)
    return None


def _file_problems(source: Joined, failure: str | None, of_tshark: list[Problem]) -> list[Problem]:
    """Returns what is wrong with the files. scan() describes it best, but tshark decides if one file is corrupt."""
    found = [Problem("error", "unreadable-file", failure, source=describe(source.files))] if failure else of_tshark
    scanned = [capture.problem for capture in source.captures if capture.problem]
    if len(source.files) == 1 and problems.has_error(scanned):
        return scanned if any(each.kind != "tshark" for each in found) else found
    return scanned + found


def _check_tables(status: int, lines: list[str]) -> None:
    """Raises Error if tshark may have stopped in the middle of a table, given its exit status and diagnostics."""
    if status < 0:
        raise Error(f"tshark ended with signal {-status}")
    if status in (*plugin.COMPLETE_STATUSES, plugin.STATUS_USAGE) or plugin.blames_input(lines):
        return
    # On a full disk, tshark's message is lost too.
    reason = " ".join(lines[-3:]) or f"check that {tempfile.gettempdir()} has free space"
    raise Error(f"tshark ended with status {status}; {reason}")


def run(source: Joined, tshark: str, arguments: remedies.Arguments, tables: dict[str, str]) -> Run:
    """Runs tshark once. Raises OutOfMemory, or Error if it or the plugin is missing or it has failed.

    `tables` has the options of each table, each after a comma.
    """
    is_joined = len(source.files) > 1
    by_path = any(span.is_read_by_path for span in source.captures[0].spans)
    command = [plugin.find_tshark(tshark), "-n", "-q", "-r", str(source.files[0].absolute()) if by_path else "-"]
    command += arguments + plugin.WITHOUT_FRAMES * is_joined
    with tempfile.TemporaryDirectory(prefix="kafka-pcap-") as folder:
        for name, options in (tables | {"warnings": ",format=json"}).items():
            command += ["-z", f"kafka,{name}{options},output={plugin.quote(Path(folder, name))}"]
        log = Path(folder, "tshark.log")
        with memory.watched_tshark(command, log) as process:
            assert process.stdin
            plugin.check_version(tshark)  # While the other tshark starts.
            failure = None if by_path else _feed(source, process.stdin)
        status = process.returncode
        lines = plugin.diagnostics(log.read_bytes())
        plugin.check_presence(tshark, lines)
        _check_tables(status, lines)
        outputs = {name: path.read_bytes() if (path := Path(folder, name)).exists() else b"" for name in tables}
        found = problems.read_table(Path(folder, "warnings"))
    if is_joined:
        found = [captures.locate_problem(each, source.locate) for each in found]
    found += _file_problems(source, failure, plugin.tshark_problems(lines, status, source.files))
    if status not in (plugin.STATUS_USAGE, plugin.STATUS_FINDING, plugin.STATUS_UNREADABLE):
        status = STATUS_UNREADABLE_FILE if problems.has_error(found) else 0
    return Run(status, outputs, found)


def read(source: Joined, tshark: str, arguments: remedies.Arguments, tables: dict[str, str]) -> Run:
    """Like run(), but applies the remedies that the warnings suggest, and adds a note on each."""

    def attempt(tried: remedies.Arguments) -> tuple[Run, list[Problem]]:
        ran = run(source, tshark, tried, tables)
        return ran, ran.problems

    ran, notes = remedies.apply(attempt, arguments)
    return replace(ran, problems=notes + ran.problems)
