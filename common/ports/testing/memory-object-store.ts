import { createHash } from "node:crypto";
import { assert } from "../../base/assert.ts";
import type { Clock } from "../../base/clock.ts";
import {
  type ByteRange,
  type ObjectBody,
  type ObjectPage,
  type ObjectStore,
  ObjectStoreError,
  type ObjectStoreFailure,
} from "../object-store.ts";

export type StoreOperation = "put" | "get" | "list" | "delete";

export interface StoreCall {
  readonly operation: StoreOperation;
  /** The prefix of a list, or the first key of a delete. */
  readonly key: string;
  readonly range?: ByteRange | undefined;
}

/** Selects calls. An absent field matches every call; a string matches the keys that contain it. */
export interface CallFilter {
  readonly operation?: StoreOperation;
  readonly key?: string | RegExp;
  /** The number of calls that the rule applies to. Default: all, until the rule ends. */
  readonly times?: number;
  /** The call takes effect first, and only its response is held or lost. */
  readonly afterEffect?: boolean;
}

export interface CallRule {
  /** The calls that the rule has applied to. */
  readonly calls: readonly StoreCall[];
  /** Resolves when the rule applies to its first call. */
  readonly reached: Promise<StoreCall>;
  /** Lets held calls continue. Later calls are not affected. */
  end(): void;
}

export interface StoredObject {
  readonly bytes: Uint8Array;
  readonly modifiedMs: number;
}

export interface MemoryStoreOptions {
  readonly location?: string;
  /** Gives objects their modification time. Default: 0. */
  readonly clock?: Pick<Clock, "now">;
  readonly pageSize?: number;
  /** Pass the `objects` of another store for a second client of the same bucket. */
  readonly objects?: Map<string, StoredObject>;
}

interface ActiveRule {
  readonly filter: CallFilter;
  readonly apply: (call: StoreCall) => Promise<void>;
}

const MAX_KEYS = 1000;

function matches({ operation, key }: CallFilter, call: StoreCall): boolean {
  if (operation !== undefined && operation !== call.operation) return false;
  return key === undefined || (typeof key === "string" ? call.key.includes(key) : key.test(call.key));
}

/** Reads the body of a put, and rejects it as a store would if its size or MD5 digest is wrong. */
export async function receiveBody(key: string, body: ObjectBody): Promise<Uint8Array> {
  assert(/^[A-Za-z0-9._/-]+$/.test(key), `the key ${key} has only allowed characters`);
  const chunks: Uint8Array[] = [];
  for await (const chunk of body.chunks()) chunks.push(chunk);
  // Copied only now, so that a body which reuses a chunk during the upload fails.
  const bytes = new Uint8Array(Buffer.concat(chunks));
  if (bytes.length !== body.sizeBytes) {
    throw new ObjectStoreError("Unavailable", `put of ${key} has ${bytes.length} bytes instead of ${body.sizeBytes}`);
  }
  if (!createHash("md5").update(bytes).digest().equals(body.md5)) {
    throw new ObjectStoreError("Unavailable", `put of ${key} does not match its Content-MD5`);
  }
  return bytes;
}

/** A copy of the object's bytes in `range`, as `ObjectStore.get` returns them. */
export function bytesIn(object: StoredObject | undefined, range?: ByteRange): Uint8Array | null {
  assert(range === undefined || (range.position >= 0 && range.sizeBytes >= 1), "a range has at least one byte");
  if (object === undefined) return null;
  return range === undefined
    ? object.bytes.slice()
    : object.bytes.slice(range.position, range.position + range.sizeBytes);
}

interface PageQuery {
  readonly prefix: string;
  readonly after?: string | undefined;
  readonly pageSize: number;
  /** As SeaweedFS does, so that `a/` precedes `a-2/`. */
  readonly byDirectory?: boolean;
}

export function pageOf(
  objects: ReadonlyMap<string, StoredObject>,
  { prefix, after = "", pageSize, byDirectory }: PageQuery,
): ObjectPage {
  const place = (key: string): string => (byDirectory ? key.replaceAll("/", "\0") : key);
  const found = [...objects].filter(([key]) => key.startsWith(prefix) && place(key) > place(after));
  found.sort(([a], [b]) => (place(a) < place(b) ? -1 : 1));
  return {
    objects: found
      .slice(0, pageSize)
      .map(([key, { bytes, modifiedMs }]) => ({ key, sizeBytes: bytes.length, modifiedMs })),
    isTruncated: found.length > pageSize,
  };
}

/** An object store in memory for unit tests, whose calls can be held or failed, and whose objects can be damaged. */
export class MemoryObjectStore implements ObjectStore {
  readonly location: string;
  readonly objects: Map<string, StoredObject>;
  /** Every call so far, including those that failed. */
  readonly calls: StoreCall[] = [];
  readonly #clock: Pick<Clock, "now">;
  readonly #pageSize: number;
  readonly #rules = new Set<ActiveRule>();
  readonly #rejecters = new Set<(error: Error) => void>();

