# SPDX-License-Identifier: GPL-2.0-or-later
"""Decrypts the start of TLS connections with tshark, to find out whether their keys fit and whether they carry Kafka.

A port does not prove that: Kafka runs on 443, and other services on 9093. Nor does a request somewhere in the stream,
which the plugin would find even in the body of an HTTP message. Only the first bytes count.
"""

import re
import struct
from collections import defaultdict
from enum import Enum, auto
from typing import NamedTuple

from kafka_pcap import plugin
from kafka_pcap.packets import Endpoint, describe, port_of
from kafka_pcap.record.blocks import secrets_block

# Length, API key, API version, correlation ID and the length of the client ID (kafka.apache.org/protocol).
REQUEST_HEADER = struct.Struct("!IHHIh")
MAX_REQUEST_SIZE, MAX_API_KEY, MAX_API_VERSION = 100 << 20, 200, 50
OPENING_APIS = (3, 17, 18)  # Metadata, SaslHandshake and ApiVersions.
FATAL_ALERT = "tls.alert_message.level == 2"
# A section of -z follow: the ports in its filter, and the leading lines of data that have the same direction.
FOLLOWED = re.compile(r"^Filter: .*?port eq (\d+).*?port eq (\d+).*\nNode 0.*\nNode 1.*\n(\t?)(\w+(?:\n\3\w+)*)", re.M)


class Verdict(Enum):
    KAFKA = auto()
    OTHER_PROTOCOL = auto()
    FAILED_HANDSHAKE = auto()


VERDICTS = {True: Verdict.KAFKA, False: Verdict.OTHER_PROTOCOL, None: None}  # By the result of starts_with_request().


class Trial(NamedTuple):
    client: Endpoint
    server: Endpoint
    key_log: bytes
    packets: list[bytes]  # pcapng blocks.


def starts_with_request(data: bytes) -> bool | None:
    """Returns whether a stream starts with the header of a Kafka request, or None if it is too short to tell."""
    if len(data) < REQUEST_HEADER.size:
        return None
    size, api_key, version, _, id_size = REQUEST_HEADER.unpack_from(data)
    if not (size <= MAX_REQUEST_SIZE and api_key <= MAX_API_KEY and version <= MAX_API_VERSION):
        return False
    client_id = data[REQUEST_HEADER.size :][: max(id_size, 0)]
    if not -1 <= id_size <= size - 10 or re.search(rb"[\0-\x08\x0e-\x1f]", client_id):
        return False
    return id_size > 0 or api_key in OPENING_APIS  # A run of zeros would pass for Produce.


def run(tshark: str, header: bytes, trials: list[Trial]) -> list[Verdict | None]:
    """Returns a verdict for each trial, or None if nothing could be decrypted yet. Raises Error if tshark fails.

    `header` has the pcapng blocks that precede packets. No two trials may have the same pair of ports.
    """
    options = ["-n", "-r", "-", "--disable-protocol", "kafka", "-Y", FATAL_ALERT, "-T", "fields", "-e", "frame.number"]
    for preference in "tcp.reassemble_out_of_order:TRUE", "tls.keylog_file:", "tls.ignore_ssl_mac_failed:FALSE":
        options += ["-o", preference]
    for port in {port_of(trial.server) for trial in trials}:
        options += ["-d", f"tcp.port=={port},tls"]
    for trial in trials:
        options += ["-z", f"follow,tls,raw,{describe(trial.client)},{describe(trial.server)}"]
    frames = [(index, packet) for index, trial in enumerate(trials) for packet in trial.packets]
    keys = secrets_block(b"".join(trial.key_log for trial in trials))
    output = plugin.ask(tshark, *options, capture=b"".join([header, keys, *(packet for _, packet in frames)]))

    with_alert = {frames[int(number) - 1][0] for number in output.partition("=")[0].split()}
    streams = defaultdict(bytes)
    for client_port, server_port, _, data in FOLLOWED.findall(output):
        streams[int(client_port), int(server_port)] = bytes.fromhex(data)
    verdicts: list[Verdict | None] = []
    for index, trial in enumerate(trials):
        data = streams[port_of(trial.client), port_of(trial.server)]
        if not data and index in with_alert:
            verdicts.append(Verdict.FAILED_HANDSHAKE)
        else:
            verdicts.append(VERDICTS[starts_with_request(data)])
    return verdicts
