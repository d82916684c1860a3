# SPDX-License-Identifier: GPL-2.0-or-later
"""
Tests `kafka-pcap record` and the recipes of docs/tls.md with real clients and a real broker.

Run it as root with `scripts/extended-tests.sh record`, which installs what it needs, and then starts this module with
the arguments "download" and "run". "quick" runs a single case.

Every client but kcat first requests $URL over HTTPS. It then produces each line of its standard input to the topic
"orders" at $BROKER, trusting the certificate in $CA, and prints "delivered (offset N)" for each, as kcat does.
"""

import functools
import http.server
import json
import os
import re
import shlex
import shutil
import ssl
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from tests.common.broker import CACHE, Broker, Listener, capture, isolate, java, maven_jar, running, wait_until
from tests.common.tables import table, z_option
from tests.common.tshark import REPO, Tshark, scratch_dir
from tests.kafka_pcap.conftest import WRAPPER

HERE = Path(__file__).parent
WORK = CACHE / "record-clients"  # emptied at the start, and left for inspection at the end
CA, KEYSTORE, PRIVATE_KEY = WORK / "ca.pem", WORK / "keystore.p12", WORK / "private.pem"
PASSWORD = "example"
CONFLUENT_KAFKA = "confluent-kafka==2.16.2"
FRANZ_GO = "github.com/twmb/franz-go/pkg/kgo@v1.16.1"  # the last release for Debian 12's Go 1.19
RECORD = [sys.executable, "-m", "kafka_pcap", "record"]

# The broker selects the TLS version, because librdkafka cannot.
TLS12 = Listener("TLS12", 9093, "SASL_SSL")
TLS13 = Listener("TLS13", 9094, "SASL_SSL")
TLS13_ON_9092 = Listener("CLIENT", 9092, "SASL_SSL")
PLAINTEXT = Listener("PLAIN", 12345)
VERSIONS = {TLS12: "TLSv1.2", TLS13: "TLSv1.3", TLS13_ON_9092: "TLSv1.3"}
HTTPS_PORT = 9099  # captured by default
HTTPS_PATH = "/private-page"
NO_KEYS = "not decrypted (no keys)"

Command = Sequence[str | Path]


def run(*command: str | Path, **options) -> None:
    subprocess.run(command, check=True, timeout=600, **options)


@functools.cache
def record_environment() -> dict[str, str]:
    """Returns an environment for RECORD, with a cache of its own and a `tshark` that has the plugin."""
    wrapper = scratch_dir() / "tshark"
    wrapper.write_text(WRAPPER.format(tshark=shlex.join(Tshark().command([]))))
    wrapper.chmod(0o755)
    return os.environ | {
        "PATH": f"{wrapper.parent}:{os.environ['PATH']}",
        "PYTHONPATH": f"{REPO}/tools/kafka-pcap:{os.environ.get('PYTHONPATH', '')}",
        "XDG_CACHE_HOME": str(WORK / "cache"),
    }


def clear_work() -> None:
    shutil.rmtree(WORK, ignore_errors=True)
    WORK.mkdir(parents=True)


def download() -> None:
    """Does everything that needs the network. That includes the first use of `record`, which gets the Java agent."""
    clear_work()
    run("npm", "install", "--silent", "--prefix", WORK, "kafkajs@2.2.4")
    shutil.copy(HERE / "send.go", WORK)
    for arguments in ["mod", "init", "franz-go"], ["get", FRANZ_GO], ["build", "-o", "franz-go", "send.go"]:
        run("go", *arguments, cwd=WORK)
    options = ["-o", WORK / "first-use.pcapng", "--interface", "lo", "--ports", str(PLAINTEXT.port)]
    run(*RECORD, *options, "--", "java", "-version", env=record_environment())
    assert list((WORK / "cache").rglob("*.jar")), "record did not download the Java agent"


