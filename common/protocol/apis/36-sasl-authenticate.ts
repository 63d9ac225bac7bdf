import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { bytes, int16, int64, string } from "../schema.ts";

/*
 * SaslAuthenticate (KIP-152): one message of a login. v1 tells how long it lasts (KIP-368).
 */

const request = { authBytes: bytes };

const response = {
  errorCode: int16,
  errorMessage: string.nullable(),
  authBytes: bytes,
  /** 0: it does not end. */
  sessionLifetimeMs: int64.since(1).ignorable(),
};

export type SaslAuthenticateRequest = Infer<typeof request>;
export type SaslAuthenticateResponse = Draft<typeof response>;

export const saslAuthenticate = defineApi({
  key: 36,
  name: "SaslAuthenticate",
  versions: { min: 0, max: 2 },
  flexibleFrom: 2,
  request,
  response,
});
