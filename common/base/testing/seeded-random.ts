import type { Random } from "../random.ts";

/** A counter, mixed by the finalizer of MurmurHash3. */
export function seededRandom(seed: number): Random {
  let counter = Math.imul(seed, 0x2545f491);
  const next = (): number => {
    counter = (counter + 0x9e3779b9) | 0;
    const once = Math.imul(counter ^ (counter >>> 16), 0x85ebca6b);
    const twice = Math.imul(once ^ (once >>> 13), 0xc2b2ae35);
    return ((twice ^ (twice >>> 16)) >>> 0) / 2 ** 32;
  };
  return { next, id: () => next().toString(16).slice(2).padEnd(32, "0") };
}
