import { expect, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET, type LeaderEpoch } from "#base/ids.ts";
import { covers } from "#base/offset-ranges.ts";
import type { Random } from "#base/random.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { sampleCount } from "#testing/sample.ts";
import { DamagedLog } from "../testing/damaged-logs.ts";
import { seededRandom } from "../testing/log-fixture.ts";
import type { Source } from "./supply.ts";

const SEEDS = Number(process.env["REPAIR_SEEDS"] ?? sampleCount(25));
const FIRST_SEED = Number(process.env["SEED"] ?? 1);
const CONFIG = { segmentBytes: 400, indexIntervalBytes: 100, isCompacted: true, deleteRetentionMs: 10 };
const PRODUCERS = [1, 2];

type Write = readonly [key: string, value: string | null];

/** Replicas with the same history that compact at different times, and a model of what was committed. */
class Scenario {
  readonly #logs: readonly DamagedLog[];
  /** Never compacted or damaged, and no source for repair: a truncated replica catches up from it. */
  readonly #leader: DamagedLog;
  readonly #random: Random;
  /** The committed records by offset. */
  readonly #committed = new Map<number, Write>();
  readonly #open = new Map<number, [number, Write][]>();
  readonly #sequences = new Map<number, number>();
  #nowMs = 1_000_000;

  constructor(logs: readonly DamagedLog[], leader: DamagedLog, random: Random) {
    this.#logs = logs;
    this.#leader = leader;
    this.#random = random;
  }

