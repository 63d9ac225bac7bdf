/** The content of an object that is uploaded. */
export interface ObjectBody {
  readonly sizeBytes: number;
  /** The MD5 digest of the content, 16 bytes. The store rejects content that does not match it. */
  readonly md5: Uint8Array;
  /**
   * Called once for each attempt. An error fails the upload. A chunk must not change until the upload has ended, unless
   * it comes from a MemoryPool: the store may release such a chunk once it has sent it.
   */
  chunks(): AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
}

/** The bytes from `position` on; `sizeBytes` is at least 1. */
export interface ByteRange {
  readonly position: number;
  readonly sizeBytes: number;
}

export interface ListOptions {
  readonly after?: string | undefined;
  /**
   * An object that the caller expects. A page with that object is not from an empty store in place of the cluster's.
   * `modifiedMs` excludes a copy that a late put has left there.
   */
  readonly witness?: { readonly key: string; readonly modifiedMs?: number } | undefined;
}

export interface ListedObject {
  readonly key: string;
  readonly sizeBytes: number;
  /** By the store's clock. */
  readonly modifiedMs: number;
}

export const PAGE_OBJECTS_MAX = 1000;

/** No part of a key is empty, `.` or `..`. */
export const isObjectKey = (key: string): boolean => key.split("/").every((part) => /^(?!\.\.?$)[\w.-]+$/.test(part));

export interface ObjectPage {
  /**
   * At most PAGE_OBJECTS_MAX, in ascending order of their keys. Some stores list directory by directory, so `a/` may
   * precede or follow `a-2/`.
   */
  readonly objects: readonly ListedObject[];
  /** More objects follow the last one. */
  readonly isTruncated: boolean;
}

/**
 * A bucket, or a directory. Keys are relative to the configured prefix, and consist of `[A-Za-z0-9._-]` and `/`.
 *
 * A put is atomic, and a list shows every put that has completed. Conditional writes are not required. Every call has
 * a deadline, and rejects with ObjectStoreError; `put` also rejects with the error of its body. A put or delete that
 * was rejected may still take effect, even later. Callers retry.
 */
export interface ObjectStore {
  /** Identifies the bucket and prefix, or the directory. It contains no credentials. */
  readonly location: string;
  put(key: string, body: ObjectBody): Promise<void>;
  /**
   * Null if the object does not exist. The result is shorter than `range` if the object ends earlier. Its ArrayBuffer
   * belongs to the caller, who may free it.
   */
  get(key: string, range?: ByteRange): Promise<Uint8Array | null>;
  /** The objects whose keys start with `prefix` and sort after `after`. */
  list(prefix: string, options?: ListOptions): Promise<ObjectPage>;
  /** Deletes at most 1,000 objects. An object that does not exist is no error. */
  delete(keys: readonly string[]): Promise<void>;
  /** Rejects the calls in progress, and releases all connections. */
  close(): void;
}

/** `Unavailable` is transient. The other reasons need an administrator. They are also reasons of a condition. */
export type ObjectStoreFailure =
  "Unavailable" | "AccessDenied" | "BucketNotFound" | "ContentMissing" | "QuotaExceeded" | "Unsuitable";

/** Not a TidemarkError, so that no code can mistake it for a failed disk. The message contains no credentials. */
export class ObjectStoreError extends Error {
  override readonly name = "ObjectStoreError";
  readonly reason: ObjectStoreFailure;

  constructor(reason: ObjectStoreFailure, message: string) {
    super(message);
    this.reason = reason;
  }
}

export const isObjectStoreError = (error: unknown): error is ObjectStoreError =>
  Error.isError(error) && error.name === "ObjectStoreError";
