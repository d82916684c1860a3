# SPDX-License-Identifier: GPL-2.0-or-later
"""Each of TCP's fields has the same values as with the built-in dissector, or the migration guide replaces it."""

import functools
import re
from pathlib import Path

import pytest

from tests.common import manifest
from tests.common.cases import case
from tests.common.marks import PASSES
from tests.common.tshark import REPO, Tshark

PLUGIN, BUILTIN = Tshark(), Tshark(plugin=False)
THREE_SEGMENTS = "framing/three-segments"
RESTORED = [
    "tcp.pdu.size",
    "tcp.segments",
    "tcp.segment",
    "tcp.segment.count",
    "tcp.reassembled.length",
    "tcp.reassembled.data",
    "tcp.reassembled_in",
]


@functools.cache
def tcp_fields() -> list[str]:
    return sorted(set(re.findall(r"(?m)^F\t[^\t]*\t(tcp\.[^\t]+)", BUILTIN.run(["-G", "fields"]).text)))


def replaced_fields() -> set[str]:
    guide = (REPO / "docs" / "filters.md").read_text(encoding="utf-8")
    first_cells = re.findall(r"(?m)^\| (`tcp\.[^|]*)\|", guide.partition("| No longer set |")[2].partition("\n\n")[0])
    return set(re.findall(r"`([^`]+)`", " ".join(first_cells)))


def differing_fields(name: str, options: list[str]) -> set[str]:
    sample = manifest.capture(name)
    ours, theirs = (each.fields(sample.path, tcp_fields(), [*sample.options, *options]) for each in (PLUGIN, BUILTIN))
    return {field for a, b in zip(ours, theirs, strict=True) for field in a if a[field] != b[field]}


@PASSES
@pytest.mark.parametrize("name", ["hard-mss1448", "hard-7byte-segments", "kcat-4.4", "go-franz-4.4-tls13-dsb"])
def test_same_values(name: str, passes: tuple[str, ...]) -> None:
    assert differing_fields(name, [*passes]) <= replaced_fields() - set(RESTORED)


@pytest.mark.parametrize("option", ["tcp.desegment_tcp_streams:FALSE", "tcp.reassemble_out_of_order:TRUE"])
def test_other_differences_are_in_the_guide(option: str) -> None:
    """With reordered segments, the restored fields also cover the messages that the built-in dissector loses."""
    assert differing_fields("hard-reorder", ["-2", "-o", option]) <= replaced_fields() | set(RESTORED)


@pytest.mark.parametrize("output", ["fields", "json", "ek"])
def test_script_reads_the_message(output: str) -> None:
    options = ["-Y", "kafka.request_key == 0", "-T", output, "-e", "tcp.pdu.size", "-e", "tcp.reassembled.data"]
    text = PLUGIN.read(case(THREE_SEGMENTS), options).text
    assert text == BUILTIN.read(case(THREE_SEGMENTS), options).text
    assert len(re.findall(r"00000cb1[0-9a-f]{6498}\b", text.replace(":", ""))) == 3


@pytest.mark.parametrize("field", RESTORED)
def test_filter(field: str) -> None:
    options = ["-2", "-Y", field, "-T", "fields", "-e", "frame.number"]
    assert PLUGIN.read(case(THREE_SEGMENTS), options).text == BUILTIN.read(case(THREE_SEGMENTS), options).text != ""


def test_lua_field(scratch: Path) -> None:
    script = scratch / "lengths.lua"
    script.write_text(
        'local data = Field.new("tcp.reassembled.data")\n'
        'local segment = Field.new("tcp.segment")\n'
        'local tap = Listener.new("tcp")\n'
        "function tap.packet() if data() then print(data().len, segment().len) end end\n"
    )
    assert PLUGIN.read(case(THREE_SEGMENTS), ["-q", "-X", f"lua_script:{script}"]).text.split() == ["3253", "1448"] * 3


def test_fields_are_absent_or_hidden() -> None:
    path = case(THREE_SEGMENTS)
    assert not [item for packet in PLUGIN.pdml(path, ["-2"]) for name in RESTORED for item in packet.named(name)]
    requested = PLUGIN.read(path, ["-2", "-V", "-Y", " || ".join(["frame", *RESTORED])]).text
    assert requested == PLUGIN.read(path, ["-2", "-V"]).text
