# SPDX-License-Identifier: GPL-2.0-or-later
"""Every hash table in plugin/ uses the seeded hash, so that no capture can make its keys collide."""

import re

from tests.common.tshark import REPO

PLUGIN = REPO / "plugin"
SOURCES = {path.relative_to(PLUGIN).as_posix(): path.read_text(encoding="utf-8") for path in PLUGIN.rglob("*.[ch]")}
TABLE = re.compile(r"(?:wmem_(?:multi)?map_new\(\s*[^,]+,|g_hash_table_new(?:_full)?\()\s*(\w+)")
HASH_FUNCTION = re.compile(r"^[\w ]*unsigned (\w+)\(const void \*\w+\)\n\{\n(.*?)^\}", re.MULTILINE | re.DOTALL)
SEEDED_RESULT = re.compile(r"return (kafka_hash|KAFKA_HASH_WORDS|kafka_endpoint_hash)\([^;^]*\);\n$")
# These have a table inside.
HIDDEN_TABLE = re.compile(r"wmem_strong_hash|g_string_chunk_insert_const|g_intern_\w+|g_quark_\w+|_new_autoreset")


def seeded_functions(code: str) -> set[str]:
    return {name for name, body in HASH_FUNCTION.findall(code) if SEEDED_RESULT.search(body)}


def test_every_table_has_the_seeded_hash() -> None:
    shared = {name for code in SOURCES.values() for name in seeded_functions(code) if name.startswith("kafka_")}
    tables = [(file, function) for file, code in SOURCES.items() for function in TABLE.findall(code)]
    assert len(tables) > 50
    assert [(file, name) for file, name in tables if name not in shared | seeded_functions(SOURCES[file])] == []


def test_no_table_is_hidden_in_a_library() -> None:
    uses = {(file, name) for file, code in SOURCES.items() for name in HIDDEN_TABLE.findall(code)}
    assert uses == {
        ("analyzer/report/gui/dialogs.c", "g_intern_string"),  # titles of tables
        ("analyzer/report/names.c", "g_intern_string"),  # a prefix and a 16-bit number
    }
