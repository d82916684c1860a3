# SPDX-License-Identifier: GPL-2.0-or-later
"""The results in docs/recipes.md agree with the bytes of the captures, and its script decodes hex dumps."""

import json
import os
import shlex
import subprocess
from collections import Counter
from dataclasses import replace
from pathlib import Path

import pytest

from tests.common.manifest import capture
from tests.common.marks import sweeps
from tests.common.messages import metadata_request, metadata_response
from tests.common.splitter import PRODUCE, Pdu, produce_acks, split
from tests.common.tshark import Tshark
from tests.project.docs.examples import RECIPES, Command, commands, recipe
from tests.project.installer.test_kafka_pcap_environment import script


def example(name: str) -> Command:
    (command,) = (command for command in commands() if command.page == RECIPES and name in command.text)
    return command


def messages(name: str) -> list[Pdu]:
    return split(capture(name).path, capture(name).ports)


def produce_requests(name: str) -> list[Pdu]:
    return [pdu for pdu in messages(name) if pdu.api_key == PRODUCE and pdu.client_id]


def test_largest_sender() -> None:
    name, sizes = "connect-4.4-two-workers", Counter()
    for request in produce_requests(name):
        sizes[request.client_id.decode(), produce_acks(request)] += request.length
    (row,) = map(json.loads, example(name).output)
    assert (row["client_id"], row["acks"]) == sizes.most_common(1)[0][0]
    assert row["version"] in capture(name).client


def test_the_topics_of_a_sender_are_added() -> None:
    rows = [{"address": "a", "client_id": client, "bytes": size} for client, size in (("x", 2), ("y", 3), ("x", 2))]
    jq = example("max_by").stages[1]
    output = subprocess.run(jq, input="".join(map(json.dumps, rows)), capture_output=True, text=True, check=True).stdout
    assert [json.loads(line)["client_id"] for line in output.splitlines()] == ["x", "x"]


def test_latency() -> None:
    name = "java-4.4-produce-fetch-gzip"
    command = example(name)
    rows = [json.loads(line) for line in replace(command, text=command.text.partition("|")[0]).run()]
    times = {pdu.frame: pdu.time_ns for pdu in messages(name)}
    ages = [(times[row["frame"]] - row["ts"] * 10**6) / 1e9 for row in rows]
    assert [row["age"] for row in rows] == pytest.approx(ages, abs=1e-6)
    assert [json.loads(line)["ms"] for line in command.output] == [round(age * 1000) for age in ages]
    assert all(f" {age * 1000:.0f} ms" in RECIPES.read_text(encoding="utf-8") for age in ages)


def test_removed_versions() -> None:
    """KIP-896 removed Produce v0 to v2, Fetch v0 to v3, and JoinGroup v0 and v1."""
    name = "broker-3.9-downconvert-client-0.9"
    apis = {0: ("Produce", 3), 1: ("Fetch", 4), 11: ("JoinGroup", 2)}
    used = sorted({(pdu.api_key, pdu.api_version) for pdu in messages(name) if pdu.api_key in apis})
    (row,) = map(json.loads, example(name).output)
    assert row["removed"] == [f"{apis[key][0]} v{v} (removed in 4.0)" for key, v in used if v < apis[key][1]]
    assert replace(example(name), text=example(name).text.replace(name, "java-4.4-transactions")).run() == []


def xxd(data: bytes) -> str:
    return subprocess.run(["xxd"], input=data, capture_output=True, check=True).stdout.decode()


def decode(folder: Path, *files: Path) -> subprocess.CompletedProcess[str]:
    script(folder / "bin/tshark", f'exec {shlex.join(Tshark().command([]))} "$@"')
    command = ["sh", "-c", recipe("sh"), "decode.sh", *files]
    environment = {"PATH": f"{folder}/bin:{os.environ['PATH']}"}
    return subprocess.run(command, env=environment, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("count", [1, 2], ids=["request", "exchange"])
@pytest.mark.parametrize("start", [0, 4], ids=["prefix", "no prefix"])
@pytest.mark.parametrize(
    "dump",
    sweeps([bytes.hex, lambda data: data.hex(" ").upper(), lambda data: data.hex(":"), xxd], quick=1),
    ids=["plain", "spaces", "colons", "xxd"],
)
def test_hex_dump(dump, start: int, count: int, tmp_path: Path) -> None:
    topics = ["cafe" * 20]  # It has repeated lines, and its text looks like hex.
    files = [tmp_path / "request.hex", tmp_path / "response.hex"][:count]
    for path, data in zip(files, (metadata_request(7, topics), metadata_response(7, topics)), strict=False):
        path.write_text(dump(data[start:]))
    result = decode(tmp_path, *files)
    assert result.returncode == 0
    titles = [line for line in result.stdout.splitlines() if line.startswith("Kafka")]
    assert titles == ["Kafka (Metadata v1 Request)", "Kafka (Metadata v1 Response)"][:count]
    assert result.stdout.count(f"Topic Name: {topics[0]}\n") == count
    assert "Expert Info" not in result.stdout


def test_request_larger_than_a_packet(tmp_path: Path) -> None:
    (path := tmp_path / "request.hex").write_text(metadata_request(7, [f"{n:0100}" for n in range(3000)]).hex())
    assert decode(tmp_path, path).stdout.count("Topic Name: ") == 3000


def test_truncated_request_is_rejected(tmp_path: Path) -> None:
    (path := tmp_path / "request.hex").write_text(metadata_request(7, ["orders"] * 5)[:20].hex())
    result = decode(tmp_path, path)
    assert (result.returncode, result.stdout) == (1, "") and "not a whole request" in result.stderr


@pytest.mark.parametrize(
    "content",
    [None, "", "00000000  00 00 00 0e  |....|\n", "000000 00 0e\n"],
    ids=["missing", "empty", "hexdump", "od"],
)
def test_other_text_is_rejected(content: str | None, tmp_path: Path) -> None:
    path = tmp_path / "request.hex"
    if content is not None:
        path.write_text(content)
    result = decode(tmp_path, path)
    assert (result.returncode, result.stdout) == (1, "") and "not a hex dump" in result.stderr
