import { chooseLeader as original } from "../../../controller/machine/next-row/leader.ts";
import { compareEnds } from "../../../controller/machine/log-comparison/log-order.ts";

export * from "../../../controller/machine/next-row/leader.ts";

export const chooseLeader: typeof original = (state, draft, election) => {
  if (election.kind !== "comparison") return original(state, draft, election);
  const { findings } = election;
  const isPartial = findings.wait.brokers.length > 0 && findings.wait.reason !== "UncleanShutdown";
  const ends = isPartial ? findings.ends.toSorted(compareEnds).slice(0, 1) : findings.ends;
  return original(state, draft, { ...election, findings: { ...findings, ends } });
};
