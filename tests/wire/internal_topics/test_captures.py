# SPDX-License-Identifier: GPL-2.0-or-later
"""Real captures of a consumer reading internal topics and of followers replicating the cluster metadata."""

from collections import Counter

from tests.common.manifest import capture
from tests.common.tshark import Tshark


def test_consumer(tshark: Tshark) -> None:
    """The filters for protocol messages also match the corresponding fields of internal topic records."""
    sample = capture("java-4.4-internal-topics")
    names = ["kafka.consumer_group", "kafka.topic_name", "kafka.transactional_id", "kafka.record_type", "_ws.col.Info"]
    (row,) = tshark.fields(sample.path, names, [*sample.options, "-Y", "kafka.record_type"])
    assert set(row["kafka.consumer_group"]) == {"billing", "shipping"}
    assert "orders" in row["kafka.topic_name"]
    assert set(row["kafka.transactional_id"]) == {"billing-1"}
    assert Counter(row["kafka.record_type"])["TransactionLog"] == 7
    assert "group billing: generation 1, 1 member" in row["_ws.col.Info"][0]
    for value in (
        "kafka.consumer_group == shipping",
        'kafka.transactional_id == "billing-1"',
        "kafka.committed_offset",
    ):
        assert len(tshark.fields(sample.path, ["frame.number"], [*sample.options, "-Y", value])) == 1


def test_followers(tshark: Tshark) -> None:
    sample = capture("cluster-4.4-startup")
    rows = tshark.fields(sample.path, ["kafka.record_type"], [*sample.options, "-Y", "kafka.record_type"])
    found = Counter(kind for row in rows for kind in row["kafka.record_type"])
    assert found["RegisterBroker"] == 6
    assert found["FeatureLevel"] == 12
