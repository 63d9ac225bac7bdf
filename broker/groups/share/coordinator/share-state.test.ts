import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { LeaderEpoch, Offset } from "#base/ids.ts";
import type { StateBatch } from "../delivery/share-state-store.ts";
import { type Circumstances, decide, type ShareEvent, type ShareState, updated } from "./share-state.ts";

const now: Circumstances = { nowMs: 1000, updatesMax: 2 };
const NOT_SET = -1 as Offset;

const ended = (firstOffset: number, lastOffset: number): StateBatch => ({
  firstOffset: firstOffset as Offset,
  lastOffset: lastOffset as Offset,
  deliveryState: 2,
  deliveryCount: 1,
});
const initialize = (stateEpoch: number, startOffset = -1): ShareEvent => ({
  kind: "initialize",
  stateEpoch,
  startOffset: startOffset as Offset,
});
const read = (leaderEpoch: number): ShareEvent => ({ kind: "read", leaderEpoch: leaderEpoch as LeaderEpoch });
const write = (of: {
  epochs: [state: number, leader: number];
  start?: number;
  batches?: StateBatch[];
}): ShareEvent => ({
  kind: "write",
  stateEpoch: of.epochs[0],
  leaderEpoch: of.epochs[1] as LeaderEpoch,
  startOffset: (of.start ?? -1) as Offset,
  batches: of.batches ?? [],
});

/** The state after events; each of them has to change something. */
const after = (...events: readonly ShareEvent[]): ShareState => {
  let state: ShareState | null = null;
  for (const event of events) {
    const decision = decide(state, event, now);
    if (decision.kind !== "change" || decision.next === null) throw new Error(`${event.kind} changes nothing`);
    state = decision.next;
  }
  return state!;
};
const codeOf = (state: ShareState | null, event: ShareEvent): number => {
  const decision = decide(state, event, now);
  return decision.kind === "refused" ? decision.errorCode : 0;
};

test("nothing is read or written before the group's coordinator has begun the state", () => {
  expect(codeOf(null, read(1))).toBe(kafkaErrors.INVALID_REQUEST);
  expect(codeOf(null, write({ epochs: [1, 1] }))).toBe(kafkaErrors.INVALID_REQUEST);
  expect(after(initialize(3))).toMatchObject({ stateEpoch: 3, startOffset: NOT_SET, batches: [] });
});

test("a leader that has read the state fences the leaders before it", () => {
  const state = after(initialize(3), read(5));
  expect(codeOf(state, write({ epochs: [3, 4] }))).toBe(kafkaErrors.FENCED_LEADER_EPOCH);
  expect(codeOf(state, read(4))).toBe(kafkaErrors.FENCED_LEADER_EPOCH);
  expect(codeOf(state, write({ epochs: [3, 5] }))).toBe(0);
});

test("reading once more writes nothing", () => {
  expect(decide(after(initialize(3), read(5)), read(5), now)).toEqual({ kind: "asked" });
});

test("a new beginning fences what was written for the one before, and forgets it", () => {
  const state = after(
    initialize(3),
    read(5),
    write({ epochs: [3, 5], start: 10, batches: [ended(12, 14)] }),
    initialize(4, 2),
  );
  expect(state).toMatchObject({ stateEpoch: 4, startOffset: 2, batches: [], leaderEpoch: 5 });
  expect(codeOf(state, write({ epochs: [3, 5] }))).toBe(kafkaErrors.FENCED_STATE_EPOCH);
  expect(codeOf(state, initialize(3, 2))).toBe(kafkaErrors.FENCED_STATE_EPOCH);
});

test("a beginning that comes twice does not undo what the group has done since", () => {
  const state = after(initialize(3, 5), read(5), write({ epochs: [3, 5], start: 10 }));
  expect(decide(state, initialize(3, 5), now)).toEqual({ kind: "asked" });
  expect(decide(state, initialize(4), now)).toEqual({ kind: "asked" });
});

test("the start never goes back by a write", () => {
  const state = after(
    initialize(3),
    read(5),
    write({ epochs: [3, 5], start: 10 }),
    write({ epochs: [3, 5], start: 4 }),
  );
  expect(state.startOffset).toBe(10);
});

test("records that an unclean election has lost are forgotten, and the start may fall to those in their place", () => {
  const before = after(initialize(3), read(5), write({ epochs: [3, 5], start: 10, batches: [ended(12, 20)] }));
  const blank = { ...ended(15, 30), deliveryState: 0, deliveryCount: 0 };
  const decision = decide(before, write({ epochs: [3, 5], start: 8, batches: [blank] }), now);
  expect(decision).toMatchObject({ update: null, next: { startOffset: 8, batches: [ended(12, 14)] } });
});

test("a batch that ends before it begins is refused", () => {
  const state = after(initialize(3), read(5));
  expect(codeOf(state, write({ epochs: [3, 5], batches: [ended(5, 4)] }))).toBe(kafkaErrors.INVALID_REQUEST);
});

test("after so many updates the whole state is written, and the updates alone lead to the same", () => {
  let state: ShareState = after(initialize(3));
  let replayed: ShareState = state;
  const kinds: string[] = [];
  for (let at = 0; at < 6; at++) {
    const event = at === 0 ? read(1) : write({ epochs: [3, 1], start: at, batches: [ended(at + 2, at + 3)] });
    const decision = decide(state, event, now);
    if (decision.kind !== "change" || decision.next === null) throw new Error("every event changes something");
    state = decision.next;
    replayed = decision.update === null ? state : updated(replayed, decision.update);
    kinds.push(decision.update === null ? "snapshot" : "update");
    expect(replayed).toEqual(state);
  }
  expect(kinds).toEqual(["update", "update", "snapshot", "update", "update", "snapshot"]);
});

test("the epoch of the last write outlasts reads, but not a reset of the start offset", () => {
  const events = [initialize(3), read(5), write({ epochs: [3, 5], start: 8 }), read(6), read(7)];
  expect(after(...events).writerEpoch).toBe(5);
  expect(after(...events, initialize(4, 20)).writerEpoch).toBeUndefined();
});
