import { createDelegationToken } from "#protocol/apis/38-create-delegation-token.ts";
import { handler } from "../handler.ts";
import { ANONYMOUS, withoutTokens } from "./disabled-features.ts";

/*
 * CreateDelegationToken: 1–3, at any broker.
 *
 * Behaviour: there are no delegation tokens. Kafka's errors for that are DELEGATION_TOKEN_AUTH_DISABLED, and
 * DELEGATION_TOKEN_REQUEST_NOT_ALLOWED for a client that has not logged in.
 */

const NEVER = -1;
const REQUESTER_SINCE = 3;

export const createDelegationTokenHandler = handler(
  createDelegationToken,
  { served: { min: 1, max: 3 } },
  (_request, call) =>
    call.answer({
      ...withoutTokens(call),
      ...ANONYMOUS,
      tokenRequesterPrincipalType: call.header.apiVersion >= REQUESTER_SINCE ? ANONYMOUS.principalType : "",
      tokenRequesterPrincipalName: call.header.apiVersion >= REQUESTER_SINCE ? ANONYMOUS.principalName : "",
      issueTimestampMs: NEVER,
      expiryTimestampMs: NEVER,
      maxTimestampMs: NEVER,
      tokenId: "",
      hmac: new Uint8Array(0),
    }),
);
