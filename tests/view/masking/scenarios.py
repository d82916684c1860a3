# SPDX-License-Identifier: GPL-2.0-or-later
"""Exchanges that contain secrets, and ways to deliver them over TCP.

Every secret repeats the same four characters, so that a partial leak is detected too.
"""

import itertools
from collections.abc import Callable

from tests.common.fetch import fetch_request, fetch_response
from tests.common.messages import (
    array,
    compact,
    compact_array,
    framed,
    heartbeat_request,
    heartbeat_response,
    int8,
    int16,
    int32,
    int64,
    metadata_request,
    metadata_response,
    request,
    response,
    string,
)
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.records import GZIP, Batch, Record, compressed_batch
from tests.common.sasl import AUTHENTICATE, HANDSHAKE, authenticate_request, authenticate_response, base64url

UNIT = "Zq7x"
SECRET = UNIT * 10
RAW = SECRET.encode()
HARMLESS = b"harmless"
REJECTION = "Invalid value of a configuration of this resource: "

Messages = list[tuple[str, bytes]]


def _metadata_exchange(correlation_id: int = 1) -> Messages:
    return [(CLIENT, metadata_request(correlation_id, [])), (SERVER, metadata_response(correlation_id, []))]


def _handshake(mechanism: str, version: int) -> Messages:
    reply = response(1, int16(0) + array([string(mechanism)]))
    return [(CLIENT, request(HANDSHAKE, version, 1, string(mechanism))), (SERVER, reply)]


def _rejected_authentication(token: bytes) -> Messages:
    """A failed authentication in which the broker echoes the secret, both alone and within an error message."""
    message = f"Authentication failed: no such token as {SECRET}."
    return [
        (CLIENT, authenticate_request(token)),
        (SERVER, authenticate_response(RAW, 58, message)),
        (CLIENT, authenticate_request(b"\1", correlation_id=3)),
        (SERVER, authenticate_response(b"", 58, f"Not {SECRET}", correlation_id=3)),
    ]


PLAIN = b"\0alice\0" + RAW
JWT = b"n,,\1auth=Bearer " + base64url(b'{"alg":"RS256"}') + b"." + base64url(b'{"sub":"al"}') + b"." + RAW + b"\1\1"
OPAQUE = b"n,,\1auth=Bearer " + RAW + b"\1\1"
IAM = b'{"x-amz-security-token":"%s","x-amz-credential":"KEY/1","x-amz-signature":"%s"}' % (RAW, RAW)
TOKENS = {"PLAIN": [PLAIN, b"bob" + PLAIN], "OAUTHBEARER": [JWT, OPAQUE], "AWS_MSK_IAM": [IAM], "CUSTOM": [RAW]}

# Tokens from misconfigured or buggy clients: malformed, or meant for a different mechanism.
INVALID_TOKENS = [
    PLAIN,
    b"alice\0" + RAW,
    PLAIN + b"\0",
    RAW,
    b'{"password":"' + RAW + b'"}',
    b"user=alice\1auth=Bearer " + RAW + b"\1\1",
    b"n,,\1auth=Basic " + RAW + b"\1\1",
    b"n,,\1auth=Bearer " + RAW + b"\1my.password=" + RAW + b"\1\1",
]
MECHANISMS = ["PLAIN", "SCRAM-SHA-256", "OAUTHBEARER", "GSSAPI", "AWS_MSK_IAM", "CUSTOM"]


def sasl_exchanges() -> list[Messages]:
    exchanges = []
    for mechanism, tokens in TOKENS.items():
        for token in tokens:
            exchanges.append([*_handshake(mechanism, 1), *_rejected_authentication(token)])
            exchanges.append([*_handshake(mechanism, 0), (CLIENT, framed(token)), (SERVER, framed(b""))])
            exchanges.append(_rejected_authentication(token))
            exchanges.append([*_metadata_exchange(), *_rejected_authentication(token)])
            if mechanism != "CUSTOM":  # its raw tokens are not recognizable as tokens
                exchanges.append([*_metadata_exchange(), (CLIENT, framed(token)), (SERVER, framed(b""))])
                exchanges.append([*_handshake(mechanism, 1), (CLIENT, framed(token)), (SERVER, framed(b""))])
    exchanges += [
        [*_handshake(mechanism, 1), *_rejected_authentication(token)]
        for mechanism in MECHANISMS
        for token in INVALID_TOKENS
    ]
    return exchanges


