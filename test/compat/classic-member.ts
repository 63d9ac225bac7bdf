import type { SeekEntry } from "kafkajs";
import type { Kafka } from "../harness/clients/kafkajs.ts";

/**
 * Joins a classic group, commits offsets and leaves. kafkajs's `admin.setOffsets` commits by a seek, and returns after
 * the first fetch even if that commit has failed.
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
      consumer.on(consumer.events.COMMIT_OFFSETS, resolve);
      consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error));
      consumer
        .run({ autoCommit: false, eachBatchAutoResolve: false, eachBatch: async () => {} })
        .then(() => consumer.commitOffsets(partitions.map((entry) => ({ topic, ...entry }))))
        .catch(reject);
      consumer.pause([{ topic }]);
    });
  } finally {
    await consumer.disconnect();
  }
}
