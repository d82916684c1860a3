# SPDX-License-Identifier: GPL-2.0-or-later
"""What kafka-pcap redact keeps, what it says, and how it fails."""

import fcntl
import os
import pty
import re
import signal
import ssl
import struct
import subprocess
import termios
import zlib
from contextlib import suppress
from pathlib import Path

import pytest

from tests.common.broker import wait_until
from tests.common.manifest import capture
from tests.common.messages import produce_request, produce_response
from tests.common.pcap_reader import frames
from tests.common.pcap_writer import Capture, Connection
from tests.common.privileges import require
from tests.common.records import GZIP, Batch, Record, compressed_batch, encode_records
from tests.common.tables import run_table, table, to_hex
from tests.common.tls import Tls
from tests.common.tshark import REPO, Tshark, scratch_dir
from tests.kafka_pcap.redact.running import COMMAND, redact, run

pytestmark = pytest.mark.usefixtures("installed")

SAMPLE = capture("java-4.4-produce-fetch-gzip").path
RECORDS = [
    Record(0, b"k", b"first value", [(b"trace", b"first value")]),
    Record(1, b"l", b"other value"),
    Record(2, b"k", b"first value"),
    Record(3, None, b""),
]


def produce(*batches: Batch) -> Path:
    traffic = Capture()
    connection = Connection(traffic).open()
    for number, batch in enumerate(batches):
        connection.request(produce_request(number, bytes(batch)))
        connection.response(produce_response(number))
    return traffic.write(scratch_dir() / "produce.pcap")


def test_frames_keep_their_times_and_lengths_and_get_correct_checksums(tshark: Tshark) -> None:
    before = SAMPLE.read_bytes()
    output, _ = redact(SAMPLE)
    original, redacted = ([(f.time_ns, len(f.data), f.wire_length) for f in frames(path)] for path in (SAMPLE, output))
    assert redacted == original
    statuses = tshark.fields(output, ["tcp.checksum.status"], ["-o", "tcp.check_checksum:TRUE"])
    assert {row["tcp.checksum.status"][0] for row in statuses} == {"1"}
    assert SAMPLE.read_bytes() == before
    assert output.stat().st_mode & 0o077 == 0


def test_the_built_in_dissector_reads_the_records() -> None:
    sample, fields = capture("broker-2.3-java-lz4"), ["kafka.message_size", "kafka.offset"]
    original, redacted = (
        Tshark(plugin=False).fields(path, fields, ["-d", f"tcp.port=={min(sample.ports)},kafka"])
        for path in (sample.path, redact(sample.path)[0])
    )
    assert redacted == original
    assert any(len(row["kafka.offset"]) > 3 for row in original)


def test_equal_values_stay_equal_within_one_capture_only(unforked: Path) -> None:
    path = produce(Batch(RECORDS), compressed_batch(RECORDS, GZIP, zlib.compress(encode_records(RECORDS), 0, 31)))
    rows, again = (table(redact(path, "--tshark", unforked)[0], "records") for _ in range(2))
    keys, values = [to_hex(row, "key") for row in rows], [row["payload"] for row in rows]
    assert (keys[:4], values[:4]) == (keys[4:], values[4:])
    assert keys[0] == keys[2] != keys[1] and keys[3] is None
    assert values[0] == values[2] != values[1] and values[3] == ""
    assert rows[0]["headers"] == ["trace", values[0]]
    assert re.fullmatch(r"\w{6}xxxxx", values[0])
    assert again[0]["payload"] != values[0]


def test_records_without_space_for_serial_numbers_are_not_compared() -> None:
    records = [Record(0, None, b"x" * 500)]
    tight = compressed_batch(records, GZIP, zlib.compress(encode_records(records), 9, 31))
    output, messages = redact(produce(tight))
    assert "1 of 1 compressed batch had no space" in messages
    assert [row["payload"] for row in table(output, "records")] == ["x" * 500]
    assert "1 record not compared" in run_table(output, "findings", output_format="text").text


@pytest.mark.parametrize("size", [1000, 500_000])
def test_a_batch_of_zeros_stays_valid(size: int) -> None:
    records = [Record(0, None, bytes(size))]
    output, _ = redact(produce(compressed_batch(records, GZIP, zlib.compress(encode_records(records), 9, 31))))
    assert [row["problem"] for row in table(output, "batches")] == [None]


