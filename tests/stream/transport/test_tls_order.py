# SPDX-License-Identifier: GPL-2.0-or-later
"""TLS is decrypted up to the first segment that the capture lacks, in whatever order the others were captured."""

import random
import re
import ssl
import subprocess
from collections import Counter
from collections.abc import Callable, Sequence
from pathlib import Path

import pytest

from tests.common import messages, pcap_reader
from tests.common.cases import case
from tests.common.coverage import OUT_OF_ORDER, omissions
from tests.common.marks import PASSES, sweeps
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.sharkd import Sharkd
from tests.common.tls import Conversation, Tls
from tests.common.tshark import Tshark

Frames = list[bytes]
Impairment = Callable[[Frames], Frames]
VERSIONS = (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3)
HEADERS, FIRST_CLIENT_PORT = 54, 50000


@pytest.fixture(autouse=True)
def tested_series(tshark: Tshark) -> None:
    if tshark.version()[:2] not in ((4, 0), (4, 4), (4, 6)):
        pytest.skip("the plugin does not order TLS with this version of Wireshark")


def exchanges(count: int) -> Conversation:
    talk = []
    for number in range(count):
        topics = [f"{index:0100}" for index in range(number % 4 * 5)]
        talk += [(True, messages.metadata_request(number, topics)), (False, messages.metadata_response(number, topics))]
    return talk


TALK = exchanges(8)


class Traffic:
    """A capture of consecutive TLS connections, and their keys."""

    def __init__(self, scratch: Path) -> None:
        self.capture, self.scratch, self.count = Capture(), scratch, 0
        self.keys = ["-o", f"tls.keylog_file:{scratch / 'keys'}"]
        self.peers = [Tls(scratch / "keys", version, record=lambda: 1000, hello=600) for version in VERSIONS]
        for peers in self.peers:
            peers.client.set_ecdh_curve("prime256v1")  # Each hello then takes two segments with any OpenSSL.

    def add(self, impair: Impairment, port: int = 9092, talk: Conversation = TALK, size: int = 536) -> "Traffic":
        """Adds a connection for each version of TLS."""
        for peers in self.peers:
            tcp, encrypt = Connection(Capture(), FIRST_CLIENT_PORT + self.count, port).open(), peers.connection()
            for message in talk:
                for is_client, data in encrypt(*message):
                    tcp.send(CLIENT if is_client else SERVER, data, size)
            self.append(tcp, impair)
        return self

    def append(self, tcp: Connection, impair: Impairment) -> None:
        for frame in impair([frame for _, frame in tcp.capture.frames]):
            self.capture.add(frame)
        self.count += 1

    def write(self) -> Path:
        return self.capture.write(self.scratch / "tls.pcap")

    def embed(self) -> Path:
        path = self.scratch / "tls.pcapng"
        subprocess.run(["editcap", "--inject-secrets", f"tls,{self.scratch / 'keys'}", self.write(), path], check=True)
        return path

    def incomplete(self, found: Counter, talk: Conversation = TALK) -> set[int]:
        """Returns the indexes of the connections whose messages were not all decoded exactly once."""
        sent = Counter(
            (FIRST_CLIENT_PORT + index, is_client, int.from_bytes(data[8:12] if is_client else data[4:8], "big"))
            for index in range(self.count)
            for is_client, data in talk
        )
        return {port - FIRST_CLIENT_PORT for port, _, _ in (sent - found) + (found - sent)}


def decoded(tshark: Tshark, path: Path, options: Sequence[str] = ()) -> Counter:
    """Counts the messages by the client's port, whether the client sent them, and correlation ID."""
    found: Counter = Counter()
    for row in tshark.fields(path, ["tcp.port", "kafka.correlation_id"], options):
        source, target = map(int, row["tcp.port"])
        found.update((max(source, target), source > target, int(number)) for number in row["kafka.correlation_id"])
    return found


def from_client(frame: bytes) -> bool:
    return frame[34:36] > frame[36:38]


def delayed(delay: Callable[[int, bytes], float]) -> Impairment:
    """Moves each frame by the number of positions that `delay` returns for its index and bytes."""
    return lambda frames: [frame for _, frame in sorted(enumerate(frames), key=lambda each: each[0] + delay(*each))]


def late(index: int, distance: int = 3) -> Impairment:
    return delayed(lambda at, _: (distance + 0.5) * (at == index))


def skewed(distance: int) -> Impairment:
    """Delays the broker's frames, or the client's if the distance is negative."""
    return delayed(lambda _, frame: (abs(distance) + 0.5) * (from_client(frame) == (distance < 0)))


def shuffled(frames: Frames, first: int = 5) -> Frames:
    """Repeats and delays random frames from index `first` on, which by default is after the Client Hello."""
    rest = [frame for frame in frames[first:] for _ in range(1 + (random.random() < 0.1))]
    return frames[:first] + delayed(lambda *_: random.uniform(1, 6) * (random.random() < 0.2))(rest)


