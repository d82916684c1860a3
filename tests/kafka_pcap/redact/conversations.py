# SPDX-License-Identifier: GPL-2.0-or-later
"""Conversations with a marker in every private place. What is private is decided here, not by the schema's table."""

import base64
import functools
from collections.abc import Callable, Iterable, Iterator
from random import Random

from tests.common import nested_messages, sasl
from tests.common.fetch import fetch_request, fetch_response
from tests.common.messages import (
    array,
    compact,
    framed,
    int8,
    int16,
    int32,
    produce_request,
    produce_response,
    request,
    response,
    string,
    uvarint,
)
from tests.common.pcap_writer import CLIENT, SERVER
from tests.common.records import (
    COMPRESSORS,
    CONTROL,
    ZSTD,
    Batch,
    LegacyRecord,
    Record,
    compressed_batch,
    legacy_wrapper,
)
from tests.common.splitter import REQUEST, split
from tests.kafka_pcap.redact.markers import Markers
from tests.view.masking import scenarios as masking
from tests.view.masking.scenarios import Messages
from tests.wire.conformance import expected

# In the corpus, these strings are private, and so are all bytes except for an address.
PRIVATE_STRINGS = ("ErrorMessage", "Metadata", "Reason", "StatusDetail", "Value")
RECORD_APIS = (0, 1, 59, 78)
BATCH_HEADER = 61
FORMATS = [(magic, codec) for magic in (0, 1, 2) for codec in (0, *COMPRESSORS) if magic == 2 or codec != ZSTD]


class Conversation(Messages):
    """Collects messages from the builders that expect a connection."""

    def request(self, message: bytes) -> None:
        self.append((CLIENT, message))

    def response(self, message: bytes) -> None:
        self.append((SERVER, message))


def record_set(markers: Markers, magic: int, codec: int) -> bytes:
    def new(part: str) -> bytes:
        return markers.either(f"record {part}, magic {magic}, codec {codec}")

    if magic < 2:
        inner = [LegacyRecord(i, magic, key=new("key"), value=new("value")) for i in range(2)]
        return bytes(legacy_wrapper(inner, codec, key=new("wrapper key"))) if codec else b"".join(map(bytes, inner))
    records = [Record(i, new("key"), new("value"), [(b"name", new("header"))]) for i in range(2)]
    return bytes(compressed_batch(records, codec) if codec else Batch(records))


def plant(markers: Markers, label: str, data: bytes, nodes: list[expected.Node], start: int, end: int) -> bytes:
    """Returns data[start:end], which contains `nodes`, with a marker in place of each private value."""
    planted = b""
    for node in nodes:
        name, old = f"{label}.{node.name}".rstrip("."), data[node.offset : node.end]
        if node.type == expected.TAG:
            number, size, value = node.children
            new = plant(markers, name, data, [value], size.end, node.end)
            new = data[number.offset : number.end] + uvarint(len(new)) + new
        elif node.type == expected.RAW:
            new = markers.either(f"{name} unknown tag")
        elif node.type == "string" and node.name.endswith(PRIVATE_STRINGS):
            new = (compact if old == compact(node.value) else string)(markers.text(name))
        elif node.type in ("bytes", "records") and node.name != "ClientHostAddress":
            value = (
                markers.either(name) if node.type == "bytes" else record_set(markers, *markers.random.choice(FORMATS))
            )
            is_compact = old == compact(None if node.value is None else bytes.fromhex(node.value))
            new = compact(value) if is_compact else framed(value)
        else:
            new = plant(markers, name, data, node.children, node.offset, node.end)
        planted += data[start : node.offset] + new
        start = node.end
    return planted + data[start:end]


@functools.cache
def _corpus() -> list[list[tuple[expected.Pdu, bytes]]]:
    exchanges = []
    for path in expected.captures():
        data = {(pdu.direction == REQUEST, pdu.correlation_id): framed(pdu.data) for pdu in split(path, [9092])}
        for pdu in expected.read(expected.path_for(path)):
            if pdu.request:
                exchanges.append([(half, data[half.request, half.correlation]) for half in (pdu, pdu.partner) if half])
    return exchanges


def corpus(
    markers: Markers, select: Callable[[expected.Pdu], bool] = lambda pdu: pdu.shape == "full"
) -> Iterator[Messages]:
    """Yields the conformance exchanges whose request is selected. Each shape has every version of every message."""
    for exchange in _corpus():
        if select(exchange[0][0]):
            yield [
                (
                    CLIENT if pdu.request else SERVER,
                    framed(plant(markers, f"{pdu.message} v{pdu.version}", data, pdu.head + pdu.body, 4, len(data))),
                )
                for pdu, data in exchange
            ]


