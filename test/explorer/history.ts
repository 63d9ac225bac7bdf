import { assert } from "#base/assert.ts";
import { checkAtRest, Violation } from "./properties.ts";
import { demotionSteps } from "./steps/demotions.ts";
import { absenceSteps } from "./steps/faults.ts";
import { type Counterexample, contentOf, errorOf, FIRST_LABEL, stepsOf, take } from "./transitions.ts";
import { isConnected, type Step, type World } from "./world.ts";

/** No budget explains this many automatic steps in a row. */
const SETTLING_STEPS_MAX = 300;

interface TakenStep {
  readonly step: Step;
  readonly before: World;
  readonly after: World;
}

/** One sequence of steps, which ends at its first error. */
export class History {
  readonly initial: World;
  readonly taken: TakenStep[] = [];
  world: World;
  error: Error | null = null;
  #content: number;

  constructor(initial: World) {
    this.initial = initial;
    this.world = initial;
    this.#content = contentOf(initial);
  }

  /** Returns false, and uses no budget, if the step changes nothing. */
  take(step: Step): boolean {
    assert(this.error === null, "a history ends at its first error");
    const { world, error } = take(this.world, step);
    const content = contentOf(world);
    if (error === null && content === this.#content) return false;
    this.taken.push({ step, before: this.world, after: world });
    this.world = world;
    this.error = error;
    this.#content = content;
    return true;
  }

  /** Checks the cluster at rest, and again after the end of each absence and of each demotion. */
  finish(): void {
    this.#settle();
    for (const broker of this.world.brokers) if (!isConnected(broker)) this.#recover(absenceSteps(this.world, broker));
    for (const broker of this.world.brokers) this.#recover(demotionSteps(this.world, broker));
  }

  /** The step that ends an absence or a demotion is neither automatic nor budgeted. */
  #recover(steps: Generator<Step>): void {
    const step = steps.find(({ isAutomatic, uses }) => isAutomatic !== true && uses === undefined);
    if (this.error === null && step !== undefined && this.take(step)) this.#settle();
  }

  #settle(): void {
    for (let count = 0; count < SETTLING_STEPS_MAX && this.error === null; count++) {
      if (stepsOf(this.world).some((step) => step.isAutomatic === true && this.take(step))) continue;
      this.error = errorOf(() => checkAtRest(this.world));
      return;
    }
    this.error ??= new Violation("available", "the automatic steps do not end");
  }
}

/** Identifies a step in another history. `variant` separates steps with one name, such as the results of a crash. */
interface Choice {
  readonly name: string;
  readonly variant: number;
}

/** Offsets shift when an earlier write is removed. */
const nameOf = (step: Step): string => step.label().replace(/offset \d+/, "offset");

const variantsOf = (world: World, name: string): Step[] => stepsOf(world).filter((step) => nameOf(step) === name);

function choiceOf({ step, before, after }: TakenStep): Choice {
  const name = nameOf(step);
  const variant = variantsOf(before, name).findIndex((one) => contentOf(take(before, one).world) === contentOf(after));
  return { name, variant };
}

/** Skips the choices that are no longer possible. */
function replay(initial: World, choices: readonly Choice[]): History {
  const history = new History(initial);
  for (const { name, variant } of choices) {
    const variants = variantsOf(history.world, name);
    const step = variants[variant] ?? variants.at(-1);
    if (step !== undefined) history.take(step);
    if (history.error !== null) break;
  }
  history.finish();
  return history;
}

/** An error's message without its brokers, offsets and epochs. */
export const symptomOf = (error: Error): string => error.message.replaceAll(/\d+/g, "N");

/** Removes steps from a failed history, until the removal of any further step would change the symptom. */
export function shrunk(failed: History): Counterexample {
  assert(failed.error !== null, "only a failed history is shrunk");
  const symptom = symptomOf(failed.error);
  let best = failed;
  let choices = failed.taken.map(choiceOf);
  let lengthBefore: number;
  do {
    lengthBefore = choices.length;
    for (let at = choices.length - 1; at >= 0; at--) {
      const fewer = choices.toSpliced(at, 1);
      const history = replay(failed.initial, fewer);
      if (history.error !== null && symptomOf(history.error) === symptom) [best, choices] = [history, fewer];
    }
  } while (choices.length < lengthBefore);
  const steps = best.taken.map(({ step, after }) => ({ label: step.label(), world: after }));
  return { error: best.error!, trace: [{ label: FIRST_LABEL, world: failed.initial }, ...steps] };
}
