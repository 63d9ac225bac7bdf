import { say } from "../figures/context.ts";
import { nowMs } from "../../test/harness/measurement/machine.ts";
import { percentile } from "../../test/harness/measurement/statistics.ts";
import { digits } from "../report/report.ts";
import { report, STORE_DELAY_MS, withBothClusters, withStore } from "../tiering/bench.ts";
import { Commits } from "../workloads/transaction-commits.ts";
import type { Sizes } from "./backed-up.ts";

async function latencies(commits: Commits, windowMs: number): Promise<{ p99Ms: number; maxMs: number }> {
  const tookMs: number[] = [];
  for (const untilMs = nowMs() + windowMs; nowMs() < untilMs;) tookMs.push(await commits.one());
  tookMs.sort((one, other) => one - other);
  return { p99Ms: percentile(tookMs, 0.99), maxMs: tookMs.at(-1)! };
}

/** With a restore point every second, so that five times as many commits meet the pause as by default. */
export const measureCommits = ({ rounds, windowMs }: Sizes): Promise<void> =>
  withStore(STORE_DELAY_MS, ({ url }) =>
    withBothClusters({ store: url, flags: ["--backup", "--backup-interval", "1s"] }, async (plain, backedUp) => {
      const both = [await Commits.begin(plain), await Commits.begin(backedUp)] as const;
      for (const commits of both) await latencies(commits, windowMs);
      const [addedMs, slowestMs]: [number[], number[]] = [[], []];
      for (let round = 0; round < rounds; round++) {
        const [without, within] = [await latencies(both[0], windowMs), await latencies(both[1], windowMs)];
        const describe = ({ p99Ms, maxMs }: typeof within): string => `p99 ${digits(p99Ms)}, max ${digits(maxMs)} ms`;
        say(`commit with backup: ${describe(within)}; no store: ${describe(without)}`);
        addedMs.push(within.p99Ms - without.p99Ms);
        slowestMs.push(within.maxMs);
      }
      for (const commits of both) commits.close();
      report("added to a commit at p99", addedMs, "ms");
      report("the slowest commit with backup", slowestMs, "ms");
    }),
  );