CONFIGS = [
    "ssl.key.password",
    "sasl.jaas.config",
    "listener.name.outside.ssl.keystore.key",
    "listener.name.outside.plain.sasl.jaas.config",
    "ssl.truststore.certificates",
    "my.plugin.ldap.password",
]
# Kafka treats configs that it does not define as sensitive, whatever their names.
PLUGIN_CONFIGS = [
    "rsm.config.storage.azure.account.key",
    "my.plugin.name",
    "listener.name.outside.basic.auth.user.info",
]


def rejected_configs(correlation_id: int = 5) -> list[Messages]:
    """Config changes that the broker rejects with an error message echoing the secret.

    The echo comes late in the message so that truncation removes it: the plugin cannot mask an echo of a secret that
    was truncated from the request.
    """
    set_all = array([string(name) + string(SECRET) for name in CONFIGS + PLUGIN_CONFIGS])
    resource = int8(4) + string("1")
    operations = array([string(name) + int8(0) + string(SECRET) for name in CONFIGS + PLUGIN_CONFIGS])
    topic = string("orders") + int32(1) + int16(1) + array([]) + set_all
    rejection = int16(40) + string(REJECTION + SECRET)
    rejected = response(correlation_id, int32(0) + array([rejection + resource]))
    return [
        [
            (CLIENT, request(33, 0, correlation_id, array([resource + set_all]) + b"\0")),
            (SERVER, rejected),
        ],
        [
            (CLIENT, request(44, 0, correlation_id, array([resource + operations]) + b"\0")),
            (SERVER, rejected),
        ],
        [
            (CLIENT, request(19, 1, correlation_id, array([topic]) + int32(1000) + b"\0")),
            (SERVER, response(correlation_id, array([string("orders") + rejection]))),
        ],
    ]


def described_configs(correlation_id: int = 5) -> Messages:
    """A DescribeConfigs exchange. The last config is recognizable as a secret only by its IsSensitive flag."""

    def described(name: str, sensitive: bool) -> bytes:
        synonym = string(name) + string(SECRET) + int8(4)
        return string(name) + string(SECRET) + b"\0" + int8(4) + bytes([sensitive]) + array([synonym])

    configs = array([*(described(name, False) for name in CONFIGS), described("of.a.plugin", True)])
    result = int16(0) + string(None) + int8(4) + string("1") + configs
    return [
        (CLIENT, request(32, 1, correlation_id, array([int8(4) + string("1") + int32(-1)]) + b"\1")),
        (SERVER, response(correlation_id, int32(0) + array([result]))),
    ]


def created_topics(correlation_id: int = 5) -> Messages:
    config = compact("of.a.plugin") + compact(SECRET) + b"\0" + int8(4) + b"\1" + b"\0"
    topic = compact("orders") + int16(0) + compact(None) + int32(1) + int16(1) + compact_array([config]) + b"\0"
    return [
        (CLIENT, request(19, 5, correlation_id, compact_array([]) + int32(1000) + b"\0\0", tags=b"\0")),
        (SERVER, response(correlation_id, int32(0) + compact_array([topic]) + b"\0", tags=b"\0")),
    ]


def hmacs() -> Messages:
    token = int32(len(RAW)) + RAW
    principal = string("User") + string("alice")
    times = int64(1) + int64(2) + int64(3)
    described = principal + times + string("id") + token + array([])
    return [
        (CLIENT, request(38, 1, 5, array([]) + int64(-1))),
        (SERVER, response(5, int16(0) + principal + times + string("id") + token + int32(0))),
        (CLIENT, request(39, 1, 6, token + int64(1000))),
        (CLIENT, request(40, 1, 7, token + int64(1000))),
        (CLIENT, request(41, 1, 8, int32(-1))),
        (SERVER, response(6, int16(0) + int64(2) + int32(0))),
        (SERVER, response(7, int16(0) + int64(2) + int32(0))),
        (SERVER, response(8, int16(0) + array([described]) + int32(0))),
    ]


