# SPDX-License-Identifier: GPL-2.0-or-later
"""A write to _schemas defines a schema only if the broker accepts it."""

import pytest

from tests.common.hostile import ORDER, Producer, batch, framed, schema, write
from tests.common.tables import pick, table

REQUEST_TIMED_OUT, TOPIC_AUTHORIZATION_FAILED = 7, 29
RIGHT, WRONG = batch([schema(1, ORDER)]), batch([schema(1, '"boolean"')])
UNCONFIRMED = "the write of the schema to _schemas was not acknowledged"


def results(producer, options=()):
    """Returns how a valid order is decoded, and the observations and remedies of the poison pills."""
    path = write(producer.repeat(1, "orders", batch([framed(1, b"\2a")])))
    row = table(path, "records,decode=yes,topic=orders", options, check_stderr=False)[-1]
    findings = table(path, "findings", options, check_stderr=False)
    pills = [pick(pill, "observed", "remedy") for pill in findings if pill["kind"] == "poison-pill"]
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


def without_response(text):
    producer = Producer()
    producer.send("_schemas", batch([schema(1, text)]))
    return producer


def timed_out(text):
    return Producer().produce("_schemas", batch([schema(1, text)]), error=REQUEST_TIMED_OUT)


def referenced(text):
    producer = Producer()
    producer.produce("_schemas", batch([schema(1, '"Order"', references=[{"subject": "s2", "version": 1}])]))
    producer.send("_schemas", batch([schema(2, text)]))
    return producer


@pytest.mark.parametrize("build", [without_response, timed_out, referenced])
def test_an_unacknowledged_write_is_a_guess(build):
    right, wrong = build(ORDER), build(ORDER.replace("string", "boolean"))
    assert results(right) == ({"id": "a"}, f"value: {UNCONFIRMED}", [])
    ((observed, remedy),) = results(wrong)[2]
    assert observed.lower().endswith(f"{UNCONFIRMED}.")
    assert "kafka.schema_path" in remedy


@pytest.mark.parametrize(("errors", "is_known"), [([29], False), ([0], True), ([29, 0], True)])
def test_only_an_accepted_schema_has_a_fingerprint(errors, is_known):
    producer = Producer()
    for error in errors:
        producer.produce("_schemas", batch([schema(1, '"int"')]), error=error)
    # The fingerprint of "int" is from the test vectors of the Avro specification.
    path = write(producer.repeat(1, "t", batch([b"\xc3\1" + (8247732601305521295).to_bytes(8, "little") + b"\2"])))
    assert (table(path, "records,decode=yes,topic=t")[0]["value_format"] == "avro") == is_known


def test_a_value_that_may_fit_an_omitted_definition_is_unchecked():
    definitions = [schema(1, '"boolean"' + " " * i) for i in range(8)] + [schema(1, ORDER)]
    payload, _, pills = results(Producer().produce("_schemas", batch(definitions)))
    assert (payload, pills) == ("value: the schema ID has too many definitions", [])
