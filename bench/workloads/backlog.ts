import { Connection } from "../../test/harness/protocol/connection.ts";
import { fetchRecords, nextOffset, recordBatch } from "../../test/harness/protocol/requests.ts";
import { produceSurely, type RunningBroker, withConnection } from "../../test/harness/systems/system.ts";

export interface Backlog {
  readonly topic: string;
  /** Of 1 KB each. */
  readonly records: number;
  readonly recordsPerBatch?: number;
}

/** Appends the records to partition 0. Resolves to their size in bytes. */
export async function fill(leader: RunningBroker, { topic, records, recordsPerBatch = 900 }: Backlog): Promise<number> {
  const batch = recordBatch({ count: recordsPerBatch, valueBytes: 1024, timestampMs: Date.now() });
  const batches = Math.ceil(records / recordsPerBatch);
  await withConnection(leader, async (connection) => {
    let left = batches;
    const send = async (): Promise<void> => {
      while (left-- > 0) await produceSurely(connection, { topic, partition: 0, batch });
    };
    await Promise.all([send(), send(), send(), send()]);
  });
  return batches * batch.length;
}

/** Reads partition 0 from its start to its end. Resolves to the bytes read. */
export async function readAll(leader: RunningBroker, topic: string): Promise<number> {
  const connection = new Connection(leader);
  let [offset, bytes] = [0, 0];
  for (;;) {
    const answer = await fetchRecords(connection, { topic, partition: 0, offset, maxBytes: 1_048_576 });
    if (answer.errorCode !== 0) throw new Error(`a fetch failed with error code ${answer.errorCode}`);
    const next = nextOffset(answer.records);
    if (next < 0 || offset >= answer.highWatermark) break;
    bytes += answer.records.length;
    offset = next;
  }
  connection.close();
  return bytes;
}
