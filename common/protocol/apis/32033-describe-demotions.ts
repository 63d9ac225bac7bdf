import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, boolean, brokerId, int32, int64, string } from "../schema.ts";

/*
 * DescribeDemotions: the demoted and the suspect brokers. Tidemark's own API. The fields are described in
 * common/contract/demotion.ts and common/contract/degraded-brokers.ts.
 */

const request = {
  /** Limits the affected partitions to one topic. */
  topic: string.nullable(),
  /** How many affected partitions to name for each broker and cause. `count` includes the others. */
  partitionsMax: int32,
  /** How long to wait for the controller, which knows the suspects and the progress. 0 omits both. */
  timeoutMs: int32,
};

const evidence = { broker: brokerId, reason: string, waitMs: int64, peers: array(brokerId) };

const response = {
  throttleTimeMs: int32,
  /** Fields that do not apply to the reason are zero, empty or false. */
  demotedBrokers: array({
    ...evidence,
    sinceMs: int64,
    probationMs: int64,
    isForced: boolean,
    isManaged: boolean,
    isFenced: boolean,
    affected: array({ cause: string, count: int32, partitions: array({ topic: string, partition: int32 }) }),
  }),
  suspects: array({ ...evidence, obstacle: string }),
  /** `reason` is empty without current evidence, and the lag is −1 if it is unknown. */
  progress: array({ ...evidence, healthyMs: int64, lagPartitions: int32, lagRecords: int64 }).tagged(0),
};

export type DescribeDemotionsRequest = Infer<typeof request>;
export type DescribeDemotionsResponse = Draft<typeof response>;

export const describeDemotions = defineApi({
  key: 32_033,
  name: "DescribeDemotions",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
