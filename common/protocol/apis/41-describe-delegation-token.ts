import { defineApi } from "../api.ts";
import { array, bytes, int16, int32, int64, string } from "../schema.ts";

/*
 * DescribeDelegationToken (KIP-48). v3 says who asked for a token.
 */

const request = {
  /** Null: those of all owners. */
  owners: array({ principalType: string, principalName: string }).nullable(),
};

const response = {
  errorCode: int16,
  tokens: array({
    principalType: string,
    principalName: string,
    tokenRequesterPrincipalType: string.since(3),
    tokenRequesterPrincipalName: string.since(3),
    issueTimestamp: int64,
    expiryTimestamp: int64,
    maxTimestamp: int64,
    tokenId: string,
    hmac: bytes,
    renewers: array({ principalType: string, principalName: string }),
  }),
  throttleTimeMs: int32,
};

export const describeDelegationToken = defineApi({
  key: 41,
  name: "DescribeDelegationToken",
  versions: { min: 1, max: 3 },
  flexibleFrom: 2,
  request,
  response,
});
