import type { V1Status } from "@kubernetes/client-node";
import { backoffMs } from "#base/backoff.ts";
import type { Clock, Timer } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import type { Random } from "#base/random.ts";
import {
  type Cache,
  type Kind,
  type KubernetesObject,
  keyOfObject,
  type ObjectName,
  objectKey,
  type Unreadable,
  type WatchOptions,
} from "../../ports/kubernetes.ts";
import type { ApiClient } from "./api-client.ts";
import { type ApiWatch, wasHealthy } from "./api-watch.ts";
import { listPages } from "./list-pages.ts";
import { collectionPath, selectorQuery } from "./paths.ts";
import { SlimObjects } from "./slim-objects.ts";

/** What a watch needs of the API client. */
export type WatchClient = Pick<ApiClient, "request" | "watch">;

export interface WatchPorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly client: WatchClient;
}

const LIST_TIMEOUT_MS = 30_000;
/** The API server ends a watch after this; jitter keeps all of them from ending at once. */
const WATCH_S_LEAST = 240;
const WATCH_S_JITTER = 120;
/** A silent watch may have a dead connection, so it is reopened. An idle kind may not even get bookmarks. */
const SILENCE_MS_MAX = 90_000;
/** The time between lists. A watch can miss events without an error, for example after a restore of etcd. */
const RELIST_MS_LEAST = 600_000;
const RELIST_MS_JITTER = 300_000;
const RELIST_RETRY_MS = 60_000;
const BACKOFF = { minMs: 200, maxMs: 10_000 };
/** A watch that stood for so long was a good one: whatever ended it is no reason to wait. */
const STEADY_MS = 10_000;

/** The object of an event. That of an ERROR is a Status. */
type Watched = (KubernetesObject & Pick<V1Status, "code" | "message">) | undefined;

const errorOf = (object: Watched): string =>
  `watch error ${object?.code ?? ""} ${object?.message ?? "without a message"}`;

/**
 * One kind in some namespaces, read once and then watched. A watch that ends, expires (410) or falls silent is opened
 * again, from a new list where it must; reads go on from what is there meanwhile, and `stalenessMs` tells how old
 * that may be.
 */
export class WatchCache implements Cache {
  readonly kind: Kind;
  readonly #parts: readonly WatchedPart[];

  constructor(ports: WatchPorts, options: WatchOptions) {
    this.kind = options.kind;
    const namespaces = options.namespaces.length === 0 ? [null] : options.namespaces;
    this.#parts = namespaces.map((namespace) => new WatchedPart(ports, options, namespace));
    for (const part of this.#parts) part.start();
  }

  isSyncedIn(namespace: string): boolean {
    return this.#parts.every((part) => part.isSynced || !part.covers(namespace));
  }

  unreadable(): readonly Unreadable[] {
    return this.#parts.flatMap(({ isSynced, failure, namespace }) =>
      isSynced || failure === null ? [] : [{ kind: this.kind, namespace, why: failure }],
    );
  }