def envelopes(markers: Markers) -> Iterator[Messages]:
    """Yields the corpus inside Envelope, except for the APIs with records, which are not decompressed there."""
    return map(masking.enveloped, corpus(markers, lambda pdu: pdu.shape == "full" and pdu.api not in RECORD_APIS))


def fetch(topic: str, records: bytes) -> Messages:
    return [
        (CLIENT, fetch_request(1, 0, -1, [(topic, [0])])),
        (SERVER, fetch_response(1, 0, [(topic, [(0, 9, records)])])),
    ]


def internal_topics(markers: Markers, change: Callable[[bytes], bytes] = bytes) -> Iterator[Messages]:
    """Yields every version of every internal record, and application records that were written to internal topics."""
    (path,) = expected.CORPUS.glob("records-*.jsonl.gz")
    records = expected.read_records(path)
    for record in records:
        key, value = (
            part and plant(markers, part.message, part.data, part.fields, 0, len(part.data))
            for part in (record.key, record.value)
        )
        headers = [(b"name", markers.either("internal header"))]
        planted = [Record(0, key or markers.either("unused key"), change(value), headers)]
        codec = markers.random.choice((0, *COMPRESSORS))
        yield fetch(record.topic, bytes(compressed_batch(planted, codec) if codec else Batch(planted)))
    for topic in sorted({record.topic for record in records}):
        yield fetch(topic, b"".join(record_set(markers, *form) for form in FORMATS))


def records(markers: Markers) -> Iterator[Messages]:
    """Yields all formats and codecs in both directions."""
    produced, fetched = ([record_set(markers, *form) for form in FORMATS] for _ in range(2))
    yield [
        message
        for number, data in enumerate(produced)
        for message in ((CLIENT, produce_request(number, data)), (SERVER, produce_response(number)))
    ]
    yield fetch("topic", b"".join(fetched))


def unusual_records(markers: Markers) -> Iterator[Messages]:
    def new(label: str, **fields) -> list[Record]:
        return [Record(0, markers.either(f"key, {label}"), markers.either(f"value, {label}"), **fields)]

    gzip = COMPRESSORS[1](bytes(new("gzip")[0]))
    skippable = bytes.fromhex("502a4d1818000000")
    for batch in (
        Batch(new("wrong CRC"), crc=1),
        Batch(new("unknown magic"), magic=3),
        Batch(new("unknown codec"), attributes=7),
        Batch(new("control batch"), attributes=CONTROL),
        Batch([Record(0, int32(1) + markers.binary("marker key"), bytes(6) + markers.binary("marker"))], None, CONTROL),
        Batch(new("counted") + new("not counted"), count=1),
        Batch(new("trailing bytes", rest=markers.either("after the headers"))),
        Batch(
            payload=gzip[:3] + b"\x08" + gzip[4:10] + markers.text("gzip file name") + b"\0" + gzip[10:], attributes=1
        ),
        Batch(
            payload=skippable + markers.binary("skippable frame") + COMPRESSORS[ZSTD](bytes(Record())), attributes=ZSTD
        ),
        *(
            Batch(payload=pack(bytes(Record())) + markers.either("after the compressed data"), attributes=codec)
            for codec, pack in COMPRESSORS.items()
        ),
        *(
            bytes(compressed_batch([*new("partial batch"), Record(1, value=Random(0).randbytes(200))], codec))[:-30]
            for codec in COMPRESSORS
        ),
        bytes(Batch(new("partial batch")))[:-5],
    ):
        yield fetch("topic", bytes(batch))


def credentials(markers: Markers) -> Iterator[Messages]:
    """Yields successful authentications, with SaslAuthenticate and with raw tokens."""

    def encoded(label: str) -> bytes:
        return markers.add(label, base64.b64encode(markers.random.randbytes(33)))

    for version in (0, 1):
        # The claim starts at a multiple of three bytes, so that its encoding is a part of the token's.
        claim = bytes(markers.random.choices(b"abcdefghijklmnop", k=24))
        markers.add("JWT claim", sasl.base64url(claim))
        signature = markers.random.randbytes(33)
        markers.add("JWT signature", sasl.base64url(signature))
        jwt = sasl.bearer({"sub": "bob", "mail": claim.decode()}, signature, b"tenant=" + markers.text("extension"))
        iam = b'{"x-amz-credential":"KEY/1","x-amz-signature":"%s","x-amz-security-token":"%s","new":"%s"}'
        for mechanism, *tokens in (
            ("PLAIN", b"\0alice\0" + markers.text("PLAIN password"), b""),
            (
                "SCRAM-SHA-256",
                b"n,,n=alice,r=abc,tenant=" + markers.text("SCRAM extension"),
                b"r=abcdef,s=%s,i=4096" % encoded("SCRAM salt"),
                b"c=biws,r=abcdef,p=" + encoded("SCRAM proof"),
                b"v=" + encoded("SCRAM signature"),
            ),
            ("OAUTHBEARER", jwt, b""),
            ("OAUTHBEARER", b"n,,\1auth=Bearer %s\1\1" % markers.text("opaque token"), b""),
            ("AWS_MSK_IAM", iam % tuple(markers.text("IAM member") for _ in range(3)), b'{"version":"2020_10_22"}'),
            (
                "GSSAPI",
                bytes.fromhex("602506092a864886f7120102020100") + markers.binary("Kerberos ticket"),
                bytes.fromhex("050401ff000c0000") + markers.binary("Kerberos wrap token"),
            ),
            ("CUSTOM", markers.either("unknown mechanism"), markers.either("unknown challenge")),
        ):
            conversation = Conversation()
            sasl.handshake(conversation, mechanism, version)
            if version == 0:
                sasl.send_raw_tokens(conversation, *tokens)
            else:
                for number in range(0, len(tokens), 2):
                    sasl.authenticate(conversation, *tokens[number : number + 2], correlation_id=2 + number)
            yield conversation


