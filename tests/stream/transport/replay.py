# SPDX-License-Identifier: GPL-2.0-or-later
"""Replays captured conversations under many transport scenarios into one file, and collects tshark's output."""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from random import Random

from tests.common.manifest import SampleCapture
from tests.common.splitter import connections
from tests.common.tls import Tls
from tests.common.tshark import Tshark
from tests.stream.transport.packets import ACK, FIN, PSH, SYN, Pcapng, Segment
from tests.stream.transport.scenarios import KAFKA_PORT, REFERENCES, Endpoints, Scenario

GAP_NS = 10**9  # pause between replays


@dataclass(frozen=True, slots=True)
class Write:
    """Data that one side of a connection sent in a single write."""

    time_ns: int
    connection: int
    is_client: bool
    data: bytes


@dataclass(frozen=True)
class Traffic:
    """The conversations of several captures. Each capture gets unique hosts, and all brokers use the Kafka port."""

    captures: Sequence[SampleCapture]

    @cached_property
    def _read(self) -> tuple[list[Write], list[Endpoints]]:
        writes, endpoints, hosts, time_ns = [], [], {}, 0
        for capture in self.captures:
            found = []
            for connection in connections(capture.path, capture.ports):
                client = hosts.setdefault((capture.name, connection.client[0]), len(hosts) + 1)
                server = hosts.setdefault((capture.name, connection.server), len(hosts) + 1)
                for source, flow in connection.sides.items():
                    is_client = source == connection.client
                    for chunk in flow.pieces:
                        found.append((chunk.frame, Write(chunk.time_ns, len(endpoints), is_client, chunk.data)))
                endpoints.append(((client, connection.client[1]), (server, KAFKA_PORT)))
            found.sort(key=lambda entry: entry[0])
            start = found[0][1].time_ns
            writes += [replace(write, time_ns=write.time_ns - start + time_ns) for _, write in found]
            time_ns = writes[-1].time_ns + GAP_NS
        return writes, endpoints

    @property
    def writes(self) -> list[Write]:
        return self._read[0]

    @property
    def endpoints(self) -> list[Endpoints]:
        return self._read[1]


def coalesce(writes: Iterable[Write]) -> list[Write]:
    """Merges consecutive writes in the same direction of a connection."""
    latest: dict[int, int] = {}
    out: list[Write] = []
    for write in writes:
        previous = latest.get(write.connection)
        if previous is not None and out[previous].is_client == write.is_client:
            out[previous] = replace(out[previous], data=out[previous].data + write.data)
        else:
            latest[write.connection] = len(out)
            out.append(write)
    return out


def tcp_writes(traffic: Traffic, scenario: Scenario, rng: Random, key_log: Path) -> list[Write]:
    """Returns the TCP payloads after applying the scenario's ordering, coalescing, TLS and proxy preamble."""
    writes = traffic.writes
    if scenario.sequential:
        writes = sorted(writes, key=lambda write: write.connection)
    if scenario.coalesced:
        writes = coalesce(writes)
    if scenario.tls is not None:
        settings = dict(scenario.tls)
        if size := settings.pop("record", None):
            settings["record"] = lambda: size(rng)
        tls = Tls(key_log, **settings)
        senders = defaultdict(tls.connection)
        writes = [
            replace(write, is_client=is_client, data=data)
            for write in writes
            for is_client, data in senders[write.connection](write.is_client, write.data)
        ]
    if scenario.preamble is not None:
        started: set[int] = set()
        with_preamble = []
        for write in writes:
            if write.connection not in started:
                started.add(write.connection)
                preamble = scenario.preamble(scenario.endpoints(write.connection, traffic.endpoints[write.connection]))
                with_preamble += [replace(write, is_client=is_client, data=data) for is_client, data in preamble]
            with_preamble.append(write)
        writes = coalesce(with_preamble) if scenario.coalesce_preamble else with_preamble
    return writes


def segments(writes: list[Write], scenario: Scenario, rng: Random) -> Iterator[Segment]:
    """Splits the writes into segments and adds handshakes, acknowledgments and connection teardown."""
    last = {write.connection: index for index, write in enumerate(writes)}
    sent: dict[tuple[int, bool], int] = defaultdict(int)
    count: dict[tuple[int, bool], int] = defaultdict(int)
    opened: set[int] = set()
    for index, write in enumerate(writes):
        sender, receiver = (write.connection, write.is_client), (write.connection, not write.is_client)

        def segment(is_client: bool, data: bytes, flags: int, write: Write = write, **overrides: int) -> Segment:
            offset = overrides.pop("offset", sent[write.connection, is_client])
            acknowledged = overrides.pop("acknowledged", sent[write.connection, not is_client])
            return Segment(write.time_ns, write.connection, is_client, offset, data, flags, acknowledged)

        position = 0
        if scenario.syn and write.connection not in opened:
            position = min(len(write.data), scenario.syn_data) if write.is_client else 0
            yield segment(True, write.data[:position], SYN, offset=-1)
            yield segment(False, b"", SYN | ACK, offset=-1, acknowledged=position)
            sent[write.connection, True] = position
            yield segment(True, b"", ACK)
        opened.add(write.connection)
        while position < len(write.data):
            data = write.data[position : position + scenario.size(rng)]
            position += len(data)
            is_last = position == len(write.data) and index == last[write.connection]
            yield segment(write.is_client, data, PSH | ACK | (scenario.end or 0 if is_last else 0))
            sent[sender] += len(data)
            count[sender] += 1
            if scenario.ack_every and count[sender] % scenario.ack_every == 0:
                yield segment(receiver[1], b"", ACK)
        if index == last[write.connection] and scenario.end is None:
            yield segment(True, b"", FIN | ACK)
            yield segment(False, b"", FIN | ACK, acknowledged=sent[write.connection, True] + 1)


