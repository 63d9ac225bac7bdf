import { RECOVERY_EPOCHS_AHEAD } from "#contract/damage.ts";
import type { Bounds } from "./bounds.ts";
import type { Controller } from "./controller.ts";
import { fingerprintOf } from "./fingerprint.ts";
import { applyRow, reportDamage } from "./metadata.ts";
import { checkDeletions, checkDiscards, forgetDestroyed, Violation } from "./properties.ts";
import { copySteps } from "./steps/copies.ts";
import { demotionSteps } from "./steps/demotions.ts";
import { electionSteps, lossCheckSteps } from "./steps/elections.ts";
import { absenceSteps, faultSteps, recoverySteps } from "./steps/faults.ts";
import { followerSteps } from "./steps/follower.ts";
import { advance, leaderSteps } from "./steps/leader.ts";
import { moveSteps } from "./steps/moves.ts";
import { isConnected, type Step, World } from "./world.ts";

/** No budget explains this many elections. */
const LEADER_EPOCH_MAX = 30;

export interface Counterexample {
  /** A Violation, or a failed assertion of the product. */
  readonly error: Error;
  /** Each step, and the state after it. */
  readonly trace: readonly { readonly label: string; readonly world: World }[];
}

export const FIRST_LABEL = "the topic is created";

export function initialWorld(bounds: Bounds, controller: Controller): World {
  const world = new World({ bounds, controller });
  for (const broker of world.brokers) applyRow(world, broker);
  return world;
}

export function stepsOf(world: World): Step[] {
  const steps = [...moveSteps(world), ...recoverySteps(world), ...(world.row.leader < 0 ? electionSteps(world) : [])];
  for (const broker of world.brokers) {
    if (!isConnected(broker)) steps.push(...absenceSteps(world, broker));
    if (world.budget.demotions !== undefined) steps.push(...demotionSteps(world, broker));
    if (broker.outage !== null) continue;
    steps.push(...(broker.leadership === null ? followerSteps : leaderSteps)(world, broker));
    steps.push(...copySteps(world, broker), ...lossCheckSteps(world, broker));
    if (world.budget.faults > 0) steps.push(...faultSteps(world, broker));
  }
  return steps.filter(({ uses }) => uses === undefined || (world.budget[uses] ?? 0) > 0);
}

/** The state after a step. After an error, it is the state in which the error occurred. */
export function take(before: World, { run, uses }: Step): { world: World; error: Error | null } {
  const world = new World(before);
  if (uses !== undefined) world.budget = { ...world.budget, [uses]: world.budget[uses]! - 1 };
  const error = errorOf(() => {
    run(world);
    for (const broker of world.brokers) reportDamage(world, broker);
    if (uses !== "faults") checkDiscards(world, { before });
    forgetDestroyed(world);
    for (const broker of world.brokers) if (broker.leadership !== null) advance(world, broker);
    checkDeletions(world);
    const electionCount = world.row.leaderEpoch % RECOVERY_EPOCHS_AHEAD;
    if (electionCount > LEADER_EPOCH_MAX) throw new Violation("available", "the elections do not end");
  });
  return { world, error };
}

export function errorOf(check: () => void): Error | null {
  try {
    check();
    return null;
  } catch (error) {
    if (!Error.isError(error)) throw error;
    return error;
  }
}

export const contentOf = ({ stateIndex, brokers, ledger, deleted, hasDiscarded }: World): number =>
  fingerprintOf([stateIndex, brokers, ledger, deleted, hasDiscarded]);
