import { defineApi } from "../api.ts";
import type { Draft } from "../schema.ts";
import { array, int8, int16, int32, string } from "../schema.ts";

/*
 * DescribeUserScramCredentials (KIP-554).
 */

const request = {
  /** Null or empty: all users. */
  users: array({ name: string }).nullable(),
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: string.nullable(),
  results: array({
    user: string,
    errorCode: int16,
    errorMessage: string.nullable(),
    credentialInfos: array({ mechanism: int8, iterations: int32 }),
  }),
};

export type DescribeUserScramCredentialsResponse = Draft<typeof response>;

export const describeUserScramCredentials = defineApi({
  key: 50,
  name: "DescribeUserScramCredentials",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
