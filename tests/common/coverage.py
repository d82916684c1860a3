# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads the warnings about traffic that the tables could not see."""

import re
from collections.abc import Sequence
from pathlib import Path

from tests.common.tshark import Tshark

OUT_OF_ORDER = ("-o", "tcp.reassemble_out_of_order:TRUE")

_KINDS = {
    "lost": r"at least (\d+) messages? \w+ not read because TCP segments are missing",
    "reordered": r"at least (\d+) messages? \w+ not reassembled .*tcp.reassemble_out_of_order:TRUE",
    "limit": r"at least (\d+) messages? .* reassembly limit",
    "no reassembly": r"at least (\d+) messages? .* reassembly is off",
    "incomplete": r"(\d+) messages? \w+ incomplete when the connection ended",
    "unknown": r"(\d+) messages? .* API or version is unknown",
    "malformed": r"(\d+) malformed messages? ",
    "unidentified": r"(\d+) responses? \w+ not identified",
    "early": r"(\d+) responses? \w+ captured before the request",
    "unchecked": r"(\d+) Kafka messages? \w+ not checked for packet loss",
    "truncated": r"(\d+) packets? \w+ truncated",
    "stalled": r"(\d+) bytes? \w+ held back .*tcp.reassemble_out_of_order:FALSE",
    "skipped": r"(\d+) bytes? \w+ skipped",
    "one way": r"(\d+) connections? .* one direction only",
    "no keys": r"(\d+) TLS .* not decrypted(?: or carried no Kafka messages)?; if this is Kafka",
    "no handshake": r"(\d+) TLS .* lacks the handshake",
    "partly decrypted": r"(\d+) TLS .* only partly decrypted",
    "failed TLS": r"(\d+) TLS .* not established",
    "no Kafka": r"()no Kafka messages were found",
    "built-in": r"()no Kafka messages .*kafka.use_builtin:FALSE",
    "key log": r"()the TLS key log .* cannot be read",
}


def parse_omissions(text: str) -> dict[str, int]:
    """Maps the kind of each warning in the text to its count, or to 1 if it has none."""
    return {kind: int(match[1] or 1) for kind, pattern in _KINDS.items() if (match := re.search(pattern, text))}


def omissions(tshark: Tshark, path: Path, options: Sequence[str] = (), table: str = "latency") -> dict[str, int]:
    """Runs a table and returns its parsed warnings. Fails on any other output to stderr, except about -M."""
    stderr = tshark.read(path, ["-q", *options, "-z", f"kafka,{table}"], check_stderr=False).stderr
    lines = [
        line
        for line in stderr.splitlines()
        if not re.search(r"reset|\(in frames |later periods|note: (min to max|clients behind)", line)
    ]
    found = parse_omissions("\n".join(lines))
    assert len(found) == len(lines), stderr
    return found
