# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads a capture again with the options that the plugin's warnings recommend."""

import functools
import re
from collections.abc import Callable, Iterable
from typing import NamedTuple, TypeVar

Result = TypeVar("Result")
Arguments = tuple[str, ...]

# Each round takes one port from a warning, and a tunnel hides the other problems of the traffic in it.
MAX_ROUNDS = 8
# The end of a warning, and what its option does. If the capture has gaps, the warning about reordering ends otherwise.
RULES = {
    r"; use (-o) (tcp\.reassemble_out_of_order):(TRUE)": "reassembled TCP segments that were out of order",
    r"; use (-o) (tcp\.reassemble_out_of_order):(FALSE)": "continued after missing TCP segments",
    r"; use (-o) (kafka\.use_builtin):(FALSE)": "used the plugin instead of the built-in dissector",
    r"; use (?:-d \S+ )*(-d) (udp\.port==\d+),(vxlan)": "read the traffic in a VXLAN tunnel",
    r"; use (-d) (tcp\.port==\d+),(kafka)": "read Kafka traffic on another protocol's port",
}


class Remedy(NamedTuple):
    arguments: Arguments
    description: str


def _recommended(warnings: Iterable[str]) -> dict[str, Remedy]:
    """Returns the remedies by the preference or port that they set."""
    return {
        match[2]: Remedy(tuple(match[0].split()[-2:]), description)
        for warning in warnings
        for pattern, description in RULES.items()
        if (match := re.search(pattern + "$", warning))
    }


def apply(attempt: Callable[[Arguments], tuple[Result, list[str]]], arguments: Arguments) -> tuple[Result, list[str]]:
    """Returns the final result, and a note for each remedy that it used.

    `attempt` reads the capture with the given arguments of tshark, and returns a result and the plugin's warnings. A
    preference in `arguments` is never changed, and a remedy is dropped if the plugin then recommends the opposite.
    """
    attempt = functools.cache(attempt)
    used: dict[str, Remedy] = {}
    settled = {argument.partition(":")[0] for argument in arguments}

    def run() -> tuple[Result, list[str]]:
        return attempt(arguments + tuple(word for remedy in used.values() for word in remedy.arguments))

    for _ in range(MAX_ROUNDS):
        recommended = _recommended(run()[1])
        used = {setting: remedy for setting, remedy in used.items() if recommended.get(setting, remedy) == remedy}
        used |= {setting: remedy for setting, remedy in recommended.items() if setting not in settled}
        settled |= used.keys()
    return run()[0], [f"{remedy.description} ({' '.join(remedy.arguments)})" for remedy in used.values()]