# A message's lines of tshark output. The first is the rest of the title, such as "Fetch v12 Request)".
Message = list[str]
Messages = dict[tuple[int, bool], list[Message]]

FRAME_HEADER = re.compile(r"Frame (\d+):")


class LineNormalizer(dict[str, str]):
    """Maps an output line to its scenario-independent form, or to "" if it should be ignored.

    Frame numbers and durations are masked. Results are cached because most lines repeat.
    """

    FRAMES_AND_DURATIONS = re.compile(
        r"(?i)\b(frames?:? )\d+|-?\b\d+(?:\.\d+)? ?(?:m?s|(?:milli|micro|nano)?seconds)\b"
    )

    # Fields that depend on timing or on the connection teardown, which some scenarios omit or hide.
    IGNORED = re.compile(
        r" *\[(Session Expiry|No Response|Connection Ended|Time to Connection End|Queued|Throttled|Waiting"
        r"|Last Follower|Unknown|Broker Processing|Transfer|Client Zero Window|Request Transfer|(\w+ )?Age"
        r"|Processing Includes Replication|Kafka Message Reassembled|\d+ Kafka Fragments?|Frame: \d+, payload"
        r"|Fragment Count|Reassembled Length)\b"
    )
    ENDING = re.compile(r"(The client closed the connection|No response by the end).*")

    def __missing__(self, line: str) -> str:
        self[line] = (
            "" if self.IGNORED.match(line) else self.ENDING.sub("#", self.FRAMES_AND_DURATIONS.sub(r"\1#", line))
        )
        return self[line]


@dataclass
class Replay:
    """A capture file that contains the same traffic once per scenario.

    The first scenario is written twice. The extra copy primes capture-wide state (topic names, previously sent batches)
    so that all compared copies start with the same state.
    """

    traffic: Traffic
    scenarios: Mapping[str, Scenario]
    path: Path
    options: tuple[str, ...] = ()

    def __post_init__(self) -> None:
        key_log = self.path.with_suffix(".keys")
        key_log.touch()
        out, self.frame_origins = Pcapng(), [("", 0, False)]
        time_ns = 1_700_000_000 * 10**9
        first = next(iter(self.scenarios))
        for network, (name, scenario) in enumerate([("", self.scenarios[first]), *self.scenarios.items()], 1):
            rng = Random(name)
            stream: Iterable[Segment] = segments(tcp_writes(self.traffic, scenario, rng, key_log), scenario, rng)
            for transform in scenario.transforms:
                stream = transform(rng, stream)
            for segment in stream:
                endpoints = scenario.endpoints(segment.connection, self.traffic.endpoints[segment.connection])
                for frame in scenario.encapsulation.frames(segment, endpoints, network, len(self.frame_origins)):
                    out.add(
                        time_ns + segment.time_ns, scenario.encapsulation.link, frame, scenario.encapsulation.snaplen
                    )
                    self.frame_origins.append((name, segment.connection, segment.is_client))
            time_ns += self.traffic.writes[-1].time_ns + GAP_NS
        out.write(self.path, key_log.read_bytes())

    def read(self, tshark: Tshark, options: Sequence[str] = ()) -> dict[str, Messages]:
        """Returns each scenario's messages in display order, keyed by (connection, is_client)."""
        shown: dict[str, Messages] = defaultdict(lambda: defaultdict(list))
        normalized = LineNormalizer()
        text = tshark.read(self.path, [*self.options, *options, "-Y", "kafka", "-O", "kafka"], timeout=600).text
        for packet in text.split("\n\n"):
            header = FRAME_HEADER.match(packet)
            if header is None:
                continue
            name, connection, is_client = self.frame_origins[int(header[1])]
            _, *messages = packet.split("\nKafka (")
            for message in messages:
                if not message.startswith("PROXY"):
                    shown[name][connection, is_client].append(
                        [text for line in message.split("\n") if (text := normalized[line])]
                    )
        return shown


def reference(scenario: Scenario) -> str:
    return next(
        name
        for name, other in REFERENCES.items()
        if (other.coalesced, other.sequential) == (scenario.coalesced, scenario.sequential)
    )
