// npm install && npm test
import assert from "node:assert/strict";
import { test } from "node:test";
import { Kafka } from "kafkajs";
import { bootstrapServerOf, TidemarkContainer } from "./tidemark-container.ts";

const IMAGE = process.env["TIDEMARK_IMAGE"] ?? "docker.io/local/tidemark:0.4.0";

void test("a greeting arrives", { timeout: 120_000 }, async (context) => {
  const container = await new TidemarkContainer(IMAGE).start();
  context.after(() => container.stop());
  const kafka = new Kafka({ brokers: [bootstrapServerOf(container)] });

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
});
