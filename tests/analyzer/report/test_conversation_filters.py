# SPDX-License-Identifier: GPL-2.0-or-later
"""The Conversation Filter menu entries of a packet match that packet and related ones."""

import re
from collections import defaultdict
from pathlib import Path

from tests.common.manifest import capture
from tests.common.messages import heartbeat_request, heartbeat_response
from tests.common.pcap_writer import Capture, Connection
from tests.common.tshark import Tshark, plugin_dir, scratch_dir

PLUGIN = Tshark()


def conversation_filters(path: Path) -> dict[int, dict[str, str]]:
    """Returns {frame: {menu title: filter}}."""
    output = scratch_dir() / "filters"
    library = plugin_dir().parent / "tests" / "conversation_filters.so"
    program = Tshark(extra_env=(("CONVERSATION_FILTERS", str(output)),), preload=(library,))
    program.read(path, ["-2", "-V", "-O", "kafka", "-Y", "kafka"])
    found: dict[int, dict[str, str]] = defaultdict(dict)
    for line in output.read_text(encoding="utf-8").splitlines():
        frame, title, text = line.split("\t")
        found[int(frame)][title] = text
    return found


def frames(path: Path, text: str) -> list[int]:
    return [frame for frame, _, _ in PLUGIN.columns(path, ["-2", "-Y", text])]


def test_filters_find_their_packet() -> None:
    path = capture("java-4.4-transactions").path
    found = conversation_filters(path)
    packets: dict[str, list[int]] = {}
    for frame, filters in found.items():
        for title, text in filters.items():
            if title == "Kafka request and response":  # unique to each exchange, so avoid a tshark run for each
                assert str(frame) in re.findall(r"\d+", text)
                continue
            if text not in packets:
                packets[text] = frames(path, text)
            assert frame in packets[text], (title, text)
    assert found[42] == {
        "Kafka client ID": 'kafka.client_id == "java-producer"',
        "Kafka transactional ID": 'kafka.transaction.id == "tx-1"',
        "Kafka producer": "kafka.producer_id == 5",
        "Kafka request and response": "frame.number in {42, 43}",
    }


def test_names_with_quotation_marks() -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    (first,) = connection.request(heartbeat_request(1, 'a "b" \\ c'))
    connection.response(heartbeat_response(1))
    path = pcap.write(scratch_dir() / "quoted.pcap")
    text = conversation_filters(path)[first]["Kafka group"]
    assert frames(path, text) == [first, first + 1]
