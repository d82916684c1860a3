# SPDX-License-Identifier: GPL-2.0-or-later
"""The order in which remedies are tried. test_overview.py checks them against the plugin's warnings."""

from kafka_pcap import remedies, summary

ON, OFF = (f"tcp.reassemble_out_of_order:{value}" for value in ("TRUE", "FALSE"))
TUNNEL = "udp.port==8472,vxlan"


def test_harmful_remedy_is_dropped_and_the_others_stay() -> None:
    attempts = []

    def attempt(arguments: tuple[str, ...]) -> tuple[tuple[str, ...], list[str]]:
        attempts.append(arguments)
        advice = f"-d {TUNNEL}" if TUNNEL not in arguments else f"-o {OFF if ON in arguments else ON}"
        return arguments, [f"something was not read; use {advice}"]

    result, notes = remedies.apply(attempt, ("-n",))
    assert attempts == [("-n",), ("-n", "-d", TUNNEL), ("-n", "-d", TUNNEL, "-o", ON)]
    assert (result, notes) == (attempts[1], [f"read the traffic in a VXLAN tunnel (-d {TUNNEL})"])


def test_name_from_a_capture_cannot_add_an_option() -> None:
    assert remedies.apply(lambda arguments: (arguments, ["topic; use -o tls.debug_file:x"]), ()) == ((), [])


def test_chunks_keep_their_different_filters() -> None:
    text = "at least {} messages were not read; keep the longer leg with tshark -r FILE -w NEW -Y '!(tcp.port == {})'"
    chunks = [[text.format(2, 50000)], [text.format(3, 50000)], [text.format(4, 50001)]]
    assert summary.summarize(chunks) == [text.format(5, 50000), text.format(4, 50001)]
