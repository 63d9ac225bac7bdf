import { rmSync } from "node:fs";
import path from "node:path";
import { say } from "../figures/context.ts";
import { nowMs, sleep } from "../../test/harness/measurement/machine.ts";
import { metadata } from "../../test/harness/protocol/requests.ts";
import { digits } from "../report/report.ts";
import { end, type Running, until, withConnection } from "../../test/harness/systems/system.ts";
import {
  clusterMetricOf,
  directoryOf,
  metricOf,
  report,
  type Sizes,
  STORE_DELAY_MS,
  withCluster,
  withStore,
} from "./bench.ts";
import { TIERED, writeHistory } from "./history.ts";

const TOPIC = "history";
const PARTITIONS = 100;
const QUIET_MS = 2500;

/** Waits until no upload is due, and none has ended for a while. */
async function untilUploadsRest(running: Running): Promise<void> {
  const uploaded = (): Promise<number> => clusterMetricOf(running, "tidemark_object_store_uploaded_bytes_total");
  await until(
    "the end of the uploads",
    async () => {
      const beforeBytes = await uploaded();
      await sleep(QUIET_MS);
      const lagSeconds = await clusterMetricOf(running, "tidemark_tiering_upload_lag_seconds");
      return (lagSeconds === 0 && (await uploaded()) === beforeBytes) || undefined;
    },
    { limitMs: 600_000 },
  );
}

const untilIsrsHave = (running: Running, count: number): Promise<true> =>
  withConnection(running.brokers[1]!, (connection) =>
    until(
      `${count} replicas in each ISR`,
      async () => {
        await sleep(50);
        const { partitions } = await metadata(connection, TOPIC);
        return partitions.filter(({ isr }) => isr.length === count).length === PARTITIONS || undefined;
      },
      { limitMs: 600_000 },
    ),
  );

/** All settings are the defaults, so the other brokers still have the whole history on their disks. */
export const measureReplacedBroker = ({ rounds, historyBytes }: Sizes): Promise<void> =>
  withStore(STORE_DELAY_MS, async ({ url }) => {
    const options = { store: url, restartsBrokers: false };
    await withCluster(options, async (running) => {
      await writeHistory(running, { name: TOPIC, partitions: PARTITIONS, sizeBytes: historyBytes, config: TIERED });
      await untilUploadsRest(running);
      const pendingBytes = await clusterMetricOf(running, "tidemark_tiering_upload_lag_bytes");
      const requests = await clusterMetricOf(running, "tidemark_object_store_requests_total");
      say(`${digits(pendingBytes / 1e6)} MB of ${digits(historyBytes / 1e6)} MB await upload; ${requests} requests`);
      const replaced = running.brokers[0]!;
      const [seconds, copied]: [number[], number[]] = [[], []];
      for (let round = 0, pid = replaced.pid; round < rounds; round++) {
        await end([pid], 0);
        await untilIsrsHave(running, 2);
        rmSync(path.join(directoryOf(options), "data", `broker-${replaced.id}`), { recursive: true });
        const startMs = nowMs();
        pid = await running.revive!();
        await untilIsrsHave(running, 3);
        seconds.push((nowMs() - startMs) / 1000);
        copied.push((await metricOf(replaced, "tidemark_tiering_local_bytes")) / 1e6);
        say(`in sync after ${digits(seconds.at(-1)!)} s and ${digits(copied.at(-1)!)} MB`);
      }
      report("a replaced broker is in sync", seconds, "s");
      report("it has copied", copied, "MB");
    });
  });
