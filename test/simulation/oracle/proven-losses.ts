import type { PartitionFacts } from "./facts.ts";
import type { RowChange } from "./invariant.ts";

/* What the simulated disks prove about lost records. A broker that hides a loss, or invents one, changes nothing. */

const endOf = ({ mirrors }: PartitionFacts, broker: number): number => mirrors.get(broker)?.end ?? 0;

/** Whether the replica's log ends below the high watermark that its own disk had checkpointed. */
export const isProvenShort = (partition: PartitionFacts, broker: number): boolean =>
  endOf(partition, broker) < (partition.provenEnds.get(broker) ?? 0);

/** Whether a last in-sync replica has lost committed records. */
export const hasShortLog = (partition: PartitionFacts): boolean =>
  (partition.row?.lost ?? []).some(
    (broker) =>
      endOf(partition, broker) < partition.committed.length ||
      isProvenShort(partition, broker) ||
      (partition.damage.get(broker)?.firstMissingFrom(0) ?? null) !== null,
  );

/** A replica that follows a leader replaces its high watermark with the leader's. */
export function endProvenLosses({ partition, before, after }: RowChange): void {
  if (before === null || after.leader < 0) return;
  if (after.leaderEpoch !== before.leaderEpoch) partition.provenEnds.clear();
  for (const broker of after.isr) if (!before.isr.includes(broker)) partition.provenEnds.delete(broker);
}
