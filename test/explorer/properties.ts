import type { LeaderEpoch, Offset } from "#base/ids.ts";
import { lossResultOf, pendingCheckOf } from "#contract/loss-check.ts";
import { keepReasonOf, UNEXAMINED_COPY } from "#contract/removed-copies.ts";
import { isUncompared } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Event } from "../../controller/machine/events.ts";
import { waitsOf } from "../../controller/machine/offline-partitions.ts";
import { isReassigning, targetOf } from "../../controller/machine/reassignment.ts";
import { isDemoted } from "../../controller/machine/state.ts";
import { reassignmentObstacle } from "../../controller/moves/stall-causes.ts";
import { endOf, has, hasIntact, includes, type Log, lastEpochOf, type RecordId, recordsOf } from "./log.ts";
import { type Broker, type CommittedRecord, isConnected, type Limit, type World } from "./world.ts";

/** The promises of docs/guarantees.md. */
export const PROPERTIES = {
  kept: "a committed record that a broker has intact stays in the partition",
  reported: "a committed record leaves the partition only after a loss was reported",
  disclosed: "no loss check denies that a committed record has left the partition",
  exportable: "a broker sets a committed record aside before it deletes a copy that the leader lacks",
  deleted: "no leader shows a record whose deletion was confirmed",
  replaced: "no leader shows an older record in place of a committed record that was deleted",
  redundant: "a demotion shrinks no ISR below min ISR or below two, and elects only a compared ISR or ELR member",
  available: "without further faults, the partition gets a working leader or names what it waits for",
} as const;

export type Property = keyof typeof PROPERTIES;

export class Violation extends Error {
  readonly property: Property;

  constructor(property: Property, detail: string) {
    super(detail);
    this.property = property;
  }
}

interface Election {
  readonly before: PartitionRow;
  readonly event: Event;
}

const nameOf = ({ epoch, offset }: RecordId): string => `offset ${offset} of leader epoch ${epoch}`;

const hasPending = ({ pending }: Broker, record: RecordId): boolean =>
  pending !== null && includes(pending.records, record);

const holds = (broker: Broker, record: RecordId): boolean =>
  hasIntact(broker.log, record) || hasPending(broker, record);

/** Whether the pending copies of running brokers lead from the leader's log end to this record, in one leader epoch. */
function continuesWithoutGap(world: World, { epoch, offset }: RecordId): boolean {
  const { log } = world.broker(world.row.leader);
  for (let at = endOf(log); at < offset; at++) {
    if (!world.brokers.some((one) => isConnected(one) && hasPending(one, { epoch, offset: at }))) return false;
  }
  return epoch === lastEpochOf(log);
}

const endsWait = (event: Event): boolean =>
  event.kind === "uncleanElectionRequested" || (event.kind === "logEndsReported" && event.expired !== null);

/** The limit of docs/guarantees.md that permits the election of a leader without this record; null if none does. */
function limitOf(world: World, record: CommittedRecord, { before, event }: Election): Limit | null {
  const { row } = world;
  const isForced = event.kind === "uncleanElectionRequested";
  const canExtend = !isForced && continuesWithoutGap(world, record);
  const holders = world.brokers.filter((one) => hasIntact(one.log, record) || (canExtend && hasPending(one, record)));
  // Limit 7: every last in-sync replica has lost the record, and nothing shows it.
  const isShared = !holders.some(({ id }) => [...before.isr, ...before.elr, ...before.lost].includes(id));
  if (record.hasVanished && isShared && row.lossyEpoch !== row.leaderEpoch) return "sharedLoss";
  // Limit 6: the record follows a gap that the elected log does not fill.
  if (holders.length === 0) return "afterGap";
  if (holders.some(isConnected)) return null;
  // Limit 1: only absent replicas have the record, and the wait for them has expired or was ended.
  if (endsWait(event)) return "lateReplica";
  // "Waits": the copies exist only because their brokers were down when they should have deleted them.
  return holders.every(({ wasSpare }) => wasSpare) ? "spareCopy" : null;
}

/** The leader epoch that a log shows at a deleted record's offset; null if it shows none, or a later one. */
function returnedEpochOf({ epochs, logStart }: Log, { epoch, offset }: RecordId): LeaderEpoch | null {
  const shown = offset < logStart ? undefined : epochs[offset];
  return shown !== undefined && shown <= epoch ? shown : null;
}

