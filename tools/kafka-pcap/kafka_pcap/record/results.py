# SPDX-License-Identifier: GPL-2.0-or-later
"""Tells the user what was recorded and what is unreadable."""

import shlex
import sys
import time
from dataclasses import replace
from pathlib import Path

from kafka_pcap import captures, problems, remedies
from kafka_pcap.console import Error, log, plural
from kafka_pcap.joined import Joined
from kafka_pcap.overview import whole
from kafka_pcap.packets import Endpoint, describe
from kafka_pcap.parquet import Row
from kafka_pcap.ports import format_ports
from kafka_pcap.record.application import Application
from kafka_pcap.record.connections import Connection, Connections, Outcome

REMEDIES = {
    Outcome.NO_KEYS: (
        "Unless it belongs to another process, the client does not log its keys:",
        "- Go: set KeyLogWriter in its tls.Config to the file that $SSLKEYLOGFILE names, opened for appending",
        "- Java: give the agent with --java-agent, if it was not loaded",
        "- a script that sets JAVA_TOOL_OPTIONS or LD_PRELOAD, or clears the environment: keep their values",
        "- a stripped program with OpenSSL built in: use a build with symbols",
        "- any client: log the keys on the broker, and add --keylog FILE (see docs/tls.md)",
    ),
}
# The kinds of warnings whose remedy does not apply, because the recording has the ports and the keys.
IRRELEVANT_REMEDIES = ("no-messages", "unrecognized-bytes", "tls-no-keys", "only-tls")
MAX_WARNINGS = 10
QUIET_TIME = 20  # Seconds without any packet, until the user is warned.
MAX_CHECK_INTERVAL = 60  # Seconds.


class Monitor:
    """Warns while the application runs, so that the user does not wait for a useless capture."""

    def __init__(self, ports: list[range]) -> None:
        self._ports = ports
        self._other_ports: set[int] = set()
        self._reported: set[tuple[Endpoint, Outcome]] = set()
        self._started = self._next_check = time.monotonic()
        self._was_quiet = False

    def report_unreadable(self, connection: Connection) -> None:
        """Reports the first such connection to each server, and gives each remedy once."""
        server, outcome = connection.server, connection.outcome
        earlier = [other for other in self._reported if other[1] is outcome]
        if (server, outcome) not in earlier and len(earlier) < MAX_WARNINGS:
            self._reported.add((server, outcome))
            log(f"warning: connection from {describe(connection.client)} to {describe(server)}: {outcome.value}")
            for line in () if earlier else REMEDIES.get(outcome, ()):
                log(line)

    def check_ports(self, application: Application, packet_count: int) -> None:
        """Notes the application's connections to other ports, at growing intervals because that can be slow."""
        now = time.monotonic()
        if now >= self._next_check:
            self._next_check = now + min((now - self._started) / 2, MAX_CHECK_INTERVAL)
            self._other_ports |= {port for port in application.remote_ports() if not _includes(self._ports, port)}
        if packet_count == 0 and now > self._started + QUIET_TIME and not self._was_quiet:
            self._was_quiet = True
            self._report_nothing("no packets have been captured yet")

    def report_ports(self, connections: Connections) -> None:
        if connections.outcomes.total() == connections.outcomes[Outcome.ALREADY_OPEN]:
            self._report_nothing("no connection was opened to the captured ports")
        else:
            self._report_other_ports()

    def _report_nothing(self, problem: str) -> None:
        log(f"warning: {problem}; if the brokers use other ports, give them with --ports")
        self._report_other_ports()

    def _report_other_ports(self) -> None:
        if ports := sorted(self._other_ports):
            listed = ", ".join(map(str, ports[:MAX_WARNINGS])) + (" and others" if ports[MAX_WARNINGS:] else "")
            log(f"the application used ports that are not captured: {listed}")


def _includes(ports: list[range], port: int) -> bool:
    return any(port in span for span in ports)


def print_counts(output: str, connections: Connections, dropped: int | None) -> None:
    """`dropped` is a number of packets, or None if it is unknown."""
    drops = "an unknown number" if dropped is None else f"{dropped:,}"
    name = "standard output" if output == "-" else output
    log(f"wrote {plural(connections.packet_count, 'packet', 'packets')} to {name}; {drops} dropped")
    if dropped:
        cause = "the reader of the pipe" if output == "-" else "the disk or CPU"
        log(f"warning: {cause} did not keep up; a TLS connection is unreadable after a dropped packet")
    if connections.dns_count:
        log(f"the capture has {plural(connections.dns_count, 'DNS packet', 'DNS packets')}, from any process")
    elif connections.with_dns:
        log("no DNS was captured; see docs/capture.md#include-dns for the reasons")
    counts = connections.outcomes
    if counts.total() > 0:
        parts = [f"{counts[outcome]:,} {outcome.value}" for outcome in Outcome if counts[outcome]]
        log(f"{plural(counts.total(), 'connection', 'connections')}: {', '.join(parts)}")


def _warn_about_other_ports(rows: list[Row], ports: list[range]) -> None:
    """The brokers that Metadata lists need not have the port of the bootstrap server."""
    texts = {(row["address"] or "").rpartition(":")[2] for row in rows if row["section"] == "broker"}
    missing = sorted(int(text) for text in texts if text.isdecimal() and not _includes(ports, int(text)))
    if missing:
        option = format_ports([*ports, *(range(port, port + 1) for port in missing)])
        log(f"warning: the brokers advertise ports that were not captured; record again with --ports {option}")


def _run_findings(tshark: str, capture: Path, arguments: remedies.Arguments, ports: list[range]) -> None:
    tables = {"findings": "", "summary": ",contents=no,format=json"}
    ran = whole.read(Joined([captures.opaque(capture)]), tshark, arguments, tables)
    found = [each for each in ran.problems if each.table != "kafka,summary"]
    problems.log_all(replace(each, remedy=None) if each.kind in IRRELEVANT_REMEDIES else each for each in found)
    if ran.status != 0:
        raise Error("tshark failed")
    _warn_about_other_ports(ran.rows("summary"), ports)
    sys.stderr.buffer.write(ran.outputs["findings"])


def print_findings(tshark: str, capture: Path, connections: Connections, ports: list[range]) -> None:
    """Prints the findings to standard error, or else why it could not, and the command that does."""
    # Without a single request, only its port shows that a failed connection was meant for Kafka.
    used = sorted(port for port in connections.server_ports if _includes(ports, port))
    arguments = ("-o", f"kafka.tcp.ports:{','.join(map(str, used))}") if used else ()
    options = ["-r", str(capture), "-n", "-q", "-z", "kafka,findings", *arguments]
    try:
        log("checking the capture; Ctrl+C skips this")
        _run_findings(tshark, capture, arguments, ports)
    except (Error, OSError, KeyboardInterrupt) as error:
        log(f"the capture was not checked ({str(error) or 'interrupted'}); run: {shlex.join([tshark, *options])}")
