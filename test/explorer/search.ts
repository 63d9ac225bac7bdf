import type { Bounds } from "./bounds.ts";
import { Controller } from "./controller.ts";
import { fingerprintOf } from "./fingerprint.ts";
import { applyRow, reportDamage } from "./metadata.ts";
import { checkAtRest, checkDiscards, forgetDestroyed, Violation } from "./properties.ts";
import { copySteps } from "./steps/copies.ts";
import { demotionSteps } from "./steps/demotions.ts";
import { electionSteps } from "./steps/elections.ts";
import { absenceSteps, faultSteps } from "./steps/faults.ts";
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

export interface SearchResult {
  readonly states: number;
  /** The shortest one; null if every reachable state was checked. */
  readonly counterexample: Counterexample | null;
}

function stepsOf(world: World): Step[] {
  const steps = [...moveSteps(world), ...(world.row.leader < 0 ? electionSteps(world) : [])];
  for (const broker of world.brokers) {
    if (!isConnected(broker)) steps.push(...absenceSteps(world, broker));
    if (world.budget.demotions !== undefined) steps.push(...demotionSteps(world, broker));
    if (broker.outage !== null) continue;
    steps.push(...(broker.leadership === null ? followerSteps : leaderSteps)(world, broker));
    steps.push(...copySteps(world, broker));
    if (world.budget.faults > 0) steps.push(...faultSteps(world, broker));
  }
  return steps.filter(({ uses }) => uses === undefined || (world.budget[uses] ?? 0) > 0);
}

/** The state after a step. After an error, it is the state in which the error occurred. */
function take(before: World, { run, uses }: Step): { world: World; error: Error | null } {
  const world = new World(before);
  if (uses !== undefined) world.budget = { ...world.budget, [uses]: world.budget[uses]! - 1 };
  const error = errorOf(() => {
    run(world);
    for (const broker of world.brokers) reportDamage(world, broker);
    if (uses !== "faults") checkDiscards(world, { before });
    forgetDestroyed(world);
    for (const broker of world.brokers) if (broker.leadership !== null) advance(world, broker);
    if (world.row.leaderEpoch > LEADER_EPOCH_MAX) throw new Violation("available", "the elections do not end");
  });
  return { world, error };
}

function errorOf(check: () => void): Error | null {
  try {
    check();
    return null;
  } catch (error) {
    if (!Error.isError(error)) throw error;
    return error;
  }
}

/** How a state was first reached: by the step with index `choice`. Only the frontier keeps whole states. */
type Path = { readonly parent: Path; readonly choice: number } | null;

function replay(initial: World, path: Path): Counterexample["trace"] {
  if (path === null) return [{ label: "the topic is created", world: initial }];
  const trace = replay(initial, path.parent);
  const before = trace.at(-1)!.world;
  const step = stepsOf(before)[path.choice]!;
  return [...trace, { label: step.label(), world: take(before, step).world }];
}

const contentOf = ({ stateIndex, brokers, ledger, deleted }: World): number =>
  fingerprintOf([stateIndex, brokers, ledger, deleted]);

/** Searches every interleaving within the bounds, breadth first. */
export function search(bounds: Bounds): SearchResult {
  const initial = new World({ bounds, controller: new Controller(bounds) });
  for (const broker of initial.brokers) applyRow(initial, broker);
  const seen = new Set<number>();
  const failure = (error: Error, path: Path): SearchResult => ({
    states: seen.size,
    counterexample: { error, trace: replay(initial, path) },
  });
  let frontier = [{ world: initial, content: contentOf(initial), path: null as Path }];
  while (frontier.length > 0) {
    const next: typeof frontier = [];
    for (const from of frontier) {
      let isAtRest = true;
      for (const [choice, step] of stepsOf(from.world).entries()) {
        const { world, error } = take(from.world, step);
        const path = { parent: from.path, choice };
        if (error !== null) return failure(error, path);
        const content = contentOf(world);
        if (content === from.content) continue;
        if (step.isAutomatic === true) isAtRest = false;
        const key = content - fingerprintOf(world.budget);
        if (!seen.has(key)) next.push({ world, content, path });
        seen.add(key);
      }
      const error = isAtRest ? errorOf(() => checkAtRest(from.world)) : null;
      if (error !== null) return failure(error, from.path);
    }
    frontier = next;
  }
  return { states: seen.size, counterexample: null };
}
