import { continueFrom as original } from "../../../broker/backup/upload/continuation.ts";

export * from "../../../broker/backup/upload/continuation.ts";

export const continueFrom: typeof original = async (term, previous) => {
  const continuation = await original(term, previous);
  const isSameHistory = continuation.history?.endOffset === previous?.entry.history?.endOffset;
  return previous !== null && isSameHistory ? { ...continuation, tail: previous.entry.tail } : continuation;
};
