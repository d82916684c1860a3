# SPDX-License-Identifier: GPL-2.0-or-later
"""Run this suite with build/venv/bin/python, which ./test.sh creates."""

import os
import shlex
import shutil
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

import pytest

from tests.common.tshark import REPO, Tshark, scratch_dir
from tests.kafka_pcap import forked_tshark

# Every ingest asks tshark the same questions. Remembering the answers saves five starts each time.
WRAPPER = """#!/bin/sh
case $* in *,columns | '-G folders' | '-G plugins')
    answer="$0 $(echo "$*" | cksum)"
    [ -e "$answer" ] || {{ {tshark} "$@" >"$0.$$" && mv "$0.$$" "$answer"; }} || exit
    exec cat "$answer"
esac
exec {tshark} "$@"
"""


def wrap(command: list[str]) -> Path:
    wrapper = scratch_dir() / "tshark"
    wrapper.write_text(WRAPPER.format(tshark=shlex.join(command)))
    wrapper.chmod(0o755)
    return wrapper


@pytest.fixture(scope="session")
def unforked(tshark: Tshark) -> Path:
    """A `tshark` with the plugin under test that, unlike `installed`, is tshark's own process and is not seeded."""
    return wrap(tshark.command([]))


@pytest.fixture(scope="package")
def installed(tshark: Tshark) -> Iterator[Path]:
    """Puts a `tshark` with the plugin under test on PATH, and makes `python -m kafka_pcap` work. Yields the former."""
    wrapper = wrap(forked_tshark.serve(tshark))
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("TSHARK", shutil.which(os.environ.get("TSHARK", "tshark")))
        patch.setenv("PATH", str(wrapper.parent), prepend=os.pathsep)
        patch.setenv("PYTHONPATH", str(REPO / "tools" / "kafka-pcap"))
        yield wrapper


@pytest.fixture(scope="module")
def worker_threads() -> Iterator[None]:
    """Replaces the worker processes with threads, because starting Python takes longer than most chunks."""
    with mock.patch("kafka_pcap.workers.local", ThreadPoolExecutor):
        yield
