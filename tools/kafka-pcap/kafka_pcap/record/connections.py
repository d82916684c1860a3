# SPDX-License-Identifier: GPL-2.0-or-later
"""Follows the captured connections, and embeds the keys of those that carry Kafka.

Keys are looked up by the client random or session ID of a handshake. If a TLS 1.2 connection has none, the keys of
recent sessions are tried, because it may resume one. tshark tests each candidate on the connection's first packets
(trial.py). Keys that decrypt Kafka are embedded. A failed handshake gets its keys without CLIENT_DATA_SECRETS.
"""

import math
import re
import struct
import time
from collections import Counter, OrderedDict
from collections.abc import Callable
from dataclasses import dataclass, field
from enum import Enum

from kafka_pcap.captures import INTERFACE, PACKET, PCAPNG, time_unit
from kafka_pcap.console import Error, log
from kafka_pcap.key_log import MASTER_SECRET, KeyLogs, Keys, format_keys
from kafka_pcap.packets import ACK, FIN, LINK_TYPES, RST, SYN, Endpoint, Headers, Segment, port_of
from kafka_pcap.record import trial
from kafka_pcap.record.output import Output
from kafka_pcap.record.trial import Trial, Verdict

# Of an Enhanced Packet Block: the interface, the timestamp's high and low half, and the captured size.
PACKET_HEADER = struct.Struct("=8xIIII")
FRAME_START = 28
PACKET_TYPE, INTERFACE_TYPE = (struct.pack("=I", kind) for kind in (PACKET, INTERFACE))
HEAD_SIZE = 80  # The bytes of a payload that suffice for the identifiers in a TLS hello message.
PARSED_SIZE = 400  # The bytes of a frame that suffice for its headers and the head of its payload.

# The start of a TLS record with a hello message: headers, version, random and session ID (RFC 8446, 4.1.2 and 4.1.3).
CLIENT_HELLO = re.compile(rb"\x16\x03...\x01...\x03.(.{32})", re.S)
SERVER_HELLO = re.compile(rb"\x16\x03...\x02...\x03..{32}(.)(.*)", re.S)
TLS_RECORD = re.compile(rb"[\x14-\x17]\x03[\x00-\x04]")
USES_KEYS = (b"\x14\x03", b"\x17\x03")  # ChangeCipherSpec and application data.
TLS13_CIPHER_SUITES = b"\x13"  # Their first byte.
TLS13_SECRET_COUNT = 4
# Without these secrets, nothing that the client sent after the handshake can be read.
CLIENT_DATA_SECRETS = (b"CLIENT_TRAFFIC_SECRET_0", MASTER_SECRET)

MAX_SAMPLE_PACKETS, MAX_SAMPLE_SIZE = 64, 128 << 10  # Enough for a handshake and the first request.
MAX_TRIALS = 300  # In one run of tshark.
MAX_OVERDUE, MAX_WAITING = 2000, 20_000  # Connections that keep their samples.
MAX_RESUMABLE, MAX_GUESSES = 8, 64
MAX_CONNECTIONS = 200_000

# Blocks by sender, sequence number, flags and head. That omits the copies that another interface captured.
Sample = dict[tuple[Endpoint, int, int, bytes], bytes]


class Outcome(Enum):
    DECRYPTED = "decrypted"
    PLAINTEXT = "plaintext"
    NO_KEYS = "not decrypted (no keys)"
    LATE_KEYS = "not decrypted (the keys came too late)"
    NO_REQUEST = "not decrypted (no readable request)"
    NOT_KAFKA = "not decrypted (not Kafka)"
    NO_HANDSHAKE = "not decrypted (no handshake in the capture)"
    ALREADY_OPEN = "opened before the capture"
    FAILED = "failed in the TLS handshake"
    HANDSHAKE_ONLY = "with only a TLS handshake"
    NO_DATA = "without data"
    REFUSED = "refused"
    UNREACHABLE = "unreachable (ICMP error)"
    UNANSWERED = "not answered"


