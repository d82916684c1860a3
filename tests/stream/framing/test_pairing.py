# SPDX-License-Identifier: GPL-2.0-or-later
"""A response is paired with the oldest in-flight request that has the same correlation ID."""

import random
from collections import defaultdict, deque
from pathlib import Path

import pytest

from tests.common.dissection import dissect
from tests.common.messages import heartbeat_request, heartbeat_response
from tests.common.pcap_writer import Capture, Connection
from tests.common.splitter import RESPONSE
from tests.common.tshark import Tshark


@pytest.mark.parametrize("max_in_flight", [1, 5, 8, 9, 60])
@pytest.mark.parametrize("ids", [3, 1000], ids=["repeated ids", "many ids"])
def test_responses_in_any_order(tshark: Tshark, scratch: Path, ids: int, max_in_flight: int) -> None:
    """Up to `max_in_flight` requests are pending at a time, and some never get a response."""
    rng = random.Random(f"{ids} {max_in_flight}")
    capture = Capture()
    connection = Connection(capture).open()
    pending: defaultdict[int, deque[int]] = defaultdict(deque)
    expected = []
    for _ in range(300):
        in_flight = [correlation_id for correlation_id, frames in pending.items() if frames]
        count = sum(len(frames) for frames in pending.values())
        if count < max_in_flight and (not in_flight or rng.random() < 0.6):
            correlation_id = rng.randrange(ids)
            pending[correlation_id].append(connection.request(heartbeat_request(correlation_id))[-1])
        else:
            correlation_id = rng.choice(in_flight)
            connection.response(heartbeat_response(correlation_id))
            expected.append((correlation_id, pending[correlation_id].popleft()))
    dissection = dissect(tshark, capture, scratch)
    responses = [pdu for pdu in dissection.pdus if pdu.direction == RESPONSE]
    assert [(pdu.correlation_id, pdu.number("kafka.request_frame")) for pdu in responses] == expected
    assert len(expected) > 100
