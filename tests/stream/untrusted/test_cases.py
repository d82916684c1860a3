# SPDX-License-Identifier: GPL-2.0-or-later
"""Crafted captures that crashed Wireshark, exhausted it, or hid a result. For leaks, see view/masking."""

from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.dissection import Dissection, dissect
from tests.common.fetch import fetch_request, fetch_response
from tests.common.marks import PASSES
from tests.common.messages import (
    METADATA,
    api_versions_request,
    api_versions_response,
    int16,
    int32,
    metadata_request,
    metadata_response,
    produce_request,
    produce_response,
    request,
    response,
    string,
)
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.records import Batch
from tests.common.sasl import handshake
from tests.common.tables import pick, table, table_with_warnings, text_of
from tests.common.tls import Tls
from tests.common.tshark import Tshark
from tests.common.work_counters import count_cost

MEGABYTE = 10**6


def opened() -> Connection:
    connection = Connection(Capture()).open()
    connection.request(api_versions_request(0))
    connection.response(api_versions_response(0))
    return connection


@PASSES
def test_acks_change(tshark: Tshark, passes: tuple[str, ...]) -> None:
    """A request starts with acks=0. After the sequence numbers wrap, one with acks=1 has the same position and ID."""
    dissection = Dissection(tshark, case("untrusted/acks-change"), passes)
    assert dissection.headers[-1] == (12, "request", 0, 7)
    assert dissection.packets[11].named("kafka.required_acks")[0].show == "1"
    assert dissection.malformed == []


def wrap_around(connection: Connection, position: int) -> None:
    """Advances the client's sequence numbers until they return to `position`."""
    for i in (1, 2):
        connection.sent[CLIENT] = position + i * 2**32 // 3
        connection.request(metadata_request(i, ["a"]))
        connection.response(metadata_response(i, ["a"]))
    connection.sent[CLIENT] = position + 2**32


@pytest.mark.parametrize(
    "whole", [produce_request(7, bytes(Batch())), metadata_request(7, ["t" * 90])], ids=["acks", "api"]
)
def test_other_request_at_same_position(tshark: Tshark, scratch: Path, whole: bytes) -> None:
    """The response belongs to the whole request, not to the start of an earlier one."""
    connection = opened()
    start = connection.sent[CLIENT]
    connection.request(produce_request(7, bytes(Batch()), acks=0)[:60])
    wrap_around(connection, start)
    (request_frame,) = connection.request(whole)
    is_produce = whole[4:6] == b"\0\0"
    connection.response(produce_response(7) if is_produce else metadata_response(7, ["a"]))
    dissection = dissect(tshark, connection.capture, scratch)
    assert dissection.headers[-1] == (request_frame + 1, "response", 0 if is_produce else 3, 7)
    assert dissection.packets[-1].named("kafka.request_frame")[0].show == str(request_frame)


def test_client_id_only_in_the_start(tshark: Tshark, scratch: Path) -> None:
    """The start of a request has a client ID, and the whole request at the same position has none."""
    connection = opened()
    start = connection.sent[CLIENT]
    (start_frame,) = connection.request(request(METADATA, 0, 7, int32(1) + string("t" * 90), "client")[:60])
    wrap_around(connection, start)
    connection.request(request(METADATA, 0, 7, int32(1) + string("t" * 96), None))
    rows = tshark.columns(connection.capture.write(scratch / "anonymous.pcap"), ["-2"])
    assert rows[start_frame - 1][2] == "Start of Metadata v0 Request, 112 bytes"


def test_quadratic_framing(tshark: Tshark) -> None:
    """Each of 38,461 small requests has an array count that reaches into the following ones."""
    path = case("untrusted/quadratic-framing")
    assert count_cost(path).examined < 100 * MEGABYTE
    rows, warnings = table_with_warnings(path, "findings")
    assert "10.0.0.1 violated the protocol in 38461 requests" in [row["title"] for row in rows]
    assert any("1 frame was not fully analyzed" in warning for warning in warnings)
    assert tshark.fields(path, ["frame.number"], ["-Y", "kafka.trial_limit"]) == [{"frame.number": ["23"]}]


