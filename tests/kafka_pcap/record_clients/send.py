# SPDX-License-Identifier: GPL-2.0-or-later
"""The Python clients. The argument is "aiokafka" or "confluent-kafka". See check.py for what every client does."""

import asyncio
import os
import ssl
import sys
from urllib.request import urlopen

BROKER, CA, URL = (os.environ[name] for name in ("BROKER", "CA", "URL"))


async def send_with_aiokafka() -> None:
    from aiokafka import AIOKafkaProducer

    # Unlike create_default_context(), this ignores SSLKEYLOGFILE, so only the preload library can log the keys.
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(CA)
    async with AIOKafkaProducer(
        bootstrap_servers=BROKER,
        security_protocol="SASL_SSL",
        ssl_context=context,
        sasl_plain_username="alice",
        sasl_plain_password="example",
    ) as producer:
        while line := await asyncio.to_thread(sys.stdin.readline):
            metadata = await producer.send_and_wait("orders", line.strip().encode())
            print(f"delivered (offset {metadata.offset})", flush=True)


def send_with_confluent_kafka() -> None:
    from confluent_kafka import Producer

    def report(error, message) -> None:
        print(error or f"delivered (offset {message.offset()})", flush=True)

    producer = Producer(
        {
            "bootstrap.servers": BROKER,
            "security.protocol": "SASL_SSL",
            "ssl.ca.location": CA,
            "sasl.mechanism": "PLAIN",
            "sasl.username": "alice",
            "sasl.password": "example",
        }
    )
    for line in sys.stdin:
        producer.produce("orders", line.strip(), on_delivery=report)
        producer.flush()


if __name__ == "__main__":
    urlopen(URL, context=ssl.create_default_context(cafile=CA)).close()
    if sys.argv[1] == "aiokafka":
        asyncio.run(send_with_aiokafka())
    else:
        send_with_confluent_kafka()
