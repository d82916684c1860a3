# SPDX-License-Identifier: GPL-2.0-or-later
"""Notices when tshark runs out of memory.

Its need depends on the packets, messages, connections and TLS records, so it is watched instead of estimated. tshark is
stopped shortly before the system would swap or kill a process. The reserve grows with tshark's size, so of several
runs, the largest is stopped first. Limits that are not visible here end tshark with SIGKILL or a failed allocation.
"""

import re
import subprocess
import sys
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path

import psutil

from kafka_pcap import plugin
from kafka_pcap.console import Error

# For cgroup v2 and v1: the folder, its file with the limit, and the entries of memory.stat that cannot be reclaimed.
CONTAINERS = (
    (Path("/sys/fs/cgroup"), "memory.max", ("anon", "shmem")),
    (Path("/sys/fs/cgroup/memory"), "memory.limit_in_bytes", ("total_rss", "total_shmem")),
)
INTERVAL = 0.1  # Seconds between checks.
MIN_RESERVE = 64 << 20  # Bytes that must stay available.
RESERVE_SHARE = 1 / 8  # Of tshark's size, in addition.
PIPE_CAPACITY = 512 << 10  # Bytes.
KILLED = (-9, 128 + 9)  # The statuses after SIGKILL, directly and through a shell script.
# The messages of GLib, tshark and the C library. After its own, tshark still prints the tables so far.
FAILED_ALLOCATION = re.compile(r"failed to allocate|Out Of Memory|Cannot allocate memory")


class OutOfMemory(Error):
    """tshark did not finish, so its output must not be used."""


def _used(folder: Path, entries: tuple[str, ...]) -> int:
    """Returns the bytes that a container uses, or 0 if that is unknown."""
    with suppress(OSError, ValueError):
        usage = dict(line.split() for line in (folder / "memory.stat").read_text("ascii").splitlines())
        return sum(int(usage.get(entry, 0)) for entry in entries)
    return 0


def available() -> int:
    """Returns the bytes that are available, or what is left in the container if that is less."""
    memory = psutil.virtual_memory().available
    for folder, limit_file, entries in CONTAINERS:
        with suppress(OSError, ValueError):  # Without a limit, the file is missing or contains "max".
            limit = int((folder / limit_file).read_bytes())
            memory = min(memory, limit - _used(folder, entries))
    return memory


def _watch(process: subprocess.Popen[bytes], ended: threading.Event) -> bool:
    """Returns whether it had to stop the process."""
    with suppress(psutil.Error):  # The process has ended, or cannot be inspected.
        watched = psutil.Process(process.pid)
        while not ended.is_set():
            reserve = MIN_RESERVE + RESERVE_SHARE * watched.memory_info().rss
            if available() < reserve:
                process.kill()
                return True
            ended.wait(INTERVAL)
    return False


def _enlarge_input(process: subprocess.Popen[bytes]) -> None:
    """Keeps tshark busy while its next input is read. Popen's own option fails if the user's quota is exhausted."""
    if sys.platform == "linux" and process.stdin:
        import fcntl

        with suppress(OSError):
            fcntl.fcntl(process.stdin, fcntl.F_SETPIPE_SZ, PIPE_CAPACITY)


@contextmanager
def watched_tshark(command: list[str], log: Path) -> Iterator[subprocess.Popen[bytes]]:
    """Runs tshark with a pipe as its input, and its messages in `log`.

    At the end of the block, closes the pipe and waits for tshark. Raises OutOfMemory or OSError.
    """
    with log.open("wb") as file:
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=file, stderr=file)
    _enlarge_input(process)
    ended = threading.Event()
    with ThreadPoolExecutor(1) as thread:
        try:
            was_stopped = thread.submit(_watch, process, ended)
            yield process
            process.communicate()
        finally:
            ended.set()
            process.kill()
            process.communicate()
    has_failed = process.returncode != 0  # With fail=, the plugin replaces the status of a failure too.
    was_denied = has_failed and any(map(FAILED_ALLOCATION.search, plugin.diagnostics(log.read_bytes())))
    if was_stopped.result() or was_denied:
        raise OutOfMemory("tshark ran out of memory")
    if process.returncode in KILLED:
        raise OutOfMemory(f"tshark ended with status {process.returncode}, as when memory runs out")
