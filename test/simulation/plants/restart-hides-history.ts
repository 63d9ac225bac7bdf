import { restartAtPoint as original } from "../../../broker/replication/tiered/tiered-replica.ts";

export * from "../../../broker/replication/tiered/tiered-replica.ts";

export const restartAtPoint: typeof original = (replica, point) =>
  original(replica, { ...point, logStart: point.offset });
