# SPDX-License-Identifier: GPL-2.0-or-later
"""Measures how CPU time scales on synthetic captures of size N, 2N and 4N.

Prints a Markdown table. See README.md for the method.
"""

from __future__ import annotations

import argparse
import gzip
import itertools
import random
import subprocess
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

from tests.common.fetch import fetch_request, fetch_response
from tests.common.fork_server import ForkServer
from tests.common.messages import (
    METADATA,
    array,
    compact,
    compact_array,
    heartbeat_request,
    heartbeat_response,
    int8,
    int16,
    int32,
    int64,
    produce_request,
    produce_response,
    request,
    response,
    string,
)
from tests.common.pcap_writer import CLIENT, SERVER, Capture, split_payload
from tests.common.pcap_writer import Connection as BaseConnection
from tests.common.records import BOMBS, GZIP, ZSTD, Batch, LegacyRecord, Record, compressed_batch
from tests.common.routed import NAMES
from tests.common.traffic import Client, Traffic
from tests.common.translation import add_broker_leg
from tests.common.tshark import Tshark, fork_server_library, scratch_dir

INIT_PRODUCER_ID, ADD_PARTITIONS_TO_TXN, END_TXN = 22, 24, 26
MTU = 1448
LARGE_SEGMENT = 60000  # bytes per segment, as captured with segmentation offload


class Connection(BaseConnection):
    """A connection that sends ACKs, because the TCP dissector rescans all unacknowledged segments per packet."""

    def send(self, side: str, payload: bytes, sizes: Iterable[int] | int = LARGE_SEGMENT) -> list[int]:
        other = SERVER if side == CLIENT else CLIENT
        frames = []
        for part in split_payload(payload, sizes):
            frames.append(self.segment(side, self.sent[side], part))
            if len(frames) % 4 == 1:
                self.segment(other, self.sent[other], b"")
        return frames

    def request(self, payload: bytes, sizes: Iterable[int] | int = LARGE_SEGMENT) -> list[int]:
        return self.send(CLIENT, payload, sizes)

    def response(self, payload: bytes, sizes: Iterable[int] | int = LARGE_SEGMENT) -> list[int]:
        return self.send(SERVER, payload, sizes)


def connections(count: int) -> Capture:
    capture = Capture()
    for i in range(count):
        address = f"10.1.{i >> 14}.1"
        connection = Connection(capture, client_port=1024 + (i & 0x3FFF), client_address=address).open()
        exchange(connection, 0)
        exchange(connection, 1)
        connection.close()
    return capture


def encrypted_connections(count: int) -> Capture:
    capture = Capture()
    for i in range(count):
        connection = Connection(capture, client_address=f"10.{1 + (i >> 16)}.{i >> 8 & 255}.{i & 255}").open()
        for send in (connection.request, connection.response) * 3:
            send(b"\x17\x03\x03\x00\x64" + bytes(100))
        connection.close()
    return capture


