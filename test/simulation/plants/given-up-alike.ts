import type { abandonedNote as original } from "../../../operator/adapters/kubernetes/shard-fencing.ts";

export * from "../../../operator/adapters/kubernetes/shard-fencing.ts";

export const abandonedNote: typeof original = () => "given up";
