import assert from "node:assert/strict";
import { SeededRandom } from "../harness/random.ts";
import { mutate } from "./mutate.ts";
import { comparable, type Target, tryInput } from "./target.ts";

export interface PropertyOptions {
  readonly seed: number;
  /** Mutated inputs for a target of weight 1. */
  readonly inputs: number;
  /** Called before each input. */
  readonly onInput?: () => void;
}

export interface Violation {
  readonly input: Uint8Array;
  readonly error: unknown;
}

/** Checks that each sample round-trips, and then tries mutated samples. Stops at the first violation. */
export async function checkTarget(target: Target, options: PropertyOptions): Promise<Violation | null> {
  const random = new SeededRandom(options.seed, target.name);
  let input: Uint8Array = new Uint8Array();
  try {
    for (const { bytes, value } of target.samples) {
      input = bytes;
      assert.deepEqual(comparable(await target.decode(Buffer.from(bytes))), comparable(value));
    }
    for (let count = 0; count < options.inputs * (target.weight ?? 1); count++) {
      options.onInput?.();
      input = mutate(random.pick(target.samples).bytes, random);
      await tryInput(target, input);
    }
    return null;
  } catch (error) {
    return { input, error };
  }
}
