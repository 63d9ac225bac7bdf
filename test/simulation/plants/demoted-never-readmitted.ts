import { isExcludedByDemotion as original } from "#contract/demoted-replicas.ts";

export * from "#contract/demoted-replicas.ts";

export const isExcludedByDemotion: typeof original = (row, broker, brokerOf) =>
  row.isr.includes(broker) ? original(row, broker, brokerOf) : brokerOf(broker)?.demotion !== undefined;