  constructor(options: MemoryStoreOptions = {}) {
    this.location = options.location ?? "memory:";
    this.objects = options.objects ?? new Map<string, StoredObject>();
    this.#clock = options.clock ?? { now: () => 0 };
    this.#pageSize = options.pageSize ?? MAX_KEYS;
  }

  /** The number of calls so far that match `filter`. */
  count(filter: CallFilter = {}): number {
    return this.calls.filter((call) => matches(filter, call)).length;
  }

  /** The sorted keys that contain `part`. */
  keys(part = ""): string[] {
    return [...this.objects.keys()].filter((key) => key.includes(part)).sort();
  }

  /** Flips one bit of an object. A negative position counts from the object's end. */
  damage(key: string, position = 0): void {
    const object = this.objects.get(key);
    assert(object !== undefined, `the object ${key} exists`);
    const index = position < 0 ? object.bytes.length + position : position;
    const byte = object.bytes[index];
    assert(byte !== undefined, `the object ${key} has a byte at ${position}`);
    object.bytes[index] = byte ^ 1;
  }

  remove(key: string): void {
    assert(this.objects.delete(key), `the object ${key} exists`);
  }

  /** Makes matching calls wait until the rule ends. A held put has already read its body. */
  hold(filter: CallFilter = {}): CallRule {
    const ended = Promise.withResolvers<void>();
    return this.#addRule(filter, () => ended.promise, ended.resolve);
  }

  /** Makes matching calls reject with an ObjectStoreError until the rule ends. */
  fail(filter: CallFilter = {}, reason: ObjectStoreFailure = "Unavailable"): CallRule {
    return this.#addRule(filter, ({ operation, key }) =>
      Promise.reject(new ObjectStoreError(reason, `${operation} of ${key} failed: ${reason}`)),
    );
  }

  /** Makes matching calls wait for `action`, for example `() => sleep(clock, 50)`. */
  intercept(filter: CallFilter, action: (call: StoreCall) => Promise<void>): CallRule {
    return this.#addRule(filter, action);
  }

  put(key: string, body: ObjectBody): Promise<void> {
    return this.#call({ operation: "put", key }, async () => {
      const bytes = await receiveBody(key, body);
      return () => void this.objects.set(key, { bytes, modifiedMs: this.#clock.now() });
    });
  }

  get(key: string, range?: ByteRange): Promise<Uint8Array | null> {
    return this.#call({ operation: "get", key, range }, () => () => bytesIn(this.objects.get(key), range));
  }

  list(prefix: string, options: { readonly after?: string | undefined } = {}): Promise<ObjectPage> {
    const query = { prefix, after: options.after, pageSize: this.#pageSize };
    return this.#call({ operation: "list", key: prefix }, () => () => pageOf(this.objects, query));
  }

  delete(keys: readonly string[]): Promise<void> {
    assert(keys.length <= MAX_KEYS, "a delete has at most 1,000 keys");
    return this.#call({ operation: "delete", key: keys[0] ?? "" }, () => () => {
      for (const key of keys) this.objects.delete(key);
    });
  }

  /**
   * Rejects the calls in progress. A held put or delete still takes effect when its rule ends, as a late request does.
   * The store stays usable, so that a restarted broker can use it.
   */
  close(): void {
    for (const reject of this.#rejecters) reject(new ObjectStoreError("Unavailable", "the object store was closed"));
    this.#rejecters.clear();
  }

  #addRule(filter: CallFilter, action: (call: StoreCall) => Promise<void>, onEnd?: () => void): CallRule {
    const calls: StoreCall[] = [];
    const reached = Promise.withResolvers<StoreCall>();
    const rule: ActiveRule = {
      filter,
      apply: (call) => {
        calls.push(call);
        reached.resolve(call);
        if (calls.length === filter.times) this.#rules.delete(rule);
        return action(call);
      },
    };
    this.#rules.add(rule);
    const end = (): void => {
      this.#rules.delete(rule);
      onEnd?.();
    };
    return { calls, reached: reached.promise, end };
  }

  /** `prepare` sends the request, and returns its effect. */
  #call<Result>(call: StoreCall, prepare: () => Promise<() => Result> | (() => Result)): Promise<Result> {
    this.calls.push(call);
    const run = async (): Promise<Result> => {
      const effect = await prepare();
      await this.#applyRules(call, false);
      const result = effect();
      await this.#applyRules(call, true);
      return result;
    };
    return new Promise((resolve, reject) => {
      this.#rejecters.add(reject);
      void run()
        .then(resolve, reject)
        .finally(() => this.#rejecters.delete(reject));
    });
  }

  async #applyRules(call: StoreCall, afterEffect: boolean): Promise<void> {
    for (const rule of this.#rules) {
      if ((rule.filter.afterEffect ?? false) === afterEffect && matches(rule.filter, call)) await rule.apply(call);
    }
  }
}
