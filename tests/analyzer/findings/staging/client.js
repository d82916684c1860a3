// SPDX-License-Identifier: GPL-2.0-or-later
// The KafkaJS applications. Options are environment variables; see stage.sh.
const { Kafka } = require('kafkajs');
const { setTimeout: sleep } = require('timers/promises');
const { id, seed, topic, group, n, every, bad, fresh } = process.env;
const kafka = new Kafka({ clientId: id, brokers: [seed] });
const log = (...words) => console.log(new Date().toISOString(), ...words);
let serial = 0;
const batch = () => ({ topic, messages: Array.from({ length: +n }, () => ({ value: `{"n":${++serial}}` })) });

async function produce() {
  for (let producer; ; await sleep(+every)) {
    if (fresh || !producer) await (producer = kafka.producer()).connect();
    await producer.send(batch()).then(() => log('acked', serial), (error) => log('failed', error.message));
    if (fresh) await producer.disconnect();
  }
}

// Commits two transactions and forgets the third.
async function abandon() {
  const producer = kafka.producer({ transactionalId: id, idempotent: true, transactionTimeout: 600000 });
  await producer.connect();
  for (const commit of [true, true, false]) {
    const transaction = await producer.transaction();
    log('acked', (await transaction.send(batch()))[0].baseOffset, commit);
    await (commit ? transaction.commit() : sleep(600000));
  }
}

async function consume() {
  const consumer = kafka.consumer({ groupId: group, maxWaitTimeInMs: 1000, retry: { retries: bad ? 2 : 5 } });
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ partition, message }) => {
      if (message.offset === bad) throw new Error('cannot process the record');
      log('got', partition, message.offset);
    },
  });
}

({ produce, abandon, consume })[process.argv[2]]();
