import { type ObjectStore, ObjectStoreError } from "#ports/object-store.ts";
import {
  bytesIn,
  pageOf,
  receiveBody,
  type StoredObject,
  type StoreOperation,
} from "#ports/testing/memory-object-store.ts";
import { type SimulatedProcess, WALL_START_MS } from "./process.ts";
import type { SeededRandom } from "../../harness/random.ts";
import type { Scheduler } from "./scheduler.ts";

/** A put or delete that was rejected or repeated takes effect within this time, unless it `isVeryLate`. */
export const LATE_MS_MAX = 1500;
/** Far longer than the runs' deletion delays, leader terms and backup windows. */
const VERY_LATE_MS_MAX = 20_000;

/** The objects of a store, by key. */
export type Bucket = ReadonlyMap<string, StoredObject>;

/** How the store treats the calls of one broker. Faults set these fields. */
export class StoreLink {
  /** Added to each call, on average. */
  latencyMs = 0;
  /** The probability that a call is rejected. A rejected put or delete takes effect at once, later or never. */
  failureShare = 0;
  /** The probability that a put or delete takes effect a second time, as the retry of an SDK may. */
  repeatShare = 0;
  /** The probability that a get returns a flipped bit. */
  corruptShare = 0;
  /** No call reaches the store. */
  isDown = false;
}

export interface ObjectStoreListener {
  /** A call is about to leave a broker. Returns the milliseconds for which its request is delayed. */
  sending(broker: number, operation: StoreOperation, key: string): number;
  /** Called after the change. */
  stored(broker: number, key: string, bytes: Uint8Array): void;
  deleted(keys: readonly string[]): void;
  failed(): void;
}

interface Client {
  readonly broker: number;
  readonly process: SimulatedProcess;
  readonly link: StoreLink;
  /** Reject the calls in progress. */
  readonly calls: Set<(error: Error) => void>;
}

/** The bucket of a cluster. A request that has left a broker takes effect even if the broker ends. */
export class SimulatedObjectStore {
  readonly objects: Map<string, StoredObject>;
  readonly location: string;
  /** By broker. */
  readonly links: readonly StoreLink[];
  trace: ((text: string) => void) | null = null;
  /** Brokers neither see nor delete these keys of `objects`, until they return. */
  readonly lost = new Set<string>();
  /** By prefix: the `lost` keys that its last list has omitted, and the very late puts since that list. */
  readonly unlisted = new Map<string, readonly string[]>();
  /** Every put is rejected. */
  isFull = false;
  listsByDirectory = false;
  isVeryLate: (operation: StoreOperation, key: string) => boolean = () => false;
  /** What brokers see in place of `objects` while the store is not mounted. */
  #mountPoint: Map<string, StoredObject & { readonly broker: number }> | null = null;
  readonly #scheduler: Scheduler;
  readonly #random: SeededRandom;
  readonly #listener: ObjectStoreListener;
  /** Small in some seeds, so that lists have several pages. */
  readonly #pageSize: number;

  constructor(
    scheduler: Scheduler,
    random: SeededRandom,
    what: { brokerCount: number; listener: ObjectStoreListener; location?: string; objects?: Bucket },
  ) {
    this.objects = new Map(what.objects);
    this.location = what.location ?? "s3://simulated";
    this.#scheduler = scheduler;
    this.#random = random;
    this.#listener = what.listener;
    this.links = Array.from({ length: what.brokerCount }, () => new StoreLink());
    this.#pageSize = random.pick([7, 1000, 1000]);
  }

