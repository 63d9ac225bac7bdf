import type { Counter, Metrics } from "#base/metrics.ts";
import {
  type ByteRange,
  isObjectStoreError,
  type ObjectBody,
  type ObjectPage,
  type ObjectStore,
} from "#ports/object-store.ts";

type Operation = "put" | "get" | "list" | "delete";

/** Counts the requests, errors and bytes of a store. */
export class MeasuredStore implements ObjectStore {
  readonly location: string;
  readonly #store: ObjectStore;
  readonly #onError: () => void;
  readonly #counters: Record<Operation, { readonly requests: Counter; readonly errors: Counter }>;
  readonly #uploaded: Counter;
  readonly #downloaded: Counter;

  constructor(store: ObjectStore, { metrics, onError }: { metrics: Metrics; onError: () => void }) {
    this.location = store.location;
    this.#store = store;
    this.#onError = onError;
    const of = (operation: Operation): { requests: Counter; errors: Counter } => ({
      requests: metrics.counter("tidemark_object_store_requests_total", "Requests to the object store.", { operation }),
      errors: metrics.counter("tidemark_object_store_errors_total", "Failed requests to the object store.", {
        operation,
      }),
    });
    this.#counters = { put: of("put"), get: of("get"), list: of("list"), delete: of("delete") };
    this.#uploaded = metrics.counter(
      "tidemark_object_store_uploaded_bytes_total",
      "Bytes uploaded to the object store.",
    );
    this.#downloaded = metrics.counter(
      "tidemark_object_store_downloaded_bytes_total",
      "Bytes downloaded from the object store.",
    );
  }

  async put(key: string, body: ObjectBody): Promise<void> {
    await this.#measure("put", this.#store.put(key, body));
    this.#uploaded.add(body.sizeBytes);
  }

  async get(key: string, range?: ByteRange): Promise<Uint8Array | null> {
    const bytes = await this.#measure("get", this.#store.get(key, range));
    this.#downloaded.add(bytes?.length ?? 0);
    return bytes;
  }

  list(prefix: string, options?: { readonly after?: string | undefined }): Promise<ObjectPage> {
    return this.#measure("list", this.#store.list(prefix, options));
  }

  delete(keys: readonly string[]): Promise<void> {
    return this.#measure("delete", this.#store.delete(keys));
  }

  close(): void {
    this.#store.close();
  }

  async #measure<Result>(operation: Operation, call: Promise<Result>): Promise<Result> {
    const { requests, errors } = this.#counters[operation];
    requests.add(1);
    try {
      return await call;
    } catch (error) {
      if (isObjectStoreError(error)) {
        errors.add(1);
        this.#onError();
      }
      throw error;
    }
  }
}
