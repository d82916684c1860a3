# SPDX-License-Identifier: GPL-2.0-or-later
"""After a gap, the inside of a message can resemble the start of another. That guess must not hide what follows."""

import functools
from collections import defaultdict
from pathlib import Path
from random import Random

import pytest

from tests.common import manifest, splitter
from tests.common.cases import case
from tests.common.coverage import omissions
from tests.common.fetch import fetch_request, fetch_response
from tests.common.marks import PASSES, sweeps
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.records import Batch, Record
from tests.common.tables import table
from tests.common.tshark import Tshark

MSS = 1448
TRIALS = 4000
FIRST_PORT = 20000
FOLLOWING_IDS = [5001, 5002, 5003]
SOURCES = [
    "hard-midstream-large",
    "hard-mss1448",
    "java-4.4-streams-classic",
    "connect-4.4-two-workers",
    "cluster-4.4-add-voter-snapshot",
    "broker-3.9-downconvert-client-0.10",
]


@functools.cache
def large_messages() -> list[bytes]:
    """Returns the messages of real clients and brokers that span more than two segments."""
    samples = [manifest.capture(name) for name in SOURCES]
    pdus = [pdu for sample in samples for pdu in splitter.split(sample.path, sample.ports)]
    return [pdu.data for pdu in pdus if len(pdu.data) > 2 * MSS]


def exchange(connection: Connection, correlation_id: int) -> None:
    records = bytes(Batch([Record(value=b"value")]))
    connection.request(fetch_request(correlation_id, 0, -1, [("orders", [0])]))
    connection.response(fetch_response(correlation_id, 0, [("orders", [(0, 1, records)])]))


def add_trial(connection: Connection, side: str, rng: Random) -> None:
    """Sends a gap, up to three segments from inside a real message, another gap, and then intact exchanges."""
    if rng.random() < 0.5:
        connection.open()
        exchange(connection, 4998)
    connection.request(fetch_request(5000, 0, -1, [("orders", [0])]))
    message = rng.choice(large_messages())
    start = rng.randrange(1, len(message) - MSS)
    for each in (CLIENT, SERVER):
        connection.skip(each, MSS if each == side or rng.random() < 0.5 else 0)
    connection.send(side, message[start : start + MSS * rng.randint(1, 3)])
    connection.skip(side, MSS * rng.randint(1, 3))
    for correlation_id in FOLLOWING_IDS:
        exchange(connection, correlation_id)


@pytest.mark.parametrize(("side", "seed"), sweeps([(SERVER, 0), (CLIENT, 0), (SERVER, 1), (SERVER, 2), (CLIENT, 1)], 2))
def test_following_messages(tshark: Tshark, scratch: Path, side: str, seed: int) -> None:
    rng, capture = Random(seed), Capture()
    ports = range(FIRST_PORT, FIRST_PORT + TRIALS)
    for port in ports:
        add_trial(Connection(capture, port), side, rng)
    names = ["tcp.srcport", "tcp.dstport", "kafka.correlation_id"]
    decoded: dict[int, list[int]] = defaultdict(list)
    for row in tshark.fields(capture.write(scratch / "gaps.pcap"), names, ["-d", "tcp.port==9092,kafka"]):
        port = max(int(row["tcp.srcport"][0]), int(row["tcp.dstport"][0]))
        decoded[port] += [number for number in map(int, row["kafka.correlation_id"]) if number not in (4998, 5000)]
    wrong = {port: decoded[port] for port in ports if decoded[port] != sorted(FOLLOWING_IDS * 2)}
    assert not wrong, f"{len(wrong)} of {TRIALS} trials"


@pytest.mark.parametrize("following_size", [10, 100_000])
@pytest.mark.parametrize("rest_size", [70_000, 300_000])
@pytest.mark.parametrize("is_aligned", [True, False], ids=["own-segment", "same-segment"])
def test_long_rest_after_a_false_match(
    tshark: Tshark, scratch: Path, is_aligned: bool, rest_size: int, following_size: int
) -> None:
    """One gap suffices if the message goes on for long. The next response is decoded when it ends, and none follows."""
    connection = Connection(Capture())
    connection.request(fetch_request(5000, 0, -1, [("orders", [0])]) + fetch_request(5001, 0, -1, [("orders", [0])]))
    records = bytes(Batch([Record(value=bytes(following_size))]))
    following = fetch_response(5001, 0, [("orders", [(0, 1, records)])])
    # A record value holds the start of another response.
    rest = fetch_response(77, 0, [("orders", [(0, 1, bytes(Batch([Record(value=b"v" * 900_000)])))])])[:rest_size]
    if is_aligned:
        connection.response(rest)
    *_, last = connection.response(following if is_aligned else rest + following)
    path = connection.capture.write(scratch / "rest.pcap")
    options = ["-Y", "kafka.response_key", "-Tfields", "-eframe.number", "-ekafka.correlation_id"]
    assert tshark.read(path, options).text.split() == [str(last), "5001"]


@PASSES
def test_false_match_between_two_gaps(tshark: Tshark, passes: tuple[str, ...]) -> None:
    options = [*passes, "-Y", "tcp.srcport == 9092 && kafka.correlation_id > 5000"]
    assert len(tshark.read(case("framing/two-gaps"), options).text.splitlines()) == 20


@PASSES
def test_record_that_resembles_http(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """A topic of access logs must not make the broker a web server."""
    connection = Connection(Capture()).open()
    exchange(connection, 1)
    connection.request(fetch_request(2, 0, -1, [("orders", [0])]))
    connection.skip(SERVER, MSS)
    connection.response(b"GET /index.html HTTP/1.1 200")
    connection.close()
    path = connection.capture.write(scratch / "logs.pcap")
    assert "HTTP" not in tshark.read(path, passes).text
    assert "HTTP" not in str(table(path, "unanswered", passes, check_stderr=False))
    assert omissions(tshark, path, passes) == {"lost": 1}


@PASSES
def test_http_reply_without_a_handshake(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    connection = Connection(Capture())
    connection.request(fetch_request(1, 0, -1, [("orders", [0])]))
    connection.response(b"HTTP/1.1 400 Bad Request\r\n\r\n")
    assert "Not Kafka: looks like HTTP" in tshark.read(connection.capture.write(scratch / "web.pcap"), passes).text
