# SPDX-License-Identifier: GPL-2.0-or-later
"""Produces records over TLS with aiokafka. Arguments: address, CA file, topic, values."""

import asyncio
import sys

from aiokafka import AIOKafkaProducer
from aiokafka.helpers import create_ssl_context


async def send(address: str, ca: str, topic: str, *values: str) -> None:
    context = create_ssl_context(cafile=ca)
    async with AIOKafkaProducer(bootstrap_servers=address, security_protocol="SSL", ssl_context=context) as producer:
        for value in values:
            await producer.send_and_wait(topic, value.encode())


if __name__ == "__main__":
    asyncio.run(send(*sys.argv[1:]))
