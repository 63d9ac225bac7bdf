import { assert } from "#base/assert.ts";
import { type BrokerId, NO_BROKER, type TopicId } from "#base/ids.ts";
import { REPORTED_RANGES_MAX } from "#contract/damage.ts";
import { hasFailed, isDamaged } from "#contract/partition-damage.ts";
import { isEligible, isRemoved, lastKnownElrOf, removedBrokersOf } from "#contract/replica-standing.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import { type Change, SINGLE_KINDS } from "./changes.ts";
import { originalOf } from "./reassignment.ts";
import { checkStandings } from "./standing/checks.ts";
import { partitionsWhere, type BrokerRecord, partitionOf, type State } from "./state.ts";

/** Asserts the invariants between the state and the changes about to be committed. A violation stops the process. */
export function checkInvariants(before: State, changes: readonly Change[]): void {
  for (const single of SINGLE_KINDS) {
    assert(changes.filter(({ kind }) => kind === single).length <= 1, `a commit has at most one change of ${single}`);
  }
  const rows = new Map<string, PartitionRow>();
  const deleted = new Set<TopicId>();
  for (const change of changes) {
    switch (change.kind) {
      case "partition": {
        const name = nameOf(change.row);
        checkRow(change.row, name);
        checkStep(rows.get(name) ?? partitionOf(before, change.row), change.row, name);
        rows.set(name, change.row);
        break;
      }
      case "broker":
        checkBroker(before.brokers.get(change.broker.id) ?? null, change.broker);
        break;
      case "brokerRemoved":
        checkRemoval(before, change.id, { rows, deleted });
        break;
      case "topicDeleted":
        deleted.add(change.row.topicId);
        break;
      case "topic":
        assert(
          !before.deletions.has(change.row.topicId),
          `topic ${change.row.name} does not reuse the id of a deleted topic`,
        );
        checkTiering(before.topics.get(change.row.topicId), change.row);
        break;
      case "nextProducerId":
        assert(change.value > before.nextProducerId, "producer ids are allocated once");
        break;
      case "nextBrokerEpoch":
        assert(change.value > before.nextBrokerEpoch, "broker epochs are allocated once");
        break;
      default:
    }
  }
}

function checkRow(row: PartitionRow, name: string): void {
  const isReplica = (broker: BrokerId): boolean => row.replicas.includes(broker);
  assert(row.replicas.length > 0 && isSet(row.replicas), `${name} has replicas, without duplicates`);
  assert(row.isr.every(isReplica) && isSet(row.isr), `${name}: the ISR is part of the replicas`);
  assert(row.elr.every(isReplica) && isSet(row.elr), `${name}: the ELR is part of the replicas`);
  const lost = lastKnownElrOf(row);
  const removed = removedBrokersOf(row);
  assert(lost.every(isReplica) && isSet(lost), `${name}: lost replicas are part of the replicas`);
  assert(row.leader === NO_BROKER || row.isr.includes(row.leader), `${name}: the leader is in the ISR`);
  assert(!row.elr.some((broker) => row.isr.includes(broker)), `${name}: no replica is in both the ISR and the ELR`);
  assert(!lost.some((broker) => isEligible(row, broker)), `${name}: no replica is both eligible and lost`);
  assert(row.adding.every(isReplica) && isSet(row.adding), `${name}: replicas being added are part of the replicas`);
  assert(
    row.removing.every(isReplica) && isSet(row.removing),
    `${name}: replicas being removed are part of the replicas`,
  );
  const leaves = (broker: BrokerId): boolean => row.removing.includes(broker);
  assert(!row.adding.some(leaves), `${name}: no replica is being both added and removed`);
  assert(!row.replicas.every(leaves), `${name}: at least one replica remains`);
  assert(!removed.some(isReplica) && isSet(removed), `${name}: a removed broker is not a replica`);
  assert(row.minIsr >= 1 && row.minIsr <= row.replicas.length, `${name}: minIsr is between 1 and the replicas`);
  assert((row.lossyEpoch ?? 0) <= Math.max(row.leaderEpoch, 0), `${name}: the lossy epoch has begun`);
  assert(
    row.awaitsRestore !== true || row.awaitsStore !== true,
    `${name}: a partition that is loading has no manifest`,
  );
  if (row.damaged === undefined) return;
  assert(isSet(row.damaged.map(({ broker }) => broker)), `${name}: a replica has one damage entry at most`);
  const isBounded = row.damaged.every(({ ranges }) => ranges.length <= REPORTED_RANGES_MAX);
  assert(isBounded, `${name}: the damaged ranges are bounded`);
}

