# SPDX-License-Identifier: GPL-2.0-or-later
"""Scripts the exchanges of clients with a cluster, with exact times. Broker n is at 10.0.1.n, in rack rn."""

import base64
import contextlib
import functools
import hashlib
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Self

from tests.common.messages import (
    FETCH,
    METADATA,
    PRODUCE,
    compact,
    compact_array,
    int8,
    int16,
    int32,
    int64,
    request,
    response,
    string,
)
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import Batch, Record

OFFSET_COMMIT, OFFSET_FETCH, JOIN_GROUP, HEARTBEAT, LEAVE_GROUP = 8, 9, 11, 12, 13
SYNC_GROUP, OFFSET_FOR_LEADER_EPOCH, CONSUMER_GROUP_HEARTBEAT = 14, 23, 68

# The first version with topic IDs. The version before it differs only in having names.
ID_VERSIONS = {PRODUCE: 13, FETCH: 13, OFFSET_COMMIT: 10, OFFSET_FETCH: 10}


@dataclass(frozen=True)
class Topic:
    name: str
    incarnation: int = 0  # changes the ID

    @property
    def id(self) -> bytes:
        return hashlib.sha256(f"{self.name} {self.incarnation}".encode()).digest()[:16]

    @property
    def id_text(self) -> str:
        return base64.urlsafe_b64encode(self.id).decode().rstrip("=")


def structs(*elements: bytes) -> bytes:
    """Encodes a compact array of structs without tagged fields."""
    return compact_array([element + b"\0" for element in elements])


class Traffic(Capture):
    """A capture in which time passes only in wait()."""

    batches = 0

    def add(self, data: bytes) -> int:
        self.frames.append((self.time_ns, data))
        return len(self.frames)

    @functools.cached_property
    def _leaders(self) -> dict[tuple, tuple[int, int]]:
        return {}

    def leader_epoch(self, partition: tuple, leader: int) -> int:
        """Returns the number of times that the partition's leader has changed, including this call."""
        previous, epoch = self._leaders.get(partition, (leader, 0))
        epoch += leader != previous
        self._leaders[partition] = leader, epoch
        return epoch

    def wait(self, milliseconds: float) -> None:
        self.time_ns += round(milliseconds * 10**6)

    def connection(self, broker: int = 1, address: str = "10.0.0.1") -> Connection:
        """Returns a connection that has not sent anything yet."""
        return Connection(self, 20000 + len(self.frames), 9092, address, f"10.0.1.{broker}")

    def batch(self, count: int = 1, offset: int = 0, key: bytes | None = None, **fields) -> Batch:
        """Returns a batch whose values are unlike those of any other."""
        self.batches += 1
        records = [Record(i, key, b"v%d.%d" % (self.batches, i)) for i in range(count)]
        return Batch(records, base_offset=offset, **fields)


