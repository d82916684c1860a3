# SPDX-License-Identifier: GPL-2.0-or-later
"""The order in which packets were captured neither creates a claim nor hides one."""

import csv
from collections.abc import Sequence
from pathlib import Path

import pytest

from tests.analyzer.findings.cuts import Cuts
from tests.common.cases import CASES, case
from tests.common.fetch import fetch_request, fetch_response
from tests.common.marks import PASSES, sweeps
from tests.common.messages import heartbeat_request, heartbeat_response
from tests.common.pcap_writer import ACK, CLIENT, FIN, SERVER, Connection
from tests.common.tables import measured, table, table_with_warnings
from tests.common.traffic import Client, Traffic
from tests.common.tshark import Tshark, scratch_dir

ROWS = csv.DictReader((CASES / "recorded.tsv").read_text(encoding="utf-8").splitlines(), delimiter="\t")
RECORDED = list(dict.fromkeys(row["capture"] for row in ROWS))
QUICK = {
    "drills/congested-follower-at-leader",
    "drills/congested-uplink",
    "drills/response-exceeds-client-limit",
    "drills/sasl-missing",
    "drills/tls-lossy-link",
    "drills/writes-behind-long-polls",
    "names/killed-by-server-name",
    "staged/commit-per-record",
    "staged/healthy-seeks",
}
QUICK_SWAPPED = {"drills/sasl-missing", "drills/tls-at-plaintext-listener", "drills/tls-client-certificate-expired"}
# DNS failures count once Metadata has named the broker. This delay moves 2 of the 20 before that response.
LATE_COUNTS = {("names/unresolved-kcat-producer", 1000): [("name-resolution", "error", 18)]}


def findings(path: Path) -> list[dict]:
    return table(path, "findings", check_stderr=False)


def counts(rows: list[dict]) -> list[tuple[str, str, int]]:
    return sorted((row["kind"], row["severity"], row["count"] or 0) for row in rows)


def kinds(rows: list[dict]) -> set[str]:
    return {kind for row in rows for kind in (row["kind"], *row["effect_kinds"])}


@pytest.mark.parametrize("name", sweeps(RECORDED, QUICK))
def test_recorded_with_one_direction_late(name: str, scratch: Path) -> None:
    cuts, original, path = Cuts(case(name)), findings(case(name)), scratch / "late.pcap"
    for microseconds in 50, 1000:
        late = findings(cuts.write_late("responses", microseconds, path))
        assert (counts(late), kinds(late)) == (LATE_COUNTS.get((name, microseconds), counts(original)), kinds(original))
    assert kinds(findings(cuts.write_late("requests", 1000, path))) <= kinds(original)


@pytest.mark.parametrize("name", sweeps(RECORDED, QUICK_SWAPPED))
def test_recorded_with_swapped_segments(name: str, scratch: Path) -> None:
    assert counts(findings(Cuts(case(name)).write_swapped(scratch / "swapped.pcap"))) == counts(findings(case(name)))


@pytest.fixture
def t() -> Traffic:
    return Traffic()


def write(t: Traffic, late: str | None = None) -> Path:
    """Writes the capture, optionally with the "requests" or "responses" direction 1 ms late."""
    path = t.write(scratch_dir() / "order.pcap")
    return Cuts(path).write_late(late, 1000, path) if late else path


def reorder(t: Traffic, *order: int) -> None:
    """Permutes the last frames."""
    last = t.frames[-len(order) :]
    t.frames[-len(order) :] = [last[index] for index in order]


def values(path: Path, name: str, options: Sequence[str] = ()) -> list[str]:
    return [value for row in Tshark().fields(path, [name], options) for value in row[name]]


@pytest.mark.parametrize("fault", ["skew", "reordering", "drop"])
def test_only_a_real_drop_hides_a_reset(t: Traffic, fault: str) -> None:
    client = Client(t)
    client.fetch(5, error=1)
    t.wait(10)
    client.heartbeat()
    client.tcp.flags(CLIENT, ACK)
    if fault == "drop":
        del t.frames[-2]
    elif fault == "reordering":
        client.heartbeat()
        reorder(t, 1, 2, 3, 0)
    t.wait(10)
    client.fetch(50, log_start=50)
    client.tcp.flags(CLIENT, ACK)
    client.heartbeat()
    client.tcp.flags(CLIENT, ACK)
    rows, warnings = table_with_warnings(write(t, None if fault == "reordering" else "responses"), "findings")
    assert kinds(rows) == (set() if fault == "drop" else {"offset-reset"})
    assert ("segments are missing" in str(warnings)) == (fault == "drop")


