import type { whenCommitted as original } from "../../../broker/coordination/coordinator-replica.ts";

export * from "../../../broker/coordination/coordinator-replica.ts";

export const whenCommitted: typeof original = (_replica, _lastOffset, done) => done(0);