  /** The `ObjectStore` port of one broker process. */
  portOf(broker: number, process: SimulatedProcess): ObjectStore {
    const client: Client = { broker, process, link: this.links[broker] as StoreLink, calls: new Set() };
    return {
      location: this.location,
      put: async (key, body) => {
        const bytes = await receiveBody(key, body);
        if (await this.#call(client, { operation: "put", key }, () => this.#put(broker, key, bytes))) return;
        throw new ObjectStoreError("QuotaExceeded", "the bucket is full");
      },
      get: (key, range) =>
        this.#call(client, { operation: "get", key }, () =>
          this.#corrupt(client, bytesIn(this.#visible.get(key), range)),
        ),
      list: (prefix, options) =>
        // The probe's list with a start takes no time or randomness, so recorded seeds stay valid.
        prefix.includes("/probes/") && options?.after !== undefined
          ? Promise.resolve(this.#list(prefix, options.after))
          : this.#call(client, { operation: "list", key: prefix }, () => this.#list(prefix, options?.after)),
      delete: (keys) => {
        const copy = [...keys];
        return this.#call(client, { operation: "delete", key: copy.join(" ") }, () => this.#delete(copy));
      },
      close() {
        for (const reject of client.calls) reject(new ObjectStoreError("Unavailable", "the object store was closed"));
        client.calls.clear();
      },
    };
  }

  /** The store appears empty. The result mounts it again, and copies into it what was written meanwhile. */
  unmount(): () => void {
    this.#mountPoint = new Map();
    return () => {
      const written = this.#mountPoint ?? [];
      this.#mountPoint = null;
      for (const [key, { broker, bytes }] of written) this.#put(broker, key, bytes);
    };
  }

  get #visible(): Bucket {
    if (this.#mountPoint !== null) return this.#mountPoint;
    return this.lost.size === 0 ? this.objects : new Map(this.objects.entries().filter(([key]) => !this.lost.has(key)));
  }

  #list(prefix: string, after: string | undefined): ReturnType<typeof pageOf> {
    const omitted = [...this.lost].filter((key) => key.startsWith(prefix));
    this.unlisted.set(prefix, after === undefined ? omitted : [...(this.unlisted.get(prefix) ?? []), ...omitted]);
    return pageOf(this.#visible, { prefix, after, pageSize: this.#pageSize, byDirectory: this.listsByDirectory });
  }

  /** A purge waits only one deletion delay for late puts. */
  #noteUnlisted(key: string): void {
    for (const [prefix, keys] of this.unlisted) if (key.startsWith(prefix)) this.unlisted.set(prefix, [...keys, key]);
  }

  /** False if the store is full. */
  #put(broker: number, key: string, bytes: Uint8Array): boolean {
    if (this.isFull) return false;
    const object = { bytes, modifiedMs: WALL_START_MS + Math.floor(this.#scheduler.nowUs / 1000) };
    if (this.#mountPoint === null) {
      this.objects.set(key, object);
      this.#listener.stored(broker, key, bytes);
    } else this.#mountPoint.set(key, { ...object, broker });
    return true;
  }

  #delete(keys: readonly string[]): void {
    if (this.#mountPoint !== null) {
      for (const key of keys) this.#mountPoint.delete(key);
      return;
    }
    const deleted = keys.filter((key) => !this.lost.has(key) && this.objects.delete(key));
    this.#listener.deleted(deleted);
  }

  #corrupt({ link }: Client, bytes: Uint8Array | null): Uint8Array | null {
    if (bytes === null || bytes.length === 0 || !this.#random.chance(link.corruptShare)) return bytes;
    const at = this.#random.below(bytes.length);
    bytes[at] = (bytes[at] as number) ^ (1 << this.#random.below(8));
    this.trace?.(`store flips a bit at ${at} of ${bytes.length}`);
    return bytes;
  }

  #call<Result>(
    { broker, process, link, calls }: Client,
    { operation, key }: { operation: StoreOperation; key: string },
    effect: () => Result,
  ): Promise<Result> {
    const [scheduler, random] = [this.#scheduler, this.#random];
    const wayUs = (): number => random.between(300, 5000) + random.below(link.latencyMs * 1000);
    const apply = (how: string): Result => {
      this.trace?.(`store ${how}${operation} by broker-${broker}: ${key.replaceAll(/\b(\w{6})\w{26}\b/g, "$1")}`);
      return effect();
    };
    const applyLate = (): void => {
      const delayUs = random.below((this.isVeryLate(operation, key) ? VERY_LATE_MS_MAX : LATE_MS_MAX) * 1000);
      scheduler.after(delayUs, null, () => {
        if (operation === "put" && delayUs > LATE_MS_MAX * 1000) this.#noteUnlisted(key);
        apply("late ");
      });
    };
    const isWrite = operation === "put" || operation === "delete";
    const heldUs = this.#listener.sending(broker, operation, key) * 1000;
    return new Promise((resolve, reject) => {
      calls.add(reject);
      const respond = (delayUs: number, settle: () => void): void =>
        void scheduler.after(delayUs, process, () => {
          if (calls.delete(reject)) settle();
        });
      scheduler.after(heldUs + wayUs(), null, () => {
        if (!link.isDown && !random.chance(link.failureShare)) {
          const result = apply("");
          if (isWrite && random.chance(link.repeatShare)) applyLate();
          return respond(wayUs(), () => resolve(result));
        }
        this.#listener.failed();
        this.trace?.(`store rejects ${operation} by broker-${broker}`);
        const fate = isWrite && !link.isDown ? random.pick(["now", "late", "never"]) : "never";
        if (fate === "now") apply("unacknowledged ");
        if (fate === "late") applyLate();
        const error = new ObjectStoreError("Unavailable", `${operation} failed`);
        respond(wayUs() + random.pick([0, 0, 400_000]), () => reject(error));
      });
    });
  }
}
