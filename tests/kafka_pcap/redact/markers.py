# SPDX-License-Identifier: GPL-2.0-or-later
"""Creates unique markers, and searches for their fragments in every form of a capture's contents."""

import contextlib
import re
import string
import zlib
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain
from pathlib import Path
from random import Random

from tests.common.tshark import Tshark

FRAGMENT = 8
LETTERS = (string.ascii_letters + string.digits).encode()
# The fields by which two captures are seen to hold the same messages and records.
STRUCTURE = ("kafka.api_key", "kafka.record")


def fragments(data: bytes) -> Iterator[int]:
    """Returns every 8 consecutive bytes of `data` as an integer, in no particular order."""
    view, size = memoryview(data), len(data)
    return chain.from_iterable(view[i : size - (size - i) % FRAGMENT].cast("Q") for i in range(min(FRAGMENT, size)))


class Markers:
    """The byte strings that must not survive. `labels` maps each to its place, prefixed with the current `scope`."""

    def __init__(self, seed: str) -> None:
        self.random = Random(seed)
        self.scope = seed
        self.labels: dict[bytes, str] = {}
        self.fragments: dict[bytes, list[int]] = {}

    def add(self, label: str, marker: bytes) -> bytes:
        self.labels[marker] = f"{self.scope}: {label}"
        self.fragments[marker] = list(fragments(marker))
        return marker

    def text(self, label: str, size: int = 24, alphabet: bytes = LETTERS) -> bytes:
        return self.add(label, bytes(self.random.choices(alphabet, k=size)))

    def binary(self, label: str) -> bytes:
        return self.add(label, self.random.randbytes(24))

    def either(self, label: str) -> bytes:
        return self.random.choice((self.text, self.binary))(label)

    def add_secrets(self, key_log: Path) -> None:
        for name, _, secret in re.findall(r"(?m)^(\w+) (\w+) (\w+)$", key_log.read_text()):
            self.add(name, bytes.fromhex(secret))

    def exempt(self, names: Iterable[str]) -> None:
        """Drops the markers that share a fragment with a name, because names are documented to remain."""
        for marker in self.found(" ".join(names).encode()):
            del self.labels[marker], self.fragments[marker]

    def found(self, data: bytes) -> dict[bytes, str]:
        """Returns the entries of `labels` of which `data` contains a fragment."""
        wanted = set().union(*self.fragments.values())
        hits = wanted.intersection(fragments(data))
        return {marker: label for marker, label in self.labels.items() if not hits.isdisjoint(self.fragments[marker])}


def inflated(stream: bytes) -> Iterator[bytes]:
    """Decompresses as much as possible of all gzip data, even if it is truncated, corrupt or outside a message."""
    for match in re.finditer(b"\x1f\x8b\x08", stream):
        inflater, position = zlib.decompressobj(zlib.MAX_WBITS | 16), match.start()
        with contextlib.suppress(zlib.error):
            while position < len(stream) and not inflater.eof:
                yield inflater.decompress(stream[position : position + 32])
                position += 32


class Contents:
    """
    What a recipient can get out of a capture.

    data: the file, its hexadecimal strings decoded, the TCP streams, and all that tshark decrypts or decompresses.
    structure: for each frame, the number of occurrences of each field in STRUCTURE.
    """

    def __init__(self, tshark: Tshark, path: Path, options: Sequence[str] = ()) -> None:
        options = [*options, "-o", "kafka.show_passwords:TRUE", "-o", "kafka.decode_payloads:FALSE"]
        raw = path.read_bytes()
        parts = [raw, *(bytes.fromhex(digits.decode()) for digits in re.findall(rb"(?:[0-9a-fA-F]{2}){8,}", raw))]

        flow = ("tcp.stream", "tcp.srcport", "ip.src")
        rows = tshark.fields(path, [*flow, "tcp.seq", "tcp.payload", *STRUCTURE], options)
        self.structure = [[len(row[name]) for name in STRUCTURE] for row in rows]
        streams = defaultdict(list)
        for row in rows:
            for payload in row["tcp.payload"][-1:]:
                streams[str([row[name] for name in flow])].append((int(row["tcp.seq"][-1]), bytes.fromhex(payload)))
        for segments in streams.values():
            stream = b"".join(payload for _, payload in sorted(set(segments)))
            parts += [stream, *inflated(stream)]

        # Batches are decompressed only for a protocol tree, which -O builds without printing it.
        dump = tshark.read(path, [*options, "-Y", "kafka or tls", "-O", "none", "-x"]).text
        parts.append(bytes.fromhex("".join(re.findall(r"(?m)^[0-9a-f]{4,}  ((?:[0-9a-f]{2} )+)", dump))))
        self.data = b"".join(parts)
