import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, boolean, int16, int32, offset, partitionIndex, string } from "../schema.ts";

/*
 * SkipDamaged: gives up the records of a partition that no replica can read. Tidemark's own API.
 */

const request = {
  topic: string,
  partition: partitionIndex,
  validateOnly: boolean,
  timeoutMs: int32,
  /** Brokers that are down, and whose copies the skip does not wait for. */
  declaredLost: array(int32).tagged(0),
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: string.nullable(),
  /** The skipped offsets; `to` is exclusive. */
  ranges: array({ from: offset, to: offset }),
};

export type SkipDamagedRequest = Infer<typeof request>;
export type SkipDamagedResponse = Draft<typeof response>;

export const skipDamaged = defineApi({
  key: 32_001,
  name: "SkipDamaged",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
