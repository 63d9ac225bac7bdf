import type { trimmed as original } from "../../../operator/adapters/kubernetes/shard-journal.ts";

export * from "../../../operator/adapters/kubernetes/shard-journal.ts";

export const trimmed: typeof original = (journal, { index }) => ({ ...journal, index, pages: [] });
