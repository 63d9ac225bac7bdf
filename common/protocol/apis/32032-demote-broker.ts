import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { boolean, brokerId, int16, int32, string } from "../schema.ts";

/* DemoteBroker: starts or ends a demotion. Tidemark's own API. See `DemotionRequest` in common/contract/demotion.ts. */

const request = {
  broker: brokerId,
  isDemoted: boolean,
  isForced: boolean,
  timeoutMs: int32,
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: string.nullable(),
};

export type DemoteBrokerRequest = Infer<typeof request>;
export type DemoteBrokerResponse = Draft<typeof response>;

export const demoteBroker = defineApi({
  key: 32_032,
  name: "DemoteBroker",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
