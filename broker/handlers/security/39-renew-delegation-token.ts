import { renewDelegationToken } from "#protocol/apis/39-renew-delegation-token.ts";
import { handler } from "../handler.ts";
import { withoutTokens } from "./disabled-features.ts";

/*
 * RenewDelegationToken: 1–2, at any broker.
 *
 * Behaviour: there are no delegation tokens. Kafka's errors for that are DELEGATION_TOKEN_AUTH_DISABLED, and
 * DELEGATION_TOKEN_REQUEST_NOT_ALLOWED for a client that has not logged in.
 */

export const renewDelegationTokenHandler = handler(
  renewDelegationToken,
  { served: { min: 1, max: 2 } },
  (_request, call) => call.answer({ ...withoutTokens(call), expiryTimestampMs: -1 }),
);
