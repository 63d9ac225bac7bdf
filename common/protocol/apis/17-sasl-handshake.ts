import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, int16, string } from "../schema.ts";

/*
 * SaslHandshake (KIP-43): the client names the mechanism by which it logs in. After v0 its tokens come bare, after v1
 * in SaslAuthenticate requests (KIP-152).
 */

const request = { mechanism: string };

const response = {
  errorCode: int16,
  /** What the listener takes. */
  mechanisms: array(string),
};

export type SaslHandshakeRequest = Infer<typeof request>;
export type SaslHandshakeResponse = Draft<typeof response>;

export const saslHandshake = defineApi({
  key: 17,
  name: "SaslHandshake",
  versions: { min: 0, max: 1 },
  flexibleFrom: Number.POSITIVE_INFINITY,
  request,
  response,
});
