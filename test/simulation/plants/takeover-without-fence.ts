import type { needsFence as original } from "../../../operator/adapters/kubernetes/shard-fencing.ts";

export * from "../../../operator/adapters/kubernetes/shard-fencing.ts";

export const needsFence: typeof original = () => false;
