import { defineApi } from "../api.ts";
import { array, bytes, int16, int32, int64, string } from "../schema.ts";

/*
 * CreateDelegationToken (KIP-48). v3 makes tokens for others.
 */

const request = {
  ownerPrincipalType: string.since(3).nullable(),
  ownerPrincipalName: string.since(3).nullable(),
  renewers: array({ principalType: string, principalName: string }),
  maxLifetimeMs: int64,
};

const response = {
  errorCode: int16,
  principalType: string,
  principalName: string,
  tokenRequesterPrincipalType: string.since(3),
  tokenRequesterPrincipalName: string.since(3),
  issueTimestampMs: int64,
  expiryTimestampMs: int64,
  maxTimestampMs: int64,
  tokenId: string,
  hmac: bytes,
  throttleTimeMs: int32,
};

export const createDelegationToken = defineApi({
  key: 38,
  name: "CreateDelegationToken",
  versions: { min: 1, max: 3 },
  flexibleFrom: 2,
  request,
  response,
});
