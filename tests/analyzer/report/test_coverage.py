# SPDX-License-Identifier: GPL-2.0-or-later
"""Tables count the traffic that they could not see, and are silent if there is none."""

import os
import random
import re
import ssl
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.coverage import OUT_OF_ORDER, omissions, parse_omissions
from tests.common.gui import wireshark
from tests.common.manifest import SampleCapture, capture, captures
from tests.common.messages import (
    heartbeat_request,
    heartbeat_response,
    metadata_request,
    metadata_response,
    request,
    response,
)
from tests.common.pcap_writer import ACK, CLIENT, RST, SERVER, Capture, Connection
from tests.common.privileges import require
from tests.common.tables import TABLES
from tests.common.tls import Tls
from tests.common.tshark import Tshark

INCOMPLETE_SAMPLES = {
    "hard-loss2pct": {"lost": 2},
    "hard-snaplen200": {"truncated": 12},
    "kcat-4.4-tls-nokeys": {"no keys": 2},
    "raw-4.4-apiversions-v99": {"unknown": 4, "skipped": 28},
    "sweep-0.10.2-broker": {"malformed": 1},
}
LONG = metadata_request(9, [f"topic-{number}" for number in range(400)])


@pytest.mark.parametrize("sample", [s for s in captures() if s.name != "hard-reorder"], ids=lambda sample: sample.name)
@pytest.mark.sweep
def test_samples(tshark: Tshark, sample: SampleCapture) -> None:
    assert omissions(tshark, sample.path, sample.options) == INCOMPLETE_SAMPLES.get(sample.name, {})


def sliced(path: Path, frames: str, scratch: Path) -> Path:
    subprocess.run(["editcap", "-r", path, scratch / "slice.pcapng", frames], check=True)
    return scratch / "slice.pcapng"


@pytest.mark.parametrize(
    "incident",
    ["broker-killed", "duplicates-after-lost-responses", "duplicates-after-frozen-follower", "poll-interval-kip-848"],
)
def test_failures_in_the_cluster_are_not_omissions(tshark: Tshark, scratch: Path, incident: str) -> None:
    path = case(f"incidents/{incident}")
    assert omissions(tshark, path) == {}
    assert omissions(tshark, sliced(path, "1975-4000", scratch)) == {}


@pytest.mark.parametrize("last", [169, 175, 177, 178, 183, 186])
def test_capture_ends_inside_tls_handshake_or_message(tshark: Tshark, scratch: Path, last: int) -> None:
    sample = capture("go-franz-4.4-tls13")
    assert omissions(tshark, sliced(sample.path, f"1-{last}", scratch), sample.options) == {}


@pytest.mark.parametrize(
    ("name", "options", "expected"),
    [
        ("segment-sent-again", OUT_OF_ORDER, {}),
        ("segment-sent-again", ("-o", "kafka.use_builtin:TRUE"), {"built-in": 1}),
        ("segment-not-captured", (), {"lost": 1}),
        ("segment-not-captured", ("-o", "tcp.analyze_sequence_numbers:FALSE"), {"lost": 1}),
        ("segment-not-captured", OUT_OF_ORDER, {"lost": 1}),
        ("tls-without-keys", (), {"no keys": 1}),
        ("incidents/closed-at-fixed-age-tls", (), {"no keys": 24}),
        ("incidents/flush-each-record-tls", (), {"no keys": 12}),
        ("tls-old-and-new-connections", (), {"no handshake": 3}),
        ("tls-lost-packet-blames-broker", (), {"lost": 1, "partly decrypted": 1}),
    ],
)
def test_cases(tshark: Tshark, name: str, options: tuple[str, ...], expected: dict[str, int]) -> None:
    assert omissions(tshark, case(name), options) == expected
    assert omissions(tshark, case(name), [*options, "-2"], "latency,frame.number == 1") == expected


def test_reordered(tshark: Tshark) -> None:
    """Frame 221 of the sample precedes its request."""
    sample = capture("hard-reorder")
    for options in ((), OUT_OF_ORDER):
        assert omissions(tshark, sample.path, [*sample.options, *options]) == {"early": 1}
    assert omissions(tshark, case("segment-sent-again")) == {}


def test_unsorted_file(tshark: Tshark, scratch: Path) -> None:
    """dumpcap wrote each direction from its own interface. The timestamps are right, but the order is not."""

    def warning(path: Path, options: list[str]) -> str:
        return tshark.read(path, ["-q", *options, "-z", "kafka,topics"], check_stderr=False).stderr

    assert "sort the capture by time with reordercap" in warning(case("framing/two-interfaces"), [])
    # reordercap hangs under the preloaded sanitizer runtime, also without the plugin.
    unsanitized = Tshark(plugin=False, extra_env=(("LD_PRELOAD", ""),))
    unsanitized.run([case("framing/two-interfaces"), scratch / "sorted.pcap"], program="reordercap", check_stderr=False)
    assert omissions(tshark, scratch / "sorted.pcap") == {}
    skewed = capture("hard-reorder")
    assert "capture on the client or the broker" in warning(skewed.path, skewed.options)


