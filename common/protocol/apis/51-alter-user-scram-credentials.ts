import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, bytes, int8, int16, int32, string } from "../schema.ts";

/*
 * AlterUserScramCredentials (KIP-554).
 */

const request = {
  deletions: array({ name: string, mechanism: int8 }),
  upsertions: array({ name: string, mechanism: int8, iterations: int32, salt: bytes, saltedPassword: bytes }),
};

const response = {
  throttleTimeMs: int32,
  results: array({ user: string, errorCode: int16, errorMessage: string.nullable() }),
};

export type AlterUserScramCredentialsRequest = Infer<typeof request>;
export type AlterUserScramCredentialsResponse = Draft<typeof response>;

export const alterUserScramCredentials = defineApi({
  key: 51,
  name: "AlterUserScramCredentials",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
