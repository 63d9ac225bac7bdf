import { describe, expect, test } from "@jest/globals";
import { leaderEpoch, offset } from "#base/ids.ts";
import type { OffsetRange } from "#base/offset-ranges.ts";
import { CHECKED_SUFFIX, CUT_NAME, DAMAGE_NAME, EPOCHS_NAME } from "../../files/file-names.ts";
import { LeaderEpochCache } from "../../leader-epoch-cache.ts";
import type { RemoteState } from "../../remote/remote-state.ts";
import { epochCandidates } from "./epoch-evidence.ts";
import { type Cut, cutOf, type Mark, supersededOf, UNLIMITED } from "./log-marks.ts";
import { type PlannedLog, planStart } from "./start-plan.ts";
import { planState } from "./state-plan.ts";
import type { Checkpoint, StoredLog } from "./stored-log.ts";
import { planTail } from "./tail-plan.ts";

type Change = Partial<StoredLog>;
type Expected = Record<string, unknown>;

function epochsOf(...starts: number[]): LeaderEpochCache {
  const epochs = new LeaderEpochCache();
  for (const [epoch, start] of starts.entries()) epochs.assign(leaderEpoch(epoch), offset(start));
  return epochs;
}

const EPOCHS = epochsOf(0, 50);
const CHECKPOINT: Checkpoint = { recoveryPoint: offset(100), logStart: offset(0), isVerified: true };
const CLEAN = { isCleanStart: true };
const FROM_20 = { firstBase: offset(20) };

const range = (from: number, to: number): OffsetRange => ({ from: offset(from), to: offset(to) });
const checkpointed = (change: Partial<Checkpoint>): Change => ({ checkpoint: { ...CHECKPOINT, ...change } });
const cutAt = (at: number): Cut => ({ cutAt: offset(at), until: offset(100), logStart: offset(0) });
const truncatedAt = (at: number): Change => ({ cut: cutAt(at), names: new Set([CUT_NAME]) });

/** The local log starts at offset 20. */
function uploadedTo(endOffset: number): Change {
  const remote = { startOffset: 0, endOffset, cleanedEnd: 0, epochs: [] } as unknown as RemoteState;
  const tiers = { remote, logStart: offset(0), localStart: offset(20), copyStart: offset(20) };
  return { ...FROM_20, isTiered: true, tiers };
}

/** An intact log that was flushed at offset 100, after a power loss. */
function logWith(change: Change): PlannedLog {
  const stored: StoredLog = {
    checkpoint: CHECKPOINT,
    isCleanStart: false,
    isOfThisVersion: true,
    names: new Set(),
    firstBase: offset(0),
    lastBase: offset(80),
    snapshots: [offset(100)],
    isTiered: false,
    tiers: null,
    cut: null,
    damaged: [],
    supersededEnd: offset(0),
    epochs: { checkpoint: EPOCHS, copy: EPOCHS },
    ...change,
  };
  return { ...stored, ...planStart(stored) };
}

describe("the start plan", () => {
  test.each<[string, Change, Expected]>([
    ["trusts the recovery point", {}, {}],
    ["trusts nothing without a checkpoint", { checkpoint: null, snapshots: [] }, { trusted: 0, syncedEnd: 0 }],
    ["trusts nothing above a truncation", truncatedAt(60), { trusted: 60, syncedEnd: 60 }],
    ["trusts what was flushed for an upload", { ...uploadedTo(40), checkpoint: null }, { trusted: 20 }],
    ["takes the synced end from a newer snapshot", { snapshots: [offset(120)] }, { syncedEnd: 120 }],
    ["takes the synced end from the checkpoint", checkpointed({ syncedEnd: offset(130) }), { syncedEnd: 130 }],
    ["accepts a clean shutdown", CLEAN, { isClean: true }],
    ["rejects a clean shutdown that a later segment contradicts", { ...CLEAN, lastBase: offset(101) }, {}],
    ["rewrites the tail after a failed write", { ...CLEAN, hasFailed: true }, { mustRewrite: true }],
    ["rewrites the tail after unreported damage", { names: new Set([DAMAGE_NAME]) }, { mustRewrite: true }],
    ["finds a missing first segment", FROM_20, { lostFrom: 0 }],
    ["expects no segment below the log start", { ...FROM_20, ...checkpointed({ logStart: offset(20) }) }, {}],
    ["expects no segment by an unverified log start", { ...FROM_20, ...checkpointed({ isVerified: false }) }, {}],
    ["expects no segment below a reset", { ...FROM_20, epochs: { checkpoint: epochsOf(), copy: null } }, {}],
    ["expects no segment below the local log start", uploadedTo(40), {}],
    [
      "expects a log that is newer than the checkpoint to start at 0",
      { ...FROM_20, checkpoint: null, isNewerThanCheckpoint: true },
      { lostFrom: 0, trusted: 0 },
    ],
    [
      "trusts the first snapshot of a tiered log that has lost remote-state",
      { ...FROM_20, checkpoint: null, isTiered: true, snapshots: [offset(20)] },
      { lostFrom: 0, trusted: 20, syncedEnd: 20 },
    ],
  ])("%s", (_, change, expected) => {
    const usual = { lostFrom: null, trusted: 100, syncedEnd: 100, isClean: false, mustRewrite: false };
    expect(logWith(change)).toMatchObject({ ...usual, ...expected });
  });
});