def scram_credential(correlation_id: int = 5) -> bytes:
    credential = compact("alice") + int8(1) + int32(4096) + compact(b"salt") + compact(RAW) + b"\0"
    return request(51, 0, correlation_id, compact_array([]) + compact_array([credential]) + b"\0", tags=b"\0")


def secret_records() -> list[Record]:
    """Cluster metadata records with secret broker configs and a SCRAM credential."""

    def record(kind: int, body: bytes) -> Record:
        return Record(0, None, bytes([1, kind, 0]) + body + b"\0")

    configs = [record(4, int8(4) + compact("1") + compact(name) + compact(SECRET)) for name in CONFIGS + PLUGIN_CONFIGS]
    credential = compact("alice") + int8(1) + compact(b"salt") + compact(RAW) + compact(RAW) + int32(4096)
    return [*configs, record(11, credential)]


def metadata_records() -> Messages:
    """A follower fetches __cluster_metadata and receives plain, compressed and malformed batches."""
    records = [*secret_records(), Record(0, None, bytes([1, 99, 0]) + RAW + b"\0")]
    topic = [("__cluster_metadata", [(0, 9, bytes(Batch([record])))]) for record in records]
    compressed = [("__cluster_metadata", [(0, 9, bytes(compressed_batch(records, GZIP)))])]
    intact = bytes(Batch(records))
    malformed = [intact[:-30], bytes(Batch(records, magic=9)), bytes(Batch(records, count=2)), intact[70:]]
    return [
        (CLIENT, fetch_request(5, 0, -1, [("__cluster_metadata", [0])])),
        (
            SERVER,
            fetch_response(5, 0, topic + compressed + [("__cluster_metadata", [(0, 9, data)]) for data in malformed]),
        ),
        *snapshot_part(intact, 70),
    ]


def snapshot_part(snapshot: bytes, position: int, correlation_id: int = 6) -> Messages:
    """A FetchSnapshot exchange that starts at `position`, in the middle of a batch."""
    snapshot_id = int64(9) + int32(1) + b"\0"
    request_partition = int32(0) + int32(1) + snapshot_id + int64(position) + b"\0"
    rest = snapshot[position:]
    response_partition = (
        int32(0) + int16(0) + snapshot_id + int64(len(snapshot)) + int64(position) + compact(rest) + b"\0"
    )
    topic = compact("__cluster_metadata")
    request_body = (
        int32(2) + int32(1 << 20) + compact_array([topic + compact_array([request_partition]) + b"\0"]) + b"\0"
    )
    body = int32(0) + int16(0) + compact_array([topic + compact_array([response_partition]) + b"\0"]) + b"\0"
    return [
        (CLIENT, request(59, 0, correlation_id, request_body, tags=b"\0")),
        (SERVER, response(correlation_id, body, tags=b"\0")),
    ]


def enveloped(messages: Messages, correlation_id: int = 7) -> Messages:
    principal = b"\0\0" + compact("User") + compact("alice") + b"\0\0"
    trailer = {CLIENT: compact(principal) + compact(b"\x0a\0\0\1") + b"\0", SERVER: int16(0) + b"\0"}
    body = {side: compact(message[4:]) + trailer[side] for side, message in messages}
    return [
        (CLIENT, request(58, 0, correlation_id, body[CLIENT], tags=b"\0")),
        (SERVER, response(correlation_id, body[SERVER], tags=b"\0")),
    ]


