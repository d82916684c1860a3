# SPDX-License-Identifier: GPL-2.0-or-later
"""Text output has units, headings and a limited width, while JSON keeps plain numbers."""

import re
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.records import Batch, Record
from tests.common.tables import measured, pick, run_table, table
from tests.common.traffic import Client, Topic, Traffic


def text(path: Path, spec: str, *options: str) -> str:
    return run_table(path, spec, options, "text", check_stderr=False).text


def cells(lines: str) -> list[dict[str, str]]:
    names, *rows = (re.split(r"  +", line.strip()) for line in lines.splitlines())
    return [dict(zip(names, row, strict=True)) for row in rows]


def test_durations(scratch: Path) -> None:
    expected = {
        0: "0 ms",
        0.001: "0.001 ms",
        2: "2 ms",
        3.44: "3.4 ms",
        206.2: "206 ms",
        1960: "2.0 s",
        300_000: "300.0 s",
        1_359_872: "22.7 min",
        7_200_000: "2.0 h",
        216_000_000: "2.5 days",
    }
    traffic = Traffic()
    for delay in expected:
        Client(traffic).produce(traffic.batch(), 0, delay=delay)
    path = traffic.write(scratch / "durations.pcap")
    assert [row["latency"] for row in cells(text(path, "messages"))] == list(expected.values())
    assert table(path, "messages")[7]["latency"] == 1359.872
    assert "up to 2.5 days" in measured(path)["requests"]


def test_sizes(scratch: Path) -> None:
    traffic = Traffic()
    client = Client(traffic)
    for partition, sizes in enumerate([[999], [1000], [9996], [49_980] * 20]):
        for size in sizes:
            batches = (bytes(Batch([Record(0, None, bytes(size - overhead))])) for overhead in range(60, 80))
            client.produce(next(batch for batch in batches if len(batch) == size), 0, partition)
    rows = cells(text(traffic.write(scratch / "sizes.pcap"), "topics"))
    assert [row["bytes"] for row in rows] == ["999 B", "1.00 kB", "10.0 kB", "1.00 MB"]


def test_timestamps(scratch: Path) -> None:
    traffic = Traffic()
    traffic.time_ns = 1_800_000_000 * 10**9
    for timestamp in 1_800_000_001_500, 2**62:
        Client(traffic).produce(traffic.batch(base_timestamp=timestamp), 0)
    ahead, invalid = cells(text(traffic.write(scratch / "timestamps.pcap"), "records"))
    assert pick(ahead, "ts", "age") == ("2027-01-15 08:00:01.500 UTC", "-1.5 s")
    assert invalid["ts"] == f"{2**62} ms"


def test_rounding_gives_neither_all_nor_nothing(scratch: Path) -> None:
    traffic = Traffic()
    client = Client(traffic)
    client.produce(traffic.batch(2999), 0, acks=-1)
    traffic.wait(10**7)
    client.produce(traffic.batch(), 0, partition=1, acks=-1)
    path = traffic.write(scratch / "skewed.pcap")
    assert pick(cells(text(path, "producers"))[0], "acks", "top_share") == ("all", "99.9 %")
    assert pick(table(path, "producers")[0], "acks", "top_share") == (-1, 100)
    summary = text(path, "summary")
    assert " <0.01/s" in summary and " 0.30/s" in summary and "99 % in one partition" in summary
    assert table(path, "summary")[0]["request_rate"] == 0


def to_ipv6(frame: bytes) -> bytes:
    prefix = bytes.fromhex("20010db8" + "1234" * 4)
    header = bytes.fromhex(f"86dd 60000000 {len(frame) - 34:04x} 0640")
    return frame[:12] + header + prefix + frame[26:30] + prefix + frame[30:]


def test_summary_fits_with_long_names(scratch: Path) -> None:
    traffic = Traffic()
    name = "streams-" + "é" * 4 + "x" * 80 + "-7"
    client = Client(traffic, name, topic=Topic("t" * 90), group="g" * 90)
    client.produce(traffic.batch(), 0, delay=5)
    client.produce(traffic.batch(), error=10)
    client.fetch(0, traffic.batch())
    client.commit(1)
    client.produce(traffic.batch(), None)
    traffic.frames = [(time, to_ipv6(frame)) for time, frame in traffic.frames]
    summary = text(traffic.write(scratch / "long.pcap"), "summary")
    assert max(map(len, summary.splitlines())) == 120
    lists = dict(block.split("\n", 1) for block in summary.split("\n\n")[1:-1])
    assert [each.split()[0] for each in lists] == ["Brokers", "Producers", "Consumers", "Topics", "Groups", "Findings"]
    (producer,) = cells(lists["Producers (in records)"])
    assert pick(producer, "produced", "failed", "unacknowledged") == ("1", "1", "1")
    assert re.fullmatch("streams-é+x*…x+-7", producer["client_id"])
    assert re.fullmatch("2001:db8.*….*:1", producer["address"])
    assert f"(Produce from {name})" in " ".join(summary.split())


def test_summary_says_what_is_encrypted() -> None:
    summary = text(case("drills/healthy-tls-rolling-restart"), "summary")
    assert re.search(r"\nEncrypted traffic\naddress +broker_address +bytes_sent .* rtt .*\n10\..* kB .* ms", summary)


@pytest.mark.parametrize("options", [(), ("-l",)])
def test_empty_timeline(scratch: Path, options: tuple[str, ...]) -> None:
    traffic = Traffic()
    Client(traffic).produce(traffic.batch(), 0)
    quiet = traffic.write(scratch / "quiet.pcap")
    busy = case("incidents/broker-killed")
    assert text(quiet, "timeline", *options) == "No events\n"
    assert table(quiet, "timeline", options) == []
    assert text(quiet, "timeline", *options, "-o", "kafka.detect_findings:off") == "Findings are turned off\n"
    assert "No events" not in text(busy, "timeline", *options)
    assert text(busy, "timeline,frame.number == 0", *options).startswith("No events match the filter")
    assert text(case("tls-without-keys"), "timeline", *options) == "No Kafka messages could be read\n"
    assert text(case("segment-not-captured"), "timeline", *options) == "No events in what could be read\n"