@PASSES
def test_trials_resume(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """The frame that exhausts the budget is marked. Its messages and the later ones are still decoded."""
    connection = opened()
    overreaching = request(9, 1, 5, string("") + int32(1) + string("") + int32(6000), client_id=None)
    (crafted,) = connection.request(overreaching * 2000, 60000)
    connection.request(metadata_request(6, ["a"]))
    connection.response(metadata_response(6, ["a"]))
    dissection = dissect(tshark, connection.capture, scratch, passes)
    assert dissection.correlation_ids == [0, 0, *[5] * 2000, 6, 6]
    assert [expert.frame for expert in dissection.experts if expert.name == "kafka.trial_limit"] == [crafted]


def assert_all_decoded(tshark: Tshark, path: Path, count: int) -> None:
    rows = tshark.fields(path, ["kafka.correlation_id", "kafka.trial_limit"])
    assert sum(len(row["kafka.correlation_id"]) for row in rows) == count
    assert not any(row["kafka.trial_limit"] for row in rows)


@pytest.mark.parametrize("per_segment", [1, 20])
def test_valid_responses_are_within_budget(tshark: Tshark, scratch: Path, per_segment: int) -> None:
    """Only the broker's direction is captured, so every schema is tried on each small response."""
    connection = Connection(Capture())
    responses = [response(i, int32(0) + int16(0) + int32(9) + b"\1\0", tags=b"\0") for i in range(1, 2003)]
    connection.response(responses[0])
    connection.response(responses[1])
    connection.response(b"".join(responses[2:]), per_segment * len(responses[0]))
    assert_all_decoded(tshark, connection.capture.write(scratch / "responses.pcap"), len(responses))


@pytest.mark.parametrize("segment_size", [1, 7])
def test_tiny_segments_are_within_budget(tshark: Tshark, scratch: Path, segment_size: int) -> None:
    """Without a client ID, any segment may disprove an incomplete request."""
    connection = Connection(Capture()).open()
    for i in range(3):
        connection.request(metadata_request(i, ["orders"] * 500, client_id=None), segment_size)
        connection.response(metadata_response(i, ["orders"]))
    assert_all_decoded(tshark, connection.capture.write(scratch / "tiny.pcap"), 6)


@pytest.mark.parametrize(
    ("name", "spec"), [("overlong-copies", "findings"), ("overlong-copies-interval", "findings,interval=10s")]
)
def test_overlong_copies(name: str, spec: str) -> None:
    """A malformed response of 2 MB never ends, and 500 segments of one byte follow."""
    path = case(f"untrusted/{name}")
    assert count_cost(path, "-q", "-z", f"kafka,{spec}").allocated < 50 * MEGABYTE
    titles = {row["title"] for row in table(path, spec, check_stderr=False)}
    assert "Broker 10.0.0.2:9092 violated the protocol in 1 response" in titles


@PASSES
def test_short_response(tshark: Tshark, passes: tuple[str, ...]) -> None:
    """The next response starts after one byte of the correlation ID, so there is no ID to report."""
    path = case("untrusted/short-response")
    (finding,) = table(path, "findings", passes, check_stderr=False)
    assert "had a wrong length" in text_of(finding)
    assert "correlation ID" not in text_of(finding)
    assert tshark.columns(path, passes)[-1][2].startswith("Response, truncated header | Metadata v0 Response")


@PASSES
@pytest.mark.parametrize("is_token", [False, True], ids=["request", "token"])
def test_message_inside_length_prefix(tshark: Tshark, scratch: Path, is_token: bool, passes: tuple[str, ...]) -> None:
    """Three stray bytes and the start of a request look like the length and header of a longer one."""
    connection = opened()
    if is_token:
        handshake(connection, "PLAIN", version=0)
    connection.request(b"\1\0\0" + metadata_request(0x141, ["t" * 237], "app"))
    dissection = dissect(tshark, connection.capture, scratch, passes)
    assert dissection.correlation_ids[-1] == 0x141
    assert dissection.malformed == []


@PASSES
def test_length_prefix_across_tls_records(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """A record ends with the first byte of an invalid length, and the next one in the same packet has a request."""
    send = Tls(scratch / "keys").connection()
    connection = Connection(Capture()).open()
    for is_client, payload in [*send(True, api_versions_request(0)), *send(False, api_versions_response(0))]:
        connection.send(CLIENT if is_client else SERVER, payload)
    records = [*send(True, metadata_request(1, ["a"]) + b"\xff"), *send(True, metadata_request(2, ["a"]))]
    connection.request(b"".join(payload for _, payload in records))
    dissection = dissect(tshark, connection.capture, scratch, [*passes, "-o", f"tls.keylog_file:{scratch / 'keys'}"])
    assert dissection.correlation_ids == [0, 0, 1, None, 2]
    assert dissection.malformed == []


def test_search_budget() -> None:
    """70 entries with a wrong magic must not use up the search for the 100 batches after one with a wrong length."""
    rows = table(case("untrusted/search-budget"), "batches", check_stderr=False)
    assert len(rows) == 171


def test_search_limit_is_reported(tshark: Tshark, scratch: Path) -> None:
    """Each header inside an oversized batch claims 200 kB, so checking their checksums exhausts the packet's search."""
    valid = bytes(Batch())
    decoy = valid[:8] + int32(200_000) + valid[12:61]
    records = valid[:8] + int32(10**7) + valid[12:61] + decoy * 400 + bytes(200_000) + valid
    connection = opened()
    connection.request(fetch_request(1, 0, -1, [("orders", [0])]))
    frames = connection.response(fetch_response(1, 0, [("orders", [(0, 9, records)])]), 60000)
    path = connection.capture.write(scratch / "decoys.pcap")
    rows = table(path, "warnings", ["-z", "kafka,batches,format=json"], check_stderr=False)
    assert ("trial-limit", 1) in [pick(row, "kind", "count") for row in rows if "kind" in row]
    assert tshark.fields(path, ["frame.number"], ["-Y", "kafka.trial_limit"]) == [{"frame.number": [str(frames[-1])]}]
