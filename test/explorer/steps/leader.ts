import { type BrokerId, FIRST_OFFSET, higherOffset, lowerOffset, type Offset, partitionEpoch } from "#base/ids.ts";
import type { IsrProposal } from "#contract/control.ts";
import { isExcludedByDemotion } from "#contract/demoted-replicas.ts";
import { syncingReplicas } from "#contract/removed-copies.ts";
import { isUncompared, lastMembersOf } from "#contract/replica-standing.ts";
import { highWatermarkMembers, nextHighWatermark } from "../../../broker/replication/leader/high-watermark.ts";
import { committedIsr, maximalIsr, mayJoinIsr } from "../../../broker/replication/leader/isr-state.ts";
import { hasFollowed } from "../../../broker/replication/leader/progress.ts";
import { needsTargetSync } from "../../../broker/replication/leader/target-sync.ts";
import { isAlive } from "../../../controller/machine/state.ts";
import { CURRENT_EPOCH, PARTITION } from "../controller.ts";
import { appended, deletedBelow, endOf, recordsOf, synced } from "../log.ts";
import { submit } from "../metadata.ts";
import { noteCommits, noteDeletion, noteLowWatermark } from "../properties.ts";
import { type Broker, isConnected, type Progress, type Step, type World } from "../world.ts";

/* The steps of a broker that leads according to its own row, and of its clients. */

export function* leaderSteps(world: World, leader: Broker): Generator<Step> {
  const { id, log, highWatermark } = leader;
  const row = world.rowOf(leader);
  yield {
    label: () => `a producer writes offset ${endOf(log)} to broker ${id}`,
    uses: "writes",
    run: (next) => void (next.broker(id).log = appended(log, row.leaderEpoch, world.bounds)),
  };
  if (highWatermark > log.logStart) {
    yield {
      label: () => `a client deletes the records below offset ${highWatermark} on broker ${id}`,
      uses: "deletions",
      run(next) {
        noteDeletion(
          next,
          recordsOf(log).filter(({ offset }) => offset < highWatermark),
        );
        next.broker(id).log = deletedBelow(log, highWatermark);
      },
    };
  }
  const { pendingIsr } = leader.leadership!;
  if (pendingIsr === null) yield* isrSteps(world, leader);
  else {
    const epoch = leader.stream === "behind" ? partitionEpoch(CURRENT_EPOCH - 1) : CURRENT_EPOCH;
    const proposal = { ...pendingIsr.proposal, partitionEpoch: epoch };
    yield {
      label: () => `the delayed ISR proposal of broker ${id} arrives`,
      run: (next) => void submit(next, { kind: "isrProposed", broker: id, proposal }),
    };
  }
  if (isConnected(leader)) yield* syncSteps(world, leader);
}

function* isrSteps(world: World, leader: Broker): Generator<Step> {
  const row = world.rowOf(leader);
  const proposing = (change: IsrChange) => (next: World) => propose(next, next.broker(leader.id), change);
  for (const id of row.replicas) {
    if (id === leader.id) continue;
    const isMember = row.isr.includes(id);
    if (isMember && world.bounds.faults.includes("lag") && ackedEndOf(leader, id) !== endOf(leader.log)) {
      const label = (): string => `FAULT: broker ${id} lags, and the leader proposes to remove it from the ISR`;
      yield { label, uses: "faults", run: proposing({ removed: [id] }) };
    }
    if (!isMember && mayJoin(world, leader, id)) {
      const label = (): string => `the leader proposes to add broker ${id} to the ISR`;
      yield { label, isAutomatic: true, run: proposing({ added: [id] }) };
    }
    if (isMember && isUncompared(row, id) && hasCommitted(leader, id)) {
      const label = (): string => `the leader reports that it has compared the log of broker ${id}`;
      yield { label, isAutomatic: true, run: proposing({ compared: [id] }) };
    }
  }
}

function mayJoin(world: World, leader: Broker, id: BrokerId): boolean {
  const { followers, isEndKnown, epochStart } = leader.leadership!;
  const { isr, elr, lost } = world.rowOf(leader);
  // A leader whose control stream is delayed may not know of the demotion.
  if (isConnected(leader) && isExcludedByDemotion(world.row, id, (one) => world.state.brokers.get(one))) return false;
  // The leader's wait for the logs of running members never times out here.
  const isAwaited = (one: BrokerId): boolean =>
    one !== leader.id && isAlive(world.state, one) && !hasFollowed(followers[one]!);
  if (!isEndKnown && !elr.includes(id) && [...isr, ...elr, ...lost].some(isAwaited)) return false;
  const brokerEpoch = world.controller.brokerEpochOf(id);
  const process = { brokerEpoch, brokerEpochInMetadata: brokerEpoch, isFenced: false, isShuttingDown: false };
  const hidesDeleted = world.broker(id).log.logStart >= leader.log.logStart;
  const candidate = { ...followers[id]!, ...process, isLagging: false, hidesDeleted };
  return mayJoinIsr(candidate, { highWatermark: leader.highWatermark, epochStart });
}

