# SPDX-License-Identifier: GPL-2.0-or-later
"""Network namespaces for recording scripts. Requires root."""

import ctypes
import os
import signal
import subprocess
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

LIBC = ctypes.CDLL(None)
CLONE_NEWNET = 0x40000000


class Namespace:
    """A network namespace. Threads and processes that are started in `entered` stay in it."""

    def __init__(self, new: bool = True) -> None:
        self.fd = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        if new:
            with closing(Namespace(new=False)) as current, current.entered():
                assert LIBC.unshare(CLONE_NEWNET) == 0
                os.close(self.fd)
                self.fd = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        self.path = f"/proc/{os.getpid()}/fd/{self.fd}"

    def close(self) -> None:
        os.close(self.fd)

    @contextmanager
    def entered(self) -> Iterator[None]:
        with closing(Namespace(new=False)) as previous:
            assert LIBC.setns(self.fd, CLONE_NEWNET) == 0
            try:
                yield
            finally:
                assert LIBC.setns(previous.fd, CLONE_NEWNET) == 0

    def run(self, script: str) -> None:
        with self.entered():
            subprocess.run(["sh", "-ec", script], check=True, stdout=subprocess.DEVNULL)

    @contextmanager
    def background(self, command: str) -> Iterator[subprocess.Popen[str]]:
        with self.entered():
            process = subprocess.Popen(f"exec {command}", shell=True, stderr=subprocess.PIPE, text=True)
        try:
            yield process
        finally:
            process.send_signal(signal.SIGTERM)
            process.wait()

    @contextmanager
    def tcpdump(self, interface: str, expression: str, path: Path) -> Iterator[None]:
        with self.background(f"tcpdump --immediate-mode -B 65536 -i {interface} -w - '{expression}' >'{path}'") as dump:
            assert any("listening on" in line for line in dump.stderr), "tcpdump did not start"
            yield
        assert "\n0 packets dropped by kernel" in dump.stderr.read()
