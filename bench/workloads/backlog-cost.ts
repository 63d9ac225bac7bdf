import { leadersOf } from "../protocol/log-ends.ts";
import { cpuSeconds, nowMs } from "../measurement/machine.ts";
import { fetchRecords, nextOffset, recordBatch } from "../protocol/requests.ts";
import { produceSurely, type Running, withConnection } from "../systems/system.ts";

/** More than a leader keeps in memory, so that the fetches read the segment. */
const BACKLOG_BYTES = 64 * 1024 * 1024;

/** Records per broker CPU-second for a consumer that reads the backlog of an empty topic's partition 0 repeatedly. */
export async function backlogCost(running: Running, topic: string, windowMs: number): Promise<number> {
  const [leader] = await leadersOf(running, topic);
  const batch = recordBatch({ count: 16, valueBytes: 1024, timestampMs: Date.now() });
  return await withConnection(leader!, async (connection) => {
    for (let sizeBytes = 0; sizeBytes < BACKLOG_BYTES; sizeBytes += batch.length) {
      await produceSurely(connection, { topic, partition: 0, batch });
    }
    const [startMs, cpu] = [nowMs(), cpuSeconds(running.pids)];
    let count = 0;
    for (let offset = 0; nowMs() - startMs < windowMs; ) {
      const answer = await fetchRecords(connection, { topic, partition: 0, offset, maxBytes: 1024 * 1024 });
      const next = nextOffset(answer.records);
      if (next <= offset) throw new Error(`a fetch at ${offset} returned no records, with code ${answer.errorCode}`);
      count += next - offset;
      offset = next % answer.highWatermark;
    }
    return count / (cpuSeconds(running.pids) - cpu);
  });
}