describe("stored leader epochs", () => {
  const probedAt = (...probes: number[]): Expected => ({ isVerified: false, knownEnd: 100, probes });
  const verified = { isVerified: true, knownEnd: 100, probes: [] };
  const rebuilt = { isVerified: false, knownEnd: 0, probes: [] };

  test.each<[string, StoredLog["epochs"], Expected[]]>([
    ["are verified if both files agree", { checkpoint: EPOCHS, copy: EPOCHS }, [verified]],
    ["may differ above the recovery point", { checkpoint: EPOCHS, copy: epochsOf(0, 50, 100) }, [verified]],
    ["are probed without a copy", { checkpoint: EPOCHS, copy: null }, [probedAt(0, 49, 50, 99), rebuilt]],
    [
      "are probed if the files differ, the copy first",
      { checkpoint: EPOCHS, copy: epochsOf(0) },
      [probedAt(0, 99), probedAt(0, 49, 50, 99), rebuilt],
    ],
    ["are rebuilt without either file", { checkpoint: null, copy: null }, [rebuilt]],
  ])("%s", (_, epochs, expected) => {
    expect(epochCandidates(logWith({ epochs }))).toMatchObject(expected);
  });
});

describe("the tail plan", () => {
  const stretch = (from: number, to: number, epoch: number | null) => ({
    ...range(from, to),
    epoch: epoch === null ? null : leaderEpoch(epoch),
    batches: to - from,
    segment: { endOffset: offset(120) },
  });
  const intact = { stretches: [stretch(100, 120, 1)], end: offset(120), written: [] as OffsetRange[] };
  const gap = { ...intact, stretches: [stretch(100, 105, 1), stretch(105, 110, null), stretch(110, 120, 1)] };
  const torn = { ...intact, stretches: [stretch(100, 120, 1), stretch(120, 120, null)] };
  const wrongEpoch = { ...intact, stretches: [stretch(100, 119, 1), stretch(119, 120, 7)] };
  const short = { ...intact, stretches: [], end: offset(90) };
  const kept = { damaged: [range(105, 110)], mustRescan: true };
  const truncated = (end: number): Expected => ({ end, rejected: { from: end }, isIncomplete: true, mustRescan: true });
  const damagedEnd = { end: 90, isEndDamaged: true, mustRescan: true };

  test.each<[string, Change, typeof intact, Expected]>([
    ["keeps intact batches", {}, intact, {}],
    ["truncates a torn write", {}, torn, { ...truncated(120), mustRescan: false }],
    ["truncates a last batch whose epoch is not stored", {}, wrongEpoch, truncated(119)],
    ["truncates at an unsynced gap", {}, gap, truncated(105)],
    ["truncates at a partly synced gap", checkpointed({ syncedEnd: offset(109) }), gap, truncated(105)],
    ["keeps a synced gap as damage", checkpointed({ syncedEnd: offset(110) }), gap, kept],
    ["keeps a gap if the page cache has survived", { hasPageCache: true }, gap, kept],
    ["ignores the page cache after a failed write", { hasPageCache: true, hasFailed: true }, gap, truncated(105)],
    ["keeps a gap that was known as damage", { damaged: [range(105, 110)] }, gap, kept],
    ["keeps a gap that no lost write explains", {}, { ...gap, written: [range(105, 110)] }, kept],
    ["keeps the missing end of a closed log as damage", CLEAN, short, damagedEnd],
    ["also reports a missing end after a crash", {}, short, { ...damagedEnd, isIncomplete: true }],
    ["does not extend an older copy of the directory", { snapshots: [] }, short, { end: 90 }],
  ])("%s", (_, change, found, expected) => {
    const log = logWith(change);
    const scan = { ...found, start: offset(80), snapshotEnd: log.snapshots[0] ?? offset(0), damaged: [], readBytes: 0 };
    const usual = {
      end: 120,
      rejected: null,
      damaged: [],
      isEndDamaged: false,
      isIncomplete: false,
      mustRescan: false,
    };
    expect(planTail(log, epochCandidates(log)[0]!, scan)).toMatchObject({ ...usual, ...expected });
  });
});

