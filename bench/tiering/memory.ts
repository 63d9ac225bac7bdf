import { say } from "../figures/context.ts";
import { residentBytes, sleep } from "../../test/harness/measurement/machine.ts";
import { writeToEach } from "../../test/harness/protocol/every-partition.ts";
import { digits } from "../report/report.ts";
import { makeTopic, type Running } from "../../test/harness/systems/system.ts";
import { report, type Sizes, STORE_DELAY_MS, withBothClusters, withStore } from "./bench.ts";
import { PROMPT_RETENTION, TIERED } from "./history.ts";

const PARTITIONS = 6;

const residentMegabytes = ({ brokers }: Running): number[] => brokers.map(({ pid }) => residentBytes(pid) / 1e6);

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
    }),
  );
