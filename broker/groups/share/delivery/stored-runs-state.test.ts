import { expect, test } from "@jest/globals";
import type { Offset } from "#base/ids.ts";
import { combined, endedCount } from "../coordinator/state-batches.ts";
import { type RecordRun, recordStates } from "./record-runs-state.ts";
import { loadedState, storedBatch } from "./stored-runs-state.ts";

const { available, acquired, archived, rejected, exhausted } = recordStates;
const OFFSET = 7 as Offset;
const RUN: RecordRun = { first: OFFSET, last: OFFSET, state: acquired, deliveryCount: 5, lock: null, next: null };

// These numbers are a stored format. Version 0.6.0 reads every state but 0 and 2 as archived.
test.each([
  [exhausted, 1005],
  [rejected, 2005],
])("archiving state %d is stored as available with delivery count %d", (state, deliveryCount) => {
  const stored = { firstOffset: OFFSET, lastOffset: OFFSET, deliveryState: 0, deliveryCount };
  expect(storedBatch(RUN, state)).toEqual(stored);
  expect(loadedState(stored)).toEqual({ state, deliveryCount: 5 });
  expect(endedCount([stored])).toBe(0);
});

test("no late write reverts an archiving or an archived record", () => {
  const [released, waiting] = [storedBatch(RUN, available), storedBatch(RUN, rejected)];
  const ended = storedBatch({ ...RUN, state: rejected }, archived);
  expect(combined([waiting], [released], OFFSET)).toEqual([waiting]);
  expect(combined([waiting], [ended, waiting], OFFSET).map(loadedState)).toEqual([
    { state: archived, deliveryCount: 0 },
  ]);
});
