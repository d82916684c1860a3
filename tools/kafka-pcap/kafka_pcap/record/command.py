# SPDX-License-Identifier: GPL-2.0-or-later
"""The record command: runs an application, and captures its Kafka traffic with the TLS keys embedded."""

import argparse
import math
import os
import shutil
import signal
import stat
import sys
import tempfile
import time
import zipfile
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

import psutil

from kafka_pcap import plugin
from kafka_pcap.console import Error, log, plural
from kafka_pcap.key_log import KeyLogs
from kafka_pcap.ports import format_ports, parse_ports
from kafka_pcap.record import loggers, results
from kafka_pcap.record.application import Application, count_processes, handling_signals, leaving_sudo
from kafka_pcap.record.connections import Connections
from kafka_pcap.record.dumpcap import Dumpcap, default_interfaces
from kafka_pcap.record.output import FileOutput, PipeOutput
from kafka_pcap.record.results import Monitor

# Apache Kafka, Confluent Cloud, Event Hubs, Google, Heroku and MSK; public MSK; MSK across VPCs; container setups;
# DigitalOcean; Redpanda.
DEFAULT_PORTS = "9092-9099,9192-9198,14001-14100,19092-19099,25073,29092-29099,30092"
# In seconds:
UPDATE_INTERVAL = 0.2
OWN_KEYS_DELAY = 2  # The application logs its keys before it uses them.
OTHER_KEYS_DELAY = 15  # Keys from --keylog may arrive over a network.
DRAIN_TIME = 1  # After the application's exit. The kernel passes packets to dumpcap within a quarter of a second.
READER_TIME = 5  # For the reader of a live capture to take the rest, after a signal.


def _jar(text: str) -> Path:
    if not zipfile.is_zipfile(text):
        raise argparse.ArgumentTypeError(f"{text} is not a readable jar file")
    return Path(text).absolute()


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "Runs a command and captures Kafka traffic until it exits. The capture includes the TLS keys of the Kafka "
        "connections, so it opens decrypted. The exit status is the command's."
    )
    parser.usage = "%(prog)s -o FILE [OPTION]... -- COMMAND [ARGUMENT]..."
    add = parser.add_argument
    add("-o", "--output", required=True, metavar="FILE", help="a new pcapng file, or - for standard output")
    add(
        "--ports",
        action="extend",
        type=parse_ports,
        help=f"the brokers' TCP ports ({DEFAULT_PORTS.replace(',', ', ')})",
    )
    add("-i", "--interface", action="append", metavar="NAME", help="where to capture (all interfaces)")
    add("--dns", action="store_true", help="also capture DNS over UDP, including this host's other lookups")
    add("--keylog", action="append", type=Path, default=[], metavar="FILE", help="also use the keys in this file")
    add("--tshark", default="tshark", metavar="PATH", help="the tshark program")
    add("--no-preload", action="store_true", help="do not load the library that logs the keys of OpenSSL")
    java = parser.add_mutually_exclusive_group().add_argument
    java("--java-agent", type=_jar, metavar="JAR", help="the extract-tls-secrets agent (downloaded with Maven)")
    java("--no-java-agent", action="store_true", help="do not load the agent that logs the keys of Java")
    add("command", nargs=argparse.REMAINDER, help="the application and its arguments")