def masked_secrets(markers: Markers) -> Iterator[Messages]:
    """Yields the secrets that the plugin masks, with malformed tokens and the broker's echoes."""
    for number, exchange in enumerate([*masking.sasl_exchanges(), *masking.admin_exchanges()]):
        if any(masking.RAW in message for _, message in exchange):
            secret = markers.text(f"masking scenario {number}", len(masking.RAW))
            yield [(side, message.replace(masking.RAW, secret)) for side, message in exchange]


def opaque_data(markers: Markers) -> Iterator[Messages]:
    """Yields group user data, configs that resemble harmless ones, unknown requests and another protocol."""
    for kind, assignor in (
        ("consumer", "range"),
        ("consumer", "sticky"),
        ("consumer", "stream"),
        ("connect", "default"),
    ):
        subscription, assignment = (
            int16(0) + array([topic]) + framed(markers.either(f"user data of {assignor}"))
            for topic in (string("topic"), string("topic") + array([int32(0)]))
        )
        conversation = Conversation()
        nested_messages.join_group(conversation, kind, assignor, subscription + markers.either("after a subscription"))
        nested_messages.sync_group(conversation, 5, kind, assignor, assignment)
        nested_messages.describe_groups(conversation, kind, assignor, subscription, assignment)
        yield conversation
    configs = [string(name) + string(markers.text(name)) for name in ("retention.ms", "cleanup.policy")]
    configs += [string(name) + string(markers.text(name, 12, b"123456789")) for name in ("ssl.key.password", "my.pin")]
    yield [(CLIENT, request(33, 0, 1, array([int8(4) + string("1") + array(configs)]) + b"\0"))]
    for key, version in ((999, 0), (0, 99), (18, 99), (36, 99)):
        body, answer = (markers.either(f"API {key} v{version}") for _ in range(2))
        yield [(CLIENT, request(key, version, 1, compact(body) + b"\1\0", tags=b"\0")), (SERVER, response(1, answer))]
    yield [
        (CLIENT, b"GET /%s HTTP/1.1\r\nCookie: %s\r\n\r\n" % (markers.text("HTTP path"), markers.text("HTTP cookie"))),
        (SERVER, b"HTTP/1.1 200 OK\r\nContent-Length: 24\r\n\r\n" + markers.text("HTTP body")),
    ]


def mutate(random: Random, original: bytes) -> bytes:
    """Changes a byte, a likely length or count, or the size."""
    data = bytearray(original or b"\0")
    position = random.randrange(len(data))
    match random.randrange(5):
        case 0:
            data[position] = random.choice((0, 1, 0x7F, 0x80, 0xFF, random.randrange(256)))
        case 1 | 2:
            position = random.choice([i for i, byte in enumerate(data) if 0 < byte < 64] or [0])
            data[position] = (data[position] + random.choice((-1, 1, 2, 8, 25, 26, 28, 50))) % 256
        case 3:
            data[position : position + random.randrange(12)] = bytes(random.randrange(4))
        case 4:
            del data[position:]
    return bytes(data)


def mutated(random: Random, talks: Iterable[Messages]) -> Iterator[Messages]:
    """Mutates every message, and usually corrects its length prefix."""
    for talk in talks:
        yield [
            (side, framed(mutate(random, data[4:])) if random.random() < 0.9 else mutate(random, data))
            for side, data in talk
        ]


def mutated_records(markers: Markers) -> Iterator[Messages]:
    """Yields records that were mutated before compression, in batches with correct checksums."""
    change = functools.partial(mutate, markers.random)
    yield from internal_topics(markers, change)
    for codec in [0, *COMPRESSORS] * 60:
        data = change(record_set(markers, 2, 0)[BATCH_HEADER:])
        yield fetch("topic", bytes(Batch(payload=COMPRESSORS.get(codec, bytes)(data), attributes=codec, count=2)))
