import { continueFrom as original } from "../../../broker/backup/upload/continuation.ts";
import { epochsBetween } from "../../../broker/tiering/upload/log-agreement.ts";

export * from "../../../broker/backup/upload/continuation.ts";

export const continueFrom: typeof original = (term, previous) => {
  const { log } = term.replica;
  if (previous === null || previous.entry.endOffset > log.logEnd) return original(term, previous);
  const epochs = epochsBetween(log, { from: log.logStart, to: previous.entry.endOffset });
  return original(term, { ...previous, entry: { ...previous.entry, epochs } });
};