def _open_output(name: str) -> int:
    """Returns the descriptor of a private file, or of the standard output, which standard error then replaces."""
    if name != "-":
        try:
            return os.open(name, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
        except FileExistsError as error:
            raise Error(f"{name} exists; remove it or choose another name") from error
    descriptor = sys.stdout.fileno()
    if os.isatty(descriptor):
        raise Error("-o - writes binary data; pipe it into `wireshark -k -i -` or `tshark -r -`")
    if stat.S_ISREG(os.fstat(descriptor).st_mode):
        os.fchmod(descriptor, 0o600)
    output = os.dup(descriptor)
    os.dup2(sys.stderr.fileno(), descriptor)
    return output


def _key_logging(args: argparse.Namespace, variables: dict[str, str], key_log: Path) -> dict[str, str]:
    """Returns the application's environment. Warns about the kinds of client whose keys cannot be logged."""
    cache = loggers.cache_folder()

    def obtain(provide: Callable[[Path, Path | None], Path], consequence: str) -> Path | None:
        try:
            return provide(key_log.parent, cache)
        except (Error, OSError) as error:
            log(f"warning: {consequence}: {error}")
            return None

    library, agent = None, args.java_agent
    if not args.no_preload:
        library = obtain(loggers.preload_library, "without the preload library, librdkafka cannot be decrypted")
    has_java = shutil.which("java") or "JAVA_HOME" in variables or any(Path(w).name == "java" for w in args.command)
    if not agent and not args.no_java_agent and (has_java or (cache and os.path.exists(cache / loggers.AGENT_FILE))):
        agent = obtain(loggers.java_agent, "without --java-agent, Java clients cannot be decrypted")
    return loggers.environment(variables, key_log, library, agent)


def _capture(dumpcap: Dumpcap, connections: Connections, application: Application, monitor: Monitor) -> None:
    """Returns once the application has ended and its packets are written. Raises Error or OSError before that."""
    next_update = 0.0
    end = math.inf  # The Unix time up to which packets are needed.
    is_stopping = False
    while not dumpcap.has_ended:
        if application.status is not None:
            end = min(end, time.time() + DRAIN_TIME)
        # dumpcap discards its backlog when it stops.
        if not is_stopping and (connections.latest_time > end or (time.time() > end and dumpcap.is_idle)):
            dumpcap.stop()
            is_stopping = True
        for block in dumpcap.blocks(UPDATE_INTERVAL):
            connections.add(block)
        if (now := time.monotonic()) >= next_update:
            connections.update()
            monitor.check_ports(application, connections.packet_count - connections.dns_count)
            # If connections keep arriving, tshark gets at most half of a CPU.
            next_update = time.monotonic() + max(UPDATE_INTERVAL, time.monotonic() - now)
    if not is_stopping:
        raise Error(dumpcap.failure)


def _failure_of(step: Callable[[], None]) -> Error | OSError | None:
    """The application must outlive any failure of the recording."""
    try:
        step()
    except (Error, OSError) as error:
        return error
    return None


def _record(args: argparse.Namespace, stack: ExitStack) -> tuple[int, Connections]:
    """Returns the exit status. `stack` removes the key log."""
    variables = psutil.Process().environ()  # Unlike os.environ, without the locale that Python may have added.
    with leaving_sudo(variables):
        dumpcap = Dumpcap(args.interface or default_interfaces(), args.ports, args.dns)
        stack.callback(dumpcap.kill)
    plugin.check_version(args.tshark)
    plugin.columns(args.tshark, "findings")  # Checks that the plugin is installed.
    if not shutil.which(args.command[0]):
        raise Error(f"{args.command[0]} was not found or is not executable")
    key_log = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kafka-pcap-")), "keys.log")
    key_log.touch()
    variables = _key_logging(args, variables, key_log)
    for path in args.keylog:
        if not (path.is_file() and os.access(path, os.R_OK)):
            log(f"warning: {path} is not a readable file; its keys are used if it becomes one")

    is_live = args.output == "-"
    file = stack.enter_context(open(_open_output(args.output), "wb", buffering=0))  # noqa: SIM115
    monitor = Monitor(args.ports)
    connections = Connections(
        (PipeOutput if is_live else FileOutput)(file.fileno()),
        args.ports,
        KeyLogs([key_log, Path(variables["SSLKEYLOGFILE"]), *args.keylog]),
        args.tshark,
        OTHER_KEYS_DELAY if args.keylog else OWN_KEYS_DELAY,
        monitor.report_unreadable,
        args.dns,
    )
    log(f"capturing ports {format_ports(args.ports)}, which may include the traffic of other processes")
    if args.dns:
        log("capturing DNS, so the capture will hold this host's other lookups too; kafka-pcap redact removes them")
    log(f"the capture will contain credentials and records; the key log {key_log} is removed at exit")
    with Application(READER_TIME if is_live else 0) as application:
        try:
            application.start(args.command, variables, args.umask)
        except OSError:
            if not is_live:
                os.unlink(args.output)
            raise
        failure = _failure_of(lambda: _capture(dumpcap, connections, application, monitor))
        dumpcap.kill()
        late_failure = _failure_of(connections.finish)  # The space for keys is reserved, even on a full disk.
        failure = failure or late_failure
        file.close()
        if isinstance(failure, BrokenPipeError):
            failure = None
            log("the reader has closed the pipe; the application continues until you stop it")
        elif failure and application.status is None:
            log(f"error: the capture has stopped, and the application continues: {failure}")
        status = application.wait()
    if count := count_processes(loggers.KEY_LOG_VARIABLE, str(key_log)):
        log(f"warning: the command left {plural(count, 'process', 'processes')} in the background")
        log("they are no longer recorded; restart any that use Python or Java, because the key log is removed")
    results.print_counts(args.output, connections, dumpcap.dropped)
    monitor.report_ports(connections)
    if failure:
        log(f"error: the capture is readable but incomplete: {failure}")
    return status or int(failure is not None), connections


def run(args: argparse.Namespace) -> int:
    """Returns the application's exit status, or 1 if that is 0 and the capture failed. Raises Error or OSError."""
    if os.name == "nt":
        raise Error("record needs Linux or macOS; see docs/tls.md for the manual steps")
    args.command = args.command[args.command[:1] == ["--"] :]
    if not args.command:
        raise Error("give the application after --, as in: kafka-pcap record -o app.pcapng -- python app.py")
    args.ports = args.ports or parse_ports(DEFAULT_PORTS)
    with handling_signals(signal.default_int_handler):
        with ExitStack() as stack:
            status, connections = _record(args, stack)
        if args.output != "-" and connections.packet_count:
            results.print_findings(args.tshark, Path(args.output), connections, args.ports)
    return status
