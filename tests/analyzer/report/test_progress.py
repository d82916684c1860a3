# SPDX-License-Identifier: GPL-2.0-or-later
"""While a table is being computed, progress is shown on stderr only if it is a terminal."""

import os
import pty
import subprocess
import time

from tests.common.manifest import capture
from tests.common.privileges import require
from tests.common.tshark import Tshark

TABLE = ["-r", "-", "-q", "-z", "kafka,errors"]


def test_progress_is_shown_on_a_terminal() -> None:
    data = capture("connect-4.4-two-workers").path.read_bytes()
    require("open a terminal")
    terminal, stderr = pty.openpty()
    with subprocess.Popen(
        Tshark().command(TABLE), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=stderr
    ) as tshark:
        os.close(stderr)
        assert tshark.stdin and tshark.stdout
        tshark.stdin.write(data[:-1000])
        tshark.stdin.flush()
        time.sleep(2 if "KAFKA_TIME_FACTOR" not in os.environ else 12)
        tshark.stdin.write(data[-1000:])
        tshark.stdin.close()
        rows = tshark.stdout.read().decode()
    shown = os.read(terminal, 1000).decode()
    os.close(terminal)
    assert "packets read" in shown
    assert shown.endswith(" " * len("1 packets read") + "\r"), "the progress line must be erased"
    assert rows == Tshark().read(capture("connect-4.4-two-workers").path, TABLE[2:]).text
