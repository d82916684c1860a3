# SPDX-License-Identifier: GPL-2.0-or-later
"""docs/columns.md and docs/sql.md match the declarations of the tables."""

from tools.column_reference import PAGE, SQL_PAGE, render, render_sql


def test_page_is_current() -> None:
    assert PAGE.read_text(encoding="utf-8") == render(), "run: python3 -m tools.column_reference"


def test_sql_page_is_current() -> None:
    assert SQL_PAGE.read_text(encoding="utf-8") == render_sql(), "run: python3 -m tools.column_reference"
