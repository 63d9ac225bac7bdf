import { defineApi } from "../api.ts";
import { bytes, int16, int32, int64 } from "../schema.ts";

/*
 * ExpireDelegationToken (KIP-48).
 */

const request = {
  hmac: bytes,
  expiryTimePeriodMs: int64,
};

const response = {
  errorCode: int16,
  expiryTimestampMs: int64,
  throttleTimeMs: int32,
};

export const expireDelegationToken = defineApi({
  key: 40,
  name: "ExpireDelegationToken",
  versions: { min: 1, max: 2 },
  flexibleFrom: 2,
  request,
  response,
});
