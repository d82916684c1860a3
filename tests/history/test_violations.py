# SPDX-License-Identifier: GPL-2.0-or-later
"""Responses out of order, and valid traffic that looks like a violation."""

from pathlib import Path

import pytest

from tests.common.fetch import fetch_request, fetch_response
from tests.common.marks import PASSES
from tests.common.messages import framed, heartbeat_request, heartbeat_response, int32
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.records import sample_batch
from tests.common.tables import table
from tests.common.tshark import Tshark

REQUEST, RESPONSE = len(heartbeat_request(0)), len(heartbeat_response(0))


def exchange(scratch: Path, steps: str) -> Path:
    """Each step is q or r (request or response), the correlation ID and the message's index in its stream."""
    pcap = Capture()
    connection = Connection(pcap).open()
    for kind, number, index in steps.split():
        if kind == "q":
            connection.segment(CLIENT, int(index) * REQUEST, heartbeat_request(int(number)))
        else:
            connection.segment(SERVER, int(index) * RESPONSE, heartbeat_response(int(number)))
    return pcap.write(scratch / "made.pcap")


@PASSES
def test_response_out_of_order(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    path = exchange(scratch, "q10 q21 r20 r11")
    names = ["_ws.col.Info", "_ws.expert.message", "kafka.time.queued"]
    (row,) = tshark.fields(path, names, [*passes, "-Y", "kafka.response_out_of_order"])
    assert row["_ws.col.Info"][0].endswith(", out of order")
    assert row["_ws.expert.message"][0].endswith("later request in frame 6")
    assert not row["kafka.time.queued"]


@pytest.mark.parametrize(
    "steps",
    [
        pytest.param("q00 r00 q11 q22 r22 r11", id="reordered responses"),
        pytest.param("q00 r00 q22 q11 r11 r22", id="reordered requests"),
        pytest.param("q10 q21 r10 r21 r10", id="retransmission"),
        pytest.param("q10 q21 r21 q12 r12", id="lost response and reused ID"),
        pytest.param("q10 q21 r21 q33 r12 r33", id="lost response and lost request with its ID"),
    ],
)
def test_response_in_order(tshark: Tshark, scratch: Path, steps: str) -> None:
    assert not tshark.read(exchange(scratch, steps), ["-Y", "kafka.response_out_of_order"]).text


@pytest.mark.parametrize(
    ("replica", "topic", "watermark"),
    [
        (-1, "a", 4),
        (-1, "a", 5),
        (2, "a", 4),
        (-2, "a", 4),  # the replica ID of debugging tools
        (None, "a", 4),  # no request
        (-1, "__cluster_metadata", 4),
    ],
)
def test_high_watermark(tshark: Tshark, scratch: Path, replica: int | None, topic: str, watermark: int) -> None:
    """A stock broker can return records at or beyond the high watermark. The lag is then unknown."""
    pcap = Capture()
    connection = Connection(pcap).open()
    if replica is not None:
        connection.request(framed(fetch_request(1, 0, -1, [(topic, [0])])[4:].replace(int32(-1), int32(replica), 1)))
    connection.response(fetch_response(1, 0, [(topic, [(0, watermark, sample_batch(0, 5))])]))
    path = pcap.write(scratch / "made.pcap")
    row = tshark.fields(path, ["_ws.col.Info", "_ws.expert.message", "kafka.fetch_lag"])[-1]
    assert "watermark" not in " ".join(row["_ws.col.Info"] + row["_ws.expert.message"])
    assert table(path, "findings", check_stderr=False) == []
    assert row["kafka.fetch_lag"] == (["0"] if watermark == 5 else [])
    for name in ("partitions", "topics,followers=yes") if replica is not None else ():
        assert table(path, name)[0]["fetch_lag"] == (0 if watermark == 5 else None)
