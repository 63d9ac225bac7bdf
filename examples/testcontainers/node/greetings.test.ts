// npm install && npm test
import assert from "node:assert/strict";
import { test } from "node:test";
import { KafkaContainer } from "@testcontainers/kafka";
import { Kafka } from "kafkajs";
import { bootstrapServerOf, schemaRegistryUrlOf, TidemarkContainer } from "./tidemark-container.ts";

const IMAGE = process.env["TIDEMARK_IMAGE"] ?? "docker.io/local/tidemark:0.8.0";

async function exchangeGreeting(bootstrapServer: string): Promise<void> {
  const kafka = new Kafka({ brokers: [bootstrapServer] });

  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic: "greetings", messages: [{ value: "hello" }] });
  await producer.disconnect();

  const consumer = kafka.consumer({ groupId: "test", maxWaitTimeInMs: 100 });
  await consumer.connect();
  await consumer.subscribe({ topic: "greetings", fromBeginning: true });
  const received = await new Promise<string>((resolve) => {
    void consumer.run({ eachMessage: async ({ message }) => resolve(String(message.value)) });
  });
  await consumer.disconnect();
  assert.equal(received, "hello");
}

// Testcontainers' own class needs the development image. It waits for the broker only if `testcontainers` and
// `@testcontainers/kafka` have the same version.
void test("a greeting arrives with KafkaContainer", { timeout: 120_000 }, async (context) => {
  const container = await new KafkaContainer(`${IMAGE}-dev`).start();
  context.after(() => container.stop());
  await exchangeGreeting(`${container.getHost()}:${container.getMappedPort(9093)}`);
});

void test("a greeting arrives", { timeout: 120_000 }, async (context) => {
  const container = await new TidemarkContainer(IMAGE).start();
  context.after(() => container.stop());
  await exchangeGreeting(bootstrapServerOf(container));
  const subjects = await fetch(`${schemaRegistryUrlOf(container)}/subjects`);
  assert.deepEqual(await subjects.json(), []);
});
