# SPDX-License-Identifier: GPL-2.0-or-later
"""A filter matches a field even if the tree is invisible and no enclosing field is referenced."""

import os
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.common.manifest import SampleCapture, capture
from tests.common.tshark import Tshark

ADMIN = capture("java-4.4-admin")
INTERNAL = capture("java-4.4-internal-topics")
RECORDS = capture("java-4.4-produce-fetch-none")


@pytest.mark.parametrize(
    "sample, name",
    [
        (ADMIN, "kafka.authorized_operations.read"),
        (ADMIN, "kafka.null"),
        (ADMIN, "kafka.uuid"),
        (ADMIN, "kafka.header_version"),
        (ADMIN, "kafka.tagged_fields_count"),
        (ADMIN, "kafka.timestamp"),
        (RECORDS, "kafka.fetch_lag"),
        (RECORDS, "kafka.session.topic_name"),
        (RECORDS, "kafka.record_header_count"),
        (RECORDS, "kafka.batch_last_offset"),
        (RECORDS, "kafka.throttle_time"),
        (INTERNAL, "kafka.client_host"),
        (INTERNAL, "kafka.nested_version"),
        (INTERNAL, "kafka.record_type"),
        (INTERNAL, "kafka.tagged_field_tag"),
    ],
)
@pytest.mark.sweep
def test_found_alone(tshark: Tshark, sample: SampleCapture, name: str) -> None:
    shown = [packet.number for packet in tshark.kafka(sample.path, sample.options) if any(packet.named(name))]
    found = tshark.read(sample.path, [*sample.options, "-Y", name]).text.splitlines()
    assert shown, "the field does not occur in the capture"
    assert [int(line.split()[0]) for line in found] == shown


@pytest.mark.parametrize(
    "sample, passes",
    [
        (capture("broker-3.9-java-txn"), ("-2",)),
        (capture("broker-0.8.2-oldproducer-gzip"), ()),
        (capture("java-4.4-errors"), ()),
    ],
)
@pytest.mark.sweep
def test_every_field_found_alone(tshark: Tshark, sample: SampleCapture, passes: tuple[str, ...]) -> None:
    """Filters on each field of a capture in turn, to check that skipping unwanted fields never skips a wanted one."""
    options = [*sample.options, *passes]
    shown: dict[str, set[int]] = {}
    for packet in tshark.kafka(sample.path, options):
        for item in (item for proto in packet.protos for item in proto.walk()):
            if item.name.startswith("kafka."):
                shown.setdefault(item.name, set()).add(packet.number)

    def found(name: str) -> set[int]:
        return {int(line.split()[0]) for line in tshark.read(sample.path, [*options, "-Y", name]).text.splitlines()}

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        differences = {
            name for name, frames in zip(shown, pool.map(found, shown), strict=False) if frames != shown[name]
        }
    assert len(shown) > 50
    assert not differences
