import { expect, test } from "@jest/globals";
import { leaderEpoch, offset } from "#base/ids.ts";
import { LeaderEpochCache } from "../../leader-epoch-cache.ts";
import { voteOnEpochs } from "./epoch-vote.ts";

type Starts = Readonly<Record<number, number>>;

function cacheOf(starts: Starts): LeaderEpochCache {
  const cache = new LeaderEpochCache();
  for (const [one, start] of Object.entries(starts)) cache.assign(leaderEpoch(Number(one)), offset(start));
  return cache;
}

const stretch = (from: number, to: number, of: number) => ({
  from: offset(from),
  to: offset(to),
  epoch: leaderEpoch(of),
  batches: to - from,
});

/** Votes on nine batches of epochs 7 and 10. The batch at offset 5 has `epoch`, and the record has no checksum. */
function voteOn(epoch: number, starts: Starts, otherStarts?: Starts) {
  const recorded = cacheOf(starts);
  const other = otherStarts === undefined ? null : cacheOf(otherStarts);
  const known = { known: new LeaderEpochCache(), knownEnd: offset(0) };
  const { damaged, epochs, isDoubtful } = voteOnEpochs(
    [stretch(0, 5, 7), stretch(5, 6, epoch), stretch(6, 9, 10)],
    { ...known, recorded, other, isChecked: false, recordedEnd: 6, reliableFrom: Infinity },
    { canKeep: () => true, wasDamaged: () => false },
  );
  return { damaged, starts: Object.fromEntries(epochs.entries()), isDoubtful };
}

test.each([
  ["last batch of an epoch has the next epoch", 10, { 7: 0, 10: 6 }],
  ["last batch of an epoch has an epoch between its neighbours", 8, { 7: 0, 10: 6 }],
  ["first batch of an epoch has an epoch between its neighbours", 8, { 7: 0, 10: 5 }],
])("a record without a checksum shows that the %s", (_, epoch, starts) => {
  expect(voteOn(epoch, starts)).toEqual({ damaged: [{ from: 5, to: 6 }], starts, isDoubtful: false });
});

test("the only batch of an epoch is kept if the record may be what is damaged", () => {
  const kept = { damaged: [], starts: { 7: 0, 8: 5, 10: 6 }, isDoubtful: true };
  expect(voteOn(8, { 7: 0, 9: 5, 10: 6 })).toEqual(kept);
});

test("the only batch of an epoch is damaged if both files contradict it, although one is out of date", () => {
  const starts = { 7: 0, 9: 5, 10: 6 };
  expect(voteOn(7, starts, { 7: 0, 9: 5 })).toEqual({ damaged: [{ from: 5, to: 6 }], starts, isDoubtful: false });
});

test("the first batch of an epoch is damaged if both files contradict it, although one is out of date", () => {
  const { damaged, starts } = voteOn(7, { 7: 0, 10: 5, 11: 9 }, { 7: 0, 10: 5 });
  expect([damaged, starts]).toEqual([[{ from: 5, to: 6 }], { 7: 0, 10: 5 }]);
});

test("the first batch of an epoch is damaged if the outdated file begins an epoch without records there", () => {
  const starts = { 7: 0, 10: 5 };
  expect(voteOn(7, { 7: 0, 9: 5 }, starts)).toEqual({ damaged: [{ from: 5, to: 6 }], starts, isDoubtful: false });
});

test.each([
  ["are damaged if a record with a checksum contradicts them", { isChecked: true }, 5],
  ["are damaged if both files contradict them", { other: cacheOf({ 7: 0, 10: 5 }) }, 5],
  ["are kept if the record may be what is damaged", {}, 7],
])("two batches that continue the previous epoch %s", (_, evidence, start) => {
  const files = { recorded: cacheOf({ 7: 0, 10: 5 }), other: null, isChecked: false, ...evidence };
  const { damaged, epochs } = voteOnEpochs(
    [stretch(0, 5, 7), stretch(5, 7, 7), stretch(7, 9, 10)],
    { ...files, known: new LeaderEpochCache(), knownEnd: offset(0), recordedEnd: 9, reliableFrom: Infinity },
    { canKeep: () => true, wasDamaged: () => false },
  );
  expect(epochs.startOf(leaderEpoch(10))).toBe(start);
  expect(damaged).toEqual(start === 5 ? [{ from: 5, to: 7 }] : []);
});

