// Import this module dynamically, or only its types: a broker without OAuth must not load `jose`.
import {
  createLocalJWKSet,
  decodeJwt,
  decodeProtectedHeader,
  errors,
  type JWTPayload,
  type JWTVerifyGetKey,
  type JWTVerifyOptions,
  jwtVerify,
} from "jose";
import { signatureAlgorithms } from "#contract/jwks.ts";
import type { KeySet } from "./key-set.ts";

/** Tokens with hundreds of roles have some ten thousand characters. */
const LENGTH_MAX = 64 * 1024;
/** A token without `kid` is verified with at most this many keys. */
const TRIED_KEYS_MAX = 4;

export interface ExpectedClaims {
  readonly issuer: string;
  readonly audience: string;
  /** A token without `aud` is accepted. A token with `aud` must still name the audience. */
  readonly allowsMissingAudience: boolean;
  readonly nowMs: number;
  readonly clockSkewMs: number;
}

export type Verification =
  | { readonly kind: "verified"; readonly claims: Readonly<Record<string, unknown>>; readonly expiresAtMs: number }
  /** `reason` is for the broker's log. It contains nothing of the token. */
  | { readonly kind: "rejected"; readonly reason: string };

/** A signed token as a client sent it (RFC 7519). Its fields are unverified: they only select issuer and key. */
export class Jwt {
  readonly keyId: string | null;
  readonly issuer: unknown;
  readonly #text: string;
  readonly #audience: unknown;

  /** Null if the text is not a signed JWT. */
  static parse(text: string): Jwt | null {
    try {
      return text.length > LENGTH_MAX ? null : new Jwt(text);
    } catch {
      return null;
    }
  }

  private constructor(text: string) {
    const { kid } = decodeProtectedHeader(text);
    const { iss, aud } = decodeJwt(text);
    this.keyId = typeof kid === "string" ? kid : null;
    this.issuer = iss;
    this.#text = text;
    this.#audience = aud;
  }

  /** Whether the token claims to be for this audience. */
  isFor(audience: string, { allowsMissingAudience }: { allowsMissingAudience: boolean }): boolean {
    return this.#audience === undefined ? allowsMissingAudience : [this.#audience].flat().includes(audience);
  }

  /** Verifies the signature and the registered claims. Never rejects. */
  async verify(keySet: KeySet, expected: ExpectedClaims): Promise<Verification> {
    const { issuer, audience, allowsMissingAudience, nowMs, clockSkewMs } = expected;
    try {
      const claims = await verifiedClaims(this.#text, lookupOf(keySet), {
        algorithms: signatureAlgorithms(),
        issuer,
        ...(allowsMissingAudience && this.#audience === undefined ? {} : { audience }),
        requiredClaims: ["exp", "iat"],
        // oxlint-disable-next-line no-restricted-globals -- jose takes the time of the Clock as a Date.
        currentDate: new Date(nowMs),
        clockTolerance: clockSkewMs / 1000,
      });
      const expiresAtMs = Number(claims.exp) * 1000;
      if (Number.isFinite(expiresAtMs)) return { kind: "verified", claims, expiresAtMs };
      return { kind: "rejected", reason: "its claim exp is not a numeric date" };
    } catch (error) {
      return { kind: "rejected", reason: reasonOf(error, audience) };
    }
  }
}

/** Each lookup caches the keys that it has imported. */
const lookups = new WeakMap<KeySet, JWTVerifyGetKey>();

function lookupOf(keySet: KeySet): JWTVerifyGetKey {
  return lookups.getOrInsertComputed(keySet, () => createLocalJWKSet({ keys: [...keySet.keys] }));
}

async function verifiedClaims(text: string, lookup: JWTVerifyGetKey, options: JWTVerifyOptions): Promise<JWTPayload> {
  try {
    return (await jwtVerify(text, lookup, options)).payload;
  } catch (error) {
    if (!(error instanceof errors.JWKSMultipleMatchingKeys)) throw error;
    let tried = 0;
    for await (const key of error) {
      try {
        return (await jwtVerify(text, key, options)).payload;
      } catch (failure) {
        if (!(failure instanceof errors.JWSSignatureVerificationFailed) || ++tried === TRIED_KEYS_MAX) throw failure;
      }
    }
    throw new errors.JWSSignatureVerificationFailed();
  }
}

function reasonOf(error: unknown, audience: string): string {
  if (error instanceof errors.JWTExpired) return "it has expired";
  if (error instanceof errors.JWSSignatureVerificationFailed) return "its signature is invalid";
  if (error instanceof errors.JOSEAlgNotAllowed) return "its signature algorithm (alg) is not supported";
  if (error instanceof errors.JWKSNoMatchingKey) return "the signing key does not match its algorithm (alg)";
  if (!(error instanceof errors.JWTClaimValidationFailed)) return "it is malformed, or has an unsupported extension";
  const { claim, reason } = error;
  if (claim === "aud" && reason === "missing") return "it has no aud claim and allowMissingAudience is off";
  if (claim === "aud") return `its audience (aud) does not include ${audience}`;
  if (reason === "missing") return `it lacks the claim ${claim}`;
  if (claim === "iss") return "its issuer (iss) is not the configured issuer";
  return reason === "invalid" ? `its claim ${claim} is not a numeric date` : `it is not valid yet (${claim})`;
}
