# SPDX-License-Identifier: GPL-2.0-or-later
"""Every key, value and header value has both a bytes and a text field, so that `-T fields` columns line up."""

from pathlib import Path

from tests.common.record_capture import RecordCapture
from tests.common.records import Batch, LegacyRecord, Record
from tests.common.tshark import Tshark

PAYLOADS = [b"text", None, b"", b"\xff\x00\x01", "größer".encode(), b"last"]
TEXTS = ["text", "[ Null ]", "", "", "größer", "last"]


def test_bytes_and_text_columns_line_up(tshark: Tshark, scratch: Path) -> None:
    frames = RecordCapture()
    frames.fetch(12, bytes(Batch([Record(i, p, p, [(b"h", p)]) for i, p in enumerate(PAYLOADS)])))
    frames.fetch(2, b"".join(bytes(LegacyRecord(i, key=p, value=p)) for i, p in enumerate(PAYLOADS)))
    path = frames.capture.write(scratch / "made.pcap")
    names = ["message_key", "message_value", "header_value"]
    fields = [f"kafka.{name}{suffix}" for name in names for suffix in ("", ".text")]
    # Also request each text field alone, because the set of wanted fields determines what is decoded.
    for wanted in (fields, fields[1:2], fields[3:4], fields[5:]):
        batch, legacy = tshark.fields(path, wanted, ["-Y", "kafka.records && kafka.response_key"])
        for field in wanted:
            values = [row[field] for row in ((batch,) if "header" in field else (batch, legacy))]
            assert all(len(found) == len(PAYLOADS) for found in values)
            assert all(found == TEXTS for found in values) or not field.endswith(".text")
