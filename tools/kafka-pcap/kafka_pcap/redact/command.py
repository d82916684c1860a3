# SPDX-License-Identifier: GPL-2.0-or-later
"""The redact command. All payload starts as filler, and only what is known to be safe is put back."""

import argparse
import gc
import os
from collections import Counter
from functools import partial
from pathlib import Path

from tqdm import tqdm

from kafka_pcap import files, ingest, plugin, workers
from kafka_pcap.captures import PACKET_COST
from kafka_pcap.console import Error, log, plural
from kafka_pcap.redact import findings, messages, proxies, tls
from kafka_pcap.redact.capture import Capture

# The memory for this process and for two runs of tshark, in bytes.
BASE_MEMORY = 600 << 20
MEMORY_PER_BYTE = 6
MEMORY_PER_PACKET = 3 * PACKET_COST
REMAINS = (
    "the file still shows addresses, host names and certificates; the names of topics, groups, clients, users, configs "
    "and headers; offsets, sizes and timing; and which keys and values are equal"
)

_progress = partial(tqdm, unit_scale=True, smoothing=0, leave=False, disable=None)


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "Writes a copy of a capture with the same frames, timing, lengths and Kafka metadata, but without record "
        f"contents or credentials. Note that {REMAINS}."
    )
    add = parser.add_argument
    add("capture", type=Path, metavar="CAPTURE", help="a pcap or pcapng file, possibly compressed")
    add("-o", "--output", required=True, type=Path, metavar="FILE", help="the pcapng file to write")
    ingest.add_tshark_options(parser, "TLS key log, unless the keys are in the capture")


def _check_memory(available: int, size: int, packets: int) -> None:
    needed = BASE_MEMORY + size * MEMORY_PER_BYTE + packets * MEMORY_PER_PACKET
    if needed > available:
        raise Error(
            f"this capture needs at least {needed >> 20:,} MiB of memory, but {available >> 20:,} MiB are available; "
            "use a larger machine, or select a period with editcap -A and -B"
        )


def _read(path: Path) -> Capture:
    """The size of a compressed file and the number of packets are checked while it is read, before memory runs out."""
    capture, available, size = Capture(), workers.available_memory(), path.stat().st_size
    _check_memory(available, size, 0)
    with _progress(desc="Reading", total=size, unit="B") as bar:

        def on_progress(position: int) -> None:
            _check_memory(available, max(position, size), len(capture))
            bar.update(position - bar.n)

        capture.read(path, on_progress)
    if capture.is_cut_short:
        log(f"warning: {path} is cut short after frame {len(capture):,}, so the copy ends there too")
    return capture


def _redact(capture: Capture, sessions: tls.Sessions, tshark: list[str]) -> dict[str, int]:
    """Fills the redacted copies of all streams that are not encrypted. Returns the plugin's counters."""
    candidates, ports = [], set()
    for connection in _progress(capture.connections.all, desc="Reassembling", unit=" connections"):
        for flow in connection.flows:
            flow.stream.begin_redaction()
        proxies.redact(connection)
        sessions.decrypt(connection)
        session = sessions.all.get(connection)
        streams = [side.plain for side in session.sides] if session else [flow.stream for flow in connection.flows]
        candidates.append((connection, streams))
        if connection.flows[0].proxy_size or (session and any(stream.pieces for stream in streams)):
            ports.add(int.from_bytes(connection.flows[0].destination[-2:]))
    packets = messages.simplify(candidates)
    with _progress(desc="Redacting", total=len(packets), unit=" packets") as bar:
        return messages.redact(tshark, packets, ports, bar.update)


def _keep_tls_framing(capture: Capture, sessions: tls.Sessions) -> Counter[str]:
    """Completes the streams that may be TLS. Returns the counts of bytes and connections for _print_counts()."""
    counts = Counter(other=capture.other_bytes)
    for connection in capture.connections.all:
        session = sessions.all.get(connection)
        has_kafka, has_tls = False, False
        for index, flow in enumerate(connection.flows):
            stream = flow.stream
            plain = session.sides[index].plain if session else stream
            is_kafka = plain.decoded > (0 if session else flow.proxy_size)
            kafka_kept, kafka_size = (plain.kept, plain.decoded) if is_kafka else (0, 0)
            is_tls = (session is not None or not is_kafka) and tls.keep_framing(stream)
            kept = stream.kept + (kafka_kept if session else 0)
            counts.update(kept=kept, kafka=kafka_size - kafka_kept)
            counts["tls" if is_tls else "other"] += stream.captured - kept - (kafka_size - kafka_kept)
            has_kafka, has_tls = has_kafka or is_kafka, has_tls or is_tls
        counts["Kafka connections"] += has_kafka
        if session and any(side.records for side in session.sides):
            counts["decrypted" if all(side.is_complete for side in session.sides) else "partly decrypted"] += 1
        elif has_tls and (session is None or not all(side.is_complete for side in session.sides)):
            counts["not decrypted"] += 1
        elif not has_kafka and not has_tls:
            counts["other connections"] += any(flow.stream.pieces for flow in connection.flows)
    return counts


