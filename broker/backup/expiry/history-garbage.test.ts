import { beforeAll, expect, test } from "@jest/globals";
import { seededRandom } from "#base/testing/seeded-random.ts";
import { unlessBad } from "../../remote/format/bad-object.ts";
import { listAll } from "../../remote/store/list-all.ts";
import { HistoryGarbage } from "./history-garbage.ts";
import { RandomHistory } from "./testing/random-history.ts";

const SEEDS = 900;

interface Pass {
  readonly seed: number;
  readonly history: RandomHistory;
  readonly hasForeignObjects: boolean;
  /** The keys of the objects that are missing or damaged. */
  readonly damaged: readonly string[];
  /** In the order of deletion. */
  readonly deleted: readonly string[];
}

/** A third of the buckets is intact, a third is damaged, and a third has foreign objects too. */
async function passOf(seed: number): Promise<Pass> {
  const history = new RandomHistory(seededRandom(seed));
  const damaged = seed % 3 === 0 ? [] : history.damageObjects();
  const hasForeignObjects = seed % 3 === 2;
  if (hasForeignObjects) history.addForeignObjects();
  const { backup, store, retained, use } = history;
  const objects = await listAll({ store, keys: backup.historyKeys }, { prefix: "" });
  // Any other error, such as that of an assertion, fails every test.
  const keys = objects.length === 0 ? [] : await unlessBad(new HistoryGarbage(backup, retained).among(objects, use));
  return { seed, history, hasForeignObjects, damaged, deleted: keys ?? [] };
}

const passes: Pass[] = [];
const ownPasses = (): Pass[] => passes.filter(({ hasForeignObjects }) => !hasForeignObjects);

beforeAll(async () => {
  for (let seed = 0; seed < SEEDS; seed++) passes.push(await passOf(seed));
});

/** The first deletions of a key that `neededBy` returns. */
function wrongDeletions(among: readonly Pass[], neededBy: (pass: Pass) => readonly string[]): string[] {
  const wrong = among.flatMap((pass) => {
    const needed = new Set(neededBy(pass));
    return pass.deleted.filter((key) => needed.has(key)).map((key) => `seed ${pass.seed}: ${key}`);
  });
  return wrong.slice(0, 3);
}

const withSegments = ({ segmentsOf }: RandomHistory, manifests: readonly string[]): string[] =>
  manifests.flatMap((key) => [key, ...segmentsOf.get(key)!]);

const isSegment = (key: string): boolean => key.includes("/segments/");
const isClaim = (key: string): boolean => !isSegment(key) && key.includes("-0000000000-");

test("whatever the bucket contains, expiry keeps what a pin, the oldest or the newest restore point names", () => {
  const neededBy = ({ history }: Pass) => withSegments(history, history.manifestsOf(history.retained.points));
  expect(wrongDeletions(passes, neededBy)).toEqual([]);
});

test("expiry keeps what the restore points in between name, although it does not read them", () => {
  const neededBy = ({ history }: Pass) => withSegments(history, history.manifestsOf(history.window));
  expect(wrongDeletions(ownPasses(), neededBy)).toEqual([]);
});

test("expiry keeps the live leader's claim and manifest, and what the leader may still add to a manifest", () => {
  expect(wrongDeletions(ownPasses(), ({ history }) => history.leaderKeys)).toEqual([]);
});

test("expiry keeps the claims of a purged generation", () => {
  const purged = passes.filter(({ history }) => history.use === "purged");
  expect(wrongDeletions(purged, ({ history }) => history.store.keys().filter(isClaim))).toEqual([]);
});

test("while a tiered partition has lost a remote segment, expiry keeps the other copies of undeleted records", () => {
  const withLoss = ownPasses().filter(({ history, damaged }) => {
    const [manifest] = history.manifestsOf([history.retained.oldest]);
    if (history.use !== "tiering" || manifest === undefined || damaged.includes(manifest)) return false;
    const undeleted = history.undeletedKeys;
    return history.segmentsOf.get(manifest)!.some((key) => damaged.includes(key) && undeleted.includes(key));
  });
  expect(withLoss.length).toBeGreaterThan(0);
  expect(wrongDeletions(withLoss, ({ history }) => history.undeletedKeys)).toEqual([]);
});

/** The intact manifests that a pass deletes before a stored remote segment that no remaining manifest names. */
function lastExplanations({ history, damaged, deleted }: Pass): string[] {
  const { segmentsOf, pendingAt, retained, store } = history;
  const unreadable = history.manifestsOf(retained.points).filter((key) => damaged.includes(key));
  // A known limit: an unreadable manifest also keeps the uploads that were pending when it was written. Such an upload
  // may outlive its own manifests until its term ends.
  const pending = unreadable.flatMap((key) => pendingAt.get(key)!);
  const remaining = new Set([...store.keys(), ...unreadable]);
  const isExplained = (segment: string): boolean =>
    segmentsOf.entries().some(([key, segments]) => remaining.has(key) && segments.includes(segment));
  return deleted.filter((key) => {
    remaining.delete(key);
    const segments = damaged.includes(key) ? [] : (segmentsOf.get(key) ?? []);
    return segments.some((one) => remaining.has(one) && !pending.includes(one) && !isExplained(one));
  });
}

test("expiry deletes no manifest before the remote segments that only this manifest names", () => {
  expect(wrongDeletions(ownPasses(), lastExplanations)).toEqual([]);
});

test.each(["backup", "tiering", "purged"])("most passes delete objects (%s)", (use) => {
  const ofUse = passes.filter(({ history }) => history.use === use);
  expect(ofUse.filter(({ deleted }) => deleted.length > 0).length).toBeGreaterThan(ofUse.length / 2);
  expect(ofUse.filter(({ deleted }) => deleted.some(isSegment)).length).toBeGreaterThan(ofUse.length / 4);
});
