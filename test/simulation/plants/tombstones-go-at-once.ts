import { filterBatch as original } from "../../../broker/wire/records/record-filter.ts";

export * from "../../../broker/wire/records/record-filter.ts";

export const filterBatch: typeof original = (bytes, at, rules) => original(bytes, at, { ...rules, deleteHorizonMs: 0 });
