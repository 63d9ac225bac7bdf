import { FIRST_OFFSET, type LeaderEpoch, lowerOffset, plusRecords } from "#base/ids.ts";
import { keepReasonOf, replicaShortageOf } from "#contract/removed-copies.ts";
import {
  type Comparison,
  comparisonOf,
  epochRangesOf,
  keptFrom,
  lossSince,
  mustKeepBatch,
} from "../../../broker/replication/discard-rule.ts";
import { PARTITION } from "../controller.ts";
import {
  copyStartOf,
  deletedBelow,
  expiredOnFollower,
  endOf,
  hasIntact,
  intactRecordsOf,
  recordsOf,
  synced,
  viewOf,
  withoutDeletedSegments,
} from "../log.ts";
import { submit } from "../metadata.ts";
import { noteDeletion } from "../properties.ts";
import { type Broker, emptyBroker, isConnected, type Step, type World } from "../world.ts";

/** The background work of a running broker on its files: retention, repair, pending copies and removed replicas. */
export function* copySteps(world: World, broker: Broker): Generator<Step> {
  const { id, log, pending } = broker;
  const row = world.rowOf(broker);
  const leader = world.leaderOf(row);
  if ((world.budget.retentions ?? 0) > 0 && row.replicas.includes(id)) yield* retentionSteps(broker);
  if (copyStartOf(log) < log.logStart) {
    const label = (): string => `broker ${id} removes the segments below its log start`;
    yield { label, run: (next) => void (next.broker(id).log = withoutDeletedSegments(log)) };
  }
  if (canRepair(world, broker)) {
    const label = (): string => `broker ${id} repairs offset ${log.damagedOffset}`;
    yield { label, isAutomatic: true, run: (next) => void (next.broker(id).log = { ...log, damagedOffset: null }) };
  }
  if (pending !== null && row.isr.includes(id) && (leader === broker || leader?.leadership!.followers[id]!.isAligned)) {
    yield {
      label: () => `broker ${id} compares its pending copy with its log`,
      isAutomatic: true,
      run(next) {
        next.broker(id).log = synced(log);
        settlePending(next, next.broker(id), comparerOf(world, broker));
      },
    };
  }
  if (!row.removed.includes(id)) return;
  const isEmpty = log.logStart === endOf(log) && pending === null;
  // The step compares the copy itself, which needs a running leader.
  if (keepReasonOf(row, { isEmpty, isCompared: leader !== null }) === null) {
    const label = (): string => `broker ${id} deletes its removed replica`;
    yield { label, isAutomatic: true, run: (next) => deleteRemoved(next, next.broker(id)) };
  }
}

/** Each replica checks retention at its own time, and has its own segment boundaries. */
function* retentionSteps({ id, log, highWatermark, leadership }: Broker): Generator<Step> {
  const committed = recordsOf(log).filter(({ offset }) => offset < highWatermark);
  for (const [at, { offset }] of committed.entries()) {
    const logStart = plusRecords(offset, 1);
    yield {
      label: () => `retention deletes the records below offset ${logStart} on broker ${id}`,
      uses: "retentions",
      run(next) {
        noteDeletion(next, committed.slice(0, at + 1));
        next.broker(id).log = leadership === null ? expiredOnFollower(log, logStart) : deletedBelow(log, logStart);
      },
    };
  }
}

function canRepair(world: World, broker: Broker): boolean {
  const { damagedOffset: offset, epochs } = broker.log;
  if (offset === null) return false;
  const row = world.rowOf(broker);
  return [...row.replicas, ...(replicaShortageOf(row) === null ? [] : row.removed)]
    .map((id) => world.broker(id))
    .some(({ outage, log }) => outage === null && hasIntact(log, { epoch: epochs[offset]!, offset }));
}

type Comparer = (epoch: LeaderEpoch) => Comparison;

function comparerOf(world: World, broker: Broker): Comparer {
  const log = viewOf(broker.log, broker.leadership === null ? undefined : world.rowOf(broker).leaderEpoch);
  return (epoch) => comparisonOf(epoch, { end: log.endOffsetFor(epoch), logStart: log.logStart });
}

function settlePending(world: World, broker: Broker, compare: Comparer): void {
  if (broker.pending === null) return;
  const { records } = broker.pending;
  const loss = lossSince(broker.pending.loss, world.rowOf(broker));
  const isLost = records.some(({ epoch, offset }) =>
    mustKeepBatch({ epoch, from: offset, to: plusRecords(offset, 1) }, compare(epoch), loss),
  );
  if (isLost) world.setAside = records;
  broker.pending = null;
}

function deleteRemoved(world: World, broker: Broker): void {
  const { id, stream, rowIndex } = broker;
  const row = world.rowOf(broker);
  const leader = world.leaderOf(row);
  if (leader !== null) {
    const compare = comparerOf(world, leader);
    settlePending(world, broker, compare);
    const log = viewOf(broker.log);
    const ends = epochRangesOf(log).map(({ epoch, to }) => lowerOffset(to, compare(epoch).commonEnd));
    const commonEnd = ends.find((end) => end > FIRST_OFFSET) ?? FIRST_OFFSET;
    const from = keptFrom({ ...broker, log }, row, { commonEnd, deletedEnd: leader.log.logStart });
    if (from !== null) world.setAside = [...world.setAside, ...intactRecordsOf(broker.log, from)];
  }
  Object.assign(broker, emptyBroker(id), { stream, rowIndex });
  if (!isConnected(broker)) return;
  submit(world, { kind: "replicaRemoved", broker: id, partition: PARTITION, leaderEpoch: row.leaderEpoch });
}
