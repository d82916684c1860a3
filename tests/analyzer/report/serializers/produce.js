// SPDX-License-Identifier: GPL-2.0-or-later
// Usage: node produce.js BROKER REGISTRY. Produces records, and prints the deserializer's output as JSON lines.
const fs = require("fs");
const { Kafka, logLevel } = require("kafkajs");
const { SchemaRegistry } = require("@kafkajs/confluent-schema-registry");

Buffer.prototype.toJSON = function () {
  return this.toString("base64");
};

const home = { page: "/", session: Buffer.from([0, 255]), seconds: null, counters: {}, previous: null };
const cart = { ...home, page: "/cart/🛒", seconds: 0.1 + 0.2, counters: { views: 2 ** 40, score: -1 }, previous: home };
const stock = 'syntax = "proto3"; package shop; message Stock { string sku = 1; repeated int32 changes = 2; }';
const topics = [
  ["clicks", "AVRO", fs.readFileSync(`${__dirname}/data/click.avsc`, "utf8"), [home, cart]],
  ["stock", "PROTOBUF", stock, [{ sku: "A1", changes: [300, -2] }]],
];

async function main([broker, host]) {
  const registry = new SchemaRegistry({ host });
  const producer = new Kafka({ clientId: "storefront", brokers: [broker], logLevel: logLevel.NOTHING }).producer();
  await producer.connect();
  for (const [topic, type, schema, values] of topics) {
    // register() also sets a compatibility level, which this registry rejects for a new subject.
    const response = await registry.api.Subject.register({ subject: `${topic}-value`, body: { schemaType: type, schema } });
    const { id } = response.data();
    for (const each of values) {
      const value = await registry.encode(id, each);
      await producer.send({ topic, messages: [{ value }] });
      console.log(JSON.stringify({ topic, key: null, payload: await registry.decode(value), value_schema_id: id }));
    }
  }
  await producer.disconnect();
}

main(process.argv.slice(2));
