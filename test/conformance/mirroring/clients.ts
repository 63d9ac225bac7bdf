/* KafkaJS as the application on either cluster. These functions use partition 0. */
import kafkajs, { type Admin, type Kafka } from "kafkajs";
import { until } from "#testing/until.ts";
import { committedOffsets } from "../../harness/clients/admin-offsets.ts";
import { valuesOf } from "../features/feature.ts";

export interface Stored {
  readonly offset: number;
  readonly value: string;
}

interface Subscription {
  readonly groupId: string;
  readonly topic: string;
}

/** Writes six transactions of `size` records, aborts the second and the fifth, and returns the committed records. */
export async function writeTransactions(
  kafka: Kafka,
  { topic, prefix, size }: { topic: string; prefix: string; size: number },
): Promise<Stored[]> {
  const producer = kafka.producer({ transactionalId: `${topic}-writer`, maxInFlightRequests: 1, idempotent: true });
  await producer.connect();
  const committed: Stored[] = [];
  for (let round = 0; round < 6; round++) {
    const isAborted = round % 3 === 1;
    const values = valuesOf(`${prefix}-${isAborted ? "aborted" : "committed"}-${round}`, size);
    const messages = values.map((value) => ({ value, partition: 0 }));
    const transaction = await producer.transaction();
    const [sent] = await transaction.send({ topic, messages, compression: kafkajs.CompressionTypes.GZIP });
    await (isAborted ? transaction.abort() : transaction.commit());
    if (!isAborted) committed.push(...values.map((value, n) => ({ offset: Number(sent?.baseOffset) + n, value })));
  }
  await producer.disconnect();
  return committed;
}

/** Joins the group, reads `count` committed records, commits the offset after them, and leaves. */
export async function consume(kafka: Kafka, { groupId, topic }: Subscription, count: number): Promise<Stored[]> {
  const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 100 });
  const records: Stored[] = [];
  await consumer.connect();
  try {
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({
      autoCommit: false,
      eachMessage: async ({ message }) => {
        if (records.length < count) records.push({ offset: Number(message.offset), value: String(message.value) });
      },
    });
    await until(`${groupId} has read ${count} records`, () => records.length === count);
    await consumer.commitOffsets([{ topic, partition: 0, offset: String(records.at(-1)!.offset + 1) }]);
  } finally {
    await consumer.disconnect();
  }
  return records;
}

/** -1 if the group has no offset. */
export async function offsetOf(admin: Admin, { groupId, topic }: Subscription): Promise<number> {
  const found = (await committedOffsets(admin, { groupId })).find((one) => one.topic === topic);
  return Number(found?.partitions.find(({ partition }) => partition === 0)?.offset ?? -1);
}
