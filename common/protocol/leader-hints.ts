import { array, brokerId, int32, leaderEpoch, string, struct } from "./schema.ts";

/** The new leader of a partition, beside an error that says that the leader has changed (KIP-951). */
export const currentLeader = struct({
  leaderId: brokerId.default(-1),
  leaderEpoch: leaderEpoch.default(-1),
});

/** The addresses of the new leaders that an answer names (KIP-951). */
export const nodeEndpoints = array({
  nodeId: brokerId,
  host: string,
  port: int32,
  rack: string.nullable().default(null),
});
