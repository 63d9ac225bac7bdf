import type { countedRows as original } from "../../../operator/adapters/kubernetes/shard-fencing.ts";

export * from "../../../operator/adapters/kubernetes/shard-fencing.ts";

export const countedRows: typeof original = ({ rows }) => new Map(rows.map(([key, value = {}]) => [key, value]));
