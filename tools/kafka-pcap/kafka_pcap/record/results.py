# SPDX-License-Identifier: GPL-2.0-or-later
"""Tells the user what was recorded and what is unreadable."""

import json
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

from kafka_pcap import plugin, workers
from kafka_pcap.captures import PACKET_COST
from kafka_pcap.console import Error, log
from kafka_pcap.record.connections import Connection, Connections, Outcome
from kafka_pcap.record.packets import Endpoint, describe

REMEDIES = {
    Outcome.NO_KEYS: (
        "Unless it belongs to another process, the client does not log its keys:",
        "- Go: set KeyLogWriter in its tls.Config to the file that $SSLKEYLOGFILE names, opened for appending",
        "- Java: give the agent with --java-agent, if it was not loaded",
        "- a stripped program with OpenSSL built in: use a build with symbols",
        "- any client: log the keys on the broker, and add --keylog FILE (see docs/tls.md)",
    ),
}
MAX_WARNINGS = 10


class Warnings:
    """Reports the first unreadable connection to each server, and gives each remedy once."""

    def __init__(self) -> None:
        self._reported: set[tuple[Endpoint, Outcome]] = set()

    def unreadable(self, connection: Connection) -> None:
        server, outcome = connection.server, connection.outcome
        if (server, outcome) in self._reported or len(self._reported) >= MAX_WARNINGS:
            return
        log(f"warning: the connection from {describe(connection.client)} to {describe(server)} is {outcome.value}")
        if all(outcome is not earlier for _, earlier in self._reported):
            for line in REMEDIES.get(outcome, ()):
                log(line)
        self._reported.add((server, outcome))


def format_ports(ports: list[range]) -> str:
    return ",".join(f"{span[0]}-{span[-1]}" if len(span) > 1 else str(span[0]) for span in ports)


def plural(number: int, one: str, several: str) -> str:
    return f"{number:,} {one if number == 1 else several}"


def print_counts(output: str, connections: Connections, dropped: int | None, ports: str) -> None:
    """`dropped` is a number of packets, or None if it is unknown."""
    drops = "an unknown number" if dropped is None else f"{dropped:,}"
    name = "standard output" if output == "-" else output
    log(f"wrote {plural(connections.packet_count, 'packet', 'packets')} to {name}; {drops} dropped")
    if dropped:
        log("warning: a TLS connection is unreadable after a dropped packet; capture less with --port or --interface")
    counts = connections.outcomes
    if counts.total() > 0:
        parts = [f"{counts[outcome]:,} {outcome.value}" for outcome in Outcome if counts[outcome]]
        log(f"{plural(counts.total(), 'connection', 'connections')}: {', '.join(parts)}")
    if counts.total() == counts[Outcome.ALREADY_OPEN]:
        log(f"warning: no connection was opened to ports {ports}; if the brokers use others, give them with --port")


def _warn_about_other_ports(summary: Path, ports: list[range]) -> None:
    """The brokers that Metadata lists need not have the port of the bootstrap server."""
    rows = map(json.loads, summary.read_bytes().splitlines())
    texts = {(row["address"] or "").rpartition(":")[2] for row in rows if row["section"] == "broker"}
    missing = sorted(int(text) for text in texts if text.isdecimal() and not any(int(text) in span for span in ports))
    if missing:
        option = format_ports([*ports, *(range(port, port + 1) for port in missing)])
        log(f"warning: the brokers advertise ports that were not captured; record again with --port {option}")


def _run_findings(command: list[str], ports: list[range]) -> None:
    with tempfile.TemporaryDirectory(prefix="kafka-pcap-") as folder:
        summary = Path(folder, "summary.json")
        command = [*command, "-z", f"kafka,summary,contents=no,format=json,output={plugin.quote(summary)}"]
        result = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True)
        for line in plugin.diagnostics(result.stderr):
            if not line.startswith("kafka,summary: "):
                log(line.replace("kafka,findings: note: ", "").replace("kafka,findings: ", "warning: "))
        if result.returncode != 0:
            raise Error(f"tshark ended with status {result.returncode}")
        _warn_about_other_ports(summary, ports)
    sys.stderr.buffer.write(result.stdout)


def print_findings(tshark: str, capture: Path, connections: Connections, ports: list[range]) -> None:
    """Prints the findings to standard error, or else why it could not, and the command that does."""
    options = ["-r", str(capture), "-n", "-q", "-z", "kafka,findings"]
    # Without a single request, only its port shows that a failed connection was meant for Kafka.
    if used := sorted(port for port in connections.server_ports if any(port in span for span in ports)):
        options += ["-o", f"kafka.tcp.ports:{','.join(map(str, used))}"]
    try:
        if capture.stat().st_size + connections.packet_count * PACKET_COST > workers.available_memory() // 2:
            raise Error("too little memory")
        log("checking the capture; Ctrl+C skips this")
        _run_findings([plugin.find_tshark(tshark), *options], ports)
    except (Error, OSError, KeyboardInterrupt) as error:
        log(f"the capture was not checked ({str(error) or 'interrupted'}); run: {shlex.join([tshark, *options])}")
