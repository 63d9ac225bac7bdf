import { defineApi } from "../api.ts";
import { bytes, int16, int32, int64 } from "../schema.ts";

/*
 * RenewDelegationToken (KIP-48).
 */

const request = {
  hmac: bytes,
  renewPeriodMs: int64,
};

const response = {
  errorCode: int16,
  expiryTimestampMs: int64,
  throttleTimeMs: int32,
};

export const renewDelegationToken = defineApi({
  key: 39,
  name: "RenewDelegationToken",
  versions: { min: 1, max: 2 },
  flexibleFrom: 2,
  request,
  response,
});
