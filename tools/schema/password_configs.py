# SPDX-License-Identifier: GPL-2.0-or-later
"""Generates the C table of configs whose values are passwords."""

from __future__ import annotations

from pathlib import Path

from tools.schema.emit import HEADER, c_string


def write(directory: Path) -> str:
    lines = (directory / "password-configs.txt").read_text(encoding="utf-8").splitlines()
    names = [line for line in lines if line and not line.startswith("#")]
    return "\n".join(
        [
            HEADER + '#include "wire/schema/password_configs.h"',
            "",
            "const char *const kafka_password_configs[] = {",
            *(f"    {c_string(name)}," for name in names),
            "};",
            f"const size_t kafka_password_config_count = {len(names)};",
            "",
        ]
    )
