# SPDX-License-Identifier: GPL-2.0-or-later
"""Writes a capture in which the keys of each connection precede its encrypted packets, although they are known later.

Wireshark does not go back to decrypt a packet, even in a second pass. Both classes therefore have these methods, in
which `connection` is any hashable value or, for write(), None:

    reserve(connection)         The packets that follow may need keys.
    write(block, connection)    Adds a pcapng block.
    embed(connection, key_log)  Supplies the keys. Returns False if it is too late.
    release(connection)         Stops waiting for the keys.
    flush()                     Writes what is due.

They raise OSError if the output cannot be written.
"""

import os
import time
from collections import deque
from collections.abc import Hashable
from weakref import WeakKeyDictionary

from kafka_pcap.record.blocks import secrets_block

KEYS_SIZE = 800  # Bytes. The four lines of TLS 1.3 with SHA-384 take 760.
MAX_DELAY = 3  # Seconds for which one connection may hold up the others.
MAX_HELD = 256 << 20  # Bytes.


def _write_all(descriptor: int, data: bytes) -> None:
    while data:
        data = data[os.write(descriptor, data) :]


class FileOutput:
    """Writes packets at once, and keys into space that was reserved for them. The file is valid at all times."""

    def __init__(self, descriptor: int) -> None:
        self._descriptor = descriptor
        self._size = 0
        self._offsets: WeakKeyDictionary[Hashable, int] = WeakKeyDictionary()

    def reserve(self, connection: Hashable) -> None:
        offset = self._size
        self.write(secrets_block(b"", KEYS_SIZE), connection)
        self._offsets[connection] = offset

    def write(self, block: bytes, connection: Hashable | None) -> None:
        try:
            _write_all(self._descriptor, block)
        except OSError:
            os.ftruncate(self._descriptor, self._size)
            raise
        self._size += len(block)

    def embed(self, connection: Hashable, key_log: bytes) -> bool:
        block = secrets_block(key_log, KEYS_SIZE)
        return len(key_log) < KEYS_SIZE - 1 and os.pwrite(self._descriptor, block, self._offsets[connection]) > 0

    def release(self, connection: Hashable) -> None:
        """Keys are accepted at any time."""

    def flush(self) -> None:
        """Nothing is buffered."""


class PipeOutput:
    """Holds packets until their keys are known.

    The plugin relates events on different connections, so all packets stay in order, unless a connection waits for
    more than MAX_DELAY. Then its packets are deferred, and the others pass.
    """

    def __init__(self, descriptor: int) -> None:
        self._descriptor = descriptor
        self._queue: deque[tuple[float, bytes, Hashable | None]] = deque()  # With the time at which each is due.
        self._deferred: dict[Hashable, list[bytes]] = {}  # Has an element for each connection that waits for keys.
        self._held = 0

    def reserve(self, connection: Hashable) -> None:
        self._deferred[connection] = []

    def write(self, block: bytes, connection: Hashable | None) -> None:
        self._queue.append((time.monotonic() + MAX_DELAY, block, connection))
        self._held += len(block)

    def embed(self, connection: Hashable, key_log: bytes) -> bool:
        self.flush()  # The section header must come first.
        if connection not in self._deferred:
            return False
        _write_all(self._descriptor, secrets_block(key_log))
        self.release(connection)
        return True

    def release(self, connection: Hashable) -> None:
        for block in self._deferred.pop(connection, ()):
            self._send(block)

    def flush(self) -> None:
        while self._queue:
            due, block, connection = self._queue[0]
            if connection not in self._deferred:
                self._send(block)
            elif self._held > MAX_HELD:
                self.release(connection)
                continue
            elif time.monotonic() > due:
                self._deferred[connection].append(block)
            else:
                return
            self._queue.popleft()

    def _send(self, block: bytes) -> None:
        self._held -= len(block)
        _write_all(self._descriptor, block)


Output = FileOutput | PipeOutput
