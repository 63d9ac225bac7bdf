import { ObjectStoreError } from "#ports/object-store.ts";

/** An object that a manifest or RemoteState names is missing or damaged. The store itself has answered. */
export class BadObjectError extends ObjectStoreError {
  readonly key: string;

  constructor(key: string, defect: string) {
    super("Unavailable", `the object ${key} ${defect}`);
    this.key = key;
  }
}

export const isBadObjectError = (error: unknown): error is BadObjectError =>
  Error.isError(error) && error.name === "ObjectStoreError" && "key" in error;

/** A download may be damaged while the object is intact, so an object counts as bad only after this many. */
export const DOWNLOAD_ATTEMPTS = 3;

/** Null if `read` finds an object missing or damaged. Other errors reject. */
export const unlessBad = <Value>(
  read: Promise<Value>,
  onBad?: (error: BadObjectError) => void,
): Promise<Value | null> =>
  read.catch((error: unknown) => {
    if (!isBadObjectError(error)) throw error;
    onBad?.(error);
    return null;
  });
