# SPDX-License-Identifier: GPL-2.0-or-later
"""tshark -V prints JSON as text. Filters and all other output still have its members."""

import json
import re
import zlib
from pathlib import Path

import pytest

from tests.common.privileges import require
from tests.common.records import Batch, Record
from tests.common.tshark import Tshark
from tests.view.payload.orders import JSON, capture, framed, output, write

LONG = json.dumps({f"name{number}": number for number in range(200)})
FILTER = 'json.value.string == "B2"'
GLUE_ZLIB = b"\3\5" + bytes.fromhex("123456781234412381231234567890ab")


def printed(tree: str, label: str = "Value") -> list[str]:
    """Returns the texts of the items with this label, with their continuation lines joined."""
    items = re.findall(rf"^( +){label}: ((?:.*…\n)*.*)", tree, re.MULTILINE)
    return [text.replace(f"…\n{indent}    ", "") for indent, text in items]


@pytest.mark.parametrize("options", ["-V", "-2V", "-O kafka", "-O kafka,jsonx"])
def test_text_replaces_members(options: str) -> None:
    data = LONG.encode()
    tree = output(capture(data, framed(3, data), GLUE_ZLIB + zlib.compress(data)), *options.split())
    assert printed(tree) == [LONG] * 3
    assert "Schema ID: 3" in tree
    assert tree.count("name199") == 3
    assert all(f'"name{number}": {number}' in tree for number in range(200))


def test_keys_headers_and_log_segments(scratch: Path) -> None:
    batch = bytes(Batch([Record(0, LONG.encode(), LONG.encode(), [(b"origin", LONG.encode())])]))
    (segment := scratch / f"{0:020}.log").write_bytes(batch)
    for path in write(batch), segment:
        tree = output(path, "-O", "kafka")
        assert [printed(tree, label) for label in ("Key", "Value", "Header Value")] == [[LONG]] * 3


def test_no_character_is_lost_or_split() -> None:
    texts = [f'["{"x" * length}{tail}"]' for length in range(150, 165) for tail in ("", ",", "é€😀" * 50, " " * 400)]
    assert printed(output(capture(*(text.encode() for text in texts)), "-V")) == texts


def test_control_characters_are_escaped() -> None:
    text = "[" + "\r\n\t" * 100 + '"' + "\x7f\x9b\u202e" * 100 + '"]'
    expected = "[" + r"\r\n\t" * 100 + '"' + r"\u007f\u009b\u202e" * 100 + '"]'
    assert printed(output(capture(text.encode()), "-V")) == [expected]


def test_omitted_text_is_counted() -> None:
    large = json.dumps(["x" * 200_000]).encode()
    tree = output(capture(large, LONG.encode()), "-V", "-o", "kafka.max_items:1000")
    assert f"[JSON text omitted: {len(large)} bytes]" in tree
    assert "kafka.max_items (1000)" in tree
    assert printed(tree)[-1] == LONG


@pytest.mark.parametrize("options", ["-Y", "-2 -Y", "-2 -R"])
def test_filter_matches_without_expanding(options: str) -> None:
    # A read filter must also keep the request, which is needed to decode the response.
    tree = output(capture(JSON), "-V", *options.split(), f"{FILTER} || kafka.request_key")
    assert printed(tree) == [JSON.decode()]
    assert "Member" not in tree
    assert not printed(output(capture(b"[1]"), "-V", *options.split(), f"{FILTER} || kafka.request_key"))


def test_custom_column() -> None:
    assert "A1,B2" in output(capture(JSON), "-PV", "-o", 'gui.column.format:"J","%Cus:json.value.string"')


@pytest.mark.parametrize("options", ["-O kafka,json", "-VOjson,kafka", "-V -Tpdml", "-V -Tjson", "-V -Tek"])
def test_members_on_request(options: str) -> None:
    assert re.search("String value: B2|json.value.string", output(capture(JSON), *options.split()))


def test_sharkd_keeps_members(tshark: Tshark) -> None:
    require("run sharkd")
    path = capture(JSON)
    calls = {"load": {"file": str(path)}, "frame": {"frame": len(output(path).splitlines()), "proto": True}}
    lines = [json.dumps({"jsonrpc": "2.0", "id": 1, "method": name, "params": calls[name]}) for name in calls]
    result = tshark.run(["-c", 'printf "%s\\n" "$@" | sharkd -', "sh", *lines], program="sh", check_stderr=False)
    assert "String value: B2" in result.text


def test_expert_infos_do_not_depend_on_the_layout() -> None:
    path = capture(JSON, JSON[:-1], b"[" * 500 + b"]" * 500)
    rule = ["-o", 'uat:kafka_payload_rules:"orders","value","json","",""']
    text, members = (re.findall("Expert Info.*", output(path, *rule, "-O", names)) for names in ("kafka", "kafka,json"))
    assert text == members
    assert "invalid JSON" in str(text) and "nested too deeply" in str(text)
