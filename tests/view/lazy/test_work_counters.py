# SPDX-License-Identifier: GPL-2.0-or-later
"""Uses the plugin's work counters to check that checksums, decompression and record walks run only on demand."""

from pathlib import Path

import pytest

from tests.common.manifest import capture
from tests.common.messages import metadata_response
from tests.common.pcap_writer import Capture, Connection
from tests.common.tshark import Tshark
from tests.common.work_counters import NO_WORK, count_work

COMPRESSED = capture("java-4.4-produce-fetch-gzip").path


@pytest.mark.parametrize(
    "args",
    [
        ("-q", "-z", "io,phs"),
        ("-Y", "tcp.port == 9092"),
        ("-Y", "kafka"),
        ("-Y", 'kafka.topic_name == "jp-gzip"'),
        ("-Y", "kafka.error != 0"),
        ("-2", "-R", "kafka.api_key == 1", "-q"),
        ("-q", "-z", "io,stat,0,kafka.api_key == 0"),
    ],
)
def test_no_record_work_without_record_fields(args: tuple[str, ...]) -> None:
    assert count_work(COMPRESSED, *args) == NO_WORK


def test_internal_topics_are_decoded_on_demand() -> None:
    """Filtering on a field that cannot occur in internal topic records does not decode them."""
    internal = capture("java-4.4-internal-topics")
    for field in ("api_key == 1", "correlation_id == 7", "high_watermark > 0"):
        assert count_work(internal.path, *internal.options, "-Y", f"kafka.{field}") == NO_WORK
    assert count_work(internal.path, *internal.options, "-Y", "kafka.consumer_group")["records"] > 0


@pytest.mark.parametrize("field", ["batch_codec", "producer_id", "batch_base_sequence", "batch_size"])
def test_batch_headers_need_no_decompression(field: str) -> None:
    assert count_work(COMPRESSED, "-Y", f"kafka.{field} == 1") == NO_WORK


def test_info_column_needs_no_decompression() -> None:
    assert count_work(COMPRESSED, "-o", 'gui.column.format:"Info","%i"') == NO_WORK


@pytest.mark.parametrize("field", ["message_key", "message_value.text", "header_key", "record_offset_delta"])
def test_records_need_no_checksum(field: str) -> None:
    work = count_work(COMPRESSED, "-Y", f"kafka.{field}")
    assert work["checksums"] == 0
    assert work["decompressions"] > 0
    assert work["record_walks"] == work["decompressions"]


@pytest.mark.parametrize("field", ["batch_crc.status", "batch_crc.bad"])
def test_checksums_need_no_decompression(field: str) -> None:
    work = count_work(COMPRESSED, "-Y", f"kafka.{field}")
    assert work["checksums"] > 0
    assert work["decompressions"] == work["record_walks"] == 0


@pytest.mark.parametrize(
    "args", [("-q", "-z", "expert"), ("-Y", "_ws.expert"), ("-Y", '_ws.expert.severity == "Error"'), ("-V",)]
)
def test_expert_infos_need_everything(args: tuple[str, ...]) -> None:
    work = count_work(COMPRESSED, *args)
    assert work["checksums"] > 0
    assert work["decompressions"] > 0
    assert work["record_walks"] > 0


def test_everything_is_done_once() -> None:
    """Each batch is checksummed and decompressed once, no matter how many fields need the result."""
    rows = Tshark().fields(COMPRESSED, ["kafka.batch_crc", "kafka.record_length"])
    batches, records = (sum(len(row[name]) for row in rows) for name in ("kafka.batch_crc", "kafka.record_length"))
    assert 0 < batches < records
    work = count_work(COMPRESSED, "-V")
    assert work.pop("payload_units") >= work.pop("payloads") >= records
    assert work == {
        "examined": 0,
        "checksums": batches,
        "decompressions": batches,
        "record_walks": batches,
        "records": records,
        "assumptions": 0,
        "parser_checksums": 0,
        "parser_decompressions": 0,
    }


def test_api_of_unmatched_response_is_inferred_on_demand(scratch: Path) -> None:
    """Inferring the API of a response without a request tries every layout, so it runs lazily and only once."""
    pcap = Capture()
    connection = Connection(pcap)
    for number in range(1, 21):
        connection.response(metadata_response(number, ["orders"]))
    path = scratch / "responses.pcap"
    pcap.write(path)
    assert count_work(path, "-q", "-z", "io,phs") == count_work(path, "-2", "-q") == NO_WORK
    assert count_work(path, "-Y", "frame.number == 7 && kafka.topic_name")["assumptions"] == 20
    assert count_work(path, "-2", "-R", "kafka.topic_name", "-V")["assumptions"] == 20
