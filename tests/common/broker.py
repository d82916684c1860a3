# SPDX-License-Identifier: GPL-2.0-or-later
"""
Runs real Kafka brokers and captures their traffic, for recording scripts and the tests of kafka-pcap record.

    isolate()
    with cluster(Broker()), capture(Path("example.pcap.gz")):
        ...  # clients connect to Broker().address()

Requires Linux, a JDK (17 or later), Maven, dumpcap, unshare and ip.
CACHE holds the downloads, and the broker logs of failed runs.
"""

import gzip
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path

KAFKA_VERSION = "4.4.0"
CLUSTER_ID = "cmVjb3JkaW5nLWthZmthMQ"
MAVEN_PLUGIN = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1"
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache").absolute() / "kafka-wireshark-recording"


@dataclass(frozen=True)
class Listener:
    """A broker listener. Set `advertised_port` to direct clients to a proxy on the broker's address."""

    name: str
    port: int
    protocol: str = "PLAINTEXT"
    advertised_port: int | None = None


CLIENT = Listener("CLIENT", 9092)
INTERNAL = Listener("INTERNAL", 9192)  # for replication, and for setup that should stay out of the capture
CONTROLLER = Listener("CONTROLLER", 9193)


@dataclass(frozen=True)
class Broker:
    """
    The configuration of a broker at 127.0.0.<node_id>. Node 1 is also the controller.

    `listeners` are added to CLIENT and INTERNAL, `properties` override the defaults, and `format_arguments` are passed
    to "kafka-storage format" (for example --add-scram).
    """

    node_id: int = 1
    listeners: Sequence[Listener] = ()
    properties: Mapping[str, object] = field(default_factory=dict)
    format_arguments: Sequence[str] = ()

    @property
    def host(self) -> str:
        return f"127.0.0.{self.node_id}"

    def address(self, listener: Listener = CLIENT) -> str:
        """Returns the advertised "host:port", as used in bootstrap.servers."""
        return f"{self.host}:{listener.advertised_port or listener.port}"


def wait_until(condition: Callable[[], object], description: str, seconds: float = 180) -> None:
    """Polls until `condition` returns a true value. Raises TimeoutError otherwise."""
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out waiting for {description}")
        time.sleep(0.2)


def cached(name: str, download: Callable[[Path], list[str]]) -> Path:
    """Returns a directory in the cache. If it is missing, runs the command that `download` returns to fill it."""
    target = CACHE / name
    if not target.is_dir():
        CACHE.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=CACHE) as scratch:
            subprocess.run(download(Path(scratch, name)), check=True)
            Path(scratch, name).rename(target)
    return target


def _jars() -> Path:
    pom = Path(__file__).with_name("broker-pom.xml")
    goal = f"{MAVEN_PLUGIN}:copy-dependencies"
    maven = ["mvn", "-q", "-B", "-f", str(pom), f"-Dkafka.version={KAFKA_VERSION}", goal]
    return cached(f"kafka-{KAFKA_VERSION}", lambda target: [*maven, f"-DoutputDirectory={target}"])


def maven_jar(artifact: str) -> Path:
    """Returns the jar for "group:name:version". Call it before isolate(), which cuts off the network."""
    maven = ["mvn", "-q", "-B", f"{MAVEN_PLUGIN}:copy", f"-Dartifact={artifact}"]
    return next(cached(artifact.replace(":", "-"), lambda target: [*maven, f"-DoutputDirectory={target}"]).iterdir())


def _python_package(requirement: str) -> Path:
    pip = [sys.executable, "-m", "pip", "install", "--quiet", requirement]
    return cached(f"{requirement}-{sys.implementation.cache_tag}", lambda target: [*pip, f"--target={target}"])


def java(*arguments: str | Path, log_level: str = "error") -> list[str]:
    """Returns a Java command line with the broker and the client on the class path. The log goes to stderr."""
    options = ["-Xmx512m", "-XX:TieredStopAtLevel=1", f"-Dorg.slf4j.simpleLogger.defaultLogLevel={log_level}"]
    return ["java", *options, "-cp", f"{_jars()}/*", *map(str, arguments)]


def isolate(*requirements: str) -> None:
    """
    Downloads Kafka and the given pip requirements, then restarts the script in a private network namespace.

    Returns only in the restarted script, which can import the requirements and has no network except loopback.
    """
    if os.environ.get("KAFKA_RECORDING_ISOLATED"):
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        # Loopback delivers packets on the sender's CPU, so using several CPUs would reorder the capture.
        os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
        return
    _jars()
    paths = [*(str(_python_package(requirement)) for requirement in requirements), os.environ.get("PYTHONPATH")]
    os.environ.update(KAFKA_RECORDING_ISOLATED="1", PYTHONPATH=os.pathsep.join(filter(None, paths)))
    user = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
    os.execvp("unshare", ["unshare", *user, "--net", sys.executable, *sys.orig_argv[1:]])


