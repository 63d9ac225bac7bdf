import type { mayBeLostWrite as original } from "../../../broker/storage/recovery/lost-write.ts";

export * from "../../../broker/storage/recovery/lost-write.ts";

export const mayBeLostWrite: typeof original = async () => true;
