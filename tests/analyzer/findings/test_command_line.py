# SPDX-License-Identifier: GPL-2.0-or-later
"""Names and the spelling of options never change the output, and findings are never empty without a warning."""

import json
import shutil
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.fetch import fetch_request, fetch_response
from tests.common.pcap_writer import Capture, Connection
from tests.common.privileges import require
from tests.common.records import Batch, Record
from tests.common.tshark import Tshark, scratch_dir
from tests.common.work_counters import count_work

RESET = case("reset-skips-records")
FIELD = ["-T", "fields", "-e", "kafka.finding"]
OFF = ["-o", "kafka.detect_findings:off"]


@pytest.fixture(scope="module")
def renamed() -> str:
    link = scratch_dir() / "analyzer"
    link.symlink_to(shutil.which("tshark"))
    return str(link)


@pytest.fixture(scope="module")
def leading_pill() -> Path:
    """The first value lacks the schema ID that the others have."""
    values = [b"text", *(b"\0\0\0\0\1\2" + bytes([n]) for n in range(5))]
    batch = Batch([Record(offset_delta=n, value=value) for n, value in enumerate(values)])
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(fetch_request(1, 0, -1, [("a", [0])]))
    connection.response(fetch_response(1, 0, [("a", [(0, 6, bytes(batch))])]))
    return pcap.write(scratch_dir() / "pill.pcap")


def test_name_of_the_capture(tshark: Tshark, scratch: Path) -> None:
    copy = shutil.copyfile(RESET, scratch / "kafka.findings.pcap.gz")
    copy.chmod(0o644)
    assert tshark.read(copy, ["-2"]).text == tshark.read(RESET, ["-2"]).text


@pytest.mark.slow
@pytest.mark.parametrize(
    "options",
    [
        "-2",
        "-2 -Tfields -e _ws.col.Info -e kafka.record_status",
        "-2 -q -z kafka,records,decode=yes",
        "-2 -q -z expert",
        '-2 -o gui.column.format:"P","%Cus:kafka.payload.unframed"',
        "-O kafka,json",
    ],
)
def test_name_of_the_program(tshark: Tshark, renamed: str, leading_pill: Path, options: str) -> None:
    usual, other = (tshark.read(leading_pill, options.split(), program=p, check_stderr=False) for p in (None, renamed))
    assert usual.text and usual.text == other.text


def test_fields_are_filled_however_they_are_requested(tshark: Tshark, renamed: str, leading_pill: Path) -> None:
    expected = tshark.read(RESET, ["-2", *FIELD]).text
    assert "offset-reset" in expected
    for options in (["-X", "unused:1", "-2"], ["--color", "-2"], ["--log-level", "critical", "-l2"]):
        assert tshark.read(RESET, options + FIELD).text == expected
    assert tshark.read(RESET, ["-2", *FIELD], program=renamed).text == expected
    assert "offset-reset" in tshark.read(RESET, ["-2", "-o", 'gui.column.format:"F","%Cus:kafka.finding"']).text
    assert "no schema ID, unlike" in tshark.read(leading_pill, ["-2", "-V"], program=renamed).text


@pytest.mark.parametrize(
    ("options", "remedy"),
    [
        (FIELD, "add -2"),
        (["-Y", "kafka.finding.offset_reset"], "add -2"),
        (["-2", *OFF, *FIELD], "kafka.detect_findings to auto"),
        (["-2", *OFF, "-Y", "kafka.finding"], "kafka.detect_findings"),
        ([*OFF, "-q", "-z", "kafka,findings"], "kafka.detect_findings) to auto"),
    ],
)
def test_empty_findings_come_with_a_warning(tshark: Tshark, renamed: str, options: list[str], remedy: str) -> None:
    result = tshark.read(RESET, options, program=renamed, check_stderr=False)
    assert not result.text.strip()
    assert len(result.warnings) == 1 and remedy in result.stderr


def test_read_filter_comes_with_a_warning(tshark: Tshark) -> None:
    assert "use -Y" in tshark.read(RESET, ["-2", "-R", "kafka.finding"], check_stderr=False).stderr


def test_preference_on_marks_the_packet_list(tshark: Tshark) -> None:
    assert "[offset-reset] " in tshark.read(RESET, ["-2", "-o", "kafka.detect_findings:on"]).text


def test_detectors_are_skipped_if_unused(renamed: str) -> None:
    for options in ("-2", "-2 -Tfields -e kafka.api_key", "-2 -Y kafka.no_response"):
        assert count_work(RESET, *options.split())["examined"] == 0
    assert count_work(RESET, program=renamed)["examined"] == 0


def test_sharkd(tshark: Tshark) -> None:
    require("run sharkd")
    calls = [("load", {"file": str(RESET)}), ("frames", {"filter": "kafka.finding"})]
    lines = (json.dumps({"jsonrpc": "2.0", "id": 1, "method": name, "params": params}) for name, params in calls)
    result = tshark.run(["-c", 'printf "%s\\n" "$@" | sharkd -', "sh", *lines], program="sh", check_stderr=False)
    assert json.loads(result.text.splitlines()[-1])["result"]
