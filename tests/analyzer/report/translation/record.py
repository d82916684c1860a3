# SPDX-License-Identifier: GPL-2.0-or-later
"""
Records real clients and a real broker behind address translation, relays and routers that send ICMP errors.

captures/README.md describes the network and the files. Run it as root. It takes about three minutes, and requires pip,
cc, nft, tcpdump, editcap, socat, ethtool and the tools listed in tests/common/broker.py.
"""

import argparse
import json
import logging
import logging.handlers
import os
import subprocess
import time
from collections import Counter
from contextlib import ExitStack, closing
from dataclasses import dataclass
from pathlib import Path

from tests.analyzer.report.applications.clients import Librdkafka
from tests.common.broker import CACHE, INTERNAL, Broker, cluster, isolate
from tests.common.namespace import Namespace
from tests.common.tshark import REPO

PRELOAD, KEYS = CACHE / "translation-preload.so", CACHE / "translation.keys"
BATCH_SIZE = 3

DIRECT, DIRECT6, SERVICE, SERVICE_TLS = "10.2.0.2:9092", "[fd02::2]:9096", "10.96.0.10:9092", "10.96.0.10:19093"
BROKER = Broker(
    properties={
        "listeners": "DIRECT://:9092,TLS://:9093,SERVICE://:9094,DIRECT6://:9096,INTERNAL://:9192,CONTROLLER://:9193",
        "advertised.listeners": f"DIRECT://{DIRECT},TLS://{SERVICE_TLS},SERVICE://{SERVICE},DIRECT6://{DIRECT6},"
        f"INTERNAL://{Broker().address(INTERNAL)}",
        "listener.security.protocol.map": "TLS:SSL,"
        + ",".join(f"{name}:PLAINTEXT" for name in ("DIRECT", "SERVICE", "DIRECT6", "INTERNAL", "CONTROLLER")),
        "ssl.keystore.type": "PEM",
        "ssl.keystore.location": REPO / "tests" / "common" / "tls.pem",
    }
)


def nft(hook: str, rule: str, kind: str = "nat", priority: int = -100, table: str = "ip setup") -> str:
    """Returns a command that adds a chain with the given rules."""
    return f"nft 'table {table} {{ chain {kind}_{hook} {{ type {kind} hook {hook} priority {priority}; {rule}; }}; }}';"


DNAT = nft("prerouting", "tcp dport 9092 dnat to 10.2.0.2:9094; tcp dport 19093 dnat to 10.2.0.2:9093")
MASQUERADE = nft("postrouting", "oifname eth1 masquerade")
DNAT_MASQUERADE = DNAT + nft("postrouting", "oifname eth1 masquerade random")
SMALL_MTU = "ip route add 10.2.0.2 dev eth1 mtu lock 1280; ip route add fd02::2 dev eth1 mtu lock 1280"
REJECT = nft("forward", "ct state new reject with icmpx admin-prohibited", "filter", 0, "inet fault")
DROP_RESPONSES = nft("forward", "iifname eth1 drop", "filter", 0, "inet fault")
NOT_RELAY = "meta priority != 0:1"  # the sidecar sets this priority on its own connections
REPAIR = "nft delete table inet fault"


@dataclass(frozen=True)
class Setup:
    """The strings after `address` are shell commands. Unless noted, they run on the host."""

    address: str  # that the clients dial
    host: str = ""
    client: str = ""  # runs in the clients' namespace
    relay: str = ""  # runs in the namespace that translates
    fault: tuple[str, str] | None = None  # start and end; $BROKER is the broker's process ID
    rounds: int = 15
    faulty_round: int = 7  # 0 means before the first connection
    first_captured_round: int = 0
    large: bool = False  # the batches of the faulty round need several segments
    bridge: bool = False
    local_broker: bool = False  # the clients run in the broker's namespace

    @property
    def redirects(self) -> bool:
        return "redirect" in self.client


