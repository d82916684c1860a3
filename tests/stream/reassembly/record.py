# SPDX-License-Identifier: GPL-2.0-or-later
"""
Records an idempotent producer, a consumer and a real broker through a router that drops 2% of the packets.

Writes a capture from each end and the application's log to tests/cases/lossy/. Run it as root. It takes about a minute,
and requires pip, nft, tc, tcpdump, ethtool and the tools listed in tests/common/broker.py.
"""

import hashlib
import json
import lzma
import os
import subprocess
import time
from random import Random

from tests.common.broker import INTERNAL, Broker, cluster, isolate
from tests.common.cases import CASES
from tests.common.namespace import LIBC, Namespace
from tests.common.tshark import scratch_dir

CLONE_NEWNS = 0x20000
HOST, TOPIC, PARTITIONS, RECORDS = "broker.example", "orders", 3, 1000
BROKER = Broker(
    properties={
        "listeners": "CLIENT://:9092,INTERNAL://:9192,CONTROLLER://:9193",
        "advertised.listeners": f"CLIENT://{HOST}:9092,INTERNAL://{Broker().address(INTERNAL)}",
    }
)


def add_host_name() -> None:
    """Makes the broker's name resolve in this process and its children."""
    hosts = scratch_dir() / "hosts"
    hosts.write_text(f"127.0.0.1 localhost {os.uname().nodename}\n10.2.0.2 {HOST}\n")
    assert LIBC.unshare(CLONE_NEWNS) == 0
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    subprocess.run(["mount", "--bind", hosts, "/etc/hosts"], check=True)


def connect(client: Namespace, router: Namespace, broker: Namespace) -> None:
    """Builds the network. The rate limit keeps several segments in flight."""
    for network, end in enumerate([client, broker], 1):
        router.run(f"ip link add eth{network} type veth peer name eth0 netns {end.path}")
        for namespace, device, node in (router, f"eth{network}", 1), (end, "eth0", 2):
            namespace.run(f"""ip address add 10.{network}.0.{node}/24 dev {device}; ip link set {device} mtu 1500 up
                ethtool -K {device} tx off sg off tso off gso off gro off""")
        router.run(f"tc qdisc add dev eth{network} root tbf rate 20mbit burst 3000 limit 4m")
        end.run(f"ip route add default via 10.{network}.0.1")
    router.run("""echo 1 >/proc/sys/net/ipv4/ip_forward
        nft 'table ip loss { chain loss { type filter hook forward priority 0; numgen random mod 100 < 2 drop; }; }'""")
    time.sleep(1.5)  # links come up asynchronously


def run_application() -> list[list]:
    """Returns [API, partition, offset, key, start of the value's SHA-256] for each acknowledged or consumed record."""
    from confluent_kafka import Consumer, Producer

    log: list[list] = []

    def note(api: str, message) -> None:
        assert not message.error(), message.error()
        digest = hashlib.sha256(message.value()).hexdigest()[:12]
        log.append([api, message.partition(), message.offset(), message.key().decode(), digest])

    def poll() -> None:
        producer.poll(0)
        for message in consumer.consume(100, 0.02):
            note("Fetch", message)

    common = {"bootstrap.servers": f"{HOST}:9092", "enable.metrics.push": False, "socket.nagle.disable": True}
    producer = Producer(common | {"client.id": "writer", "enable.idempotence": True, "batch.num.messages": 2})
    consumer = Consumer(common | {"client.id": "reader", "group.id": "billing", "auto.offset.reset": "earliest"})
    consumer.subscribe([TOPIC])
    while not consumer.assignment():
        poll()
    rng = Random(0)
    for i in range(RECORDS):
        size = rng.randint(50_000, 300_000) if i % 200 == 100 else rng.randint(50, 900)
        value = (f"order {i}; " * size)[:size]  # repetitive, so that the captures compress well
        producer.produce(TOPIC, value, f"key-{i}", on_delivery=lambda _, message: note("Produce", message))
        if i % 10 == 0:
            poll()
    deadline = time.monotonic() + 120
    while len(log) < 2 * RECORDS:
        assert time.monotonic() < deadline, "timed out waiting for the records"
        poll()
    consumer.close()
    return log


def main() -> None:
    isolate("confluent-kafka==2.16.2")
    from confluent_kafka.admin import AdminClient, NewTopic

    add_host_name()
    client, router, broker, scratch = Namespace(), Namespace(), Namespace(new=False), scratch_dir()
    connect(client, router, broker)
    with cluster(BROKER):
        admin = AdminClient({"bootstrap.servers": BROKER.address(INTERNAL), "log_level": 0})
        admin.create_topics([NewTopic(TOPIC, PARTITIONS, 1)])[TOPIC].result()
        with (
            client.tcpdump("eth0", "tcp", scratch / "application-at-client.pcap"),
            broker.tcpdump("eth0", "tcp", scratch / "application-at-broker.pcap"),
            client.entered(),
        ):
            log = run_application()
            time.sleep(3)  # for the last retransmissions
    (scratch / "application.jsonl").write_text("".join(json.dumps(entry) + "\n" for entry in log))
    for path in scratch.iterdir():
        (CASES / "lossy" / f"{path.name}.xz").write_bytes(lzma.compress(path.read_bytes()))


if __name__ == "__main__":
    main()
