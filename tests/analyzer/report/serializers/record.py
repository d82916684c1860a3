# SPDX-License-Identifier: GPL-2.0-or-later
"""
Records Python and JavaScript serializers that use Apicurio Registry through its Confluent-compatible API.

Writes data/ (with the registry's traffic) and captures/payloads/ (without it, but with schema files).
Requires pip, npm and the tools listed in tests/common/broker.py.
"""

import json
import os
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from urllib.request import urlopen

from tests.common.broker import CLIENT, Broker, cached, capture, cluster, isolate, java, maven_jar, wait_until

HERE = Path(__file__).parent
SAMPLE = HERE.parents[3] / "captures/payloads"
PORT = 8081
URL = f"http://127.0.0.1:{PORT}/apis/ccompat/v6"
NODE_PACKAGES = ["kafkajs@2.2.4", "@kafkajs/confluent-schema-registry@3.9.0"]
SUFFIXES = {"AVRO": "avsc", "PROTOBUF": "proto", "JSON": "json"}


def is_listening() -> bool:
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", PORT)) == 0


@contextmanager
def registry(archive: Path, scratch: str) -> Iterator[None]:
    subprocess.run(["tar", "-xf", archive, "-C", scratch], check=True)
    jar = next(Path(scratch).rglob("*-runner.jar"))
    with subprocess.Popen(java(f"-Dquarkus.http.port={PORT}", "-jar", jar), cwd=scratch) as process:
        try:
            yield
        finally:
            process.kill()


def save_schemas(last_id: int) -> None:
    for schema_id in range(1, last_id + 1):
        with urlopen(f"{URL}/schemas/ids/{schema_id}") as response:
            body = json.load(response)
        (SAMPLE / f"schemas/{schema_id}.{SUFFIXES[body.get('schemaType', 'AVRO')]}").write_text(body["schema"] + "\n")


def main() -> None:
    archive = maven_jar("io.apicurio:apicurio-registry-app:2.3.1.Final:tar.gz:all")
    node = cached(
        "kafkajs", lambda target: ["npm", "install", "--ignore-scripts", f"--prefix={target}", *NODE_PACKAGES]
    )
    isolate("grpcio-tools", "confluent-kafka[avro,protobuf,json,schemaregistry]==2.16.2")
    broker = Broker(properties={"auto.create.topics.enable": "true"})
    clients = [[sys.executable, HERE / "produce.py"], ["node", HERE / "produce.js"]]
    with tempfile.TemporaryDirectory() as scratch, registry(archive, scratch), cluster(broker):
        protoc = [sys.executable, "-m", "grpc_tools.protoc", f"-I{HERE}/data", f"--python_out={scratch}"]
        subprocess.run([*protoc, "payment.proto"], check=True)
        os.environ["PYTHONPATH"] += os.pathsep + scratch
        os.environ["NODE_PATH"] = str(node / "node_modules")
        wait_until(is_listening, "the registry")
        with capture(HERE / "data/with-registry.pcap.gz", [CLIENT.port, PORT]), capture(SAMPLE / "shop.pcap.gz"):
            lines = b"".join(subprocess.check_output([*client, broker.address(), URL]) for client in clients)
        (HERE / "data/deserialized.jsonl").write_bytes(lines)
        save_schemas(max(json.loads(line)["value_schema_id"] for line in lines.splitlines()))


if __name__ == "__main__":
    main()