def test_short_values_stay_distinct() -> None:
    output, _ = redact(produce(Batch([Record(i, None, bytes([i])) for i in range(250)])))
    assert len({to_hex(row, "payload") for row in table(output, "records")}) == 250


def test_a_corrupt_batch_stays_corrupt() -> None:
    unreadable = compressed_batch(RECORDS, GZIP, b"not really gzip data, but long enough")
    output, messages = redact(produce(Batch(RECORDS, crc=1), unreadable, Batch(RECORDS, count=5), Batch(RECORDS)))
    rows = table(output, "batches", check_stderr=False)
    assert [row["problem"] for row in rows] == ["corrupt", "corrupt", "corrupt", None]
    assert "the findings are the same as the original's" in messages


def test_lost_findings_are_reported_and_the_copy_says_why() -> None:
    output, messages = redact(REPO / "captures/payloads/shop.pcap.gz")
    assert re.search(r"only in the original: error: .*orders-0.* \[poison-pill\]\n.* Observed ", messages)
    assert "addresses, host names and certificates" in messages
    part = output.with_name("part.pcapng")
    subprocess.run(["editcap", output, part, "1"], check=True)
    for path in output, part:
        text = run_table(path, "findings", output_format="text", check_stderr=False).text
        assert "contents     redacted, so poison-pill could not run" in text


@pytest.mark.parametrize("name", ["java-4.4-sasl-scram256", "go-franz-4.4-tls13-dsb", "kcat-4.4-tls-nokeys"])
def test_the_counts_cover_the_payload(tshark: Tshark, name: str) -> None:
    path = capture(name).path
    counts = re.search(r"([\d,]+) kept, ([\d,]+) destroyed", redact(path)[1]).groups()
    kept, destroyed = (int(count.replace(",", "")) for count in counts)
    lengths = tshark.fields(path, ["tcp.len"], ["-Y", "not tcp.analysis.retransmission"])
    assert kept > 0 and destroyed > 0
    assert kept + destroyed == sum(int(row["tcp.len"][0]) for row in lengths)


@pytest.mark.parametrize(
    "cipher", ["AES128-GCM-SHA256", "AES256-GCM-SHA384", "CHACHA20-POLY1305", "AES256-CCM8", "AES128-SHA256"]
)
def test_tls_1_2_ciphers(cipher: str) -> None:
    key_log = scratch_dir() / "keys"
    key_log.touch()
    tls, traffic = Tls(key_log, ssl.TLSVersion.TLSv1_2), Capture()
    for context in tls.client, tls.server:
        context.set_ciphers(f"ECDHE-ECDSA-{cipher}:@SECLEVEL=0")
    connection, send = Connection(traffic).open(), tls.connection()
    for is_client, data in send(True, produce_request(1, bytes(Batch(RECORDS)))) + send(False, produce_response(1)):
        (connection.request if is_client else connection.response)(data)
    path = traffic.write(key_log.with_name("tls.pcap"))
    assert len(table(path, "records", ["-o", f"tls.keylog_file:{key_log}"])) == len(RECORDS)
    output, messages = redact(path, "--keylog", key_log)
    is_aead = cipher != "AES128-SHA256"
    assert len(table(output, "records", check_stderr=False)) == (len(RECORDS) if is_aead else 0)
    assert ("TLS was encrypted again" if is_aead else "warning: 1 connection to port 9092: TLS was not") in messages
    if not is_aead:
        assert "do not share the keys" in run_table(output, "findings", check_stderr=False).stderr
    new_keys = key_log.with_name("new")
    new_keys.write_bytes(b"".join(re.findall(rb"CLIENT_RANDOM \w+ \w+\n", output.read_bytes())))
    assert table(path, "records", ["-o", f"tls.keylog_file:{new_keys}"], check_stderr=False) == []


