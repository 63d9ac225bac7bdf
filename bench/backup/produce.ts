import { say } from "../figures/context.ts";
import { cpuSeconds } from "../../test/harness/measurement/machine.ts";
import { writeToEach } from "../../test/harness/protocol/every-partition.ts";
import { recordsIn } from "../../test/harness/protocol/log-ends.ts";
import { digits } from "../report/report.ts";
import { makeTopic, type Running } from "../../test/harness/systems/system.ts";
import { report, withBothClusters, withStore } from "../tiering/bench.ts";
import { RECORD_BYTES } from "../tiering/history.ts";
import { LARGE_BATCHES } from "../tiering/produce.ts";
import type { Client } from "../workloads/client.ts";
import { type Sizes, untilBackedUp } from "./backed-up.ts";

/** The CPU time counts until everything is in the store. The cluster without a store idles as long as the last wait. */
export const measureProduce = ({ rounds, windowMs }: Sizes, client: Client): Promise<void> =>
  withStore(0, ({ url }) =>
    withBothClusters({ store: url, flags: ["--backup"] }, async (plain, backedUp) => {
      const round = async (running: Running, topic: string): Promise<number> => {
        await makeTopic(running.brokers[0]!, { name: topic, partitions: 6 });
        await writeToEach(running, topic);
        const cpu = cpuSeconds(running.pids);
        await client.load(running, { ...LARGE_BATCHES, topic }, { warmUpMs: 0, windowMs });
        await untilBackedUp(running);
        const usedSeconds = cpuSeconds(running.pids) - cpu;
        const megabytes = ((await recordsIn(running, topic)) * RECORD_BYTES) / 1e6;
        say(`${topic}: ${digits(megabytes)} MB, ${digits(megabytes / usedSeconds)} MB per broker CPU-second`);
        return megabytes / usedSeconds;
      };
      const [without, within]: [number[], number[]] = [[], []];
      for (let index = 0; index <= rounds; index++) {
        const pair = [await round(plain, `plain-${index}`), await round(backedUp, `backed-up-${index}`)] as const;
        // The first round is the warm-up.
        if (index === 0) continue;
        without.push(pair[0]);
        within.push(pair[1]);
      }
      report("produce per broker CPU-second, no store", without, "MB");
      report("produce per broker CPU-second, with backup", within, "MB");
      const percents = within.map((megabytes, index) => (100 * megabytes) / without[index]!);
      report("with backup, relative to no store", percents, "%");
    }),
  );
