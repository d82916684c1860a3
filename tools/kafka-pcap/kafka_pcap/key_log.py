# SPDX-License-Identifier: GPL-2.0-or-later
"""Parses TLS key logs (RFC 9850), and follows them while they are written."""

import os
import re
import time
from collections import OrderedDict, deque
from contextlib import suppress
from pathlib import Path

# Only the secrets that decryption needs. Exporter secrets can protect other things, so they are never read.
BY_RANDOM = re.compile(
    rb"(CLIENT_RANDOM|(?:CLIENT|SERVER)_(?:HANDSHAKE_TRAFFIC_SECRET|TRAFFIC_SECRET_0)) "
    rb"([0-9a-fA-F]{64}) ((?:[0-9a-fA-F]{32}){2,3})\r?\n"
)
# The Java agent identifies a TLS 1.2 session by its ID.
BY_SESSION = re.compile(rb"(RSA) Session-ID:((?:[0-9a-fA-F]{2}){1,32}) Master-Key:([0-9a-fA-F]{96})\r?\n")
MASTER_SECRET = b"CLIENT_RANDOM"
MAX_SESSIONS = 100_000
MAX_RECENT_SESSIONS = 32
MAX_LINE = 1000

Keys = dict[bytes, bytes]  # The hexadecimal secrets of one connection, by their labels.


def format_keys(client_random: bytes, keys: Keys) -> bytes:
    """Returns the lines of a key log."""
    return b"".join(b"%s %s %s\n" % (label, client_random.hex().encode(), secret) for label, secret in keys.items())


class KeyLogs:
    """The latest sessions in several files, which may appear later or be replaced."""

    def __init__(self, paths: list[Path]) -> None:
        self.recent_sessions: deque[Keys] = deque(maxlen=MAX_RECENT_SESSIONS)  # Those logged by ID, newest first.
        # The inode, and the offset after the last complete line.
        self._positions: dict[Path, tuple[int | None, int]] = dict.fromkeys(paths, (None, 0))
        self._sessions: OrderedDict[bytes, Keys] = OrderedDict()

    def update(self) -> list[Keys]:
        """Reads what has been appended. Returns what that added to `recent_sessions`."""
        earlier = list(self.recent_sessions)
        for path, (inode, offset) in self._positions.items():
            with suppress(OSError), open(os.open(path, os.O_RDONLY | os.O_NONBLOCK), "rb") as file:
                status = os.fstat(file.fileno())
                offset = file.seek(offset if status.st_ino == inode and offset <= status.st_size else 0)
                while offset < status.st_size:
                    line = file.readline(MAX_LINE)
                    if len(line) < MAX_LINE and not line.endswith(b"\n"):
                        if time.time() > status.st_mtime + 1:  # It is not being written, so the line may be complete.
                            self._add(line + b"\n")
                        break
                    offset += len(line)
                    self._add(line)
                self._positions[path] = status.st_ino, offset
        return [keys for keys in self.recent_sessions if keys not in earlier]

    def _add(self, line: bytes) -> None:
        if match := BY_RANDOM.search(line) or BY_SESSION.search(line):
            label, identifier, secret = match.groups()
            keys = self._sessions.setdefault(bytes.fromhex(identifier.decode()), {})
            keys[MASTER_SECRET if label == b"RSA" else label] = secret
            if label == b"RSA" and keys not in self.recent_sessions:
                self.recent_sessions.appendleft(keys)
            if len(self._sessions) > MAX_SESSIONS:
                self._sessions.popitem(last=False)

    def find(self, client_random: bytes, session_id: bytes) -> Keys:
        """Returns a copy of what is known about a connection, which may be nothing."""
        return dict(self._sessions.get(client_random) or self._sessions.get(session_id) or {})
