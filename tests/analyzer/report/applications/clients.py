# SPDX-License-Identifier: GPL-2.0-or-later
"""
The Java and librdkafka clients behind one interface: `library.call(action, client, **arguments)`.

    producer(config), consumer(config, topic)   creates the client; a consumer is assigned all partitions
    init_transactions, begin_transaction, commit_transaction, abort_transaction, close
    send(records)                               sends and flushes; returns {offset, error_code} for each record
    seek(topic, offset)                         seeks in partition 0
    read                                        polls to the end of all partitions; returns the records

Java only:

    share_consumer(config, topic)
    share_poll(acknowledgments)                 polls once; accepts records unless their offset maps to another type
    create_topic(topic, partitions, config)     on broker 1
    move_partition(topic, broker)               reassigns partition 0
    configure_group(group, config)
"""

import json
import subprocess
from pathlib import Path
from typing import Any

from tests.common.broker import java

TIMEOUT = 60


class Java:
    name = "java"

    def __init__(self, admin_address: str) -> None:
        command = java(Path(__file__).with_name("Clients.java"), admin_address)
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def call(self, action: str, client: str | None = None, **arguments: Any) -> Any:
        print(json.dumps({"action": action, "client": client, **arguments}), file=self.process.stdin, flush=True)
        if line := self.process.stdout.readline():
            return json.loads(line)
        raise RuntimeError(f"the Java client exited during {action}")

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


class Librdkafka:
    name = "librdkafka"
    requirement = "confluent-kafka==2.16.2"

    def __init__(self) -> None:
        import confluent_kafka  # available only after broker.isolate()

        self.kafka = confluent_kafka
        self.clients: dict[str, Any] = {}
        self.unread: dict[str, set[int]] = {}  # by consumer, the partitions whose end it has not reached

    def call(self, action: str, client: str, **arguments: Any) -> Any:
        if method := getattr(self, f"_{action}", None):
            return method(client, **arguments)
        return getattr(self.clients[client], action)()

    def _producer(self, client: str, config: dict) -> None:
        self.clients[client] = self.kafka.Producer(config)

    def _send(self, client: str, records: list[dict]) -> list[dict]:
        producer = self.clients[client]
        outcomes: list[dict] = [{} for _ in records]
        for record, outcome in zip(records, outcomes, strict=True):

            def on_delivery(error: Any, message: Any, outcome: dict = outcome) -> None:
                outcome.update(offset=None if error else message.offset(), error_code=error.code() if error else None)

            producer.produce(record["topic"], record["payload"], record["key"], record["partition"], on_delivery)
        if producer.flush(TIMEOUT):
            raise TimeoutError(f"{client} could not send its records")
        return outcomes

    def _consumer(self, client: str, config: dict, topic: str) -> None:
        consumer = self.clients[client] = self.kafka.Consumer({**config, "enable.partition.eof": True})
        self.unread[client] = set(consumer.list_topics(topic, TIMEOUT).topics[topic].partitions)
        consumer.assign([self.kafka.TopicPartition(topic, partition, 0) for partition in self.unread[client]])

    def _seek(self, client: str, topic: str, offset: int) -> None:
        self.clients[client].seek(self.kafka.TopicPartition(topic, 0, offset))
        self.unread[client].add(0)

    def _read(self, client: str) -> list[dict]:
        records = []
        while self.unread[client]:
            message = self.clients[client].poll(TIMEOUT)
            if message is None:
                raise TimeoutError(f"{client} did not reach the end of the topic")
            if not message.error():
                key, payload = (None if data is None else data.decode() for data in (message.key(), message.value()))
                position = {"topic": message.topic(), "partition": message.partition(), "offset": message.offset()}
                records.append({**position, "key": key, "payload": payload, "delivery_count": None})
            elif message.error().code() == self.kafka.KafkaError._PARTITION_EOF:
                self.unread[client].discard(message.partition())
            else:
                raise self.kafka.KafkaException(message.error())
        return records

    def _close(self, client: str) -> None:
        self.clients.pop(client).close()