  below(count: number): number {
    return Math.floor(this.#random.next() * count);
  }

  write(producerId: number | null): void {
    const first = this.#logs[0]!.log.logEnd;
    const writes = Array.from({ length: 1 + this.below(3) }, (_, at): [number, Write] => {
      const key = `k${this.below(14)}`;
      return [first + at, [key, this.below(3) === 0 ? null : `${key}=${first + at}`]];
    });
    const records = writes.map(([, [key, value]]) => ({ key, value, timestamp: this.#nowMs }));
    const baseSequence = this.#sequences.get(producerId ?? -1) ?? 0;
    const options =
      producerId === null ? {} : { producer: { id: producerId, epoch: 0, baseSequence }, isTransactional: true };
    for (const { log } of [...this.#logs, this.#leader]) {
      log.appendAsLeader(buildBatch(records, options), { leaderEpoch: 0 as LeaderEpoch, nowMs: this.#nowMs });
    }
    if (producerId === null) return writes.forEach(([at, write]) => this.#committed.set(at, write));
    this.#sequences.set(producerId, baseSequence + writes.length);
    this.#open.set(producerId, [...(this.#open.get(producerId) ?? []), ...writes]);
  }

  end(producerId: number): void {
    const writes = this.#open.get(producerId);
    if (writes === undefined) return;
    const isCommit = this.below(2) === 0;
    for (const one of [...this.#logs, this.#leader]) one.end({ producerId, isCommit });
    for (const [at, write] of isCommit ? writes : []) this.#committed.set(at, write);
    this.#open.delete(producerId);
  }

  async compact(one: DamagedLog): Promise<void> {
    this.#nowMs += 100;
    await one.written();
    await one.during(one.compact({ nowMs: this.#nowMs }));
  }

  async live(steps: number): Promise<void> {
    // Some replicas compact often, others hardly ever.
    const eagerness = this.#logs.map(() => [0, 3, 15][this.below(3)]!);
    for (let step = 0; step < steps; step++) {
      const [kind, producerId] = [this.below(4), PRODUCERS[this.below(2)]!];
      if (kind === 0) this.end(producerId);
      else this.write(kind === 1 ? null : producerId);
      for (const [index, one] of this.#logs.entries()) if (this.below(100) < eagerness[index]!) await this.compact(one);
    }
    for (const producerId of PRODUCERS) this.end(producerId);
    for (const one of this.#logs) await one.during(one.log.flush());
  }

  /** Damages every replica, but no offset on two replicas. */
  async damage(): Promise<void> {
    for (const one of this.#logs) {
      const taken = this.#logs.flatMap(({ log }) => log.damage.ranges);
      const batches = await one.batches();
      const starts = [this.below(batches.length), this.below(batches.length)];
      const chosen = starts.flatMap((start) => batches.slice(start, start + 1 + this.below(5)));
      const free = chosen.filter(({ from, to }) => taken.every((range) => to <= range.from || range.to <= from));
      await one.damage(...free.map(({ from }) => from));
    }
  }

  /** What replication does for a replica that is possibly incomplete. */
  async catchUp(one: DamagedLog): Promise<void> {
    const { log } = one;
    if (log.compaction.hasHole) await one.during(log.resetTo(FIRST_OFFSET));
    await this.#leader.written();
    const files = await this.#leader.files();
    for (const { path, position, sizeBytes, from } of await this.#leader.batches()) {
      if (from >= log.logEnd) log.appendAsFollower(files.get(path)!.slice(position, position + sizeBytes));
    }
    await one.during(log.flush());
    expect(log.logEnd).toBe(this.#leader.log.logEnd);
  }

  /** A consumer sees only committed records, and ends up with the model's value of every key. */
  async check(one: DamagedLog): Promise<void> {
    expect([one.log.damage.ranges, one.log.lastStableOffset(one.log.logEnd)]).toEqual([[], one.log.logEnd]);
    const offsets = (await one.committed()).map((shown) => Number.parseInt(shown, 10));
    expect(offsets.filter((at) => !this.#committed.has(at))).toEqual([]);
    const tableOf = (some: Iterable<number>) => {
      const table = new Map([...some].sort((a, b) => a - b).map((at) => this.#committed.get(at)!));
      return Object.fromEntries([...table].filter(([, value]) => value !== null));
    };
    expect(tableOf(offsets)).toEqual(tableOf(this.#committed.keys()));
  }
}

/** The power fails at some step of the attempt. */
async function interrupt(one: DamagedLog, logs: readonly DamagedLog[], random: Random): Promise<void> {
  const checkpoint = { ...one.checkpoint, isVerified: true };
  const [{ logEnd }, damaged] = [one.log, one.log.damage.ranges];
  let left = Math.floor(random.next() * 60);
  one.disk.onStep = () => {
    if (left-- !== 0) return;
    one.disk.crash({ losesPageCache: true, random });
    throw new TidemarkError("DISK_FAILED", "power failure");
  };
  await one.repairFrom(logs);
  one.disk.onStep = () => undefined;
  if (left >= 0) return;
  await one.reopen({ checkpoint });
  // If the unsynced copy of the leader epochs is lost too, recovery truncates a damaged log end (docs/adr/0008).
  const truncated = { from: one.log.logEnd, to: logEnd };
  if (truncated.from < logEnd) expect([one.recovery.isDamaged, covers(damaged, truncated)]).toEqual([true, true]);
  await one.scrub();
}

// In seed 64, recovery truncates a damaged log end.
test.each([...new Set([...Array.from({ length: SEEDS }, (_, at) => FIRST_SEED + at), 64])])(
  "replicas that compacted differently and are all damaged end up with the committed state (seed %d)",
  async (seed) => {
    const logs = await DamagedLog.replicas(3, CONFIG);
    const random = seededRandom(seed);
    const scenario = new Scenario(logs, (await DamagedLog.replicas(1, CONFIG))[0]!, random);
    await scenario.live(50);
    await scenario.damage();
    if (seed % 2 === 0) {
      const one = logs[scenario.below(3)]!;
      await interrupt(one, logs, random);
      if (one.recovery.isDamaged) await scenario.catchUp(one);
    }
    for (const one of [...logs, ...logs]) await one.repairFrom(logs);
    expect(logs.flatMap(({ log }) => log.damage.ranges)).toEqual([]);
    for (const one of logs) await scenario.check(one);
    for (const one of logs) {
      // Without a checkpoint, recovery replays the log.
      await one.during(one.log.close());
      await one.reopen();
      await scenario.check(one);
      await scenario.compact(one);
      await scenario.compact(one);
      await scenario.check(one);
    }
  },
);

test("a replica takes no compacted batches from a source that relies on records beyond its log end", async () => {
  const [one, ahead] = (await DamagedLog.replicas(2, { ...CONFIG, segmentBytes: 100 })) as [DamagedLog, DamagedLog];
  for (const log of [one, ahead]) for (const key of ["a", "b", "c"]) log.appendKeyed([[key, "old"]]);
  for (const key of ["a", "d"]) ahead.appendKeyed([[key, "new"]]);
  await ahead.written();
  await ahead.during(ahead.compact());
  await one.damage(0);
  expect(await one.repairFrom([ahead])).toMatchObject({ repaired: [], error: { code: "REFUSED" } });
  one.appendKeyed([["a", "new"]]);
  await one.repairFrom([ahead]);
  expect([await one.values(), one.log.compaction.supersededEnd]).toEqual([["old", "old", "new"], 4]);
});

test.each([
  ["is out of sync", { isInSync: false, copiedEnd: 3 }],
  ["does not know that it has left the ISR", { isInSync: true, copiedEnd: 4 }],
])("a follower that %s adopts no removals that its source has copied", async (_, { isInSync, copiedEnd }) => {
  const logs = await DamagedLog.replicas(3, { ...CONFIG, segmentBytes: 100 });
  const [one, leader, copy] = logs as [DamagedLog, DamagedLog, DamagedLog];
  for (const log of [one, leader]) for (const key of ["a", "b", "c"]) log.appendKeyed([[key, "old"]]);
  for (const key of ["a", "d"]) leader.appendKeyed([[key, "new"]]);
  await leader.written();
  await leader.during(leader.compact());
  const files = await leader.files();
  for (const { path, position, sizeBytes, to } of await leader.batches()) {
    if (to <= copiedEnd) copy.log.appendAsFollower(files.get(path)!.slice(position, position + sizeBytes));
  }
  await copy.written();
  await one.damage(0);
  const repair = (follower: { isInSync: boolean }) =>
    one.during(one.log.repair.attempt({ sources: [copy.source], highWatermark: one.log.logEnd, skip: [], follower }));
  expect(await repair({ isInSync })).toMatchObject({ repaired: [], error: { code: "REFUSED" } });
  one.appendKeyed([["a", "new"]]);
  await repair({ isInSync: true });
  expect(await one.values()).toEqual(["old", "old", "new"]);
});

test("aborted records that local compaction had removed from a gap do not become visible", async () => {
  const [one, other] = (await DamagedLog.replicas(2, { ...CONFIG, segmentBytes: 100 })) as [DamagedLog, DamagedLog];
  const options = { producer: { id: 1, epoch: 0, baseSequence: 0 }, isTransactional: true };
  for (const replica of [one, other]) {
    const batch = buildBatch([{ key: "a", value: "aborted", timestamp: 1 }], options);
    replica.log.appendAsLeader(batch, { leaderEpoch: 0 as LeaderEpoch, nowMs: 1 });
    replica.end({ producerId: 1, isCommit: false });
    for (const key of ["b", "c"]) replica.appendKeyed([[key, "plain"]]);
    await replica.written();
  }
  await one.during(one.compact());
  const expected = await one.committed();
  await one.damage(0);
  await one.repairFrom([other]);
  expect([one.log.damage.ranges, await one.committed()]).toEqual([[], expected]);
});

test("the comparison of a compacted log with a source takes a request per segment, not per batch", async () => {
  const [one, other] = (await DamagedLog.replicas(2, { ...CONFIG, segmentBytes: 4000 })) as [DamagedLog, DamagedLog];
  for (const replica of [one, other]) {
    for (let at = 0; at < 100; at++)
      replica.appendKeyed([
        [`own-${at}`, "kept"],
        ["shared", "superseded"],
      ]);
    await replica.written();
  }
  await one.during(one.compact());
  await one.damage(0);
  let requests = 0;
  const source: Source = (request) => {
    requests++;
    return other.source(request);
  };
  await one.during(one.log.repair.attempt({ sources: [source], highWatermark: one.log.logEnd, skip: [] }));
  expect(one.log.damage.ranges).toEqual([]);
  // The gap itself is requested before and after the comparison.
  expect(requests).toBeLessThanOrEqual(other.log.segments.length + 2);
});
