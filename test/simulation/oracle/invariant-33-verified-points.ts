import type { StoredPoint } from "../backup/bucket-history.ts";
import type { Bucket } from "../world/object-store.ts";
import type { SeededRandom } from "../../harness/random.ts";
import { pointProblem } from "./invariant-28-intact-points.ts";

/* A restore point that passes verification restores, whatever the store had lost before. */

export const VERIFIED_POINTS = 33;
const LOSSES_TRIED = 6;

/** The bucket without the records that the point does not name, and without any loss that verification overlooks. */
export async function withUnnoticedLosses(
  whole: Bucket,
  { stored, named }: { stored: StoredPoint; named: ReadonlySet<string> },
  random: SeededRandom,
): Promise<Bucket> {
  const unnamed = [...whole.keys()].filter((key) => /\/(topics|bundles)\//.test(key) && !named.has(key));
  const singles = random.shuffled([...named]).slice(0, LOSSES_TRIED);
  let bucket = whole;
  for (const lost of [unnamed, ...singles.map((key) => [key])]) {
    const rest = new Map(bucket);
    for (const key of lost) rest.delete(key);
    if ((await pointProblem(rest, stored, { isQuick: true })) === null) bucket = rest;
  }
  return bucket;
}