@dataclass
class Client:
    """One connection of a client, which is opened on creation. Methods exchange a request and its response."""

    traffic: Traffic
    name: str = "app"
    broker: int = 1
    address: str = "10.0.0.1"
    topic: Topic = Topic("orders")
    by_id: Collection[int] = ()  # the keys of the APIs in which it uses topic IDs
    group: str = "group"
    member: str = "member"
    transactional_id: str | None = None
    rack: str = ""

    def __post_init__(self) -> None:
        self.tcp = self.traffic.connection(self.broker, self.address).open()
        self._held: list[bytes] | None = None

    @contextlib.contextmanager
    def late_responses(self) -> Iterator[None]:
        """Holds the responses back until the end of the block."""
        self._held = []
        yield
        for message in self._held:
            self.tcp.response(message)
        self._held = None

    def on(self, topic: Topic) -> Self:
        """Changes the topic of the following requests."""
        self.topic = topic
        return self

    def exchange(self, key: int, version: int, body: bytes, answer: bytes | None, delay: float = 0) -> None:
        """Sends a request in a flexible version and, unless it is None, the answer `delay` milliseconds later."""
        number = len(self.traffic.frames)
        self.tcp.request(request(key, version, number, body + b"\0", self.name, b"\0"))
        self.traffic.wait(delay)
        if answer is not None:
            send = self.tcp.response if self._held is None else self._held.append
            send(response(number, answer + b"\0", b"\0"))

    def _version(self, key: int) -> int:
        return ID_VERSIONS[key] - (key not in self.by_id)

    def _topics(self, key: int, partitions: bytes) -> bytes:
        return structs((self.topic.id if key in self.by_id else compact(self.topic.name)) + partitions)

    def produce(
        self,
        batch: Batch | bytes,
        offset: int | None = -1,
        partition: int | Sequence[int] = 0,
        error: int = 0,
        acks: int = 1,
        throttle: int = 0,
        delay: float = 0,
        log_start: int = 0,
        message: str | None = None,
    ) -> None:
        """Sends the batch to one or more partitions. There is no response if `offset` is None."""
        indexes = [int32(index) for index in ([partition] if isinstance(partition, int) else partition)]
        body = compact(self.transactional_id) + int16(acks) + int32(30000)
        body += self._topics(PRODUCE, structs(*(index + compact(bytes(batch)) for index in indexes)))
        result = int16(error) + int64(offset or 0) + int64(-1) + int64(log_start) + structs() + compact(message)
        answer = self._topics(PRODUCE, structs(*(index + result for index in indexes))) + int32(throttle)
        self.exchange(PRODUCE, self._version(PRODUCE), body, None if offset is None else answer, delay)

    def fetch(
        self,
        offset: int,
        batch: Batch | bytes = b"",
        watermark: int = 10**6,
        partition: int = 0,
        error: int = 0,
        stable: int | None = None,
        log_start: int = 0,
        aborted: Sequence[tuple[int, int]] = (),
        replica: int = -1,
        diverging_end: int | None = None,
    ) -> None:
        """Uses read_committed if there is a last `stable` offset. `aborted` has producer IDs and first offsets."""
        wanted = int32(partition) + int32(-1) + int64(offset) + int32(-1) + int64(-1) + int32(10**6)
        body = int32(replica) + int32(500) + int32(1) + int32(10**6) + int8(stable is not None) + int32(0) + int32(-1)
        body += self._topics(FETCH, structs(wanted)) + structs() + compact(self.rack)
        found = int32(partition) + int16(error) + int64(watermark) + int64(watermark if stable is None else stable)
        found += int64(log_start) + structs(*(int64(producer) + int64(first) for producer, first in aborted))
        found += int32(-1) + compact(bytes(batch))
        found += b"\0" if diverging_end is None else b"\1\0\x0d" + int32(0) + int64(diverging_end) + b"\0"
        self.exchange(FETCH, self._version(FETCH), body, bytes(10) + self._topics(FETCH, compact_array([found])))

    def commit(self, *offsets: int, delay: float = 0) -> None:
        """Commits an offset for each partition, starting with partition 0."""
        partitions = [int32(index) + int64(offset) + int32(-1) + compact("") for index, offset in enumerate(offsets)]
        body = compact(self.group) + int32(1) + compact(self.member) + compact(None)
        body += self._topics(OFFSET_COMMIT, structs(*partitions))
        answer = int32(0) + self._topics(OFFSET_COMMIT, structs(*(int32(i) + int16(0) for i in range(len(offsets)))))
        self.exchange(OFFSET_COMMIT, self._version(OFFSET_COMMIT), body, answer, delay)

    def resume(self, *offsets: int) -> None:
        """Looks up the committed offset of each partition, starting with partition 0."""
        wanted = self._topics(OFFSET_FETCH, compact_array([int32(index) for index in range(len(offsets))]))
        body = structs(compact(self.group) + compact(None) + int32(-1) + wanted) + b"\0"
        found = [int32(i) + int64(offset) + int32(-1) + compact("") + int16(0) for i, offset in enumerate(offsets)]
        answer = int32(0) + structs(compact(self.group) + self._topics(OFFSET_FETCH, structs(*found)) + int16(0))
        self.exchange(OFFSET_FETCH, self._version(OFFSET_FETCH), body, answer)

    def find_epoch_end(self, epoch: int, end: int) -> None:
        """Asks where a leader epoch of partition 0 ended. This API has no topic IDs."""
        key = OFFSET_FOR_LEADER_EPOCH
        body = int32(-1) + self._topics(key, structs(int32(0) + int32(-1) + int32(epoch)))
        answer = int32(0) + self._topics(key, structs(int16(0) + int32(0) + int32(epoch) + int64(end)))
        self.exchange(key, 4, body, answer)

    def metadata(
        self,
        brokers: Sequence[int] | Mapping[int, str] = (),
        replicas: Sequence[Sequence[int]] = (),
        cluster_id: str = "cluster",
        has_id: bool = False,
        epoch: int | None = None,
        names_topic: bool = False,
        ports: Mapping[int, int] | None = None,
    ) -> None:
        """`brokers` may map IDs to host names. `replicas` has the ISR of each partition, leader first."""
        hosts = brokers if isinstance(brokers, Mapping) else {node: f"10.0.1.{node}" for node in brokers}
        nodes = [
            int32(node) + compact(host) + int32((ports or {}).get(node, 9092)) + compact(f"r{node}")
            for node, host in hosts.items()
        ]
        partitions = []
        for index, isr in enumerate(replicas):
            elections = self.traffic.leader_epoch((cluster_id, self.topic, index), isr[0])
            leader = int32(isr[0]) + int32(elections if epoch is None else epoch)
            partitions.append(int16(0) + int32(index) + leader + 2 * compact_array(list(map(int32, isr))) + structs())
        topic = int16(0) + compact(self.topic.name) + self.topic.id * has_id + b"\0" + structs(*partitions) + int32(0)
        answer = int32(0) + structs(*nodes) + compact(cluster_id) + int32(-1) + structs(topic)
        wanted = structs(bytes(16) * has_id + compact(self.topic.name)) if names_topic else b"\0"
        if has_id:
            self.exchange(METADATA, 12, wanted + bytes(2), answer)
        else:
            self.exchange(METADATA, 9, wanted + bytes(3), answer + int32(0))

    def join(self, rebalance_timeout: int = 10000) -> None:
        """Joins a classic group under a new member ID, with a session timeout of 45 s."""
        self.member = f"member-{len(self.traffic.frames)}"
        body = compact(self.group) + int32(45000) + int32(rebalance_timeout) + compact("") + compact(None)
        body += compact("consumer") + structs(compact("range") + compact(""))
        answer = int32(0) + int16(0) + int32(1) + compact("range") + compact("") + compact(self.member) + structs()
        self.exchange(JOIN_GROUP, 6, body, answer)

    def heartbeat(self, error: int = 0) -> None:
        body = compact(self.group) + int32(1) + compact(self.member) + compact(None)
        self.exchange(HEARTBEAT, 4, body, int32(0) + int16(error))

    def leave(self, reason: str | None = None, error: int = 0) -> None:
        member = compact(self.member) + compact(None)
        body = compact(self.group) + structs(member + compact(reason))
        self.exchange(LEAVE_GROUP, 5, body, int32(0) + int16(error) + structs(member + int16(error)))

    def consumer_heartbeat(self, epoch: int, granted: int | None = None, is_assigned: bool = True) -> None:
        """Joins a KIP-848 group with epoch 0 and is assigned partition 0, by topic ID, or leaves with epoch -1."""
        body = compact(self.group) + compact(self.member) + int32(epoch) + bytes(2) + int32(10000) + bytes(4)
        assignment = (
            b"\xff"
            if epoch < 0 or not is_assigned
            else b"\1" + structs(self.topic.id + compact_array([int32(0)])) + b"\0"
        )
        answer = bytes(7) + compact(self.member) + int32(granted or epoch or 1) + int32(5000) + assignment
        self.exchange(CONSUMER_GROUP_HEARTBEAT, 1, body, answer)


