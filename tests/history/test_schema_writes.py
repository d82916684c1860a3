# SPDX-License-Identifier: GPL-2.0-or-later
"""A write to _schemas defines a schema only if the broker accepts it."""

import pytest

from tests.common.hostile import ORDER, Producer, batch, framed, schema, write
from tests.common.tables import pick, table

TOPIC_AUTHORIZATION_FAILED = 29
RIGHT, WRONG = batch([schema(1, ORDER)]), batch([schema(1, '"boolean"')])
UNCONFIRMED = "the write of the schema to _schemas was not acknowledged"


def results(producer, options=()):
    """Returns how a valid order is decoded, and the summaries and confidence of the poison pills."""
    path = write(producer.repeat(1, "orders", batch([framed(1, b"\2a")])))
    row = table(path, "records,decode=yes,topic=orders", options, check_stderr=False)[-1]
    findings = table(path, "findings", options, check_stderr=False)
    pills = [pick(pill, "confidence", "summary") for pill in findings if pill["kind"] == "poison-pill"]
    return row.get("payload") if row["value_format"] else row["decode_error"], row["decode_note"], pills


@pytest.mark.parametrize("options", [[], ["-2"]])
def test_a_rejected_write_defines_no_schema(options):
    producer = Producer().produce("_schemas", WRONG, error=TOPIC_AUTHORIZATION_FAILED)
    assert results(producer, options) == ("value: the schema is unknown", "value: the schema ID is inferred", [])


@pytest.mark.parametrize("rejected", [RIGHT, WRONG])
@pytest.mark.parametrize("order", [(0, 1), (1, 0)])
def test_a_rejected_write_does_not_affect_an_accepted_one(rejected, order):
    producer = Producer()
    writes = [[(RIGHT, 0), (rejected, TOPIC_AUTHORIZATION_FAILED)][i] for i in order]
    for number, error in [(producer.send("_schemas", records), error) for records, error in writes]:
        producer.respond(number, "_schemas", error)
    assert results(producer) == ({"id": "a"}, None, [])


def test_a_rejected_reference_is_replaced():
    producer = Producer()
    producer.produce("_schemas", batch([schema(1, '"Order"', references=[{"subject": "s2", "version": 1}])]))
    number = producer.send("_schemas", batch([schema(2, ORDER.replace("id", "wrong"))]))
    producer.respond(number, "_schemas", TOPIC_AUTHORIZATION_FAILED)
    assert results(producer.produce("_schemas", batch([schema(2, ORDER)]))) == ({"id": "a"}, None, [])


def test_an_unacknowledged_write_is_a_guess():
    right, wrong = Producer(), Producer()
    right.send("_schemas", RIGHT)
    wrong.send("_schemas", WRONG)
    assert results(right) == ({"id": "a"}, f"value: {UNCONFIRMED}", [])
    ((confidence, summary),) = results(wrong)[2]
    assert confidence == "likely"
    assert summary.endswith(UNCONFIRMED)
