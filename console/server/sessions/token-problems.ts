import type { OidcSettings } from "#contract/console-settings.ts";
import { claimsOf } from "./identity.ts";

/** Brokers accept a SASL request of 64 KiB, including its header. */
const TOKEN_KIB_MAX = 63;

/** Why the token cannot be sent to a broker; null if it can. */
export function tokenProblem(token: string): string | null {
  if (token.length > TOKEN_KIB_MAX * 1024) {
    return `the token exceeds ${TOKEN_KIB_MAX} KiB; configure the issuer to include fewer groups`;
  }
  // RFC 6750, 2.1. Other characters could add fields to the SASL message.
  return /^[\w.~+/-]+=*$/.test(token) ? null : "the token is malformed; paste it without quotes or line breaks";
}

/** Explains why a broker has rejected a token of the issuer. Other reasons are only in the broker's log. */
export function rejectionOf(token: string, { issuer, audience }: OidcSettings, usernameClaim = "sub"): string {
  const claims = claimsOf(token);
  const shown = (claim: string): string => JSON.stringify(claims[claim]) ?? "missing";
  const rejected = "the broker rejected the token";
  const remedy = "correct the listener's oauth, spec.console.oidc.scopes, or the client at the issuer";
  if (claims["iss"] !== issuer) return `${rejected}: its issuer is ${shown("iss")} (expected "${issuer}"); ${remedy}`;
  if (![claims["aud"]].flat().includes(audience)) {
    return `${rejected}: its audience is ${shown("aud")} (expected "${audience}"); ${remedy}`;
  }
  if (typeof claims[usernameClaim] !== "string") {
    return `${rejected}: it lacks the claim ${usernameClaim}; check usernameClaim and spec.console.oidc.scopes`;
  }
  const example = "such as one of the listener's requiredClaims";
  return `${rejected}; ask an administrator: the broker's log names the check that failed, ${example}`;
}