function* syncSteps(world: World, leader: Broker): Generator<Step> {
  const { row } = world;
  const version = { partition: PARTITION, partitionEpoch: CURRENT_EPOCH };
  if (needsTargetSync(row) && syncingReplicas(row).every((id) => hasCommitted(leader, id))) {
    yield {
      label: () => `brokers ${syncingReplicas(row).join()} sync the committed records`,
      isAutomatic: true,
      run(next) {
        for (const id of syncingReplicas(row))
          next.broker(id).log = synced(next.broker(id).log, committedEndOf(leader));
        submit(next, { kind: "targetSynced", ...version });
      },
    };
  }
  if (world.bounds.isFlushed === true && !row.synced && row.isr.every((id) => hasCommitted(leader, id))) {
    const report = { ...version, broker: leader.id, leaderEpoch: row.leaderEpoch, synced: true };
    yield {
      label: () => "the leader reports that the ISR is synced",
      isAutomatic: true,
      run: (next) => void submit(next, { kind: "syncedReported", ...report }),
    };
  }
}

type IsrChange = Partial<Record<"added" | "removed" | "compared" | "incomplete", readonly BrokerId[]>>;

export function propose(world: World, leader: Broker, change: IsrChange): void {
  const { added = [], removed = [], compared = [], incomplete = [] } = change;
  const { isr, leaderEpoch } = world.rowOf(leader);
  const members = [...isr.filter((id) => !removed.includes(id)), ...added];
  const proposal: IsrProposal = {
    type: "isrProposal",
    ...PARTITION,
    leaderEpoch,
    partitionEpoch: CURRENT_EPOCH,
    isr: members.map((broker) => ({ broker, brokerEpoch: world.controller.brokerEpochOf(broker) })),
    attempt: 1,
    compared,
    incomplete,
  };
  if (isConnected(leader)) return void submit(world, { kind: "isrProposed", broker: leader.id, proposal });
  const kind = removed.length > 0 ? "pendingShrink" : "pendingExpand";
  const pendingIsr = leader.leadership!.pendingIsr ?? { kind, isr, added, removed, proposal, sentAtMs: 0 };
  leader.leadership = { ...leader.leadership!, pendingIsr };
}

export const ackedEndOf = (leader: Broker, id: BrokerId): Offset | null =>
  id === leader.id ? endOf(leader.log) : leader.leadership!.followers[id]!.logEnd;

/** An earlier leader may have committed any record below the start of the epoch. */
const committedEndOf = (leader: Broker): Offset => higherOffset(leader.highWatermark, leader.leadership!.epochStart);

const hasCommitted = (leader: Broker, id: BrokerId): boolean =>
  id === leader.id ||
  (leader.leadership!.followers[id]!.isAligned && (ackedEndOf(leader, id) ?? -1) >= committedEndOf(leader));

export function setProgress(leader: Broker, id: BrokerId, { isAligned, logEnd }: Progress): void {
  const leadership = leader.leadership!;
  leader.leadership = { ...leadership, followers: leadership.followers.with(id, { isAligned, logEnd }) };
}

export function setConfirmedStart(leader: Broker, id: BrokerId, logStart: Offset): void {
  const leadership = leader.leadership!;
  if (leadership.confirmedStarts[id] === logStart) return;
  leader.leadership = { ...leadership, confirmedStarts: leadership.confirmedStarts.with(id, logStart) };
}

/** Follows every step, as `Leadership.advance` follows every write, ack and row. */
export function advance(world: World, leader: Broker): void {
  const { isr, minIsr } = world.rowOf(leader);
  const leadership = leader.leadership!;
  if (!leadership.isEndConfirmed && isr.every((id) => ackedEndOf(leader, id) !== null)) {
    leader.leadership = { ...leadership, isEndConfirmed: true };
  }
  const members = highWatermarkMembers(leadership.pendingIsr ?? committedIsr(isr), []);
  const previous = leader.highWatermark;
  const input = { previous, members, isrSize: isr.length, minIsr };
  leader.highWatermark = nextHighWatermark(input, { ackedEndOf: (id) => ackedEndOf(leader, id) });
  if (leader.highWatermark > previous) noteCommits(world, leader, previous);
  confirmStarts(world, leader);
  if (leader.log.logStart > FIRST_OFFSET) noteLowWatermark(world, world.rowOf(leader), lowWatermarkOf(world, leader));
}

/** A follower that has applied a later leader epoch has closed its channel, although this leader may not know it. */
function confirmStarts(world: World, leader: Broker): void {
  for (const follower of world.brokers) {
    const isAligned = leader.leadership!.followers[follower.id]!.isAligned;
    if (!isAligned || world.rowOf(follower).leaderEpoch !== world.rowOf(leader).leaderEpoch) continue;
    setConfirmedStart(leader, follower.id, follower.log.logStart);
  }
}

/** Models `RecordDeletion`. A client may request the deletion of records that retention has deleted already. */
function lowWatermarkOf(world: World, leader: Broker): Offset {
  const { confirmedStarts, pendingIsr } = leader.leadership!;
  const row = world.rowOf(leader);
  const electable = [...maximalIsr(pendingIsr ?? committedIsr(row.isr)), ...lastMembersOf(row)];
  const startOf = (id: BrokerId): Offset => (id === leader.id ? leader.log.logStart : confirmedStarts[id]!);
  return electable.map(startOf).reduce(lowerOffset);
}
