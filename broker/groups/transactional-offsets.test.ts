import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { below } from "#base/random.ts";
import { sampleCount } from "#testing/sample.ts";
import { seededRandom } from "../storage/testing/log-fixture.ts";
import { OffsetsLife } from "./testing/offsets-life.ts";

/** Producers 1 and 2 have transactions of their own. All of it is about one partition of one group. */
const steps = {
  "commit 1": (life: OffsetsLife) => life.commit("g/0", 1),
  "commit 2": (life: OffsetsLife) => life.commit("g/0", 2),
  "stage 5": (life: OffsetsLife) => life.stage(1, "g/0", 5),
  "stage 6": (life: OffsetsLife) => life.stage(1, "g/0", 6),
  "other stages 8": (life: OffsetsLife) => life.stage(2, "g/0", 8),
  delete: (life: OffsetsLife) => life.delete("g/0"),
  "commit it": (life: OffsetsLife) => life.end(1, { isCommit: true }),
  "abort it": (life: OffsetsLife) => life.end(1, { isCommit: false }),
  "commit other": (life: OffsetsLife) => life.end(2, { isCommit: true }),
  "abort other": (life: OffsetsLife) => life.end(2, { isCommit: false }),
} as const;
type Step = keyof typeof steps;

/** The committed offset in the end; null: none. */
const cases: readonly (readonly [string, readonly Step[], number | null])[] = [
  ["counts once its transaction is committed", ["commit 1", "stage 5", "commit it"], 5],
  ["vanishes when its transaction is aborted", ["commit 1", "stage 5", "abort it"], 1],
  ["counts alone", ["stage 5", "commit it"], 5],
  ["leaves nothing behind when it is aborted alone", ["stage 5", "abort it"], null],
  ["is the last one that the transaction wrote", ["commit 1", "stage 5", "stage 6", "commit it"], 6],
  ["yields to a commit that came after it and before the end", ["stage 5", "commit 1", "commit it"], 1],
  ["yields to a later commit whatever becomes of it", ["stage 5", "commit 1", "abort it"], 1],
  ["goes before all commits that came before it", ["commit 1", "commit 2", "stage 5", "commit it"], 5],
  ["is replaced by a commit after the end", ["stage 5", "commit it", "commit 1"], 1],
  ["is deleted with what there was before it", ["commit 1", "stage 5", "delete", "commit it"], null],
  ["counts when it was written after a deletion", ["stage 5", "delete", "stage 6", "commit it"], 6],
  ["stays deleted when another transaction ends later", ["stage 5", "other stages 8", "delete", "commit other"], null],
  [
    "wins by its place, not by which transaction ends last",
    ["stage 5", "other stages 8", "commit other", "commit it"],
    8,
  ],
  ["stands when a later one is aborted", ["stage 5", "other stages 8", "abort other", "commit it"], 5],
  ["stands when an earlier one is aborted", ["stage 5", "other stages 8", "commit other", "abort it"], 8],
  ["of the next transaction counts by itself", ["stage 5", "commit it", "stage 6", "abort it"], 5],
];

/** What else happens after one of the steps. */
const events = {
  nothing: async () => {},
  "the next coordinator": (life: OffsetsLife) => life.changeCoordinator({ losesUncommitted: false }),
  "a rewrite of the log": (life: OffsetsLife) => life.rewrite(),
  "a rewrite, and the next coordinator": async (life: OffsetsLife) => {
    await life.rewrite();
    await life.changeCoordinator({ losesUncommitted: false });
  },
} as const;

describe("an offset in a transaction", () => {
  test.each(cases)("%s", async (_story, names, committed) => {
    for (const event of Object.values(events)) {
      for (const [place] of names.entries()) {
        const life = await OffsetsLife.begin();
        for (const [at, name] of names.entries()) {
          await steps[name](life);
          await life.committed();
          if (at === place) await event(life);
          expect(life.told()).toEqual(life.expected());
        }
        expect(life.told().committed["g/0"] ?? null).toBe(committed);
        await life.changeCoordinator({ losesUncommitted: false });
        expect(life.told()).toEqual(life.expected());
        expect(life.told().committed["g/0"] ?? null).toBe(committed);
        expect(life.answers.every((errorCode) => errorCode === 0)).toBe(true);
      }
    }
  });

  test("is open as soon as it is in the log, and counts only when the end is on all replicas", async () => {
    const life = await OffsetsLife.begin();
    await life.stage(1, "g/0", 5);
    expect(life.told()).toEqual({ committed: {}, unstable: ["g/0"] });
    expect(life.answers).toEqual([]);
    await life.committed();
    await life.end(1, { isCommit: true });
    expect(life.told()).toEqual({ committed: {}, unstable: ["g/0"] });
    expect(life.answers).toEqual([0]);
    await life.committed();
    expect(life.told()).toEqual({ committed: { "g/0": 5 }, unstable: [] });
    expect(life.answers).toEqual([0, 0]);
  });

  test("is refused when the partition takes no part in the transaction, and leaves nothing behind", async () => {
    const life = await OffsetsLife.begin();
    life.takePart = async () => kafkaErrors.TRANSACTION_ABORTABLE;
    await life.stage(1, "g/0", 5);
    expect(life.answers).toEqual([kafkaErrors.TRANSACTION_ABORTABLE]);
    expect(life.replica.logEnd).toBe(0);
    expect(life.partition.ids).toEqual([]);
  });

  test("is refused when the transaction ended while its coordinator was asked", async () => {
    const life = await OffsetsLife.begin();
    const asked = Promise.withResolvers<number>();
    life.takePart = () => asked.promise;
    await life.stage(1, "g/0", 5);
    await life.end(1, { isCommit: false });
    asked.resolve(0);
    await life.settled();
    await life.committed();
    expect(life.answers).toEqual([kafkaErrors.INVALID_TXN_STATE, 0]);
    expect(life.told().unstable).toEqual([]);
  });

  test("is asked about once in each transaction", async () => {
    const life = await OffsetsLife.begin();
    let questions = 0;
    life.takePart = async () => {
      questions++;
      return 0;
    };
    for (const value of [5, 6, 7]) await life.stage(1, "g/0", value);
    expect(questions).toBe(1);
    await life.end(1, { isCommit: true });
    await life.committed();
    await life.stage(1, "g/0", 8);
    expect(questions).toBe(2);
  });

  test("whose end was told twice counts once", async () => {
    const life = await OffsetsLife.begin();
    await life.stage(1, "g/0", 5);
    await life.end(1, { isCommit: true });
    await life.commit("g/0", 7);
    await life.end(1, { isCommit: true });
    await life.committed();
    expect(life.answers).toEqual([0, 0, 0, 0]);
    expect(life.told()).toEqual({ committed: { "g/0": 7 }, unstable: [] });
  });
});

