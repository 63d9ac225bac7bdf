import { openObjectStore } from "#adapters/object-store/open-store.ts";
import { resolveTarget } from "../../broker/backup/catalog/resolve.ts";
import { parseStoreOption } from "../../cli/local/store-option.ts";
import { say } from "../figures/context.ts";
import { nowMs } from "../../test/harness/measurement/machine.ts";
import { recordsIn } from "../../test/harness/protocol/log-ends.ts";
import { digits } from "../report/report.ts";
import { clusterMetricOf, report, STORE_DELAY_MS, withCluster, withStore } from "../tiering/bench.ts";
import { writeHistory } from "../tiering/history.ts";
import { type Sizes, untilBackedUp } from "./backed-up.ts";

const TOPIC = "history";
const TAIL_BYTES = 300e6;
/** Each of the three brokers leaves about a third of the tails. */
const TAILS = { "remote.log.pending.max.bytes": `${TAIL_BYTES / 3}` };

async function sizesOf(url: string): Promise<{ tailBytes: number; historyBytes: number }> {
  const store = await openObjectStore(parseStoreOption(url, process.env));
  const { point } = await resolveTarget(store, {}, Date.now()).finally(() => store.close());
  const sum = (parts: readonly { sizeBytes: number }[]): number => parts.reduce((all, one) => all + one.sizeBytes, 0);
  return {
    tailBytes: sum(point.partitions.flatMap(({ tail }) => tail)),
    historyBytes: sum(point.partitions.flatMap(({ history }) => history ?? [])),
  };
}

/** From the start of `tidemark up --restore` until every partition has answered with its end offset. */
export const measureRestore = ({ rounds, historyBytes }: Sizes, partitions: number): Promise<void> =>
  withStore(STORE_DELAY_MS, async ({ url }) => {
    let recordCount = 0;
    await withCluster({ store: url, config: TAILS, flags: ["--backup"] }, async (running) => {
      await writeHistory(running, { name: TOPIC, partitions, sizeBytes: historyBytes, config: {} });
      await untilBackedUp(running);
      // If writing the history took longer than `remote.log.segment.ms`, the tails have become history too.
      const sizeBytes = TAIL_BYTES - (await sizesOf(url)).tailBytes;
      if (sizeBytes > TAIL_BYTES / 10) {
        await writeHistory(running, { name: TOPIC, partitions, sizeBytes, config: {} });
        await untilBackedUp(running);
      }
      recordCount = await recordsIn(running, TOPIC);
      say(`the backup took ${await clusterMetricOf(running, "tidemark_object_store_requests_total")} requests`);
    });
    const sizes = await sizesOf(url);
    say(`${digits(sizes.tailBytes / 1e6)} MB of tails, ${digits(sizes.historyBytes / 1e6)} MB of history`);
    const seconds: number[] = [];
    for (let round = 0; round < rounds; round++) {
      const startMs = nowMs();
      await withCluster({ flags: ["--restore", url] }, async (restored) => {
        const count = await recordsIn(restored, TOPIC);
        seconds.push((nowMs() - startMs) / 1000);
        if (count !== recordCount) throw new Error(`${count} of ${recordCount} records were restored`);
        say(`${partitions} partitions serve after ${digits(seconds.at(-1)!)} s`);
      });
    }
    report(`restore until ${partitions} partitions serve`, seconds, "s");
  });