SETUPS = {
    "masquerade": Setup(DIRECT, MASQUERADE, bridge=True),
    "dnat": Setup(SERVICE, DNAT),
    "dnat-masquerade": Setup(SERVICE, DNAT_MASQUERADE),
    "redirect": Setup(SERVICE, client=nft("output", "tcp dport 9092 redirect to 9094"), local_broker=True),
    "sidecar": Setup(
        DIRECT,
        client=nft("output", f"tcp dport 9092 {NOT_RELAY} redirect to 15001"),
        relay=f"socat TCP-LISTEN:15001,fork,nodelay TCP:{DIRECT},nodelay,priority=1",
    ),
    "relay": Setup(
        SERVICE,
        "ip address add 10.96.0.10 dev lo",
        relay="socat TCP-LISTEN:9092,fork,nodelay TCP:10.2.0.2:9094,nodelay",
    ),
    "dnat-tls": Setup(SERVICE_TLS, DNAT, rounds=4),  # TLS does not compress
    "dnat-masquerade-mid-stream": Setup(SERVICE, DNAT_MASQUERADE, first_captured_round=3),
    "dnat-masquerade-frozen": Setup(SERVICE, DNAT_MASQUERADE, fault=("kill -STOP $BROKER", "kill -CONT $BROKER")),
    "dnat-masquerade-dropped": Setup(SERVICE, DNAT_MASQUERADE, fault=(DROP_RESPONSES, REPAIR)),
    "icmp-prohibited": Setup(DIRECT, fault=(REJECT, REPAIR), faulty_round=0),
    "icmp-unreachable": Setup(
        DIRECT,
        "echo 0 >/proc/sys/net/ipv4/icmp_ratelimit",
        fault=("ip route add unreachable 10.2.0.2", "ip route delete unreachable 10.2.0.2"),
    ),
    "icmp-fragmentation": Setup(DIRECT, SMALL_MTU, large=True),
    "icmp-fragmentation-ignored": Setup(DIRECT, SMALL_MTU, nft("input", "ip protocol icmp drop", "filter"), large=True),
    "icmp6-prohibited": Setup(DIRECT6, fault=(REJECT, REPAIR), faulty_round=0),
    "icmp6-fragmentation": Setup(DIRECT6, SMALL_MTU, large=True),
}


def connect(setup: Setup, client: Namespace, host: Namespace, broker: Namespace) -> None:
    """Builds the network. A redirected connection has no leg of its own, so the clients' view of it is mirrored."""

    def configure(device: str, network: int, node: int) -> str:
        return f"""ip address add 10.{network}.0.{node}/24 dev {device}; ip link set lo up; ip link set {device} up
            ip address add fd0{network}::{node}/64 dev {device}; ethtool -K {device} tso off gso off\n"""

    for namespace in client, host, broker:
        namespace.run("echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad")
    host.run("echo 1 | tee /proc/sys/net/ipv4/ip_forward /proc/sys/net/ipv6/conf/all/forwarding")
    for device, network, peer in ("veth0", 1, client), ("eth1", 2, broker):
        host.run(f"ip link add {device} type veth peer name eth0 netns {peer.path}")
        if setup.bridge and peer is client:
            host.run("ip link add docker0 type bridge; ip link set veth0 master docker0 up")
            device = "docker0"
        host.run(configure(device, network, 1))
        peer.run(configure("eth0", network, 2))
        peer.run(f"ip route add default via 10.{network}.0.1; ip route add default via fd0{network}::1")
    host.run(setup.host)
    local = broker if setup.local_broker else client
    local.run(setup.client)
    if setup.redirects:
        mirror = "dup to 10.9.0.1 device mirror"
        local.run(f"""ip link add mirror index 99 arp off up type veth peer name mirror netns {host.path}
            {nft("output", f"tcp dport 9092 {NOT_RELAY} {mirror}", "filter", -150)}
            {nft("input", f"tcp sport 9092 ct status dnat {mirror}", "filter", 150)}""")
        host.run("ip link set mirror up")
    time.sleep(1.5)  # links come up asynchronously


class Clients:
    """Two producers, each with a partition of its own, and a group consumer. `counts` has what they report."""

    def __init__(self, topic: str, setup: Setup) -> None:
        from confluent_kafka import Consumer, Producer

        self.topic, self.counts, self.pending = topic, Counter(), set()
        self.log = logging.handlers.BufferingHandler(10**6)
        logger = logging.Logger(topic, logging.INFO)
        logger.addHandler(self.log)
        common = {"bootstrap.servers": setup.address, "logger": logger, "enable.metrics.push": False}
        if setup.address == SERVICE_TLS:
            common |= {"security.protocol": "SSL", "enable.ssl.certificate.verification": False}
        producer = common | {"socket.timeout.ms": 2000, "message.timeout.ms": 12000, "linger.ms": 20}
        self.producers = {
            name: Producer(producer | {"client.id": name, "enable.idempotence": name == "idempotent"})
            for name in ("idempotent", "plain")
        }
        group = {"group.id": topic, "auto.offset.reset": "earliest", "enable.auto.commit": False}
        self.consumer = Consumer(common | group | {"client.id": "consumer"})
        self.consumer.subscribe([topic])

    def send(self, number: int, length: int = 0) -> None:
        for partition, (name, producer) in enumerate(self.producers.items()):

            def report(error, message, name=name) -> None:
                self.counts[f"{name} {'failed' if error else 'delivered'}"] += 1
                if not error:
                    self.pending.add(message.value())

            for index in range(BATCH_SIZE):
                value = f"{name}-{number}-{index}".ljust(length, ".")
                producer.produce(self.topic, value, partition=partition, on_delivery=report)

    def settle(self) -> None:
        """Waits for the delivery reports, then consumes and commits all that was delivered."""
        for producer in self.producers.values():
            assert producer.flush(30) == 0
        deadline, commit = time.monotonic() + 60, bool(self.pending)
        while (message := self.consumer.poll(0.1)) is not None or self.pending:
            assert time.monotonic() < deadline, f"not consumed: {self.pending}"
            if message is not None and not message.error():
                self.counts[f"consumed from partition {message.partition()}"] += 1
                self.pending.discard(message.value())
        if commit:
            self.consumer.commit(asynchronous=False)
            self.counts["commits"] += 1

    def close(self) -> None:
        self.consumer.close()
        self.producers.clear()


