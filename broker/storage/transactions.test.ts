import { describe, expect, test } from "@jest/globals";
import { type Offset, offset } from "#base/ids.ts";
import { SAMPLE_STRIDE, sampleCount } from "#testing/sample.ts";
import { LogFolder } from "./log-folder.ts";
import { encodeSnapshot } from "./producers/producer-snapshot.ts";
import { ProducerStates } from "./producers/producer-state.ts";
import { SharedStorage } from "./shared-storage.ts";
import { batchOf, FOLDER, LogFixture, seededRandom, TOPIC_ID } from "./testing/log-fixture.ts";
import { MemoryDisk } from "./testing/memory-disk.ts";
import { MarkedLife, markAtRandom } from "./testing/marked-life.ts";
import { applyRetention } from "./testing/retention.ts";

const configs = {
  "one segment": { indexIntervalBytes: 200 },
  "many segments": { segmentBytes: 500, indexIntervalBytes: 100 },
};

const crashes = {
  "a process": () => ({ losesPageCache: false }),
  "a machine, losing all that was not synced": () => ({ losesPageCache: true }),
  "a machine, losing some of it": (seed: number) => ({ losesPageCache: true, random: seededRandom(seed) }),
};

const inside = { isTransactional: true };
const outside = { isTransactional: false };

/** Everything that may happen to a transaction: ended or not, synced or not, cut in two. */
async function live(life: MarkedLife): Promise<void> {
  await life.open();
  await life.write(1, 2, inside);
  await life.write(2, 1, inside);
  await life.write(3, 1, outside);
  await life.end(1, { isCommit: false, bumpsEpoch: false });
  await life.flush();
  life.checkpoint();
  await life.write(1, 1, inside);
  await life.end(2, { isCommit: false, bumpsEpoch: true });
  await life.write(2, 2, inside);
  await life.flush();
  await life.end(1, { isCommit: true, bumpsEpoch: false });
  await life.end(2, { isCommit: false, bumpsEpoch: true });
  life.checkpoint();
  await life.truncateBy(1);
  await life.write(1, 1, inside);
  await life.end(2, { isCommit: false, bumpsEpoch: true });
  await life.restart();
  await life.end(1, { isCommit: false, bumpsEpoch: false });
  await life.truncateBy(6);
  await life.write(3, 1, outside);
  await life.end(1, { isCommit: false, bumpsEpoch: false });
}

describe.each(Object.entries(configs))("in %s, at every step of a log's life with transactions", (_, config) => {
  test.each(Object.entries(crashes))("after the crash of %s all that is known of them is true", async (_name, of) => {
    let steps = 0;
    for (let step = 1; ; step += SAMPLE_STRIDE) {
      const life = new MarkedLife(config);
      life.dieAt(step);
      await live(life);
      if (!life.isDead) {
        await life.check();
        break;
      }
      steps++;
      life.dieAt(Number.MAX_SAFE_INTEGER);
      await life.crash(of(step));
      await life.check().catch((error: unknown) => {
        throw new Error(`at step ${step}: ${String(error)}`, { cause: error });
      });
    }
    expect(steps).toBeGreaterThan(60 / SAMPLE_STRIDE);
  });
});

test("in random lives all that is known of transactions is true", async () => {
  for (let seed = 1; seed <= sampleCount(40); seed++) {
    const config = Object.values(configs)[seed % 2]!;
    await expect(
      markAtRandom(seededRandom(seed), config).then(
        () => "whole",
        (error: unknown) => `seed ${seed}: ${String(error)}`,
      ),
    ).resolves.toBe("whole");
  }
});

const indexOf = async (fixture: LogFixture, base: number): Promise<Uint8Array | null> =>
  await fixture.disk.readFile(`${FOLDER}/${String(base).padStart(20, "0")}.txnindex`);

/** Appends one record in a transaction. */
function write(fixture: LogFixture, { id, at }: { id: number; at: number }): Offset {
  return fixture.append([`${id}`], { producer: { id, epoch: 0, baseSequence: at }, ...inside });
}

const abortedIn = async ({ log }: LogFixture) =>
  (await log.abortedBetween(log.logStart, log.logEnd)).map((one) => [one.producerId, one.firstOffset, one.lastOffset]);

