# SPDX-License-Identifier: GPL-2.0-or-later
"""kafka-pcap summary, findings and timeline, and the remedies that they and report apply."""

import lzma
import re
import shutil
from pathlib import Path

import pytest

from kafka_pcap.overview import whole
from tests.common.cases import CASES, case
from tests.common.marks import sweeps
from tests.common.messages import produce_request
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import Batch
from tests.common.tables import pick, run_table, table
from tests.common.translation import tunneled_writes
from tests.common.tshark import REPO
from tests.kafka_pcap.command import Outcome, kafka_pcap
from tests.stream.transport.test_tls_order import Traffic, late

pytestmark = pytest.mark.usefixtures("installed", "worker_threads")

LOST = REPO / "captures/findings/lost-records.pcap.gz"
IN_WINDOWS = "--window-size=400K"
REASSEMBLED = "reassembled TLS segments that were out of order (-o tcp.reassemble_out_of_order:TRUE)"


@pytest.fixture
def runs(monkeypatch) -> list[tuple]:
    """Collects the arguments of each run of tshark on a whole capture."""
    calls, run = [], whole.run
    monkeypatch.setattr(whole, "run", lambda *arguments: calls.append(arguments) or run(*arguments))
    return calls


def remedies(result: Outcome) -> list[str]:
    return re.findall(r"^kafka-pcap: note: (.* \(-[od] \S+\))$", result.stderr, re.M)


@pytest.mark.parametrize("output_format", ["text", "csv", "json"])
@pytest.mark.parametrize("name", ["summary", "findings", "timeline"])
def test_output_is_that_of_the_plugin(runs, name: str, output_format: str) -> None:
    result = kafka_pcap(name, LOST, "--format", output_format)
    assert (result.status, result.stdout) == (0, run_table(LOST, name, [], output_format, check_stderr=False).text)
    assert "309" in result.stdout and len(runs) == 1


@pytest.mark.slow
def test_options_reach_the_table() -> None:
    path = CASES / "measured/range-assignor.pcapng.xz"
    assert "Observed" in kafka_pcap("findings", path, "--group", "assay-results").stdout
    assert "Observed" not in kafka_pcap("findings", path, "--full", "0").stdout
    hidden = kafka_pcap("findings", path, "--topic", 'a",b')
    assert hidden.stdout.startswith("No findings match") and "note: the filter hides 1 finding" in hidden.stderr
    for name in "findings", "timeline":
        assert kafka_pcap(name, LOST, IN_WINDOWS, "--format=json", "--topic=positions").rows
        assert not kafka_pcap(name, LOST, IN_WINDOWS, "--format=json", "--topic=other").rows
    assert "--topic can be given only once" in kafka_pcap("findings", LOST, "--topic=a", "--topic=b").stderr
    assert re.match(r"error: .*\n\nMeasured", kafka_pcap("findings", LOST, IN_WINDOWS, "--full=0").stdout)


@pytest.mark.slow
def test_merged_tables_explain_a_selection() -> None:
    inputs = LOST, REPO / "captures/deployment/before.pcap.xz"
    misspelled = kafka_pcap("findings", *inputs, "--topic=position").stderr
    assert "check its name" in misspelled and "note: the filter hides 1 finding\n" in misspelled
    in_one_capture = kafka_pcap("timeline", *inputs, "--topic=orders").stderr
    assert "check its name" not in in_one_capture and "hides 1 event\n" in in_one_capture


def test_invalid_options_are_named() -> None:
    for option, error in ("--ports=x", "--ports: expected TCP ports"), ("--keylog=/none", "/none: No such file"):
        result = kafka_pcap("findings", LOST, option)
        assert result.status != 0 and error in result.stderr


