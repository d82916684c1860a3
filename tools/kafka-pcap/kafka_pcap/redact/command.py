# SPDX-License-Identifier: GPL-2.0-or-later
"""The redact command. All payload starts as filler, and only what is known to be safe is put back."""

import argparse
import gc
import os
import re
from functools import partial
from pathlib import Path

from tqdm import tqdm

from kafka_pcap import files, ingest, memory, plugin
from kafka_pcap.captures import PACKET_COST
from kafka_pcap.console import Error, log, plural
from kafka_pcap.ports import configured_ports
from kafka_pcap.redact import findings, messages, proxies, summary, tls
from kafka_pcap.redact.capture import Capture
from kafka_pcap.redact.lookups import Lookups, broker_server_names

# The memory for this process and for two runs of tshark, in bytes.
BASE_MEMORY = 600 << 20
MEMORY_PER_BYTE = 6
MEMORY_PER_PACKET = 3 * PACKET_COST

_progress = partial(tqdm, unit_scale=True, smoothing=0, leave=False, disable=None)


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "Writes a copy of a capture with the same frames, timing, lengths and Kafka metadata, but without record "
        f"contents or credentials. Note that {summary.REMAINS}."
    )
    parser.usage = "%(prog)s -o FILE [OPTION]... CAPTURE"
    add = parser.add_argument
    add("capture", type=Path, metavar="CAPTURE", help="a pcap or pcapng file; mergecap joins several")
    add("-o", "--output", required=True, type=Path, metavar="FILE", help="the pcapng file to write")
    ingest.add_tshark_options(parser, "TLS key log, unless the keys are in the capture")


def _check_memory(available: int, size: int, packets: int) -> None:
    needed = BASE_MEMORY + size * MEMORY_PER_BYTE + packets * MEMORY_PER_PACKET
    if needed > available:
        raise Error(
            f"this capture needs at least {needed >> 20:,} MiB of memory, but {available >> 20:,} MiB are available; "
            "use a larger machine, or select a period with editcap -A and -B"
        )


def _read(path: Path, available: int) -> Capture:
    """The size of a compressed file and the number of packets are checked while it is read, before memory runs out."""
    capture, size = Capture(), path.stat().st_size
    with _progress(desc="Reading", total=size, unit="B") as bar:

        def on_progress(position: int, blocks: int) -> None:
            _check_memory(available, max(position, size), blocks)
            bar.update(position - bar.n)

        capture.read(path, on_progress)
    if capture.is_truncated:
        log(f"warning: {path} is truncated after frame {len(capture):,}, so the copy ends there too")
    return capture


def _redact(capture: Capture, sessions: tls.Sessions, tshark: list[str]) -> tuple[dict[str, int], set[bytes]]:
    """Fills the redacted copies of all streams that are not encrypted. Returns the result of messages.redact()."""
    candidates, ports = [], set()
    for connection in _progress(capture.connections.all, desc="Reassembling", unit=" connections"):
        proxies.redact(connection)
        sessions.decrypt(connection)
        session = sessions.all.get(connection)
        streams = [side.plain for side in session.sides] if session else [flow.stream for flow in connection.flows]
        candidates.append((connection, streams))
        if connection.flows[0].proxy_size or (session and any(stream.pieces for stream in streams)):
            ports.add(connection.server_ports[0])
    packets = messages.simplify(candidates)
    with _progress(desc="Redacting", total=len(packets), unit=" packets") as bar:
        return messages.redact(tshark, packets, ports, bar.update)


def _keep_tls_framing(capture: Capture, sessions: tls.Sessions) -> None:
    """Completes the streams in which the plugin has found no messages."""
    for connection in capture.connections.all:
        for flow in connection.flows:
            flow.has_messages = flow.stream.decoded > flow.proxy_size
            flow.is_tls = not flow.has_messages and tls.keep_framing(flow.stream, sessions.all.get(connection))


def run(args: argparse.Namespace) -> int:
    """Writes the copy and returns 0. Raises Error or OSError, in which case there is no output."""
    output, source = files.check_output(args.output), Path(os.path.realpath(args.capture))
    if os.path.lexists(output):
        raise Error(f"{args.output} exists; choose another name")
    if str(args.output) == "-" or re.search(r"\.(pcap|gz|xz|bz2|zst|lz4)$", args.output.name):
        raise Error("the output is an uncompressed pcapng file, so give it a name such as shareable.pcapng")
    if not source.is_file():
        raise Error(f"{args.capture} is not a file")
    key_log = ingest.find_keylog(args)
    keys = key_log.read_bytes() + b"\n" if key_log else b""
    arguments = ingest.tshark_arguments(args)
    plugin.check_version(args.tshark)
    plugin.columns(args.tshark, "findings", arguments)  # Checks the installation and the preferences.
    tshark = [plugin.find_tshark(args.tshark), *arguments]
    available = memory.available()
    _check_memory(available, source.stat().st_size, 0)
    gc.disable()  # It would spend more time on the millions of packets than all the rest.
    with files.interruptible(), findings.examine(tshark, source) as original_findings:
        capture = _read(source, available)
        sessions = tls.Sessions(keys + capture.key_log)
        counters, hosts = _redact(capture, sessions, tshark)
        _keep_tls_framing(capture, sessions)
        lookups = Lookups(hosts | broker_server_names(sessions.all, configured_ports(tshark)), capture.connections.all)
        capture.redact_dns(lookups)
        new_keys = sessions.encrypt()
        with files.replacing(output) as file, _progress(desc="Writing", total=len(capture), unit=" packets") as bar:
            capture.write(file, new_keys, bar.update)
        log(f"wrote {plural(len(capture), 'packet', 'packets')} to {args.output}")
        summary.print_all(capture, sessions.all, lookups, counters, tshark)
        try:
            # The original keys would take precedence over the new ones.
            with findings.examine([*tshark, "-o", "tls.keylog_file:"], output) as redacted_findings:
                findings.compare(original_findings(), redacted_findings(), counters["unconfirmed"] > 0)
        except (Error, KeyboardInterrupt) as error:
            log(f"warning: the findings were not compared with the original's ({str(error) or 'interrupted'})")
    return 0
