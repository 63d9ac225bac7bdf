import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { Kafka, logLevel } from "kafkajs";
import { until } from "../../harness/kubernetes/shell.ts";
import type { Settings } from "./secured-client.ts";

/** Between two records or handshakes: it bounds the load. */
export const PACE_MS = 50;

/** Its group's name starts with `app-`. */
export interface Application {
  readonly brokers: string[];
  readonly settings: Settings;
  readonly topic: string;
}

/** Produces and consumes as an application does, with retries, while `act` runs. Throws the first client error. */
export async function servingTopic(
  { brokers, settings, topic }: Application,
  act: () => Promise<void>,
): Promise<number> {
  const id = randomUUID();
  const retry = { retries: 12, initialRetryTime: 100, maxRetryTime: 3000 };
  const kafka = new Kafka({ ...settings, brokers, retry, connectionTimeout: 5000, logLevel: logLevel.NOTHING });
  const consumer = kafka.consumer({ groupId: `app-${id}`, maxWaitTimeInMs: 200 });
  const producer = kafka.producer({ allowAutoTopicCreation: false });
  const unread = new Set<string>();
  let failure: unknown = null;
  let [sent, isOver] = [0, false];
  consumer.on(consumer.events.CRASH, ({ payload }) => (failure ??= payload.restart ? null : payload.error));
  const produce = async (): Promise<void> => {
    while (!isOver && failure === null) {
      const value = `${id} ${sent++}`;
      unread.add(value);
      await producer.send({ topic, acks: -1, messages: [{ value }] });
      await sleep(PACE_MS);
    }
  };
  try {
    await Promise.all([producer.connect(), consumer.connect()]);
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({ eachMessage: async ({ message }) => void unread.delete(String(message.value)) });
    await Promise.all([produce(), act().finally(() => (isOver = true))]);
    await until("the consumer has read every record", () => unread.size === 0 || failure !== null);
    if (failure !== null) throw new Error(`the consumer at ${brokers[0]} failed`, { cause: failure });
    return sent;
  } finally {
    isOver = true;
    await Promise.all([producer.disconnect(), consumer.disconnect()]);
  }
}
