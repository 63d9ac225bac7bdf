import { type RecordRun, type RecordState, recordStates } from "./record-runs-state.ts";
import type { StateBatch } from "./share-state-store.ts";

/*
 * How the states of records are stored. An archiving record is stored as available, with a mark added to its delivery
 * count. Kafka's state 3 would not do: version 0.6.0 reads it as archived, and would drop the record without a dead
 * letter. It delivers a marked record once more instead. A coordinator of any version keeps the higher count, so no
 * late write removes the mark (docs/adr/0091).
 */

const { available, acknowledged, archived, rejected, exhausted } = recordStates;

/** Far above the highest delivery count limit, which is 25. */
const EXHAUSTED_MARK = 1000;
const REJECTED_MARK = 2000;

const markOf = (state: RecordState): number =>
  state === rejected ? REJECTED_MARK : state === exhausted ? EXHAUSTED_MARK : 0;

/** The batch that stores the change of `run` to `next`. */
export function storedBatch({ first, last, state, deliveryCount }: RecordRun, next: RecordState): StateBatch {
  const mark = markOf(next) + markOf(state);
  const deliveryState = markOf(next) === 0 ? next : available;
  return { firstOffset: first, lastOffset: last, deliveryState, deliveryCount: deliveryCount + mark };
}

/** The state that a stored batch stands for. Kafka's state 3 counts as archived. */
export function loadedState({ deliveryState, deliveryCount }: StateBatch): Pick<RecordRun, "state" | "deliveryCount"> {
  if (deliveryState !== available) {
    return { state: deliveryState === acknowledged ? acknowledged : archived, deliveryCount: 0 };
  }
  const state = deliveryCount >= REJECTED_MARK ? rejected : deliveryCount >= EXHAUSTED_MARK ? exhausted : available;
  return { state, deliveryCount: deliveryCount - markOf(state) };
}

/** Whether the change gives up records that were delivered `deliveriesMax` times. */
export function reachesLimit(change: StateBatch, deliveriesMax: number): boolean {
  if (change.deliveryState === archived) return change.deliveryCount >= deliveriesMax;
  const { state, deliveryCount } = loadedState(change);
  return markOf(state) > 0 && deliveryCount >= deliveriesMax;
}
