# SPDX-License-Identifier: GPL-2.0-or-later
"""Real protocol violations in the sample captures: warnings and errors that do not come from an error code.

Each entry lists the capture, the frames, the allowed expert infos and the reason. An unused entry fails the test.
"""

from dataclasses import dataclass

from tests.common import expert_names as names


@dataclass(frozen=True)
class Anomaly:
    capture: str
    frames: frozenset[int]
    experts: frozenset[str]
    reason: str


def _anomaly(capture: str, frames: set[int], experts: set[str], reason: str) -> Anomaly:
    return Anomaly(capture, frozenset(frames), frozenset(experts), reason)


ANOMALIES: list[Anomaly] = [
    _anomaly(
        "java-4.4-fenced-producer",
        {69},
        {names.PRODUCER_FENCED},
        "the producer still uses epoch 0 after being fenced by epoch 2, and the broker rejects it",
    ),
    _anomaly("raw-4.4-apiversions-v99", {32}, {names.UNKNOWN_API_KEY}, "a request with API key 999"),
    _anomaly("raw-4.4-apiversions-v99", {51}, {names.BAD_LENGTH}, "a frame of 2147483647 bytes"),
    _anomaly("raw-4.4-apiversions-v99", {58}, {names.BAD_LENGTH}, "a frame of -5 bytes"),
    _anomaly(
        "sweep-0.10.2-broker",
        {573},
        {names.UNEXPECTED_NULL},
        "broker 0.10.2 does not support ControlledShutdown v3 and responds with the v1 layout",
    ),
    _anomaly("sweep-0.10.2-broker", {47, 55, 64, 72, 80, 89, 97, 105, 113}, {names.INVALID_BATCH}, "null records"),
    _anomaly("sweep-4.4-broker", {4, *range(13, 86, 8)}, {names.INVALID_BATCH}, "null records"),
]
