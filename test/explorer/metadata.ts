import { FIRST_OFFSET, lowerOffset, NO_EPOCH, type Offset } from "#base/ids.ts";
import { areSameRanges } from "#base/offset-ranges.ts";
import { pendingCheckOf } from "#contract/loss-check.ts";
import { damageOf } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { lossSince } from "../../broker/replication/discard-rule.ts";
import type { Decision } from "../../controller/machine/decision.ts";
import type { Event } from "../../controller/machine/events.ts";
import { PARTITION } from "./controller.ts";
import { damagedRangesOf, deletedBelow, endOf, lastEpochOf } from "./log.ts";
import { noteRow } from "./properties.ts";
import { type Broker, isConnected, ownCompleteness, strandedEndOf, type World } from "./world.ts";

/* The control streams: events to the controller, and rows to the brokers. */

/** The controller decides, and the connected brokers apply the new row. */
export function submit(world: World, event: Event): Decision["answer"] {
  const before = world.row;
  const { to, answer } = world.controller.next(world.stateIndex, event);
  world.stateIndex = to;
  if (world.row === before) return answer;
  noteRow(world, { before, event });
  publishRow(world);
  return answer;
}

export function publishRow(world: World): void {
  for (const broker of world.brokers) {
    if (isConnected(broker)) applyRow(world, broker);
    else if (broker.stream === "delayed") broker.stream = "behind";
  }
}

/** Models `Replica.applyRow` for the controller's current row. */
export function applyRow(world: World, broker: Broker): void {
  const [current, next] = [broker.rowIndex === null ? null : world.rowOf(broker), world.row];
  const { id, pending, leadership } = broker;
  broker.rowIndex = world.rowIndex;
  noteReturn(broker, { current, next });
  if (pending?.loss) broker.pending = { ...pending, loss: lossSince(pending.loss, next) };
  if (next.lossyEpoch !== current?.lossyEpoch) broker.alignedEpoch = NO_EPOCH;
  const completeness = ownCompleteness(broker);
  completeness.onRow({ me: id, current, next });
  if (current?.leaderEpoch === next.leaderEpoch) {
    if (leadership?.pendingIsr) broker.leadership = { ...leadership, pendingIsr: null };
    return;
  }
  if (current !== null) {
    const hasFollowed = current.leader >= 0 && current.replicas.includes(id);
    completeness.onRoleEnd(leadership ?? (hasFollowed ? "follower" : "offline"), broker.highWatermark);
  }
  broker.leadership = null;
  if (next.leader === id) lead(world, broker);
}

/** Models `noteReturn` and `returnedLogOf`. */
function noteReturn(broker: Broker, { current, next }: { current: PartitionRow | null; next: PartitionRow }): void {
  const { id, log, missingEnd } = broker;
  const check = pendingCheckOf(next);
  if (check === null || !check.awaited.some((one) => one.broker === id)) broker.returned = null;
  else if ((current?.leaderEpoch ?? NO_EPOCH) < check.leaderEpoch) {
    const tail = { lastEpoch: lastEpochOf(log), logEnd: endOf(log), strandedEnd: strandedEndOf(broker) };
    broker.returned = missingEnd === undefined && log.damagedOffset === null ? tail : null;
  }
}

function lead(world: World, broker: Broker): void {
  const { leaderEpoch, lossyEpoch = NO_EPOCH, missedDeletion } = world.row;
  const end = broker.completeness.leaderEnd({ epoch: leaderEpoch, lastEpoch: lastEpochOf(broker.log) });
  const followers = world.brokers.map(() => ({ isAligned: false, logEnd: null }));
  const confirmedStarts = world.brokers.map(() => FIRST_OFFSET);
  broker.leadership = { epochStart: endOf(broker.log), ...end, followers, confirmedStarts, pendingIsr: null };
  broker.alignedEpoch = lossyEpoch;
  lowerMissingEnd(broker, broker.highWatermark);
  // Models `ReplicaStart.onLead`.
  broker.log = deletedBelow(broker.log, broker.log.logStart);
  if (missedDeletion === undefined) return;
  broker.log = deletedBelow(broker.log, lowerOffset(missedDeletion.logStart, endOf(broker.log)));
  if (broker.highWatermark < broker.log.logStart) broker.highWatermark = broker.log.logStart;
}

export function lowerMissingEnd(broker: Broker, end: Offset): void {
  if (broker.missingEnd !== undefined) broker.missingEnd = lowerOffset(broker.missingEnd, end);
}

/** A connected replica reports each change of its damage at once. */
export function reportDamage(world: World, broker: Broker): void {
  const { id, log } = broker;
  if (!isConnected(broker) || (log.damagedOffset === null && world.row.damaged === undefined)) return;
  const ranges = damagedRangesOf(log);
  if (areSameRanges(ranges, damageOf(world.row, id).ranges)) return;
  const brokerEpoch = world.controller.brokerEpochOf(id);
  submit(world, {
    kind: "damageReported",
    broker: id,
    brokerEpoch,
    report: { type: "replicaDamage", ...PARTITION, ranges },
  });
}
