/*
 * @confluentinc/kafka-javascript (librdkafka), told what to do by test/harness/clients/driver.ts. JavaScript, since it is
 * built with the headers of the system's Node, and run by that.
 */
import { text } from "node:stream/consumers";
import confluent from "@confluentinc/kafka-javascript";

const { Kafka, logLevel } = confluent.KafkaJS;
const { ERR__ASSIGN_PARTITIONS } = confluent.CODES.ERRORS;

const say = (line) => void process.stdout.write(`${JSON.stringify(line)}\n`);
/** Resolves when the harness says that the verb is to end. */
const isToEnd = () => text(process.stdin);
const textOf = (bytes) => bytes?.toString() ?? null;

/** The authority's certificate goes to librdkafka itself; for the rest there are kafkajs' names. */
function kafkaOf({ bootstrap, access }) {
  const common = { brokers: bootstrap.split(","), logLevel: logLevel.ERROR };
  if (access === undefined) return new Kafka({ kafkaJS: common });
  const { username, password, mechanism, authorities } = access;
  const sasl = { mechanism: mechanism.toLowerCase(), username, password };
  return new Kafka({ "ssl.ca.location": authorities, kafkaJS: { ...common, ssl: true, sasl } });
}

async function connected(client) {
  await client.connect();
  return client;
}

const producerOf = (task) =>
  connected(
    kafkaOf(task).producer({
      "message.timeout.ms": 200_000,
      kafkaJS: { acks: -1, compression: task.codec ?? "none", idempotent: task.idempotent ?? false },
    }),
  );

async function write(task) {
  const producer = await producerOf(task);
  const messages = Array.from({ length: task.count }, (_, n) => ({ partition: 0, value: `${task.prefix}-${n}` }));
  await producer.send({ topic: task.topic, messages });
  await producer.disconnect();
}

async function put(task) {
  const producer = await producerOf(task);
  for (const [key, value] of task.pairs) {
    await producer.send({ topic: task.topic, messages: [{ partition: 0, key, value }] });
  }
  await producer.disconnect();
}

async function stream(task) {
  const producer = await producerOf(task);
  let isOn = true;
  void isToEnd().then(() => (isOn = false));
  for (let acked = 0; isOn;) {
    await producer.send({ topic: task.topic, messages: [{ partition: 0, value: `${acked}` }] });
    say({ acked: ++acked });
  }
  await producer.disconnect();
}

/** Reads without committing, from the offset of the asked time or the beginning. */
async function read(task) {
  const { topic, sinceMs } = task;
  const kafka = kafkaOf(task);
  const groupId = `${topic}.read.${process.pid}`;
  const consumer = await connected(kafka.consumer({ kafkaJS: { groupId, fromBeginning: true, autoCommit: false } }));
  await consumer.subscribe({ topic });
  let left = task.count;
  const whenRead = new Promise((resolve) => {
    const eachMessage = async ({ message }) => {
      if (left-- <= 0) return;
      say({ key: textOf(message.key), value: textOf(message.value) });
      if (left === 0) resolve();
    };
    void consumer.run({ eachMessage });
  });
  if (sinceMs !== undefined) {
    const admin = await connected(kafka.admin());
    const [at] = await admin.fetchTopicOffsetsByTimestamp(topic, sinceMs);
    await admin.disconnect();
    consumer.seek({ topic, partition: 0, offset: at.offset });
  }
  await whenRead;
  await consumer.disconnect();
}

/** What the library is configured with: its own names where its dialect of kafkajs has none. */
function membership({ group, instance, assignor, protocol, rack }, owned) {
  const config = {
    "auto.offset.reset": "earliest",
    rebalance_cb: (event, partitions) => {
      for (const { partition } of partitions) {
        if (event.code === ERR__ASSIGN_PARTITIONS) owned.add(partition);
        else owned.delete(partition);
      }
      say({ owns: [...owned] });
    },
    kafkaJS: { groupId: group, autoCommit: true },
  };
  if (instance !== undefined) config["group.instance.id"] = instance;
  if (rack !== undefined) config["client.rack"] = rack;
  if (protocol !== undefined) config["group.protocol"] = protocol;
  if (assignor !== undefined) config["partition.assignment.strategy"] = assignor;
  return config;
}

async function member(task) {
  const consumer = await connected(kafkaOf(task).consumer(membership(task, new Set())));
  // What begins so is a pattern for librdkafka.
  await consumer.subscribe({ topic: task.pattern === undefined ? task.topic : `^${task.pattern}` });
  await consumer.run({ eachMessage: async ({ message }) => say({ value: textOf(message.value) }) });
  await isToEnd();
  // It commits what it has handled, and leaves.
  await consumer.disconnect();
}

async function create({ topic, config, ...task }) {
  const admin = await connected(kafkaOf(task).admin());
  const configEntries = Object.entries(config).map(([name, value]) => ({ name, value }));
  await admin.createTopics({ topics: [{ topic, numPartitions: 1, replicationFactor: 3, configEntries }] });
  await admin.disconnect();
}

/** Has `fill` write to the topic, and ends the transaction as it is told to. */
async function inTransaction(task, fill) {
  const producer = await connected(kafkaOf(task).producer({ kafkaJS: { transactionalId: task.topic } }));
  const transaction = await producer.transaction();
  await fill(transaction);
  await (task.isCommitted ? transaction.commit() : transaction.abort());
  await producer.disconnect();
}

async function transact(task) {
  const messages = Array.from({ length: task.count }, (_, n) => ({ partition: 0, value: `${task.prefix}-${n}` }));
  await inTransaction(task, (transaction) => transaction.send({ topic: task.topic, messages }));
}

async function copy(task) {
  const { topic, from, group: groupId, count } = task;
  const consumer = kafkaOf(task).consumer({ kafkaJS: { groupId, fromBeginning: true, autoCommit: false } });
  await consumer.connect();
  await consumer.subscribe({ topic: from });
  const read = [];
  await new Promise((resolve) => {
    const eachMessage = async ({ message }) => {
      if (read.length < count && read.push(message) === count) resolve();
    };
    void consumer.run({ eachMessage });
  });
  const offset = `${Number(read.at(-1).offset) + 1}`;
  await inTransaction(task, async (transaction) => {
    await transaction.send({ topic, messages: read.map(({ value }) => ({ partition: 0, value })) });
    await transaction.sendOffsets({ consumer, topics: [{ topic: from, partitions: [{ partition: 0, offset }] }] });
  });
  await consumer.disconnect();
}

const verbs = { write, read, create, put, member, stream, transact, copy };
const [verb, json] = process.argv.slice(2);
try {
  await verbs[verb](JSON.parse(json));
  // Not before all of it is written: a pipe may take less at once.
  process.stdout.write(`${JSON.stringify({ done: true })}\n`, () => process.exit(0));
} catch (error) {
  process.stderr.write(`${error.stack}\n`);
  process.exit(1);
}
