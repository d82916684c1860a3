# SPDX-License-Identifier: GPL-2.0-or-later
"""Kills processes while tshark reads a chunk. The rows must not change, and no process may be left behind."""

import contextlib
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import duckdb
import psutil
import pytest
from distributed import LocalCluster

from kafka_pcap.cli import main
from tests.common.cases import case
from tests.common.tshark import scratch_dir


def wait_for(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.02)


def has_ended(process: psutil.Process) -> bool:
    try:
        return process.status() == psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return True


def arguments(out: Path, *more: str) -> list[str]:
    """Gives two chunks, each larger than a pipe's buffer."""
    return [
        "ingest",
        str(case("incidents/not-enough-replicas")),
        "-o",
        str(out),
        "--chunk-size=4M",
        "--overlap=1M",
        "--window-size=64M",
        *more,
    ]


def rows(out: Path) -> dict[str, list]:
    query = "SELECT t::VARCHAR FROM read_parquet(?) t ORDER BY 1"
    return {path.stem: duckdb.execute(query, [str(path)]).fetchall() for path in out.glob("tables/*.parquet")}


class Trap:
    """A tshark that suspends the worker which starts the second chunk, so that the chunk stays half read."""

    def __init__(self, tshark: Path) -> None:
        self.folder = scratch_dir()
        script = self.folder / "tshark"
        script.write_text(f"""#!/bin/sh
            cd '{self.folder}'
            case $* in *output=*)
                if ! mkdir first && mkdir second; then kill -STOP $PPID; echo $$ >new; mv new pid; fi 2>/dev/null
            esac
            exec '{tshark}' "$@"
        """)
        script.chmod(0o755)
        self.option = f"--tshark={script}"

    def catch(self) -> tuple[psutil.Process, psutil.Process]:
        """Waits for tshark, and returns it and its worker."""
        wait_for((self.folder / "pid").exists)
        tshark = psutil.Process(int((self.folder / "pid").read_text()))
        (self.folder / "pid").unlink()
        wait_for(lambda: Path("".join(tshark.cmdline()[:1])).name == "tshark")
        return tshark, tshark.parent()

    def repeat(self) -> None:
        """Suspends the worker of the next chunk too."""
        (self.folder / "second").rmdir()


@pytest.fixture(scope="module")
def expected(installed) -> dict[str, list]:
    out = scratch_dir()
    assert main(arguments(out)) == 0
    assert len(rows(out)["messages"]) > 100
    return rows(out)


@contextlib.contextmanager
def started(command: list[str]) -> Iterator[subprocess.Popen]:
    # A shell's background jobs ignore SIGINT, and so would their children.
    previous = signal.signal(signal.SIGINT, signal.default_int_handler)
    command = [sys.executable, "-m", "kafka_pcap", *command]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True, start_new_session=True) as process:
        try:
            yield process
        finally:
            signal.signal(signal.SIGINT, previous)
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)


def test_a_killed_run_resumes(unforked, expected, scratch, capsys) -> None:
    trap = Trap(unforked)
    command = arguments(scratch, trap.option, "--workers=1")
    for number, status in (signal.SIGKILL, -signal.SIGKILL), (signal.SIGINT, 130):
        with started(command) as process:
            tshark, worker = trap.catch()
            tshark.suspend()
            children = psutil.Process(process.pid).children(recursive=True)
            process.send_signal(number)
            worker.resume()
            wait_for(partial(has_ended, worker))
            tshark.resume()
            assert "Traceback" not in process.communicate(timeout=120)[1]
            assert process.returncode == status
            for child in children:
                wait_for(partial(has_ended, child))
        assert main(["sql", str(scratch), "FROM messages"]) != 0
        trap.repeat()

    with ThreadPoolExecutor() as threads:
        run = threads.submit(main, command)
        tshark, worker = trap.catch()
        tshark.kill()
        worker.resume()
        assert run.result() == 1
    assert "not read: tshark ended with status -9" in capsys.readouterr().err

    assert main(command) == 0
    assert "reusing 1 of 2 parts" in capsys.readouterr().err
    assert rows(scratch) == expected
    assert not (scratch / "scratch").exists()


def test_a_killed_dask_worker_is_replaced(unforked, expected, scratch) -> None:
    trap = Trap(unforked)
    with (
        LocalCluster(n_workers=2, threads_per_worker=1, processes=True, dashboard_address="127.0.0.1:0") as cluster,
        started(arguments(scratch, trap.option, "--scheduler", cluster.scheduler_address)) as process,
    ):
        tshark, worker = trap.catch()
        assert worker.pid in [nanny.pid for nanny in cluster.workers.values()]
        worker.kill()
        stderr = process.communicate(timeout=120)[1]
        assert process.returncode == 0, stderr
        wait_for(lambda: has_ended(tshark))
    assert rows(scratch) == expected
