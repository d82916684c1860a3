# SPDX-License-Identifier: GPL-2.0-or-later
"""Passes files and rows to DuckDB."""

import glob
import json
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import duckdb

Row = dict[str, Any]  # Times are in microseconds since the Unix epoch.


def connect_limited(spill: Path) -> duckdb.DuckDBPyConnection:
    """Returns a database with little memory. What does not fit goes to the folder `spill`."""
    return duckdb.connect(config={"memory_limit": "900MB", "threads": 2, "temp_directory": str(spill)})


def read_parquet(*paths: Path) -> str:
    """Returns the SQL for reading files, whatever characters their paths contain."""
    quoted = ("'" + glob.escape(str(path.absolute())).replace("'", "''") + "'" for path in paths)
    return f"read_parquet([{', '.join(quoted)}], hive_partitioning = false)"


def create_table(
    db: duckdb.DuckDBPyConnection, name: str, types: dict[str, str], rows: Iterable[Row], scratch: Path
) -> None:
    """Creates a table with these columns and SQL types. A file in the folder `scratch` is much faster than INSERT."""
    path = scratch / f"{name}.json"
    with path.open("w", encoding="utf-8") as file:
        file.writelines(json.dumps(row) + "\n" for row in rows)
    times = [column for column, kind in types.items() if kind == "TIMESTAMPTZ"]
    values = (f"try(make_timestamptz({each}::BIGINT)) AS {each}" if each in times else f'"{each}"' for each in types)
    db.execute(
        f"CREATE TABLE {name} AS SELECT {', '.join(values)} "
        "FROM read_ndjson(?, columns = ?, hive_partitioning = false)",
        [glob.escape(str(path)), types | dict.fromkeys(times, "HUGEINT")],
    )
