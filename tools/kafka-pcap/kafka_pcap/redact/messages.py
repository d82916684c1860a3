# SPDX-License-Identifier: GPL-2.0-or-later
"""Has the plugin redact the Kafka messages in the streams.

tshark does not read the capture itself, but a simplified one: each stream once and in order, decrypted, and without
tunnels or proxies. So the plugin sees every message that was captured, and each of its offsets has only one meaning.
"""

import json
import struct
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass, field
from operator import itemgetter
from typing import IO

from kafka_pcap import plugin
from kafka_pcap.console import Error
from kafka_pcap.packets import ACK, SYN
from kafka_pcap.redact.boundaries import Message, confirmed
from kafka_pcap.redact.streams import Connection, Flow, Stream, distance

FORMAT_VERSION = 2  # Of the plugin's output, which plugin/analyzer/redaction.h describes.
ITEM_HEADER = struct.Struct("!IIIIIII")
RAW_IP_PCAP = struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 101)
MAX_SEGMENT = 65000
MAX_PORTS = 200
MAX_RESPONSE_HEADER = 9  # What the plugin keeps of a response that it does not understand.
# A batch that exceeds this limit becomes unreadable, so it is as high as that for a packet. The user can override it.
BATCH_LIMIT = f"kafka.max_decompressed_batch:{256 << 20}"
# These override the user's settings.
PREFERENCES = (
    "kafka.use_builtin:FALSE",
    "kafka.show_passwords:FALSE",
    "kafka.detect_findings:off",
    "tcp.desegment_tcp_streams:TRUE",
    "tcp.reassemble_out_of_order:FALSE",
    "tcp.check_checksum:FALSE",
    "ip.check_checksum:FALSE",
)


@dataclass(eq=False)
class Sender:
    """A flow in the simplified capture."""

    flow: Flow
    stream: Stream  # Decrypted, if the flow is encrypted.
    peer: "Sender" = field(init=False)
    next: int = 0  # The sequence number after its latest segment, or 0.
    messages: dict[int, Message] = field(default_factory=dict)  # By offset.
    paired: set[int] = field(default_factory=set)  # The sequence numbers of those with a matching request or response.

    def sequence(self, offset: int) -> int:
        return ((self.flow.origin or 0) + offset) % (1 << 32)

    def packet(self, number: int, offset: int, size: int, data: bytes | None) -> bytes:
        """Returns the headers of a pcap record for a segment, or for the SYN if `data` is None."""
        source, destination = self.flow.source, self.flow.destination
        flags = ACK if data is not None else SYN if self.flow.is_client else SYN | ACK
        sequence, self.next = self.sequence(offset - (data is None)), self.sequence(offset + size)
        if len(source) == 6:
            ip = struct.pack("!BxH4xBB2x4s4s", 0x45, 40 + size, 64, 6, source, destination)
        else:
            ip = struct.pack("!B3xHBB16s16s", 0x60, 20 + size, 6, 64, source, destination)
        tcp = struct.pack("!2s2sIIBBH4x", source[-2:], destination[-2:], sequence, self.peer.next, 0x50, flags, 0xFFFF)
        captured = len(ip) + 20 + len(data or b"")
        return struct.pack("<IIII", *divmod(number, 1000), captured, len(ip) + 20 + size) + ip + tcp


# The frame that determines its order, the sender, the offset, the size on the wire, and the data or None for a SYN.
Packet = tuple[int, Sender, int, int, bytes | None]


def _packets(sender: Sender) -> Iterator[Packet]:
    """Yields a sender's packets from last to first. One that arrived late takes the place before its successor."""
    stream, frame = sender.stream, 1 << 62
    for first, end, captured_in, data in reversed(stream.pieces):
        frame = min(frame, captured_in)
        start = first if stream.start is None else max(first, stream.start)
        for offset in reversed(range(start, min(end, first + len(data)), MAX_SEGMENT)):
            size = min(end - offset, MAX_SEGMENT)
            yield frame, sender, offset, size, data[offset - first : offset - first + size]
    if stream.start is not None:
        yield min(frame, sender.flow.syn_frame or 0), sender, stream.start, 0, None


