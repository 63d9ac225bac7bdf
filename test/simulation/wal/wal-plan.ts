import { WAL_LIMITS, type WalLimits } from "../../../broker/storage/wal/wal-limits.ts";
import type { SeededRandom } from "../../harness/random.ts";

const KIB = 1024;
const DEFAULT_LIMITS = { ...WAL_LIMITS };

/** How a seed uses the write-ahead log. */
export interface WalPlan {
  readonly limits: WalLimits;
  /** Added to every fsync, so that commits have several entries, and responses overtake them. */
  readonly syncDelayUs: number;
  /** Mean time between two power losses. */
  readonly intervalMs: number;
}

export function walPlanOf(random: SeededRandom): WalPlan {
  const ringBytesMax = random.pick([32, 32, 64, 64, 128, 512]) * KIB;
  // A stream of its own keeps the other choices of the known seeds.
  const queue = random.split("queue");
  return {
    limits: {
      ringBytesMax,
      prewriteBytes: queue.pick([8 * KIB, ringBytesMax]),
      commitBytesMax: Math.min(random.pick([4, 8]) * KIB, ringBytesMax / 8),
      congestedCommitsMin: queue.pick([1, 2]),
      queuedCommitsMax: queue.pick([2, 16]),
      stallMsMax: queue.pick([5, 500]),
      crowdedSyncsMin: queue.pick([1, 16]),
      commitWaitMsMax: queue.pick([5, 3000]),
      entryBytesMax: random.pick([KIB / 2, 3 * KIB, 3 * KIB]),
      heldBytesMax: random.pick([KIB, 64 * KIB]),
      busyLogsMin: 0,
      busyWritesMin: random.pick([1, 5]),
      lapMsMax: random.pick([1000, 3000, 10_000]),
    },
    syncDelayUs: random.pick([0, 2000, 8000]),
    intervalMs: random.pick([2000, 4000]),
  };
}

/** A process runs one seed at a time, so the product needs no option that only the simulator would set. */
export function setWalLimits(plan: WalPlan | null): void {
  Object.assign(WAL_LIMITS, plan?.limits ?? DEFAULT_LIMITS);
}
