# SPDX-License-Identifier: GPL-2.0-or-later
"""Writes files so that no partial output and no temporary copy of packets is left behind."""

import os
import signal
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import BinaryIO

from kafka_pcap.console import Error


def check_output(output: Path) -> Path:
    """Returns the real path. Raises Error if its folder is not writable."""
    path = Path(os.path.realpath(output))
    if not path.parent.is_dir() or not os.access(path.parent, os.W_OK):
        raise Error(f"cannot write to the folder {path.parent}")
    return path


@contextmanager
def interruptible() -> Iterator[None]:
    """Treats SIGTERM and SIGHUP like Ctrl-C, so that temporary files are removed."""
    numbers = [getattr(signal, name) for name in ("SIGTERM", "SIGHUP") if hasattr(signal, name)]
    numbers = [number for number in numbers if signal.getsignal(number) == signal.SIG_DFL]  # Respects nohup.
    try:
        for number in numbers:
            signal.signal(number, signal.default_int_handler)
        yield
    finally:
        for number in numbers:
            signal.signal(number, signal.SIG_DFL)


@contextmanager
def replacing(path: Path) -> Iterator[BinaryIO]:
    """Provides a file that takes the place of `path` at once, unless an exception is raised."""
    with tempfile.TemporaryDirectory(prefix=".kafka-pcap-", dir=path.parent) as folder:
        draft = Path(folder, "incomplete")
        with draft.open("wb", buffering=1 << 20) as file:
            yield file
            file.flush()
            os.fsync(file.fileno())
        draft.replace(path)