def simplify(connections: list[tuple[Connection, list[Stream]]]) -> list[Packet]:
    """Takes each connection with the streams that may be Kafka, in the order of its flows."""
    packets: list[Packet] = []
    for connection, streams in connections:
        first, second = map(Sender, connection.flows, streams)
        first.peer, second.peer = second, first
        for sender in (first, second) if any(stream.pieces for stream in streams) else ():
            packets += reversed(list(_packets(sender)))
    packets.sort(key=itemgetter(0))
    return packets


def _send(pipe: IO[bytes], packets: list[Packet]) -> None:
    with suppress(OSError), pipe:  # If tshark ends early, its status is reported.
        pipe.write(RAW_IP_PCAP)
        for number, (_, sender, offset, size, data) in enumerate(packets):
            pipe.write(sender.packet(number, offset, size, data))
            pipe.write(data or b"")


def _receive(pipe: IO[bytes], packets: list[Packet], on_progress: Callable[[int], object]) -> dict[str, int] | None:
    """Adds the messages to their senders. Returns the plugin's counters, or None if its output is incomplete."""
    reported = 0
    while len(header := pipe.read(ITEM_HEADER.size)) == ITEM_HEADER.size:
        frame, sequence, size, request, kept, captured, hosts_size = ITEM_HEADER.unpack(header)
        if frame > len(packets) or len(data := pipe.read(captured)) < captured:
            break
        if frame == 0:
            counters: dict[str, int] = json.loads(data)
            return counters
        _, sender, offset, _, _ = packets[frame - 1]
        offset += distance(sequence, sender.sequence(offset))
        message = Message(offset, offset + size, sequence, kept, data, pipe.read(hosts_size))
        sender.messages[offset] = message  # It replaces its own start.
        if request != sequence and kept > MAX_RESPONSE_HEADER:  # The body fits the API of the request.
            sender.paired.add(sequence)
            sender.peer.paired.add(request)
        if frame > reported + 1000:
            on_progress(frame - reported)
            reported = frame
    return None


def redact(
    command: list[str], packets: list[Packet], ports: set[int], on_progress: Callable[[int], object]
) -> tuple[dict[str, int], set[bytes]]:
    """Writes the redacted messages to the streams. Returns the plugin's counters, and the hosts that they advertise.

    `command` is tshark with the user's preferences. `ports` are decoded as Kafka, whatever Wireshark expects there.
    `on_progress` receives the number of further packets. Raises Error if tshark fails.
    """
    command = [command[0], "-o", BATCH_LIMIT, *command[1:], "-n", "-q", "-r", "-", "-z", "kafka,redaction"]
    command += [word for preference in PREFERENCES for word in ("-o", preference)]
    command += [word for port in sorted(ports)[:MAX_PORTS] for word in ("-d", f"tcp.port=={port},kafka")]
    with tempfile.TemporaryFile() as errors:
        tshark = subprocess.Popen(
            command, bufsize=1 << 20, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors
        )
        assert tshark.stdin and tshark.stdout
        with tshark, ThreadPoolExecutor(1) as thread:
            try:
                sending = thread.submit(_send, tshark.stdin, packets)
                counters = _receive(tshark.stdout, packets, on_progress)
            finally:
                tshark.kill()
            sending.result()
        errors.seek(0)
        stderr = errors.read()
    if counters is None and b"Invalid -z argument" not in stderr:
        raise Error(" ".join(["tshark failed:", *plugin.diagnostics(stderr)[:3]]) + f" (status {tshark.returncode})")
    if counters is None or counters["version"] != FORMAT_VERSION:
        raise Error(plugin.MISSING.format(tshark=command[0]))
    counters["messages"] = counters["unconfirmed"] = 0
    hosts: set[bytes] = set()
    for sender in {packet[1] for packet in packets}:
        real = list(confirmed(sender.stream, sorted(sender.messages.values()), sender.paired))
        for message in real:
            sender.stream.write(message.offset, message.data, message.kept)
            sender.flow.is_kafka |= message.kept > MAX_RESPONSE_HEADER
            hosts.update(message.hosts.split(b"\0")[:-1])
        counters["messages"] += len(real)
        counters["unconfirmed"] += len(sender.messages) - len(real)
        sender.messages.clear()
    return counters, hosts
