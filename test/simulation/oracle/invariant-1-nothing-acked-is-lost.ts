import type { ToController } from "#contract/control.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { checkMember, checkMembers, commit, discard, firstLacking } from "./committed-records.ts";
import { checkGone } from "./compacted-records.ts";
import { ElectionPermits } from "./election-permits.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import type { Invariant, RowChange } from "./invariant.ts";
import { knowsDeletions } from "./invariant-1-deleted-stays-deleted.ts";
import type { LedgerRecord, PermittedElection } from "./ledger.ts";
import { evidenceOf, holdersOf } from "./ledger-evidence.ts";
import { noteLossyElection } from "./lossy-elections.ts";
import { GONE } from "./record-names.ts";
import { noteRecoveryTruncation } from "./recovery-truncations.ts";
import type { GoneRecord, ReplicaMirror } from "./replica-mirror.ts";

/**
 * A record acked with acks=all is never lost while a replica that had it keeps its files. Checked where it is decided:
 * every member of the ISR and the ELR must have every acknowledged record. That is checked at each acknowledgement,
 * at each change of a row, and at each change of a member's files. If any other replica is elected, the ledger
 * notes the records that it lacks, and ledger-verdict.ts judges them at the end of the run.
 * In a compacted topic the last record of each key counts, on each replica: see compacted-records.ts.
 */
export function nothingAckedIsLost(facts: Facts, tellExcused: Invariant["excused"]): Invariant {
  const permits = new ElectionPermits(facts);
  /** The latest election that discarded committed records. */
  const discarded = new Map<PartitionFacts, DiscardedRecords>();
  return {
    acked(partition, ack) {
      if (ack.acks !== -1 || ack.baseOffset < 0 || facts.isVolatile(partition.topicId)) return;
      const ids = facts.namesOf(ack.topicId, ack.batch.partition)(ack.batch.bytes, 0);
      for (const [place, id] of ids.entries()) {
        commit(facts, partition, { offset: ack.baseOffset + place, id, isAcked: true });
      }
    },
    brokerSaid(broker, message) {
      permits.brokerSaid(broker, message);
      noteComparedEnds(facts, broker, message);
    },
    rowCommitted(change) {
      const { partition } = change;
      const permit = permits.electionOf(change);
      if (isLossyElection(change)) {
        const offset = firstDiscarded(facts, change, permit);
        if (offset !== null) {
          discard(facts, partition, { offset, permit });
          discarded.set(partition, { leaderEpoch: change.after.leaderEpoch, records: facts.losses.at(-1)!.records });
        }
        noteLossyElection(partition, { atMs: facts.nowMs, knowsDeletions: knowsDeletions(facts, change) });
        if (offset !== null) tellExcused?.(partition, offset);
      }
      if (hidesLoss(facts, change, discarded.get(partition))) {
        facts.fail(1, `${partition.name}: an election discarded committed records, but is reported to have lost none`);
      }
      // A replica that has left the ISR and the ELR must have the committed records again before it returns.
      for (const [broker, { overwritten }] of partition.damage) {
        if (!partition.members.includes(broker)) overwritten.clear();
      }
      if (change.after.leader >= 0 && change.after.leaderEpoch !== change.before?.leaderEpoch) {
        for (const damage of change.partition.damage.values()) damage.comparedEnd = 0;
      }
      checkMembers(facts, partition);
    },
    mirrorCleaned(partition, mirror, records) {
      for (const gone of records) checkRemoved(facts, partition, { mirror, gone });
      if (partition.members.includes(mirror.broker)) checkMember(facts, partition, mirror.broker);
    },
    mirrorChanged(partition, mirror, fromOffset) {
      noteRecoveryTruncation(facts, partition, { mirror, fromOffset });
      if (partition.members.includes(mirror.broker)) checkMember(facts, partition, mirror.broker);
    },
  };
}

interface DiscardedRecords {
  readonly leaderEpoch: number;
  readonly records: readonly LedgerRecord[];
  /** The loss check has ended with `none`, and no later leader has been checked yet. */
  awaitsLeader?: boolean;
}

/**
 * Whether the row wrongly reports that an election has lost nothing. The report is true if a later leader has every
 * discarded record, as when the elected replica lost power before it could lead. Until the controller learns of that
 * power loss, another eligible replica must have the records, and the next leader is checked.
 */
