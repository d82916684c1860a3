# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs kafka-pcap in this process."""

import contextlib
import io
import json
from dataclasses import dataclass
from pathlib import Path

from kafka_pcap.cli import main


@dataclass
class Outcome:
    status: int
    stdout: str
    stderr: str

    @property
    def rows(self) -> list[dict]:
        return [json.loads(line) for line in self.stdout.splitlines()]


def kafka_pcap(*arguments: str | Path) -> Outcome:
    stdout, stderr = io.TextIOWrapper(io.BytesIO(), newline=""), io.StringIO()
    with contextlib.redirect_stdout(stdout), contextlib.redirect_stderr(stderr):
        try:
            status = main(list(map(str, arguments)))
        except SystemExit as error:
            status = error.code
    stdout.flush()
    return Outcome(status, stdout.buffer.getvalue().decode(), stderr.getvalue())
