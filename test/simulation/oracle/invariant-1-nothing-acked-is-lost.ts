import type { BrokerId } from "#base/ids.ts";
import type { ToController } from "#contract/control.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { checkMember, checkMembers, commit, excuse, firstLacking } from "./committed-records.ts";
import { checkGone, holds } from "./compacted-records.ts";
import {
  discardsLastCopy,
  endOverwritten,
  excuseUndetectableLoss,
  inheritLostEnd,
  leadsWithOnlyCopyDamaged,
  shareLostEnd,
} from "./damage-limits.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import type { Invariant, RowChange } from "./invariant.ts";
import { GONE } from "./record-names.ts";
import type { GoneRecord, ReplicaMirror } from "./replica-mirror.ts";

/**
 * A record acked with acks=all is never lost while a replica that had it keeps its files. Checked where it is decided:
 * whoever may be elected without asking (in-sync and eligible leader replicas) holds every acked record, at each ack,
 * at each change of a row, and at each change of a member's files. When all of them lost their page cache, the one
 * elected lacks only what none of the last known members kept. An unclean election, where the topic allows it, may lose
 * anything. In a compacted topic the last record of each key counts, on each replica: see compacted-records.ts.
 */
export function nothingAckedIsLost(facts: Facts, tellExcused: Invariant["excused"]): Invariant {
  return {
    acked(partition, ack) {
      if (ack.acks !== -1 || ack.baseOffset < 0 || facts.isVolatile(partition.topicId)) return;
      const ids = facts.namesOf(ack.topicId, ack.batch.partition)(ack.batch.bytes, 0);
      for (const [place, id] of ids.entries()) {
        commit(facts, partition, { offset: ack.baseOffset + place, id, isAcked: true });
      }
    },
    brokerSaid: (broker, message) => noteComparedEnds(facts, broker, message),
    rowCommitted(change) {
      checkElected(facts, change, tellExcused);
      // The check of the election needs the records that a resigned leader had lost and overwritten.
      endOverwritten(change.partition);
      if (change.after.leader >= 0 && change.after.leaderEpoch !== change.before?.leaderEpoch) {
        for (const damage of change.partition.damage.values()) damage.comparedEnd = 0;
      }
      shareLostEnd(change);
      excuseUndetectableLoss(facts, change, tellExcused);
      checkMembers(facts, change.partition);
      if (leadsWithOnlyCopyDamaged(facts, change)) facts.leaveFaultModel();
    },
    mirrorCleaned(partition, mirror, records) {
      for (const gone of records) checkRemoved(facts, partition, { mirror, gone });
      if (partition.members.includes(mirror.broker)) checkMember(facts, partition, mirror.broker);
    },
    mirrorChanged(partition, mirror, fromOffset) {
      if (discardsLastCopy(facts, partition, { mirror, fromOffset })) return facts.leaveFaultModel();
      if (partition.members.includes(mirror.broker)) checkMember(facts, partition, mirror.broker);
    },
  };
}

function checkElected(facts: Facts, { partition, before, after }: RowChange, tellExcused: Invariant["excused"]): void {
  if (before === null || after.leader < 0 || after.leaderEpoch === before.leaderEpoch) return;
  const isAlone = after.isr.length === 1 && after.elr.length === 0 && after.lost.length === 0;
  const isUnclean = facts.allowsUnclean(partition.topicId) && isAlone;
  const elected = partition.mirrors.get(after.leader);
  // Also a member may be elected uncleanly: one that lost its page cache left the ISR in the very same commit.
  const wasMember = before.isr.includes(after.leader) || before.elr.includes(after.leader);
  if (isUnclean || !wasMember) endWhereRecovered(partition, { before, after });
  if (!isUnclean && !wasMember) inheritLostEnd(partition, { before, after });
  const offset = firstLacking(facts, partition, after.leader);
  if (wasMember && (!isUnclean || offset === null)) return;
  if (isUnclean) facts.counters.uncleanElections++;
  // What one elected from outside brings is the log from now on, also what an unclean election had given up.
  if (isUnclean || partition.unclean !== null) {
    const from = Math.max(elected?.end ?? 0, partition.adoptableTo);
    partition.unclean = { epoch: after.leaderEpoch, broker: after.leader, from };
  }
  if (offset === null) return;
  if (isUnclean) return lose(offset);
  const keeper = keeperOf(facts, partition, { before, elected, from: offset });
  if (keeper !== null) {
    const isAwaited = [...after.elr, ...after.lost].includes(keeper.broker);
    // The leader lost power after it had reported its log end. Nothing is excused: the next election is checked.
    if (facts.unsettled.has(after.leader) && isAwaited) return;
    facts.fail(
      1,
      `${partition.name} elected ${after.leader}, which lacks offset ${keeper.offset}; ${keeper.broker} kept it`,
    );
  } else if (facts.counters.powerLosses === 0) {
    facts.fail(1, `${partition.name} lost offset ${offset} although the power never went`);
  } else if (elected?.idAt(offset) === GONE) {
    facts.fail(
      1,
      `${partition.name} elected ${after.leader}, which compacted offset ${offset} and lost what took its place`,
    );
  } else lose(offset);

  function lose(from: number): void {
    excuse(facts, partition, from);
    tellExcused?.(partition, from);
  }
}

