import { readFile } from "node:fs/promises";
import { decodeText } from "../../base/bom-decoder.ts";
import type { Clock } from "../../base/clock.ts";
import { ObjectStoreError } from "../../ports/object-store.ts";

/** Credentials and CA are reread at most this often, and only when there is a request to send. */
const REREAD_MS = 1000;

export const denied = (message: string): ObjectStoreError => new ObjectStoreError("AccessDenied", message);

/** Without a byte order mark and surrounding white space, which editors and `echo` add. Empty if it is missing. */
export async function textOf(file: string): Promise<string> {
  try {
    return decodeText(await readFile(file)).trim();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") return "";
    throw denied(`cannot read ${file} (${code}); check its permissions`);
  }
}

/** PEM; null for the system's CAs. */
export async function readCa(caFile: string | undefined): Promise<string | null> {
  const ca = caFile === undefined ? null : await textOf(caFile);
  if (ca?.includes("-----BEGIN CERTIFICATE-----") === false) {
    throw denied(`${caFile} is missing or has no PEM certificate; provide the CA of the store's endpoint`);
  }
  return ca;
}

/** Shares the result of `read`, or its error, until it is time to read again. */
export function rereading<T>(clock: Clock, read: () => Promise<T>): () => Promise<T> {
  let latest: Promise<T> | null = null;
  let readAtMs = Number.NEGATIVE_INFINITY;
  return () => {
    if (latest !== null && clock.monotonic() - readAtMs < REREAD_MS) return latest;
    readAtMs = Number.POSITIVE_INFINITY;
    latest = read().finally(() => {
      readAtMs = clock.monotonic();
    });
    return latest;
  };
}
