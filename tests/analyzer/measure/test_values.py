# SPDX-License-Identifier: GPL-2.0-or-later
"""The numbers in kafka,measurements."""

import re
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.tables import pick, run_table, table
from tests.common.traffic import Client, Traffic
from tests.common.tshark import REPO

RECORD_TOO_LARGE = 10


def sections(path: Path) -> dict[str, dict]:
    return {row["section"]: row for row in table(path, "measurements", check_stderr=False)}


def test_counts_and_the_client_that_stands_out(scratch: Path) -> None:
    traffic = Traffic()
    quiet, failing = Client(traffic, "quiet"), Client(traffic, 'a "b" {count}')
    quiet.produce(traffic.batch(4), 0)
    quiet.produce(traffic.batch(1), 4, error=RECORD_TOO_LARGE)
    failing.produce(traffic.batch(2), 4, error=RECORD_TOO_LARGE)
    writes = sections(traffic.write(scratch / "writes.pcap"))["writes"]
    assert pick(writes["values"], "sent", "acknowledged", "failed", "unanswered") == (7, 4, 3, 0)
    assert writes["standouts"]["failed"] == {"name": 'a "b" {count}', "value": 2} and not writes["partial"]


def test_what_is_encrypted_is_null() -> None:
    rows = sections(case("tls-without-keys"))
    assert rows["connections"]["values"]["seen"] == 1
    for name in "requests", "writes", "reads", "groups":
        assert rows[name]["partial"] and set(rows[name]["values"].values()) == {None}


def test_missing_direction_gives_no_zeros() -> None:
    rows = sections(case("setups/requests-only"))
    assert (rows["connections"]["values"]["closed_by_broker"], rows["path"]["values"]["zero_windows"]) == (None, None)


@pytest.mark.parametrize("name", ["measured/range-assignor", "measured/hot-key", "setups/saturated-uplink"])
def test_counts_in_the_text_are_values(name: str) -> None:
    text = run_table(case(name), "measurements", [], "text", check_stderr=False).text
    assert run_table(case(name), "findings", [], "text", check_stderr=False).text.endswith(f"\n\n{text}")
    for row in sections(case(name)).values():
        counts = re.findall(r"(?<!\S)(\d+) (?!m?s\b|[kM]?B/s|%\)|messages? not read)", row["text"])
        assert set(map(int, counts)) - {0} <= set(row["values"].values()), row


@pytest.mark.parametrize("name", ["measured/range-assignor", "tls-without-keys"])
def test_names_are_the_documented_ones(name: str) -> None:
    page = (REPO / "docs/scripts.md").read_text(encoding="utf-8").partition("## Warnings")[0]
    documented: dict[str, set[str]] = {}
    for section, names in re.findall(r"^\| (?:`(\w+)` )?\| (`.*?) \|", page, re.M):
        documented.setdefault(section or list(documented)[-1], set()).update(re.findall(r"\w+", names))
    del documented["contents"]
    if "tls" not in name:
        del documented["encrypted"]
    assert {section: set(row["values"]) for section, row in sections(case(name)).items()} == documented
