import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, boolean, float64, int16, int32, string } from "../schema.ts";

/*
 * AlterClientQuotas (KIP-546).
 */

const request = {
  entries: array({
    entity: array({ entityType: string, entityName: string.nullable() }),
    ops: array({ key: string, value: float64, remove: boolean }),
  }),
  validateOnly: boolean,
};

const response = {
  throttleTimeMs: int32,
  entries: array({
    errorCode: int16,
    errorMessage: string.nullable(),
    entity: array({ entityType: string, entityName: string.nullable() }),
  }),
};

export type AlterClientQuotasRequest = Infer<typeof request>;
export type AlterClientQuotasResponse = Draft<typeof response>;

export const alterClientQuotas = defineApi({
  key: 49,
  name: "AlterClientQuotas",
  versions: { min: 0, max: 1 },
  flexibleFrom: 1,
  request,
  response,
});
