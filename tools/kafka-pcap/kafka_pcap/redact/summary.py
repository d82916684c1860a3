# SPDX-License-Identifier: GPL-2.0-or-later
"""Tells the user what was kept, what was destroyed, and what could not be handled."""

from collections import Counter, defaultdict
from enum import Enum

from kafka_pcap.console import log, plural
from kafka_pcap.ports import configured_ports
from kafka_pcap.redact.capture import Capture
from kafka_pcap.redact.lookups import Lookups
from kafka_pcap.redact.streams import Connection
from kafka_pcap.redact.tls import Session

MAX_PORTS = 5
REMAINS = (
    "the copy still shows addresses, host names and certificates; the names of topics, groups, clients, users, configs "
    "and headers; offsets, sizes and timing; and which keys and values are equal"
)


class Destroyed(Enum):
    KAFKA = "in Kafka messages: records, credentials and free text"
    TLS = "of TLS ciphertext and authentication tags"
    DNS = "in DNS messages: all but the names and addresses of brokers"
    OTHER = "that were not understood: other protocols, and incomplete messages"


class Outcome(Enum):
    """What has become of a connection that was not simply plaintext Kafka."""

    DECRYPTED = "{}: TLS was encrypted again, and the new keys are in the copy"
    PARTLY_DECRYPTED = "warning: {}: TLS was decrypted only in part, because of a gap or missing keys"
    NO_KEYS = (
        "warning: {}: TLS was not decrypted, so the copy and the findings lack its messages; that needs the keys "
        "(--keylog), the handshake and an AEAD cipher"
    )
    NO_MESSAGE = "{}: overwritten, because no whole Kafka message was found"
    OTHER = "{}: overwritten, because no Kafka message was found; if a broker listens there, add the port to --ports"


def _classify(connection: Connection, session: Session | None) -> Outcome | None:
    if session and any(side.records for side in session.sides):
        return Outcome.DECRYPTED if all(side.is_complete for side in session.sides) else Outcome.PARTLY_DECRYPTED
    if any(flow.has_messages for flow in connection.flows) or not any(flow.stream.pieces for flow in connection.flows):
        return None
    if not any(flow.is_tls for flow in connection.flows):
        return Outcome.OTHER
    return None if session and all(side.is_complete for side in session.sides) else Outcome.NO_KEYS


def _print_bytes(capture: Capture, sessions: dict[Connection, Session], lookups: Lookups) -> None:
    destroyed = Counter({Destroyed.OTHER: capture.other_bytes + capture.connections.reset_bytes})
    kept, destroyed[Destroyed.DNS] = lookups.kept_bytes, lookups.total_bytes - lookups.kept_bytes
    for connection in capture.connections.all:
        session = sessions.get(connection)
        for index, flow in enumerate(connection.flows):
            plain = session.sides[index].plain if session else flow.stream
            in_messages = plain.decoded - plain.kept if session or flow.has_messages else 0
            flow_kept = flow.stream.kept + (plain.kept if session else 0)
            kept += flow_kept
            destroyed[Destroyed.KAFKA] += in_messages
            destroyed[Destroyed.TLS if flow.is_tls else Destroyed.OTHER] += (
                flow.stream.captured - flow_kept - in_messages
            )
    log(f"payload bytes, without retransmissions: {kept:,} kept, {destroyed.total():,} destroyed")
    for kind in Destroyed:
        if destroyed[kind]:
            log(f"  {destroyed[kind]:,} {kind.value}")


def _print_connections(capture: Capture, sessions: dict[Connection, Session], tshark: list[str]) -> None:
    ports: dict[Outcome | None, Counter[int]] = defaultdict(Counter)
    known = configured_ports(tshark)
    known |= {each.server_ports[0] for each in capture.connections.all if any(flow.has_messages for flow in each.flows)}
    for connection in capture.connections.all:
        outcome = _classify(connection, sessions.get(connection))
        port = min(known.intersection(connection.server_ports) or connection.server_ports)
        ports[Outcome.NO_MESSAGE if outcome is Outcome.OTHER and port in known else outcome][port] += 1
    for outcome in Outcome:
        if counts := ports[outcome]:
            listed = ", ".join(str(port) for port, _ in counts.most_common(MAX_PORTS))
            where = f"port {listed}" if len(counts) == 1 else f"ports {listed}" + ", ..." * (len(counts) > MAX_PORTS)
            log(outcome.value.format(f"{plural(counts.total(), 'connection', 'connections')} to {where}"))


def print_all(
    capture: Capture, sessions: dict[Connection, Session], lookups: Lookups, counters: dict[str, int], tshark: list[str]
) -> None:
    """`counters` are the plugin's. `tshark` is the command with the user's preferences."""
    _print_bytes(capture, sessions, lookups)
    _print_connections(capture, sessions, tshark)
    if lookups.total:
        total = plural(lookups.total, "DNS message", "DNS messages")
        log(f"{lookups.kept:,} of {total} kept for brokers' names: the question, the response code and the addresses")
    if lookups.masked:
        log(f"  in {lookups.masked:,} of those, a search domain or another suffix after the name is masked")
    if count := capture.other_packets:
        log(f"{plural(count, 'packet', 'packets')} overwritten after the headers: not TCP, or fragmented")
    if count := capture.removed_blocks:
        log(f"{plural(count, 'pcapng block', 'pcapng blocks')} removed: keys, names, statistics or unknown")
    total = plural(counters["compressed"], "compressed batch", "compressed batches")
    if count := counters["without_serials"]:
        log(f"{count:,} of {total} had no space to show which values are equal")
    if count := counters["without_header_names"]:
        log(f"{count:,} of {total} had no space for the names of headers")
    if count := counters["unreadable"]:
        log(f"warning: {count:,} of {total} became corrupt: too large, or too tightly compressed to rewrite")
    if counters["restarts"]:
        log("there are so many different keys and values that equal ones stay equal only within parts of the capture")
    if not counters["messages"]:
        log("warning: no Kafka messages were found, so the copy has little more than packet headers")
    log(REMAINS)
