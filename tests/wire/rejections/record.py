# SPDX-License-Identifier: GPL-2.0-or-later
"""
Sends the cases to a real broker and writes its error codes: 0 if it accepts one, and None if it never responds.

    python3 -m tests.wire.rejections.record [FILE]
"""

import socket
import struct
import sys
from pathlib import Path

from tests.common.broker import CLIENT, Broker, cluster, isolate, wait_until
from tests.common.messages import array, int16, int32, request, string
from tests.common.records import Batch
from tests.wire.rejections.cases import CASES, Case, topic

ANSWERS = Path(__file__).with_name("answers.tsv")
CREATE_TOPICS = 19


def exchange(message: bytes, seconds: int = 20) -> bytes:
    with socket.create_connection((Broker().host, CLIENT.port), timeout=seconds) as connection:
        connection.sendall(message)
        with connection.makefile("rb") as stream:
            return stream.read(struct.unpack(">i", stream.read(4))[0])


def error_code(case: Case, number: int) -> int | None:
    """Returns None if the broker does not respond."""
    try:
        answer = exchange(case.request(number))
    except TimeoutError:
        return None
    # The correlation ID, the topic count, the name, the partition count and the index precede the code.
    return struct.unpack_from(">h", answer, 16 + len(string(topic(number))))[0]


def main() -> None:
    isolate()
    lines = []
    with cluster(Broker()):
        topics = [string(topic(number)) + int32(1) + int16(1) + array([]) * 2 for number in range(len(CASES))]
        exchange(request(CREATE_TOPICS, 2, 0, array(topics) + int32(60000) + b"\0"), 90)
        for number, case in enumerate(CASES):
            wait_until(lambda number=number: error_code(Case("", Batch()), number) == 0, topic(number))
            lines.append(f"{case.name}\t{error_code(case, number)}\n")
    Path(sys.argv[1] if len(sys.argv) > 1 else ANSWERS).write_text("".join(lines))


if __name__ == "__main__":
    main()
