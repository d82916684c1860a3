# SPDX-License-Identifier: GPL-2.0-or-later
"""The set of referenced fields is cached across packets. The cache must never hide a field from a filter or tap."""

import os
import shutil
from pathlib import Path

import pytest

from tests.common.manifest import capture
from tests.common.tshark import Tshark
from tests.common.work_counters import count_walks

UNCOMPRESSED = capture("java-4.4-produce-fetch-none")


@pytest.mark.parametrize(
    "name, filter_",
    [("go-franz-4.4-tls13-dsb", "kafka.api_key == 3"), ("java-4.4-produce-fetch-gzip", "kafka.message_key")],
)
def test_read_filter(tshark: Tshark, name: str, filter_: str) -> None:
    """A frame rejected by a read filter shares its number with the next frame, which must not inherit its state."""
    sample = capture(name)
    read_filtered = tshark.fields(
        sample.path, ["kafka.len", "kafka.correlation_id"], [*sample.options, "-2", "-R", filter_]
    )
    display_filtered = tshark.fields(
        sample.path, ["kafka.len", "kafka.correlation_id"], [*sample.options, "-Y", filter_]
    )
    assert read_filtered == display_filtered
    assert len(display_filtered) > 1


def test_read_and_display_filter(tshark: Tshark) -> None:
    """The two passes reference different fields."""
    found = tshark.columns(UNCOMPRESSED.path, ["-2", "-R", "kafka.api_key", "-Y", "kafka.message_key"])
    assert len(found) == len(tshark.columns(UNCOMPRESSED.path, ["-Y", "kafka.message_key"])) > 0


def test_tap_registered_mid_capture(tshark: Tshark, scratch: Path) -> None:
    """A Lua script can register a listener while packets are being read."""
    script = scratch / "late.lua"
    script.write_text(
        """
        local first = Listener.new("frame")
        function first.packet(pinfo)
            if pinfo.number == 20 then
                late = Listener.new("frame", "kafka.partition_id")
                function late.packet(found) print("found " .. found.number) end
            end
        end
        """
    )
    out = tshark.read(UNCOMPRESSED.path, ["-Y", "kafka.api_key", "-X", f"lua_script:{script}"]).text
    found = [int(line.split()[1]) for line in out.splitlines() if line.startswith("found ")]
    expected = tshark.columns(UNCOMPRESSED.path, ["-Y", "kafka.partition_id && frame.number > 20"])
    assert found == [number for number, _, _ in expected]
    assert len(found) > 5


@pytest.mark.parametrize("filter_", ["kafka.topic_name", "kafka.message_key", "kafka.null", "kafka.batch_crc.status"])
def test_program_other_than_tshark(tshark: Tshark, scratch: Path, filter_: str) -> None:
    """Outside tshark, filters can change at any time, so references are checked for every packet."""
    original = shutil.which(os.environ.get("TSHARK", "tshark"))
    assert original is not None
    other = Path(shutil.copy(original, scratch / "other"))
    args = ["-n", "-r", UNCOMPRESSED.path, "-Y", filter_]
    assert tshark.run(args, program=str(other)).text == tshark.run(args).text != ""


def test_first_of_two_passes_shows_nothing() -> None:
    """The first pass walks each message once, to track it. A display filter must not add a walk there."""
    tracking = count_walks(UNCOMPRESSED.path, "-q", "-z", "io,phs")
    options = "-Y", "kafka.topic_name", "-T", "fields", "-e", "kafka.partition_id"
    assert tracking < count_walks(UNCOMPRESSED.path, *options) == count_walks(UNCOMPRESSED.path, "-2", *options)


def run_with_lua_plugin(scratch: Path, script: str, *options: str) -> list[int]:
    """Returns the numbers that a script prints after "found". Unlike with -X, the command line does not show it."""
    folder = scratch / ".local/lib/wireshark/plugins"
    folder.mkdir(parents=True)
    (folder / "reader.lua").write_text(script)
    text = Tshark(extra_env=(("HOME", str(scratch)),)).read(UNCOMPRESSED.path, options).text
    return [int(line.split()[1]) for line in text.splitlines() if line.startswith("found ")]


def test_lua_plugin_reads_fields_in_the_first_pass(tshark: Tshark, scratch: Path) -> None:
    script = """
        local partition = Field.new("kafka.partition_id")
        local reader = Proto("reader", "Reader")
        function reader.dissector(_, pinfo)
            if not pinfo.visited and partition() then print("found " .. pinfo.number) end
        end
        register_postdissector(reader)
        """
    expected = [number for number, _, _ in tshark.columns(UNCOMPRESSED.path, ["-Y", "kafka.partition_id"])]
    assert expected
    assert run_with_lua_plugin(scratch, script, "-2", "-Y", "kafka.api_key") == expected


def test_lua_plugin_registers_a_tap_mid_capture(tshark: Tshark, scratch: Path) -> None:
    script = """
        local first = Listener.new("frame")
        function first.packet(pinfo)
            if pinfo.number == 20 then
                late = Listener.new("frame", "kafka.message_key")
                function late.packet(found) print("found " .. found.number) end
            end
        end
        """
    expected = tshark.columns(UNCOMPRESSED.path, ["-Y", "kafka.message_key && frame.number > 20"])
    assert expected
    assert run_with_lua_plugin(scratch, script, "-Y", "kafka.api_key") == [number for number, _, _ in expected]
