import { assert } from "#base/assert.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { type LeaderEpoch, NO_OFFSET, type Offset } from "#base/ids.ts";
import type { StateBatch, StoredShare } from "../delivery/share-state-store.ts";
import { combined, isBlank, without } from "./state-batches.ts";

/** What a share group has done with the records of one partition, as the log of the coordinator says. */
export interface ShareState extends StoredShare {
  /** Of the last leader that has read the state. Writes of earlier ones are refused. */
  readonly leaderEpoch: LeaderEpoch;
  /** Grows with each snapshot in the log. */
  readonly snapshotEpoch: number;
  /** Updates in the log since the last snapshot. */
  readonly updates: number;
  readonly createdMs: number;
}

export type ShareEvent =
  | { readonly kind: "initialize"; readonly stateEpoch: number; readonly startOffset: Offset }
  | { readonly kind: "read"; readonly leaderEpoch: LeaderEpoch }
  | ({ readonly kind: "write"; readonly leaderEpoch: LeaderEpoch } & StoredShare)
  | { readonly kind: "delete" }
  | { readonly kind: "summarize" };

/** What was changed since the last record of the same partition. */
export interface ShareUpdate {
  readonly snapshotEpoch: number;
  readonly leaderEpoch: LeaderEpoch;
  readonly startOffset: Offset;
  readonly batches: readonly StateBatch[];
  readonly writerEpoch?: LeaderEpoch | undefined;
}

/** Records and responses have −1 for an absent `writerEpoch`. */
export const knownEpoch = (epoch: LeaderEpoch): LeaderEpoch | undefined => (epoch < 0 ? undefined : epoch);

export type ShareDecision =
  | { readonly kind: "refused"; readonly errorCode: number; readonly errorMessage: string | null }
  /** Nothing changes: the answer is what holds. */
  | { readonly kind: "asked" }
  /** `update` is null when the whole state is to be written. With null as `next` the state is deleted. */
  | { readonly kind: "change"; readonly next: ShareState | null; readonly update: ShareUpdate | null };

export interface Circumstances {
  readonly nowMs: number;
  /** After so many updates the next record is a snapshot. */
  readonly updatesMax: number;
}

const refused = (errorCode: number, errorMessage: string | null = null): ShareDecision => ({
  kind: "refused",
  errorCode,
  errorMessage,
});
const invalid = (errorMessage: string): ShareDecision => refused(kafkaErrors.INVALID_REQUEST, errorMessage);
const ASKED: ShareDecision = { kind: "asked" };

/** @param state  null: nothing is known of the partition. */
export function decide(state: ShareState | null, event: ShareEvent, now: Circumstances): ShareDecision {
  const decision = decided(state, event, now);
  if (decision.kind !== "change" || decision.next === null) return decision;
  const { next, update } = decision;
  assert(state !== null || event.kind === "initialize", "only an initialization creates share state");
  if (state === null) return decision;
  assert(next.leaderEpoch >= state.leaderEpoch, "a fenced leader stays fenced");
  const isInitialized = event.kind === "initialize";
  const hasRightEpoch = isInitialized ? next.stateEpoch > state.stateEpoch : next.stateEpoch === state.stateEpoch;
  assert(hasRightEpoch, "the state epoch increases with each initialization, and only then");
  assert(update === null || next.startOffset >= state.startOffset, "only a snapshot lowers the start offset");
  return decision;
}

function decided(state: ShareState | null, event: ShareEvent, now: Circumstances): ShareDecision {
  switch (event.kind) {
    case "initialize":
      return initialize(state, event, now);
    case "read":
      return read(state, event.leaderEpoch, now);
    case "write":
      return write(state, event, now);
    case "delete":
      return state === null ? ASKED : { kind: "change", next: null, update: null };
    case "summarize":
      return ASKED;
  }
}

/** What the log says after an update. An update without its snapshot begins at nothing. */
export function updated(state: ShareState | null, update: ShareUpdate): ShareState {
  const from = state ?? {
    stateEpoch: 0,
    startOffset: NO_OFFSET,
    batches: [],
    leaderEpoch: -1,
    updates: 0,
    createdMs: 0,
  };
  const startOffset = Math.max(from.startOffset, update.startOffset) as Offset;
  return {
    snapshotEpoch: update.snapshotEpoch,
    stateEpoch: from.stateEpoch,
    leaderEpoch: Math.max(from.leaderEpoch, update.leaderEpoch) as LeaderEpoch,
    startOffset,
    batches: combined(from.batches, update.batches, startOffset),
    writerEpoch: update.writerEpoch,
    updates: from.updates + 1,
    createdMs: from.createdMs,
  };
}

