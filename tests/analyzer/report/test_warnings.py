# SPDX-License-Identifier: GPL-2.0-or-later
"""kafka,warnings has what the other tables print on standard error."""

import subprocess
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.manifest import capture
from tests.common.tables import parse_rows, pick, run_table, table, z_option
from tests.common.tshark import Tshark

HEALTHY = capture("java-4.4-produce-fetch-gzip").path


def test_complete_capture_has_no_rows() -> None:
    assert table(HEALTHY, "warnings") == []


@pytest.mark.parametrize(
    ("name", "kind", "port"),
    [("broker-on-irc-port", "other-dissector", 6667), ("vxlan-on-port-14789", "unread-tunnel", 14789)],
)
def test_suggested_option_removes_the_warning(name: str, kind: str, port: int) -> None:
    (row,) = (row for row in table(case(f"setups/{name}"), "warnings") if row["option"])
    assert pick(row, "severity", "kind", "port", "table") == ("warning", kind, port, None)
    assert table(case(f"setups/{name}"), "warnings", row["option"].split()) == []


@pytest.mark.parametrize("options", [[], ["-M", "30"]])
def test_count_covers_the_whole_input(tshark: Tshark, scratch: Path, options: list[str]) -> None:
    path = scratch / "short.pcapng"
    subprocess.run(["editcap", "-s", "200", HEALTHY, path], check=True)
    count = len(tshark.read(path, ["-Y", "frame.len > 200"]).text.splitlines())
    (row,) = (row for row in table(path, "warnings", options, check_stderr=False) if row["kind"] == "snapshot-length")
    assert pick(row, "count", "unit", "at_least") == (count, "packets", False)
    assert row["message"] == f"{row['template'].format(count=count)}; {row['remedy']}"


@pytest.mark.parametrize("order", [1, -1])
@pytest.mark.parametrize(("name", "source"), [("bad-crc", "kafka,records"), ("tls-without-keys", None)])
def test_rows_equal_the_printed_lines(tshark: Tshark, scratch: Path, name: str, source: str | None, order: int) -> None:
    first, second = [z_option("warnings"), z_option(f"records,output={scratch / 'records'}")][::order]
    result = tshark.read(case(name), ["-q", *first, *second], check_stderr=False)
    assert [f"kafka,records: {row['message']}" for row in parse_rows(result)] == result.warnings
    assert {row["table"] for row in parse_rows(result)} == {source}


def test_reasons_without_frames() -> None:
    cited, plain = (
        [
            row["reason"]
            for row in parse_rows(run_table(case("incidents/throttled"), "slow", options, check_stderr=False))
        ]
        for options in ([], ["-o", "kafka.cite_frames:FALSE"])
    )
    assert "frame" in str(cited) and "frame" not in str(plain) and "throttled" in str(plain)
