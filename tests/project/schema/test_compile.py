# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests the schema compiler's command line and generated tables."""

import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.common.tshark import REPO
from tools.schema import errors
from tools.schema.emit import layout_changes
from tools.schema.model import Message, SchemaError, layout
from tools.schema.resolve import resolve


def run(schema: Path, out: Path) -> subprocess.CompletedProcess[str]:
    out.mkdir(exist_ok=True)
    return subprocess.run(
        [
            sys.executable,
            "-m",
            "tools.schema.compile",
            "--schema",
            schema,
            "--schema-out",
            out / "schema_data.c",
            "--display-out",
            out / "display_data.c",
            "--errors-out",
            out / "errors_data.c",
            "--keys-out",
            out / "schema" / "keys.h",
        ],
        capture_output=True,
        text=True,
        check=False,
        cwd=REPO,
    )


def test_output_is_deterministic(schema_dir: Path, tmp_path: Path) -> None:
    for name in ("a", "b"):
        result = run(schema_dir, tmp_path / name)
        assert result.returncode == 0, result.stderr
    for file in ("schema_data.c", "display_data.c", "errors_data.c", "schema/keys.h"):
        assert (tmp_path / "a" / file).read_bytes() == (tmp_path / "b" / file).read_bytes()


def test_output_compiles_without_warnings(schema_dir: Path, tmp_path: Path) -> None:
    compiler = shutil.which("cc")
    assert compiler is not None
    assert run(schema_dir, tmp_path).returncode == 0
    subprocess.run(
        [
            compiler,
            "-std=c17",
            "-Wall",
            "-Wextra",
            "-Werror",
            "-fsyntax-only",
            f"-I{REPO / 'plugin'}",
            f"-I{tmp_path}",
            *sorted(tmp_path.glob("*.c")),
        ],
        check=True,
    )


def test_invalid_schema_gives_one_line_error(make_schema: Callable[..., Path], tmp_path: Path) -> None:
    result = run(make_schema(names="*.Nothing\tkafka.nothing\n"), tmp_path)
    assert result.returncode == 1
    assert result.stderr == "compile.py: names.tsv:1: *.Nothing applies to no field\n"


def messages(schema_dir: Path, meaning_header: Path) -> list[Message]:
    schema = resolve(schema_dir, meaning_header)
    return [message for api in schema.apis for message in api.messages.values()] + schema.data


def test_layout_is_constant_between_changes(schema_dir: Path, meaning_header: Path) -> None:
    unchanged = 0
    for message in messages(schema_dir, meaning_header):
        found = layout_changes(message)
        assert found >> message.versions.first & 1
        for version in range(message.versions.first + 1, message.versions.last + 1):
            if found >> version & 1:
                continue
            unchanged += 1
            assert (version in message.flexible) == (version - 1 in message.flexible)
            assert layout(message.fields, version) == layout(message.fields, version - 1)
            if message.variant is not None and version in message.variant.versions:
                assert version - 1 in message.variant.versions
                assert layout(message.variant.fields, version) == layout(message.variant.fields, version - 1)
    assert unchanged > 100


def test_layout_change_mask(make_schema: Callable[..., Path], meaning_header: Path) -> None:
    """Version 1 adds a nested request field, and version 2 switches to the flexible encoding."""
    request, response = messages(make_schema(), meaning_header)
    assert layout_changes(request) == 0b111
    assert layout_changes(response) == 0b101


def test_errors_are_sorted_and_joined(make_schema: Callable[..., Path]) -> None:
    directory = make_schema(errors="2\tTWO\tretriable\n-1\tMINUS\tfinal\n", error_descriptions="-1\tLess.\n2\tMore.\n")
    assert errors.read(directory) == [errors.Error(-1, "MINUS", False, "Less."), errors.Error(2, "TWO", True, "More.")]


@pytest.mark.parametrize(
    ("names", "descriptions"),
    [
        ("1\tONE\tfinal\n", ""),
        ("", "1\tOne.\n"),
        ("1\tONE\tfinal\n", "1\t\n"),
        ("1\tONE\tfinal\n1\tONE\tfinal\n", "1\tOne.\n"),
    ],
)
def test_errors_need_one_name_and_description(make_schema: Callable[..., Path], names: str, descriptions: str) -> None:
    with pytest.raises(SchemaError):
        errors.read(make_schema(errors=names, error_descriptions=descriptions))


def test_last_matching_severity_wins(make_schema: Callable[..., Path]) -> None:
    tables = {"errors": "1\tONE\tretriable\n2\tTWO\tfinal\n", "error_descriptions": "1\tOne.\n2\tTwo.\n"}
    apis = {0: "Produce", 1: "Fetch"}
    directory = make_schema(**tables, error_severities="*.TWO\tnote\nFetch.TWO\tchat\n")
    found = errors.severities(directory, errors.read(directory), apis)
    assert found == {1: {0: "note", 1: "note"}, 2: {0: "note", 1: "chat"}}
    directory = make_schema(**tables, error_severities="*.TWO\tbad\n")
    with pytest.raises(SchemaError):
        errors.severities(directory, errors.read(directory), apis)


def test_every_error_has_a_description(schema_dir: Path) -> None:
    known = errors.read(schema_dir)
    assert [error.code for error in known] == list(range(-1, len(known) - 1))
    by_name = {error.name: error for error in known}
    assert by_name["UNKNOWN_TOPIC_OR_PARTITION"].code == 3
    assert by_name["UNKNOWN_TOPIC_OR_PARTITION"].retriable
    assert not by_name["TOPIC_AUTHORIZATION_FAILED"].retriable
