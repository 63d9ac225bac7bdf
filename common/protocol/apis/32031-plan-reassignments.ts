import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, int16, int32, int64, string, struct } from "../schema.ts";

/*
 * PlanReassignments: previews the controller's plan, and changes nothing. Tidemark's own API. The fields are described
 * in common/contract/move-preview.ts.
 */

/** In place of a size or rate that brokers have not reported. */
export const UNKNOWN_BYTES = -1;

const request = {
  topics: array(string).nullable(),
  brokers: array(int32).nullable(),
  removedBrokers: array(int32),
  timeoutMs: int32,
};

const share = { replicas: int32, leaders: int32, sizeBytes: int64, bytesPerSecond: int64 };

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: string.nullable(),
  moves: array({ topic: string, partition: int32, from: array(int32), to: array(int32), copyBytes: int64 }),
  copyBytes: int64,
  brokers: array({ broker: int32, before: struct(share), after: struct(share) }),
};

export type WireShare = Infer<typeof share>;
export type PlanReassignmentsRequest = Infer<typeof request>;
export type PlanReassignmentsResponse = Draft<typeof response>;

export const planReassignments = defineApi({
  key: 32_031,
  name: "PlanReassignments",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
