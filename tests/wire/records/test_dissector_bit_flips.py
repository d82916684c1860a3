# SPDX-License-Identifier: GPL-2.0-or-later
"""
Flips one bit inside a batch on a real connection. The corruption must be reported and affect nothing else.

Runs are deterministic. KAFKA_FLIPS sets the number of flips per capture (default 8); KAFKA_FLIP_SEED sets the seed.
"""

import os
import random
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field

import pytest

from tests.common.manifest import capture
from tests.common.pcap_reader import SYN, segments
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.pdus import pdus
from tests.common.record_tree import Message, Row, rows
from tests.common.tshark import Item, Packet, Tshark, scratch_dir

pytestmark = pytest.mark.slow

CAPTURES = [
    "broker-0.8.2-oldproducer-none",
    "broker-0.8.2-newproducer-codecs",
    "broker-0.10.2-java-lz4",
    "broker-0.11.0-java-txn",
    "broker-3.9-java-snappy",
    "java-4.4-produce-fetch-gzip",
    "java-4.4-transactions",
    "kcat-4.4",
    "python-kafka-python-4.4",
]
FLIPS = int(os.environ.get("KAFKA_FLIPS", "8"))
SEED = int(os.environ.get("KAFKA_FLIP_SEED", "1"))
MAX_CONNECTION_BYTES = 200_000  # larger connections are skipped
CHECKSUMS = {"kafka.batch_crc.bad", "kafka.message_crc.bad"}

# Regions of a batch or legacy record. COVERED is the checksum and the data it protects.
OFFSET, LENGTH, LEADER_EPOCH, MAGIC, COVERED = "offset", "length", "leader epoch", "magic", "covered"


def region_at(magic: int, offset: int) -> str:
    if offset < 8:
        return OFFSET
    if offset < 12:
        return LENGTH
    if magic == 2 and offset < 16:
        return LEADER_EPOCH
    # In a legacy record, bytes 12 to 15 are the checksum.
    return MAGIC if offset == 16 else COVERED


Pieces = list[tuple[str, bytes]]  # (sender, payload) in capture order


def streams(name: str) -> Iterator[Pieces]:
    """Yields the gap-free connections of a capture, without retransmissions."""
    sample = capture(name)
    found: dict[tuple, Pieces] = defaultdict(list)
    next_seq: dict[tuple, int] = {}
    with_gaps = set()
    for segment in segments(sample.path):
        is_client = segment.target[1] in sample.ports
        ends = (segment.source, segment.target) if is_client else (segment.target, segment.source)
        side = (*ends, is_client)
        if segment.flags & SYN:
            next_seq[side] = segment.seq + 1 & 0xFFFFFFFF
            continue
        if not segment.wire_length:
            continue
        overlap = next_seq.setdefault(side, segment.seq) - segment.seq & 0xFFFFFFFF
        if len(segment.payload) < segment.wire_length or len(segment.payload) < overlap < 1 << 31 or overlap >= 1 << 31:
            if overlap >= 1 << 31:
                with_gaps.add(ends)
            continue
        new = segment.payload[overlap:]
        if new:
            found[ends].append((CLIENT if is_client else SERVER, new))
            next_seq[side] = next_seq[side] + len(new) & 0xFFFFFFFF
    for ends, pieces in found.items():
        if ends not in with_gaps and sum(len(data) for _, data in pieces) <= MAX_CONNECTION_BYTES:
            yield pieces


def replay(output: Capture, port: int, pieces: Pieces) -> None:
    connection = Connection(output, client_port=port).open()
    for side, data in pieces:
        connection.send(side, data, 60_000)


@dataclass
class Entry:
    """The dissected rows and raw bytes of a batch or legacy record, including the records inside it."""

    found: list[Row]
    data: bytes


def entries(records: Item) -> list[Entry]:
    found: list[Entry] = []
    for row, item in rows(records):
        if row["what"] == "partial":
            continue
        if "position" in row:
            found.append(Entry([], bytes.fromhex(item.value)))
        found[-1].found.append({name: value for name, value in row.items() if name != "position"})
    return found


def by_port(packets: Iterator[Packet]) -> dict[int, list[Message]]:
    """Groups the record-carrying PDUs by client port."""
    found: dict[int, list[Message]] = defaultdict(list)
    for packet in packets:
        assert not packet.malformed, packet.number
        (tcp,) = [proto for proto in packet.protos if proto.name == "tcp"]
        ports = [tcp.number("tcp.srcport") or 0, tcp.number("tcp.dstport") or 0]
        ports.remove(9092)
        for shown in pdus(packet):
            if shown.item.first("kafka.records") is not None:
                found[ports[0]].append(Message(shown, packet))
    return found


@dataclass
class Flip:
    name: str
    original: int  # client port of the unmodified connection
    message: int  # index among the connection's record-carrying PDUs
    number: int  # record set index within the PDU
    entry: int  # entry index within the record set
    offset: int  # byte offset within the entry
    bit: int
    magic: int
    port: int = 0

    def __str__(self) -> str:
        region = region_at(self.magic, self.offset)
        return f"{self.name}: {region} of magic {self.magic}, byte {self.offset} bit {self.bit}"


@dataclass
class Run:
    flips: list[Flip] = field(default_factory=list)
    before: dict[int, list[Message]] = field(default_factory=dict)
    after: dict[int, list[Message]] = field(default_factory=dict)


def flip_bit(pieces: Pieces, data: bytes, offset: int, bit: int) -> Pieces | None:
    """Returns a copy of the connection with one bit of `data` flipped, or None unless `data` occurs exactly once."""
    matches = [i for i, (_, piece) in enumerate(pieces) if data in piece]
    if len(matches) != 1 or pieces[matches[0]][1].count(data) != 1:
        return None
    changed = list(pieces)
    side, piece = changed[matches[0]]
    position = piece.index(data) + offset
    changed[matches[0]] = side, piece[:position] + bytes([piece[position] ^ 1 << bit]) + piece[position + 1 :]
    return changed


