import type { mayOverwrite as original } from "../../../operator/adapters/kubernetes/shard-fencing.ts";

export * from "../../../operator/adapters/kubernetes/shard-fencing.ts";

export const mayOverwrite: typeof original = () => true;