/** Notes the log ends for which a replica may be elected. A follower with a conflict has the record at `from`. */
function noteComparedEnds(facts: Facts, broker: number, message: ToController): void {
  if (message.type === "logConflict") {
    const { topicId, partition, from } = message.conflict;
    const damage = facts.partition(topicId, partition).damage.get(broker);
    if (damage !== undefined) damage.comparedEnd = from + 1;
  }
  for (const { topicId, partition, logEnd } of message.type === "logEnds" ? message.ends : []) {
    const known = facts.partition(topicId, partition);
    const damage = known.damage.get(broker);
    if (damage !== undefined && known.row?.leader === -1) damage.comparedEnd = logEnd;
  }
}

/**
 * A replica that was recovered after the end of its log was destroyed leads with the recovered log. Recovery follows a
 * restart, or a storage error in the same process.
 */
function endWhereRecovered(partition: PartitionFacts, rows: { before: PartitionRow; after: PartitionRow }): void {
  const broker = rows.after.leader;
  const damage = partition.damage.get(broker);
  const hasFailed = ({ damaged = [] }: PartitionRow): boolean =>
    damaged.some((one) => one.broker === broker && one.failure !== undefined);
  const isReopened = hasFailed(rows.before) && !hasFailed(rows.after);
  if (damage === undefined || !(damage.hasRecovered || isReopened)) return;
  const reported = partition.row?.damaged?.find((one) => one.broker === broker)?.ranges.at(-1)?.to ?? 0;
  damage.endAt(Math.max(partition.mirrors.get(broker)?.end ?? 0, reported, damage.comparedEnd));
}

/** A last known member that has a committed record which the elected replica lacks. */
function keeperOf(
  facts: Facts,
  partition: PartitionFacts,
  { before, elected, from }: { before: PartitionRow; elected: ReplicaMirror | undefined; from: number },
): { broker: BrokerId; offset: number } | null {
  const members = [...before.isr, ...before.elr, ...before.lost];
  for (let offset = from; offset < partition.committed.length; offset++) {
    const id = partition.committed[offset];
    if (id === undefined || holds(facts, partition, { mirror: elected, offset, id })) continue;
    const broker = members.find(
      (member) => partition.mirrors.get(member)?.idAt(offset) === id && !partition.isMissing(member, offset),
    );
    if (broker !== undefined) return { broker, offset };
  }
  return null;
}

function checkRemoved(
  facts: Facts,
  partition: PartitionFacts,
  what: { mirror: ReplicaMirror; gone: GoneRecord },
): void {
  const { offset, batch } = what.gone;
  // Repair fills destroyed offsets below the log start with placeholders, also in a compacted log. Before that, it
  // resolves the transactions that are open at the gap, whose earlier records are below the log start too.
  const gapAt = partition.damage.get(what.mirror.broker)?.firstMissingFrom(offset) ?? null;
  const isDeleted = gapAt !== null && (gapAt === offset || batch.isTransactional) && partition.isDeletedAt(gapAt);
  if (partition.isCompacted && !isDeleted) {
    // A repair copies what another replica has compacted, and that replica was checked.
    const isCopied = partition.isMissing(what.mirror.broker, offset) && partition.goneIn[offset] !== undefined;
    if (!isCopied) checkGone(facts, partition, what);
    return;
  }
  partition.goneIn[offset] = batch.leaderEpoch;
  if (partition.destroyed.has(offset)) return void facts.counters.skippedRecords++;
  if (partition.isDeletedAt(offset)) return;
  facts.fail(
    1,
    `${partition.name}: broker ${what.mirror.broker} skipped offset ${offset}, of which an intact copy existed`,
  );
}
