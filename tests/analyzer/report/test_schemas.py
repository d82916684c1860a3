# SPDX-License-Identifier: GPL-2.0-or-later
"""How kafka,schemas groups records."""

from tests.common.record_capture import RecordCapture
from tests.common.records import Batch, Record
from tests.common.tables import pick, table
from tests.common.tshark import scratch_dir


def framed(schema_id: int, body: bytes = b"\x02") -> bytes:
    return b"\0" + schema_id.to_bytes(4) + body


def batch(*values: bytes | None) -> bytes:
    return bytes(Batch([Record(i, None, value) for i, value in enumerate(values)], base_offset=40))


def test_poison_pill_before_the_sound_records() -> None:
    """A stuck consumer's fetch begins with the record that it cannot read."""
    capture = RecordCapture()
    for _ in range(2):
        capture.fetch(11, batch(b"test", None, framed(7), framed(7, b"\x04")))
    rows = table(capture.capture.write(scratch_dir() / "stuck.pcap"), "schemas")
    assert [pick(row, "schema_id", "problem", "count", "first_offset", "first_frame") for row in rows] == [
        (7, None, 4, 42, 5),
        (None, "unframed", 2, 40, 5),
    ]
