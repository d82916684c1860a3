# SPDX-License-Identifier: GPL-2.0-or-later
"""Registration of the plugin, its preferences and its fields alongside the built-in dissector."""

import re
from collections import defaultdict
from pathlib import Path

from tests.common.tshark import REPO, Tshark, plugin_dir


def kafka_fields(tshark: Tshark) -> dict[str, set[str]]:
    """Maps each filter name to its field types, according to `tshark -G fields`."""
    types: dict[str, set[str]] = defaultdict(set)
    for line in tshark.run(["-G", "fields"]).text.splitlines():
        cells = line.split("\t")
        if cells[0] == "F" and cells[2].startswith("kafka."):
            types[cells[2]].add(cells[3])
    return types


def builtin_fields(version: tuple[int, int, int]) -> dict[str, str]:
    """Returns the built-in dissector's fields for a Wireshark version, from builtin-fields.tsv."""
    lines = (REPO / "tests" / "common" / "builtin-fields.tsv").read_text(encoding="utf-8").splitlines()[1:]
    rows = (line.split("\t") for line in lines)
    series = f"{version[0]}.{version[1]}"
    return {name: kind for name, kind, releases in rows if series in releases.split(",")}


def test_plugin_is_listed(tshark: Tshark) -> None:
    lines = [line.split("\t") for line in tshark.run(["-G", "plugins"]).text.splitlines()]
    (row,) = [line for line in lines if line[0].strip() == "kafka.so"]
    assert row[1] and row[1][0].isdigit(), "expected a version number"
    assert row[2] == "dissector"
    assert row[3].startswith(str(plugin_dir()))


def test_builtin_field_list_is_current(builtin: Tshark) -> None:
    """builtin-fields.tsv matches the installed Wireshark."""
    types = kafka_fields(builtin)
    assert {name: {kind} for name, kind in builtin_fields(builtin.version()).items()} == types


def test_builtin_fields_keep_their_types(tshark: Tshark, builtin: Tshark) -> None:
    before, after = kafka_fields(builtin), kafka_fields(tshark)
    assert {name: after.get(name) for name in before} == before


def test_fields_of_all_builtin_versions_exist(tshark: Tshark) -> None:
    """Profiles move between Wireshark versions, so newer fields must exist too. FT_NONE rows are expert infos."""
    after = kafka_fields(tshark)
    lines = (REPO / "tests" / "common" / "builtin-fields.tsv").read_text(encoding="utf-8").splitlines()[1:]
    mismatches = []
    for line in lines:
        name, kind, _ = line.split("\t")
        if kind != "FT_NONE" and after.get(name) != {kind}:
            mismatches.append((name, kind, after.get(name)))
    assert mismatches == []


def test_one_type_per_filter_name(tshark: Tshark) -> None:
    assert {name: kinds for name, kinds in kafka_fields(tshark).items() if len(kinds) > 1} == {}


def test_filters_are_usable(tshark: Tshark) -> None:
    """Every filter compiles. A name registered with conflicting types would crash or be rejected."""
    names = sorted(kafka_fields(tshark))
    path = REPO / "captures" / "kcat-4.4-acks0.pcapng"
    step = 150
    for start in range(0, len(names), step):
        expression = " or ".join(names[start : start + step])
        tshark.read(path, ["-2", "-Y", expression, "-T", "fields", "-e", "frame.number"])


def test_names_are_lower_case(tshark: Tshark) -> None:
    invalid = [name for name in kafka_fields(tshark) if not re.fullmatch(r"kafka(\.[a-z0-9_]+)+", name)]
    assert invalid == []


def kafka_prefs(tshark: Tshark) -> dict[str, str]:
    prefs = {}
    for line in tshark.run(["-G", "currentprefs"]).text.splitlines():
        name, colon, value = line.lstrip("#").partition(":")
        if colon and name.startswith("kafka."):
            prefs[name] = value.strip()
    return prefs


def test_common_preferences_come_first(tshark: Tshark) -> None:
    names = [name.removeprefix("kafka.") for name in kafka_prefs(tshark)]
    assert "schema_path" in names[:3]  # after those of the built-in dissector
    assert names[-10:-8] == ["overlap_frames", "cite_frames"] and all(name.startswith("max_") for name in names[-8:])


def test_builtin_preferences_are_preserved(tshark: Tshark, builtin: Tshark) -> None:
    before, after = kafka_prefs(builtin), kafka_prefs(tshark)
    assert {name: after.get(name) for name in before} == before
    assert after.keys() - before.keys() >= {"kafka.use_builtin"}
    assert after["kafka.use_builtin"] == "FALSE"


def test_preferences_are_accepted(tshark: Tshark) -> None:
    for name, value in kafka_prefs(tshark).items():
        if not name.startswith("kafka.tcp.port") or name == "kafka.tcp.ports":
            tshark.run(["-o", f"{name}:{value}", "--version"])
    for option in ("kafka.show_string_bytes_lengths:TRUE", "kafka.show_string_bytes_lengths:FALSE"):
        path = REPO / "captures" / "kcat-4.4-acks0.pcapng"
        tshark.read(path, ["-o", option])


def test_preferences_file(scratch: Path) -> None:
    directory = scratch / "wireshark"
    directory.mkdir(mode=0o755)
    (directory / "preferences").write_text("kafka.use_builtin: TRUE\nkafka.show_string_bytes_lengths: TRUE\n")
    prefs = kafka_prefs(Tshark(extra_env=(("XDG_CONFIG_HOME", str(scratch)),)))
    assert prefs["kafka.use_builtin"] == "TRUE"
    assert prefs["kafka.show_string_bytes_lengths"] == "TRUE"


def test_show_string_lengths(tshark: Tshark) -> None:
    """The plugin honors this inherited preference, although the built-in dissector ignores it."""
    path = REPO / "captures" / "kcat-4.4-acks0.pcapng"
    lengths = []
    for enabled in ("FALSE", "TRUE"):
        (row, *_) = tshark.fields(
            path,
            ["kafka.client_id", "kafka.bytes_length"],
            ["-o", f"kafka.show_string_bytes_lengths:{enabled}", "-Y", "kafka.request_key == Metadata"],
        )
        assert row["kafka.client_id"] == ["rdkafka"]
        lengths.append(row["kafka.bytes_length"])
    assert lengths[0] == []
    assert lengths[1][0] == str(len("rdkafka"))
