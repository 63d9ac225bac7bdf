import type { Clock } from "#base/clock.ts";
import { type Claims, groupNamesIn, requiredClaimProblem } from "#contract/token-claims.ts";
import { ADMIN_USER, GROUP_PREFIX, SYSTEM_PREFIX } from "#contract/users.ts";
import type { Failed, ProvenByToken, Unavailable } from "../login.ts";
import { IssuerKeys, type IssuerKeysPorts, type KeysAt } from "./issuer-keys.ts";
import type { Jwt } from "./jwt.ts";
import { hasKey } from "./key-set.ts";

/** Whose tokens are accepted, and which of them. */
export interface IssuerRules {
  /** Must be a token's `iss`; null: as the document with the keys says. */
  readonly issuer: string | null;
  /** Must be among a token's `aud`. */
  readonly audience: string;
  /** Tokens without `aud` are accepted too. Default: false. */
  readonly allowsMissingAudience?: boolean;
  /** Claim with the user's name. */
  readonly userClaim: string;
  /** The keys that lead to the user's groups. If omitted, users have no groups. */
  readonly groupsClaim?: readonly string[];
  /** Prepended to the issuer's user and group names. */
  readonly prefix?: string;
  /** A token may name a user that has a password or a certificate. Default: false. */
  readonly allowNameCollisions?: boolean;
  /** The values that a token must have, by claim. */
  readonly requiredClaims?: Readonly<Record<string, string>>;
  /** The issuer is Kubernetes, the only one whose tokens may name a ServiceAccount. */
  readonly isKubernetes: boolean;
  readonly keys: KeysAt;
}

export type TokenOutcome = ProvenByToken | Failed | Unavailable;

/** Kafka's `sasl.oauthbearer.clock.skew.seconds`. */
const SKEW_MS = 30_000;
const NAME_LENGTH_MAX = 1000;
const SERVICE_ACCOUNT = new RegExp(`^${SYSTEM_PREFIX}serviceaccount:[^:]+:[^:]+$`);

const KEYS_UNAVAILABLE: Unavailable = {
  kind: "unavailable",
  why: "the broker cannot fetch the OAuth issuer's keys to verify the token",
};

export const reject = (why: string): Failed => ({ kind: "failed", why: `token rejected: ${why}` });

/** Who issues tokens, and what must be true of them. Source: Kafka's BrokerJwtValidator; RFC 7519, 4.1. */
export class TokenIssuer {
  readonly keys: IssuerKeys;
  readonly #rules: IssuerRules;
  readonly #clock: Clock;

  constructor(ports: IssuerKeysPorts, rules: IssuerRules) {
    this.#rules = rules;
    this.#clock = ports.clock;
    this.keys = new IssuerKeys(ports, rules.keys);
  }

  /** For the metrics. */
  get name(): string {
    return this.#rules.issuer ?? "kubernetes";
  }

  /** Whether the token claims to be of this issuer; null while the document that names the issuer is missing. */
  isNamedBy(jwt: Jwt): boolean | null {
    const issuer = this.#rules.issuer ?? this.keys.current.issuer;
    return issuer === null ? null : jwt.issuer === issuer;
  }

  /** Whether `groupsClaim`, `prefix` or `requiredClaims` is set, and the token is for this audience. */
  hasClaimRulesFor(jwt: Jwt): boolean {
    const { groupsClaim, prefix, requiredClaims = {}, audience, allowsMissingAudience = false } = this.#rules;
    const hasClaimRules = (groupsClaim ?? prefix) !== undefined || Object.keys(requiredClaims).length > 0;
    return hasClaimRules && jwt.isFor(audience, { allowsMissingAudience });
  }

  async check(jwt: Jwt): Promise<TokenOutcome> {
    const keys = await this.keys.for(jwt.keyId);
    if (!hasKey(keys, jwt.keyId)) {
      // Clients do not retry a rejected token, and the issuer may have published its key since the last fetch.
      if (!this.keys.isUpToDate) return KEYS_UNAVAILABLE;
      return reject("it is signed with a key that the issuer has not published");
    }
    const { audience, allowsMissingAudience = false } = this.#rules;
    const issuer = this.#rules.issuer ?? keys.issuer;
    if (issuer === null) return reject("no issuer is configured, and the JWKS has no issuer field");
    const expected = { issuer, audience, allowsMissingAudience, nowMs: this.#clock.now(), clockSkewMs: SKEW_MS };
    const result = await jwt.verify(keys, expected);
    return result.kind === "rejected" ? reject(result.reason) : this.#userOf(result.claims, result.expiresAtMs);
  }

  #userOf(claims: Claims, expiresAtMs: number): ProvenByToken | Failed {
    const { userClaim, groupsClaim, prefix = "", requiredClaims = {} } = this.#rules;
    const name = claims[userClaim];
    if (typeof name !== "string" || name === "" || prefix.length + name.length > NAME_LENGTH_MAX) {
      return reject(`its claim ${userClaim} is not a user name`);
    }
    const user = prefix + name;
    if (!this.#mayName(user)) return reject(`its issuer is not allowed to authenticate user ${JSON.stringify(user)}`);
    const unmet = requiredClaimProblem(claims, requiredClaims);
    if (unmet !== null) return { ...reject(unmet), user };
    const membership = groupsClaim === undefined ? { names: [] } : groupNamesIn(claims, groupsClaim);
    if ("problem" in membership) return { ...reject(membership.problem), user };
    const groups = membership.names.map((group) => GROUP_PREFIX + prefix + group);
    const nowMs = this.#clock.now();
    // A token that expired within the tolerated clock skew lasts until the end of that tolerance.
    const leftMs = expiresAtMs > nowMs ? expiresAtMs - nowMs : expiresAtMs + SKEW_MS - nowMs;
    return {
      user,
      endMs: this.#clock.monotonic() + leftMs,
      ...(groups.length > 0 && { groups }),
      ...(this.#rules.allowNameCollisions === true && { allowsNameCollision: true }),
    };
  }

  /** The first user has a password, and service accounts are Kubernetes' own: no other issuer can make either. */
  #mayName(user: string): boolean {
    if (this.#rules.isKubernetes) return SERVICE_ACCOUNT.test(user);
    return user !== ADMIN_USER && !user.startsWith(SYSTEM_PREFIX);
  }
}
