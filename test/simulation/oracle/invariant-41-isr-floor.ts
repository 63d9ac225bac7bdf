import type { BrokerId } from "#base/ids.ts";
import { isDamaged } from "#contract/partition-damage.ts";
import type { Facts } from "./facts.ts";
import type { Invariant, RowChange } from "./invariant.ts";

interface PendingChange extends RowChange {
  /** The brokers that the rest of the commit fences. The same commit may unfence them again. */
  readonly fenced: BrokerId[];
}

/** A demotion shrinks no ISR below min ISR or below two. A demoted follower may still leave for another cause. */
export function demotionKeepsIsrFloor(facts: Facts): Invariant {
  /** The ISRs that leaders have proposed, each with its partition and partition epoch. */
  const proposed = new Set<string>();
  const keyOf = (
    base: { topicId: string; partition: number; partitionEpoch: number },
    isr: readonly number[],
  ): string => `${base.topicId}/${base.partition}/${base.partitionEpoch}/${isr.toSorted((a, b) => a - b).join()}`;
  /** Checked at the end of their commit, which may also fence the follower. */
  const changes: PendingChange[] = [];

  const check = ({ partition, before, after, fenced }: PendingChange): void => {
    if (before?.leaderEpoch !== after.leaderEpoch || proposed.has(keyOf(before, after.isr))) return;
    for (const id of before.isr) {
      const broker = facts.registry.get(id);
      if (broker?.demotion === undefined || after.isr.includes(id)) continue;
      const isRunning = facts.registered.has(id) && !broker.isFenced && !broker.isShuttingDown;
      if (!isRunning || fenced.includes(id) || !after.replicas.includes(id) || isDamaged(after, id)) continue;
      facts.counters.demotedFollowers++;
      if (after.isr.length >= Math.max(after.minIsr, 2)) continue;
      facts.fail(41, `${partition.name}: the demotion of broker ${id} shrinks the ISR to [${after.isr.join()}]`);
    }
  };
  return {
    brokerSaid(_, message) {
      if (message.type !== "isrProposal") return;
      const isr = message.isr.map(({ broker }) => broker);
      proposed.add(keyOf(message, isr));
    },
    brokerCommitted({ id, demotion, isFenced }, before) {
      if (demotion !== undefined && before?.demotion === undefined) facts.counters.demotions++;
      if (isFenced) for (const { fenced } of changes) fenced.push(id);
    },
    rowCommitted: (change) => void changes.push({ ...change, fenced: [] }),
    commitLanded() {
      for (const change of changes.splice(0)) check(change);
    },
  };
}
