import type { BrokerStore } from "#contract/tiering.ts";

/** The message may quote the store's response, and every broker's row is stored in one Kubernetes object. */
const REASON_LENGTH_MAX = 64;
const MESSAGE_LENGTH_MAX = 400;

/** A broker's report, as its row stores it. */
export function recordedStore(
  { location, isMarked, failure }: BrokerStore,
  before: BrokerStore | undefined,
): BrokerStore {
  const wasMarked = before?.location === location && before.isMarked === true;
  const store = isMarked === true || wasMarked ? { location, isMarked: true } : { location };
  if (failure === undefined) return store;
  const reason = failure.reason.slice(0, REASON_LENGTH_MAX);
  return { ...store, failure: { reason, message: failure.message.slice(0, MESSAGE_LENGTH_MAX) } };
}

/** Messages are not compared: they may differ for each request, and each change is a commit. */
export const isStoreRecorded = (recorded: BrokerStore | undefined, reported: BrokerStore | undefined): boolean =>
  recorded?.location === reported?.location &&
  (recorded?.isMarked === true || reported?.isMarked !== true) &&
  recorded?.failure?.reason === reported?.failure?.reason.slice(0, REASON_LENGTH_MAX);