describe("a transaction that stays open", () => {
  test("keeps the log from its own first record on, and no longer than it is open", async () => {
    const life = await OffsetsLife.begin();
    life.rewriteBytesMin = 2000;
    const write = async (): Promise<void> => {
      for (let turn = 0; turn < 100; turn++) {
        await life.commit("busy/0", turn);
        await life.committed();
      }
    };
    await life.commit("g/0", 1);
    await write();
    await life.stage(1, "g/1", 5);
    const first = life.replica.logEnd - 1;
    await write();
    await write();
    expect(life.replica.logStart).toBeLessThanOrEqual(first);
    expect(life.replica.logEnd - life.replica.logStart).toBeGreaterThan(200);
    await life.end(1, { isCommit: true });
    // Nothing else is written: the log is looked at again by itself.
    for (let turn = 0; turn < 5; turn++) {
      await life.committed();
      await life.clock.advance(1000);
    }
    expect(life.replica.logStart).toBeGreaterThan(first);
    expect(life.replica.logEnd - life.replica.logStart).toBeLessThan(20);
    await life.changeCoordinator({ losesUncommitted: false });
    expect(life.told()).toEqual(life.expected());
  });

  test("holds off the expiry of what there was, and of its group", async () => {
    const life = await OffsetsLife.begin();
    await life.commit("g/0", 1);
    await life.commit("g/1", 2);
    await life.stage(1, "g/0", 5);
    await life.stage(1, "new/0", 6);
    await life.committed();
    life.partition.expire(1);
    await life.committed();
    expect(life.told()).toEqual({ committed: { "g/0": 1 }, unstable: ["g/0", "new/0"] });
    expect(life.partition.ids.toSorted()).toEqual(["g", "new"]);
    await life.end(1, { isCommit: false });
    await life.committed();
    expect(life.told()).toEqual({ committed: { "g/0": 1 }, unstable: [] });
    life.partition.expire(1);
    await life.committed();
    expect(life.partition.ids).toEqual([]);
  });

  test("loses its offsets with their group, and with their topic", async () => {
    for (const remove of [
      (life: OffsetsLife) => life.partition.delete("g", () => {}),
      (life: OffsetsLife) => life.partition.forget((topic) => topic === "t"),
    ]) {
      const life = await OffsetsLife.begin();
      await life.commit("g/0", 1);
      await life.stage(1, "g/0", 5);
      await life.stage(1, "g/1", 6);
      await life.committed();
      remove(life);
      await life.committed();
      expect(life.told()).toEqual({ committed: {}, unstable: [] });
      await life.end(1, { isCommit: true });
      await life.committed();
      expect(life.told()).toEqual({ committed: {}, unstable: [] });
      await life.changeCoordinator({ losesUncommitted: false });
      expect(life.told()).toEqual({ committed: {}, unstable: [] });
      expect(life.partition.ids).toEqual([]);
    }
  });
});

test("whatever happens in whatever order, the last record of each key that counts is what is told", async () => {
  for (let seed = 1; seed <= sampleCount(40); seed++) await checkLifeAtRandom(seed);
});

async function checkLifeAtRandom(seed: number): Promise<void> {
  const random = seededRandom(seed);
  const life = await OffsetsLife.begin();
  life.rewriteBytesMin = 1500;
  const key = (): string => `g${below(random, 2)}/${below(random, 3)}`;
  const producer = (): number => 1 + below(random, 3);
  for (let step = 0; step < 150; step++) {
    const choice = below(random, 20);
    if (choice < 6) await life.commit(key(), step);
    else if (choice < 12) await life.stage(producer(), key(), step);
    else if (choice < 17) await life.end(producer(), { isCommit: random.next() < 0.6 });
    else if (choice === 17) await life.delete(key());
    else if (choice === 18) await life.clock.advance(1000);
    else if (random.next() < 0.3) await life.changeCoordinator({ losesUncommitted: random.next() < 0.5 });
    if (random.next() < 0.5) continue;
    await life.committed();
    expect({ seed, step, ...life.told() }).toEqual({ seed, step, ...life.expected() });
  }
  for (const one of [1, 2, 3]) await life.end(one, { isCommit: true });
  await life.committed();
  await life.changeCoordinator({ losesUncommitted: false });
  expect({ seed, ...life.told() }).toEqual({ seed, ...life.expected() });
  expect(life.told().unstable).toEqual([]);
}