test.each([1, 2])("%i batches before a gap and one after it do not confirm each other's flipped epoch", (count) => {
  const gap = { from: offset(4), to: offset(5), epoch: null, batches: 0 };
  const files = { recorded: cacheOf({ 0: 0 }), other: null, isChecked: false };
  const { damaged, epochs, keptCount } = voteOnEpochs(
    [stretch(0, 4 - count, 0), stretch(4 - count, 4, 1), gap, stretch(5, 6, 1), stretch(6, 9, 0)],
    { ...files, known: new LeaderEpochCache(), knownEnd: offset(0), recordedEnd: Infinity, reliableFrom: Infinity },
    { canKeep: () => true, wasDamaged: () => false },
  );
  expect([damaged, epochs.latest, keptCount]).toEqual([[{ from: 4 - count, to: 6 }], 0, 5]);
});

test.each([
  ["an earlier epoch than both files record are another partition's", 0, 0],
  ["a later epoch than both files record were not synced yet", 3, 1],
])("batches of %s", (_, epoch, keptCount) => {
  const files = { recorded: cacheOf({ 2: 0 }), other: cacheOf({ 2: 0 }), isChecked: true };
  const known = { known: new LeaderEpochCache(), knownEnd: offset(0) };
  const evidence = { ...known, ...files, recordedEnd: Infinity, reliableFrom: 0 };
  const rules = { canKeep: () => true, wasDamaged: () => false };
  expect(voteOnEpochs([stretch(0, 5, epoch)], evidence, rules).keptCount).toBe(keptCount);
});

/** Votes on one batch for each of `batchEpochs`. Both files have only epoch 0. */
function voteOnBatches(batchEpochs: readonly number[]) {
  const starts = [...batchEpochs.keys()].filter((at) => batchEpochs[at] !== batchEpochs[at - 1]);
  const stretches = starts.map((from, at) => stretch(from, starts[at + 1] ?? batchEpochs.length, batchEpochs[from]!));
  const files = { recorded: cacheOf({ 0: 0 }), other: cacheOf({ 0: 0 }), isChecked: true };
  const { damaged, epochs, keptCount } = voteOnEpochs(
    stretches,
    { ...files, known: new LeaderEpochCache(), knownEnd: offset(0), recordedEnd: Infinity, reliableFrom: 0 },
    { canKeep: () => true, wasDamaged: () => false },
  );
  const ranges = damaged.map(({ from, to }) => `${from}-${to}`).join(" ");
  return { damaged: ranges, latest: epochs.latest, end: stretches[keptCount - 1]?.to };
}

test("two intact batches contradict two flipped epochs, although another flip lies between them", () => {
  expect(voteOnBatches([0, 2, 2, 0, 4, 0])).toEqual({ damaged: "1-3 4-5", latest: 0, end: 6 });
});

test("damaged batches at the end do not contradict an unsynced epoch that a later epoch follows", () => {
  expect(voteOnBatches([0, 1, 1, 2, 0, 0]).end).toBeGreaterThanOrEqual(3);
  expect(voteOnBatches([0, 1, 1, 2, 0, 0]).damaged).not.toMatch(/^1-/);
});

test("scattered flips to the recorded epoch do not contradict more batches of an epoch that was not synced yet", () => {
  expect(voteOnBatches([0, 2, 2, 0, 2, 2, 0, 2, 2])).toEqual({ damaged: "3-4 6-7", latest: 2, end: 9 });
});