def _print_counts(capture: Capture, counts: Counter[str], counters: dict[str, int]) -> None:
    destroyed = counts["kafka"] + counts["tls"] + counts["other"]
    log(f"payload bytes, without retransmissions: {counts['kept']:,} kept, {destroyed:,} destroyed")
    parts = {
        "kafka": "in Kafka messages: records, credentials and free text",
        "tls": "of TLS ciphertext and authentication tags",
        "other": "that were not understood: other protocols, and messages with missing segments",
    }
    for name, text in parts.items():
        if counts[name]:
            log(f"  {counts[name]:,} {text}")
    notes = (
        (counts["decrypted"], "TLS connection", "encrypted again; the new keys are in the file"),
        (counts["partly decrypted"], "TLS connection", "encrypted again up to a gap or key change, then overwritten"),
        (counts["not decrypted"], "TLS connection", "overwritten: no handshake, no keys (--keylog) or no AEAD cipher"),
        (counts["other connections"], "TCP connection", "overwritten: not recognized as Kafka (--ports)"),
        (capture.other_packets, "packet", "overwritten after the headers: not TCP, or fragmented"),
        (capture.removed_blocks, "pcapng block", "removed: keys, names, statistics or unknown"),
        (counters["without_serials"], "compressed batch", "without room to show which values are equal"),
        (counters["unreadable"], "compressed batch", "now unreadable: too large, or without room for any contents"),
    )
    for count, noun, text in notes:
        if count:
            log(f"{plural(count, noun, noun + ('es' if noun.endswith('ch') else 's'))} {text}")
    if counters["restarts"]:
        log("there are so many different keys and values that equal ones stay equal only within parts of the capture")
    if not counts["Kafka connections"]:
        log("warning: no Kafka messages were found, so the copy has little more than packet headers")
    log(REMAINS)


def run(args: argparse.Namespace) -> int:
    """Writes the copy and returns 0. Raises Error or OSError, in which case there is no output."""
    output, source = files.check_output(args.output), Path(os.path.realpath(args.capture))
    if os.path.lexists(output):
        raise Error(f"{args.output} exists; choose another name")
    if not source.is_file():
        raise Error(f"{args.capture} is not a file")
    key_log = ingest.find_keylog(args)
    keys = key_log.read_bytes() + b"\n" if key_log else b""
    arguments = ingest.tshark_arguments(args)
    plugin.columns(args.tshark, "findings", arguments)  # Checks the installation and the preferences.
    tshark = [plugin.find_tshark(args.tshark), *arguments]
    gc.disable()  # It would spend more time on the millions of packets than all the rest.
    with files.interruptible():
        capture = _read(source)
        with findings.examine(tshark, source) as original_findings:
            sessions = tls.Sessions(capture.key_log + keys)
            counters = _redact(capture, sessions, tshark)
            new_keys = sessions.encrypt()
            counts = _keep_tls_framing(capture, sessions)
            with files.replacing(output) as file, _progress(desc="Writing", total=len(capture), unit=" packets") as bar:
                capture.write(file, new_keys, bar.update)
            log(f"wrote {plural(len(capture), 'packet', 'packets')} to {args.output}")
            _print_counts(capture, counts, counters)
            del capture, sessions
            try:
                # The original keys would take precedence over the new ones.
                with findings.examine([*tshark, "-o", "tls.keylog_file:"], output) as redacted_findings:
                    findings.compare(original_findings(), redacted_findings())
            except (Error, KeyboardInterrupt) as error:
                log(f"warning: the findings were not compared with the original's ({str(error) or 'interrupted'})")
    return 0
