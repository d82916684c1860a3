# SPDX-License-Identifier: GPL-2.0-or-later
"""The architecture guide names files and functions that exist."""

import re

from tests.common.tshark import REPO

PLUGIN = REPO / "plugin"
GUIDE = (REPO / "docs/architecture.md").read_text(encoding="utf-8")


def test_five_steps_name_the_files_that_define_them() -> None:
    places = re.findall(r"`(kafka_\w+)` in \[`([\w/]+\.c)`\]\(\.\./plugin/\2\)", GUIDE)
    assert len(places) == 5 * 2
    for function, file in places:
        assert re.search(rf"^\w.*\b{function}\(", (PLUGIN / file).read_text(encoding="utf-8"), re.M), (function, file)


def test_source_files_exist() -> None:
    """A path may omit directories that the text has already named."""
    files = [path.as_posix() for root in (PLUGIN, REPO / "tests/unit", REPO / "tools") for path in root.rglob("*.[ch]")]
    named = re.findall(r"`([\w/]+\.[ch])`", GUIDE)
    assert named
    assert [name for name in named if not any(file.endswith(f"/{name}") for file in files)] == []
