# SPDX-License-Identifier: GPL-2.0-or-later
"""Client for the tshark fork server (see fork_server.c)."""

import contextlib
import os
import selectors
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
        descriptors = [
            os.open(os.devnull, os.O_RDONLY),
            *(os.open(path, os.O_WRONLY | os.O_TRUNC) for path in self.outputs),
            os.open(self.outputs[0].parent, os.O_RDONLY),
        ]
        request = b"".join(word.encode() + b"\0" for word in ["tshark", *args])
        status = self.execute(request, descriptors, timeout)
        if status is None:
            raise subprocess.TimeoutExpired(args, timeout)
        stdout, stderr = (path.read_bytes() for path in self.outputs)
        return subprocess.CompletedProcess(args, status, stdout, self.startup_stderr + stderr)

    def execute(
        self, request: bytes, descriptors: list[int], timeout: float | None = None, client: socket.socket | None = None
    ) -> int | None:
        """
        Sends a request as fork_server.c defines it, and closes the descriptors.

        Returns tshark's exit code, or None after killing it because the time ran out or `client` disconnected.
        """
        socket.send_fds(self.socket, [request], descriptors)
        for descriptor in descriptors:
            os.close(descriptor)
        pid = self._receive_int()
        assert pid is not None
        with selectors.DefaultSelector() as selector:
            for source in filter(None, (self.socket, client)):
                selector.register(source, selectors.EVENT_READ)
            has_ended = any(key.fileobj is self.socket for key, _ in selector.select(timeout))
        if not has_ended:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        status, cpu_us = self._receive_int(), self._receive_int()
        assert status is not None and cpu_us is not None
        self.seconds = cpu_us / 1e6
        return os.waitstatus_to_exitcode(status) if has_ended else None

    def _receive_int(self) -> int | None:
        reply = self.socket.recv(4)
        return struct.unpack("i", reply)[0] if reply else None