/** Like a record, a deletion is kept only while a replica has it, and the election may wait for that replica. */
function isDeletionUnknown(world: World, { offset }: RecordId, event: Event): boolean {
  const witnesses = world.brokers.filter(({ log }) => log.logStart > offset);
  if (witnesses.some(isConnected)) return false;
  return endsWait(event) || witnesses.every(({ wasSpare }) => wasSpare);
}

const isrFloorOf = ({ minIsr }: PartitionRow): number => Math.max(minIsr, 2);

function checkDemotionStep(row: PartitionRow, { before, event }: Election): void {
  if (event.kind !== "demotedFollowersFound" && event.kind !== "demotedLeadersStuck") return;
  if (row.isr.length < Math.min(before.isr.length, isrFloorOf(row))) {
    throw new Violation("redundant", `the ISR shrinks to brokers ${row.isr.join()}`);
  }
  const wasEligible = [...before.isr, ...before.elr].includes(row.leader) && !isUncompared(before, row.leader);
  if (row.leader !== before.leader && !wasEligible) throw new Violation("redundant", `broker ${row.leader} is elected`);
}

/** The controller has changed the row. */
export function noteRow(world: World, election: Election): void {
  const { row } = world;
  checkDemotionStep(row, election);
  if (world.hasDiscarded && lossResultOf(row) === "none") throw new Violation("disclosed", "a record was set aside");
  for (const broker of world.brokers) {
    broker.wasSpare =
      row.removed.includes(broker.id) && (broker.wasSpare || keepReasonOf(row, UNEXAMINED_COPY) === "comparisonDue");
  }
  if (row.leader < 0 || (world.broker(row.leader).outage !== null && election.event.kind !== "brokerRegistered"))
    return;
  const isElection = row.leaderEpoch !== election.before.leaderEpoch;
  world.ledger = world.ledger.map((record) => {
    if (has(world.broker(row.leader).log, record)) return record;
    const isReported = record.isReported || ((row.lossyEpoch ?? -1) > record.epoch && lossResultOf(row) !== "none");
    return { ...record, isReported, limit: record.limit ?? (isElection ? limitOf(world, record, election) : null) };
  });
  if (!isElection) return;
  world.deleted = world.deleted.map((record) => {
    const isMissed = world.broker(row.leader).log.logStart <= record.offset;
    return isMissed && isDeletionUnknown(world, record, election.event) ? { ...record, deletion: "unknown" } : record;
  });
}

/** A log conflict can still restore a record that the leader lacks. After `cause`, nothing can. */
function checkLeaving(record: CommittedRecord, cause: string): void {
  if (record.limit === null) throw new Violation("kept", `${cause}, and no documented limit applies`);
  if (!record.isReported && record.limit !== "sharedLoss") throw new Violation("reported", cause);
}

/** The leader has raised its high watermark from `previous`. */
export function noteCommits(world: World, leader: Broker, previous: Offset): void {
  for (const record of recordsOf(leader.log).filter(({ offset }) => offset >= previous)) {
    if (record.offset >= leader.highWatermark || includes(world.deleted, record)) continue;
    // A record that is committed again is no longer covered by the limit under which it had left.
    const known = world.ledger.find((one) => includes([one], record));
    if (known?.limit === null) continue;
    world.ledger = world.ledger.filter((one) => one !== known);
    for (const replaced of world.ledger.filter(({ offset }) => offset === record.offset)) {
      checkLeaving(replaced, `broker ${leader.id} commits another record in place of ${nameOf(replaced)}`);
    }
    world.ledger = [...world.ledger, { ...record, hasVanished: false, isReported: false, limit: null }];
  }
}

export function noteDeletion(world: World, records: readonly RecordId[]): void {
  // A late replica may delete a record that has left the partition under a limit.
  const departed = world.ledger.filter(({ limit }) => limit !== null);
  for (const record of records.filter((one) => !includes(world.deleted, one))) {
    world.deleted = [...world.deleted, { ...record, deletion: includes(departed, record) ? "unknown" : "started" }];
  }
  world.ledger = world.ledger.filter((record) => !includes(records, record));
}

/** Every replica that may lead next hides the offsets below `lowWatermark`. */
export function noteLowWatermark(world: World, { leaderEpoch }: PartitionRow, lowWatermark: Offset): void {
  // A lossy election has passed over this leader, which is a late replica although it still runs.
  if (leaderEpoch < (world.row.lossyEpoch ?? -1)) return;
  world.deleted = world.deleted.map((record) =>
    record.offset < lowWatermark && record.epoch <= leaderEpoch ? { ...record, deletion: "confirmed" } : record,
  );
}

