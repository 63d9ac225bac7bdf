import { findingsOf as original } from "../../../controller/machine/log-comparison/findings.ts";

export * from "../../../controller/machine/log-comparison/findings.ts";

export const findingsOf: typeof original = (state, row, reported) => {
  const findings = original(state, row, reported);
  const members = [...row.isr, ...row.elr, ...row.lost];
  const brokers = findings.wait.brokers.filter((broker) => members.includes(broker));
  return { ...findings, wait: { ...findings.wait, brokers } };
};
