# SPDX-License-Identifier: GPL-2.0-or-later
"""Topic auto-creation by a Metadata request is reported only if there is no other explanation for the new topic."""

from pathlib import Path

from tests.common.messages import (
    METADATA,
    array,
    int16,
    int32,
    metadata_request,
    metadata_response,
    request,
    response,
    string,
)
from tests.common.pcap_writer import Capture, Connection
from tests.common.tshark import Tshark

CREATE_TOPICS, DELETE_TOPICS = 19, 20
UNKNOWN_TOPIC, LEADER_NOT_AVAILABLE = 3, 5


def test_created_topics(tshark: Tshark, scratch: Path) -> None:
    pcap = Capture()
    client, other, later = (Connection(pcap, client_port=port).open() for port in (50001, 50002, 50003))
    expected: list[tuple[str, str, str]] = []
    correlation_ids = iter(range(1, 100))

    def query(topic: str, error: int, connection: Connection = client) -> tuple[int, int]:
        correlation_id = next(correlation_ids)
        [request_frame] = connection.request(
            metadata_request(correlation_id, [topic], "other" if connection is other else "client")
        )
        [response_frame] = connection.response(metadata_response(correlation_id, [topic], error))
        return request_frame, response_frame

    def query_without_creation(topic: str, error: int) -> None:
        correlation_id = next(correlation_ids)
        client.request(request(METADATA, 4, correlation_id, array([string(topic)]) + b"\0"))
        entry = int16(error) + string(topic) + b"\0" + array([])
        client.response(response(correlation_id, int32(0) + array([]) + string(None) + int32(7) + array([entry])))

    def administer(key: int, topic: str) -> None:
        correlation_id = next(correlation_ids)
        created = string(topic) + int32(1) + int16(1) + array([]) + array([])
        other.request(
            request(key, 0, correlation_id, array([created if key == CREATE_TOPICS else string(topic)]) + int32(1000))
        )
        other.response(response(correlation_id, array([string(topic) + int16(0)])))

    def expect(topic: str, request_frame: int, response_frame: int) -> None:
        expected.append((str(response_frame), topic, str(request_frame)))

    for topic, error in ("missing", UNKNOWN_TOPIC), ("leaderless", LEADER_NOT_AVAILABLE):
        first, _ = query(topic, error)
        query(topic, error, other)
        query(topic, error)
        expect(topic, first, query(topic, 0)[1])
        query(topic, 0)
        query(topic, 0, other)
    # Clients retry on a new connection, to a broker they have discovered in the meantime.
    first, _ = query("elsewhere", UNKNOWN_TOPIC)
    query("elsewhere", 0, other)
    expect("elsewhere", first, query("elsewhere", 0, later)[1])
    # A topic created with CreateTopics is not reported.
    query("administered", UNKNOWN_TOPIC)
    administer(CREATE_TOPICS, "administered")
    query("administered", 0)
    # After a deletion, the next Metadata request auto-creates the topic.
    administer(DELETE_TOPICS, "administered")
    first, _ = query("administered", UNKNOWN_TOPIC)
    expect("administered", first, query("administered", 0)[1])
    query_without_creation("unwanted", UNKNOWN_TOPIC)
    query_without_creation("unwanted", 0)
    # Auto-creation is immediate, so a topic that appears much later has another cause.
    query("late", UNKNOWN_TOPIC)
    pcap.time_ns += 6 * 10**9
    query("late", 0)

    path = pcap.write(scratch / "created.pcap")
    fields = ["frame.number", "kafka.created_topic", "kafka.created_topic_frame"]
    rows = tshark.fields(path, fields, ["-Y", "kafka.created_topic"])
    assert [tuple(value for name in fields for value in row[name]) for row in rows] == expected
    infos = {str(frame): info for frame, _, info in tshark.columns(path, ["-Y", "kafka"])}
    for response_frame, topic, request_frame in expected:
        assert f"Response, created {topic}, " in infos[response_frame]
        assert infos[response_frame].endswith(f", see frame {request_frame}")
    assert sum("created" in info for info in infos.values()) == len(expected)
