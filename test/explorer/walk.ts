import { SeededRandom } from "../harness/random.ts";
import { type Bounds, type Budget, FAULTS, TEARS, WALKED } from "./bounds.ts";
import { Controller } from "./controller.ts";
import { History, shrunk } from "./history.ts";
import { type Counterexample, initialWorld, stepsOf } from "./transitions.ts";
import type { Step } from "./world.ts";

/** The controller's graph caches decisions, and grows with every walk that shares it. */
const WALKS_PER_CONTROLLER = 2000;

/** `optional` steps have no budget and may never occur, such as the start of a broker. */
type StepKind = keyof Budget | "automatic" | "optional";

const kindOf = ({ uses, isAutomatic }: Step): StepKind => uses ?? (isAutomatic === true ? "automatic" : "optional");

/** Each walk omits some kinds of steps and faults, so that the others meet more often. */
function boundsOf(random: SeededRandom): Bounds {
  const { writes, faults, ...optional } = WALKED.budget;
  const shares = Object.entries(optional).map(([kind, max]) => [kind, random.chance(0.5) ? random.between(1, max) : 0]);
  const bounds: Bounds = {
    ...WALKED,
    faults: [...new Set([random.pick(FAULTS), random.pick(FAULTS), random.pick(FAULTS)])],
    budget: { writes: random.between(1, writes), faults: random.between(1, faults), ...Object.fromEntries(shares) },
  };
  if (!random.chance(0.25)) return bounds;
  return { ...bounds, isFlushed: true, faults: [...bounds.faults, ...TEARS.filter(() => random.chance(0.5))] };
}

const weightsOf = (random: SeededRandom): Record<StepKind, number> => ({
  automatic: 20,
  optional: random.pick([1, 6]),
  writes: random.pick([2, 8]),
  faults: random.pick([1, 3, 10]),
  moves: 2,
  deletions: 2,
  retentions: 3,
  demotions: 1,
  stuckHandOvers: 5,
  endedWaits: 5,
});

function walk(history: History, random: SeededRandom): void {
  const weights = weightsOf(random);
  // Early faults would use up the budget before a record is committed.
  const firstFaultAt = random.below(20);
  const length = random.between(25, 80);
  for (let at = 0; at < length && history.error === null; at++) {
    const steps = stepsOf(history.world).filter(({ uses }) => uses !== "faults" || at >= firstFaultAt);
    const groups = [...Map.groupBy(steps, kindOf)];
    let rest = random.below(groups.reduce((sum, [kind]) => sum + weights[kind], 0));
    for (const [kind, group] of groups) {
      rest -= weights[kind];
      if (rest >= 0) continue;
      history.take(random.pick(group));
      break;
    }
  }
  history.finish();
}

export interface WalksResult {
  /** How many steps of each kind have changed the state. */
  readonly steps: ReadonlyMap<StepKind, number>;
  /** `shrink` replays the walk many times. */
  readonly failures: readonly { readonly seed: number; readonly error: Error; shrink(): Counterexample }[];
}

/** Takes one random walk for each seed. A walk depends only on its seed. */
export function walks({ firstSeed, count }: { firstSeed: number; count: number }): WalksResult {
  const steps = new Map<StepKind, number>();
  const failures: WalksResult["failures"][number][] = [];
  const controllers = new Map<Bounds["isFlushed"], Controller>();
  const historyOf = (seed: number): History => {
    const random = new SeededRandom(seed, "walk");
    const bounds = boundsOf(random);
    const controller = controllers.getOrInsertComputed(bounds.isFlushed, () => new Controller(bounds));
    const history = new History(initialWorld(bounds, controller));
    walk(history, random);
    return history;
  };
  for (let seed = firstSeed; seed < firstSeed + count; seed++) {
    if (seed % WALKS_PER_CONTROLLER === 0) controllers.clear();
    const { taken, error } = historyOf(seed);
    for (const { step } of taken) steps.set(kindOf(step), (steps.get(kindOf(step)) ?? 0) + 1);
    if (error !== null) failures.push({ seed, error, shrink: () => shrunk(historyOf(seed)) });
  }
  return { steps, failures };
}
