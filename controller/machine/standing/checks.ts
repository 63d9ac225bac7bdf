import { assert } from "#base/assert.ts";
import { type BrokerId, NO_BROKER } from "#base/ids.ts";
import { NO_BROKERS } from "#contract/packed-partitions.ts";
import { hasAckedAllCommits, isDeclaredLost, isEligible, placementOf, PLACEMENTS } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";

interface Step {
  readonly before: PartitionRow;
  readonly after: PartitionRow;
  /** Of the partition. */
  readonly name: string;
}

type BrokerList = "removed" | "surplus" | "lost" | "declaredLost" | "uncompared" | "incomplete";

/**
 * Asserts the standings that a step has changed. It never asserts a standing that stays: an older controller keeps the
 * fields that it does not know while it changes the others, so a stored row may combine them in any way.
 */
export function checkStandings(step: Step): void {
  checkPlacements(step);
  checkEligibilities(step);
  checkDoubts(step);
  checkKnownLoss(step);
}

function addedTo(list: BrokerList, { before, after }: Step): readonly BrokerId[] {
  const brokers = after[list] ?? NO_BROKERS;
  return brokers.length === 0 ? brokers : brokers.filter((broker) => before[list]?.includes(broker) !== true);
}

function checkPlacements(step: Step): void {
  const { before, after, name } = step;
  for (const broker of addedTo("removed", step)) {
    assert(before.replicas.includes(broker), `${name}: only a replica is removed`);
  }
  for (const broker of addedTo("surplus", step)) {
    const placement = placementOf(after, broker);
    if (placement === "retained") {
      assert(after.awaitsSync === true, `${name}: a copy is retained only until the replicas have synced`);
      continue;
    }
    const wasOriginal = PLACEMENTS[placementOf(before, broker)].isOriginal;
    assert(placement === "surplus" && !wasOriginal, `${name}: no assignment lists a surplus replica`);
  }
}

function checkEligibilities(step: Step): void {
  const { before, after, name } = step;
  for (const broker of addedTo("lost", step)) {
    assert(isEligible(before, broker), `${name}: only a member of the ISR or ELR becomes lost`);
  }
  for (const broker of addedTo("declaredLost", step)) {
    assert(isDeclaredLost(after, broker), `${name}: a copy that is declared lost exists, and is no last member`);
    assert(after.leader !== NO_BROKER, `${name}: a copy is declared lost only while there is a leader`);
    assert(after.leaderEpoch > before.leaderEpoch, `${name}: a declared loss bumps the leader epoch`);
  }
  for (const broker of before.declaredLost ?? NO_BROKERS) {
    const isReadmitted = isDeclaredLost(before, broker) && hasAckedAllCommits(after, broker);
    assert(!isReadmitted, `${name}: a copy that was declared lost is set aside before its replica rejoins`);
  }
}

function checkDoubts(step: Step): void {
  const { after, name } = step;
  for (const broker of addedTo("uncompared", step)) {
    const isEligibleFollower = isEligible(after, broker) && broker !== after.leader;
    assert(isEligibleFollower, `${name}: only a follower in the ISR or ELR becomes uncompared`);
  }
  for (const broker of addedTo("incomplete", step)) {
    const candidates = after.leader === NO_BROKER ? after.replicas : after.lost;
    assert(candidates.includes(broker), `${name}: only a lost or offline replica becomes incomplete`);
  }
}

function checkKnownLoss({ before, after, name }: Step): void {
  const lossyEpoch = after.knownLoss?.lossyEpoch;
  if (lossyEpoch === undefined || lossyEpoch === before.knownLoss?.lossyEpoch) return;
  const isOfThisElection = lossyEpoch === after.lossyEpoch && lossyEpoch > before.leaderEpoch;
  assert(isOfThisElection, `${name}: only a lossy election records a known loss`);
}
