# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares kafka,producers and kafka,consumers with the settings and counts of the applications in a capture.

The clients are Java 4.4.0, librdkafka 2.16.0 and kafka-python 3.0.13, and the broker is Kafka 4.4.0. The JSON file has
what each application was configured with and what its callbacks counted.
"""

import functools
import json

import pytest

from tests.common.cases import CASES, case
from tests.common.tables import pick, run_table, table

CAPTURE = "measured/three-libraries"
TRUTH = json.loads((CASES / f"{CAPTURE}.json").read_text(encoding="utf-8"))
SOFTWARE = {"java": "apache-kafka-java", "librdkafka": "confluent-kafka-python", "kafka-python": "kafka-python"}


@functools.cache
def rows(name: str) -> dict[str, dict]:
    found = table(case(CAPTURE), name)
    assert len({row["client_id"] for row in found}) == len(found)
    return {row["client_id"]: row for row in found}


def applications(role: str) -> list:
    return [pytest.param(truth, id=truth["client_id"]) for truth in TRUTH if truth["role"] == role]


def check_common(row: dict, truth: dict) -> None:
    counts = truth["per_partition"].values()
    assert pick(row, "topic", "partitions") == pick(truth, "topic", "topic_partitions")
    assert row["software"] == SOFTWARE[truth["library"]]
    assert row["records"] == sum(counts)
    assert row["top_share"] == (pytest.approx(100 * max(counts) / sum(counts), abs=0.5) if counts else None)


@pytest.mark.parametrize("truth", applications("producer"))
def test_producer(truth: dict) -> None:
    row = rows("producers")[truth["client_id"]]
    check_common(row, truth)
    if truth["sent"] == 0:
        assert pick(row, "acks", "codec", "idempotent", "age_p50", "time_p50", "per_request") == (None,) * 6
        return
    assert pick(row, "acks", "codec") == (int(truth["acks"].replace("all", "-1")), [truth["codec"]])
    assert pick(row, "idempotent", "transactional") == pick(truth, "idempotent", "transactional")
    assert pick(row, "failed", "unanswered") == ((None, None) if truth["acks"] == "0" else (truth["failed"], 0))
    assert row["retried"] == (0 if truth["idempotent"] else None)


@pytest.mark.parametrize("truth", applications("consumer"))
def test_consumer(truth: dict) -> None:
    row = rows("consumers")[truth["client_id"]]
    check_common(row, truth)
    assert pick(row, "group", "protocol", "redelivered") == pick(truth, "group", "protocol", "repeated")
    if truth["protocol"] in ("classic", "consumer"):
        members = sum(other.get("group") == truth["group"] for other in TRUTH)
        assert pick(row, "members", "assigned", "commits") == (members, len(truth["last_assignment"]), truth["commits"])
        assert row["left"] is True  # All applications close.
        assert row["end_lag"] == (0 if truth["records"] else None)
    if truth["records"] == 0:
        assert pick(row, "fetches", "since_fetch", "age_p50", "min_bytes") == (0, None, None, None)
        return
    assert pick(row, "isolation", "min_bytes") == pick(truth, "isolation_level", "min_bytes")
    assert row["max_wait"] == truth["max_wait_ms"] / 1000
    # The application measures a little later. After a seek, it skips the oldest records of a batch.
    assert row["age_max"] == pytest.approx(truth["latency_max_ms"] / 1000, abs=0.12)


@pytest.mark.parametrize(("name", "role"), [("producers", "producer"), ("consumers", "consumer")])
def test_the_list(name: str, role: str) -> None:
    assert set(rows(name)) == {truth["client_id"] for truth in TRUTH if truth["role"] == role}
    amounts = [row["records"] for row in rows(name).values()]
    assert amounts == sorted(amounts, reverse=True)
    assert table(case(CAPTURE), name, ["-2"]) == list(rows(name).values())
    assert max(map(len, run_table(case(CAPTURE), name, output_format="text").text.splitlines())) <= 120


def test_options() -> None:
    def clients(spec: str) -> set[str]:
        return {row["client_id"] for row in table(case(CAPTURE), spec, check_stderr=False)}

    assert clients("producers,topic=orders") == {"java-orders"}
    assert clients("consumers,topic=orders") == {"java-billing-1", "java-billing-2", "java-paused"}
    assert clients("consumers,group=billing") == {"java-billing-1", "java-billing-2"}
    assert clients('consumers,kafka.client_id == "py-archiver"') == {"py-archiver"}


def test_the_summary_lists_the_same_rows() -> None:
    summary = table(case(CAPTURE), "summary")
    for section, name, count in [("producer", "producers", "produced"), ("consumer", "consumers", "consumed")]:
        listed = [pick(row, "client_id", "topic", count, "age_p50") for row in summary if row["section"] == section]
        expected = [pick(row, "client_id", "topic", "records", "age_p50") for row in rows(name).values()]
        assert listed == [row for row in expected if row[0] != "java-idle-producer"]
    assert [row["client_id"] for row in summary if row["section"] == "client"] == ["java-idle-producer"]
