import { X509Certificate } from "node:crypto";
import { subjectOf } from "#adapters/tls/distinguished-name.ts";
import { isObject, parseJson } from "#base/shape.ts";
import { groupNamesIn } from "#contract/token-claims.ts";
import { GROUP_PREFIX, principalOf, SYSTEM_PREFIX } from "#contract/users.ts";
import type { ClientSecurity } from "../../../client/security.ts";

export interface RenewalListener {
  /** @param expiresAtMs  Of the new credentials, in milliseconds since the epoch. */
  expireAt(expiresAtMs: number): void;
  end(reason: string): void;
}

/** Replaces the credentials of one session before they expire. */
export interface Renewal {
  start(listener: RenewalListener): void;
  stop(): void;
}

/** How brokers derive a user name and groups from a token. */
export interface TokenNaming {
  readonly usernameClaim?: string;
  readonly usernamePrefix?: string;
  readonly groupsClaim?: readonly string[];
}

/** The Kafka credentials of a session. */
export interface Identity {
  /** Equal for equal credentials, and reveals nothing about them. */
  readonly key: string;
  readonly principal: string;
  /** The group principals of the current token. */
  readonly groups?: () => readonly string[];
  readonly security: ClientSecurity;
  /** Milliseconds since the epoch; null if the credentials do not say. */
  readonly expiresAtMs: number | null;
  readonly renewal?: Renewal;
}

/** The claims of a JWT, not verified; none for an opaque token. */
export function claimsOf(token: string): Readonly<Record<string, unknown>> {
  const claims = parseJson(Buffer.from(token.split(".")[1] ?? "", "base64url").toString());
  return isObject(claims) ? claims : {};
}

/** Milliseconds since the epoch; null if the token does not say. */
export function expiryOf(token: string): number | null {
  const { exp } = claimsOf(token);
  return typeof exp === "number" ? exp * 1000 : null;
}

/** The group principals that brokers derive from a token. The result is only displayed. */
export function groupsOf(token: string, { groupsClaim, usernamePrefix = "" }: TokenNaming): string[] {
  const membership = groupsClaim === undefined ? { names: [] } : groupNamesIn(claimsOf(token), groupsClaim);
  return "names" in membership ? membership.names.map((name) => GROUP_PREFIX + usernamePrefix + name) : [];
}

/**
 * The principal that a broker with default settings derives. The Kafka protocol has no request for it, so a broker's
 * principal mapping rules are not reflected. The result is only displayed: brokers authorize by their own principal.
 */
export async function principalFor(
  { sasl, tls }: ClientSecurity,
  { usernameClaim = "sub", usernamePrefix = "" }: TokenNaming = {},
): Promise<string> {
  if (sasl?.mechanism === "OAUTHBEARER") {
    const claims = claimsOf(await sasl.token());
    // A ServiceAccount's token has only `sub`, whichever claim the listener uses for its OAuth issuer.
    const user = claims[usernameClaim] ?? claims["sub"];
    if (typeof user !== "string") return principalOf("UNKNOWN");
    return principalOf(user.startsWith(`${SYSTEM_PREFIX}serviceaccount:`) ? user : usernamePrefix + user);
  }
  if (sasl !== undefined) return principalOf(sasl.username);
  const [chain] = [tls?.cert].flat();
  if (chain === undefined) return principalOf("ANONYMOUS");
  return principalOf(subjectOf(new X509Certificate(chain)) ?? "UNKNOWN");
}