describe("the index of aborted transactions", () => {
  test("has Kafka's content, and is there only where something was aborted", async () => {
    const fixture = new LogFixture();
    const log = await fixture.open();
    write(fixture, { id: 5, at: 0 });
    write(fixture, { id: 2 ** 33 + 6, at: 0 });
    fixture.end({ producerId: 5 });
    await log.flush();
    expect(await indexOf(fixture, 0)).toBeNull();
    write(fixture, { id: 5, at: 1 });
    fixture.end({ producerId: 2 ** 33 + 6, isCommit: false });
    fixture.end({ producerId: 5, isCommit: false });
    await log.flush();
    const entries = [
      "0000 0000000200000006 0000000000000001 0000000000000004 0000000000000003",
      "0000 0000000000000005 0000000000000003 0000000000000005 0000000000000006",
    ];
    const content = Buffer.from((await indexOf(fixture, 0)) ?? []);
    expect(content.toString("hex")).toBe(entries.join("").replaceAll(" ", ""));
  });

  /** Ten aborted transactions over several segments. */
  async function aborted(): Promise<LogFixture> {
    const fixture = new LogFixture({ segmentBytes: 400, indexIntervalBytes: 100, retentionBytes: 900 });
    await fixture.open();
    for (let at = 0; at < 10; at++) {
      write(fixture, { id: 1, at });
      fixture.end({ producerId: 1, isCommit: false });
    }
    await fixture.log.flush();
    expect(fixture.log.segmentCount).toBeGreaterThan(3);
    return fixture;
  }
  const all = Array.from({ length: 10 }, (_, at) => [1, 2 * at, 2 * at + 1]);
  const indexes = async ({ disk }: LogFixture): Promise<number[]> =>
    (await disk.list(FOLDER)).filter((name) => name.endsWith(".txnindex")).map((name) => Number.parseInt(name, 10));

  test.each(["the first", "the last"])("is made again when that of %s segment cannot be true", async (which) => {
    const fixture = await aborted();
    await fixture.log.close();
    const damaged = which === "the first" ? 0 : (await indexes(fixture)).at(-1)!;
    const file = (await fixture.disk.open(`${FOLDER}/${String(damaged).padStart(20, "0")}.txnindex`))!;
    await file.write([new Uint8Array(34).fill(7)], 0);
    await fixture.open({ checkpoint: fixture.checkpoint, isCleanStart: true });
    expect(await abortedIn(fixture)).toEqual(all);
    await fixture.log.close();
    await fixture.open({ checkpoint: fixture.checkpoint, isCleanStart: true });
    expect(await abortedIn(fixture)).toEqual(all);
  });

  test("goes with its segment", async () => {
    const fixture = await aborted();
    const { log } = fixture;
    await applyRetention(log, { highWatermark: log.logEnd, nowMs: 0 });
    expect(log.logStart).toBeGreaterThan(0);
    expect(Math.min(...(await indexes(fixture)))).toBe(log.logStart);
    expect(await abortedIn(fixture)).toEqual(all.filter(([, , last]) => last! >= log.logStart));
    await log.resetTo(offset(100));
    expect(await indexes(fixture)).toEqual([]);
  });

  test("has nothing back after a power cut that a process had cut off before it died", async () => {
    const fixture = new LogFixture();
    await fixture.open();
    write(fixture, { id: 1, at: 0 });
    fixture.end({ producerId: 1, isCommit: false });
    await fixture.log.flush();
    await fixture.log.truncateTo(offset(0));
    fixture.disk.crash({ losesPageCache: false });
    await fixture.open();
    fixture.append(["a", "b", "c"]);
    await fixture.log.flush();
    // With this the folder forgets for good that the log was cut.
    fixture.append(["d"]);
    await fixture.log.flush();
    const { checkpoint } = fixture;
    fixture.disk.crash({ losesPageCache: true });
    await fixture.open({ checkpoint });
    expect([await fixture.values(), await abortedIn(fixture)]).toEqual([["a", "b", "c", "d"], []]);
  });

  test("without its segment is removed at the next start", async () => {
    const fixture = await aborted();
    await fixture.log.close();
    await fixture.disk.open(`${FOLDER}/00000000000000000777.txnindex`, { create: true });
    await fixture.open({ checkpoint: fixture.checkpoint, isCleanStart: true });
    expect(await indexes(fixture)).not.toContain(777);
  });
});

test("a state that compaction has overtaken keeps no transaction open", async () => {
  const shared = new SharedStorage(new MemoryDisk());
  const folder = new LogFolder(shared, { path: FOLDER, topicId: TOPIC_ID });
  await folder.open();
  const states = new ProducerStates();
  await folder.writeSnapshot(offset(0), encodeSnapshot(states));
  const producer = { id: 1, epoch: 0, baseSequence: 0 };
  states.update(batchOf(["a"], { producer, ...inside }), 0, { lastOffset: offset(0), nowMs: 0 });
  await folder.writeSnapshot(offset(1), encodeSnapshot(states));
  const newest = async (supersededEnd: number): Promise<number | undefined> => {
    const range = { from: offset(0), supersededEnd: offset(supersededEnd), nowMs: 0 };
    return (await folder.newestSnapshot([offset(0), offset(1)], range))?.upTo;
  };
  expect([await newest(1), await newest(2)]).toEqual([1, 0]);
});
