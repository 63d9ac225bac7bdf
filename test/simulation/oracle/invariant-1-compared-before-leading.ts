import type { Facts } from "./facts.ts";
import type { Invariant } from "./invariant.ts";

/**
 * A crashed broker may have lost a log end without a trace. Log comparison follows its registration, so at that time
 * it must not lead a partition that has other members. The ledger would notice only the rare runs that lose records.
 */
export function comparedBeforeLeading(facts: Facts): Invariant {
  return {
    brokerCommitted({ id, incarnation }, before) {
      if (before === undefined || before.incarnation === incarnation || facts.askedToStop.has(before.incarnation))
        return;
      for (const { name, row, members, isDeleted } of facts.partitions.values()) {
        if (isDeleted || row?.leader !== id || members.length === 1) continue;
        facts.fail(1, `${name}: broker ${id} leads after a crash, although its log was not compared`);
      }
    },
  };
}
