# SPDX-License-Identifier: GPL-2.0-or-later
"""Framing over TLS, where record boundaries are independent of message boundaries."""

from pathlib import Path

from tests.common.marks import PASSES
from tests.common.messages import heartbeat_request, heartbeat_response, metadata_request, metadata_response
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.tls import Conversation, encrypt_conversation
from tests.common.tshark import Tshark

# The plugin requests reassembly of large messages in steps of this many bytes.
REASSEMBLY_STEP = 4 * 1024 * 1024


def correlation_ids(
    tshark: Tshark, directory: Path, conversation: Conversation, sizes: list[tuple[int, int]], passes: tuple[str, ...]
) -> list[list[int]]:
    """Replays the conversation once per (record size, segment size) and returns the correlation IDs of each replay."""
    capture = Capture()
    key_log = directory / "keys"
    for number, (record, segment) in enumerate(sizes):
        connection = Connection(capture, client_port=50000 + number).open()
        for is_client, payload in encrypt_conversation(conversation, key_log, record):
            connection.send(CLIENT if is_client else SERVER, payload, segment)
    options = [*passes, "-Y", "kafka", "-o", f"tls.keylog_file:{key_log}"]
    found: list[list[int]] = [[] for _ in sizes]
    for row in tshark.fields(capture.write(directory / "test.pcap"), ["tcp.stream", "kafka.correlation_id"], options):
        found[int(row["tcp.stream"][0])] += [int(value) for value in row["kafka.correlation_id"]]
    return found


@PASSES
def test_large_message(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """The response needs more than two reassembly steps, which end inside TLS records."""
    topics = ["t" * 32000] * (2 * REASSEMBLY_STEP // 32000 + 10)
    conversation = [(True, metadata_request(1, ["a"]) + heartbeat_request(2) + heartbeat_request(3))]
    conversation += [(False, metadata_response(1, topics) + heartbeat_response(2)), (False, heartbeat_response(3))]
    assert correlation_ids(tshark, scratch, conversation, [(16000, 60000)], passes) == [[1, 2, 3, 1, 2, 3]]


@PASSES
def test_records_and_segments(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """Messages span several TLS records within one packet.

    The handshake also spans several segments, as it does with post-quantum key shares or long session tickets.
    """
    ids = list(range(1, 9))
    conversation = [(True, b"".join(metadata_request(i, [f"topic-{i}"]) for i in ids))]
    conversation += [(False, b"".join(metadata_response(i, [f"topic-{i}"]) for i in ids))]
    sizes = [(record, segment) for record in (3, 20, 50, 100, 16384) for segment in (40, 100, 60000)]
    assert correlation_ids(tshark, scratch, conversation, sizes, passes) == [[*ids, *ids]] * len(sizes)
