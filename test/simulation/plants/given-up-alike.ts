import type { givenUpNote as original } from "../../../operator/adapters/kubernetes/shard-fencing.ts";

export * from "../../../operator/adapters/kubernetes/shard-fencing.ts";

export const givenUpNote: typeof original = () => "given up";
