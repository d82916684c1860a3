# SPDX-License-Identifier: GPL-2.0-or-later
"""Builds the connections of a faulty client or broker, and reads what the plugin says about them."""

from pathlib import Path

from tests.common.messages import api_versions_request, api_versions_response
from tests.common.pcap_writer import ACK, CLIENT, FIN, SERVER, Capture, Connection
from tests.common.tables import table

SECOND = 10**9
FAULT_KINDS = ("protocol-violation", "corrupt-batch")

Talk = list[tuple[str, bytes]]

OPENING: Talk = [(CLIENT, api_versions_request(100)), (SERVER, api_versions_response(100))]


def retried(talk: Talk, closer: str, size: int = 1448, attempts: int = 4) -> Capture:
    """Repeats `talk` on several connections. The broker closes them at once, and the client after a timeout."""
    capture = Capture()
    for attempt in range(attempts):
        connection = Connection(capture, client_port=50000 + attempt).open()
        for side, payload in talk:
            connection.send(side, payload, size)
            connection.flags(SERVER if side == CLIENT else CLIENT, ACK)
        if closer == CLIENT:
            capture.time_ns += 30 * SECOND
        connection.flags(closer, FIN | ACK)
        capture.time_ns += SECOND
    return capture


def findings(path: Path, options: tuple[str, ...] = ()) -> list[dict]:
    return table(path, "findings", options, check_stderr=False)


def faults(path: Path, options: tuple[str, ...] = ()) -> list[dict]:
    """Returns the findings that blame a sender."""
    return [row for row in findings(path, options) if row["kind"] in FAULT_KINDS]
