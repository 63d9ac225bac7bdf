import { describe, expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { endMarker, FORGET_PRODUCERS_EPOCH, readEndMarker } from "#protocol/records/end-marker.ts";
import {
  baseOffsetOf,
  batchPositions,
  isTransactional,
  lastOffsetOf,
  producerIdOf,
  recordsCountOf,
} from "#protocol/records/record-batch.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";
import type { LogConfig } from "../log-config.ts";
import { seededRandom } from "../testing/log-fixture.ts";
import { doSomething, TransactionalLife, transactAtRandom } from "../testing/transactional-life.ts";
import { applyRetention } from "../testing/retention.ts";

const small = { segmentBytes: 500, indexIntervalBytes: 100, deleteRetentionMs: 1000 };

async function begun(config: Partial<LogConfig> = {}): Promise<TransactionalLife> {
  const life = new TransactionalLife({ ...small, ...config });
  await life.open();
  return life;
}

/** Leaves the active segment behind. */
async function roll(life: TransactionalLife): Promise<void> {
  const { log } = life.fixture;
  const before = log.segmentCount;
  for (let index = 0; log.segmentCount === before; index++) await life.write(null, [[`filler-${index}`, "x"]]);
  await life.flush();
}

/** Everything below `end`: where each batch stands, and what it is. */
async function contentOf(life: TransactionalLife, end: number): Promise<string[]> {
  const found: string[] = [];
  for (const view of await life.fixture.readAll()) {
    for (const at of batchPositions(view)) {
      const [first, last] = [baseOffsetOf(view, at), lastOffsetOf(view, at)];
      if (first < end) found.push(`${first === last ? first : `${first}-${last}`} ${kindOf(view, at)}`);
    }
  }
  return found;
}

function kindOf(view: Uint8Array, at: number): string {
  const marker = readEndMarker(view, at);
  if (marker !== null) return marker.isCommit ? "commit" : "abort";
  if (recordsCountOf(view, at) === 0) return producerIdOf(view, at) < 0 ? "nothing" : "header";
  const records = [...recordsOf(view, at)].map(({ key, value }) => `${textOf(key)}=${textOf(value)}`);
  return `${records.join()}${isTransactional(view, at) ? " in a transaction" : ""}`;
}

const textOf = (bytes: Uint8Array | null): string => Buffer.from(bytes ?? []).toString();

/** A producer each of whose transactions has an epoch of its own, and one without that. */
const [NEW, OLD] = [2, 1];

describe("records of a transaction", () => {
  test("that was aborted go, and the value that stood before them stays", async () => {
    const life = await begun();
    await life.write(null, [["a", "1"]]);
    await life.write(NEW, [
      ["a", "2"],
      ["b", "2"],
    ]);
    await life.end(NEW, false);
    await roll(life);
    await life.compact();
    expect(await contentOf(life, 4)).toEqual(["0 a=1", "1-2 nothing", "3 abort"]);
    await life.check(5);
  });

  test("that was committed take the place of older ones, and make way for newer ones", async () => {
    const life = await begun();
    await life.write(null, [["a", "1"]]);
    await life.write(NEW, [
      ["a", "2"],
      ["b", "2"],
    ]);
    await life.write(null, [["b", "3"]]);
    await life.end(NEW, true);
    await roll(life);
    await life.compact();
    expect(await contentOf(life, 5)).toEqual(["0 nothing", "1-2 a=2 in a transaction", "3 b=3", "4 commit"]);
    await life.check(5);
  });

  test("stay while any transaction before them is open", async () => {
    const life = await begun();
    await life.write(NEW, [["b", "1"]]);
    for (let index = 0; index < 9; index++) await life.write(null, [["a", String(index)]]);
    await roll(life);
    const before = await contentOf(life, 10);
    await life.compact();
    expect(await contentOf(life, 10)).toEqual(before);
    await life.end(NEW, false);
    await roll(life);
    // By what the segments had before, the next pass sees that they fit into one.
    await life.compact();
    await life.compact();
    expect(await contentOf(life, 10)).toEqual(["0-8 nothing", "9 a=8"]);
    await life.check(5);
  });
});

describe("a marker", () => {
  test("stays while a record of its transaction does, and delete.retention.ms longer", async () => {
    const life = await begun();
    await life.write(NEW, [["a", "1"]]);
    await life.end(NEW, true);
    await life.write(NEW, [["b", "1"]]);
    await life.end(NEW, true);
    await roll(life);
    await life.compact();
    life.wait(5000);
    await life.write(NEW, [["a", "2"]]);
    await life.end(NEW, true);
    await roll(life);
    await life.compact();
    const inPart = ["0 nothing", "1 commit", "2 b=1 in a transaction", "3 commit"];
    expect(await contentOf(life, 4)).toEqual(inPart);
    await life.write(NEW, [["c", "1"]]);
    await life.end(NEW, true);
    await roll(life);
    life.wait(999);
    await life.compact();
    expect(await contentOf(life, 4)).toEqual(inPart);
    await life.write(NEW, [["d", "1"]]);
    await life.end(NEW, true);
    await roll(life);
    life.wait(1);
    await life.compact();
    expect(await contentOf(life, 4)).toEqual(["0-1 nothing", "2 b=1 in a transaction", "3 commit"]);
    await life.check(5);
  });

  test("that is the newest of its producer stays until the producer is forgotten", async () => {
    const life = await begun();
    await life.write(NEW, [["a", "1"]]);
    await life.end(NEW, false);
    await roll(life);
    await life.compact();
    life.wait(1000);
    await life.compact();
    expect(await contentOf(life, 2)).toEqual(["0 nothing", "1 abort"]);
    await life.reopenWithoutSnapshots();
    await life.check();
    const { log } = life.fixture;
    await applyRetention(log, { highWatermark: log.logEnd, nowMs: 1e15, producerIdExpirationMs: 1 });
    await life.compact();
    expect(await contentOf(life, 2)).toEqual(["0-1 nothing"]);
  });

  test("that makes replicas forget the producers of a restored topic is never removed", async () => {
    const life = await begun();
    await life.write(OLD, [["a", "1"]]);
    await life.end(OLD, true);
    const end = { producerId: OLD, producerEpoch: 0, coordinatorEpoch: FORGET_PRODUCERS_EPOCH, isCommit: false };
    life.fixture.log.appendAsLeader(endMarker(end, 0), { leaderEpoch: life.fixture.log.lastEpoch, nowMs: 0 });
    for (let run = 0; run < 3; run++) {
      await roll(life);
      await life.compact();
      life.wait(1000);
    }
    await life.reopenWithoutSnapshots();
    expect([...life.fixture.log.producers.describe()]).toEqual([]);
  });
});

test("a batch that is kept for its producer's sake opens no transaction when the log is read anew", async () => {
  const life = await begun();
  await life.write(OLD, [["a", "1"]]);
  await life.end(OLD, false);
  await roll(life);
  await life.compact();
  const [header] = await life.fixture.readAll();
  expect(kindOf(header!, 0)).toBe("header");
  expect(isTransactional(header!, 0)).toBe(false);
  await life.reopenWithoutSnapshots();
  const known = [...life.fixture.log.producers.describe()];
  expect(known).toMatchObject([{ producerId: OLD, lastSequence: 0, openSince: -1 }]);
  await life.check();
});

test("what was saved of a producer while its transaction was open opens none once the marker is gone", async () => {
  const life = await begun();
  await life.write(NEW, [["a", "1"]]);
  await roll(life);
  const { disk } = life.fixture;
  const name = `orders-0/${String(life.fixture.log.logEnd - 1).padStart(20, "0")}.snapshot`;
  const saved = disk.contentOf(name)!.slice();
  for (let index = 0; index < 2; index++) await life.end(NEW, false);
  await roll(life);
  await life.compact();
  life.wait(1000);
  await life.end(NEW, false);
  await roll(life);
  await life.compact();
  const markers = (await contentOf(life, life.fixture.log.logEnd)).filter((one) => one.endsWith("abort"));
  expect(markers).toHaveLength(1);
  life.checkpoint();
  await life.fixture.log.close();
  for (const file of await disk.list("orders-0")) if (file.endsWith(".snapshot")) await disk.remove(`orders-0/${file}`);
  const file = await disk.open(name, { create: true });
  await file!.write([saved], 0);
  await file!.close();
  await life.open();
  await life.check();
});

test("the index of aborted transactions says nothing of a segment that was written anew", async () => {
  const life = await begun();
  await life.write(NEW, [["a", "1"]]);
  await life.end(NEW, false);
  await roll(life);
  const { log, disk } = life.fixture;
  const end = log.logEnd;
  expect(await log.abortedBetween(offset(0), end)).toMatchObject([{ producerId: NEW, firstOffset: 0, lastOffset: 1 }]);
  await life.compact();
  expect(await log.abortedBetween(offset(0), end)).toEqual([]);
  expect((await disk.list("orders-0")).filter((name) => name.includes("txnindex"))).toEqual([]);
});

test("readers of committed records find the same before and after any compaction", async () => {
  let compactions = 0;
  for (let seed = 1; seed <= 40; seed++) {
    const random = seededRandom(seed);
    const life = await begun({ deleteRetentionMs: 100 });
    const below = (bound: number): number => Math.floor(random.next() * bound);
    try {
      for (let deed = 0; deed < 100; deed++) {
        await doSomething(life, below);
        if (deed % 10 !== 9) continue;
        await life.check(12);
        await life.reopenWithoutSnapshots();
        await life.check();
      }
    } catch (error) {
      throw new Error(`seed ${seed}: ${String(error)}`, { cause: error });
    }
    compactions += life.compactions;
  }
  expect(compactions).toBeGreaterThan(80);
});

/** Two producers, each with committed and aborted transactions, and markers that go in the end. */
async function live(life: TransactionalLife): Promise<void> {
  await life.open();
  for (let round = 0; round < 3; round++) {
    for (const producer of [OLD, NEW]) await life.write(producer, [[`key-${producer}`, `${round}`]]);
    await life.write(null, [["key-1", `plain-${round}`]]);
    await life.end(OLD, round === 1);
    await life.write(NEW, [["key-3", `${round}`]]);
    await life.end(NEW, round !== 1);
    await life.write(null, [["key-4", `${round}`]]);
    life.wait(1000);
    await life.compact();
    if (round === 1) life.checkpoint();
  }
}

const crashes = {
  "a process": () => ({ losesPageCache: false }),
  "a machine, losing all that was not synced": () => ({ losesPageCache: true }),
  "a machine, losing some of it": (seed: number) => ({ losesPageCache: true, random: seededRandom(seed) }),
};

test.each(Object.entries(crashes))("a crash of %s at any step of compaction changes nothing of that", async (_, of) => {
  let steps = 0;
  for (let step = 1; ; step++) {
    const life = new TransactionalLife({ ...small, segmentBytes: 300 });
    life.dieAt(step);
    await live(life);
    if (!life.isDead) break;
    steps++;
    life.dieAt(Number.MAX_SAFE_INTEGER);
    try {
      await life.crash(of(step));
      await life.check();
      // Whatever was open can be ended, and nothing holds back the compaction of the rest.
      for (const producer of [OLD, NEW]) await life.end(producer, false);
      await roll(life);
      await life.compact();
      await life.check();
    } catch (error) {
      throw new Error(`at step ${step}: ${String(error)}`, { cause: error });
    }
  }
  expect(steps).toBeGreaterThan(100);
});

test("random lives with transactions and compaction end as promised", async () => {
  let compactions = 0;
  for (let seed = 1; seed <= 40; seed++) {
    const life = await transactAtRandom(seededRandom(seed), { ...small, deleteRetentionMs: 100 }).catch(
      (error: unknown) => {
        throw new Error(`seed ${seed}: ${String(error)}`, { cause: error });
      },
    );
    compactions += life.compactions;
  }
  expect(compactions).toBeGreaterThan(30);
});
