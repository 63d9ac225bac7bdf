import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, boolean, int16, int32, string } from "../schema.ts";

/*
 * SkipStoreCheck: lets leaders of a tiered topic serve without comparing their logs with the object store. Tidemark's
 * own API.
 */

/** As `partition`: every partition of the topic that waits. */
export const ALL_PARTITIONS = -1;

const request = {
  topic: string,
  partition: int32,
  validateOnly: boolean,
  timeoutMs: int32,
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: string.nullable(),
  /** The partitions that were waiting. */
  partitions: array(int32),
};

export type SkipStoreCheckRequest = Infer<typeof request>;
export type SkipStoreCheckResponse = Draft<typeof response>;

export const skipStoreCheck = defineApi({
  key: 32_004,
  name: "SkipStoreCheck",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