  refresh(): void {
    for (const part of this.#parts) part.refresh();
  }

  stalenessMs(): number {
    return Math.max(...this.#parts.map((part) => part.stalenessMs()));
  }

  get(name: ObjectName): KubernetesObject | null {
    for (const part of this.#parts) {
      const object = part.objects.get(objectKey(name));
      if (object !== undefined) return object;
    }
    return null;
  }

  get size(): number {
    return this.#parts.reduce((sum, part) => sum + part.objects.size, 0);
  }

  list(): readonly KubernetesObject[] {
    return this.#parts.flatMap((part) => [...part.objects.values()]);
  }

  group(name: ObjectName): readonly KubernetesObject[] {
    return this.#parts.flatMap((part) => [...(part.groups.get(objectKey(name))?.values() ?? [])]);
  }

  stop(): void {
    for (const part of this.#parts) part.stop();
  }
}

/** One kind in one namespace, or in all. */
class WatchedPart {
  readonly objects = new Map<string, KubernetesObject>();
  /** The same objects by namespace and `groupLabel`. No group is empty. */
  readonly groups = new Map<string, Map<string, KubernetesObject>>();
  /** Null: all of them. */
  readonly namespace: string | null;
  isSynced = false;
  /** Why the last attempt to read came to nothing; null when it did not. */
  failure: string | null = null;
  readonly #ports: WatchPorts;
  readonly #options: WatchOptions;
  readonly #path: string;
  readonly #slim: SlimObjects;
  /** null: everything must be read anew. */
  #version: string | null = null;
  #heardMs: number;
  /** When the next periodic list is due. It spans watches, which are shorter than the time between lists. */
  #relistAtMs = 0;
  #failures = 0;
  /** Incremented by each request to list all objects again. */
  #generation = 0;
  #isStopped = false;
  #stream: ApiWatch | null = null;
  /** Ends the wait before the next attempt. */
  #wake: () => void = () => {};

  constructor(ports: WatchPorts, options: WatchOptions, namespace: string | null) {
    this.#ports = ports;
    this.#options = options;
    this.namespace = namespace;
    this.#path = collectionPath(options.kind, namespace);
    this.#slim = new SlimObjects(options.kind);
    this.#heardMs = ports.clock.monotonic();
  }

  start(): void {
    void this.#run();
  }

  stop(): void {
    this.#isStopped = true;
    this.#stream?.close();
    this.#wake();
  }

  covers(namespace: string): boolean {
    return this.namespace === null || this.namespace === namespace;
  }

  /** What is there stays readable, and counts as read once a list that began after this is in. */
  refresh(): void {
    this.isSynced = false;
    this.#version = null;
    this.#generation++;
    this.#failures = 0;
    this.#stream?.close();
    this.#wake();
  }

  stalenessMs(): number {
    return this.#ports.clock.monotonic() - this.#heardMs;
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      const generation = this.#generation;
      if (this.#version !== null && this.#ports.clock.monotonic() >= this.#relistAtMs) await this.#relist();
      if (this.#isStopped) return;
      const unread = this.#version === null ? await this.#list() : null;
      if (this.#version === null && unread === null) continue;
      this.#setFailure(unread);
      const problem = unread ?? (await this.#watch());
      if (this.#isStopped) return;
      if (problem === null || generation !== this.#generation) {
        this.#failures = 0;
        continue;
      }
      this.#failures++;
      if (this.#options.isStrict === true) this.#version = null;
      this.#say(problem);
      await this.#rest();
    }
  }

  #setFailure(failure: string | null): void {
    const hasRecovered = this.failure !== null && failure === null;
    this.failure = failure;
    if (failure !== null && this.#options.isStrict === true) this.isSynced = false;
    if (hasRecovered) this.#options.onRecovery?.();
  }

  /** The first time may be a passing thing; then it is said again ever more rarely. */
  #say(problem: string): void {
    const { logger } = this.#ports;
    const where = { kind: this.#options.kind, namespace: this.namespace ?? "all", why: problem };
    if (Number.isInteger(Math.log2(this.#failures)) && this.#failures > 1) {
      logger.warn("watch failed; retrying", where);
    } else logger.debug("watch closed", where);
  }

  /** Longer each time, with jitter; what fails for one namespace or kind is tried for as long as the process lives. */
  async #rest(): Promise<void> {
    const { clock, random } = this.#ports;
    const delayMs = backoffMs(this.#failures, BACKOFF);
    const { promise: woken, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    const timer = clock.after(delayMs * (0.5 + random.next() / 2), resolve);
    await woken;
    timer.cancel();
  }

  /** The periodic list. If it fails, the watch continues from its version. */
  async #relist(): Promise<void> {
    const { clock, logger } = this.#ports;
    const why = await this.#list();
    if (why === null) return;
    this.#relistAtMs = clock.monotonic() + RELIST_RETRY_MS;
    logger.warn("periodic list failed; retrying", {
      kind: this.#options.kind,
      namespace: this.namespace ?? "all",
      why,
    });
  }

  /** @returns null when everything was read, else why not. */
  async #list(): Promise<string | null> {
    const { client, clock, random } = this.#ports;
    const generation = this.#generation;
    const found = new Map<string, KubernetesObject>();
    const end = await listPages((page) => client.request({ method: "GET", ...page, timeoutMs: LIST_TIMEOUT_MS }), {
      path: this.#path,
      labels: this.#options.labels,
      onItem: (item) => {
        const key = keyOfObject(item);
        const known = this.objects.get(key);
        // An object that has not changed is not held twice while the list is read.
        const isKnown = known !== undefined && known.metadata.resourceVersion === item.metadata.resourceVersion;
        found.set(key, isKnown ? known : this.#slim.of(item));
      },
    });
    if (typeof end !== "string") return `list: ${end.status} ${end.message}`;
    if (this.#isStopped || generation !== this.#generation) return null;
    // A periodic list must not hide a watch that keeps failing.
    if (this.#version === null) this.#heard();
    this.#version = end;
    this.#relistAtMs = clock.monotonic() + RELIST_MS_LEAST + random.next() * RELIST_MS_JITTER;
    this.#replace(found);
    return null;
  }

  #replace(found: ReadonlyMap<string, KubernetesObject>): void {
    const changed = [...found].filter(([key, object]) => this.objects.get(key) !== object);
    const gone = [...this.objects].filter(([key]) => !found.has(key));
    for (const [key] of gone) this.#set(key, null);
    for (const [key, object] of changed) this.#set(key, object);
    this.isSynced = true;
    for (const [, object] of [...gone, ...changed]) this.#options.onChange(object);
  }

  /** Watches until that ends. @returns null when it ended as watches do, else why. */
  async #watch(): Promise<string | null> {
    const { client, clock, random } = this.#ports;
    const query = {
      allowWatchBookmarks: "true",
      resourceVersion: this.#version ?? "",
      timeoutSeconds: String(Math.floor(WATCH_S_LEAST + random.next() * WATCH_S_JITTER)),
      ...selectorQuery(this.#options.labels),
    };
    let isExpired = false;
    let isRelistDue = false;
    let error: string | null = null;
    const startedMs = clock.monotonic();
    const stream = client.watch({
      path: this.#path,
      query,
      silenceMsMax: SILENCE_MS_MAX,
      onEvent: (type, object) => {
        if (this.#take(type, object as Watched)) return;
        isExpired = true;
        error = errorOf(object as Watched);
        stream.close();
      },
    });
    this.#stream = stream;
    const relist: Timer = clock.after(Math.max(0, this.#relistAtMs - startedMs), () => {
      isRelistDue = true;
      this.#relistAtMs = 0;
      stream.close();
    });
    const why = await stream.done;
    relist.cancel();
    this.#stream = null;
    if (isExpired || why.startsWith("410")) this.#version = null;
    const hasStood = clock.monotonic() - startedMs >= STEADY_MS;
    // An idle kind has no events, but the API server has responded to the request.
    if (hasStood && wasHealthy(why)) this.#heardMs = Math.max(this.#heardMs, startedMs);
    // An answer that is no 200 comes after any time and will come again.
    if (isRelistDue || (hasStood && !/^(?!410)\d/.test(why))) return null;
    return error ?? why;
  }

  /** @returns false when the watch has nothing more to say and everything must be read anew. */
  #take(type: string | undefined, object: Watched): boolean {
    if (type === undefined || object === undefined || type === "ERROR") return false;
    this.#heard();
    this.#version = object.metadata.resourceVersion ?? this.#version;
    if (type === "BOOKMARK") return true;
    const slimmed = this.#slim.of(object);
    this.#set(keyOfObject(slimmed), type === "DELETED" ? null : slimmed);
    this.#options.onChange(slimmed);
    return true;
  }

  /** @param object  null: it is gone. */
  #set(key: string, object: KubernetesObject | null): void {
    const [before, after] = [this.#groupOf(this.objects.get(key) ?? null), this.#groupOf(object)];
    if (before !== null && before !== after) {
      this.groups.get(before)?.delete(key);
      if (this.groups.get(before)?.size === 0) this.groups.delete(before);
    }
    if (object === null) return void this.objects.delete(key);
    this.objects.set(key, object);
    if (after !== null) this.groups.set(after, (this.groups.get(after) ?? new Map()).set(key, object));
  }

  #groupOf(object: KubernetesObject | null): string | null {
    const { namespace = "", labels } = object?.metadata ?? {};
    const name = labels?.[this.#options.groupLabel ?? ""];
    return name === undefined ? null : objectKey({ namespace, name });
  }

  #heard(): void {
    this.#heardMs = this.#ports.clock.monotonic();
  }
}
