import type { pagesInUse as original } from "../../../operator/adapters/kubernetes/shard-journal.ts";

export * from "../../../operator/adapters/kubernetes/shard-journal.ts";

export const pagesInUse: typeof original = ({ pages }) => pages.map(({ link }) => link[0]);
