import { say } from "../figures/context.ts";
import { residentBytes, sleep } from "../measurement/machine.ts";
import { writeToEach } from "../protocol/every-partition.ts";
import { digits } from "../report/report.ts";
import { makeTopic, type Running } from "../systems/system.ts";
import { nodeLoad } from "../workloads/node-load.ts";
import { report, type Sizes, STORE_DELAY_MS, withBothClusters, withStore } from "./bench.ts";
import { COLD, PROMPT_RETENTION, readHistory, TIERED, untilDropped, writeHistory } from "./history.ts";
import { LARGE_BATCHES } from "./produce.ts";

const PARTITIONS = 6;

const residentMegabytes = ({ brokers }: Running): number[] => brokers.map(({ pid }) => residentBytes(pid) / 1e6);

/** Each broker's highest resident memory while a producer and six consumers run at full speed. */
async function busyMegabytes(running: Running, load: Sizes & { isTiered: boolean }): Promise<number[]> {
  const { windowMs, backlogBytes, isTiered } = load;
  const config = isTiered ? COLD : {};
  await writeHistory(running, { name: "backlog", partitions: PARTITIONS, sizeBytes: backlogBytes / 2, config });
  if (isTiered) await untilDropped(running, "backlog");
  let peaks = residentMegabytes(running);
  const sampler = setInterval(() => {
    peaks = residentMegabytes(running).map((megabytes, at) => Math.max(megabytes, peaks[at]!));
  }, 100);
  await Promise.all([
    nodeLoad(running, { ...LARGE_BATCHES, topic: "load" }, { warmUpMs: 0, windowMs }),
    ...Array.from({ length: PARTITIONS }, (_, partition) =>
      readHistory(running, { topic: "backlog", partition, windowMs }),
    ),
  ]).finally(() => clearInterval(sampler));
  return peaks;
}

function reportAdded(name: string, { plain, tiered }: Record<"plain" | "tiered", number[]>): void {
  say(`${name}: ${tiered.map(digits).join(", ")} MB; no store: ${plain.map(digits).join(", ")} MB`);
  report(
    `memory added to a broker, ${name}`,
    tiered.map((megabytes, at) => megabytes - plain[at]!),
    "MB",
  );
}

export const measureMemory = (sizes: Sizes): Promise<void> =>
  withStore(STORE_DELAY_MS, ({ url }) =>
    withBothClusters({ store: url, config: PROMPT_RETENTION, isPackaged: true }, async (plain, tiered) => {
      const { windowMs } = sizes;
      for (const running of [plain, tiered]) {
        const config = running === tiered ? TIERED : {};
        await makeTopic(running.brokers[0]!, { name: "load", partitions: PARTITIONS, config });
        await writeToEach(running, "load");
      }
      // A broker collects its garbage after 30 to 40 s of idleness.
      for (const [name, waitMs] of [["just started", windowMs / 2] as const, ["idle", 4 * windowMs] as const]) {
        await sleep(waitMs);
        reportAdded(name, { plain: residentMegabytes(plain), tiered: residentMegabytes(tiered) });
      }
      reportAdded("busy", {
        plain: await busyMegabytes(plain, { ...sizes, isTiered: false }),
        tiered: await busyMegabytes(tiered, { ...sizes, isTiered: true }),
      });
    }),
  );