def named_brokers(count: int) -> Capture:
    """Each connection identifies a broker at a new address, by writing to a partition that it leads."""
    traffic = Traffic()
    for i in range(count):
        tcp = Connection(traffic, server_address=f"10.2.{i >> 8}.{i & 255}")
        traffic.connection = lambda *_, tcp=tcp: tcp
        client = Client(traffic)
        client.metadata(NAMES, [[node] for node in NAMES])
        client.produce(traffic.batch(), i // 3, i % 3, delay=1)
        tcp.close()
    return traffic


def translated_connections(count: int) -> Capture:
    """All connections are open at once, and each packet is captured before and after address translation."""
    capture, numbers = Capture(), random.Random(1)
    opened = [
        Connection(
            capture,
            10000 + (i & 0x3FFF),
            9092,
            f"10.1.{i >> 14}.1",
            first_seq={CLIENT: numbers.getrandbits(32), SERVER: numbers.getrandbits(32)},
        ).open()
        for i in range(count)
    ]
    for connection in opened:
        exchange(connection, 0)
    return add_broker_leg(capture.frames)


def exchange(connection: Connection, number: int) -> None:
    connection.request(heartbeat_request(number))
    connection.response(heartbeat_response(number))


def exchanges(count: int) -> Capture:
    capture = Capture()
    connection = Connection(capture).open()
    for number in range(count):
        exchange(connection, number)
    return capture


def requests_only(count: int, opened: bool = True) -> Capture:
    capture = Capture()
    connection = Connection(capture)
    if opened:
        connection.open()
    for number in range(count):
        connection.request(heartbeat_request(number))
    return capture


def responses_only(count: int) -> Capture:
    capture = Capture()
    connection = Connection(capture)
    for number in range(count):
        connection.response(fetch_response(number, 0, [("orders", [(1, number, None)])]))
    return capture


def shuffled_responses(numbers: list[int]) -> Capture:
    """Sends requests with the given correlation IDs, then all responses in random order."""
    capture = Capture()
    connection = Connection(capture).open()
    for number in numbers:
        connection.request(heartbeat_request(number))
    random.Random(1).shuffle(numbers)
    for number in numbers:
        connection.response(heartbeat_response(number))
    return capture


def split_acks0_requests(count: int) -> Capture:
    """Sends `count` unanswered requests, then `count` acks=0 Produce requests, all with one correlation ID.

    Each Produce request is split so that acks is in its second segment.
    """
    capture = Capture()
    connection = Connection(capture).open()
    for _ in range(count):
        connection.request(heartbeat_request(7))
    message = produce_request(7, bytes(Batch()), acks=0)
    for _ in range(count):
        connection.request(message, [16, MTU])
    return capture


def topics(count: int) -> Capture:
    """Sends four Metadata responses that list the same `count` topics with their IDs."""
    capture = Capture()
    connection = Connection(capture).open()
    rows = random.Random(1)
    ids = [rows.randbytes(16) for _ in range(count)]
    partition = int16(0) + int32(0) + int32(1) + int32(1) + compact_array([int32(1)]) * 2 + b"\1\0"
    entries = [
        int16(0) + compact(f"topic-{i}") + ids[i] + b"\0" + compact_array([partition]) + int32(-(1 << 31)) + b"\0"
        for i in range(count)
    ]
    for number in range(4):
        connection.request(request(METADATA, 12, number, b"\0" + b"\0" * 3, tags=b"\0"))
        body = int32(0) + b"\1" + b"\0" + int32(1) + compact_array(entries) + b"\0"
        connection.response(response(number, body, tags=b"\0"))
    return capture


def session(partitions: int, fetches: int) -> Capture:
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(fetch_request(0, 0, 0, [("orders", range(partitions))]))
    connection.response(fetch_response(0, 9))
    for number in range(1, fetches + 1):
        connection.request(fetch_request(number, 9, number))
        connection.response(fetch_response(number, 9))
    return capture


def sessions(count: int) -> Capture:
    """Opens a new fetch session with every request."""
    capture = Capture()
    connection = Connection(capture).open()
    for number in range(count):
        connection.request(fetch_request(number, 0, 0, [("orders", range(200))]))
        connection.response(fetch_response(number, 9 + number))
    return capture


def changing_session(count: int) -> Capture:
    """Replaces one partition of a fetch session with every request."""
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(fetch_request(0, 0, 0, [("orders", range(1000))]))
    connection.response(fetch_response(0, 9))
    for number in range(1, count + 1):
        listed = [("orders", [999 + number])], [("orders", [number - 1])]
        connection.request(fetch_request(number, 9, number, *listed))
        connection.response(fetch_response(number, 9))
    return capture


def producer_batch(producer_id: int, sequence: int, attributes: int = 0) -> bytes:
    return bytes(Batch(producer_id=producer_id, producer_epoch=0, base_sequence=sequence, attributes=attributes, crc=0))


def producers(count: int) -> Capture:
    capture = Capture()
    connection = Connection(capture).open()
    for i in range(count):
        connection.request(request(INIT_PRODUCER_ID, 0, 2 * i, string(None) + int32(0)))
        connection.response(response(2 * i, int32(0) + int16(0) + int64(1000 + i) + int16(0)))
        connection.request(produce_request(2 * i + 1, producer_batch(1000 + i, 0)))
        connection.response(produce_response(2 * i + 1))
    return capture


def transactions(count: int) -> Capture:
    """Runs `count` transactions of three requests each from one producer."""
    capture = Capture()
    connection = Connection(capture).open()
    identity = string("tx-1") + int64(4711) + int16(0)
    connection.request(request(INIT_PRODUCER_ID, 0, 0, string("tx-1") + int32(60000)))
    connection.response(response(0, int32(0) + int16(0) + int64(4711) + int16(0)))
    for i in range(count):
        connection.request(
            request(ADD_PARTITIONS_TO_TXN, 0, 3 * i + 1, identity + array([string("topic") + array([int32(0)])]))
        )
        added = array([string("topic") + array([int32(0) + int16(0)])])
        connection.response(response(3 * i + 1, int32(0) + added))
        connection.request(produce_request(3 * i + 2, producer_batch(4711, i, 0x10), acks=-1))
        connection.response(produce_response(3 * i + 2))
        connection.request(request(END_TXN, 0, 3 * i + 3, identity + int8(1)))
        connection.response(response(3 * i + 3, int32(0) + int16(0)))
    return capture


def records(count: int) -> Capture:
    """Sends Fetch responses that each contain a batch of 100 records."""
    capture = Capture()
    connection = Connection(capture).open()
    batch = bytes(Batch([Record(i, b"key-%d" % i, bytes(100)) for i in range(100)]))
    for number in range(count):
        connection.request(fetch_request(number, 0, -1, [("orders", [1])]))
        connection.response(fetch_response(number, 0, [("orders", [(1, 9, batch)])]))
    return capture


def bombs(count: int) -> Capture:
    """Sends batches and magic 1 wrappers that each decompress to 60 MiB, cycling through the codecs."""
    capture = Capture()
    connection = Connection(capture).open()
    data = {codec: bomb(60 << 20) for codec, bomb in BOMBS.items()}
    for i in range(count):
        codec = 1 + i % len(data)
        batch = compressed_batch([Record()], codec, data[codec], crc=0)
        legacy = LegacyRecord(attributes=codec, key=None, value=data[codec]) if codec != ZSTD else b""
        connection.request(produce_request(i, bytes(batch) + bytes(legacy)))
        connection.response(produce_response(i))
    return capture


def small_records(count: int) -> Capture:
    """Sends highly compressible batches of millions of empty records."""
    capture = Capture()
    connection = Connection(capture).open()
    record = bytes(Record(key=None, value=None))
    records_in_batch = (60 << 20) // len(record)
    compressed = gzip.compress(record * records_in_batch)
    batch = bytes(
        compressed_batch([], GZIP, compressed, crc=0, count=records_in_batch, last_offset_delta=records_in_batch - 1)
    )
    for i in range(count):
        connection.request(produce_request(i, batch * 4))
        connection.response(produce_response(i))
    return capture


def large_response(megabytes: int, late: bool = False) -> Capture:
    """Sends one Fetch response in Ethernet-sized segments. With `late`, every 100th is captured 250 packets late."""
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(fetch_request(0, 0, -1, [("orders", [1])]))
    batch = bytes(Batch([Record(value=bytes(1000000))], crc=0))
    frames = connection.response(fetch_response(0, 0, [("orders", [(1, 9, batch * megabytes)])]), MTU)
    if late:
        times, packets = zip(*capture.frames, strict=True)
        delayed = {frame - 1 for frame in frames[50::100]}
        order = sorted(range(len(packets)), key=lambda i: i + 250 if i in delayed else i)
        capture.frames = [(time, packets[i]) for time, i in zip(times, order, strict=True)]
    exchange(connection, 1)
    return capture


class Kind(NamedTuple):
    title: str
    make: Callable[[int], Capture]
    count: int


KINDS = {
    "connections": Kind("connections, two requests each", connections, 1000),
    "encrypted": Kind("TLS connections without keys, each from a new host", encrypted_connections, 12500),
    "names": Kind("connections to brokers with host names, each at a new address", named_brokers, 12500),
    "copies": Kind("connections that are captured twice", translated_connections, 12500),
    "exchanges": Kind("requests and responses", exchanges, 4000),
    "requests": Kind("requests without response", requests_only, 5000),
    "unopened": Kind("requests only, capture started mid-connection", lambda n: requests_only(n, opened=False), 5000),
    "responses": Kind("responses only", responses_only, 3000),
    "later": Kind("requests with shuffled responses", lambda n: shuffled_responses(list(range(n))), 3000),
    "same-id": Kind("in-flight requests with one correlation ID", lambda n: shuffled_responses([7] * n), 3000),
    "no-acks": Kind("two-segment acks=0 requests with one correlation ID", split_acks0_requests, 2500),
    "topics": Kind("topics with IDs, in four responses", topics, 3000),
    "partitions": Kind("partitions of a session, 500 Fetches", lambda n: session(n, 500), 2000),
    "fetches": Kind("Fetches of a session of 5,000 partitions", lambda n: session(5000, n), 1500),
    "sessions": Kind("new fetch sessions of 200 partitions", sessions, 300),
    "changes": Kind("changes of a session of 1,000 partitions", changing_session, 1500),
    "producers": Kind("producers", producers, 1500),
    "transactions": Kind("transactions of one producer", transactions, 1000),
    "records": Kind("responses with 100 records each", records, 300),
    "bombs": Kind("batches that decompress to 60 MiB, one record each", bombs, 2),
    "small-records": Kind("packets with four batches that decompress to 9 million records each", small_records, 1),
    "large": Kind("MB of one response, in segments of 1,448 bytes", large_response, 10),
    "late": Kind("MB of one response, with 1% of the segments late", lambda n: large_response(n, late=True), 10),
}

FILTER = " || ".join(
    (
        'kafka.session.topic_name == "-"',
        'kafka.transaction.id == "-"',
        "kafka.producer.duplicate",
        "kafka.commit_lag == -1",
        "kafka.header_key",
        "kafka.message_key == 00",
    )
)
TABLES = (
    "batches changes clients connections consumers errors groups latency,by=topic producers records slow topics "
    "transactions tree unanswered"
).split()
MODES = {
    "first pass": ["-q", "-z", "io,phs"],
    "`-2`": ["-2", "-q", "-z", "io,phs"],
    "filter": ["-Y", FILTER],
    "`-V`": ["-V", "-O", "kafka"],
    "findings": ["-q", "-z", "kafka,findings"],
    "connections": ["-q", "-z", "kafka,connections"],
    "tables": ["-q", *(word for table in TABLES for word in ("-z", f"kafka,{table}"))],
}


def seconds(server: ForkServer, path: Path, mode: list[str], limit: float) -> float:
    """Returns the user plus system time of one run, or infinity if it times out."""
    try:
        result = server.run(["-n", "-r", str(path), *mode], limit)
    except subprocess.TimeoutExpired:
        return float("inf")
    if result.returncode:
        raise SystemExit(f"tshark {mode} exited with status {result.returncode}: {result.stderr.decode()}")
    return server.seconds


def min_times(server: ForkServer, paths: list[Path], mode: list[str], runs: int, limit: float) -> list[float]:
    """Returns the minimum time per capture over interleaved runs. System load can only increase a time."""
    times = [[seconds(server, path, mode, limit) for path in paths] for _ in range(runs)]
    return [min(column) for column in zip(*times, strict=False)]


def factor(once: float, twice: float) -> str:
    """Formats a growth factor, or a dash if the time is too short to be meaningful."""
    return f"×{twice / once:.1f}" if once >= 0.03 else "–"


def rows(
    server: ForkServer, directory: Path, kinds: list[str], modes: list[str], runs: int, limit: float
) -> Iterator[list[str]]:
    """Yields table rows with the time for N and the growth factors for 2N and 4N, net of an almost empty capture."""
    empty = exchanges(1).write(directory / "empty.pcap")
    yield ["N", "workload", *modes]
    yield ["--:", "---", *["---"] * len(modes)]
    for name in kinds:
        kind = KINDS[name]
        paths = [kind.make(times * kind.count).write(directory / f"{name}{times}.pcap") for times in (1, 2, 4)]
        cells = []
        for mode in modes:
            baseline, *totals = min_times(server, [empty, *paths], MODES[mode], runs, limit)
            times = [time - baseline for time in totals]
            cells.append(", ".join([f"{times[0]:.2f} s", *(factor(*pair) for pair in itertools.pairwise(times))]))
        for path in paths:
            path.unlink()
        yield [f"{kind.count:,}", kind.title, *cells]


def main() -> None:
    parser = argparse.ArgumentParser(description="Prints how time grows with the capture.")
    parser.add_argument("--kinds", default=",".join(KINDS), help="comma-separated kinds (%(default)s)")
    parser.add_argument("--modes", default=",".join(MODES), help="comma-separated modes (%(default)s)")
    parser.add_argument("--runs", type=int, default=5, help="number of runs; the minimum is reported (%(default)s)")
    parser.add_argument("--limit", type=float, default=300, help="timeout per run in seconds (%(default)s)")
    parser.add_argument("--builtin", action="store_true", help="measure the built-in dissector")
    arguments = parser.parse_args()
    library = fork_server_library()
    if library is None:
        raise SystemExit("fork_server.so not found; build the tests first")
    directory = scratch_dir()
    server = ForkServer(Tshark(plugin=not arguments.builtin).command([], preload=(library,)), directory)
    if not server.is_ready:
        raise SystemExit(f"tshark did not start: {server.startup_stderr.decode()}")
    kinds, modes = arguments.kinds.split(","), arguments.modes.split(",")
    for cells in rows(server, directory, kinds, modes, arguments.runs, arguments.limit):
        print(f"| {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    main()
