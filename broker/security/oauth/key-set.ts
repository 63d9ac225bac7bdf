import { isObject } from "#base/shape.ts";
import { type PublicJwk, signingKeysIn } from "#contract/jwks.ts";

/** The signing keys of one issuer (RFC 7517). */
export interface KeySet {
  readonly keys: readonly PublicJwk[];
  /** The tokens' issuer, if the document names it beside the keys; otherwise null. */
  readonly issuer: string | null;
}

export const NO_KEYS: KeySet = { keys: [], issuer: null };

/** @param keyId  a token's `kid`. A token without one may be signed by any key. */
export const hasKey = ({ keys }: KeySet, keyId: string | null): boolean =>
  keys.some(({ kid }) => keyId === null || kid === keyId);

/** Null if the text is not a JWKS, or has no key that can verify a token. */
export function keySetIn(text: string): KeySet | null {
  try {
    const document: unknown = JSON.parse(text);
    if (!isObject(document) || !Array.isArray(document["keys"])) return null;
    const keys = signingKeysIn(document["keys"]);
    const { issuer } = document;
    return keys.length === 0 ? null : { keys, issuer: typeof issuer === "string" ? issuer : null };
  } catch {
    return null;
  }
}