@pytest.mark.parametrize(
    ("port", "is_embedded", "passes"),
    sweeps([(9092, False, ()), (9093, True, ("-2",)), (9092, True, ("-2",)), (9093, False, ())], 2),
)
def test_late_segments_and_skew(
    tshark: Tshark, scratch: Path, passes: tuple[str, ...], port: int, is_embedded: bool
) -> None:
    traffic = Traffic(scratch)
    for impair in [late(3, 1), *map(late, range(5, 23)), *map(skewed, range(-8, 9))]:
        traffic.add(impair, port)
    path, keys = (traffic.embed(), []) if is_embedded else (traffic.write(), traffic.keys)
    assert not traffic.incomplete(decoded(tshark, path, [*keys, *passes]))
    assert set(omissions(tshark, path, keys)) <= {"unidentified", "early"}  # Some responses precede their requests.


@pytest.mark.parametrize("options", sweeps([[], ["-2"], ["-o", "tcp.relative_sequence_numbers:FALSE"]], 1), ids=str)
@pytest.mark.parametrize("count", sweeps([10, 200], 1))
def test_random_order(tshark: Tshark, scratch: Path, count: int, options: list[str]) -> None:
    traffic = Traffic(scratch)
    for _ in range(count):
        traffic.add(lambda frames: skewed(random.randint(-3, 3))(shuffled(frames)), random.choice((9092, 9093)))
    assert not traffic.incomplete(decoded(tshark, traffic.write(), [*traffic.keys, *options]))
    assert set(omissions(tshark, traffic.write(), traffic.keys)) <= {"unidentified", "early"}


def test_other_port_once_kafka_is_recognized(tshark: Tshark, scratch: Path) -> None:
    traffic = Traffic(scratch).add(lambda frames: shuffled(frames, 16), 31337).add(shuffled, 31337)
    assert not traffic.incomplete(decoded(tshark, traffic.write(), traffic.keys))


