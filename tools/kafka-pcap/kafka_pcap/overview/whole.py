# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs tshark on a whole capture."""

import argparse
import re
import subprocess
import tempfile
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import IO, TypeVar

from tqdm import tqdm

from kafka_pcap import captures, ingest, plugin, remedies
from kafka_pcap.console import Error
from kafka_pcap.merge import NOTE
from kafka_pcap.summary import reword

Result = TypeVar("Result")
Message = tuple[str, str]  # The severity and the text.

READ_SIZE = 1 << 16  # The capacity of a pipe.
STATUS_UNREADABLE_FILE = 2  # The status of tshark depends on its version.
SOURCE = re.compile(r"^kafka,\w+: ")


@dataclass(frozen=True)
class Input:
    path: Path
    size: int | None  # Of the decompressed content, in bytes. None if only tshark can read the file.


@dataclass(frozen=True)
class Run:
    status: int
    output: bytes
    warnings: list[str]  # Of the plugin, including its notes.
    errors: list[str]  # Of tshark.

    def messages(self) -> list[Message]:
        """Returns the warnings, notes and errors for the user."""
        texts = map(reword, self.warnings)
        own = [("note", text.removeprefix(NOTE)) if text.startswith(NOTE) else ("warning", text) for text in texts]
        return own + [("error" if self.status else "warning", text) for text in self.errors]


def open_if_small(path: Path, limit: int) -> Input | None:
    """Returns None for a folder, and if tshark would need over `limit` bytes of memory. Raises Error or OSError."""
    if path.is_dir():
        return None
    if path.exists() and not path.is_file():
        raise Error(f"{path}: not a regular file")
    path.open("rb").close()
    size, cost = captures.measure(path, limit)
    return Input(path, size) if cost <= limit else None


def _feed(capture: Input, pipe: IO[bytes]) -> str | None:
    """Returns why the rest of the file is unreadable, or None."""
    progress = tqdm.wrapattr(pipe, "write", desc="Reading", total=capture.size, delay=1, leave=False, disable=None)
    with captures.open_capture(capture.path) as file, progress as counted:
        while True:
            try:
                data = file.read1(READ_SIZE)
            except captures.READ_ERRORS as error:
                return f"{capture.path}: {error}"
            try:
                if not data or not counted.write(data):
                    return None
            except OSError:
                return None  # tshark has ended, and its status says why.


def run(capture: Input, tshark: str, arguments: remedies.Arguments) -> Run:
    """Runs tshark once. Raises Error if it or the plugin is missing, or if it was killed."""
    source = str(capture.path.absolute()) if capture.size is None else "-"
    command = [plugin.find_tshark(tshark), "-n", "-q", "-r", source, *arguments]
    with tempfile.TemporaryFile() as stdout, tempfile.TemporaryFile() as stderr:
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=stdout, stderr=stderr)
        assert process.stdin
        try:
            plugin.check_version(tshark)  # While the other tshark starts.
            failure = None if capture.size is None else _feed(capture, process.stdin)
            with suppress(OSError):
                process.stdin.close()
            status = process.wait()
        finally:
            process.kill()
        stdout.seek(0)
        stderr.seek(0)
        output, lines = stdout.read(), plugin.diagnostics(stderr.read())
    if any("Invalid -z argument" in line for line in lines):
        raise Error(plugin.MISSING.format(tshark=tshark))
    if status < 0:
        raise Error(f"tshark ended with signal {-status}, as when memory runs out")
    warnings = dict.fromkeys(SOURCE.sub("", line) for line in lines if SOURCE.match(line))
    errors = [line.removeprefix("tshark: ") for line in lines if not SOURCE.match(line)]
    errors = [failure] if failure else [line.replace("The standard input", str(capture.path)) for line in errors]
    if (status or failure) and status not in (1, plugin.STATUS_FINDING, plugin.STATUS_UNREADABLE):
        status = STATUS_UNREADABLE_FILE
    return Run(status, output, list(warnings), errors)


def read(
    args: argparse.Namespace, attempt: Callable[[remedies.Arguments], tuple[Result, Run]]
) -> tuple[Result, Run, list[Message]]:
    """Like remedies.apply(), with the user's options. Returns the last result and run, and notes on the remedies."""

    def with_warnings(arguments: remedies.Arguments) -> tuple[tuple[Result, Run], list[str]]:
        result, ran = attempt(arguments)
        return (result, ran), ran.warnings

    (result, ran), notes = remedies.apply(with_warnings, ingest.tshark_arguments(args))
    return result, ran, [("note", text) for text in notes]
