# SPDX-License-Identifier: GPL-2.0-or-later
"""Control characters in a capture never reach the terminal."""

import functools
import json
import re

import pytest

from tests.common.hostile import ORDER, Producer, batch, framed, schema, write
from tests.common.messages import uvarint
from tests.common.records import Batch, LegacyRecord, Record
from tests.common.tables import TABLES
from tests.common.tshark import Tshark

# Control sequences, a bidirectional override and a forged line. Text values may contain all but the first.
IN_TEXT = "\x9b2J\u202e\r\nFrame 99: forged"
EVIL = "\x1b]0;title\x07" + IN_TEXT
RAW = re.compile("[\0-\x08\x0b-\x1f\x7f-\x9f\u202e]|^Frame 99", re.MULTILINE)


@functools.cache
def capture():
    evil, text = EVIL.encode(), IN_TEXT.encode()
    fields = [{"name": EVIL, "type": {"type": "enum", "name": "E" + EVIL, "symbols": [EVIL]}}]
    schemas = [
        schema(1, json.dumps({"type": "record", "name": EVIL, "fields": fields}), subject=EVIL),
        schema(2, '"Other"', references=[{"subject": EVIL, "version": 1}]),
        schema(3, "message A { map<string, string> m = 1; }", "PROTOBUF"),
        schema(4, ORDER),
    ]
    entry = b"\n" + uvarint(len(evil)) + evil
    values = [
        framed(1, b"\0"),
        framed(1, b"\x08"),
        framed(2, b"\0"),
        framed(3, b"\0\n" + uvarint(len(entry)) + entry),
        framed(4, uvarint(2 * len(evil)) + evil),
        framed(4, uvarint(200 * len(evil)) + evil * 100),
        json.dumps({EVIL: [EVIL]}).encode(),
        text,
    ]
    producer = Producer().produce("_schemas", batch(schemas)).produce("t", batch(values), EVIL)
    producer.produce(EVIL, bytes(Batch([Record(0, text, text, [(evil, text)])])), EVIL, error=29)
    return write(producer.produce("t", bytes(LegacyRecord(key=text, value=text))).capture)


@pytest.mark.parametrize(
    "options",
    [
        ["-2", "-V", "-P", "-z", "kafka,findings"],
        ["-q", "-z", "expert"],
        ["-T", "fields", "-e", "_ws.expert.message"],
        ["-q", *(word for name in TABLES for word in ("-z", f"kafka,{name}"))],
        ["-q", "-z", "kafka,records,decode=yes"],
    ],
    ids=["tree", "expert", "messages", "tables", "records"],
)
def test_output_is_escaped(options):
    result = Tshark().read(capture(), options, check_stderr=False)
    output = result.stdout.decode() + result.stderr
    assert "\\u001b]0;title" in output
    assert [line for line in output.split("\n") if RAW.search(line)] == []


def test_filters_match_the_exact_value():
    options = ["-Y", 'kafka.decoded contains "value.id=\\x1b]0;title"', "-T", "fields", "-e", "frame.number"]
    assert Tshark().read(capture(), options).stdout == b"6\n"