def unknown_tags() -> Messages:
    """A Heartbeat exchange with an unknown tagged field. This API has no secrets, so the field is not masked."""
    tags = bytes([1, 99, len(HARMLESS)]) + HARMLESS
    heartbeat = compact("group") + int32(1) + compact("member") + compact(None) + tags
    return [
        (CLIENT, request(12, 4, 5, heartbeat, tags=b"\0")),
        (SERVER, response(5, int32(0) + int16(0) + tags, tags=b"\0")),
    ]


def admin_exchanges() -> list[Messages]:
    rejected = rejected_configs()
    credential = [(CLIENT, scram_credential()), (SERVER, response(5, int32(0) + compact_array([]) + b"\0", tags=b"\0"))]
    return [
        hmacs(),
        described_configs(),
        created_topics(),
        metadata_records(),
        unknown_tags(),
        *rejected,
        credential,
        *map(enveloped, [*rejected, credential]),
    ]


def send_intact(connection: Connection, side: str, message: bytes) -> None:
    connection.send(side, message, 60000)


def send_segmented(connection: Connection, side: str, message: bytes) -> None:
    connection.send(side, message, 37)


def send_without_start(connection: Connection, side: str, message: bytes) -> None:
    connection.skip(side, 30)
    connection.send(side, message[30:])


def send_with_gap(connection: Connection, side: str, message: bytes) -> None:
    connection.send(side, message[:45])
    connection.skip(side, 5)
    connection.send(side, message[50:])


def send_reordered(connection: Connection, side: str, message: bytes) -> None:
    start, half = connection.sent[side], len(message) // 2
    connection.segment(side, start + half, message[half:])
    connection.segment(side, start, message[:half])


def send_with_wrong_length(connection: Connection, side: str, message: bytes) -> None:
    """Sends the message twice: with a length prefix that is too large, then with one that is too small."""
    connection.send(side, int32(len(message) + 200) + message[4:])
    connection.send(side, int32(30) + message[4:])


def send_malformed_requests(connection: Connection, side: str, message: bytes) -> None:
    connection.send(side, framed(message[4:-1]) if side == CLIENT else message)


def send_malformed_responses(connection: Connection, side: str, message: bytes) -> None:
    connection.send(side, framed(message[4:] + b"\0") if side == SERVER else message)


SENDERS: list[Callable[[Connection, str, bytes], None]] = [
    send_intact,
    send_segmented,
    send_without_start,
    send_with_gap,
    send_reordered,
    send_with_wrong_length,
    send_malformed_requests,
    send_malformed_responses,
]


def build_capture(snaplen: int, client: str) -> Capture:
    """Builds one connection per exchange and delivery method. Intact delivery is also run without a TCP handshake."""
    capture = Capture(snaplen=snaplen)
    port = 20000
    for messages in [*sasl_exchanges(), *admin_exchanges()]:
        for send in SENDERS:
            for has_handshake in (True, False) if send is send_intact else (True,):
                port += 1
                connection = Connection(capture, client_port=port, client_address=client)
                if has_handshake:
                    connection.open()
                for side, message in messages:
                    send(connection, side, message)
                connection.request(heartbeat_request(100))
                connection.response(heartbeat_response(100))
    return capture


TOKEN_DELIVERIES = ["whole", "split", "interrupted", "gap"]


def tokens_as_client_id(delivery: str) -> Capture:
    """Builds requests whose header has no client ID. Their token has an int16 length, so it looks like one."""
    capture = Capture()
    for port, (is_first, has_tags) in enumerate(itertools.product([False, True], repeat=2), 20000):
        connection = Connection(capture, client_port=port).open()
        for side, message in [] if is_first else _handshake("OAUTHBEARER", 1):
            connection.send(side, message)
        token = f"n,,auth=Bearer {SECRET}"
        message = request(AUTHENTICATE, 2 if has_tags else 1, 3, b"\0\0", client_id=token)
        connection.request(message if delivery == "whole" else message[:-1])
        if delivery == "split":
            connection.request(message[-1:])
        elif delivery == "gap":
            connection.skip(CLIENT, 1)
            connection.request(heartbeat_request(100))
        connection.close()
    return capture