@pytest.mark.slow
@pytest.mark.parametrize(
    ("path", "options", "sentence"),
    [
        (REPO / "captures/deployment/before.pcap.xz", [], "No findings"),
        (LOST, ["--topic=other"], "No findings match the filter"),
        (case("tls-without-keys"), [], "No Kafka messages could be read"),
    ],
)
def test_merged_tables_say_why_there_are_no_findings(scratch: Path, path: Path, options: list, sentence: str) -> None:
    assert kafka_pcap("findings", path, *options).stdout.startswith(sentence)
    copy = shutil.copy(path, scratch)
    assert kafka_pcap("findings", path, copy, *options).stdout.startswith(sentence + "\n\nMeasured in ")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "statuses"),
    [
        ("drills/record-too-large", [20, 20, 20]),
        ("drills/poll-timeout", [0, 20, 20]),
        ("drills/never-commits", [0, 0, 20]),
        ("setups/both-sides-of-nat", [0, 0, 0]),
        ("tls-without-keys", [21, 21, 21]),
    ],
)
def test_exit_statuses(scratch: Path, name: str, statuses: list[int]) -> None:
    assert kafka_pcap("ingest", case(name), "-o", scratch / "out").status == 0
    for command, path in ("summary", case(name)), ("findings", case(name)), ("timeline", scratch / "out"):
        assert [kafka_pcap(command, path, "--fail", level).status for level in ("error", "warning", "note")] == statuses
        assert kafka_pcap(command, path).status == 0


@pytest.mark.slow
@pytest.mark.parametrize("options", [[], ["--window-size=200K"]])
@pytest.mark.parametrize("compress", [bytes, lzma.compress])
def test_truncated_file_is_read_up_to_the_error(runs, scratch: Path, compress, options: list[str]) -> None:
    path = scratch / "truncated.pcap"
    path.write_bytes(compress(case("measured/all-writes-fail").read_bytes())[:-41])
    result = kafka_pcap("findings", path, "--format=json", *options)
    assert result.status == 0 and f"warning: {path}: truncated after frame" in result.stderr and result.rows
    assert bool(runs) != bool(options)


def test_other_file_is_an_error() -> None:
    result = kafka_pcap("findings", REPO / "LICENSE")
    assert result.status == 2 and not result.stdout and "isn't a capture file" in result.stderr


@pytest.mark.slow
def test_large_capture_and_ingested_folder(runs, scratch: Path) -> None:
    assert kafka_pcap("ingest", LOST, "-o", scratch / "out").status == 0
    for inputs in [LOST, IN_WINDOWS], [scratch / "out"], [LOST, REPO / "captures/java-4.4-transactions.pcapng"]:
        row, *_ = kafka_pcap("findings", *inputs, "--format=json").rows
        assert pick(row, "kind", "file") == ("acked-records-lost", str(LOST))
        assert "acknowledged records of positions-0 were lost" in kafka_pcap("findings", *inputs).stdout
        assert "leader changed from broker 3 to broker 1" in kafka_pcap("timeline", *inputs).stdout
    for inputs in [LOST, IN_WINDOWS], [scratch / "out"]:
        summary = kafka_pcap("summary", *inputs)
        assert summary.status == 1 and f"run: kafka-pcap report {inputs[0]}" in summary.stderr
    assert not runs
    for option in "--topic=positions", "--ports=6667":
        assert "need the captures" in kafka_pcap("findings", scratch / "out", option).stderr


def test_advice_on_topic_names_works() -> None:
    path = CASES / "deployments/shop-midstream.pcap.xz"
    unnamed = kafka_pcap("summary", path)
    advice = re.search(r"--pref '(uat:\S+)'", unnamed.stderr)[1]
    topic_id = re.search(r"\bID ([\w-]{22})", unnamed.stdout)[1]
    named = kafka_pcap("summary", path, "--pref", advice.replace('"ID"', f'"{topic_id}"'))
    assert "NAME" in named.stdout and topic_id not in named.stdout


def test_ingested_folder_repeats_its_warnings(scratch: Path) -> None:
    kafka_pcap("ingest", case("tls-without-keys"), "-o", scratch / "out")
    assert re.search("warning: .* not decrypted", kafka_pcap("findings", scratch / "out").stderr)


