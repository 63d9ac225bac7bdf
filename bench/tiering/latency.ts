import { say } from "../figures/context.ts";
import { describeBlocked, sampleBlocked } from "../measurement/blocked-threads.ts";
import { nowMs, sleep } from "../measurement/machine.ts";
import { writeToEach } from "../protocol/every-partition.ts";
import { digits } from "../report/report.ts";
import { run } from "../systems/jars.ts";
import { makeTopic, type Running } from "../systems/system.ts";
import { p99Of, SteadyProducer } from "../workloads/steady-batches.ts";
import {
  clusterMetricOf,
  DIRECTORY,
  report,
  type Sizes,
  STORE_DELAY_MS,
  withBothClusters,
  withStore,
} from "./bench.ts";
import {
  BATCH_RECORDS,
  COLD,
  PROMPT_RETENTION,
  RECORD_BYTES,
  readHistory,
  TIERED,
  untilDropped,
  writeHistory,
} from "./history.ts";

/** Of the bulk producer, and of the consumer. */
const BYTES_PER_SECOND = 20e6;
const SETTLE_MS = 500;

/** The first broker leads all partitions, so its event loop has all the work. */
async function prepare(
  running: Running,
  { isTiered, sizeBytes }: { isTiered: boolean; sizeBytes: number },
): Promise<void> {
  const layout = { partitions: 1, replicas: running.brokers.map(({ id }) => id) };
  for (const name of ["steady", "bulk"]) {
    await makeTopic(running.brokers[0]!, { name, ...layout, config: isTiered ? TIERED : {} });
    await writeToEach(running, name);
  }
  await writeHistory(running, { name: "backlog", ...layout, sizeBytes, config: isTiered ? COLD : {} });
  if (isTiered) await untilDropped(running, "backlog");
}

async function p99Beside(running: Running, { windowMs, reads }: { windowMs: number; reads: boolean }): Promise<number> {
  // Otherwise the other cluster's data would be written back during some of the rounds.
  await run("sync", ["--file-system", DIRECTORY]);
  const sampling = sampleBlocked({ pid: running.brokers[0]!.pid, windowMs: SETTLE_MS + windowMs });
  const shared = { leader: running.brokers[0]!, recordBytes: RECORD_BYTES };
  const periodMs = (1000 * BATCH_RECORDS * RECORD_BYTES) / BYTES_PER_SECOND;
  const bulk = new SteadyProducer({ ...shared, topic: "bulk", periodMs, records: BATCH_RECORDS });
  const steady = new SteadyProducer({ ...shared, topic: "steady", periodMs: 5, records: 10 });
  const fromMs = nowMs() + SETTLE_MS;
  const reading = { topic: "backlog", windowMs: SETTLE_MS + windowMs, bytesPerSecond: BYTES_PER_SECOND };
  await (reads ? readHistory(running, reading) : sleep(reading.windowMs));
  const [sent] = await Promise.all([steady.stop(), bulk.stop()]);
  say(describeBlocked(await sampling));
  return p99Of(sent, { fromMs, untilMs: fromMs + windowMs });
}

/** One background sync falls into every round. At the default age it would fall into some, and decide their p99. */
const configFor = (windowMs: number): Record<string, string> => ({
  ...PROMPT_RETENTION,
  "log.unsynced.max.age.ms": `${Math.ceil(windowMs)}`,
});

export const measureLatency = ({ rounds, windowMs }: Sizes): Promise<void> =>
  withStore(STORE_DELAY_MS, ({ url, server }) =>
    withBothClusters({ store: url, isPackaged: true, config: configFor(windowMs) }, async (plain, tiered) => {
      const compare = async (name: string, { reads }: { reads: boolean }): Promise<void> => {
        const [plainMs, tieredMs]: [number[], number[]] = [[], []];
        for (let round = 0; round < rounds; round++) {
          plainMs.push(await p99Beside(plain, { windowMs, reads }));
          tieredMs.push(await p99Beside(tiered, { windowMs, reads }));
          say(`${name}: p99 ${digits(tieredMs.at(-1)!)} ms; no store: ${digits(plainMs.at(-1)!)} ms`);
        }
        report(`produce p99 ${name}`, tieredMs, "ms");
        report("the same load with no store", plainMs, "ms");
        report(
          "ratio",
          tieredMs.map((p99Ms, round) => p99Ms / plainMs[round]!),
          "×",
        );
      };
      // One round reads the backlog once.
      const sizeBytes = (BYTES_PER_SECOND * windowMs) / 1000;
      await prepare(plain, { isTiered: false, sizeBytes });
      await prepare(tiered, { isTiered: true, sizeBytes });
      for (const running of [plain, tiered]) await p99Beside(running, { windowMs, reads: true });
      await compare("beside uploads and cold reads", { reads: true });
      say(
        `uploaded: ${digits((await clusterMetricOf(tiered, "tidemark_object_store_uploaded_bytes_total")) / 1e6)} MB`,
      );
      await server.stop();
      await compare("with the store down", { reads: false });
      say(`failed requests: ${await clusterMetricOf(tiered, "tidemark_object_store_errors_total")}`);
    }),
  );
