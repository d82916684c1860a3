# SPDX-License-Identifier: GPL-2.0-or-later
"""The conventions that all commands share."""

import re
import shlex
import textwrap
from pathlib import Path

import pytest

from kafka_pcap import __version__, plugin
from kafka_pcap.cli import COMMANDS
from tests.common.marks import sweeps
from tests.common.tshark import REPO
from tests.kafka_pcap.command import kafka_pcap
from tests.project.docs.examples import PAGES

NAMES = [name for name, *_ in COMMANDS]
CAPTURE = REPO / "captures/findings/lost-records.pcap.gz"


def test_version_is_that_of_the_plugin() -> None:
    version = re.search(r"^ +VERSION (\S+)", (REPO / "CMakeLists.txt").read_text(encoding="utf-8"), re.M)[1]
    assert kafka_pcap("--version").stdout == f"kafka-pcap {version}\n"


@pytest.mark.parametrize(
    "command", sweeps(["findings", "compare {0}", "report -o out.html", "ingest -o out", "redact -o out"], quick=1)
)
def test_plugin_of_another_version_is_named_once(installed, worker_threads, scratch, monkeypatch, command: str) -> None:
    monkeypatch.chdir(scratch)
    monkeypatch.setattr(plugin, "__version__", "0.9.1")
    plugin.check_version.cache_clear()
    result = kafka_pcap(*command.format(CAPTURE).split(), CAPTURE)
    warning = f"warning: the plugin is version {__version__}, but kafka-pcap is 0.9.1; install the same version"
    assert (result.status, result.stderr.count(warning)) == (0, 1)


@pytest.mark.parametrize("name", [name for name in NAMES if name != "sql"])
def test_misspelled_option_is_named(name: str) -> None:
    result = kafka_pcap(name, "--port", "9092", "-o", "out", "input")
    error, usage = result.stderr.splitlines()
    assert (result.status, error) == (2, f"kafka-pcap {name}: error: unknown option --port; did you mean --ports?")
    assert usage.startswith(f"usage: kafka-pcap {name} ") and "chunk" not in usage


def test_options_of_the_application_are_not_blamed() -> None:
    assert "required: -o/--output" in kafka_pcap("record", "--", "app", "--verbose").stderr


def test_tuning_options_come_last() -> None:
    main, tuning = kafka_pcap("report", "--help").stdout.split("tuning for large captures:")
    assert not re.search("chunk|Dask|worker", main) and "--chunk-size" in tuning


@pytest.mark.parametrize("command", ["findings", "summary", "timeline", "report -o out.html", "compare x"])
def test_missing_file(installed, scratch, monkeypatch, command: str) -> None:
    monkeypatch.chdir(scratch)
    result = kafka_pcap(*command.split(), "x")
    assert result.status == 1
    assert re.fullmatch(r"kafka-pcap: error: (.*/)?x: No such file or directory\n", result.stderr)


@pytest.mark.slow
def test_times_in_sql_are_those_of_the_plugin(installed, worker_threads, scratch) -> None:
    ingest = kafka_pcap("ingest", CAPTURE, "-o", scratch / "out")
    assert ingest.status == 0 and not re.search("chunk|window|part", ingest.stderr)
    query = "SELECT time, time::TIMESTAMP AS plain FROM timeline WHERE frame = 61"
    text, csv, json = (kafka_pcap("sql", scratch / "out", query, "--format", name) for name in ("text", "csv", "json"))
    (shown,) = re.findall(r"^ +61  (.* UTC) ", kafka_pcap("timeline", CAPTURE).stdout, re.M)
    (time,) = [row["time"] for row in kafka_pcap("timeline", CAPTURE, "--format=json").rows if row["frame"] == 61]
    assert text.stdout.splitlines()[1] == f"{shown}  {shown}"
    assert csv.stdout.splitlines()[1] == f"{time:.6f},{time:.6f}"
    assert json.rows == [{"time": time, "plain": time}]


@pytest.mark.parametrize(
    "page", [page for page in PAGES if "$ kafka-pcap" in page.read_text(encoding="utf-8")], ids=lambda page: page.name
)
def test_documented_commands(installed, worker_threads, scratch, monkeypatch, page: Path) -> None:
    monkeypatch.chdir(REPO)
    text = page.read_text(encoding="utf-8")
    examples = re.findall(r'^    \$ kafka-pcap ((?:[^"\n]|"[^"]*")*)\n((?:\n?    [^$].*\n)*)', text, re.M)
    assert len(examples) == text.count("$ kafka-pcap")
    for command, output in examples:
        result = kafka_pcap(*(scratch / word if word == "incident" else word for word in shlex.split(command)))
        assert (result.status, result.stdout) == (0, textwrap.dedent(output))
