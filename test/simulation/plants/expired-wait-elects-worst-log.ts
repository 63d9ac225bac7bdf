import { electBestLog as original } from "../../../controller/machine/log-comparison/election.ts";
import { compareEnds } from "../../../controller/machine/log-comparison/log-order.ts";

export * from "../../../controller/machine/log-comparison/election.ts";

export const electBestLog: typeof original = (state, findings) => {
  const { ends, wait } = findings;
  const isPartial = wait.brokers.length > 0 && wait.reason !== "UncleanShutdown";
  return original(state, isPartial ? { ...findings, ends: ends.toSorted(compareEnds).slice(0, 1) } : findings);
};
