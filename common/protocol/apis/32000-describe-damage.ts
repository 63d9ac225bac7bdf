import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, int32, offset, partitionIndex, string } from "../schema.ts";

/*
 * DescribeDamage: lists the partitions with damaged or failed replicas. Tidemark's own API; Kafka has none like it.
 */

const request = {
  /** Null asks for all topics. */
  topic: string.nullable(),
};

/** `to` is exclusive. */
const ranges = array({ from: offset, to: offset });

const response = {
  throttleTimeMs: int32,
  partitions: array({
    topic: string,
    partition: partitionIndex,
    /** `state`: repairing, waiting, noIntactCopy or failed. */
    replicas: array({ broker: int32, state: string, ranges }),
    noIntactCopy: ranges,
    /** See `SkipAdvice`. */
    skippable: ranges.nullable().default(null).tagged(0),
    absentBrokers: array(int32).tagged(1),
  }),
};

export type DescribeDamageRequest = Infer<typeof request>;
export type DescribeDamageResponse = Draft<typeof response>;

export const describeDamage = defineApi({
  key: 32_000,
  name: "DescribeDamage",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
