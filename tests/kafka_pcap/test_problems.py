# SPDX-License-Identifier: GPL-2.0-or-later
"""kafka-pcap acts on the kinds and counts of warnings, whatever their wording."""

import json
import re
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from kafka_pcap import convert, merge, problems, remedies
from kafka_pcap.problems import Problem, summarize
from kafka_pcap.record.results import IRRELEVANT_REMEDIES
from tests.common.cases import case
from tests.common.tables import pick
from tests.common.tshark import REPO, Tshark, scratch_dir
from tests.history.test_topic_inference import fetch, produce, write
from tests.kafka_pcap.command import kafka_pcap
from tests.kafka_pcap.conftest import wrap

pytestmark = pytest.mark.usefixtures("installed", "worker_threads")


def read_sources(folder: str, pattern: str) -> str:
    return "".join(path.read_text(encoding="utf-8") for path in (REPO / folder).rglob(pattern))


@pytest.fixture(scope="module")
def reworded(tshark: Tshark) -> str:
    """The option for a tshark whose plugin has its warnings, titles and help in capital letters."""
    command = tshark.command([])
    (setting,) = (word for word in command if word.startswith("WIRESHARK_PLUGIN_DIR="))
    folder = shutil.copytree(setting.partition("=")[2], scratch_dir() / "plugins")
    sources = re.sub(
        r'"\s+"', "", read_sources("plugin/analyzer/report", "*.c") + read_sources("plugin/analyzer/findings", "*.c")
    )
    phrases = {text.encode() for text in re.findall(r'"([^"\n]*(?:[a-z] [a-z]|use \{)[^"\n]*)"', sources)}
    for path in folder.rglob("kafka.so"):
        content = path.read_bytes()
        for phrase in sorted(phrases, key=len, reverse=True):
            # The last word stays, because the linker may share it with an identifier.
            shouted = re.sub(rb"(?<!\S)[A-Za-z]+(?=[,;]? )", lambda word: word[0].upper(), phrase)
            content = content.replace(b"\0" + phrase, b"\0" + shouted)
        path.write_bytes(content)
    return f"--tshark={wrap([f'WIRESHARK_PLUGIN_DIR={folder}' if word == setting else word for word in command])}"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "options", "expected"),
    [
        ("setups/vxlan-on-port-14789", [], "(-d udp.port==14789,vxlan)"),
        ("tls-without-keys", [], "--keylog FILE"),
        ("setups/both-sides-of-nat", ["--window-size=60K", "--topic=other"], "CHECK ITS name"),
    ],
)
def test_rewording_changes_only_words(reworded: str, name: str, options: list[str], expected: str) -> None:
    before, after = (kafka_pcap("findings", case(name), "--fail=note", *options, *more) for more in ([], [reworded]))
    assert before != after and expected in after.stderr
    assert str(before).lower() == str(after).lower()


@pytest.mark.slow
def test_reworded_title_keeps_its_mark_in_the_chart(reworded: str, scratch: Path) -> None:
    assert kafka_pcap("report", case("measured/range-assignor"), "-o", scratch / "a.html", reworded).status == 0
    page = (scratch / "a.html").read_text(encoding="utf-8")
    assert "#1: " + re.search(r"THE LAG OF GROUP assay-results GREW TO [A-Za-z ]*(\d+)", page)[1] in page


@pytest.mark.slow
def test_reworded_warning_keeps_its_name_out_of_the_report(reworded: str, scratch: Path) -> None:
    path = write(scratch, [(produce, "payroll", 3), (fetch, 3, 0, 3), (produce, "other", 3)])
    result = kafka_pcap("report", path, "-o", scratch / "a.html", reworded)
    assert re.search(r"LATER WITHDRAWN.*payroll", result.stderr)
    shown = re.findall(r"LATER WITHDRAWN[^<]*", (scratch / "a.html").read_text(encoding="utf-8"))
    assert shown and "payroll" not in str(shown)


@pytest.mark.slow
def test_counts_of_chunks_are_added(reworded: str, scratch: Path) -> None:
    def count(*options: str) -> tuple:
        kafka_pcap("ingest", case("setups/mirror-truncates-jumbo-frames"), "-o", scratch / "out", *options)
        query = "SELECT *, lower(message) AS text FROM warnings WHERE kind = 'truncated-upstream'"
        (row,) = kafka_pcap("sql", scratch / "out", query, "--format=json").rows
        return pick(row, "count", "unit", "text")

    assert count() == count("--chunk-size=100K", "--overlap=30K", reworded)
    assert len(list(scratch.glob("out/chunks/*/messages.parquet"))) > 1


