# SPDX-License-Identifier: GPL-2.0-or-later
"""Of DNS, only the questions about brokers' names remain, with their response codes and addresses."""

import random
from pathlib import Path
from struct import pack

import dns.edns
import dns.flags
import dns.message
import dns.rrset
import pytest

from kafka_pcap.packets import DnsMessage
from kafka_pcap.redact.lookups import Lookups
from tests.common.cases import case
from tests.common.messages import int16, int32, metadata_request, metadata_response, request, response, string
from tests.common.pcap_writer import SERVER, Capture, Connection
from tests.common.tables import table
from tests.common.tls import Tls
from tests.common.tshark import Tshark, scratch_dir
from tests.kafka_pcap.redact.markers import Markers
from tests.kafka_pcap.redact.running import redact
from tests.stream.transport.packets import ethernet, ip4, ip6, udp

pytestmark = pytest.mark.usefixtures("installed")

BROKER = "broker.example"  # What metadata_response() advertises.
HOST, RESOLVER = bytes((10, 0, 0, 1)), bytes((10, 0, 0, 53))
CHECKSUMS = ["-o", "udp.check_checksum:TRUE"]


def query(name: str, kind: str = "A", **options) -> bytes:
    return dns.message.make_query(name, kind, id=random.getrandbits(16), **options).to_wire()


def reply(question: bytes, *records: str, code: int = 0, others: tuple[str, ...] = ()) -> bytes:
    """A record is a name, a type and data. `others` go into the authority and additional sections."""
    message = dns.message.make_response(dns.message.from_wire(question))
    message.set_rcode(code)
    for section, texts in (message.answer, records), (message.authority, others), (message.additional, others):
        for name, kind, data in (text.split(" ", 2) for text in texts):
            section.append(dns.rrset.from_text(f"{name}.", 30, "IN", kind, data))
    return message.to_wire()


def packet(message: bytes, ip=ip4) -> bytes:
    step = -1 if message[2] & 0x80 else 1
    return ip(*(HOST, RESOLVER)[::step], 17, pack("!4H", *(40000, 53)[::step], len(message) + 8, 1) + message)


def with_metadata(capture: Capture) -> Path:
    capture.time_ns += 3600 * 10**9
    connection = Connection(capture).open()
    connection.request(metadata_request(1, []))
    connection.response(metadata_response(1, []))
    return capture.write(scratch_dir() / "original.pcap")


def kept_names(tshark: Tshark, capture: Capture, *options: str | Path) -> list[str]:
    output, _ = redact(capture.write(scratch_dir() / "original.pcap"), *options)
    return [name for row in tshark.fields(output, ["dns.qry.name"]) for name in row["dns.qry.name"]]


def rebuild(lookups: Lookups, data: bytes) -> dns.message.Message:
    redacted = lookups.redact(DnsMessage(data, len(data), False))
    assert len(redacted) == len(data)
    return dns.message.from_wire(redacted, ignore_trailing=True)


