import { beforeAll, expect, test } from "@jest/globals";
import { FIRST_OFFSET, type Offset, offset, type TimestampMs } from "#base/ids.ts";
import { encodeSnapshot } from "../producers/producer-snapshot.ts";
import { ProducerStates } from "../producers/producer-state.ts";
import { committedOf, shownOf } from "../testing/committed-reader.ts";
import { DamageableLog } from "../testing/damageable-log.ts";
import { FOLDER, seededRandom } from "../testing/log-fixture.ts";
import { TIERING, uploadedOf } from "../testing/remote-states.ts";
import type { Prefix } from "./log-prefix.ts";

const original = new DamageableLog();
let batches: Uint8Array[];

beforeAll(async () => {
  await original.fillRandomly(seededRandom(1), 45);
  batches = await original.readAll();
});

/** An empty local log that continues `original`, and one record after it. */
async function restored(): Promise<DamageableLog> {
  const fixture = new DamageableLog({ tiering: TIERING, segmentBytes: 2000 });
  const { logEnd } = original.log;
  const remote = uploadedOf(original.log, logEnd, { isTemporary: true });
  const producerSnapshot = encodeSnapshot(new ProducerStates());
  await (await fixture.open()).restartAt({ offset: logEnd, logStart: FIRST_OFFSET, remote, producerSnapshot });
  fixture.append(["new"], { epoch: 9 });
  await fixture.settle();
  return fixture;
}

async function prefixOf(to: Offset = original.log.logEnd): Promise<Prefix> {
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield* batches;
  }
  const aborted = await original.log.abortedBetween(FIRST_OFFSET, to);
  return { from: FIRST_OFFSET, to, batches: chunks(), aborted, producerSnapshot: null, supersededEnd: FIRST_OFFSET };
}

async function expectWhole(fixture: DamageableLog): Promise<void> {
  const { log } = fixture;
  const shown = shownOf(await fixture.readAll(), await log.abortedBetween(FIRST_OFFSET, log.logEnd));
  expect(shown).toEqual([...committedOf(batches), `${original.log.logEnd}:new`]);
  expect([log.localStart, log.damage.ranges, log.epochAt(FIRST_OFFSET)]).toEqual([0, [], 0]);
}

test.each(["clean", "summary", "crash"] as const)(
  "a prefix is part of the log, also after a %s restart",
  async (how) => {
    const fixture = await restored();
    expect(await fixture.log.prefix.prepend(await prefixOf())).toBe(true);
    await expectWhole(fixture);
    await fixture.log.clearRemote();
    const log = await fixture.restart(how);
    await expectWhole(fixture);
    expect(log.segments.every(({ sizeBytes }) => sizeBytes <= 2000)).toBe(true);
    const time = 1200 as TimestampMs;
    expect(await log.offsetForTimestamp(time)).toEqual(await original.log.offsetForTimestamp(time));
  },
);

test("a power loss at any step leaves the log with or without the whole prefix", async () => {
  for (let last = 1, isKilled = true; isKilled; last++) {
    const fixture = await restored();
    const checkpoint = { ...fixture.checkpoint, isVerified: true };
    let step = 0;
    fixture.disk.onStep = () => {
      if (++step >= last) throw new Error("killed");
    };
    await fixture.log.prefix.prepend(await prefixOf()).catch(() => undefined);
    isKilled = step >= last;
    fixture.disk.onStep = () => undefined;
    fixture.disk.crash({ losesPageCache: true, random: seededRandom(last) });
    const log = await fixture.open({ checkpoint });
    expect([log.logStart, fixture.recovery.isDamaged]).toEqual([0, false]);
    if (log.localStart > 0) expect(await log.prefix.prepend(await prefixOf())).toBe(true);
    await expectWhole(fixture);
  }
});

test("a disk that fills up at any byte leaves a working log, and no segment of the prefix", async () => {
  const fixture = await restored();
  const names = await fixture.disk.list(FOLDER);
  const isPrepended = async (): Promise<boolean> =>
    await fixture.log.prefix.prepend(await prefixOf()).catch(() => false);
  const recordFiles = (all: string[]): string[] => all.filter((name) => name.includes(".log"));
  for (fixture.disk.capacityBytes = 1000; !(await isPrepended()); fixture.disk.capacityBytes += 100) {
    expect([fixture.failures, recordFiles(await fixture.disk.list(FOLDER))]).toEqual([[], recordFiles(names)]);
  }
  await expectWhole(fixture);
});

test("a prefix that does not end where the log starts changes nothing", async () => {
  const { log } = await restored();
  expect([await log.prefix.prepend(await prefixOf(offset(5))), log.segments.length]).toEqual([false, 1]);
});

test("an abandoned history is a damaged range, also after a crash", async () => {
  const fixture = await restored();
  await fixture.log.prefix.abandon();
  const log = await fixture.restart("crash");
  expect([log.remote, log.logStart, log.damage.ranges]).toEqual([null, 0, [{ from: 0, to: original.log.logEnd }]]);
});