@dataclass(eq=False)
class Connection:
    client: Endpoint
    server: Endpoint
    initial_sequence: int | None  # None if the start was not captured.
    outcome: Outcome
    senders: set[Endpoint] = field(default_factory=set)  # The sides that have sent data before any ClientHello.
    client_random: bytes = b""
    session_id: bytes = b""
    is_tls13: bool = False
    sample: Sample | None = field(default_factory=dict)  # The first packets, until they are no longer needed.
    sample_ended: float = math.inf  # When the sample became full or the connection was closed.
    first_encrypted: float = math.inf  # When the client first showed that it has its keys.
    keys: Keys = field(default_factory=dict)  # As logged so far.
    untried: list[Keys] = field(default_factory=list)  # What has not been tried on the current sample.
    is_sample_new: bool = False


def _key(segment: Segment) -> bytes:
    """Is the same for both directions of a connection."""
    source, destination = segment.source, segment.destination
    return source + destination if source < destination else destination + source


class Connections:
    """Passes pcapng blocks to `output`, and adds keys from `key_logs`. Of ICMP, only errors about `ports` pass.

    Keys are expected within `key_timeout` seconds of their use. Otherwise `on_unreadable` is called, although a file
    still gets keys that come later. It is also called for a connection that is refused or unreachable.
    DNS messages, and the ICMP errors that quote them, pass only if `with_dns` is set.
    """

    def __init__(
        self,
        output: Output,
        ports: list[range],
        key_logs: KeyLogs,
        tshark: str,
        key_timeout: float,
        on_unreadable: Callable[[Connection], None],
        with_dns: bool,
    ) -> None:
        self.packet_count = 0
        self.dns_count = 0  # Those of the packets that have a DNS message.
        self.with_dns = with_dns
        self.latest_time = 0.0  # The Unix time of the latest packet.
        self.outcomes: Counter[Outcome] = Counter()
        self.server_ports: set[int] = set()
        self._output, self._ports, self._key_logs, self._tshark = output, ports, key_logs, tshark
        self._key_timeout, self._on_unreadable = key_timeout, on_unreadable
        self._header = b""
        self._link_types: list[int] = []
        self._time_units: list[float] = []
        self._connections: OrderedDict[bytes, Connection] = OrderedDict()
        self._waiting: dict[Connection, None] = {}  # Those with space reserved for keys, oldest first.
        self._resumable: dict[Endpoint, list[Keys]] = {}  # The latest TLS 1.2 sessions with each broker.

    def add(self, block: bytes) -> None:
        """Raises OSError if the output fails, or Error for an unsupported interface."""
        kind = block[:4]
        connection: Connection | None = None
        if kind == PACKET_TYPE:
            interface, high, low, captured = PACKET_HEADER.unpack_from(block)
            self.latest_time = (high << 32 | low) * self._time_units[interface]
            frame = block[FRAME_START : FRAME_START + (captured if captured < PARSED_SIZE else PARSED_SIZE)]
            headers = Headers(self._link_types[interface], frame, captured, True)  # A keyword would be slower.
            if segment := headers.segment:
                connection = self._connection(segment)
                if connection.sample is not None:
                    self._track(connection, connection.sample, segment, block)
            elif (quoted := headers.quoted) and (self._is_wanted(quoted.source) or self._is_wanted(quoted.destination)):
                connection = self._track_error(quoted)
            elif headers.dns and self.with_dns:
                self.dns_count += 1
            else:
                return
        elif kind in (INTERFACE_TYPE, PCAPNG):
            self._header += block
            if kind == INTERFACE_TYPE:
                self._link_types += struct.unpack_from("=H", block, 8)
                self._time_units.append(time_unit(block, "="))
                if self._link_types[-1] not in LINK_TYPES:
                    raise Error(f"link type {self._link_types[-1]} is not supported; choose another --interface")
        self._output.write(block, connection)
        self.packet_count += kind == PACKET_TYPE

    def _is_wanted(self, endpoint: Endpoint) -> bool:
        return any(port_of(endpoint) in span for span in self._ports)

    def _connection(self, segment: Segment) -> Connection:
        key = _key(segment)
        connection = self._connections.get(key)
        sequence = segment.sequence if segment.flags & (SYN | ACK) == SYN else None
        if connection is None or sequence not in (None, connection.initial_sequence):
            outcome = Outcome.ALREADY_OPEN if sequence is None else Outcome.UNANSWERED
            connection = self._connections[key] = Connection(segment.source, segment.destination, sequence, outcome)
            self.outcomes[outcome] += 1
            self.server_ports.add(port_of(connection.server))
            if len(self._connections) > MAX_CONNECTIONS:
                self._connections.popitem(last=False)
        return connection

    def _set_outcome(self, connection: Connection, outcome: Outcome) -> None:
        self.outcomes[connection.outcome] -= 1
        self.outcomes[outcome] += 1
        connection.outcome = outcome

    def _track_error(self, quoted: Segment) -> Connection | None:
        """If a local firewall rejects a SYN, the error has the only copy of it."""
        if quoted.flags & (SYN | ACK) == SYN:
            self._connection(quoted)
        connection = self._connections.get(_key(quoted))
        if connection and connection.outcome is Outcome.UNANSWERED:
            self._set_outcome(connection, Outcome.UNREACHABLE)
            self._on_unreadable(connection)
        return connection

    def _track(self, connection: Connection, sample: Sample, segment: Segment, block: bytes) -> None:
        head, now = segment.payload[:HEAD_SIZE], time.monotonic()
        if len(sample) >= MAX_SAMPLE_PACKETS or sum(map(len, sample.values())) >= MAX_SAMPLE_SIZE:
            connection.sample_ended = min(connection.sample_ended, now)
        elif head or segment.flags & SYN:
            key = segment.source, segment.sequence, segment.flags, head
            sample[key] = max(sample.get(key, b""), block, key=len)
            connection.is_sample_new = True
        if segment.flags & (FIN | RST):
            connection.sample_ended = min(connection.sample_ended, now)

        if connection.outcome in (Outcome.UNANSWERED, Outcome.UNREACHABLE) and segment.flags & ACK:
            self._set_outcome(connection, Outcome.REFUSED if segment.flags & RST else Outcome.NO_DATA)
            if segment.flags & RST:
                self._on_unreadable(connection)

        if connection.client_random:
            self._track_tls(connection, segment.source, head)
        elif hello := CLIENT_HELLO.match(head):
            connection.client, connection.server = segment.source, segment.destination
            connection.client_random = hello[1]
            self._set_outcome(connection, Outcome.HANDSHAKE_ONLY)
        elif head:
            connection.senders.add(segment.source)
            if connection.outcome is Outcome.NO_DATA:
                self._set_outcome(connection, Outcome.NO_HANDSHAKE if TLS_RECORD.match(head) else Outcome.PLAINTEXT)
        if connection not in self._waiting and (connection.sample_ended <= now or len(connection.senders) == 2):
            connection.sample = None

    def _track_tls(self, connection: Connection, source: Endpoint, head: bytes) -> None:
        if source == connection.client:
            if head.startswith(USES_KEYS):
                connection.first_encrypted = min(connection.first_encrypted, time.monotonic())
        elif head:
            if hello := SERVER_HELLO.match(head):
                size, rest = ord(hello[1]), hello[2]
                connection.session_id, connection.is_tls13 = rest[:size], rest.startswith(TLS13_CIPHER_SUITES, size)
            if connection not in self._waiting:
                self._output.reserve(connection)
                self._waiting[connection] = None

    def finish(self) -> None:
        """Like update(), but waits no longer."""
        self.update()
        while any(connection.untried for connection in self._waiting):
            self.update()
        for connection in list(self._waiting):
            self._give_up(connection)
            self._forget(connection)
        self._output.flush()

    def update(self) -> None:
        """Embeds the keys that have become known. Raises OSError if the output fails."""
        new_sessions = self._key_logs.update()
        for connection in self._waiting:
            self._find_keys(connection, new_sessions)
        pending = [connection for connection in self._waiting if connection.untried]
        self._try_keys({each: each.keys for each in pending if each.keys})
        # tshark shares secrets among the connections of a session, so a guess is proven only if it is tried alone.
        if guess := next((each.untried[0] for each in pending if each.untried and not each.keys), None):
            self._try_keys({each: guess for each in pending if guess in each.untried and not each.keys})
        overdue = [each for each in self._waiting if self._is_late(each) and not each.untried]
        for connection in overdue:
            self._give_up(connection)
        for connection in {*overdue[:-MAX_OVERDUE], *list(self._waiting)[:-MAX_WAITING]}:
            self._give_up(connection)
            self._forget(connection)
        self._output.flush()

    def _find_keys(self, connection: Connection, new_sessions: list[Keys]) -> None:
        keys = self._key_logs.find(connection.client_random, connection.session_id)
        guesses = []
        if keys != connection.keys or (keys and connection.is_sample_new):
            connection.untried = [keys] if keys else []
        elif not keys and not connection.is_tls13:
            # The Java agent logs a session once, by an ID that the handshakes omit or replace if they use tickets.
            if connection.is_sample_new:
                guesses = [*self._resumable.get(connection.server, ()), *self._key_logs.recent_sessions]
            elif not self._is_late(connection):
                guesses = new_sessions
        for guess in guesses:
            if guess not in connection.untried and len(connection.untried) < MAX_GUESSES:
                connection.untried.append(guess)
        connection.keys, connection.is_sample_new = keys, False

    def _try_keys(self, candidates: dict[Connection, Keys]) -> None:
        """Tries the oldest candidates that fit in one run of tshark."""
        by_ports = {(port_of(each.client), port_of(each.server)): each for each in reversed(candidates)}
        batch = {connection: candidates[connection] for connection in list(by_ports.values())[-MAX_TRIALS:]}
        if not batch:
            return
        for connection, keys in batch.items():
            connection.untried.remove(keys)
        trials = [
            Trial(each.client, each.server, format_keys(each.client_random, keys), list((each.sample or {}).values()))
            for each, keys in batch.items()
        ]
        for _attempt in range(2):
            try:
                verdicts = trial.run(self._tshark, self._header, trials)
            except (Error, OSError) as error:
                log(f"warning: keys could not be checked, so some may be missing: {error}")
                continue
            for (connection, keys), verdict in zip(batch.items(), verdicts, strict=True):
                self._apply(verdict, connection, keys)
            return

    def _apply(self, verdict: Verdict | None, connection: Connection, keys: Keys) -> None:
        if verdict is Verdict.FAILED_HANDSHAKE:  # TLS 1.3 encrypts the alert that says why.
            keys = {label: secret for label, secret in keys.items() if label not in CLIENT_DATA_SECRETS}
            self._embed(connection, keys, Outcome.FAILED)
        elif verdict is None or (MASTER_SECRET not in keys and len(keys) < TLS13_SECRET_COUNT):
            return
        elif verdict is Verdict.KAFKA:
            self._embed(connection, keys, Outcome.DECRYPTED)
            if MASTER_SECRET in keys:
                others = [other for other in self._resumable.get(connection.server, ()) if other != keys]
                self._resumable[connection.server] = [keys, *others][:MAX_RESUMABLE]
        else:
            self._set_outcome(connection, Outcome.NOT_KAFKA)
            self._output.release(connection)
        self._forget(connection)

    def _embed(self, connection: Connection, keys: Keys, outcome: Outcome) -> None:
        is_embedded = self._output.embed(connection, format_keys(connection.client_random, keys))
        self._set_outcome(connection, outcome if is_embedded else Outcome.LATE_KEYS)

    def _is_late(self, connection: Connection) -> bool:
        """With keys, a connection may take any time to send its first request."""
        since = connection.sample_ended if connection.keys else min(connection.sample_ended, connection.first_encrypted)
        return time.monotonic() > since + self._key_timeout

    def _give_up(self, connection: Connection) -> None:
        """Stops holding a connection's packets, and reports it if it had encrypted data."""
        outcome = Outcome.NO_REQUEST if connection.keys else Outcome.NO_KEYS
        if connection.first_encrypted < math.inf and connection.outcome is not outcome:
            self._set_outcome(connection, outcome)
            self._on_unreadable(connection)
        self._output.release(connection)

    def _forget(self, connection: Connection) -> None:
        del self._waiting[connection]
        connection.sample, connection.keys, connection.untried = None, {}, []