/** Checks what the current leader shows at the offsets of deleted records. */
export function checkDeletions(world: World): void {
  const leader = world.leaderOf(world.row);
  if (leader === null) return;
  for (const record of world.deleted) {
    const epoch = returnedEpochOf(leader.log, record);
    if (epoch === null || record.deletion === "unknown") continue;
    const cause = `leader ${leader.id} shows ${nameOf({ epoch, offset: record.offset })}`;
    if (epoch < record.epoch) throw new Violation("replaced", `${cause} in place of ${nameOf(record)}`);
    if (record.deletion === "confirmed") throw new Violation("deleted", cause);
  }
}

/** Checks the copies that a step other than a fault has deleted. */
export function checkDiscards(world: World, { before }: { before: World }): void {
  for (const record of world.ledger) {
    for (const broker of world.brokers) {
      if (!holds(before.broker(broker.id), record) || holds(broker, record)) continue;
      const isLed = world.brokers.some(({ leadership, log }) => leadership !== null && has(log, record));
      const isRedundant = world.brokers.some(({ log }) => hasIntact(log, record));
      if (has(broker.log, record) || (isLed && isRedundant)) continue;
      const cause = `broker ${broker.id} deletes ${nameOf(record)}`;
      checkLeaving(record, cause);
      const isSetAside = includes(world.setAside, record);
      if (record.limit === "sharedLoss") continue;
      if (!isSetAside) throw new Violation("exportable", cause);
      if (lossResultOf(world.row) === "none") throw new Violation("disclosed", cause);
      world.hasDiscarded ||= world.row.lossCheck !== undefined;
    }
  }
}

/** Limits 2 and 5: nothing is promised for a record without an intact copy. */
export function forgetDestroyed(world: World): void {
  world.ledger = world.ledger.filter((record) => world.brokers.some((broker) => holds(broker, record)));
}

/** Checks a state in which the cluster takes no further step automatically. */
export function checkAtRest(world: World): void {
  const { row, state, brokers } = world;
  const expect = (isMet: boolean, detail: string): void => {
    if (!isMet) throw new Violation("available", detail);
  };
  if (row.leader < 0) return expect(waitsOf(state)(row).brokers.length > 0, "the offline partition awaits no broker");
  const leader = world.leaderOf(row);
  if (leader === null) return expect(false, `broker ${row.leader} does not lead`);
  expect(!isReassigning(row) || reassignmentObstacle(state, row, () => false) !== null, "a stalled move has no cause");
  for (const record of brokers.every(isConnected) ? world.ledger : []) {
    if (!has(leader.log, record)) checkLeaving(record, `every broker runs, and the leader lacks ${nameOf(record)}`);
  }
  const running = row.replicas.map((id) => world.broker(id)).filter(isConnected);
  // Limit 5: status names the damaged offsets that no running broker can supply.
  const isUnrepairable = ({ log: { epochs, damagedOffset: offset } }: Broker): boolean =>
    offset !== null &&
    !brokers.some((one) => isConnected(one) && hasIntact(one.log, { epoch: epochs[offset]!, offset }));
  if (running.some(isUnrepairable)) return expect(row.damaged !== undefined, "damage is not reported");
  expect(
    running.every(({ log }) => log.damagedOffset === null),
    "a replica stays damaged",
  );
  const undemoted = row.isr.filter((id) => !isDemoted(state, id));
  const isSpare = ({ id }: Pick<Broker, "id">): boolean => isDemoted(state, id) && undemoted.length >= isrFloorOf(row);
  expect(!row.isr.some((id) => isSpare({ id })), "a demoted replica stays in an ISR that can spare it");
  expect(
    running.every((one) => row.isr.includes(one.id) || isSpare(one)),
    "a running replica stays out of sync",
  );
  if (row.isr.length >= row.minIsr) expect(leader.highWatermark === endOf(leader.log), "a record stays uncommitted");
  if (!brokers.every(isConnected)) return;
  expect(pendingCheckOf(row) === null, "a loss check stays pending");
  // A move to a demoted broker waits for the end of the demotion, and names that cause.
  const isTargetDemoted = targetOf(row).some((id) => isDemoted(state, id));
  expect(isTargetDemoted || (!isReassigning(row) && row.removed.length === 0), "a move stays incomplete");
  // A replica compares its pending copy once it is in the ISR, so a demoted replica keeps the copy until then.
  const hasComparedPending = brokers.every((one) => one.pending === null || isSpare(one));
  expect(row.uncompared === undefined && hasComparedPending, "a copy stays uncompared");
}
