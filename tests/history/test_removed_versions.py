# SPDX-License-Identifier: GPL-2.0-or-later
"""API versions removed by a later Kafka release (KIP-896) are reported once per connection and version."""

from tests.common.dissection import Dissection
from tests.common.manifest import capture
from tests.common.tshark import Tshark


def test_old_client(tshark: Tshark) -> None:
    dissection = Dissection(tshark, capture("broker-3.9-downconvert-client-0.9").path, ())
    notes = [(e.frame, e.severity, e.message) for e in dissection.experts if e.name == "kafka.removed_version"]
    assert notes[:3] == [
        (11, "note", "Kafka 4.0 removed version 1 of Produce"),
        (38, "note", "Kafka 4.0 removed version 0 of JoinGroup"),
        (
            47,
            "note",
            "Kafka 4.0 removed version 1 of Fetch; brokers since 0.11 must down-convert every batch for this version",
        ),
    ]
    # The capture has three producer and consumer runs, each with many requests.
    assert len(notes) == 9


def test_current_client(tshark: Tshark) -> None:
    dissection = Dissection(tshark, capture("java-4.4-transactions").path, ())
    assert "kafka.removed_version" not in {e.name for e in dissection.experts}
