import { createHash, randomBytes } from "node:crypto";

/** 256 random bits, safe in a URL, a cookie and a header. */
export const newSecret = (): string => randomBytes(32).toString("base64url");

/** Maps are keyed by digests, so that the duration of a lookup reveals nothing about a secret. */
export const digestOf = (secret: string): string => createHash("sha256").update(secret).digest("base64url");
