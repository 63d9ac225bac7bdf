import type { BrokerStore } from "#contract/tiering.ts";

/** The message may quote the store's response, and every broker's row is stored in one Kubernetes object. */
const REASON_LENGTH_MAX = 64;
const MESSAGE_LENGTH_MAX = 400;

/** A broker's report, as its row stores it. */
export function recordedStore({ location, failure }: BrokerStore): BrokerStore {
  if (failure === undefined) return { location };
  const reason = failure.reason.slice(0, REASON_LENGTH_MAX);
  return { location, failure: { reason, message: failure.message.slice(0, MESSAGE_LENGTH_MAX) } };
}

/** Messages are not compared: they may differ for each request, and each change is a commit. */
export const isStoreRecorded = (recorded: BrokerStore | undefined, reported: BrokerStore | undefined): boolean =>
  recorded?.location === reported?.location &&
  recorded?.failure?.reason === reported?.failure?.reason.slice(0, REASON_LENGTH_MAX);