def test_a_capture_that_starts_within_a_tls_handshake_stays_readable(tshark: Tshark) -> None:
    """Each starts with a message that is too short to be encrypted: ServerHelloDone, or an empty Certificate."""
    traffic, key_exchange = Capture(), b"\x10\0\0\x21\x20" + bytes(range(32))
    for port, short in enumerate((b"\x0e\0\0\0", b"\x0b\0\0\3\0\0\0"), 50000):
        connection = Connection(traffic, port)
        for send, message in (connection.response, short), (connection.request, key_exchange):
            send(b"\x16\3\3" + len(message).to_bytes(2) + message)
    path = traffic.write(scratch_dir() / "handshake.pcap")
    for each in path, redact(path)[0]:
        columns = tshark.columns(each)  # This fails if tshark reports a dissector bug.
        assert [(protocol[:3], "Fragment" in info) for _, protocol, info in columns] == [("TLS", False)] * 4


def test_a_file_that_is_truncated_is_redacted_with_a_warning() -> None:
    path = scratch_dir() / "short.pcapng"
    path.write_bytes(SAMPLE.read_bytes()[:10000])
    output, messages = redact(path)
    assert f"is truncated after frame {len(list(frames(output)))}," in messages
    assert "neither file has any findings" in messages


def assert_fails(path: Path, message: str, *options: str) -> None:
    folder = scratch_dir()
    result = run(path, folder / "out.pcapng", *options)
    assert (result.returncode, list(folder.iterdir())) == (1, [])
    assert message in result.stderr and "Traceback" not in result.stderr


@pytest.mark.slow
def test_bad_input_leaves_no_output() -> None:
    path, data = scratch_dir() / "input", SAMPLE.read_bytes()
    assert_fails(path, "is not a file")
    path.write_bytes(b"some text")
    assert_fails(path, "is neither pcap nor pcapng")
    path.write_bytes(data[:5000] + data[5001:])
    assert_fails(path, "is corrupt after frame")
    assert_fails(SAMPLE, "No such file", "--keylog", "missing.keys")
    assert_fails(SAMPLE, "kafka.missing", "--pref", "kafka.missing:1")


def script(text: str) -> Path:
    path = scratch_dir() / "tshark"
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)
    return path


@pytest.mark.slow
def test_a_failure_of_tshark_leaves_no_output() -> None:
    without_plugin = subprocess.list2cmdline(Tshark(plugin=False).command([]))
    assert_fails(SAMPLE, "the Kafka plugin is missing", "--tshark", script(f'exec {without_plugin} "$@"'))
    assert_fails(SAMPLE, "tshark failed", "--tshark", script('tshark "$@" | head -c 1000'))
    only_redaction = 'case $* in *,columns) exec tshark "$@"; esac; tshark "$@" | head -c 1000'
    assert_fails(SAMPLE, "tshark failed:", "--tshark", script(only_redaction))


def test_the_input_is_never_the_output() -> None:
    path = produce(Batch())
    before = path.read_bytes()
    path.with_name("link").symlink_to(path)
    for output in path, path.with_name("link"):
        assert "exists" in run(path, output).stderr
    assert path.read_bytes() == before


def test_a_signal_leaves_no_output() -> None:
    folder = scratch_dir()
    tshark = script('case $* in *,columns | -G*) exit; esac; echo $$ >>"$0.pids"; exec sleep 600')
    pids = tshark.with_suffix(".pids")
    with subprocess.Popen([*COMMAND, SAMPLE, "-o", folder / "out.pcapng", "--tshark", tshark]) as process:
        wait_until(lambda: pids.exists() and len(pids.read_text().split()) == 2, "tshark")
        process.send_signal(signal.SIGTERM)
    assert (process.returncode, list(folder.iterdir())) == (130, [])
    assert not any(Path("/proc", pid).exists() for pid in pids.read_text().split())


def test_a_capture_that_is_too_large_is_refused_at_once() -> None:
    path = scratch_dir() / "huge.pcapng"
    path.write_bytes(SAMPLE.read_bytes())
    os.truncate(path, 1 << 40)
    assert_fails(path, "MiB of memory")


def test_progress_is_shown_on_a_terminal() -> None:
    require("open a terminal")
    reader, terminal = pty.openpty()
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", 24, 100, 0, 0))
    text = b""
    with subprocess.Popen([*COMMAND, SAMPLE, "-o", scratch_dir() / "out.pcapng"], stderr=terminal), suppress(OSError):
        os.close(terminal)
        while data := os.read(reader, 4096):
            text += data
    os.close(reader)
    assert re.search(rb"Reading.*%.*Redacting.*%.*Writing.*%", text, re.DOTALL)
