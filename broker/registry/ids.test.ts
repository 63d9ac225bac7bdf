import { beforeAll, expect, test } from "@jest/globals";
import { below, type Random } from "#base/random.ts";
import { seededRandom } from "#base/testing/seeded-random.ts";
import type { Change } from "./entries.ts";
import { floorChanges, issueId, type LogHistory } from "./ids.ts";
import { RegistryState } from "./registry-state.ts";

const SEEDS = 300;
const EVENTS = 25;
const START_MS = Date.UTC(2026, 0, 1);
const NEW_CLUSTER = { isRestored: false, lossyEpoch: -1, isLossDisproved: false, hasGaps: false };

/** What a leader has done after one event. */
interface Observation {
  readonly where: string;
  /** An id that the leader has issued although a client already knows it. */
  readonly repeatedId: number | null;
  /** The log has had a gap, or a lossy election that the controller has not disproved. */
  readonly mayLackSchemas: boolean;
  readonly reportsLoss: boolean;
  /** The event was a restore, a lossy election or a gap. */
  readonly mayHaveLostIds: boolean;
  readonly hasSkippedIds: boolean;
  readonly wantsFurtherChanges: boolean;
}

/** One registry and its restored successors, through random losses. Clients remember every id. */
class Lineage {
  readonly #random: Random;
  readonly #knownIds = new Set<string>();
  /** Batches, each with the losses that leaders had seen when they wrote it. A skipped batch has no changes. */
  #log: { readonly changes: readonly Change[]; readonly losses: readonly string[] }[] = [];
  #history: LogHistory = { ...NEW_CLUSTER, clusterId: "c0" };
  #losses: readonly string[] = [];
  #epoch = 0;
  #nowMs = START_MS;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Causes one event. A leader then loads the log, commits the floor, and issues an id. */
  step(where: string): Observation {
    this.#nowMs += 1000 + below(this.#random, 60_000);
    const mayHaveLostIds = this.#causeEvent();
    const state = new RegistryState();
    for (const { changes } of this.#log) for (const change of changes) state.apply(change);
    const context = this.#random.next() < 0.7 ? "." : ".other";
    const nextId = state.nextId(context);
    this.#commit(state, floorChanges(state, this.#history, this.#nowMs));
    this.#history = { ...this.#history, hasGaps: false };
    this.#nowMs += 1000;
    const { id, change } = issueId(state, context, this.#nowMs);
    this.#commit(state, [change]);
    const repeatedId = this.#knownIds.has(`${id} ${context}`) ? id : null;
    this.#knownIds.add(`${id} ${context}`);
    return {
      ...{ where, repeatedId, mayHaveLostIds, hasSkippedIds: id > nextId },
      ...{ mayLackSchemas: this.#losses.length > 0, reportsLoss: state.floor!.lostSince !== null },
      wantsFurtherChanges: floorChanges(state, this.#history, this.#nowMs).length > 0,
    };
  }

  #commit(state: RegistryState, changes: readonly Change[]): void {
    for (const change of changes) state.apply(change);
    if (changes.length > 0) this.#log.push({ changes, losses: this.#losses });
  }

  /** Returns whether the log may lack ids afterwards. */
  #causeEvent(): boolean {
    const choice = this.#random.next();
    const kept = below(this.#random, this.#log.length + 1);
    if (choice < 0.1) this.#restore(kept);
    else if (choice < 0.3) this.#electLossy(kept);
    else if (choice < 0.35) this.#skipDamage(kept);
    else if (choice < 0.6) this.#disprove();
    return choice < 0.35;
  }

  /** A log that is truncated to `kept` batches knows only the losses that those batches record. */
  #truncate(kept: number): void {
    this.#log = this.#log.slice(0, kept);
    this.#losses = this.#log.at(-1)?.losses ?? [];
    if (this.#log.some(({ changes }) => changes.length === 0)) this.#noteGap();
  }

  #restore(kept: number): void {
    this.#history = { ...NEW_CLUSTER, clusterId: `c${this.#nowMs}`, isRestored: true };
    this.#truncate(kept);
    this.#epoch = 0;
  }

  /** The controller may find that the election has lost nothing, even before the leader has loaded the log. */
  #electLossy(kept: number): void {
    const isHarmless = this.#random.next() < 0.5;
    if (!isHarmless) this.#truncate(kept);
    this.#history = { ...this.#history, lossyEpoch: ++this.#epoch, isLossDisproved: false };
    this.#losses = [...this.#losses, isHarmless ? this.#harmlessElection : "truncation"];
    if (this.#random.next() < 0.3) this.#disprove();
  }

  get #harmlessElection(): string {
    return `election ${this.#history.lossyEpoch} of ${this.#history.clusterId}`;
  }

  #disprove(): void {
    if (!this.#losses.includes(this.#harmlessElection)) return;
    this.#losses = this.#losses.filter((loss) => loss !== this.#harmlessElection);
    this.#history = { ...this.#history, isLossDisproved: true };
  }

  #skipDamage(index: number): void {
    this.#log = this.#log.toSpliced(index, 1 + below(this.#random, 5), { changes: [], losses: [] });
    this.#noteGap();
  }

  #noteGap(): void {
    this.#history = { ...this.#history, hasGaps: true };
    this.#losses = [...this.#losses, "gap"];
  }
}

const observations: Observation[] = [];
const firstWhere = (isWrong: (one: Observation) => boolean): Observation | undefined => observations.find(isWrong);

beforeAll(() => {
  for (let seed = 0; seed < SEEDS; seed++) {
    const lineage = new Lineage(seededRandom(seed));
    for (let event = 0; event < EVENTS; event++) observations.push(lineage.step(`seed ${seed}, event ${event}`));
  }
});

test("no id is issued twice, after any sequence of restores, lossy elections and gaps", () => {
  expect(firstWhere(({ repeatedId }) => repeatedId !== null)).toBeUndefined();
});

test("ids stay consecutive without a restore, a lossy election or a gap", () => {
  expect(firstWhere(({ hasSkippedIds, mayHaveLostIds }) => hasSkippedIds && !mayHaveLostIds)).toBeUndefined();
});

test("the floor reports a possible loss until the controller has disproved every loss, and no longer", () => {
  expect(firstWhere(({ reportsLoss, mayLackSchemas }) => reportsLoss !== mayLackSchemas)).toBeUndefined();
});

test("one commit of the floor lets the leader serve", () => {
  expect(firstWhere(({ wantsFurtherChanges }) => wantsFurtherChanges)).toBeUndefined();
});