@PASSES
def test_first_response_before_its_request(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    traffic = Traffic(scratch).add(late(9, 1), 9093)
    assert not traffic.incomplete(decoded(tshark, traffic.write(), [*traffic.keys, *passes]))


@PASSES
def test_plaintext_that_starts_like_a_split_hello(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    traffic, talk = Traffic(scratch), TALK[6:]
    for impair in late(3, 1), late(3, 2), late(3, 4), late(3, 7):
        address = f"10.0.1.{traffic.count}"
        tcp = Connection(Capture(), FIRST_CLIENT_PORT + traffic.count, server_address=address).open()
        for is_client, data in talk:
            tcp.send(CLIENT if is_client else SERVER, data, 536)
        traffic.append(tcp, impair)
    assert not traffic.incomplete(decoded(tshark, traffic.write(), [*traffic.keys, *passes]), talk)


def test_known_broker(tshark: Tshark, scratch: Path) -> None:
    traffic = Traffic(scratch)
    bootstrap = Connection(traffic.capture, 40000).open()
    bootstrap.request(messages.metadata_request(0, []))
    broker = messages.int32(7) + messages.string("10.0.0.2") + messages.int32(31337) + messages.string(None)
    bootstrap.response(messages.response(0, messages.array([broker]) + messages.int32(7) + messages.array([])))
    path = traffic.add(late(5, 1), 31337).add(skewed(4), 31337).write()
    assert not traffic.incomplete(decoded(tshark, path, [*traffic.keys, "-Y", "tcp.port == 31337"]))


def test_option_is_recommended_if_ordering_began_too_late(tshark: Tshark, scratch: Path) -> None:
    traffic = Traffic(scratch)
    del traffic.peers[0]  # The first connection makes the port known.
    path = traffic.add(late(6, 2), 31337).write()
    assert omissions(tshark, path, traffic.keys) == {"reordered": 1, "partly decrypted": 1}
    assert not traffic.incomplete(decoded(tshark, path, [*traffic.keys, *OUT_OF_ORDER]))


def test_no_warning_about_late_bytes_that_complete_no_record(tshark: Tshark, scratch: Path) -> None:
    traffic = Traffic(scratch).add(lambda frames: [*frames[:-3], frames[-2], frames[-3]], talk=exchanges(2), size=200)
    assert not omissions(tshark, traffic.write(), traffic.keys)


@PASSES
def test_many_records_behind_a_gap(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    talk = exchanges(1) + [(True, messages.heartbeat_request(number)) for number in range(1, 700)]
    traffic = Traffic(scratch).add(late(20, 600), talk=talk)
    assert not traffic.incomplete(decoded(tshark, traffic.write(), [*traffic.keys, *passes]), talk)


def test_random_access(tshark: Tshark, scratch: Path) -> None:
    traffic = Traffic(scratch).add(shuffled).add(skewed(4)).add(skewed(-4))
    path = traffic.embed()
    expected = list(enumerate(tshark.fields(path, ["kafka.correlation_id"]), 1))
    assert not traffic.incomplete(decoded(tshark, path))
    sharkd = Sharkd(tshark, str(path))
    try:
        for frame, row in random.sample(expected, len(expected)):
            assert re.findall(r"kafka.correlation_id == (\d+)", str(sharkd.kafka(frame))) == row["kafka.correlation_id"]
    finally:
        sharkd.close()


def test_preference_is_restored_after_an_exception(tshark: Tshark, scratch: Path) -> None:
    traffic = Traffic(scratch).add(shuffled)
    short_hello = bytes.fromhex("1603010006 01000002 0303")
    (frame,) = Connection(traffic.capture, 40000).open().request(short_hello)
    sharkd = Sharkd(tshark, str(traffic.embed()))
    try:
        assert "Exception occurred" in str(sharkd.call("frame", frame=frame, proto=True))
        name = "tcp.reassemble_out_of_order"
        assert sharkd.call("dumpconf", pref=name)["prefs"][name]["b"] == 0
    finally:
        sharkd.close()


def test_tcp_analysis_is_unchanged(tshark: Tshark, scratch: Path) -> None:
    path = Traffic(scratch).add(shuffled).add(skewed(4)).add(skewed(-4)).embed()

    def analysis(program: Tshark) -> list[str]:
        return re.findall(r'name="(?:frame.number|tcp.analysis).*', program.read(path, ["-T", "pdml"]).text)

    assert analysis(tshark) == analysis(Tshark(plugin=False))


HTTP = [
    (True, b"GET / HTTP/1.1\r\nHost: example\r\n\r\n"),
    (False, b"HTTP/1.1 200 OK\r\nContent-Length: 900\r\n\r\n" + bytes(900)),
] * 20


@pytest.mark.parametrize(
    ("port", "talk", "keys", "first"),
    [(443, HTTP, "keys", 3), (9093, HTTP, "keys", 20), (9093, TALK, "", 3), (9093, TALK, "other-keys", 14)],
    ids=["HTTPS", "HTTPS on 9093", "no keys", "other keys"],
)
def test_other_tls_is_unchanged(
    tshark: Tshark, scratch: Path, port: int, talk: Conversation, keys: str, first: int
) -> None:
    path = Traffic(scratch).add(lambda frames: shuffled(frames, first), port, talk).write()
    options = ["-V", "-o", f"tls.keylog_file:{scratch / keys if keys else ''}"]
    assert tshark.read(path, options).text.splitlines() == Tshark(plugin=False).read(path, options).text.splitlines()


@pytest.mark.parametrize("is_acknowledged", sweeps([True, False], 1))
def test_waiting_ends_at_a_permanent_gap(tshark: Tshark, scratch: Path, is_acknowledged: bool) -> None:
    """Frames are 1 ms apart. Once TCP has stopped queueing segments, they are shown as TLS again."""
    talk = exchanges(1)
    for number in range(1, 600 if is_acknowledged else 8300):
        talk += [(True, messages.heartbeat_request(number))]
        talk += [(False, messages.heartbeat_response(number))] * is_acknowledged
    traffic = Traffic(scratch).add(lambda frames: frames[:20] + frames[21:], talk=talk)
    queued = tshark.fields(traffic.write(), ["tcp.stream"], [*traffic.keys, "-Y", "tcp.len > 0 && !tls"])
    assert len(queued) / traffic.count == pytest.approx(500 if is_acknowledged else 8192, abs=5)
    warnings = omissions(tshark, traffic.write(), traffic.keys)
    assert (warnings["lost"], warnings["partly decrypted"], "reordered" in warnings) == (2, 2, False)


@pytest.mark.parametrize(("skew", "drops"), [(0, False), (50, False), (-50, False), (1000, False), (50, True)])
def test_recorded_lossy_link(tshark: Tshark, scratch: Path, skew: int, drops: bool) -> None:
    """320 messages were sent over a link that lost 3% of the packets. The skew is in microseconds."""
    original = case("tls-lossy-link")
    (scratch / "keys").write_bytes(b"".join(re.findall(rb"(?:CLIENT|SERVER)_\w+ \w+ \w+\n", original.read_bytes())))
    keys = ["-o", f"tls.keylog_file:{scratch / 'keys'}"]
    frames = [
        (frame.time_ns + 1000 * abs(skew) * (from_client(frame.data) == (skew < 0)), frame.data)
        for frame in pcap_reader.frames(original)
        if not drops or frame.number % 100 > 0
    ]
    path = Capture(frames=sorted(frames, key=lambda frame: frame[0])).write(scratch / "link.pcap")
    found, warnings = decoded(tshark, path, keys), set(omissions(tshark, path, keys)) - {"unidentified"}
    assert found == decoded(tshark, path, [*keys, "-2"])
    if drops:
        assert (found, warnings) == (decoded(tshark, path, [*keys, *OUT_OF_ORDER]), {"lost", "partly decrypted"})
    else:
        assert (len(found), found.total(), warnings) == (320, 320, set())