def test_early_acks_do_not_answer_later_requests(t: Traffic) -> None:
    connection = t.connection().open()
    response = fetch_response(1, 0)
    connection.request(fetch_request(1, 0, -1))
    for number, part in (2, response[:10]), (3, response[10:]):
        connection.response(part)
        connection.request(heartbeat_request(number))
    assert [row["reason"] for row in table(write(t, "responses"), "unanswered")] == [None, None]


@pytest.mark.parametrize("first, second, late", [(SERVER, CLIENT, "responses"), (CLIENT, SERVER, "requests")])
def test_the_acknowledged_fin_came_first(t: Traffic, first: str, second: str, late: str) -> None:
    connection = t.connection().open()
    connection.request(heartbeat_request(1))
    t.wait(10)
    connection.flags(first, FIN | ACK)
    connection.skip(first, 1)
    connection.flags(second, FIN | ACK)
    (row,) = table(write(t, late), "unanswered")
    assert row["reason"] == f"closed by the {'broker' if first == SERVER else 'client'}"


@pytest.mark.parametrize("late, stall", [("responses", 6000), ("requests", 0)])
def test_encrypted_waits(t: Traffic, late: str, stall: int) -> None:
    """The last request directly follows a response. Then either the broker stalls, or the client is idle."""
    connection, record = Connection(t, 20000, 9093).open(), b"\x17\x03\x03\0\x40" + bytes(64)
    for delay, pause in [(10, 10)] * 8 + [(10, 0), (stall, 6000), (10, 0)]:
        connection.request(record)
        t.wait(delay)
        connection.response(record)
        t.wait(pause)
    assert kinds(findings(write(t, late))) == ({"request-stalled"} if stall else set())


def sequence_notes(t: Traffic, sequences: Sequence[int], order: Sequence[int], passes: Sequence[str]) -> list[str]:
    client = Client(t)
    client.heartbeat()
    with client.late_responses():
        for sequence in sequences:
            client.produce(t.batch(producer_id=7, producer_epoch=0, base_sequence=sequence), sequence)
        reorder(t, *order)
    notes = values(write(t), "_ws.expert.message", passes)
    return [note.split(" after")[0].split(":")[0] for note in notes if "equence" in note]


@PASSES
@pytest.mark.parametrize("order", [(0, 2, 3, 1, 4), (0, 3, 2, 1, 4), (0, 3, 1, 2, 4), (2, 0, 3, 1, 4)])
def test_late_batches_are_in_sequence(t: Traffic, order: tuple[int, ...], passes: tuple[str, ...]) -> None:
    assert sequence_notes(t, range(5), order, passes) == []


@pytest.mark.parametrize(
    "sequences, note",
    [
        ((1, 3, 4), "Sequence numbers 2 to 2 are missing"),
        ((1, 2, 4), "Sequence numbers 3 to 3 are missing"),
        ((5, 2, 6), "Out-of-order sequence 2"),
    ],
)
def test_real_anomalies_beside_a_late_batch(t: Traffic, sequences: tuple[int, ...], note: str) -> None:
    assert sequence_notes(t, sequences, (0, 2, 1), ["-2"]) == [note]


@PASSES
def test_the_first_batch_of_an_epoch_is_late(t: Traffic, passes: tuple[str, ...]) -> None:
    client = Client(t)
    for epoch, sequence in (0, 0), (0, 1), (1, 0), (1, 1):
        client.produce(t.batch(producer_id=7, producer_epoch=epoch, base_sequence=sequence), None)
    reorder(t, 2, 0, 1)
    assert (
        values(write(t), "frame.number", [*passes, "-Y", "kafka.producer.epoch_start or kafka.producer.fenced"]) == []
    )


def test_requests_are_numbered_in_stream_order(t: Traffic) -> None:
    connection = t.connection().open()
    for number in 1, 2, 3:
        connection.request(heartbeat_request(number))
    reorder(t, 0, 2, 1)
    connection.response(heartbeat_response(1) + heartbeat_response(2))
    assert values(write(t), "kafka.in_flight", ["-2"]) == ["1", "3", "2", "2", "1"]
    assert [(row["frame"], row["reason"]) for row in table(write(t), "unanswered")] == [(5, None)]


def test_a_late_response_does_not_rewind_a_commit(t: Traffic) -> None:
    client = Client(t)
    client.commit(5)
    client.fetch(5, t.batch(95, 5), watermark=100)
    with client.late_responses():
        client.commit(10)
        client.commit(90)
    expected = measured(write(t))["reads"]
    reorder(t, 1, 0)
    assert findings(write(t)) == []
    assert measured(write(t))["reads"] == expected


