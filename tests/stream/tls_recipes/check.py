# SPDX-License-Identifier: GPL-2.0-or-later
"""
Runs the broker, Java, Python, ring buffer and key embedding recipes of docs/tls.md against a real broker.

Requires the built plugin, pip and the programs listed in tests/common/broker.py.
"""

import re
import shutil
import subprocess
import sys
from pathlib import Path

from tests.common.broker import Broker, Listener, capture, cluster, isolate, java, maven_jar
from tests.common.tables import table, table_with_warnings
from tests.common.tshark import REPO, scratch_dir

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


def check_embedding(recipe: str, path: Path, keys: Path) -> None:
    """Runs the documented commands. `keys` must also hold the keys of connections outside the capture."""
    folder = scratch_dir()
    (script,) = re.findall(r"```sh\n(.*?)```", (REPO / "docs" / "tls.md").read_text(encoding="utf-8"), re.S)
    shutil.copy(path, folder / "kafka.pcap")
    shutil.copy(keys, folder / "keys.log")
    subprocess.run(["sh", "-ec", script], cwd=folder, umask=0, check=True, timeout=180)
    assert 0 < len(secrets(folder / "selected.log")) < len(secrets(keys))
    assert {(folder / name).stat().st_mode & 0o777 for name in ("selected.log", "kafka.pcapng")} == {0o600}
    check_records(f"{recipe}, embedded keys", folder / "kafka.pcapng")


def secrets(keys: Path) -> set[str]:
    return {line for line in keys.read_text().splitlines() if line and not line.startswith("#")}


def main() -> None:
    agent = maven_jar("name.neykov:extract-tls-secrets:4.0.0")
    isolate("aiokafka==0.15.0")
    scratch = scratch_dir()
    broker = tls_broker(scratch / "ca.pem")
    broker_keys, python_keys = scratch / "broker.log", scratch / "python.log"
    captures = {}
    arguments = [broker.address(TLS), scratch / "ca.pem", TOPIC, *VALUES]
    with cluster(broker) as (process,):
        run("java", "-jar", agent, str(process.pid), broker_keys)
        for version in "TLSv1.2", "TLSv1.3":
            java_keys = scratch / f"{version}.log"
            client = java(f"-javaagent:{agent}={java_keys}", f"-Dtls={version}", HERE / "Send.java", *arguments)
            captures[version] = check_client(f"Java agent, {version}", client, java_keys)
        python = ["env", f"SSLKEYLOGFILE={python_keys}", sys.executable, HERE / "send.py", *arguments]
        path = check_client("Python with SSLKEYLOGFILE", python, python_keys)
    check_records("Agent attached to the broker", path, broker_keys)
    check_merging(path, broker_keys)
    check_embedding("Python", path, broker_keys)
    for version, path in captures.items():
        check_embedding(f"Broker, {version}", path, broker_keys)
        both = scratch / "both.log"
        both.write_bytes(b"".join((scratch / f"{each}.log").read_bytes() for each in captures))
        check_embedding(f"Java client, {version}", path, both)


if __name__ == "__main__":
    main()
