import type { textOf as original } from "../../../operator/adapters/kubernetes/shard-fencing.ts";

export * from "../../../operator/adapters/kubernetes/shard-fencing.ts";

export const textOf: typeof original = (data) => JSON.stringify(data);
