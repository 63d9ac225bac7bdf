import { continueFrom as original } from "../../../broker/backup/upload/continuation.ts";

export * from "../../../broker/backup/upload/continuation.ts";

export const continueFrom: typeof original = async (term, previous) => {
  const continuation = await original(term, previous);
  const last = continuation.tail.at(-1);
  const to = term.replica.highWatermark;
  if (last === undefined || last.to >= to) return continuation;
  return { ...continuation, tail: continuation.tail.with(-1, { ...last, to }) };
};
