import { expect, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import { offset } from "#base/ids.ts";
import { baseOffsetOf } from "#protocol/records/record-batch.ts";
import { DAMAGED_RANGES_NAME, logName } from "../files/file-names.ts";
import { DamagedLog } from "../testing/damaged-logs.ts";
import { FOLDER } from "../testing/log-fixture.ts";

const PAGE_BYTES = 4096;
const FIRST = `${FOLDER}/${logName(offset(0))}`;

async function logOf(value: string, config = {}): Promise<DamagedLog> {
  const [one] = (await DamagedLog.replicas(1, config)) as [DamagedLog];
  for (let at = 0; at < 40; at++) one.append([value.repeat(300)]);
  await one.during(one.log.flush());
  return one;
}

test("batches of another partition in a misdirected page are damage, although their offsets fit", async () => {
  const [one, other] = [await logOf("a"), await logOf("b")];
  const foreign = (await other.batches()).filter(({ position }) => position > PAGE_BYTES + 500).slice(0, 3);
  const page = new Uint8Array(PAGE_BYTES);
  page.set(other.disk.contentOf(FIRST)!.subarray(foreign[0]!.position, foreign[2]!.position + 100), 7);
  const file = (await one.disk.open(FIRST))!;
  await file.write([page], PAGE_BYTES);
  await one.scrub();
  expect(one.log.damage.ranges).toHaveLength(1);
  expect(one.log.damage.firstFrom(foreign[0]!.from)!.from).toBeLessThan(foreign[0]!.from);
});

test.each([1, 21])("repair replaces a misdirected page whose first batch starts at byte -%i", async (bytes) => {
  const [one, intact, other] = [await logOf("a"), await logOf("a"), await logOf("b")];
  const { position } = (await other.batches())[15]!;
  // The bytes before the page match by chance, as the leading zeros of a base offset often do.
  const foreign = other.disk.contentOf(FIRST)!.subarray(position, position + bytes + PAGE_BYTES);
  const file = (await one.disk.open(FIRST))!;
  await file.write([foreign], PAGE_BYTES - bytes);
  await one.scrub();
  await one.repairFrom([intact]);
  expect(one.log.damage.ranges).toEqual([]);
  expect(await one.values()).toEqual(await intact.values());
});

test("the batches between a zeroed page and a damaged record in the next page are intact", async () => {
  const one = await logOf("a");
  const after = (await one.batches()).filter(({ position }) => position > PAGE_BYTES);
  const file = (await one.disk.open(FIRST))!;
  await file.write([new Uint8Array(PAGE_BYTES)], 0);
  await file.write([new Uint8Array(1)], after[3]!.position + 100);
  await one.scrub();
  expect(one.log.damage.ranges).toEqual([
    { from: 0, to: after[0]!.from },
    { from: after[3]!.from, to: after[4]!.from },
  ]);
});

test.each([
  { action: "a complete repair", missing: [], expected: [] },
  { action: "a partial repair", missing: [1, 2], expected: [2] },
  { action: "a skip", missing: [1, 2, 3], expected: [2, "reported"] },
])("$action loses no intact batch between two damaged headers", async ({ action, missing, expected }) => {
  const [one, other] = [await logOf("a"), await logOf("a")];
  const batches = await one.batches();
  for (const at of [1, 3]) one.disk.corrupt(FIRST, batches[at]!.position + 5);
  await one.scrub();
  await other.damage(...missing);
  const kept: unknown[] = [];
  one.keeper = {
    keep: async (found) => void kept.push(...(await Array.fromAsync(found, (batch) => baseOffsetOf(batch, 0)))),
    report: async () => void kept.push("reported"),
  };
  const { error } = await one.repairFrom([other], action === "a skip" ? one.log.damage.ranges : []);
  expect([error, kept]).toEqual([null, expected]);
});

/** Returns the base offsets that the keeper gets. */
function keptBy(one: DamagedLog): number[] {
  const kept: number[] = [];
  one.keeper = {
    keep: async (found) => void kept.push(...(await Array.fromAsync(found, (batch) => baseOffsetOf(batch, 0)))),
    report: async () => undefined,
  };
  return kept;
}

/** A misdirected write has copied the batches 30 to 33 over the first ones. The log then lost its end, from 32 on. */
async function withMisplacedBatches(): Promise<DamagedLog> {
  const one = await logOf("a");
  const batches = await one.batches();
  const copied = one.disk.contentOf(FIRST)!.slice(batches[30]!.position, batches[34]!.position);
  await one.during(one.log.truncateTo(offset(32)));
  await (await one.disk.open(FIRST))!.write([copied], 0);
  await one.scrub();
  return one;
}

test.each([
  { mayLackRecords: true, expected: [32, 33] },
  { mayLackRecords: false, expected: [] },
])("repair keeps the misplaced batches that the log lacks (%o)", async ({ mayLackRecords, expected }) => {
  const one = Object.assign(await withMisplacedBatches(), { mayLackRecords });
  const kept = keptBy(one);
  await one.repairFrom([await logOf("a")]);
  expect([kept, one.log.damage.ranges, one.log.logEnd]).toEqual([expected, [], 32]);
});

test("a repair that fails repeatedly keeps misplaced batches once", async () => {
  const [one, other] = [Object.assign(await withMisplacedBatches(), { mayLackRecords: true }), await logOf("a")];
  const kept = keptBy(one);
  one.disk.onStep = (step) => {
    if (step.startsWith(`write ${FIRST}`)) throw new TidemarkError("DISK_FULL", "no space left on the disk");
  };
  for (const _ of [1, 2]) expect((await one.repairFrom([other])).error).toMatchObject({ code: "DISK_FULL" });
  expect(kept).toEqual([32, 33]);
});

test("a batch with a damaged base offset does not pass for a misplaced batch", async () => {
  const one = Object.assign(await logOf("a"), { mayLackRecords: true });
  one.disk.corrupt(FIRST, (await one.batches())[1]!.position + 6);
  await one.scrub();
  const kept = keptBy(one);
  expect([(await one.repairFrom([await logOf("a")])).repaired, kept]).toEqual([[{ from: 1, to: 2 }], []]);
});

test("a first segment that is lost before the log's first checkpoint is damage, not a log start", async () => {
  const one = await logOf("a", { segmentBytes: 4000 });
  const { endOffset } = one.log.segments[0]!;
  await one.during(one.log.close());
  await one.disk.remove(FIRST);
  await one.reopen({ checkpoint: null, isNewerThanCheckpoint: true });
  expect([one.log.logStart, one.log.damage.ranges]).toEqual([0, [{ from: 0, to: endOffset }]]);
});

test.each([
  ["succeeded", false],
  ["failed", true],
])("recovery rewrites a repair whose fsync has failed, after storing the range %s", async (_, failsToStore) => {
  const [one, intact] = [await logOf("a", { segmentBytes: 4000 }), await logOf("a", { segmentBytes: 4000 })];
  one.disk.onStep = (step) => {
    if (failsToStore && step.startsWith(`write ${FOLDER}/${DAMAGED_RANGES_NAME}`)) one.disk.failNextSync = true;
  };
  await one.damage(2);
  await one.during(one.log.flush());
  const { checkpoint } = one;
  const steps: string[] = [];
  one.disk.onStep = (step) => {
    steps.push(step);
    if (step.startsWith(`write ${FIRST}`)) one.disk.failNextSync = true;
  };
  expect((await one.repairFrom([intact])).error).toMatchObject({ code: "DISK_FAILED" });
  await one.during(one.log.close({ isDoomed: true }));
  steps.length = 0;
  one.disk.onStep = (step) => void steps.push(step);
  one.disk.failNextSync = false;
  await one.reopen({ checkpoint });
  expect(steps).toContain(`write ${FIRST} 0`);
});
