# SPDX-License-Identifier: GPL-2.0-or-later
"""Values passed to Wireshark's JSON dissector, and to the dissector chosen by Decode As or Lua."""

import json
import zlib

import pytest

from tests.common.tshark import Tshark, scratch_dir
from tests.view.payload.orders import JSON, capture, framed, matches, output, values

LUA = """
local order = Proto("order", "Order")
local id = ProtoField.string("order.id", "ID")
order.fields = {id}
function order.dissector(tvb, pinfo, tree)
    pinfo.cols.info = "overwritten"
    tree:add(order, tvb()):add(id, pinfo.match_string .. tvb(0, 2):uint())
end
DissectorTable.get("kafka.topic"):add("orders", order)
"""


@pytest.mark.parametrize("value", [JSON, framed(3, JSON)])
def test_json_filter_leaves_columns_alone(value: bytes) -> None:
    path = capture(value)
    assert output(path, "-Y", 'json.value.string == "B2"').splitlines() == output(path, "-Y", "kafka").splitlines()[-1:]


def test_ten_thousand_json_records() -> None:
    path = capture(*[b'{"id":%d,"state":"new"}' % number for number in range(10_000)])
    tree = output(path, "-2", "-O", "kafka,json")
    assert tree.count("String value: new") == 10_000
    assert "Dissector bug" not in tree
    assert matches(path, "json.value.number == 9999")


@pytest.mark.parametrize("large", [[0] * 200_000, {"n" * 100_000: [0] * 20_000}], ids=["items", "paths"])
def test_oversized_json_costs_only_itself(large: object) -> None:
    assert matches(capture(json.dumps(large).encode(), JSON), 'kafka.payload.limit && json.value.string == "B2"')


def test_many_compressed_glue_values(tshark: Tshark) -> None:
    path = capture(*[b"\3\5" + bytes.fromhex("123456781234412381231234567890ab") + zlib.compress(JSON)] * 120)
    packet = list(tshark.pdml(path))[-1]
    assert [item.show for item in packet.named("json.value.string")] == ["A1", "B2"] * 120
    assert packet.named("kafka.schema_guid")[0].show == "12345678-1234-4123-8123-1234567890ab"
    assert matches(path, 'kafka.message_value.text contains "B2"')
    assert json.loads(output(path, "-x", "-T", "json"))


def test_decode_as_survives_a_bad_value() -> None:
    path = capture(b"\xa9cut", b"\xa2hi")
    assert matches(path, 'msgpack.string == "hi"', "-d", "kafka.topic==orders,msgpack")
    assert not matches(path, "msgpack", "-d", "kafka.topic==Orders,msgpack")


def test_lua() -> None:
    script = scratch_dir() / "order.lua"
    script.write_text(LUA)
    path = capture(b"\0\7", b"\0\x08")
    assert values(path, "order.id", "-X", f"lua_script:{script}") == ["orders7", "orders8"]
    assert "Fetch" in output(path, "-X", f"lua_script:{script}", "-Y", 'order.id == "orders8"')
