# SPDX-License-Identifier: GPL-2.0-or-later
"""Several TCP segments in one frame: side by side, or inside records that the user has assigned to IP."""

import struct
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.marks import PASSES
from tests.common.messages import heartbeat_request, heartbeat_response, produce_request, produce_response
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.records import Batch, Record
from tests.common.tables import table
from tests.common.tshark import Tshark, scratch_dir

ETHERNET_HEADER_SIZE = 14
AGGREGATE_TYPE = 0x88B5  # for local experiments (IEEE 802)

PACKETS_IN_RECORDS = 'DissectorTable.get("kafka.topic"):add("packets", Dissector.get("%s"))'
AGGREGATE = """
local aggregate = Proto("aggregate", "IPv4 packets, back to back")
function aggregate.dissector(tvb, pinfo, tree)
    local offset = 0
    while offset < tvb:len() do
        local length = tvb(offset + 2, 2):uint()
        Dissector.get("ip"):call(tvb(offset, length):tvb(), pinfo, tree)
        offset = offset + length
    end
end
DissectorTable.get("ethertype"):add(%d, aggregate)
"""


def script(code: str) -> list[str]:
    path = scratch_dir() / "script.lua"
    path.write_text(code)
    return ["-X", f"lua_script:{path}"]


def values(tshark: Tshark, path: Path, name: str, options: list[str]) -> list[str]:
    return [value for row in tshark.fields(path, [name], options) for value in row[name]]


def ip_packets(capture: Capture) -> list[bytes]:
    return [frame[ETHERNET_HEADER_SIZE:] for _, frame in capture.frames]


def produce(correlation_id: int, records: list[bytes]) -> bytes:
    batch = Batch([Record(i, None, value) for i, value in enumerate(records)])
    return produce_request(correlation_id, bytes(batch), topic="packets")


@PASSES
def test_packets_in_records(tshark: Tshark, passes: tuple[str, ...]) -> None:
    path, options = case("framing/packets-in-records"), [*passes, *script(PACKETS_IN_RECORDS % "ip")]
    tree = tshark.read(path, [*options, "-V"]).text
    assert tree.count("Kafka (Produce v7 Request)") == tree.count("Src Port: 40000") == 3
    assert values(tshark, path, "kafka.request_frame", options) == ["5"] * 3
    for name in ("topics", "connections"):
        # The filter makes tshark build a tree, and so dissect the values.
        assert table(path, name, [*options, "-Y", "ip"]) == table(path, name, passes)


@PASSES
@pytest.mark.parametrize("client_port", [50000, 40000], ids=["same-endpoints", "other-endpoints"])
def test_whole_connection_in_records(tshark: Tshark, scratch: Path, client_port: int, passes: tuple[str, ...]) -> None:
    """A packet capture that is published to Kafka may include its own connection."""
    inner = Connection(Capture(), client_port, first_seq={CLIENT: 5, SERVER: 6}).open()
    inner.request(heartbeat_request(77))
    inner.response(heartbeat_response(77))
    inner.close()
    outer = Connection(Capture()).open()
    outer.request(produce(1, ip_packets(inner.capture)) + produce(2, ip_packets(inner.capture)), 700)
    outer.response(produce_response(1, "packets") + produce_response(2, "packets"))
    path, options = outer.capture.write(scratch / "nested.pcap"), [*passes, *script(PACKETS_IN_RECORDS % "ip")]
    assert values(tshark, path, "kafka.correlation_id", options) == ["1", "2", "1", "2"]
    assert len(values(tshark, path, "ip.src", options)) > len(outer.capture.frames)
    assert tshark.read(path, options).text == tshark.read(path, passes).text
    assert table(path, "connections", [*options, "-Y", "ip"]) == table(path, "connections", passes)


@PASSES
def test_connection_in_records_and_later_in_the_capture(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    def browse(capture: Capture) -> Capture:
        Connection(capture, 40000, 80).open().request(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n")
        return capture

    outer = Connection(Capture()).open()
    outer.request(produce(1, ip_packets(browse(Capture())) * 2))
    path, options = browse(outer.capture).write(scratch / "nested.pcap"), [*passes, *script(PACKETS_IN_RECORDS % "ip")]
    assert tshark.fields(path, ["http.request.method"], options)[-1] == {"http.request.method": ["GET"]}
    assert tshark.read(path, [*options, "-Y", "tcp.analysis.flags"]).text == ""


@pytest.mark.parametrize("dissector", ["kafka.plugin", "kafka.plugin.stream", "kafka.plugin.exported"])
def test_messages_in_records(tshark: Tshark, scratch: Path, dissector: str) -> None:
    connection = Connection(Capture()).open()
    connection.request(produce(1, [heartbeat_request(77)]) + heartbeat_request(2))
    path = connection.capture.write(scratch / "nested.pcap")
    options = script(PACKETS_IN_RECORDS % dissector)
    assert values(tshark, path, "kafka.correlation_id", options) == ["1", "2"]
    assert values(tshark, path, "data.len", options) == [str(len(heartbeat_request(77)))]


def test_many_packets_in_one_message(tshark: Tshark, scratch: Path) -> None:
    """Wireshark queues at most 5,000 items for the taps of a frame, and each packet adds some."""
    inner = Connection(Capture(), 40000)
    inner.send_syn()
    outer = Connection(Capture()).open()
    outer.request(produce(1, ip_packets(inner.capture) * 3000))
    outer.response(produce_response(1, "packets"))
    path = outer.capture.write(scratch / "many.pcap")
    rows = table(path, "topics", [*script(PACKETS_IN_RECORDS % "ip"), "-Y", "tcp"], check_stderr=False)
    assert [row["records"] for row in rows] == [3000]


@PASSES
def test_segments_side_by_side(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """As in an aggregated Wi-Fi frame. Two segments fill gaps, a third is a duplicate, and a fourth is not Kafka's."""
    capture = Capture()
    connections = [Connection(capture, port).open() for port in (50000, 50001, 50002)]
    ssh = Connection(capture, 50003, 22).open()
    size = len(heartbeat_request(1))
    for connection in connections:
        connection.request(heartbeat_request(1))
        connection.response(heartbeat_response(1))
        connection.segment(CLIENT, 2 * size, heartbeat_request(3))
    connections[1].skip(SERVER, len(heartbeat_response(2)))
    connections[1].response(heartbeat_response(3))
    connections[0].segment(CLIENT, size, heartbeat_request(2))
    connections[1].segment(SERVER, len(heartbeat_response(1)), heartbeat_response(2))
    connections[2].segment(CLIENT, 0, heartbeat_request(1))
    ssh.request(heartbeat_request(9))
    separate = capture.write(scratch / "separate.pcap")
    frame = capture.frames[-1][1][:12] + struct.pack(">H", AGGREGATE_TYPE) + b"".join(ip_packets(capture)[-4:])
    capture.frames[-4:] = [(capture.time_ns, frame)]
    path, options = capture.write(scratch / "aggregated.pcap"), [*passes, *script(AGGREGATE % AGGREGATE_TYPE)]
    assert tshark.fields(path, ["kafka.correlation_id"], options)[-1] == {"kafka.correlation_id": ["2", "2"]}
    for name in ("kafka.correlation_id", "kafka.request_key", "kafka.continuation"):
        assert values(tshark, path, name, options) == values(tshark, separate, name, [*passes])
