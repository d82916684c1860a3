# SPDX-License-Identifier: GPL-2.0-or-later
"""Nothing is derived from the values of a body whose parse fails."""

from pathlib import Path

from tests.common.fetch import fetch_request, fetch_response
from tests.common.messages import (
    api_versions_request,
    array,
    framed,
    heartbeat_request,
    heartbeat_response,
    int16,
    int32,
    int64,
    request,
    response,
    string,
)
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import sample_batch
from tests.common.tables import pick, table_with_warnings
from tests.common.tshark import Tshark

TRAILING = "5 trailing bytes after the last field; parsing failed here, but the cause may be earlier"


def with_trailing_bytes(pdu: bytes) -> bytes:
    return framed(pdu[4:] + b"\1" * 5)


def write(scratch: Path, *exchanges: tuple[bytes, bytes]) -> Path:
    pcap = Capture()
    connection = Connection(pcap).open()
    for sent, received in exchanges:
        connection.request(sent)
        connection.response(received)
    return pcap.write(scratch / "made.pcap")


def test_only_the_error_code_of_api_versions_is_used(tshark: Tshark, scratch: Path) -> None:
    """As sent by librdkafka's mock cluster. In version 3, API key 18 reads as a throttle time."""
    rejection = response(1, bytes.fromhex("0023 01 0012 0000 0002 00000000"))
    path = write(scratch, (api_versions_request(1, 3), rejection), (heartbeat_request(2), heartbeat_response(2)))
    rows = tshark.fields(path, ["_ws.expert.message", "kafka.time.throttled"], ["-Y", "kafka"])
    assert [text.split(":")[0] for text in rows[1]["_ws.expert.message"]] == ["UNSUPPORTED_VERSION", TRAILING]
    assert rows[3]["kafka.time.throttled"] == []
    assert tshark.columns(path)[4][2] == "ApiVersions v3 Response, unreadable after the error code, UNSUPPORTED_VERSION"
    assert [row["error"] for row in table_with_warnings(path, "errors")[0]] == ["UNSUPPORTED_VERSION"]


def test_no_errors_lag_or_records(tshark: Tshark, scratch: Path) -> None:
    offsets = array([string("a") + array([int32(0) + int64(5) + string(None)])])
    path = write(
        scratch,
        (
            fetch_request(1, 0, -1, [("a", [0])]),
            with_trailing_bytes(fetch_response(1, 0, [("a", [(0, 9, sample_batch(0, 5))])])),
        ),
        (
            request(8, 2, 2, string("g") + int32(1) + string("m") + int64(-1) + offsets),
            with_trailing_bytes(response(2, array([string("a") + array([int32(0) + int16(29)])]))),
        ),
    )
    derived = ["kafka.fetch_lag", "kafka.commit_lag", "kafka.record_age.max", "kafka.record_status"]
    rows = tshark.fields(path, ["_ws.expert.message", "kafka.high_watermark", *derived], ["-2", "-Y", "kafka"])
    assert not any(row[name] for row in rows for name in derived)
    experts = [[text for text in row["_ws.expert.message"] if "protocol-violation" not in text] for row in rows]
    assert experts == [[], [TRAILING], [], [TRAILING]]
    assert rows[1]["kafka.high_watermark"] == ["9"]
    assert tshark.columns(path)[4][2] == "Fetch v7 Response, unreadable body"
    for name in ("topics", "errors", "records", "findings,merge=no"):
        found, warnings = table_with_warnings(path, name)
        assert [row["kind"] for row in found] == ["protocol-violation"] * 2 * name.startswith("findings")
        assert any("2 malformed" in line for line in warnings), name


def test_no_identity_from_a_request(tshark: Tshark, scratch: Path) -> None:
    """Trailing bytes are harmless in a request, because the broker ignores them."""
    path = write(
        scratch,
        (framed(heartbeat_request(1, "short")[4:-1]), heartbeat_response(1)),
        (with_trailing_bytes(heartbeat_request(2, "long")), heartbeat_response(2)),
    )
    assert [pick(row, "group_id") for row in table_with_warnings(path, "messages")[0]] == [(None,), ("long",)]
