import { describeDelegationToken } from "#protocol/apis/41-describe-delegation-token.ts";
import { handler } from "../handler.ts";
import { withoutTokens } from "./disabled-features.ts";

/*
 * DescribeDelegationToken: 1–3, at any broker.
 *
 * Behaviour: there are no delegation tokens. Kafka's errors for that are DELEGATION_TOKEN_AUTH_DISABLED, and
 * DELEGATION_TOKEN_REQUEST_NOT_ALLOWED for a client that has not logged in.
 */

export const describeDelegationTokenHandler = handler(
  describeDelegationToken,
  { served: { min: 1, max: 3 } },
  (_request, call) => call.answer({ ...withoutTokens(call), tokens: [] }),
);