def tls_broker() -> Broker:
    """Returns a broker with all listeners and a new self-signed certificate."""
    store = ["-keystore", KEYSTORE, "-storepass", PASSWORD]
    run("keytool", "-genkeypair", *store, "-keyalg", "EC", "-dname", "CN=kafka", "-ext", f"SAN=ip:{Broker().host}")
    run("keytool", "-exportcert", *store, "-rfc", "-file", CA)
    run("openssl", "pkcs12", "-in", KEYSTORE, "-passin", f"pass:{PASSWORD}", "-nodes", "-nocerts", "-out", PRIVATE_KEY)
    protocols = [f"{listener.name}:{listener.protocol}" for listener in (*VERSIONS, PLAINTEXT)]
    properties = {
        "listener.security.protocol.map": ",".join(["INTERNAL:PLAINTEXT", "CONTROLLER:PLAINTEXT", *protocols]),
        "ssl.keystore.type": "PKCS12",
        "ssl.keystore.location": KEYSTORE,
        "ssl.keystore.password": PASSWORD,
        "sasl.enabled.mechanisms": "PLAIN",
        "auto.create.topics.enable": "true",
        "num.network.threads": 1,  # a TLS session can be resumed only by the thread that created it
    }
    login = f'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="{PASSWORD}";'
    for listener, version in VERSIONS.items():
        prefix = f"listener.name.{listener.name.lower()}"
        properties |= {f"{prefix}.ssl.enabled.protocols": version, f"{prefix}.plain.sasl.jaas.config": login}
    return Broker(listeners=[TLS12, TLS13, PLAINTEXT], properties=properties)


def kcat(listener: Listener) -> Command:
    settings = [f"security.protocol={listener.protocol}"]
    if listener in VERSIONS:
        settings += [
            f"ssl.ca.location={CA}",
            "sasl.mechanism=PLAIN",
            "sasl.username=alice",
            f"sasl.password={PASSWORD}",
        ]
    return ["kcat", "-P", "-E", "-vv", "-b", Broker().address(listener), "-t", "orders", *(f"-X{s}" for s in settings)]


