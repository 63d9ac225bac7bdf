import { expectedFrom } from "./committed-records.ts";
import { holds } from "./compacted-records.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import { causeOf, type Evidence, type LedgerRecord, type LostRecords, noLostRecords } from "./ledger.ts";
import { evidenceOf } from "./ledger-evidence.ts";

/**
 * Compares every ledger with the leader's final log, and fails the run for a missing entry that has no excuse.
 * @param isHealed  false if the run was cut short. Only the entries that an election has discarded are judged then.
 */
export function judgeLedgers(facts: Facts, { isHealed }: { isHealed: boolean }): LostRecords {
  const lost = noLostRecords();
  for (const partition of facts.partitions.values()) {
    if (partition.isDeleted || facts.isVolatile(partition.topicId)) continue;
    for (const record of partition.ledger.entries) {
      if ((!isHealed && record.loss === null) || !isMissing(facts, partition, record)) continue;
      const evidence = record.loss ?? record.skip ?? evidenceOf(facts, partition, { record, permit: null });
      const cause = causeOf(evidence);
      if (cause !== null) lost[cause]++;
      // The earliest violation is reported, because it may have caused the others.
      if (cause !== "unexcused" || (facts.violation !== null && facts.violation.atMs <= evidence.atMs)) continue;
      const what = `${partition.name} (${facts.nameOf(partition.topicId)}) lost offset ${record.offset}`;
      const text = `${what} of leader epoch ${record.leaderEpoch}: ${objectionTo(evidence)}`;
      facts.violation = { invariant: 1, text, atMs: evidence.atMs };
    }
  }
  return lost;
}

function isMissing(facts: Facts, partition: PartitionFacts, record: LedgerRecord): boolean {
  const { offset, id, loss } = record;
  const mirror = partition.mirrors.get(partition.row?.leader ?? -1);
  if (mirror?.idAt(offset) === id) return false;
  if (loss !== null || partition.wasDestroyed(record)) return true;
  return offset >= expectedFrom(partition, mirror) && !holds(facts, partition, { mirror, offset, id });
}

function objectionTo({ heldBy, deletedBy, mustBeSynced, present }: Evidence): string {
  const ignored = heldBy.filter((broker) => present.includes(broker));
  if (ignored.length > 0) return `brokers [${ignored.join()}] had an intact copy, and were present at the election`;
  if (heldBy.length > 0) return `brokers [${heldBy.join()}] had an intact copy, and no lossy election was permitted`;
  if (deletedBy.length > 0) return `brokers [${deletedBy.join()}] had deleted an intact copy`;
  return mustBeSynced ? "it had to be synced" : "no broker lost power after it was written";
}
