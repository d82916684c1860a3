# SPDX-License-Identifier: GPL-2.0-or-later
"""
Runs the broker, Java, Python, ring buffer and key embedding recipes of docs/tls.md against a real broker.

Requires the built plugin, pip and the programs listed in tests/common/broker.py.
"""

import subprocess
import sys
from pathlib import Path

from tests.common.broker import Broker, Listener, capture, cluster, isolate, java, maven_jar
from tests.common.tables import table, table_with_warnings
from tests.common.tshark import Tshark, scratch_dir

HERE = Path(__file__).parent
TLS = Listener("TLS", 9093, "SSL")
TOPIC = "orders"
VALUES = [f"order-{number}" for number in range(20)]
PASSWORD = "example"


def run(*command: str | Path) -> None:
    subprocess.run(command, check=True, timeout=180)


def tls_broker(ca: Path) -> Broker:
    """Returns a broker with a new self-signed certificate, which is written to `ca`."""
    store = ca.with_suffix(".p12")
    options = ["-keystore", store, "-storepass", PASSWORD]
    run("keytool", "-genkeypair", *options, "-keyalg", "EC", "-dname", "CN=kafka", "-ext", f"SAN=ip:{Broker().host}")
    run("keytool", "-exportcert", *options, "-rfc", "-file", ca)
    keystore = {"ssl.keystore.type": "PKCS12", "ssl.keystore.location": store, "ssl.keystore.password": PASSWORD}
    return Broker(listeners=[TLS], properties={**keystore, "auto.create.topics.enable": "true"})


def check_records(recipe: str, path: Path, keys: Path | None = None) -> None:
    rows = table(path, "records", ["-2", "-o", f"tls.keylog_file:{keys or ''}"])
    # The first attempt can be rejected while the topic is being created.
    found = [(row["topic"], row["payload"]) for row in rows if row["offset"] is not None]
    assert found == [(TOPIC, value) for value in VALUES], (recipe, found)
    print(f"{recipe}: {len(found)} records decrypted")


def check_client(recipe: str, command: list[str | Path], keys: Path) -> Path:
    """Captures a client, checks that its records are readable only with `keys`, and returns the capture."""
    path = keys.with_suffix(".pcap.gz")
    with capture(path, [TLS.port]):
        run(*command)
    rows, warnings = table_with_warnings(path, "records")
    assert not rows and "not decrypted" in " ".join(warnings), (recipe, rows, warnings)
    check_records(recipe, path, keys)
    return path


def check_merging(path: Path, keys: Path) -> None:
    ring = scratch_dir()
    run("editcap", "-c", "20", path, ring / "part")
    run("mergecap", "-w", ring / "merged", *sorted(ring.iterdir(), reverse=True))
    check_records("Merged ring files", ring / "merged", keys)


def check_embedding(path: Path, keys: Path) -> None:
    """`keys` must also hold the keys of connections outside the capture."""
    hellos = Tshark().read(path, ["-Y", "tls.handshake.type==1", "-T", "fields", "-e", "tls.handshake.random"])
    selected, embedded = keys.with_name("selected.log"), keys.with_name("embedded.pcapng")
    selected.write_bytes(subprocess.check_output(["grep", "-iFf", "-", keys], input=hellos.stdout))
    assert len(selected.read_text().splitlines()) < keys.read_text().count("_SECRET")
    run("editcap", "--inject-secrets", f"tls,{selected}", path, embedded)
    check_records("Embedded keys", embedded)


def main() -> None:
    agent = maven_jar("name.neykov:extract-tls-secrets:4.0.0")
    isolate("aiokafka==0.15.0")
    scratch = scratch_dir()
    broker = tls_broker(scratch / "ca.pem")
    broker_keys, java_keys, python_keys = (scratch / f"{name}.log" for name in ("broker", "java", "python"))
    arguments = [broker.address(TLS), scratch / "ca.pem", TOPIC, *VALUES]
    with cluster(broker) as (process,):
        run("java", "-jar", agent, str(process.pid), broker_keys)
        check_client("Java agent", java(f"-javaagent:{agent}={java_keys}", HERE / "Send.java", *arguments), java_keys)
        python = ["env", f"SSLKEYLOGFILE={python_keys}", sys.executable, HERE / "send.py", *arguments]
        path = check_client("Python with SSLKEYLOGFILE", python, python_keys)
    check_records("Agent attached to the broker", path, broker_keys)
    check_merging(path, broker_keys)
    check_embedding(path, broker_keys)


if __name__ == "__main__":
    main()
