# SPDX-License-Identifier: GPL-2.0-or-later
"""Condenses the plugin's warnings about chunks into warnings about the user's captures."""

import re
from collections import defaultdict

EMPTY = "no Kafka messages"  # Begins a warning that holds for a ring only if all of its chunks have it.
COUNTED = re.compile(r"(?:at least |the records of )?(\d+) ")
# The plugin excludes the overlap from these counts.
ADDITIVE = re.compile(r"(at least )?(\d+) (message|response|packet|byte)s? (?:was|were) ")
# Warnings that differ in this advice are not merged.
SPECIFIC_ADVICE = re.compile(r"-d udp\.port.*|keep the longer leg .*")
# What varies between warnings of one kind.
DETAILS = re.compile(r"\(first in frame .*\)| and others|\d+|\bwas\b|\bwere\b|e?s?\b")
TOPIC_NAMES = """--pref 'uat:kafka_topic_ids:"ID","NAME"'"""
# The plugin's remedies are written for tshark's command line.
REMEDIES = {
    r"-o tls\.keylog_file:FILE": "--keylog FILE",
    r"kafka\.tcp\.ports": "--ports",
    r"-d tcp\.port==(\d+),kafka": r"--ports \1",
    r",vxlan -d udp\.port==": ",",  # The preference takes a list of ports.
    r"-d udp\.port==([\d,]+),vxlan": r"--pref vxlan.udp.port:4789,\1",
    r" -o ": " --pref ",
    r"(?<=may be wrong; )use -2": f"give the names with {TOPIC_NAMES}",
    r"the preference kafka\.topic_ids": TOPIC_NAMES,
    r"; use -2\b.*": "",  # tshark cannot read a pipe twice.
    r"(?<=[ (])(?<!-w NEW )(?=-[Yz] )": "tshark ",
}


def reword(warning: str) -> str:
    """Replaces tshark's options with those of kafka-pcap."""
    for theirs, ours in REMEDIES.items():
        warning = re.sub(theirs, ours, warning)
    return warning


def summarize(chunks: list[list[str]]) -> list[str]:
    """Returns one warning of each kind, given the warnings of every chunk of a ring or file."""
    kinds = defaultdict(list)
    for position, warnings in enumerate(chunks):
        for warning in warnings:
            if position > 0 and "capture lacks the handshake" in warning:  # It may be in an earlier chunk.
                warning = "TLS was not decrypted; this needs --keylog FILE and each connection's handshake"
            kind = DETAILS.sub("", warning) + "".join(SPECIFIC_ADVICE.findall(warning))
            kinds[EMPTY if warning.startswith(EMPTY) else kind].append(warning)
    summary = []
    for warnings in kinds.values():
        text = warnings[0]
        if text.startswith(EMPTY):
            if len(warnings) < len(chunks):
                continue
            text = next((warning for warning in warnings if "outside TLS" in warning), text)
        elif len(warnings) > 1 and ADDITIVE.match(text):
            total = sum(int(match[2]) for match in map(ADDITIVE.match, warnings) if match)
            text = ADDITIVE.sub(rf"\g<1>{total} \3s were ", text, count=1)
            text = text.replace("; increase --overlap", " (one that spans chunks counts in each); increase --overlap")
        elif len(warnings) > 1 and COUNTED.match(text):
            # Chunks overlap and share connections, so the sum would be too high.
            text = max(filter(None, map(COUNTED.match, warnings)), key=lambda match: int(match[1])).string
            text = re.sub(r"(at least )?(?=\d)", "at least ", text, count=1)
        summary.append(reword(text))
    return summary
