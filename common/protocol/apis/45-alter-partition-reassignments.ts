import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, boolean, brokerId, int16, int32, int64, partitionIndex, string } from "../schema.ts";

/*
 * AlterPartitionReassignments: begins and cancels reassignments (KIP-455). v1 can forbid another replication factor
 * (KIP-860).
 */

/** The default of `throttleBytesPerSecond`. */
export const NO_THROTTLE = -1;

/**
 * Tidemark's own tag: the throttle of the reassignments that the request starts. A broker that supports it repeats it
 * in the response; other brokers ignore it.
 */
const throttleBytesPerSecond = int64.default(NO_THROTTLE).tagged(10_000);

const request = {
  timeoutMs: int32.default(60000),
  allowReplicationFactorChange: boolean.since(1).default(true),
  topics: array({
    name: string,
    partitions: array({
      partitionIndex,
      /** Null cancels what is under way. */
      replicas: array(brokerId).nullable().default(null),
    }),
  }),
  throttleBytesPerSecond,
};

const response = {
  throttleTimeMs: int32,
  allowReplicationFactorChange: boolean.since(1).default(true).ignorable(),
  errorCode: int16,
  errorMessage: string.nullable(),
  responses: array({
    name: string,
    partitions: array({
      partitionIndex,
      errorCode: int16,
      errorMessage: string.nullable(),
    }),
  }),
  throttleBytesPerSecond,
};

export type AlterPartitionReassignmentsRequest = Infer<typeof request>;
export type AlterPartitionReassignmentsResponse = Draft<typeof response>;

export const alterPartitionReassignments = defineApi({
  key: 45,
  name: "AlterPartitionReassignments",
  versions: { min: 0, max: 1 },
  flexibleFrom: 0,
  request,
  response,
});
