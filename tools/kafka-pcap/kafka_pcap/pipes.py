# SPDX-License-Identifier: GPL-2.0-or-later
"""Copies the standard input and pipes to private temporary files, because a capture is read more than once."""

import os
import shutil
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from pathlib import Path
from urllib.parse import quote

from kafka_pcap import captures, files
from kafka_pcap.console import Unreadable

STANDARD_INPUT = Path("-")


def is_pipe(path: Path) -> bool:
    """Returns whether an input is neither a folder nor a file that another process could open. Raises OSError."""
    if path == STANDARD_INPUT:
        return True
    path.stat()
    return not path.is_dir() and not os.path.isfile(os.path.realpath(path))


def _copy(path: Path, folder: Path) -> Path:
    name = "standard input" if path == STANDARD_INPUT else str(path)
    with nullcontext(sys.stdin.buffer if sys.stdin else None) if path == STANDARD_INPUT else path.open("rb") as pipe:
        if not pipe or pipe.isatty():
            raise Unreadable(f"{name}: not a pipe; give a capture file, or pipe one into this command")
        start = pipe.read(captures.SAMPLE_SIZE)
        if not start:
            raise Unreadable(f"{name}: empty; check the command that writes the capture")
        # Checked first, because other input may never end.
        if not start.startswith((*captures.PCAP, captures.PCAPNG, *captures.CODECS)):
            hint = captures.explain_damage(start) or "write pcap or pcapng to the pipe, as with tcpdump -w -"
            raise Unreadable(f"{name}: not a capture file; {hint}")
        copy = folder / quote(name, safe="")[-200:]
        with copy.open("xb") as file:
            file.write(start)
            shutil.copyfileobj(pipe, file)
    return copy


@contextmanager
def as_files(inputs: list[Path]) -> Iterator[list[Path]]:
    """Provides the inputs with each pipe replaced by a copy. Raises Error or OSError.

    The copies are deleted afterwards, also after a signal. captures.label() returns the name of a copy's pipe.
    """
    with files.interruptible(), tempfile.TemporaryDirectory(prefix=captures.PIPE_FOLDER) as folder:
        copies = {path: _copy(path, Path(folder)) for path in dict.fromkeys(inputs) if is_pipe(path)}
        yield [copies.get(path, path) for path in inputs]
