# SPDX-License-Identifier: GPL-2.0-or-later
"""
Runs the clients of one scenario and logs their calls.

Each log entry has the `action`, `client` and arguments of a call (see clients.py), and its `result` if there is one.
Clients do not report retries, so two more actions record the fault staged for a client's next send: "lose_response"
and "move_leader". Nothing in a log is derived from the capture.
"""

import itertools
import time
from dataclasses import dataclass
from typing import Any

from tests.analyzer.report.applications.clients import Java, Librdkafka
from tests.analyzer.report.applications.proxy import Proxy
from tests.common.broker import CLIENT, INTERNAL, Broker, Listener

PROXIED = Listener("PROXIED", 9094, advertised_port=19094)


def settle() -> None:
    """Gives the brokers time to apply metadata changes and write transaction markers."""
    time.sleep(2)


class Stage:
    """The environment of a scenario. Client properties are given with underscores instead of dots."""

    def __init__(self, name: str, library: Java | Librdkafka, java: Java, proxy: Proxy) -> None:
        self.topic = name
        self.library = library
        self.java = java
        self.proxy = proxy
        self.log: list[dict] = []
        self.clients: list[Client] = []
        self.numbers = itertools.count()

    def admin(self, action: str, **arguments: Any) -> None:
        self.java.call(action, **arguments)
        settle()

    def create_topic(self, config: dict | None = None, partitions: int = 1) -> None:
        self.admin("create_topic", topic=self.topic, partitions=partitions, config=config or {})

    def records(self, count: int, **overrides: Any) -> list[dict]:
        """Returns records for partition 0 with unique keys and unique, compressible values."""
        return [
            {"topic": self.topic, "partition": 0, "key": f"k{n}", "payload": f"v{n}".ljust(40, "."), **overrides}
            for n in itertools.islice(self.numbers, count)
        ]

    def stored_offsets(self) -> list[int]:
        """Reads the topic without appearing in the capture or the log."""
        config = {"bootstrap.servers": Broker().address(INTERNAL), "auto.offset.reset": "earliest"}
        self.java.call("consumer", "observer", config=config, topic=self.topic)
        records = self.java.call("read", "observer")
        self.java.call("close", "observer")
        return [record["offset"] for record in records]

    def producer(self, name: str, listener: Listener = CLIENT, **properties: Any) -> "Client":
        # Only flushing sends records, so each send results in one batch per partition.
        defaults = {"linger_ms": 30_000, "enable_idempotence": True}
        return self._client("producer", name, listener, defaults | properties)

    def consumer(self, name: str, **properties: Any) -> "Client":
        defaults = {"group_id": f"{self.topic}-{name}", "enable_auto_commit": False, "auto_offset_reset": "earliest"}
        defaults["isolation_level"] = "read_uncommitted"
        return self._client("consumer", name, CLIENT, defaults | properties, topic=self.topic)

    def share_consumer(self, name: str, isolation: str = "read_uncommitted", **properties: Any) -> "Client":
        group = f"{self.topic}-{name}"
        config = {"share.auto.offset.reset": "earliest", "share.isolation.level": isolation}
        self.admin("configure_group", group=group, config=config)
        defaults = {"group_id": group, "share_acknowledgement_mode": "explicit"}
        return self._client("share_consumer", name, CLIENT, defaults | properties, topic=self.topic)

    def _client(self, kind: str, name: str, listener: Listener, properties: dict, **arguments: Any) -> "Client":
        config = {"bootstrap.servers": Broker().address(listener), "client.id": name, "enable.metrics.push": False}
        config |= {key.replace("_", "."): value for key, value in properties.items()}
        client = Client(self, name)
        self.clients.append(client)
        client.call(kind, config=config, **arguments)
        return client

    def close(self) -> None:
        for client in self.clients:
            self.library.call("close", client.name)


@dataclass
class Client:
    stage: Stage
    name: str

    def _log(self, action: str, **details: Any) -> None:
        self.stage.log.append({"action": action, "client": self.name, **details})

    def call(self, action: str, **arguments: Any) -> Any:
        result = self.stage.library.call(action, self.name, **arguments)
        self._log(action, **arguments, **({} if result is None else {"result": result}))
        return result

    def send(self, records: list[dict]) -> list[int | None]:
        """Returns the offsets that the library reported."""
        return [outcome["offset"] for outcome in self.call("send", records=records)]

    def read(self, *seeks: int) -> None:
        """Reads to the end, then again from each offset. Seeking any earlier would discard prefetched records."""
        self.call("read")
        for offset in seeks:
            self.call("seek", topic=self.stage.topic, offset=offset)
            self.call("read")

    def lose_response(self) -> None:
        """Discards one more response to the next send. The client must use the PROXIED listener of broker 1."""
        self.stage.proxy.responses_to_lose += 1
        self._log("lose_response")

    def move_leader(self, broker: int) -> None:
        """Moves partition 0 without the client's knowledge, so that the old leader rejects its next send."""
        self.stage.admin("move_partition", topic=self.stage.topic, broker=broker)
        self._log("move_leader")