def record(name: str, setup: Setup, folder: Path) -> None:
    result: dict[str, object] = {}
    with ExitStack() as stack:
        client, host, broker = (stack.enter_context(closing(Namespace(new))) for new in (True, True, False))
        stack.callback(broker.run, "ss -Kt '( not dst 127.0.0.1 )'; nft flush ruleset; ip link delete eth0")
        connect(setup, client, host, broker)
        client = broker if setup.local_broker else client
        translator = client if setup.redirects else host
        if setup.redirects:
            stack.callback(client.run, "ip link delete mirror")
        if setup.relay:
            stack.enter_context(translator.background(setup.relay))
        if name.startswith("icmp"):
            dumps = [(client, "eth0", f"tcp port {setup.address.split(':')[-1]} or icmp or icmp6", f"{name}.pcap")]
        else:
            dumps = [
                (translator, "any", "tcp and not portrange 9192-9193 and not ifindex 99", f"{name}.any.pcap"),
                (host, "mirror" if setup.redirects else "veth0", "tcp", f"{name}.client.pcap"),
            ]
        KEYS.write_text("")
        clients = None
        for number in range(setup.rounds):
            if number == setup.first_captured_round:
                for namespace, interface, expression, file in dumps:
                    stack.enter_context(namespace.tcpdump(interface, expression, folder / f"{file}.part"))
                start = time.time()
                if clients:
                    clients.counts.clear()
                    time.sleep(0.6)  # the response to a Fetch from before the start comes first
            faulty = number == setup.faulty_round
            if faulty and setup.fault:
                host.run(setup.fault[0])
                result["fault start"] = time.time()
            with client.entered():
                clients = clients or Clients(name, setup)
            clients.send(number, 2000 if faulty and setup.large else 0)
            if faulty and setup.fault:
                time.sleep(5)
                result["fault end"] = time.time()
                host.run(setup.fault[1])
            clients.settle()
        clients.close()
        time.sleep(1.5)  # the connections close
    for *_, file in dumps:
        part = folder / f"{file}.part"
        subprocess.run(["editcap", "-F", "pcap", "-A", f"{start:.6f}", part, folder / file], check=True)
        part.unlink()
    if setup.address == SERVICE_TLS:
        (folder / f"{name}.keys").write_text(KEYS.read_text())
    result |= {"counts": dict(sorted(clients.counts.items())), "log": [r.getMessage() for r in clients.log.buffer]}
    (folder / f"{name}.json").write_text(json.dumps(result, indent=1) + "\n")
    print(name, result["counts"], flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("names", nargs="*", help=f"{', '.join(SETUPS)} (default: all)")
    arguments = parser.parse_args()
    setups = {name: SETUPS[name] for name in arguments.names or SETUPS}
    arguments.folder.mkdir(parents=True, exist_ok=True)
    if "KAFKA_PCAP_KEY_LOG" not in os.environ:  # takes effect when isolate() restarts the script
        CACHE.mkdir(parents=True, exist_ok=True)
        source = REPO / "tools" / "kafka-pcap" / "kafka_pcap" / "record" / "preload.c"
        subprocess.run(["cc", "-shared", "-fPIC", "-O2", "-o", PRELOAD, source], check=True)
        os.environ.update(LD_PRELOAD=str(PRELOAD), KAFKA_PCAP_KEY_LOG=str(KEYS))
    isolate(Librdkafka.requirement)
    del os.environ["LD_PRELOAD"]
    from confluent_kafka.admin import AdminClient, NewTopic

    with cluster(BROKER) as (process,):
        os.environ["BROKER"] = str(process.pid)
        admin = AdminClient({"bootstrap.servers": BROKER.address(INTERNAL)})
        for future in admin.create_topics([NewTopic(name, 2) for name in ("warm-up", *setups)]).values():
            future.result()
        with closing(Clients("warm-up", Setup(BROKER.address(INTERNAL)))) as clients:
            clients.send(0)
            clients.settle()
        for name, setup in setups.items():
            record(name, setup, arguments.folder)


if __name__ == "__main__":
    main()