def _properties(broker: Broker, directory: Path) -> dict[str, object]:
    advertised = [CLIENT, INTERNAL, *broker.listeners]
    known = [*advertised, CONTROLLER]
    roles, bound = ("broker,controller", known) if broker.node_id == 1 else ("broker", advertised)
    return {
        "node.id": broker.node_id,
        "process.roles": roles,
        "controller.quorum.voters": f"1@{Broker(1).address(CONTROLLER)}",
        "controller.listener.names": CONTROLLER.name,
        "inter.broker.listener.name": INTERNAL.name,
        "listeners": ",".join(f"{each.name}://{broker.host}:{each.port}" for each in bound),
        "advertised.listeners": ",".join(f"{each.name}://{broker.address(each)}" for each in advertised),
        "listener.security.protocol.map": ",".join(f"{each.name}:{each.protocol}" for each in known),
        "log.dirs": directory / "data",
        "log.cleaner.dedupe.buffer.size": 8 << 20,
        "auto.create.topics.enable": "false",
        "group.initial.rebalance.delay.ms": 0,
        "offsets.topic.num.partitions": 1,
        "offsets.topic.replication.factor": 1,
        "transaction.state.log.num.partitions": 1,
        "transaction.state.log.replication.factor": 1,
        "transaction.state.log.min.isr": 1,
        "share.coordinator.state.topic.num.partitions": 1,
        "share.coordinator.state.topic.replication.factor": 1,
        "share.coordinator.state.topic.min.isr": 1,
        **broker.properties,
    }


def _wait_for_output(process: subprocess.Popen[bytes], log: Path, text: str) -> None:
    wait_until(lambda: process.poll() is not None or text in log.read_text(), f'"{text}" in {log}')
    if process.poll() is not None:
        raise RuntimeError(f"{process.args[0]} exited with status {process.returncode}:\n{log.read_text()[-3000:]}")


@contextmanager
def running(broker: Broker, directory: Path) -> Iterator[subprocess.Popen[bytes]]:
    """Yields the broker's process once it is ready, and kills it on exit. Reuse `directory` to restart a broker."""
    directory.mkdir(exist_ok=True)
    config = directory / "broker.properties"
    config.write_text("".join(f"{name}={value}\n" for name, value in _properties(broker, directory).items()))
    storage = java("kafka.tools.StorageTool", "format", "--ignore-formatted", "-t", CLUSTER_ID, "-c", config)
    subprocess.run([*storage, *broker.format_arguments], check=True, stdout=subprocess.DEVNULL)
    log = CACHE / f"broker-{broker.node_id}-{os.getpid()}.log"
    command = java("kafka.Kafka", config, log_level="info")
    with log.open("wb") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
        try:
            _wait_for_output(process, log, "Kafka Server started")
            yield process
        finally:
            process.kill()
    log.unlink()


@contextmanager
def cluster(*brokers: Broker) -> Iterator[list[subprocess.Popen[bytes]]]:
    """Runs brokers with temporary storage and yields their processes. The first must be node 1."""
    with tempfile.TemporaryDirectory() as scratch, ExitStack() as stack:
        yield [stack.enter_context(running(broker, Path(scratch, str(broker.node_id)))) for broker in brokers]


@contextmanager
def capture(path: Path, ports: Sequence[int] = (CLIENT.port,)) -> Iterator[None]:
    """Captures TCP ports to a gzip-compressed pcap file. Raises RuntimeError if any packet was dropped."""
    # Unlike pcapng, pcap stores no description of the recording machine.
    command = ["dumpcap", "-q", "-P", "-i", "lo", "-B", "64", "-w", "-"]
    command += ["-f", " or ".join(f"tcp port {port}" for port in ports)]
    with tempfile.TemporaryFile() as packets, tempfile.NamedTemporaryFile() as output:
        log = Path(output.name)
        with subprocess.Popen(command, stdout=packets, stderr=output) as process:
            try:
                _wait_for_output(process, log, "File: ")
                yield
                time.sleep(1)  # let the kernel buffer drain
            finally:
                process.send_signal(signal.SIGINT)
        if not re.search(r"received/dropped on interface .*: \d+/0 ", log.read_text()):
            raise RuntimeError(f"the capture is incomplete:\n{log.read_text()}")
        packets.seek(0)
        path.write_bytes(gzip.compress(packets.read(), mtime=0))