class WebPage(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response_only(204)
        self.end_headers()


@contextmanager
def https_server(version: str, keys: Path) -> Iterator[None]:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(CA, PRIVATE_KEY)
    context.maximum_version = ssl.TLSVersion[version.replace(".", "_")]
    context.keylog_filename = keys
    with http.server.HTTPServer((Broker().host, HTTPS_PORT), WebPage) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


def secrets(keys: Path) -> set[str]:
    return {line.split()[-1].lower() for line in keys.read_text().splitlines() if line and not line.startswith("#")}


@dataclass
class Recording:
    """One run of a client under `record`. Its files are in WORK, and start with `name`."""

    name: str
    listener: Listener

    def __post_init__(self) -> None:
        self.path, self.log, self.https_keys = (WORK / f"{self.name}.{end}" for end in ("pcapng", "log", "https-keys"))
        # Long values, because kcat reads its input in blocks of 1 KiB.
        self.values = [f"{self.name}-{number}".ljust(200, ".") for number in range(40)]

    def run(self, client: Command, *options: str | Path, stdout=None, halfway: Callable[[], object] = lambda: True):
        """Sends half of the values, waits for `halfway` to be true, resets the connections, and sends the rest."""
        command = [*RECORD, "-o", "-" if stdout else self.path, *options, "--", *client]
        environment = record_environment() | {
            "BROKER": Broker().address(self.listener),
            "CA": str(CA),
            "URL": f"https://{Broker().host}:{HTTPS_PORT}{HTTPS_PATH}",
            "NODE_PATH": str(WORK / "node_modules"),
        }
        segment = WORK / "broker" / "data" / "orders-0" / f"{0:020}.log"
        print(f"{self.name}: ", end="", flush=True)
        with https_server(VERSIONS.get(self.listener, "TLSv1.3"), self.https_keys), self.log.open("w") as log:
            process = subprocess.Popen(
                command, env=environment, stdin=subprocess.PIPE, stdout=stdout or log, stderr=log, text=True
            )
            try:
                print(*self.values[:20], sep="\n", file=process.stdin, flush=True)
                for condition in lambda: self.values[10].encode() in segment.read_bytes(), halfway:
                    wait_until(condition, f"the first half; see {self.log}", seconds=60)
                run("ss", "-K", "-t", f"sport = :{self.listener.port}", stdout=subprocess.DEVNULL)
                process.communicate("\n".join(self.values[20:]) + "\n", timeout=180)
            finally:
                process.terminate()
        assert process.returncode == 0, self.log.read_text()

    def summary(self) -> dict[str, int]:
        """Returns the number of connections that `record` reported for each outcome, such as "decrypted"."""
        (line,) = re.findall(r"^kafka-pcap: \d+ connections?: (.*)", self.log.read_text(), re.M)
        print(line)
        return {outcome: int(count) for count, outcome in re.findall(r"(\d+) ([^,]+)", line)}

    def check_summary(self, outcome: str) -> None:
        """Checks that `record` reported `outcome` for as many connections as have readable Kafka requests."""
        requests = ["-Y", f"kafka && tcp.dstport == {self.listener.port}"]
        streams = {packet["tcp.stream"][0] for packet in Tshark().fields(self.path, ["tcp.stream"], requests)}
        assert self.summary().get(outcome) == len(streams), self.log.read_text()

    def delivered(self) -> set[tuple[int, str]]:
        """Returns the (offset, value) pairs that the client reported, which must be all."""
        offsets = re.findall(r"delivered .*?\(offset (\d+)\)", self.log.read_text())
        return set(zip(map(int, offsets), self.values, strict=True))

    def check_records(self, path: Path, *options: str) -> None:
        """Checks that all delivered records are in `path`, and that they took more than one connection."""
        rows = table(path, "records", ["-2", *options], check_stderr=False)
        missing = self.delivered() - {(row["offset"], row["payload"]) for row in rows}
        assert not missing, f"{path} lacks the offsets {sorted(offset for offset, _ in missing)}"
        streams = Tshark().fields(path, ["tcp.stream"])
        assert len({streams[row["frame"] - 1]["tcp.stream"][0] for row in rows}) > 1, "the client did not reconnect"

    def check_version(self) -> None:
        names = ["tls.handshake.version", "tls.handshake.extensions.supported_version"]
        port = self.listener.port
        options = ["-d", f"tcp.port=={port},tls", "-Y", f"tls.handshake.type == 2 && tcp.srcport == {port}"]
        found = {(hello[names[1]] or hello[names[0]])[0] for hello in Tshark().fields(self.path, names, options)}
        assert found == {{"TLSv1.2": "0x0303", "TLSv1.3": "0x0304"}[VERSIONS[self.listener]]}, found

    def check_resumed(self) -> None:
        """Checks that a ServerHello accepted a pre-shared key (TLS 1.3), or had no certificate after it (TLS 1.2)."""
        sign = "tls.handshake.extension.type == 41" if self.listener == TLS13 else "!(tls.handshake.type == 11)"
        hellos = f"tcp.srcport == {self.listener.port} && tls.handshake.type == 2 && {sign}"
        assert Tshark().fields(self.path, ["frame.number"], ["-Y", hellos]), "no session was resumed"

    def check_https_is_secret(self) -> None:
        """Checks that the HTTPS request is in the file, but readable only with the web server's own key log."""
        for keys, expected in ("", []), (self.https_keys, [[HTTPS_PATH]]):
            options = ["-d", f"tcp.port=={HTTPS_PORT},tls", "-d", f"tls.port=={HTTPS_PORT},http", "-Y", "http.request"]
            requests = Tshark().fields(self.path, ["http.request.uri"], [*options, "-o", f"tls.keylog_file:{keys}"])
            assert [request["http.request.uri"] for request in requests] == expected, (keys, requests)
        content = self.path.read_bytes().lower()
        assert not any(secret.encode() in content for secret in secrets(self.https_keys))


def check_decrypted(name: str, listener: Listener, client: Command, *options: str | Path) -> Recording:
    recording = Recording(f"{name}-{listener.name}", listener)
    recording.run(client, *options)
    recording.check_summary("decrypted")
    recording.check_records(recording.path)
    recording.check_version()
    if client[0] != "kcat":
        recording.check_https_is_secret()
    return recording


def check_explanation(listener: Listener) -> None:
    recording = Recording(f"franz-go-without-keys-{listener.name}", listener)
    expected = "KeyLogWriter", f"{Broker().address(listener)}: {NO_KEYS}"
    recording.run([WORK / "franz-go"], halfway=lambda: all(text in recording.log.read_text() for text in expected))
    summary = recording.summary()
    assert summary[NO_KEYS] >= 3 and "decrypted" not in summary  # HTTPS, and Kafka before and after the reset
    assert recording.delivered() and not table(recording.path, "records", check_stderr=False)


def check_plaintext() -> None:
    recording = Recording("kcat-plaintext", PLAINTEXT)
    recording.run(kcat(PLAINTEXT), "--ports", str(PLAINTEXT.port))
    recording.check_summary("plaintext")
    recording.check_records(recording.path)


def check_live(client: Command) -> None:
    """Checks that tshark shows records from `record -o -` while the client is running, and all of them in the end."""
    recording = Recording("live", TLS13)
    rows = WORK / "live.json"
    tshark = Tshark().command(["-l", "-q", "-r", "-", *z_option("records")])
    with rows.open("w") as output, subprocess.Popen(tshark, stdin=subprocess.PIPE, stdout=output) as reader:
        recording.run(client, stdout=reader.stdin, halfway=lambda: recording.values[0] in rows.read_text())
    assert reader.returncode == 0
    found = {json.loads(line)["payload"] for line in rows.read_text().splitlines()}
    assert found == {value for _, value in recording.delivered()}
    print(f"{len(found)} records")


def check_recipes(recording: Recording, raw: Path, keys: Path) -> None:
    """Runs the recipes for merging and embedding. `keys` must also hold the keys of connections outside `raw`."""
    folder = scratch_dir()
    run("editcap", "-c", "20", raw, folder / "part")
    run("mergecap", "-w", folder / "kafka.pcap", *sorted(folder.iterdir(), reverse=True))
    shutil.copy(keys, folder / "keys.log")
    (script,) = re.findall(r"```sh\n(.*?)```", (REPO / "docs" / "tls.md").read_text(encoding="utf-8"), re.S)
    run("sh", "-ec", script, cwd=folder, env=record_environment(), umask=0)
    assert secrets(folder / "selected.log") < secrets(keys)
    assert {(folder / name).stat().st_mode & 0o777 for name in ("selected.log", "kafka.pcapng")} == {0o600}
    recording.check_records(folder / "kafka.pcapng")


def check_broker_keys(agent: Path, pid: int) -> None:
    keys = WORK / "broker-keys"
    run("java", "-jar", agent, str(pid), keys)
    recordings = {}
    for listener in TLS12, TLS13:
        raw = WORK / f"{listener.name}.pcap.gz"
        with capture(raw, [listener.port]):
            recordings[raw] = check_decrypted("franz-go-broker-keys", listener, [WORK / "franz-go"], "--keylog", keys)
    for raw, recording in recordings.items():
        check_recipes(recording, raw, keys)


def main() -> None:
    agent = maven_jar("name.neykov:extract-tls-secrets:4.0.0")
    isolate("aiokafka==0.15.0", CONFLUENT_KAFKA)
    trust = [f"-Djavax.net.ssl.trustStore={KEYSTORE}", f"-Djavax.net.ssl.trustStorePassword={PASSWORD}"]
    java_client = java(*trust, HERE / "Send.java")
    clients = {
        "confluent-kafka": [sys.executable, HERE / "send.py", "confluent-kafka"],
        "aiokafka": [sys.executable, HERE / "send.py", "aiokafka"],
        "kafkajs": ["node", HERE / "send.js"],
        "franz-go": [WORK / "franz-go", "-keylog"],
    }
    with running(tls_broker(), WORK / "broker") as broker:
        run(*kcat(PLAINTEXT), input=b"creates the topic\n")
        for listener in TLS12, TLS13:
            check_decrypted("java", listener, java_client).check_resumed()
            for name, client in (clients | {"kcat": kcat(listener)}).items():
                check_decrypted(name, listener, client)
            check_explanation(listener)
        check_decrypted("java-given-agent", TLS13_ON_9092, java_client, "--java-agent", agent)
        check_decrypted("kafkajs-no-preload", TLS13, clients["kafkajs"], "--no-preload")
        check_plaintext()
        check_live(clients["confluent-kafka"])
        check_broker_keys(agent, broker.pid)


def quick() -> None:
    isolate(CONFLUENT_KAFKA)
    clear_work()
    with running(tls_broker(), WORK / "broker"):
        run(*kcat(PLAINTEXT), input=b"creates the topic\n")
        client = [sys.executable, HERE / "send.py", "confluent-kafka"]
        check_decrypted("confluent-kafka", TLS13, client, "--no-java-agent")


if __name__ == "__main__":
    {"download": download, "run": main, "quick": quick}[sys.argv[1]]()
