# SPDX-License-Identifier: GPL-2.0-or-later
"""Generates the captures and log segments that the documentation's examples refer to."""

from pathlib import Path

from tests.common.fetch import fetch_request, fetch_response
from tests.common.kafka_dump import SEGMENTS, dumps
from tests.common.messages import array, int8, int16, int32, int64, metadata_request, request, response, string
from tests.common.pcap_writer import RST, Capture, Connection
from tests.common.records import CONTROL, GZIP, TIME, TRANSACTIONAL, Batch, Record, encode_records, gzip_stream, marker

PASSWORD = b"swordfish"
ORDERS = [Record(0, b"user-17", b'{"amount":17.1}'), Record(1, b"user-4", b"an error")]
PAYMENTS = [Record(0, b"user-17", b"paid")]


def produce_request(correlation_id: int, topics: dict[str, bytes]) -> bytes:
    """Builds a Produce v3 request with one partition per topic."""
    encoded = [string(name) + array([int32(0) + int32(len(records)) + records]) for name, records in topics.items()]
    return request(0, 3, correlation_id, string(None) + int16(1) + int32(1500) + array(encoded), "shop")


def produce_response(correlation_id: int, topics: dict[str, tuple[int, int]]) -> bytes:
    """Builds a Produce v3 response. `topics` maps each name to its error code and base offset."""
    encoded = [
        string(name) + array([int32(0) + int16(error) + int64(offset) + int64(-1)])
        for name, (error, offset) in topics.items()
    ]
    return response(correlation_id, array(encoded) + int32(0))


def write(path: Path) -> Path:
    """Writes capture.pcapng, which has multiple topics per message and multiple messages per packet."""
    capture = Capture()
    shop = Connection(capture).open()
    shop.request(request(17, 1, 1, string("PLAIN"), "shop"))
    shop.response(response(1, int16(0) + array([string("PLAIN")])))
    token = b"\0alice\0" + PASSWORD
    shop.request(request(36, 0, 2, int32(len(token)) + token, "shop"))
    shop.response(response(2, int16(0) + string(None) + int32(0)))
    sent = {"orders": bytes(Batch(ORDERS, producer_id=4711)), "payments": bytes(Batch(PAYMENTS))}
    shop.request(produce_request(3, sent) + produce_request(4, {"payments": bytes(Batch(PAYMENTS))}))
    shop.response(
        produce_response(3, {"orders": (0, 5), "payments": (6, -1)}) + produce_response(4, {"payments": (0, 8)})
    )

    billing = Connection(capture, client_port=50001, client_address="10.0.0.3").open()
    heartbeat = request(12, 0, 1, string("billing") + int32(1) + string("member-1"), "app-1")
    billing.request(heartbeat + fetch_request(2, 0, -1, [("orders", [0]), ("payments", [0])]))
    orders = Batch(ORDERS, producer_id=4711, base_offset=5)
    fetched = [("orders", [(0, 7, bytes(orders))]), ("payments", [(0, 9, bytes(Batch(PAYMENTS, base_offset=8)))])]
    billing.response(response(1, int16(27)) + fetch_response(2, 0, fetched))
    billing.request(fetch_request(3, 0, -1, [("orders", [0])]))
    billing.flags("server", RST)
    return capture.write(path)


SEGMENT_NAME = "00000000000000000000"


def first_entries(data: bytes, count: int) -> bytes:
    """Returns the first `count` entries of a log segment."""
    end = 0
    for _ in range(count):
        end += 12 + int.from_bytes(data[end + 8 : end + 12])
    return data[:end]


def write_segments(directory: Path) -> Path:
    """Writes a log directory with a generated orders-3 and a real broker's __consumer_offsets-0."""
    sent = Batch(ORDERS, producer_id=4711, producer_epoch=0, base_sequence=0, attributes=TRANSACTIONAL)
    commit = Batch([marker(1)], producer_id=4711, producer_epoch=0, base_offset=2, attributes=CONTROL | TRANSACTIONAL)
    commit.base_timestamp = commit.max_timestamp = TIME + 40
    later = Batch(payload=gzip_stream(encode_records([ORDERS[0]])), count=1, base_offset=3, attributes=GZIP)
    later.base_timestamp = later.max_timestamp = TIME + 12_000
    orders = [bytes(batch) for batch in (sent, commit, later)]
    topics = {"orders-3": b"".join(orders)}
    for segment in dumps(SEGMENTS / "broker-2.3.tar.xz"):
        if "/__consumer_offsets-0/" in segment.name:
            topics["__consumer_offsets-0"] = first_entries(segment.data, 2)
    for topic, data in topics.items():
        (directory / topic).mkdir()
        (directory / topic / f"{SEGMENT_NAME}.log").write_bytes(data)
    position = len(orders[0]) + len(orders[1])
    (directory / "orders-3" / f"{SEGMENT_NAME}.index").write_bytes(int32(3) + int32(position))
    (directory / "orders-3" / f"{SEGMENT_NAME}.timeindex").write_bytes(int64(TIME + 12_000) + int32(3))
    return directory


def write_anomalies(path: Path) -> Path:
    """Writes a capture with rare conditions that the example filters need to match."""
    capture = Capture()
    ports = iter(range(50000, 50100))

    def connect() -> Connection:
        return Connection(capture, client_port=next(ports)).open()

    sender = connect()
    for number, sequence in enumerate((0, 50, 10)):  # a gap, then an out-of-order batch
        batch = Batch(ORDERS, producer_id=4711, producer_epoch=0, base_sequence=sequence)
        sender.request(produce_request(number, {"orders": bytes(batch)}))
        sender.response(produce_response(number, {"orders": (0, sequence)}))
    sender.request(produce_request(9, {"orders": bytes(Batch(ORDERS, crc=1))}))

    consumer = connect()
    consumer.request(fetch_request(1, 0, 0, [("orders", [0])]))
    consumer.response(fetch_response(1, 77, [("orders", [(0, 5000, bytes(Batch(ORDERS)))])]))
    consumer.request(fetch_request(2, 77, 1))  # incremental fetch
    consumer.response(fetch_response(2, 77))
    partition = int32(0) + int64(2) + int64(-1) + string(None)
    commit = string("billing") + int32(1) + string("member-1") + array([string("orders") + array([partition])])
    consumer.request(request(8, 1, 3, commit))  # v1 was removed in Kafka 4.0

    transactional_id, producer = string("tx-1"), int64(5) + int16(0)
    transaction = connect()
    transaction.request(request(24, 0, 1, transactional_id + producer + array([string("orders") + array([int32(0)])])))
    transaction.response(response(1, int32(0) + array([string("orders") + array([int32(0) + int16(0)])])))
    capture.time_ns += 2 * 10**9
    transaction.request(request(26, 0, 2, transactional_id + producer + int8(1)))
    transaction.response(response(2, int32(0) + int16(0)))

    connect().request(b"".join(metadata_request(number, ["orders"]) for number in range(12)))  # many in flight
    connect().request(request(3, 1, 1, int32(10**6)))  # invalid array length
    connect().request(request(12, 0, 1, string("billing") + int32(1)))  # the last field is missing
    return capture.write(path)
