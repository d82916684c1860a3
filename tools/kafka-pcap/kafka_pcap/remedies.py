# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads a capture again with the options that the plugin's warnings recommend."""

import functools
from collections.abc import Callable, Iterable
from typing import NamedTuple, TypeVar

from kafka_pcap.problems import Problem

Result = TypeVar("Result")
Arguments = tuple[str, ...]

# A warning names only one TCP port, and a tunnel hides the other problems of the traffic in it.
MAX_ROUNDS = 8
# The kinds of warnings whose option is safe to apply, and what it does.
RULES = {
    "reordered-segments": "reassembled TLS segments that were out of order",
    "stalled-reassembly": "continued after missing TCP segments",
    "builtin-dissector": "used the plugin instead of the built-in dissector",
    "unread-tunnel": "read the traffic in a VXLAN tunnel",
    "other-dissector": "read Kafka traffic on another protocol's port",
}


class Remedy(NamedTuple):
    arguments: Arguments
    description: str


def _recommended(warnings: Iterable[Problem]) -> dict[str, Remedy]:
    """Returns the remedies by the preference or port that they set."""
    found = {}
    for warning in warnings:
        words = warning.option.split() if warning.option and warning.kind in RULES else []
        for flag, value in zip(words[::2], words[1::2], strict=True):
            found[value.partition(":")[0]] = Remedy((flag, value), RULES[warning.kind])
    return found


def apply(
    attempt: Callable[[Arguments], tuple[Result, list[Problem]]], arguments: Arguments
) -> tuple[Result, list[Problem]]:
    """Returns the final result, and a note for each remedy that it used.

    `attempt` reads the capture with the given arguments of tshark, and returns a result and the plugin's warnings. A
    preference in `arguments` is never changed, and a remedy is dropped if the plugin then recommends the opposite.
    """
    attempt = functools.cache(attempt)
    used: dict[str, Remedy] = {}
    settled = {argument.partition(":")[0] for argument in arguments}

    def run() -> tuple[Result, list[Problem]]:
        return attempt(arguments + tuple(word for remedy in used.values() for word in remedy.arguments))

    for _ in range(MAX_ROUNDS):
        recommended = _recommended(run()[1])
        used = {setting: remedy for setting, remedy in used.items() if recommended.get(setting, remedy) == remedy}
        used |= {setting: remedy for setting, remedy in recommended.items() if setting not in settled}
        settled |= used.keys()
    options = {" ".join(remedy.arguments): remedy.description for remedy in used.values()}
    return run()[0], [
        Problem("note", "remedy", f"{text} ({option})", option=option) for option, text in options.items()
    ]
