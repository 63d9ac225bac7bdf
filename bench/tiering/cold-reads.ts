import { rmSync } from "node:fs";
import { nowMs } from "../../test/harness/measurement/machine.ts";
import { leadersOf, recordsIn } from "../../test/harness/protocol/log-ends.ts";
import { fetchRecords } from "../../test/harness/protocol/requests.ts";
import { type Running, withConnection } from "../../test/harness/systems/system.ts";
import { directoryOf, report, type Sizes, STORE_DELAY_MS, withCluster, withStore } from "./bench.ts";
import { COLD, PROMPT_RETENTION, type Read, readHistory, untilDropped, writeHistory } from "./history.ts";

const UNREAD = { name: "unread", partitions: 12, sizeBytes: 48e6, config: COLD };

/** For each partition, the time from the first fetch until a response has records. */
async function firstRecordsMs(running: Running): Promise<number[]> {
  const topic = UNREAD.name;
  await recordsIn(running, topic);
  const timesMs: number[] = [];
  for (const [partition, leader] of (await leadersOf(running, topic)).entries()) {
    await withConnection(leader, async (connection) => {
      const startMs = nowMs();
      for (let sizeBytes = 0; sizeBytes === 0;) {
        const { errorCode, records } = await fetchRecords(connection, {
          topic,
          partition,
          offset: 0,
          maxBytes: 2 ** 20,
        });
        if (errorCode !== 0) throw new Error(`a fetch of ${topic} failed with code ${errorCode}`);
        sizeBytes = records.length;
      }
      timesMs.push(nowMs() - startMs);
    });
  }
  return timesMs;
}

export const measureColdReads = ({ rounds, windowMs, backlogBytes }: Sizes): Promise<void> =>
  withStore(STORE_DELAY_MS, async ({ url }) => {
    const options = { store: url, config: PROMPT_RETENTION, keepsData: true };
    await withCluster(options, async (running) => {
      for (const history of [UNREAD, { name: "backlog", partitions: 1, sizeBytes: backlogBytes, config: COLD }]) {
        await writeHistory(running, history);
        await untilDropped(running, history.name);
      }
      const reads: Read[] = [];
      for (let round = 0; round <= rounds; round++)
        reads.push(await readHistory(running, { topic: "backlog", windowMs }));
      // The first round is the warm-up.
      reads.shift();
      report(
        "cold reads per broker CPU-second",
        reads.map((read) => read.megabytesPerCpuSecond),
        "MB",
      );
      report(
        "cold reads of one partition",
        reads.map((read) => read.megabytesPerSecond),
        "MB/s",
      );
    });
    // New processes have no manifest and no index in memory.
    await withCluster(options, async (running) => report("first cold record", await firstRecordsMs(running), "ms"));
    rmSync(directoryOf(options), { recursive: true });
  });
