# SPDX-License-Identifier: GPL-2.0-or-later
"""The aiokafka applications. Options are environment variables; see stage.sh."""

import asyncio
import itertools
import logging
import sys
from os import environ

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
from aiokafka.errors import KafkaError


def option(name, default=0):
    return int(environ.get(name, default))


async def produce(topic, _group, **common):
    async with AIOKafkaProducer(acks="all", **common) as producer:
        for i in itertools.count(1):
            logging.info("acked %s", (await producer.send_and_wait(topic, b'{"n":%d}' % i)).offset)
            if i % option("n") == 0:
                await asyncio.sleep(option("every") / 1000)


async def consume(topic, group, **common):
    async with AIOKafkaConsumer(
        topic,
        group_id=group,
        auto_offset_reset="earliest",
        enable_auto_commit=False,
        max_poll_interval_ms=option("interval", 300000),
        **common,
    ) as consumer:
        seeks = {10: 100, 14: 100, 18: 100, 24: 2000} if option("seek") else {}
        for i in itertools.count():
            batches = await consumer.getmany(timeout_ms=3000, max_records=option("limit") or None)
            for partition, records in batches.items():
                logging.info("got %s %s-%s", partition.partition, records[0].offset, records[-1].offset)
                if i in seeks:
                    consumer.seek(partition, seeks[i])
            await asyncio.sleep(option("work") / 1000)
            try:
                await consumer.commit()
            except KafkaError as error:
                logging.info("commit failed: %s", type(error).__name__)


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")
    name, seed, topic, group = map(environ.get, ("id", "seed", "topic", "group"))
    application = {"produce": produce, "consume": consume}[sys.argv[1]]
    asyncio.run(application(topic, group, client_id=name, bootstrap_servers=seed))
