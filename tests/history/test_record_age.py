# SPDX-License-Identifier: GPL-2.0-or-later
"""The age of records at the time they are fetched."""

from decimal import Decimal
from pathlib import Path

from tests.common.dissection import dissect
from tests.common.fetch import fetch_request, fetch_response
from tests.common.marks import PASSES
from tests.common.messages import produce_request
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import TIME, Batch, LegacyRecord, Record, marker
from tests.common.tables import table
from tests.common.tshark import Tshark

AGE, MIN_AGE, MAX_AGE = "kafka.record_age", "kafka.record_age.min", "kafka.record_age.max"
LOG_APPEND_TIME = 0x08


@PASSES
def test_ages(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """The age range comes from the batch headers. LogAppendTime and control batches are excluded."""
    pcap = Capture()
    connection = Connection(pcap).open()
    pcap.time_ns = (TIME + 1999) * 10**6
    old = bytes(Batch([Record(), Record(1, timestamp_delta=300)], max_timestamp=TIME + 300))
    new = bytes(Batch([Record()], base_timestamp=TIME + 1500, max_timestamp=TIME + 1500, base_offset=2))
    appended = bytes(Batch([Record()], attributes=LOG_APPEND_TIME, base_offset=3))
    aborted = bytes(Batch([marker(0)], attributes=0x30, base_offset=4, producer_id=7, producer_epoch=0))
    future = bytes(Batch([Record()], base_timestamp=TIME + 9000, max_timestamp=TIME + 9000))
    legacy = bytes(LegacyRecord(0, magic=1, timestamp=TIME + 1000))
    connection.request(produce_request(1, old, acks=0) + fetch_request(2, 0, -1, [("a", range(6))]))
    pcap.time_ns -= 10**6
    rows = [(0, 9, old + new + appended + aborted), (1, 9, appended), (2, 9, future), (3, 9, legacy), (4, 9, None)]
    connection.response(fetch_response(2, 0, [("a", rows)]))
    dissection = dissect(tshark, pcap, scratch, passes)
    ages = {
        name: [[int(Decimal(age) * 1000) for age in pdu.item.display_values(name)] for pdu in dissection.pdus]
        for name in (AGE, MIN_AGE, MAX_AGE)
    }
    assert ages == {
        AGE: [[], [], [2000, 1700, 500, -7000, 1000]],
        MIN_AGE: [[], [], [500, -7000, 1000]],
        MAX_AGE: [[], [], [2000, -7000, 1000]],
    }
    rows = table(pcap.write(scratch / "ages.pcap"), "records,kafka.api_key == 1", passes, check_stderr=False)
    assert [row["age"] for row in rows if row["api"] == "Fetch"] == [2, 1.7, 0.5, None, None, -7, 1]
    notes = [(e.name, e.severity) for e in dissection.kafka_experts if "age" in e.name]
    assert notes == [("kafka.record_age.negative", "note")]
