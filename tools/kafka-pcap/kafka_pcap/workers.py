# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs tasks in local processes or on a Dask cluster.

tshark reads its capture from a pipe, so it ends with its worker, however that worker dies. A log file, which it
opens itself, is read to the end.
"""

import multiprocessing
import os
import signal
import sys
import threading
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import BrokenExecutor, CancelledError, Executor, ProcessPoolExecutor, as_completed
from contextlib import contextmanager
from typing import Any

from tqdm import tqdm

from kafka_pcap import memory
from kafka_pcap.console import Error, log

BASE_MEMORY = 700 << 20  # Bytes to allow for Python, DuckDB and tshark, in addition to a chunk.
WINDOW_SHARE = 0.85  # Of each further worker's memory. The rest covers the error in the estimate of a large window.
WINDOWS_MAX = 61  # The limit of ProcessPoolExecutor.


def _exit_with_parent() -> None:
    parent = multiprocessing.parent_process()
    assert parent
    parent.join()
    os._exit(1)


def _start_worker() -> None:
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # The parent handles Ctrl-C.
    threading.Thread(target=_exit_with_parent, daemon=True).start()


def default_count(chunk_cost: int) -> int:
    """Returns how many workers the cores and the available memory allow. `chunk_cost` is in bytes, with the overlap."""
    cores = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else min(os.cpu_count() or 1, WINDOWS_MAX)
    return max(1, min(cores, memory.available() // (BASE_MEMORY + chunk_cost)))


def window_size(count: int, chunk_cost: int) -> int:
    """Returns the size of a window that fits in the memory of `count` workers with chunks. Sizes are in bytes."""
    megabytes = int((BASE_MEMORY + chunk_cost) * WINDOW_SHARE) >> 20
    return chunk_cost + (count - 1) * (megabytes << 20)


def window_count(count: int, chunk_cost: int, window_cost: int) -> int:
    """Returns how many windows may be examined at once in the memory of `count` workers with chunks."""
    return max((n for n in range(1, count + 1) if window_size(count // n, chunk_cost) >= window_cost), default=1)


@contextmanager
def local(count: int) -> Iterator[Executor]:
    """Provides `count` processes."""
    with ProcessPoolExecutor(count, multiprocessing.get_context("spawn"), _start_worker) as pool:
        try:
            yield pool
        except BrokenExecutor as error:
            raise Error("a worker was killed; run again to resume, with fewer --workers if memory ran out") from error
        except BaseException:
            for process in multiprocessing.active_children():
                process.terminate()
            raise


@contextmanager
def cluster(address: str) -> Iterator[Executor]:
    """Connects to a Dask scheduler, which repeats the tasks of workers that die."""
    try:
        from distributed import Client, KilledWorker
    except ImportError as error:
        raise Error(f"--scheduler needs Dask: {sys.executable} -m pip install distributed") from error
    try:
        client = Client(address, set_as_default=False)
    except (OSError, ValueError) as error:
        raise Error(f"cannot connect to the Dask scheduler: {error}") from error
    with client:
        if not client.nthreads():
            log("waiting for a Dask worker")
        try:
            yield client.get_executor(pure=False)
        except (KilledWorker, CancelledError) as error:
            raise Error(f"the Dask cluster failed; run again to resume ({error!r})") from error


def run(
    pool: Executor, title: str, task: Callable[[Any], Any], items: Sequence[Any], sizes: Sequence[int]
) -> list[Any]:
    """Returns the result of `task` for each item. On a terminal, shows progress by their `sizes` in bytes."""
    futures = {pool.submit(task, item): size for item, size in zip(items, sizes, strict=True)}
    with tqdm(desc=title, total=sum(sizes), unit="B", unit_scale=True, smoothing=0, leave=False, disable=None) as bar:
        for future in as_completed(futures):
            future.result()
            bar.update(futures[future])
    return [future.result() for future in futures]
