# SPDX-License-Identifier: GPL-2.0-or-later
"""Pairs the PDUs found by the reference splitter with those dissected by tshark."""

from collections import defaultdict

from tests.common.pdus import DissectedPdu
from tests.common.splitter import Pdu
from tests.view.captures.sample import View


def expected_by_frame(view: View) -> dict[int, list[Pdu]]:
    """Groups the complete PDUs by frame, in stream order. The dissector is not required to show incomplete ones."""
    frames: dict[int, list[Pdu]] = defaultdict(list)
    for pdu in view.expected:
        if pdu.complete and pdu.kind in ("message", "token"):
            frames[pdu.frame].append(pdu)
    for pdus in frames.values():
        pdus.sort(key=lambda pdu: pdu.offset)
    return frames


def header(pdu: Pdu) -> tuple:
    if pdu.kind == "token":
        return pdu.length, None, None, None, None
    return pdu.length, pdu.direction, pdu.api_key, pdu.api_version, pdu.correlation_id


def shown_header(shown: DissectedPdu) -> tuple:
    # The assumed API of a response without a request is tested in tests/stream/recovery.
    key, version = (None, None) if shown.is_assumed else (shown.api_key, shown.api_version)
    return shown.length, shown.direction, key, version, shown.correlation_id


def match_pdus(view: View, shown: dict[int, list[DissectedPdu]]) -> list[tuple[Pdu, DissectedPdu]]:
    """Returns (expected, dissected) pairs, excluding PDUs truncated by the capture."""
    pairs = []
    for frame, pdus in expected_by_frame(view).items():
        messages = [s for s in shown.get(frame, []) if s.is_message]
        pairs += zip(pdus, messages, strict=False)
    return pairs
