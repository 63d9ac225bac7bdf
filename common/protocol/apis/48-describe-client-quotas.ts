import { defineApi } from "../api.ts";
import type { Infer } from "../schema.ts";
import { array, boolean, float64, int8, int16, int32, string } from "../schema.ts";

/*
 * DescribeClientQuotas (KIP-546).
 */

const request = {
  components: array({
    entityType: string,
    /** 0 = the name in `match`, 1 = the default, 2 = any name. */
    matchType: int8,
    match: string.nullable(),
  }),
  /** Whether entities with other types beside those named are left out. */
  strict: boolean,
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: string.nullable(),
  entries: array({
    entity: array({ entityType: string, entityName: string.nullable() }),
    values: array({ key: string, value: float64 }),
  }).nullable(),
};

export type DescribeClientQuotasRequest = Infer<typeof request>;

export const describeClientQuotas = defineApi({
  key: 48,
  name: "DescribeClientQuotas",
  versions: { min: 0, max: 1 },
  flexibleFrom: 1,
  request,
  response,
});