@pytest.mark.parametrize("ip", [ip4, ip6])
def test_markers(tshark: Tshark, ip) -> None:
    markers, capture = Markers("DNS"), Capture()

    def new(label: str) -> str:
        return markers.text(label, alphabet=b"abcdefghijklmnopqrstuvw").decode()

    def address(label: str) -> str:
        return markers.text(label, 16).hex(":", 2)

    alias, other, searched = new("alias"), new("other name"), f"{BROKER}.{new('suffix')}"
    others = f"{new('zone')} SOA {new('server')}. {new('mail')}. 1 2 3 4 5", f"{BROKER} AAAA {address('glue')}"
    options = [dns.edns.GenericOption(code, markers.binary("EDNS")) for code in (10, 12, 65001)]
    kept = [
        first := query(BROKER, options=options),
        reply(first, f"{BROKER} CNAME {alias}.", f"{alias} A 10.0.0.3", f"{alias} A 10.0.0.2", others=others),
        reply(query(BROKER.upper(), "AAAA"), f"{BROKER} AAAA fd00::2", f"{BROKER} TXT {new('TXT')}"),
        reply(query(BROKER, "AAAA"), f"{BROKER} CNAME {alias}.", others=others),
        reply(query(searched), code=3, others=others),
        query(BROKER, flags=0) + markers.binary("trailing bytes"),
    ]
    destroyed = [
        reply(query(other, "AAAA"), f"{other} CNAME {BROKER}.", f"{BROKER} AAAA {address('other')}"),
        query(f"{new('prefix')}.{BROKER}"),
        query(BROKER + new("longer label")),
        reply(query(BROKER, "TXT"), f"{BROKER} TXT {new('TXT')}"),
        pack("!6H", 1, 0x100, 2, 0, 0, 0) + query(BROKER)[12:] + query(other)[12:],
        markers.binary("not DNS"),
    ]
    protocol, error = (1, pack("!BB6x", 3, 3)) if ip is ip4 else (58, pack("!BB6x", 1, 4))
    for messages, name in (kept, searched), (destroyed, other):
        for message in messages:
            capture.add(ethernet(packet(message, ip)))
        capture.add(ethernet(ip(RESOLVER, HOST, protocol, error + packet(query(name), ip) + markers.binary("ICMP"))))
        capture.add(udp(4789, b"\x08" + bytes(7) + ethernet(packet(query(name), ip))))
    path = with_metadata(capture)
    output, summary = redact(path)
    assert markers.found(path.read_bytes()) == markers.labels
    assert markers.found(output.read_bytes()) == {}
    assert "8 of 16 DNS messages kept" in summary and "in 3 of those" in summary

    flags = [f"dns.flags.{name}" for name in ("response", "recdesired", "truncated", "rcode")]
    for fields, end in (["frame.len", "udp.length"], None), (["dns.id", "dns.qry.type", "dns.a", *flags], 8):
        assert tshark.fields(output, fields)[:end] == tshark.fields(path, fields)[:end]
    rows = tshark.fields(output, ["dns.qry.name", "dns.aaaa"])
    masked = f"{BROKER}.{'1':x>24}"
    assert [name for row in rows for name in row["dns.qry.name"]] == [*[BROKER] * 4, masked, BROKER, masked, masked]
    assert [each for row in rows for each in row["dns.aaaa"]] == ["fd00::2"]
    faults = "_ws.malformed or _ws.expert.severity == error or icmp.checksum.status == 0 or icmpv6.checksum.status == 0"
    assert tshark.read(output, [*CHECKSUMS, "-Y", faults]).text == ""


def test_a_masked_name_keeps_only_addresses_that_were_contacted(tshark: Tshark) -> None:
    capture, name = Capture(), f"{BROKER}.secret.example"
    capture.add(ethernet(packet(reply(query(name), f"{name} A 10.0.0.2", f"{name} A 192.0.2.77"))))
    output, _ = redact(with_metadata(capture))
    assert sorted(tshark.fields(output, ["dns.a"])[0]["dns.a"]) == ["0.0.0.0", "10.0.0.2"]


def test_a_snapshot_length_does_not_make_an_answer_negative(tshark: Tshark) -> None:
    capture = Capture(snaplen=150)
    capture.add(ethernet(packet(reply(query(BROKER), *(f"{BROKER} A 10.0.0.{i}" for i in range(9))))))
    output, _ = redact(with_metadata(capture))
    assert tshark.fields(output, ["dns.qry.name"], ["-Y", "dns.flags.truncated == 1"]) == [{"dns.qry.name": [BROKER]}]


def test_unreadable_answers_are_marked_as_truncated() -> None:
    question, lookups = query(BROKER), Lookups([BROKER.encode()])
    whole = reply(question, f"{BROKER} CNAME alias.", "alias A 10.0.0.2")
    for data in (
        *(whole[:size] for size in range(len(question), len(whole))),
        reply(question, "other A 10.0.0.9"),
        reply(question, f"{BROKER} CNAME {BROKER}."),
    ):
        message = rebuild(lookups, data)
        assert message.flags & dns.flags.TC and message.question and not message.answer


