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
