import type { SeekEntry } from "kafkajs";
import type { Kafka } from "../e2e/kafkajs.ts";

/**
 * Joins a classic group, commits offsets and leaves. These are the steps of kafkajs's `admin.setOffsets`, whose
 * consumer also sleeps twice for the default `maxWaitTimeInMs` of five seconds.
 */
export async function commitAsMember(
  kafka: Kafka,
  { groupId, topic, partitions }: { groupId: string; topic: string; partitions: readonly SeekEntry[] },
): Promise<void> {
  // The caller retries after a crash.
  const retry = { restartOnFailure: async () => false };
  const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 100, retry });
  try {
    await consumer.connect();
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.describeGroup();
    await new Promise((resolve, reject) => {
      consumer.on(consumer.events.FETCH, resolve);
      consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error));
      consumer.run({ eachBatchAutoResolve: false, eachBatch: async () => {} }).catch(reject);
      consumer.pause([{ topic }]);
      // The consumer commits the target of a seek before its first fetch.
      for (const entry of partitions) consumer.seek({ topic, ...entry });
    });
  } finally {
    await consumer.disconnect();
  }
}