function initialize(
  state: ShareState | null,
  { stateEpoch, startOffset }: { readonly stateEpoch: number; readonly startOffset: Offset },
  { nowMs }: Circumstances,
): ShareDecision {
  // Without an offset it is only to be there. What the group has done stays, whatever its coordinator has forgotten.
  if (state !== null && startOffset === NO_OFFSET) return ASKED;
  if (state !== null && stateEpoch < state.stateEpoch) return refused(kafkaErrors.FENCED_STATE_EPOCH);
  // The same request once more: the group may have read on since.
  if (stateEpoch === state?.stateEpoch) return ASKED;
  const next: ShareState = {
    stateEpoch,
    startOffset,
    batches: [],
    leaderEpoch: state?.leaderEpoch ?? (0 as LeaderEpoch),
    snapshotEpoch: state === null ? 0 : state.snapshotEpoch + 1,
    updates: 0,
    createdMs: nowMs,
  };
  return { kind: "change", next, update: null };
}

function read(state: ShareState | null, leaderEpoch: LeaderEpoch, now: Circumstances): ShareDecision {
  if (leaderEpoch < 0) return invalid("The leader epoch cannot be negative.");
  if (state === null) return invalid("The group has no state for this partition.");
  if (leaderEpoch < state.leaderEpoch) return refused(kafkaErrors.FENCED_LEADER_EPOCH);
  if (leaderEpoch === state.leaderEpoch) return ASKED;
  return changed(
    state,
    { leaderEpoch, startOffset: state.startOffset, batches: [], writerEpoch: state.writerEpoch },
    now,
  );
}

function write(
  state: ShareState | null,
  { leaderEpoch, stateEpoch, stateVersion, startOffset, batches }: { readonly leaderEpoch: LeaderEpoch } & StoredShare,
  now: Circumstances,
): ShareDecision {
  if (leaderEpoch < 0) return invalid("The leader epoch cannot be negative.");
  if (stateEpoch < 0) return invalid("The state epoch cannot be negative.");
  if (state === null) return invalid("The group has no state for this partition.");
  if (leaderEpoch < state.leaderEpoch) return refused(kafkaErrors.FENCED_LEADER_EPOCH);
  if (stateEpoch < state.stateEpoch) return refused(kafkaErrors.FENCED_STATE_EPOCH);
  if (batches.some(({ firstOffset, lastOffset }) => firstOffset < 0 || lastOffset < firstOffset)) {
    return invalid("The last offset of a batch cannot be below its first offset.");
  }
  const writerEpoch = Math.max(leaderEpoch, state.writerEpoch ?? leaderEpoch) as LeaderEpoch;
  const blanks = batches.filter(isBlank);
  const { createdMs, snapshotEpoch } = stateVersion ?? state;
  // A recreated group starts its state epochs again. Blank batches, unlike others, must not be applied twice.
  const isOutdated = createdMs !== state.createdMs || (blanks.length > 0 && snapshotEpoch !== state.snapshotEpoch);
  if (isOutdated) return refused(kafkaErrors.FENCED_STATE_EPOCH);
  if (blanks.length > 0)
    return forgetRecords(
      { ...state, writerEpoch },
      { startOffset, blanks, others: batches.filter((b) => !isBlank(b)) },
    );
  const start = Math.max(startOffset, state.startOffset) as Offset;
  const epochs = { leaderEpoch: state.leaderEpoch, writerEpoch };
  return changed(state, { ...epochs, startOffset: start, batches: combined([], batches, start) }, now);
}

/** All of it is written: an update cannot take anything back. */
function forgetRecords(
  state: ShareState,
  of: { readonly startOffset: Offset; readonly blanks: readonly StateBatch[]; readonly others: readonly StateBatch[] },
): ShareDecision {
  const startOffset = of.startOffset === NO_OFFSET ? state.startOffset : of.startOffset;
  const batches = combined(without(state.batches, of.blanks, startOffset), of.others, startOffset);
  const next = { ...state, startOffset, batches, snapshotEpoch: state.snapshotEpoch + 1, updates: 0 };
  return { kind: "change", next, update: null };
}

function changed(
  state: ShareState,
  change: Omit<ShareUpdate, "snapshotEpoch">,
  { updatesMax }: Circumstances,
): ShareDecision {
  const update = { ...change, snapshotEpoch: state.snapshotEpoch };
  const next = updated(state, update);
  if (state.updates < updatesMax) return { kind: "change", next, update };
  return { kind: "change", next: { ...next, snapshotEpoch: state.snapshotEpoch + 1, updates: 0 }, update: null };
}
