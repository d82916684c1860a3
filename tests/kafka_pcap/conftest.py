# SPDX-License-Identifier: GPL-2.0-or-later
"""Run this suite with build/venv/bin/python, which ./test.sh creates."""

import os
import shlex
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.common.tshark import REPO, Tshark, scratch_dir

# Every ingest asks tshark the same questions. Remembering the answers saves five starts each time.
WRAPPER = """#!/bin/sh
case $* in *,help | '-G folders')
    answer="$0 $(echo "$*" | cksum)"
    [ -e "$answer" ] || {{ {tshark} "$@" >"$0.$$" && mv "$0.$$" "$answer"; }} || exit
    exec cat "$answer"
esac
exec {tshark} "$@"
"""


@pytest.fixture(scope="package")
def installed(tshark: Tshark) -> Iterator[Path]:
    """Puts a `tshark` with the plugin under test on PATH, and makes `python -m kafka_pcap` work. Yields the former."""
    wrapper = scratch_dir() / "tshark"
    wrapper.write_text(WRAPPER.format(tshark=shlex.join(tshark.command([]))))
    wrapper.chmod(0o755)
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("TSHARK", shutil.which(os.environ.get("TSHARK", "tshark")))
        patch.setenv("PATH", str(wrapper.parent), prepend=os.pathsep)
        patch.setenv("PYTHONPATH", str(REPO / "tools" / "kafka-pcap"))
        yield wrapper
