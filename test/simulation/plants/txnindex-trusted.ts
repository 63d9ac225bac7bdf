import type { matchesAborted as original } from "../../../broker/storage/indexes/index-checksums.ts";

export * from "../../../broker/storage/indexes/index-checksums.ts";

export const matchesAborted: typeof original = () => true;
