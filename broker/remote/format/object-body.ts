import { createHash } from "node:crypto";
import type { ObjectBody } from "#ports/object-store.ts";

/** The body of an object that is in memory. */
export const bodyOf = (bytes: Uint8Array): ObjectBody => ({
  sizeBytes: bytes.length,
  md5: createHash("md5").update(bytes).digest(),
  chunks: () => [bytes],
});
