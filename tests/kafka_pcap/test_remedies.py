# SPDX-License-Identifier: GPL-2.0-or-later
"""The order in which remedies are tried. test_overview.py checks them against the plugin's warnings."""

from kafka_pcap import remedies
from kafka_pcap.problems import Problem

ON, OFF = (f"tcp.reassemble_out_of_order:{value}" for value in ("TRUE", "FALSE"))
TUNNEL = "udp.port==8472,vxlan"


def test_harmful_remedy_is_dropped_and_the_others_stay() -> None:
    attempts = []

    def attempt(arguments: tuple[str, ...]) -> tuple[tuple[str, ...], list[Problem]]:
        attempts.append(arguments)
        if TUNNEL not in arguments:
            kind, option = "unread-tunnel", f"-d {TUNNEL}"
        else:
            kind, option = (
                ("stalled-reassembly", f"-o {OFF}") if ON in arguments else ("reordered-segments", f"-o {ON}")
            )
        return arguments, [Problem("warning", kind, "", option=option)]

    result, notes = remedies.apply(attempt, ("-n",))
    assert attempts == [("-n",), ("-n", "-d", TUNNEL), ("-n", "-d", TUNNEL, "-o", ON)]
    assert (result, [note.message for note in notes]) == (
        attempts[1],
        [f"read the traffic in a VXLAN tunnel (-d {TUNNEL})"],
    )


def test_only_safe_options_are_applied() -> None:
    warning = Problem("warning", "reordered-with-gaps", f"use -o {ON}", option=f"-o {ON}")
    assert remedies.apply(lambda arguments: (arguments, [warning]), ()) == ((), [])
