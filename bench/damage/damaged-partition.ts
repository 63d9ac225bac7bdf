import { open } from "node:fs/promises";
import path from "node:path";
import { hasValidCrc } from "#protocol/records/record-batch.ts";
import { leadersOf } from "../../test/harness/protocol/log-ends.ts";
import { nowMs, sleep } from "../../test/harness/measurement/machine.ts";
import { fetchRecords, nextOffset, recordBatch } from "../../test/harness/protocol/requests.ts";
import { makeTopic, produceSurely, type Running, until, withConnection } from "../../test/harness/systems/system.ts";

const TOPIC = "large";
const RECORDS_PER_BATCH = 100;
const PARTITION_BYTES = 1e9;
const LIMIT = { limitMs: 120_000 };

const newBatch = (): Buffer => recordBatch({ count: RECORDS_PER_BATCH, valueBytes: 1024, timestampMs: Date.now() });

/** Writes 1 GB of batches of equal size into one segment. */
export async function fillPartition(running: Running): Promise<void> {
  await makeTopic(running.brokers[0]!, { name: TOPIC, partitions: 1 });
  const [leader] = await leadersOf(running, TOPIC);
  const batch = newBatch();
  await withConnection(leader!, async (connection) => {
    for (let sizeBytes = 0; sizeBytes < PARTITION_BYTES; sizeBytes += batch.length) {
      await produceSurely(connection, { topic: TOPIC, partition: 0, batch });
    }
  });
}

/**
 * Flips one bit in the leader's copy of the batch that is `part` of the way through the partition. Both times count
 * from the first fetch of that batch: until a consumer that retries at once has it, and until the file has it again.
 */
export async function damageOneBatch(
  running: Running,
  { data, part }: { data: string; part: number },
): Promise<{ readMs: number; repairMs: number }> {
  await makeTopic(running.brokers[0]!, { name: TOPIC, partitions: 1 });
  const [leader] = await leadersOf(running, TOPIC);
  const batchBytes = newBatch().length;
  const index = Math.floor((part * PARTITION_BYTES) / batchBytes);
  const segment = path.join(data, `broker-${leader!.id}`, `${TOPIC}-0`, `${"0".repeat(20)}.log`);
  const position = (index + 1) * batchBytes - 100;
  const original = await byteAt(segment, position);
  await using file = await open(segment, "r+");
  await file.write(Buffer.of(original ^ 1), 0, 1, position);
  const startMs = nowMs();
  await until("the damaged batch", () => fetchIntact(running, index * RECORDS_PER_BATCH), LIMIT);
  const readMs = nowMs() - startMs;
  await until("the repair", async () => (await byteAt(segment, position)) === original || undefined, LIMIT);
  const repairMs = nowMs() - startMs;
  // The next round needs an intact replica to hand over to.
  await sleep(3000);
  return { readMs, repairMs };
}

async function byteAt(name: string, position: number): Promise<number> {
  await using file = await open(name);
  return (await file.read(Buffer.alloc(1), 0, 1, position)).buffer[0]!;
}

async function fetchIntact(running: Running, offset: number): Promise<true | undefined> {
  const [leader] = await leadersOf(running, TOPIC);
  const { records } = await withConnection(leader!, (connection) =>
    fetchRecords(connection, { topic: TOPIC, partition: 0, offset, maxBytes: 1 }),
  );
  return (nextOffset(records) > offset && hasValidCrc(records, 0)) || undefined;
}
