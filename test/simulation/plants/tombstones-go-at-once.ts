import { filterBatch as original } from "#protocol/records/record-filter.ts";

export * from "#protocol/records/record-filter.ts";

export const filterBatch: typeof original = (bytes, at, rules) => original(bytes, at, { ...rules, deleteHorizonMs: 0 });
