import type { AclRow } from "./acls.ts";
import type { ResourceOwner } from "./resource-owner.ts";

/*
 * Users and what proves their passwords. A password is never stored: a verifier lets a broker check one, and lets
 * nobody log in (RFC 5802, section 3).
 */

/** Mechanisms of RFC 5802; the numbers are those of KIP-554. */
export const scramMechanisms = {
  "SCRAM-SHA-256": { number: 1, hash: "sha256", bytes: 32 },
  "SCRAM-SHA-512": { number: 2, hash: "sha512", bytes: 64 },
} as const;

export type ScramMechanism = keyof typeof scramMechanisms;

export const scramMechanismNames = Object.keys(scramMechanisms) as readonly ScramMechanism[];

/** Mechanisms by which users log in with their passwords. */
const passwordMechanisms: readonly PasswordMechanism[] = [...scramMechanismNames, "PLAIN"];
export type PasswordMechanism = ScramMechanism | "PLAIN";

/** How clients may log in on a listener. */
export const saslMechanisms: readonly SaslMechanism[] = [...passwordMechanisms, "OAUTHBEARER"];
export type SaslMechanism = PasswordMechanism | "OAUTHBEARER";

export const isPasswordMechanism = (mechanism: SaslMechanism): mechanism is PasswordMechanism =>
  mechanism !== "OAUTHBEARER";

/** Clients refuse fewer (RFC 7677); more cost the broker too much when a password comes as it is. */
export const ITERATIONS_MIN = 4096;
const ITERATIONS_MAX = 16_384;

/** What a broker needs to check a password by one mechanism; bytes in base64. */
export interface Verifier {
  readonly salt: string;
  readonly iterations: number;
  readonly storedKey: string;
  readonly serverKey: string;
  /** The password before this one, by the same salt and rounds: valid too until then, in Unix time. */
  readonly previous?: { readonly storedKey: string; readonly serverKey: string; readonly untilMs: number };
}

export interface UserRow {
  readonly name: string;
  /** Without any, only a User resource has the name. */
  readonly verifiers: { readonly [M in ScramMechanism]?: Verifier };
  /** The User resource that manages the user, and those of its rules that say so. Absent: a tool made it. */
  readonly owner?: ResourceOwner;
  /** All quotas of the user are the resource's too. A tenant's User has only the `managedKeys` of the quota row. */
  readonly hasQuotas?: boolean;
  /** After a restore: the uid of the earlier User, from which the salt is derived. */
  readonly saltUid?: string;
  /** See conditional-acls.ts. Absent: none. */
  readonly conditionalAcls?: readonly AclRow[];
}

/** As `untilMs`: a password from before a restore, which is valid until the next change of password. */
export const NO_EXPIRY_MS = Number.MAX_SAFE_INTEGER;

export const hasRestoredPassword = (row: UserRow | undefined): boolean =>
  Object.values(row?.verifiers ?? {}).some(({ previous }) => previous?.untilMs === NO_EXPIRY_MS);

export const principalOf = (user: string): string => `User:${user}`;

/** Starts the principal of a group that an OAuth token names (ADR 84). */
export const GROUP_PREFIX = "Group:";
export const isGroupPrincipal = (principal: string): boolean => principal.startsWith(GROUP_PREFIX);

/** The first user of a cluster on which clients log in: it makes the others, and may do everything. */
export const ADMIN_USER = "admin";
export const ADMIN_PRINCIPAL = principalOf(ADMIN_USER);
/** Begins the names of Kubernetes' own users, such as "system:serviceaccount:shop:billing". */
export const SYSTEM_PREFIX = "system:";

/** A group that a User resource manages is stored as a user without credentials, under a reserved name (ADR 84). */
const GROUP_ROW_PREFIX = `${SYSTEM_PREFIX}group:`;
export const groupRowNameOf = (group: string): string => GROUP_ROW_PREFIX + group;
export const isGroupRowName = (name: string): boolean => name.startsWith(GROUP_ROW_PREFIX);

/** The principal in the ACLs of a managed user or group. Never use it for the name of an authenticated client. */
export const managedPrincipalOf = (name: string): string =>
  isGroupRowName(name) ? GROUP_PREFIX + name.slice(GROUP_ROW_PREFIX.length) : principalOf(name);

/** A verifier given to a user, or taken away (null). */
export interface VerifierChange {
  readonly user: string;
  readonly mechanism: ScramMechanism;
  readonly verifier: Verifier | null;
}

const NAME_LENGTH_MAX = 1000;
/** In base64. Brokers keep it in memory, and send it at each login. */
const SALT_LENGTH_MAX = 1000;

/** Null, or what is wrong with a user's name. */
export function userNameProblem(name: string): string | null {
  if (name === "") return "The user name must not be empty.";
  return name.length <= NAME_LENGTH_MAX ? null : `The user name must have at most ${NAME_LENGTH_MAX} characters.`;
}

/** Null, or what is wrong with a user's name or with the verifier that it is to have. Source: KIP-554. */
export function verifierProblem(name: string, { iterations, salt }: Verifier): string | null {
  const problem = userNameProblem(name);
  if (problem !== null) return problem;
  if (salt.length > SALT_LENGTH_MAX) return `The salt must have at most ${SALT_LENGTH_MAX} characters in base64.`;
  if (iterations >= ITERATIONS_MIN && iterations <= ITERATIONS_MAX) return null;
  return `The iteration count must be from ${ITERATIONS_MIN} to ${ITERATIONS_MAX}, not ${iterations}.`;
}