def join(
    client: Client,
    generation: int | None,
    topics: Sequence[str] = ("orders",),
    assigned: Sequence[str] = ("orders",),
    roster: Sequence[str] = (),
    delay: float = 0,
) -> None:
    """Joins with a rebalance timeout of 60 s, and is assigned partition 0 of each topic. None is never answered."""
    subscription = int16(0) + int32(len(topics)) + b"".join(map(string, topics)) + int32(-1)
    body = compact(client.group) + int32(45000) + int32(60000) + compact(client.member) + compact(None)
    body += compact("consumer") + structs(compact("range") + compact(subscription))
    answer = int32(0) + int16(0) + int32(generation or 0) + compact("range") + compact("") + compact(client.member)
    answer += structs(*(compact(member) + compact(None) + compact(subscription) for member in roster))
    client.exchange(JOIN_GROUP, 6, body, None if generation is None else answer, delay)
    if generation is not None:
        partitions = b"".join(string(topic) + int32(1) + int32(0) for topic in assigned)
        body = compact(client.group) + int32(generation) + compact(client.member) + compact(None) + structs()
        assignment = int16(0) + int32(len(assigned)) + partitions + int32(-1)
        client.exchange(SYNC_GROUP, 4, body, int32(0) + int16(0) + compact(assignment))
