import type { Bounds } from "./bounds.ts";
import { Controller } from "./controller.ts";
import { fingerprintOf } from "./fingerprint.ts";
import { checkAtRest } from "./properties.ts";
import { type Counterexample, contentOf, errorOf, FIRST_LABEL, initialWorld, stepsOf, take } from "./transitions.ts";
import type { World } from "./world.ts";

export interface SearchResult {
  readonly states: number;
  /** The shortest one; null if every reachable state was checked. */
  readonly counterexample: Counterexample | null;
}

/** How a state was first reached: by the step with index `choice`. Only the frontier keeps whole states. */
type Path = { readonly parent: Path; readonly choice: number } | null;

function replay(initial: World, path: Path): Counterexample["trace"] {
  if (path === null) return [{ label: FIRST_LABEL, world: initial }];
  const trace = replay(initial, path.parent);
  const before = trace.at(-1)!.world;
  const step = stepsOf(before)[path.choice]!;
  return [...trace, { label: step.label(), world: take(before, step).world }];
}

/** Searches every interleaving within the bounds, breadth first. */
export function search(bounds: Bounds): SearchResult {
  const initial = initialWorld(bounds, new Controller(bounds));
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
