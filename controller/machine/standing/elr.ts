import type { BrokerId } from "#base/ids.ts";
import { NO_BROKERS } from "#contract/packed-partitions.ts";
import { isEligible, isUncompared } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";

/** The replicas that may lead a partition, now or when their broker returns. */
export interface Membership {
  readonly isr: readonly BrokerId[];
  readonly elr: readonly BrokerId[];
  readonly lost: readonly BrokerId[];
}

export interface IsrChange {
  /** The new in-sync replicas, before the brokers of the two lists below are removed. */
  readonly isr: readonly BrokerId[];
  /** Brokers that lost their page cache: they may lack records that they had acknowledged. */
  readonly notWhole?: readonly BrokerId[];
  /** Brokers that returned with an empty disk, or left the cluster. */
  readonly gone?: readonly BrokerId[];
}

/**
 * Computes the eligible leader replicas after a change of the ISR. While the ISR is smaller than minIsr, the high
 * watermark does not advance. A replica that leaves the ISR during that time still has every committed record, so it
 * may lead.
 *
 * @returns isr, elr and lost, each in assignment order. Source: KIP-966. Invariant: with at least minIsr replicas in
 *   the ISR, elr and lost are empty.
 */
export function settleMembership(row: PartitionRow, change: IsrChange): Membership {
  const notWhole = change.notWhole ?? NO_BROKERS;
  const gone = change.gone ?? NO_BROKERS;
  const isOut = (broker: BrokerId): boolean => notWhole.includes(broker) || gone.includes(broker);
  const members = row.replicas.filter((broker) => change.isr.includes(broker) && !isOut(broker));
  // An ISR needs a member that can lead. Otherwise its members wait in the ELR for log comparison.
  const isr = members.every((broker) => isUncompared(row, broker)) ? NO_BROKERS : members;
  if (isr.length >= row.minIsr) return { isr, elr: NO_BROKERS, lost: NO_BROKERS };
  const wasEligible = (broker: BrokerId): boolean => isEligible(row, broker);
  const elr = row.replicas.filter((broker) => wasEligible(broker) && !isr.includes(broker) && !isOut(broker));
  const lost = row.replicas.filter(
    (broker) =>
      !isr.includes(broker) &&
      !gone.includes(broker) &&
      (row.lost.includes(broker) || (notWhole.includes(broker) && wasEligible(broker))),
  );
  return { isr, elr, lost };
}