def test_kinds_are_documented_and_exist() -> None:
    call = r'(?:KAFKA_(?:WARN|NOTE)\([^,]+,|\.kind =)\s+"([\w-]+)"[,;]'
    in_plugin = set(re.findall(call, read_sources("plugin/analyzer/report", "*.c")))
    own = re.findall(
        r'\((?:"error" if \w+ else )?"(?:error|warning|note)", "([\w-]+)"',
        read_sources("tools", "kafka_pcap/*.py") + read_sources("tools", "kafka_pcap/overview/*.py"),
    )
    page = (REPO / "docs/scripts.md").read_text(encoding="utf-8").partition("### Kinds")[2]
    assert set(re.findall(r"`([\w-]+)`(?!:)", page)) == in_plugin.union(own, merge.GAPS, merge.ROUTINE)
    used = *problems.NO_MESSAGES, *problems.OWN_WORDING, *remedies.RULES, *convert.KEPT_NOTES, *IRRELEVANT_REMEDIES
    assert set(used) <= in_plugin


@pytest.mark.parametrize(
    ("option", "own"),
    [("-o a.b:TRUE", "--pref a.b:TRUE"), ("-d tcp.port==1,kafka", "--ports 1"), ("-z expert", "tshark -z expert")],
)
def test_options_are_those_of_kafka_pcap(scratch: Path, option: str, own: str) -> None:
    row = {"severity": "warning", "kind": "new", "problem": "a", "remedy": f"try {option} now", "option": option}
    (scratch / "rows").write_text(json.dumps(row))
    assert [each.message for each in problems.read_table(scratch / "rows")] == [f"a; try {own} now"]


def lost(count: int, unit: str, **fields) -> Problem:
    text = f"{count} {'was' if count == 1 else 'were'} lost"
    return Problem("warning", "lost", text, count=count, unit=unit, template="{count} were lost", **fields)


EMPTY, ONLY_TLS = Problem("warning", "no-messages", "empty"), Problem("warning", "only-tls", "encrypted")


@pytest.mark.parametrize(
    ("chunks", "expected"),
    [
        ([EMPTY, EMPTY], ["empty"]),
        ([EMPTY, ONLY_TLS], ["encrypted"]),
        ([lost(1, "messages"), EMPTY, lost(12, "messages")], ["13 were lost"]),
        ([lost(1, "connections"), lost(3, "connections")], ["at least 3 were lost"]),
        ([lost(1, "messages", table="kafka,batches")] * 2, ["at least 1 was lost"]),
        ([replace(lost(2, "messages"), kind="short-overlap")] * 2, ["at least 2 were lost"]),
        ([lost(2, "messages", filter=each) for each in "aab"], ["4 were lost", "2 were lost"]),
    ],
)
def test_warnings_of_chunks_are_condensed(chunks: list[Problem], expected: list[str]) -> None:
    assert [each.message for each in summarize([[each] for each in chunks])] == expected


@pytest.mark.usefixtures("installed")
@pytest.mark.parametrize("command", ["findings", "summary", "compare", pytest.param("report", marks=pytest.mark.slow)])
def test_one_warning_about_keys(scratch: Path, command: str) -> None:
    paths = (case(f"incidents/{name}-tls") for name in ("closed-at-fixed-age", "flush-each-record"))
    stderr = kafka_pcap(command, *paths, *(["-o", scratch / "a.html"] if command == "report" else [])).stderr
    (line,) = (line for line in stderr.splitlines() if "TLS" in line)
    assert "36 TLS connections" in line and "kafka-pcap record" in line and "--keylog FILE" in line


@pytest.mark.parametrize("kind", problems.NO_KEYS)
def test_chunks_have_one_warning_about_keys(kind: str) -> None:
    (found,) = summarize([[replace(ONLY_TLS, count=3, option="a")], [replace(ONLY_TLS, kind=kind, count=2)]])
    assert (found.kind, found.problem) == (kind, "at least 3 TLS connections were not decrypted")


@pytest.mark.parametrize("options", [[], ["--window-size=20K"]], ids=["whole", "windows"])
def test_tls_on_an_unusual_port_names_the_option(options: list[str]) -> None:
    path = case("measured/tls-on-port-443")
    result = kafka_pcap("findings", path, *options)
    assert "Measured in" not in result.stdout and "add --ports 443 to measure it" in result.stderr
    assert "to 10.40.2.80:443" in kafka_pcap("findings", path, "--ports=443", *options).stdout
