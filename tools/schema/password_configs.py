# SPDX-License-Identifier: GPL-2.0-or-later
"""Generates the C tables of the configs whose values are passwords, and of those whose values are not."""

from __future__ import annotations

from pathlib import Path

from tools.schema.emit import HEADER, c_string


def write(directory: Path) -> str:
    lines = (directory / "configs.tsv").read_text(encoding="utf-8").splitlines()
    rows = sorted(line.split("\t") for line in lines if line and not line.startswith("#"))
    output = [HEADER + '#include "wire/schema/password_configs.h"', ""]
    for kind in ("password", "plain"):
        names = [name for name, row_kind in rows if row_kind == kind]
        output += [
            f"const char *const kafka_{kind}_configs[] = {{",
            *(f"    {c_string(name)}," for name in names),
            "};",
            f"const size_t kafka_{kind}_config_count = {len(names)};",
            "",
        ]
    return "\n".join(output)
