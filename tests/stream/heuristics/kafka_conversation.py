# SPDX-License-Identifier: GPL-2.0-or-later
"""A short Kafka conversation and the (API key, correlation ID) pairs expected from it."""

from tests.common.dissection import Dissection
from tests.common.messages import (
    api_versions_request,
    api_versions_response,
    heartbeat_request,
    heartbeat_response,
    metadata_request,
    metadata_response,
    produce_request,
    produce_response,
)
from tests.common.records import Batch
from tests.common.tls import Conversation

KAFKA: Conversation = [
    (True, api_versions_request(1)),
    (False, api_versions_response(1)),
    (True, metadata_request(2, ["orders"])),
    (False, metadata_response(2, ["orders"])),
    (True, produce_request(3, bytes(Batch()))),
    (False, produce_response(3)),
    (True, produce_request(4, bytes(Batch()))),
    (False, produce_response(4)),
    (True, heartbeat_request(5)),
    (False, heartbeat_response(5)),
]
KAFKA_HEADERS = [(18, 1), (18, 1), (3, 2), (3, 2), (0, 3), (0, 3), (0, 4), (0, 4), (12, 5), (12, 5)]


def headers(dissection: Dissection) -> list[tuple[int | None, int | None]]:
    return [(pdu.api_key, pdu.correlation_id) for pdu in dissection.pdus]
