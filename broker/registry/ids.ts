import { maxSchemaId } from "#contract/registry.ts";
import { type Change, type IdFloor, put } from "./entries.ts";
import type { RegistryState } from "./registry-state.ts";
import { reject } from "./rejection.ts";

/*
 * Ids count from 1. When the log may lack ids that clients know, new ids continue from a number that follows from the
 * time. No registry issues an id before its time, so that number is above every earlier id (docs/adr/0072).
 */

const FIRST_CLOCK_ID = 2 ** 24;
/** 2025-01-01T00:00:00Z */
const FIRST_CLOCK_ID_MS = 1_735_689_600_000;
/** At this rate, 31 bits last until 2058. */
const MS_PER_ID = 500;
/** An id that is further ahead of the clock shows that this clock is wrong, or that an earlier leader's clock was. */
const CLOCK_ERROR_IDS = (60 * 60_000) / MS_PER_ID;
/** Replaces the clock while it is wrong. */
const FALLBACK_STEP = 1_000_000;
/** An import's floor is a day behind the clock, so that a burst of registrations after it does not wait. */
const IMPORT_LAG_MS = 24 * 60 * 60_000;

const clockId = (nowMs: number): number => FIRST_CLOCK_ID + Math.floor((nowMs - FIRST_CLOCK_ID_MS) / MS_PER_ID);

/** What a leader knows about the origin of its log. */
export interface LogHistory {
  readonly clusterId: string;
  /** The cluster was created by a restore. Its restore point may be older than the source's first schema. */
  readonly isRestored: boolean;
  /** The latest leader epoch whose election may have lost records; -1 if none is known. */
  readonly lossyEpoch: number;
  /** The controller has found that the election of `lossyEpoch` lost nothing. */
  readonly isLossDisproved: boolean;
  /** Records are missing from the start or the middle of the log, and no floor accounts for that yet. */
  readonly hasGaps: boolean;
}

/** The entries that must be committed before the leader issues an id, or reports that one does not exist. */
export function floorChanges(state: RegistryState, history: LogHistory, nowMs: number): Change[] {
  const { clusterId, lossyEpoch, hasGaps } = history;
  const stored = state.floor;
  const isOwn = stored?.clusterId === clusterId;
  // No election is lossy in epoch 0, so none disproves a loss that is dated to it: a gap, or the source's loss.
  const lostSince = (stored?.lostSince ?? null) === null ? null : 0;
  let next: IdFloor = isOwn ? stored : { kind: "floor", floor: 1, clusterId, lossyEpoch: -1, lostSince };
  const isRestored = !isOwn && (stored !== undefined || history.isRestored);
  const isLossy = lossyEpoch > next.lossyEpoch;
  if (isRestored || isLossy || hasGaps) next = { ...next, floor: floorAbove(state, nowMs) };
  if (isLossy) next = { ...next, lossyEpoch, lostSince: next.lostSince ?? lossyEpoch };
  if (hasGaps) next = { ...next, lostSince: 0 };
  else if (history.isLossDisproved && next.lostSince === lossyEpoch) next = { ...next, lostSince: null };
  return next === stored ? [] : [put({ kind: "start" }), put(next)];
}

function floorAbove(state: RegistryState, nowMs: number): number {
  let highest = state.floor?.floor ?? 1;
  for (const entry of state.entries.values()) if (entry.kind === "nextId") highest = Math.max(highest, entry.nextId);
  const id = clockId(nowMs) + 1;
  return highest > id + CLOCK_ERROR_IDS ? highest + FALLBACK_STEP : Math.max(highest, id);
}

/** Moves new ids far above those of an import's source, which may issue more. */
export function beforeImports(state: RegistryState, nowMs: number): Change[] {
  const { floor } = state;
  const wanted = Math.max(FIRST_CLOCK_ID, clockId(nowMs - IMPORT_LAG_MS));
  return floor === undefined || floor.floor >= wanted ? [] : [put({ ...floor, floor: wanted })];
}

/** An imported id that is ahead of the clock leaves the next id unchanged: `issueId` skips it when its time comes. */
export function afterImport(state: RegistryState, of: { context: string; id: number; nowMs: number }): Change[] {
  const { context, id, nowMs } = of;
  // The source's ids follow the clock too, so it may have issued any id up to the clock's.
  const isRecent = id >= state.nextId(context) && id <= clockId(nowMs);
  return isRecent ? [put({ kind: "nextId", context, nextId: clockId(nowMs) + 1 })] : [];
}

export function issueId(state: RegistryState, context: string, nowMs: number): { id: number; change: Change } {
  let id = state.nextId(context);
  while (state.byId(context, id) !== undefined) id++;
  if (id > maxSchemaId) reject("notPermitted", "All schema ids of this context are used; use another context.");
  const lead = id - clockId(nowMs);
  if (lead > 0 && lead <= CLOCK_ERROR_IDS) {
    reject("unavailable", "After a restore or a loss of records, the registry issues two new ids per second; retry.");
  }
  return { id, change: put({ kind: "nextId", context, nextId: id + 1 }) };
}
