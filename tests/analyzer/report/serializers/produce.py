# SPDX-License-Identifier: GPL-2.0-or-later
"""Usage: produce BROKER REGISTRY. Produces records, and prints the deserializers' output as JSON lines."""

import base64
import json
import sys
from datetime import UTC, date, datetime
from decimal import Decimal
from pathlib import Path
from uuid import NAMESPACE_DNS, uuid5

from confluent_kafka import Producer
from confluent_kafka.schema_registry import SchemaRegistryClient, topic_subject_name_strategy
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import SerializationContext
from google.protobuf.json_format import MessageToDict
from payment_pb2 import Card, Payment

CUSTOMERS = ["alice", "bob", "zoë"]
ORDERS = [
    {
        "id": uuid5(NAMESPACE_DNS, customer),
        "customer": customer,
        "amount": Decimal(amount),
        "placed": datetime(2026, 3, 14, 9, 26 + index, 53, 589000, UTC),
        "delivery": date(2026, 3, 17) if index else None,
        "status": "PAID" if index else "NEW",
        "items": [{"sku": "A1", "quantity": 2}, {"sku": "B7", "quantity": 1}][: (index + 1) % 3],
    }
    for index, (customer, amount) in enumerate(zip(CUSTOMERS, ["19.99", "250.00", "-0.05"], strict=True))
]
PAYMENTS = [
    Payment(customer="alice", card=Card()),
    Payment(amount=250.5, state=1, card=Card(brand="visa"), fees=[-3, 900], labels={"shop": "7"}, receipt=b"\0\xff"),
]
REVIEWS = [{"stars": 4.5, "text": 'Très "bien"\n', "order": 2**63 - 1, "tags": [True, None, {}]}]


def to_json(value: object) -> object:
    if isinstance(value, Payment):
        return MessageToDict(value, always_print_fields_with_no_presence=True, preserving_proto_field_name=True)
    if isinstance(value, datetime):
        return value.isoformat(timespec="milliseconds").replace("+00:00", "Z")
    return base64.b64encode(value).decode() if isinstance(value, bytes) else str(value)


def main(broker: str, url: str) -> None:
    registry = SchemaRegistryClient({"url": url})
    producer = Producer({"bootstrap.servers": broker, "client.id": "checkout"})
    conf = {"subject.name.strategy": topic_subject_name_strategy}
    order = (Path(__file__).parent / "data/order.avsc").read_text()
    owner = '{"type": "record", "name": "Customer", "fields": [{"name": "name", "type": "string"}]}'
    review = '{"$schema": "http://json-schema.org/draft-07/schema#", "title": "Review", "type": "object"}'
    write_key, read_avro = AvroSerializer(registry, owner, conf=conf), AvroDeserializer(registry, conf=conf)
    for topic, values, write, read in (
        ("orders", ORDERS, AvroSerializer(registry, order, conf=conf), read_avro),
        ("payments", PAYMENTS, ProtobufSerializer(Payment, registry, conf), ProtobufDeserializer(Payment, conf)),
        ("reviews", REVIEWS, JSONSerializer(review, registry, conf=conf), JSONDeserializer(review, conf=conf)),
    ):
        key_context, context = SerializationContext(topic, "key"), SerializationContext(topic, "value")
        for customer, each in zip(CUSTOMERS, values, strict=False):
            value = write(each, context)
            key = write_key({"name": customer}, key_context) if topic == "orders" else None
            producer.produce(topic, value, key)
            row = {"topic": topic, "key": read_avro(key, key_context), "payload": read(value, context)}
            print(json.dumps(row | {"value_schema_id": int.from_bytes(value[1:5])}, default=to_json))
        producer.flush()
    # A poison pill: plain JSON in an Avro topic.
    producer = Producer({"bootstrap.servers": broker, "client.id": "backfill-script"})
    producer.produce("orders", b'{"customer": "dave", "amount": 12}')
    producer.flush()


if __name__ == "__main__":
    main(*sys.argv[1:])