def test_mutated_messages_become_valid_ones() -> None:
    lookups = Lookups([BROKER.encode()])
    whole = reply(query(BROKER), f"{BROKER} CNAME secret.", "secret A 10.0.0.2", "secret TXT secret")
    for _ in range(3000):
        data = bytearray(whole)
        for _ in range(2):
            data[random.randrange(len(data))] = random.getrandbits(random.choice((2, 6, 8)))
        assert "secret" not in rebuild(lookups, bytes(data)).to_text()


def test_suffixes_stay_different_and_complete_no_other_name() -> None:
    lookups = Lookups([b"kafka", b"Kafka.NS.", b"kafka.x1", b""])

    def redacted(name: str) -> str:
        return "".join(each.name.to_text(True) for each in rebuild(lookups, query(name)).question)

    names = ["kafka.ns", "kafka.ab", "kafka.cd", "kafka.ns.AB", "kafka.a.b", "ns", "."]
    assert list(map(redacted, names)) == ["kafka.ns", "kafka.x2", "kafka.x3", "kafka.ns.x2", "kafka.xx1", "", ""]
    for name in (f"kafka.{'a.' * count}{end}" for count in range(123) for end in ("b", "bb")):
        assert len(redacted(name)) == len(name)
    short = [name for code in range(128, 256) if (name := redacted(f"kafka.\\{code}"))]
    assert len(short) == len(set(short)) > 30


def test_only_confirmed_messages_name_brokers(tshark: Tshark) -> None:
    capture = Capture()
    for name in BROKER, "coordinator", "group":
        capture.add(ethernet(packet(query(name))))
    connection = Connection(capture).open()
    connection.request(request(10, 0, 1, string("group")))
    connection.response(response(1, int16(0) + int32(7) + string("Coordinator.") + int32(9092)))
    connection.request(metadata_request(2, ["orders"]))
    connection.skip(SERVER, 5000)
    connection.request(metadata_request(3, ["orders"]))
    connection.response(b"value" * 9 + metadata_response(3, ["orders"]) + int32(5000)[:3])
    rows = tshark.fields(capture.write(scratch_dir() / "original.pcap"), ["kafka.host"])
    assert {"kafka.host": [BROKER]} in rows
    assert kept_names(tshark, capture) == ["coordinator"]


def test_only_tls_to_brokers_names_them(tshark: Tshark) -> None:
    capture, key_log = Capture(), scratch_dir() / "keys.log"
    tls, kafka, http = Tls(key_log), metadata_request(1, []), b"GET / HTTP/1.1\r\n\r\n"
    servers = {"usual": (9093, kafka), "routed": (443, kafka), "web": (443, http), "custom": (7443, kafka)}
    servers["database"] = 5000, int32(20) + b"Q" * 20
    for client_port, (name, (port, data)) in enumerate(servers.items(), 30000):
        capture.add(ethernet(packet(query(name))))
        connection = Connection(capture, client_port, port).open()
        for is_client, payload in tls.connection(name)(True, data):
            (connection.request if is_client else connection.response)(payload, 100)
    capture.add(ethernet(packet(query("in-a-value"))))
    Connection(capture).request(tls.connection("in-a-value")(True, kafka)[0][1])
    assert kept_names(tshark, capture) == ["usual"]
    assert kept_names(tshark, capture, "--ports", "7443") == ["usual", "custom"]
    assert kept_names(tshark, capture, "--keylog", key_log) == ["usual", "routed", "custom"]


@pytest.mark.parametrize(
    "name",
    [
        "drills/advertised-localhost",
        "names/dns-silent",
        "names/dns-slow",
        "names/dns-stopped",
        "names/roll-with-stale-address",
        "names/unresolved-java",
        "names/unresolved-kcat-consumer",
        "names/unresolved-kcat-producer",
    ],
)
def test_findings_are_unchanged(name: str) -> None:
    before, after = (table(path, "findings", check_stderr=False) for path in (case(name), redact(case(name))[0]))
    assert before and after == before