@pytest.mark.parametrize(
    ("name", "remedy"),
    sweeps(
        [
            ("broker-on-irc-port", "read Kafka traffic on another protocol's port (-d tcp.port==6667,kafka)"),
            ("vxlan-on-port-14789", "read the traffic in a VXLAN tunnel (-d udp.port==14789,vxlan)"),
        ],
        quick=1,
    ),
)
def test_remedies(runs, scratch: Path, name: str, remedy: str) -> None:
    path = case(f"setups/{name}")
    expected = table(path, "summary", remedy.rpartition("(")[2][:-1].split(), check_stderr=False)
    assert expected != table(path, "summary", check_stderr=False)
    result = kafka_pcap("summary", path, "--format=json")
    assert (result.rows, remedies(result), len(runs)) == (expected, [remedy], 2)
    assert "warning" not in result.stderr

    report = kafka_pcap("report", path, "-o", scratch / "report.html")
    assert (report.status, remedies(report)) == (0, [remedy]) and "warning" not in report.stderr
    assert remedy.rpartition("(")[2][:-1] in (scratch / "report.html").read_text(encoding="utf-8")
    assert remedies(kafka_pcap("timeline", path, LOST)) == [remedy]


def test_reordered_plaintext_is_read_once(runs) -> None:
    result = kafka_pcap("summary", case("setups/saturated-uplink"))
    assert (remedies(result), len(runs)) == ([], 1) and "warning" not in result.stderr


def test_reordered_tls_is_read_again_unless_the_user_objects(scratch: Path) -> None:
    """The plugin does not order the handshake on a port that is not known to be Kafka's."""
    traffic = Traffic(scratch)
    del traffic.peers[0]
    path = traffic.add(late(6, 2), 31337).embed()
    result = kafka_pcap("findings", path)
    assert remedies(result) == [REASSEMBLED] and "warning" not in result.stderr
    result = kafka_pcap("findings", path, "--pref", "tcp.reassemble_out_of_order:FALSE")
    assert not remedies(result) and "use --pref tcp.reassemble_out_of_order:TRUE" in result.stderr


def test_every_port_is_remedied(scratch: Path) -> None:
    capture = Capture()
    for number, port in enumerate((6667, 3306, 5432)):
        connection = Connection(capture, client_port=40000 + number, server_port=port).open()
        for correlation_id in range(5):
            connection.request(produce_request(correlation_id, bytes(Batch()), acks=0))
    result = kafka_pcap("summary", capture.write(scratch / "ports.pcap"), "--format=json")
    assert result.rows[0]["requests"] == 15 and len(remedies(result)) > 1


def test_every_tunnel_is_remedied(scratch: Path) -> None:
    path = tunneled_writes(24789, 14789, 4789).write(scratch / "tunnels.pcap")
    result = kafka_pcap("summary", path, "--format=json")
    assert (result.rows[0]["requests"], len(remedies(result))) == (3, 2)
    preference = "vxlan.udp.port:4789,8472,24789,14789"
    assert f"use --pref {preference}\n" in kafka_pcap("ingest", path, "-o", scratch / "tables").stderr
    assert len(table(path, "topics", ["-o", preference])) == 3


def test_reordering_and_a_gap_need_no_remedy(scratch: Path) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    for number in range(20):
        if number == 5:
            connection.skip("client", 1000)
        first, *_, last = connection.request(produce_request(number, bytes(Batch()), acks=0), 40)
        if number == 2:
            (one, a), (other, b) = capture.frames[first - 1], capture.frames[last - 1]
            capture.frames[first - 1], capture.frames[last - 1] = (one, b), (other, a)
    result = kafka_pcap("summary", capture.write(scratch / "gap.pcap"), "--format=json")
    assert result.rows[0]["requests"] == 20 and not remedies(result) and "reordered" not in result.stderr
