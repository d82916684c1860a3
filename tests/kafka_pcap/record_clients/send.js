// SPDX-License-Identifier: GPL-2.0-or-later
// The KafkaJS client. See check.py for what every client does.
const { once } = require('events');
const fs = require('fs');
const https = require('https');
const readline = require('readline');
const { Kafka, Partitioners } = require('kafkajs');

async function main() {
  const ca = fs.readFileSync(process.env.CA);
  const [response] = await once(https.get(process.env.URL, { ca }), 'response');
  response.resume();
  const sasl = { mechanism: 'plain', username: 'alice', password: 'example' };
  const kafka = new Kafka({ brokers: [process.env.BROKER], ssl: { ca }, sasl });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  for await (const value of readline.createInterface({ input: process.stdin })) {
    const [{ baseOffset }] = await producer.send({ topic: 'orders', messages: [{ value }] });
    console.log(`delivered (offset ${baseOffset})`);
  }
  await producer.disconnect();
}

main();
