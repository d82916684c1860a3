# SPDX-License-Identifier: GPL-2.0-or-later
"""If Wireshark has no built-in Kafka dissector, the plugin registers the protocol itself.

No such build is packaged, so the tests patch a copy of libwireshark to rename the built-in dissector.
"""

import re
import subprocess
from pathlib import Path

import pytest

from tests.common.manifest import capture
from tests.common.tshark import Tshark, scratch_dir


@pytest.fixture(scope="module")
def patched() -> Tshark:
    program = Tshark().command([])[-1]
    path = subprocess.run(
        ["sh", "-c", f"command -v {program}"], capture_output=True, text=True, check=True
    ).stdout.strip()
    linked = subprocess.run(["ldd", path], capture_output=True, text=True, check=True).stdout
    found = re.search(r"(libwireshark\.so\.\d+) => (\S+)", linked)
    assert found, linked
    content = Path(found[2]).read_bytes()
    assert content.count(b"kafka") > 100
    directory = scratch_dir()
    (directory / found[1]).write_bytes(content.replace(b"kafka", b"kafkb").replace(b"Kafka", b"Kafkb"))
    return Tshark(extra_env=(("LD_LIBRARY_PATH", str(directory)),))


def count_pdus(patched: Tshark, name: str, *options: str) -> int:
    rows = patched.fields(capture(name).path, ["kafka.header_version"], options)
    return sum(len(row["kafka.header_version"]) for row in rows)


def test_builtin_is_renamed(patched: Tshark) -> None:
    protocols = [line.split("\t") for line in patched.run(["-G", "protocols"]).text.splitlines()]
    assert ["Kafka", "Kafka", "kafka"] in [columns[:3] for columns in protocols]
    assert ["Kafkb", "Kafkb", "kafkb"] in [columns[:3] for columns in protocols]


def test_default_port(patched: Tshark) -> None:
    assert count_pdus(patched, "java-4.4-produce-fetch-none") == 50


@pytest.mark.parametrize("option", [("-o", "kafka.tcp.port:19092"), ("-d", "tcp.port==19092,kafka")])
def test_other_port(patched: Tshark, option: tuple[str, str]) -> None:
    assert count_pdus(patched, "java-4.4-nonstd-port-19092", *option) == 46


def test_decode_as_over_tls(patched: Tshark) -> None:
    assert count_pdus(patched, "go-franz-4.4-tls13-dsb", "-d", "tls.port==9096,kafka") == 53


def test_preferences(patched: Tshark) -> None:
    preferences = patched.run(["-G", "currentprefs"]).text
    assert re.search(r"^#?kafka\.use_builtin: ", preferences, re.MULTILINE)
    assert re.search(r"^#?kafka\.max_request_size: 104857600", preferences, re.MULTILINE)
