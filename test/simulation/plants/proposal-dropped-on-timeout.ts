import type { afterTimeout as original } from "../../../broker/replication/leader/isr-state.ts";

export * from "../../../broker/replication/leader/isr-state.ts";

export const afterTimeout: typeof original = (state) => ({ kind: "committed", isr: state.isr });
