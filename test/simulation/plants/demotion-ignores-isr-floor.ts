import type { isExcludedByDemotion as original } from "#contract/demoted-replicas.ts";

export * from "#contract/demoted-replicas.ts";

export const isExcludedByDemotion: typeof original = (_, broker, brokerOf) => brokerOf(broker)?.demotion !== undefined;