describe("the state plan", () => {
  const incomplete = { isIncomplete: true };
  const lostFrom90 = { ...incomplete, mustWriteCut: true, state: { recoveryPoint: 90, cut: cutAt(90), snapshots: [] } };
  const tornCopy = { names: new Set([EPOCHS_NAME + CHECKED_SUFFIX]), epochs: { checkpoint: EPOCHS, copy: null } };
  const startAt20 = (isVerified: boolean): Change => checkpointed({ logStart: offset(20), isVerified });

  test.each<[string, Change, number, Expected]>([
    ["changes no file of an intact log", {}, 120, { state: { recoveryPoint: 100, cut: null, snapshots: [100] } }],
    ["records that a log ends below its recovery point", {}, 90, lostFrom90],
    ["lowers a recorded truncation", truncatedAt(95), 90, lostFrom90],
    ["keeps a recorded truncation", truncatedAt(60), 90, { state: { recoveryPoint: 60, cut: cutAt(60) } }],
    ["forgets the truncation of a closed log", { ...CLEAN, names: new Set([CUT_NAME]) }, 100, { mustRemoveCut: true }],
    ["reports an end below the high watermark", checkpointed({ highWatermark: offset(121) }), 120, incomplete],
    ["reports an end below the synced end", checkpointed({ syncedEnd: offset(121) }), 120, incomplete],
    ["reports an end below compacted records", { supersededEnd: offset(121) }, 120, incomplete],
    ["reports a closed log that has grown", CLEAN, 120, incomplete],
    [
      "reports an end below uploaded records, and forgets these",
      uploadedTo(130),
      120,
      { ...incomplete, state: { tiers: { remote: { endOffset: 120 } } } },
    ],
    ["keeps a verified log start", { ...uploadedTo(40), ...startAt20(true) }, 120, { state: { logStart: 20 } }],
    ["drops an inferred log start", { ...uploadedTo(40), ...startAt20(false) }, 120, { state: { logStart: 0 } }],
    ["forgets damage above the log end", { damaged: [range(110, 130)] }, 120, { state: { damaged: [{ to: 120 }] } }],
    ["replaces a torn copy of the epochs", tornCopy, 120, { mustCopyEpochs: true }],
    ["saves the epochs again after a failed write", { hasFailed: true }, 120, { state: { areEpochsDirty: true } }],
  ])("%s", (_, change, logEnd, expected) => {
    const log = logWith(change);
    const plan = planState(log, { logEnd: offset(logEnd), epochs: EPOCHS, damaged: log.damaged });
    const usual = { isIncomplete: false, mustRemoveCut: false, mustWriteCut: false, mustCopyEpochs: false };
    expect(plan).toMatchObject({ ...usual, ...expected });
  });
});

describe("a state file and its copy", () => {
  type Values = number[] | null;

  test.each<[Values, Values, Expected | null]>([
    [null, [5, 9, 1], null],
    [[6, 9], [5, 8, 1], { cutAt: 5, until: 9, logStart: 1 }],
    [[], [5, 9, 1], { cutAt: 5, until: 9, logStart: 1 }],
    [[], null, { cutAt: 0, until: UNLIMITED, logStart: UNLIMITED }],
  ])("%j and %j yield the truncation %j", (text, copy, expected) => {
    expect(cutOf({ text, copy } as Mark)).toEqual(expected);
  });

  test.each<[Values, Values, number]>([
    [[7], [5], 7],
    [[11], [5], 5],
    [null, [5], 5],
    [null, [11], 0],
    [[], null, UNLIMITED],
  ])("%j and %j yield the superseded end %i if closed segments end at 10", (text, copy, end) => {
    expect(supersededOf({ text, copy } as Mark, offset(10))).toEqual({ end, isVerified: false });
  });
});
