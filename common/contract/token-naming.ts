/* Principals that do not mean what their author thinks, given how the listeners name the users of OAuth tokens. */
import { type AclRow, EVERY_USER } from "./acls.ts";
import { userNameOf } from "./matchable.ts";
import { ADMIN_PRINCIPAL, GROUP_PREFIX, isGroupPrincipal, principalOf, SYSTEM_PREFIX } from "./users.ts";

/** A listener's `authentication.oauth`. */
export interface IssuerNaming {
  readonly prefix?: string;
  readonly groupsClaim?: readonly string[];
  readonly allowNameCollisions?: boolean;
}

/** How all listeners together name their clients. */
export interface ClientNaming {
  readonly issuers: readonly IssuerNaming[];
  /** Mapping rules can turn a certificate into any name. */
  readonly hasCertificates: boolean;
}

/** Starts the message of a successful CreateAcls result. Kafka's clients ignore the message of a success. */
export const ACL_WARNING = "warning: ";

/** No OAuth issuer can authenticate these users. */
const isReserved = (principal: string): boolean =>
  principal === ADMIN_PRINCIPAL || principal.startsWith(principalOf(SYSTEM_PREFIX));

/** Null, or why no client can have this group principal. */
export function unmatchedGroup(principal: string, issuers: readonly IssuerNaming[]): string | null {
  const group = principal.slice(GROUP_PREFIX.length);
  const prefixes = issuers.flatMap(({ groupsClaim, prefix = "" }) => (groupsClaim === undefined ? [] : [prefix]));
  if (prefixes.some((prefix) => group.startsWith(prefix))) return null;
  const fix = `it lacks the listener's prefix; write ${GROUP_PREFIX}${prefixes[0]}${group}`;
  return `${principal} matches no client: ${prefixes.length > 0 ? fix : "no listener has oauth.groupsClaim"}`;
}

/**
 * Null, or why the principal of an ACL matches no client. An Allow often precedes its user, and its failure is
 * noticed, so a user is checked only in a Deny.
 */
export function unmatchedPrincipal(
  { principal, permission }: Pick<AclRow, "principal" | "permission">,
  { issuers, hasCertificates }: ClientNaming,
  hasPassword: (user: string) => boolean,
): string | null {
  if (isGroupPrincipal(principal)) return unmatchedGroup(principal, issuers);
  const [user, [first]] = [userNameOf(principal), issuers];
  if (permission !== "DENY" || first === undefined || hasCertificates || user === principal) return null;
  if (principal === EVERY_USER || user === "ANONYMOUS" || isReserved(principal) || hasPassword(user)) return null;
  if (issuers.some(({ prefix = "" }) => user.startsWith(prefix))) return null;
  const fix = `for the user of a token, write ${principalOf(`${first.prefix}${user}`)}`;
  return `${principal} matches no client: it has no password, and lacks the listener's prefix; ${fix}`;
}

/** The mistakes in `authorization.superUsers`, one sentence each. */
export function superUserWarnings(superUsers: readonly string[], issuers: readonly IssuerNaming[]): string[] {
  const groups = superUsers.filter(isGroupPrincipal).flatMap((group) => unmatchedGroup(group, issuers) ?? []);
  const warnings = groups.map((problem) => `the superuser ${problem}`);
  const users = superUsers.filter((principal) => !isGroupPrincipal(principal) && !isReserved(principal));
  const unprefixed = issuers.filter(({ prefix }) => prefix === undefined);
  if (users.length === 0 || unprefixed.length === 0) return warnings;
  const allowsCollisions = unprefixed.some(({ allowNameCollisions }) => allowNameCollisions === true);
  const exception = allowsCollisions ? "" : " unless that user has a password";
  const risk = `a token with the name of a superuser (${users.join(", ")}) gets full access${exception}`;
  return [`a listener's oauth has no prefix, so ${risk}; set a prefix such as "sso:"`, ...warnings];
}