def test_a_late_response_does_not_hide_lost_writes(t: Traffic) -> None:
    client = Client(t)
    with client.late_responses():
        for offset in range(3):
            client.produce(t.batch(), offset)
    reorder(t, 0, 2, 1)
    Client(t, broker=2).produce(t.batch(), 2)
    assert counts(findings(write(t))) == [("acked-records-lost", "error", 1)]


@pytest.mark.parametrize("end", [0, 40], ids=["growing-log", "backlog"])
def test_a_late_response_is_no_redelivery(t: Traffic, end: int) -> None:
    client = Client(t)
    with client.late_responses():
        for offset in 0, 10, 20:
            client.fetch(offset, t.batch(10, offset), watermark=end or offset + 10)
    reorder(t, 0, 2, 1)
    client.fetch(30, t.batch(10, 30), watermark=40)
    assert findings(write(t)) == []
    assert measured(write(t))["reads"].split(";")[0] == "40 consumed"


def test_a_late_heartbeat_response_does_not_undo_a_leave(t: Traffic) -> None:
    client = Client(t)
    client.join()
    t.wait(10)
    client.heartbeat()
    client.leave()
    assert measured(write(t, "responses"))["groups"].startswith("0 members")


@pytest.mark.parametrize("name", ["kafka.session.partition_count", "kafka.session.first_frame", "kafka.fetch_lag"])
def test_a_session_whose_requests_are_ahead(t: Traffic, name: str) -> None:
    connection = t.connection().open()
    t.wait(10)
    for epoch in range(3):
        connection.request(fetch_request(epoch, 77 if epoch else 0, epoch, [("a", [0] if epoch else [0, 1])]))
        connection.response(fetch_response(epoch, 77, [("a", [(0, 9, b"")])]))
    assert values(write(t, "responses"), name, ["-2"]) == values(write(t), name, ["-2"]) != []


def test_a_session_with_a_late_request(t: Traffic) -> None:
    connection = t.connection().open()
    for epoch in 1, 2, 3, 4:
        connection.request(fetch_request(epoch, 77, epoch, [("a", [0])]))
    reorder(t, 0, 2, 1, 3)
    assert "epoch" not in str(values(write(t), "_ws.expert.message"))


@PASSES
@pytest.mark.parametrize("head", [0, 30], ids=["whole-request", "last-segment"])
def test_a_response_before_its_request(t: Traffic, head: int, passes: tuple[str, ...]) -> None:
    client, request = Client(t), heartbeat_request(9)
    client.commit(1, delay=10)
    client.tcp.request(request[:head])
    t.wait(10)
    client.tcp.request(request[head:])
    client.tcp.response(heartbeat_response(9))
    t.wait(60000)
    client.tcp.close()
    path = write(t, "requests")
    rows, (warning,) = table_with_warnings(path, "unanswered", passes)
    assert rows == findings(path) == [] and "1 response was captured before the request" in warning
    assert min(map(float, values(path, "kafka.time", passes))) >= 0
    statuses = [row["status"] for row in table(path, "messages", passes, check_stderr=False)]
    assert statuses[1:] == (["answered"] if head else ["request_missing", "response_captured_first"])


def test_a_write_with_an_early_response_is_not_unanswered(t: Traffic) -> None:
    client = Client(t)
    client.produce(t.batch(), 0, delay=10)
    client.produce(t.batch(), 1, delay=0)
    assert "1 record acknowledged, 1 with unknown outcome" in measured(write(t, "requests"))["writes"]


@pytest.mark.parametrize("late", [None, "responses"])
@pytest.mark.parametrize("attempts", [1, 2])
def test_a_retransmission_after_its_ack_is_a_delay(t: Traffic, late: str | None, attempts: int) -> None:
    client = Client(t)
    client.heartbeat()
    client.tcp.request(heartbeat_request(9))
    start = client.tcp.sent[SERVER]
    for wait in [10] + [200] * attempts:
        t.wait(wait)
        client.tcp.segment(SERVER, start, heartbeat_response(9))
    client.tcp.flags(CLIENT, ACK)
    assert "1 retransmission delay," in measured(write(t, late))["path"]


def test_an_earlier_response_does_not_answer_a_reused_correlation_id(t: Traffic) -> None:
    client = Client(t)
    client.heartbeat()
    client.tcp.skip(CLIENT, len(heartbeat_request(9)))
    client.tcp.response(heartbeat_response(9))
    frames = client.tcp.request(heartbeat_request(9))
    assert [row["frame"] for row in table(write(t), "unanswered", check_stderr=False)] == frames
