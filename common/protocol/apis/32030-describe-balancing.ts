import { defineApi } from "../api.ts";
import type { Draft } from "../schema.ts";
import { array, boolean, brokerId, float64, int16, int32, int64, string, struct } from "../schema.ts";

/*
 * DescribeBalancing: the status of healing and balancing, and the brokers' load. Tidemark's own API. The fields are
 * described in common/contract/healing.ts and common/contract/balancing.ts.
 */

const request = {
  timeoutMs: int32,
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: string.nullable(),
  healing: struct({
    /** −1: healing is off. */
    afterMs: int64,
    brokers: array({ broker: brokerId, replicas: int32, remainingMs: int64 }),
    returning: array({ broker: brokerId, replicas: int32 }),
    movingPartitions: int32,
    queuedPartitions: int32,
    blocked: array({ reason: string, partitions: int32, message: string }),
  }).nullable(),
  balancing: struct({
    state: string,
    message: string,
    brokers: array({
      broker: brokerId,
      sizeBytes: int64,
      disk: struct({ totalBytes: int64, usedBytes: int64 }).nullable(),
      bytesInPerSecond: float64,
      bytesOutPerSecond: float64,
      eventLoopUtilization: float64,
    }),
    imbalancePercent: struct({ size: float64, traffic: float64 }).nullable(),
    remainingPartitions: int32,
    hotPartitions: array({ topic: string, partition: int32, broker: brokerId }),
  }).nullable(),
  /** The running reassignments that the controller has started. */
  moves: array({ topic: string, partition: int32, cause: string }),
  throttledMoves: array({ topic: string, partition: int32, bytesPerSecond: int64 }).tagged(0),
  /** See `ThrottleStatus`. */
  throttles: array({
    key: string,
    bytesPerSecond: int64,
    setFor: string.nullable(),
    isListed: boolean,
    replicaCount: int32,
    followers: array(brokerId),
    topic: string,
    partition: int32,
  }).tagged(1),
  /** See `StalledMoves`. */
  stalledMoves: array({ reason: string, partitions: int32, blocksDrain: boolean, message: string }).tagged(2),
};

export type DescribeBalancingResponse = Draft<typeof response>;

export const describeBalancing = defineApi({
  key: 32_030,
  name: "DescribeBalancing",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
