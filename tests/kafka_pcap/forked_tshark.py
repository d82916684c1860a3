# SPDX-License-Identifier: GPL-2.0-or-later
"""Lets other programs use the fork server, which saves most of the time of a short run of tshark."""

import socketserver
import sys
import tempfile
import threading
from collections import deque
from contextlib import suppress
from pathlib import Path
from socket import SOCK_SEQPACKET, recv_fds

from tests.common.fork_server import MAX_ARGUMENT_BYTES, ForkServer
from tests.common.tshark import Tshark, fork_server_library, scratch_dir

# Takes the place of tshark: passes on its arguments, standard streams and working directory, and returns the status.
CLIENT = r"""
import _signal, _socket as s, posix, sys
_signal.signal(_signal.SIGINT, _signal.SIG_DFL)
server = s.socket(s.AF_UNIX, s.SOCK_SEQPACKET)
server.connect(sys.argv[1])
request = "".join(word + "\0" for word in ["tshark", *sys.argv[2:]]).encode(errors="surrogateescape")
descriptors = b"".join(number.to_bytes(4, sys.byteorder) for number in (0, 1, 2, posix.open(".", posix.O_PATH)))
server.sendmsg([request], [(s.SOL_SOCKET, s.SCM_RIGHTS, descriptors)])
status = int(server.recv(16))
posix.kill(posix.getpid(), -status) if status < 0 else sys.exit(status)
"""


def serve(tshark: Tshark) -> list[str]:
    """Returns a command that acts like `tshark`, except for -X and -C, until this process ends."""
    library = fork_server_library()
    if library is None:
        return tshark.command([])
    command, folder = tshark.command([], preload=(library,)), scratch_dir()
    idle: deque[ForkServer] = deque()

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            request, descriptors, _, _ = recv_fds(self.request, MAX_ARGUMENT_BYTES, 4)
            if not request:
                return
            try:
                server = idle.pop()
            except IndexError:
                server = ForkServer(command, Path(tempfile.mkdtemp(dir=folder)))
            status = server.execute(request, descriptors, client=self.request)
            idle.append(server)
            with suppress(BrokenPipeError):  # The client was killed.
                self.request.send(str(status).encode())

    class Listener(socketserver.ThreadingUnixStreamServer):
        socket_type, daemon_threads = SOCK_SEQPACKET, True

    path = folder / "socket"
    threading.Thread(target=Listener(str(path), Handler).serve_forever, daemon=True).start()
    return [sys.executable, "-I", "-S", "-c", CLIENT, str(path)]