function hidesLoss(facts: Facts, { partition, before, after }: RowChange, discarded?: DiscardedRecords): boolean {
  const isCleared = (row: PartitionRow | null): boolean =>
    row?.lossCheck?.result === "none" && row.lossCheck.leaderEpoch === discarded?.leaderEpoch;
  if (discarded === undefined || !isCleared(after)) return false;
  const hasAll = (broker: number): boolean =>
    discarded.records.every((record) => holdersOf(partition, record).includes(broker));
  const isLaterLeader = after.leader >= 0 && after.leaderEpoch !== discarded.leaderEpoch;
  if (isCleared(before) && !(discarded.awaitsLeader && isLaterLeader)) return false;
  discarded.awaitsLeader = !isLaterLeader;
  if (isLaterLeader) return !hasAll(after.leader);
  return !facts.unsettled.has(after.leader) || !after.elr.some(hasAll);
}

type Election = RowChange & { readonly before: PartitionRow };

function isLossyElection(change: RowChange): change is Election {
  const { before, after } = change;
  if (before === null || after.leader < 0 || after.leaderEpoch === before.leaderEpoch) return false;
  // A member may be elected as lossy too: it has lost its page cache, and left the ISR in the same commit.
  return ![...before.isr, ...before.elr].includes(after.leader) || after.lossyEpoch === after.leaderEpoch;
}

/** Follows a lossy election. Returns the first committed offset that it discards; null if there is none. */
function firstDiscarded(
  facts: Facts,
  { partition, before, after }: Election,
  permit: PermittedElection | null,
): number | null {
  const { leader, leaderEpoch } = after;
  const elected = partition.mirrors.get(leader);
  endWhereRecovered(partition, { before, after });
  if (permit !== null) {
    facts.counters[`${permit.permit}s`]++;
    partition.ledger.permits.push(permit);
  }
  // The elected log is authoritative, also where it restores records that an earlier election had discarded.
  if (permit !== null || partition.unclean !== null) {
    const from = Math.max(elected?.end ?? 0, partition.adoptableTo);
    partition.unclean = { epoch: leaderEpoch, broker: leader, from };
  }
  const offset = firstLacking(facts, partition, leader);
  if (offset === null || permit !== null) return offset;
  if (facts.unsettled.has(leader)) {
    // The leader lost power after it had reported its log end. The next election must keep what still has a copy.
    const keptTo = partition.ledger.latest.findLastIndex((one) => one && holdersOf(partition, one).length > 0) + 1;
    return keptTo < partition.committed.length ? Math.max(offset, keptTo) : null;
  }
  if (elected?.idAt(offset) === GONE) {
    facts.fail(1, `${partition.name} elected ${leader}, which compacted offset ${offset} and lost what took its place`);
  }
  return offset;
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

function checkRemoved(
  facts: Facts,
  partition: PartitionFacts,
  what: { mirror: ReplicaMirror; gone: GoneRecord },
): void {
  const { offset, batch } = what.gone;
  // Repair fills destroyed offsets below the log start with placeholders, also in a compacted log. Before that, it
  // resolves the transactions that are open at the gap, whose earlier records are below the log start too.
  const damage = partition.damage.get(what.mirror.broker);
  const gapAt = damage?.firstMissingFrom(offset) ?? null;
  const isDeleted =
    gapAt !== null &&
    (gapAt === offset || batch.isTransactional) &&
    partition.wasDeleted({ offset: gapAt, leaderEpoch: damage?.epochOfMissing(gapAt) });
  if (partition.isCompacted && !isDeleted) {
    // A repair copies what another replica has compacted, and that replica was checked.
    const isCopied = partition.isMissing(what.mirror.broker, offset) && partition.goneIn[offset] !== undefined;
    if (!isCopied) checkGone(facts, partition, what);
    return;
  }
  partition.goneIn[offset] = batch.leaderEpoch;
  const place = { offset, leaderEpoch: batch.leaderEpoch };
  const record = partition.ledger.find(place);
  if (record !== undefined && partition.wasDestroyed(record)) {
    record.skip ??= evidenceOf(facts, partition, { record, permit: null });
    facts.counters.skippedRecords++;
    return;
  }
  if (partition.wasDeleted(place)) return;
  facts.fail(
    1,
    `${partition.name}: broker ${what.mirror.broker} skipped offset ${offset}, of which an intact copy existed`,
  );
}