function checkStep(before: PartitionRow | null, after: PartitionRow, name: string): void {
  if (before === null) return;
  assert(after.partitionEpoch === before.partitionEpoch + 1, `${name}: each change is one partition epoch`);
  assert(after.leaderEpoch >= before.leaderEpoch, `${name}: the leader epoch never decreases`);
  assert(after.awaitsRestore !== true || before.awaitsRestore === true, `${name}: a partition is loaded only once`);
  const gone = before.replicas.filter((broker) => !after.replicas.includes(broker));
  assert(
    gone.every((broker) => isRemoved(after, broker)),
    `${name}: every removed replica is listed in removed`,
  );
  assert(gone.length === 0 || after.leaderEpoch > before.leaderEpoch, `${name}: a removal bumps the leader epoch`);
  const added = after.replicas.filter((broker) => !before.replicas.includes(broker));
  assert(!added.some((broker) => after.isr.includes(broker)), `${name}: a new replica is not in the ISR yet`);
  const isLastGone = before.isr.length + before.elr.length > 0 && after.isr.length + after.elr.length === 0;
  assert(gone.length === 0 || !isLastGone, `${name}: the last complete replica is not removed`);
  assert(gone.length === 0 || after.leader !== NO_BROKER, `${name}: an offline partition keeps its replicas`);
  if (after.damaged !== undefined) checkDamageStep(before, after, name);
  checkStandings({ before, after, name });
  if (after.leader === before.leader) return;
  assert(after.leaderEpoch > before.leaderEpoch, `${name}: a leader change bumps the leader epoch`);
}

/** Only transitions are checked: an older controller ignores `damaged`, and may have left a row in any state. */
function checkDamageStep(before: PartitionRow, after: PartitionRow, name: string): void {
  for (const broker of after.replicas.filter((replica) => hasFailed(after, replica))) {
    assert(
      before.isr.includes(broker) || !after.isr.includes(broker),
      `${name}: a failed replica does not join the ISR`,
    );
    if (hasFailed(before, broker)) continue;
    assert(!isEligible(after, broker), `${name}: a replica that fails leaves the ISR and the ELR`);
    assert(after.leaderEpoch > before.leaderEpoch, `${name}: a failure bumps the leader epoch`);
  }
  const isRemoving = originalOf(before).some((broker) => !after.replicas.includes(broker));
  const isIntact = !after.replicas.some((broker) => isDamaged(after, broker));
  assert(!isRemoving || isIntact, `${name}: no replica is removed while a remaining one is damaged`);
}

function checkTiering(before: TopicRow | undefined, { name, tiering }: TopicRow): void {
  assert((tiering?.epoch ?? -1) >= (before?.tiering?.epoch ?? -1), `topic ${name}: its tiering epoch never decreases`);
  if (tiering === undefined) return;
  const generations = [tiering.generation, ...tiering.inherits, ...tiering.purges];
  assert(new Set(generations).size === generations.length, `topic ${name}: no generation is used twice`);
  if (before?.tiering?.isEnabled !== true || before.tiering.epoch !== tiering.epoch) return;
  const { location, generation } = before.tiering;
  const isKept = tiering.generation === generation || tiering.inherits.includes(generation);
  assert(tiering.isEnabled && tiering.location === location && isKept, `topic ${name}: it keeps its objects`);
}

function checkBroker(before: BrokerRecord | null, after: BrokerRecord): void {
  if (before === null) return;
  assert(after.epoch >= before.epoch, `broker ${after.id}: its epoch never decreases`);
  if (after.incarnation === before.incarnation) return;
  assert(after.epoch > before.epoch, `broker ${after.id}: another process has another epoch`);
}

/** `earlier`: the preceding changes of the same commit. */
function checkRemoval(
  before: State,
  id: BrokerId,
  earlier: { rows: ReadonlyMap<string, PartitionRow>; deleted: ReadonlySet<TopicId> },
): void {
  const known = partitionsWhere(before, ({ replicas }) => replicas.includes(id)).map(
    ({ row }) => earlier.rows.get(nameOf(row)) ?? row,
  );
  for (const row of [...known, ...earlier.rows.values()]) {
    if (earlier.deleted.has(row.topicId)) continue;
    assert(!row.replicas.includes(id), `broker ${id} hosts no replica, but has one of ${nameOf(row)}`);
  }
}

const nameOf = ({ topicId, partition }: PartitionRow): string => `${topicId}/${partition}`;

const isSet = (brokers: readonly BrokerId[]): boolean => new Set(brokers).size === brokers.length;
