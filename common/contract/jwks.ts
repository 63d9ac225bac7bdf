import { createPublicKey } from "node:crypto";
import { isObject } from "../base/shape.ts";

/** The members of a JSON Web Key (RFC 7517) that signature verification reads. */
const PUBLIC_MEMBERS = ["kty", "kid", "use", "alg", "n", "e", "crv", "x", "y"] as const;
export type PublicJwk = { readonly [Member in (typeof PUBLIC_MEMBERS)[number]]?: string };

export const JWKS_KEYS_MAX = 100;
/** RFC 7518, 3.3. */
const RSA_BITS_MIN = 2048;

/** By curve, or by key type where there is no curve. `none` and algorithms with shared secrets are not supported. */
const algorithmsByKey: ReadonlyMap<string, readonly string[]> = new Map([
  ["RSA", ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"]],
  ["P-256", ["ES256"]],
  ["P-384", ["ES384"]],
  ["P-521", ["ES512"]],
  ["Ed25519", ["EdDSA", "Ed25519"]],
]);
export const signatureAlgorithms = (): string[] => [...algorithmsByKey.values()].flat();

/** Drops what issuers publish beside the key itself, such as `x5c`, and any private member. */
export function publicMembersOf(jwk: Readonly<Record<string, unknown>>): PublicJwk {
  const members = PUBLIC_MEMBERS.flatMap((name) => (typeof jwk[name] === "string" ? [[name, jwk[name]]] : []));
  const { key_ops: operations } = jwk;
  const isForEncryption = Array.isArray(operations) && !operations.includes("verify");
  return { ...(Object.fromEntries(members) as PublicJwk), ...(isForEncryption ? { use: "enc" } : {}) };
}

/** The keys of a JWKS that can verify a token. Other keys are skipped, as RFC 7517, 5 requires. */
export const signingKeysIn = (keys: readonly unknown[]): PublicJwk[] =>
  keys.slice(0, JWKS_KEYS_MAX).filter(isObject).map(publicMembersOf).filter(isSigningKey);

function isSigningKey(jwk: PublicJwk): boolean {
  const { kty, use = "sig", alg, crv = "" } = jwk;
  const algorithms = algorithmsByKey.get(kty === "RSA" ? kty : crv);
  if (use !== "sig" || algorithms === undefined || (alg !== undefined && !algorithms.includes(alg))) return false;
  try {
    const bits = createPublicKey({ key: jwk, format: "jwk" }).asymmetricKeyDetails?.modulusLength;
    return bits === undefined || bits >= RSA_BITS_MIN;
  } catch {
    return false;
  }
}
