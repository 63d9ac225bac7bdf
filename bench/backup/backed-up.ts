import { sleep } from "../../test/harness/measurement/machine.ts";
import { type Running, until } from "../../test/harness/systems/system.ts";
import { clusterMetricOf, metricOf, type Sizes as TieringSizes } from "../tiering/bench.ts";

export type Sizes = Pick<TieringSizes, "rounds" | "windowMs" | "historyBytes">;

/** Longer than the default interval between restore points. */
const QUIET_MS = 6000;

/** The age of the oldest committed change that no complete restore point covers. */
export async function ageSecondsOf({ brokers }: Running): Promise<number> {
  return Math.max(...(await Promise.all(brokers.map((broker) => metricOf(broker, "tidemark_backup_age_seconds")))));
}

/** Waits until a restore point covers everything, and no upload has ended for a while. */
export async function untilBackedUp(running: Running): Promise<void> {
  const uploaded = (): Promise<number> => clusterMetricOf(running, "tidemark_object_store_uploaded_bytes_total");
  await until(
    "the end of the backup",
    async () => {
      const beforeBytes = await uploaded();
      await sleep(QUIET_MS);
      return ((await ageSecondsOf(running)) === 0 && (await uploaded()) === beforeBytes) || undefined;
    },
    { limitMs: 900_000 },
  );
}
