# SPDX-License-Identifier: GPL-2.0-or-later
"""Client for the tshark fork server (see fork_server.c)."""

import os
import signal
import socket
import struct
import subprocess
from collections.abc import Sequence
from pathlib import Path

# Limits on a run's arguments. Children reuse the server's argv array, which is padded to MAX_ARGUMENTS.
MAX_ARGUMENTS = 1 << 14
MAX_ARGUMENT_BYTES = 1 << 16


class ForkServer:
    """
    A tshark process that forks once per run and exits when this object is destroyed.

    `command` must start tshark with the fork server preloaded, as a user with write access to `folder`. `seconds` is
    the CPU time of the most recent run.
    """

    seconds = 0.0

    def __init__(self, command: Sequence[str], folder: Path) -> None:
        self.outputs = [folder / name for name in ("stdout", "stderr")]
        for path in self.outputs:
            path.touch()
            path.chmod(0o666)
        self.socket, server_socket = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        with server_socket, self.outputs[1].open("wb") as errors:
            self.process = subprocess.Popen(
                [*command, *MAX_ARGUMENTS * ["x"]], stdin=server_socket, stdout=errors, stderr=errors, cwd=folder
            )
        self.is_ready = self._receive_int() == 0
        # Registration errors are printed only once, at startup.
        self.startup_stderr = self.outputs[1].read_bytes()

    def run(self, args: Sequence[str], timeout: float) -> subprocess.CompletedProcess[bytes]:
        """Runs tshark like subprocess.run() with captured output. `timeout` is in seconds."""
        words = [*map(str, self.outputs), "tshark", *args]
        self.socket.send(b"".join(word.encode() + b"\0" for word in words))
        pid = self._receive_int()
        assert pid is not None
        self.socket.settimeout(timeout)
        try:
            status = self._receive_int()
        except TimeoutError as error:
            os.kill(pid, signal.SIGKILL)
            self.socket.settimeout(None)
            self._receive_int()
            self._receive_int()
            raise subprocess.TimeoutExpired(args, timeout) from error
        finally:
            self.socket.settimeout(None)
        cpu_us = self._receive_int()
        assert status is not None and cpu_us is not None
        self.seconds = cpu_us / 1e6
        stdout, stderr = (path.read_bytes() for path in self.outputs)
        return subprocess.CompletedProcess(
            args, os.waitstatus_to_exitcode(status), stdout, self.startup_stderr + stderr
        )

    def _receive_int(self) -> int | None:
        reply = self.socket.recv(4)
        return struct.unpack("i", reply)[0] if reply else None