def test_out_of_order_reassembly_hides_an_unrecognized_connection(tshark: Tshark, scratch: Path) -> None:
    """One port belongs to another protocol and no handshake shows the roles, so only TCP can choose the dissector."""
    connection = Connection(Capture(), client_port=44818)
    connection.request(b"end")
    connection.skip(CLIENT, 100)
    connection.request(LONG)
    path = connection.capture.write(scratch / "stalled.pcap")
    assert omissions(tshark, path) == {"lost": 1}
    assert omissions(tshark, path, OUT_OF_ORDER)["stalled"] == len(LONG)


@pytest.mark.parametrize("table", [*sorted(set(TABLES) - {"warnings"}), "srt", "tree"])
def test_every_table_warns(tshark: Tshark, table: str) -> None:
    assert omissions(tshark, case("segment-not-captured"), table=table) == {"lost": 1}


def test_export_warns(tshark: Tshark, scratch: Path) -> None:
    options = ["-q", "--export-objects", f"kafka,{scratch}/values"]
    for name, kinds in (("segment-not-captured", {"lost"}), ("tls-without-keys", {"no keys"})):
        assert set(parse_omissions(tshark.read(case(name), options, check_stderr=False).stderr)) == kinds
    wireshark(0).read(case("segment-not-captured"), ["-2", *options])
    assert parse_omissions(next(scratch.glob("values/WARNING*")).read_text()) == {"lost": 1}


def test_port_and_unreadable_key_log_are_named(tshark: Tshark) -> None:
    options = ["-q", "-z", "kafka,topics", "-o", "tls.keylog_file:/nosuch"]
    stderr = tshark.read(case("tls-without-keys"), options, check_stderr=False).stderr
    assert "1 TLS connection to port 9093 was not decrypted" in stderr
    assert 'key log cannot be read: "/nosuch"' in stderr


def test_remedy_if_the_key_log_is_for_other_connections(tshark: Tshark) -> None:
    options = ["-q", "-z", "kafka,topics", *capture("go-franz-4.4-tls13").options]
    stderr = tshark.read(case("tls-without-keys"), options, check_stderr=False).stderr
    assert "the key log may lack its keys" in stderr
    assert "tls.keylog_file" not in stderr


def test_bypassing_the_tcp_hook_is_a_gap(tshark: Tshark) -> None:
    options = ["-q", "-d", "ip.proto==6,tcp", "-z", "kafka,findings"]
    result = tshark.read(capture("kcat-4.4-acks0").path, options, check_stderr=False)
    assert parse_omissions(result.stderr) == {"unchecked": 34}
    assert "gaps: 34 unchecked messages" in result.text


@pytest.mark.skipif("KAFKA_TSHARK_ENV" in os.environ, reason="dumpcap hangs under the preloaded sanitizer runtime")
@pytest.mark.parametrize(("options", "resets"), [([], []), (["-M", "5"], ["2"])])
def test_start_of_a_live_capture_is_not_a_reset(tshark: Tshark, options: list[str], resets: list[str]) -> None:
    require("run dumpcap without root")
    command = tshark.command(["-i", "-", "-q", *options, "-z", "kafka,findings"])
    packets = capture("kcat-4.4-acks0").path.read_bytes()
    result = subprocess.run(command, input=packets, capture_output=True, timeout=120, check=False)
    assert b"examined: " in result.stdout, result.stderr
    assert re.findall(r"(\d+) times?;", result.stderr.decode()) == resets


def exchange(connection: Connection, number: int) -> None:
    connection.request(heartbeat_request(number))
    connection.response(heartbeat_response(number))


def gap_seen_only_by_ack(connection: Connection) -> None:
    connection.skip(CLIENT, 100)
    connection.flags(SERVER, ACK)


def request_lost(connection: Connection) -> None:
    connection.skip(CLIENT, len(heartbeat_request(2)))
    connection.response(heartbeat_response(2))
    exchange(connection, 3)


def first_response_lost_midstream(connection: Connection) -> None:
    other = Connection(connection.capture, client_port=50001)
    other.request(heartbeat_request(1))
    other.skip(SERVER, len(heartbeat_response(1)))
    exchange(other, 2)


def request_predates_capture(connection: Connection) -> None:
    other = Connection(connection.capture, client_port=50001)
    other.request(heartbeat_request(2))
    other.response(heartbeat_response(1) + heartbeat_response(2))


def reset_inside_message(connection: Connection) -> None:
    connection.request(LONG[:2000])
    connection.flags(CLIENT, RST)