def choose_flips(name: str, port: int, shown: list[Message], rng: random.Random) -> Iterator[Flip]:
    """Yields random flips, biased toward the entry header, where every byte is significant."""
    candidates = [
        (message, number, index, entry)
        for message, pdu in enumerate(shown)
        for number, records in enumerate(pdu.sets)
        for index, entry in enumerate(entries(records))
    ]
    while candidates:
        message, number, index, entry = rng.choice(candidates)
        header = min(61, len(entry.data))
        first, end = rng.choice([(0, 8), (8, 12), (12, 16), (16, 17), (17, header), (17, header), (0, len(entry.data))])
        yield Flip(name, port, message, number, index, rng.randrange(first, end), rng.randrange(8), entry.data[16])


@pytest.fixture(scope="module")
def run(tshark: Tshark) -> Run:
    """Dissects one capture with the original connections and one with all mutated copies."""
    originals: dict[int, tuple[str, Pieces]] = {}
    output = Capture()
    for name in CAPTURES:
        for pieces in streams(name):
            port = 20_000 + len(originals)
            originals[port] = name, pieces
            replay(output, port, pieces)
    options = ["-Y", "kafka.records", "-J", "frame tcp kafka"]
    path = output.write(scratch_dir() / "before.pcap")
    result = Run(before=by_port(tshark.pdml(path, options)))

    output = Capture()
    for name in CAPTURES:
        rng = random.Random(f"{SEED} {name}")
        ports = [port for port, shown in result.before.items() if originals[port][0] == name]
        assert ports, name
        sources = {port: choose_flips(name, port, result.before[port], rng) for port in ports}
        target = len(result.flips) + FLIPS
        for _ in range(50 * FLIPS):
            if len(result.flips) == target:
                break
            port = rng.choice(ports)
            flip = next(sources[port], None)
            if flip is None:
                continue
            records = result.before[port][flip.message].sets[flip.number]
            changed = flip_bit(originals[port][1], entries(records)[flip.entry].data, flip.offset, flip.bit)
            if changed is not None:
                flip.port = 30_000 + len(result.flips)
                replay(output, flip.port, changed)
                result.flips.append(flip)
    path = output.write(scratch_dir() / "after.pcap")
    result.after = by_port(tshark.pdml(path, options))
    return result


def test_flips_cover_every_region_and_magic(run: Run) -> None:
    kinds = {region_at(flip.magic, flip.offset) for flip in run.flips}
    assert kinds == {OFFSET, LENGTH, LEADER_EPOCH, MAGIC, COVERED}
    assert {flip.magic for flip in run.flips} == {0, 1, 2}
    assert len(run.flips) >= len(CAPTURES) * FLIPS * 3 // 4


def test_other_entries_are_unaffected(run: Run) -> None:
    """Other record sets, and the other entries in the mutated set, are dissected as before."""
    for flip in run.flips:
        before, after = run.before[flip.original], run.after[flip.port]
        assert len(before) == len(after), str(flip)
        for index, (old, new) in enumerate(zip(before, after, strict=True)):
            assert len(old.sets) == len(new.sets), str(flip)
            for number, (old_set, new_set) in enumerate(zip(old.sets, new.sets, strict=True)):
                old_entries, new_entries = entries(old_set), entries(new_set)
                if (index, number) != (flip.message, flip.number):
                    assert [e.found for e in old_entries] == [e.found for e in new_entries], str(flip)
                    continue
                others = [entry.found for i, entry in enumerate(old_entries) if i != flip.entry]
                shown = [entry.found for entry in new_entries]
                if region_at(flip.magic, flip.offset) not in (LENGTH, MAGIC):
                    assert len(new_entries) == len(old_entries), str(flip)
                    assert shown[: flip.entry] + shown[flip.entry + 1 :] == others, str(flip)
                else:
                    # An entry with an unknown end may swallow the next one.
                    assert shown[: flip.entry] == others[: flip.entry], str(flip)


def test_corruption_is_reported(run: Run) -> None:
    for flip in run.flips:
        message = run.after[flip.port][flip.message]
        names = {expert.name for expert in message.experts if expert.severity in ("warning", "error")}
        match region_at(flip.magic, flip.offset):
            case region if region == COVERED or (region == MAGIC and flip.magic < 2 and flip.bit == 0):
                assert names & CHECKSUMS, str(flip)
                entry = entries(message.sets[flip.number])[flip.entry]
                assert entry.found[0].get("crc_status") == "bad", str(flip)
            case region if region in (OFFSET, LEADER_EPOCH):
                assert not names & CHECKSUMS, str(flip)
            case _:
                # A corrupt length or magic makes the entry's extent or format unknown.
                assert message.names & (CHECKSUMS | UNREADABLE), str(flip)


UNREADABLE = {"kafka.ei_kafka_bad_message_set_length", "kafka.unknown_message_magic", "kafka.partial_batch"}


def stateless_experts(message: Message) -> list[str]:
    """Returns expert info names, except producer sequence analysis, which sees the copies as duplicates."""
    return [e.name for e in message.experts if not e.name.startswith("kafka.producer.")]


def test_other_messages_are_unaffected(run: Run) -> None:
    """Messages without a flip have the same expert infos as before."""
    for flip in run.flips:
        for index, (old, new) in enumerate(zip(run.before[flip.original], run.after[flip.port], strict=True)):
            if index != flip.message:
                assert stateless_experts(old) == stateless_experts(new), str(flip)