def garbage(connection: Connection) -> None:
    connection.request(b"\xff" * 77)
    exchange(connection, 2)


def future_version(connection: Connection) -> None:
    connection.request(request(12, 99, 2, bytes(8), tags=b"\0"))
    connection.response(response(2, bytes(8)))


def health_checks(connection: Connection) -> None:
    Connection(connection.capture, client_port=50001).open().close()
    Connection(connection.capture, client_port=50002).open().request(b"GET / HTTP/1.1\r\n\r\n")


def loss_on_unrelated_port(connection: Connection) -> None:
    gap_seen_only_by_ack(Connection(connection.capture, server_port=5555).open())


EVENTS = {
    gap_seen_only_by_ack: {"lost": 1},
    request_lost: {"lost": 1, "unidentified": 1},
    first_response_lost_midstream: {"lost": 1},
    request_predates_capture: {},
    reset_inside_message: {"incomplete": 1},
    garbage: {"skipped": 77},
    future_version: {"unknown": 2},
    health_checks: {},
    loss_on_unrelated_port: {},
}


@pytest.fixture
def connection() -> Connection:
    opened = Connection(Capture()).open()
    exchange(opened, 1)
    return opened


@pytest.mark.parametrize("event", EVENTS)
def test_events(tshark: Tshark, scratch: Path, connection: Connection, event: Callable[[Connection], None]) -> None:
    event(connection)
    path = connection.capture.write(scratch / "event.pcap")
    assert omissions(tshark, path) == omissions(tshark, path, ["-2"]) == EVENTS[event]


def test_hostile_tcp_headers(tshark: Tshark, scratch: Path) -> None:
    rng, pcap = random.Random(1), Capture()
    for port in range(50000, 50200):
        connection = Connection(pcap, client_port=port).open()
        for number in range(5):
            exchange(connection, number)
            connection.request(LONG)
    for index in rng.sample(range(len(pcap.frames)), 2000):
        time_ns, data = pcap.frames[index]
        at = rng.randrange(38, 50)  # from the sequence number to the window
        pcap.frames[index] = time_ns, data[:at] + rng.randbytes(1) + data[at + 1 :]
    assert "lost" in omissions(tshark, pcap.write(scratch / "hostile.pcap"), ["-M", "3000"])


def test_counts_survive_resets(tshark: Tshark, scratch: Path, connection: Connection) -> None:
    gap_seen_only_by_ack(connection)
    for number in range(2, 30):
        exchange(connection, number)
    for _ in range(20):
        connection.flags(CLIENT, ACK)
    assert omissions(tshark, connection.capture.write(scratch / "resets.pcap"), ["-M", "10"]) == {"lost": 1}


@pytest.mark.parametrize(
    ("port", "withheld", "expected"),
    [
        (9092, "nothing", {}),
        (9092, "SECRET", {"no keys": 1}),
        (9092, "SERVER_TRAFFIC_SECRET", {"partly decrypted": 1}),
        (443, "SECRET", {}),
    ],
)
def test_tls_beside_plaintext(
    tshark: Tshark, scratch: Path, connection: Connection, port: int, withheld: str, expected: dict[str, int]
) -> None:
    keys = scratch / "tls.keys"
    encrypt = Tls(keys, ssl.TLSVersion.TLSv1_3).connection()
    other = Connection(connection.capture, client_port=50001, server_port=port).open()
    for number in range(4):
        payloads = encrypt(True, metadata_request(number, ["orders"]))
        payloads += encrypt(False, metadata_response(number, ["orders"]))
        for is_client, payload in payloads:
            other.send(CLIENT if is_client else SERVER, payload)
    keys.write_text("".join(line for line in keys.read_text().splitlines(True) if withheld not in line))
    path = connection.capture.write(scratch / "tls.pcap")
    assert omissions(tshark, path, ["-o", f"tls.keylog_file:{keys}"]) == expected


def test_tls_on_any_port_is_mentioned_without_kafka(tshark: Tshark) -> None:
    assert omissions(tshark, capture("kcat-4.4-tls-nokeys").path) == {"no keys": 2}


def test_tcp_is_dissected_as_without_the_plugin(tshark: Tshark, scratch: Path) -> None:
    connection = Connection(Capture(), server_port=80).open()
    connection.request(b"GET / HTTP/1.1\r\n\r\n", 10)
    path = connection.capture.write(scratch / "http.pcap")
    assert tshark.read(path, ["-V"]).text == Tshark(plugin=False).read(path, ["-V"]).text


@pytest.mark.parametrize("name", ["summary", "findings"])
def test_gap_of_unknown_size_is_a_lower_bound(tshark: Tshark, name: str) -> None:
    result = tshark.read(case("segment-not-captured"), ["-q", "-z", f"kafka,{name}"], check_stderr=False)
    assert "gaps: at least 1 unread message" in " ".join(result.text.split())
