import type { Counter, Metrics } from "#base/metrics.ts";
import type {
  RegistryCaller,
  RegistryRequest,
  RegistryResponse,
  RegistrySuccess,
  SchemaRegistry,
  ThreadCharge,
} from "#contract/registry.ts";
import type { BrokerContext } from "../../../context/context.ts";
import { subjectAccessOf } from "../../../security/subject-access.ts";

/** For this long, a broker may serve a schema that was permanently deleted through another broker. */
export const FRESH_MS = 60_000;
/** How long a lookup waits for the leader before it gets an expired entry. */
export const REFRESH_WAIT_MS = 500;
/** Characters of all entries. */
export const CACHE_LENGTH_MAX = 4 * 1024 * 1024;
/** The objects of an entry, counted as characters. */
const ENTRY_OVERHEAD = 256;

interface Entry {
  readonly response: RegistrySuccess;
  readonly length: number;
  readonly expiresAtMs: number;
  /** While the leader is asked again: resolves at its response, or after `REFRESH_WAIT_MS`. */
  refresh: Promise<void> | null;
}

type Host = Pick<BrokerContext, "access" | "image" | "clock" | "deadlines">;

export function schemaCacheCounters(metrics: Metrics): Readonly<Record<"hit" | "stale" | "miss", Counter>> {
  const counter = (result: string): Counter =>
    metrics.counter(
      "tidemark_schema_cache_lookups_total",
      "Lookups of schemas by id or GUID. `stale`: an expired entry was served because the leader did not respond.",
      { result },
    );
  return { hit: counter("hit"), stale: counter("stale"), miss: counter("miss") };
}

/**
 * Caches the schemas of ids and GUIDs, which never change. An entry's subjects may grant access, but never deny it:
 * the caller may have registered the schema under another subject since. Errors are not cached.
 */
export class SchemaCache implements SchemaRegistry {
  readonly #leader: SchemaRegistry;
  readonly #host: Host;
  readonly #counters: ReturnType<typeof schemaCacheCounters>;
  /** In the order of their last refresh, so the first entries are those that no client uses. */
  readonly #entries = new Map<string, Entry>();
  #length = 0;
  /** A response that was in flight during a permanent deletion must not be cached. */
  #deletionCount = 0;

  constructor(leader: SchemaRegistry, host: Host, metrics: Metrics) {
    this.#leader = leader;
    this.#host = host;
    this.#counters = schemaCacheCounters(metrics);
  }

  async ask(request: RegistryRequest, caller: RegistryCaller, charge?: ThreadCharge): Promise<RegistryResponse> {
    const key = keyOf(request);
    if (key === null) return this.#forward(request, caller, charge);
    let entry = this.#entryFor(key, caller);
    let isStale = false;
    if (entry !== undefined && !this.#isFresh(entry)) {
      const expired = entry;
      await (entry.refresh ??= this.#refresh(entry, this.#load(key, request, caller, charge)));
      entry = this.#entryFor(key, caller);
      isStale = entry === expired;
    }
    this.#counters[entry === undefined ? "miss" : isStale ? "stale" : "hit"].add(1);
    return entry?.response ?? this.#load(key, request, caller, charge);
  }

  async #forward(request: RegistryRequest, caller: RegistryCaller, charge?: ThreadCharge): Promise<RegistryResponse> {
    const response = await this.#leader.ask(request, caller, charge);
    if (response.ok && "permanent" in request && request.permanent === true) {
      this.#deletionCount++;
      this.#entries.clear();
      this.#length = 0;
    }
    return response;
  }

  #isFresh(entry: Entry): boolean {
    return this.#host.clock.monotonic() < entry.expiresAtMs;
  }

  #entryFor(key: string, caller: RegistryCaller): Entry | undefined {
    const entry = this.#entries.get(key);
    if (entry === undefined) return undefined;
    const { subjects = [], creators = [] } = entry.response;
    // A subject whose creator the leader did not name is foreign here, so the leader decides.
    const access = subjectAccessOf(this.#host, caller, (subject) => creators[subjects.indexOf(subject)] ?? null);
    return subjects.some((subject) => access.sees(subject)) ? entry : undefined;
  }

  #refresh(entry: Entry, loading: Promise<unknown>): Promise<void> {
    return new Promise((resolve, reject) => {
      const deadline = this.#host.deadlines.after(REFRESH_WAIT_MS, resolve);
      loading.then(() => {
        deadline.cancel();
        entry.refresh = null;
        resolve();
      }, reject);
    });
  }

  async #load(
    key: string,
    request: RegistryRequest,
    caller: RegistryCaller,
    charge?: ThreadCharge,
  ): Promise<RegistryResponse> {
    const deletionCount = this.#deletionCount;
    const response = await this.#leader.ask(request, caller, charge);
    if (response.ok) {
      if (deletionCount === this.#deletionCount) this.#store(key, response, freshMsOf(request, response));
    } else if (response.status < 500) {
      // A caller without access gets a 404 too, and must not evict the entries of others.
      if (this.#entryFor(key, caller) !== undefined) this.#remove(key);
    }
    return response;
  }

  #store(key: string, response: RegistrySuccess, freshMs: number): void {
    this.#remove(key);
    const length = key.length + JSON.stringify(response).length + ENTRY_OVERHEAD;
    this.#entries.set(key, { response, length, expiresAtMs: this.#host.clock.monotonic() + freshMs, refresh: null });
    this.#length += length;
    for (const oldest of this.#entries.keys()) {
      if (this.#length <= CACHE_LENGTH_MAX) break;
      this.#remove(oldest);
    }
  }

  #remove(key: string): void {
    this.#length -= this.#entries.get(key)?.length ?? 0;
    this.#entries.delete(key);
  }
}

/** If the leader had to search for an id's context, the next registration can change the result. */
function freshMsOf(request: RegistryRequest, { subjects = [] }: RegistrySuccess): number {
  const subject = request.operation === "getById" ? (request.subject ?? "") : "";
  return subject === "" || subject.startsWith(":.") || subjects.includes(subject) ? FRESH_MS : 0;
}

/** Null if the response is not cached. One id can name a different schema for each subject. */
function keyOf(request: RegistryRequest): string | null {
  if (request.operation !== "getById" && request.operation !== "getByGuid") return null;
  const form = request.format === "serialized" ? "serialized" : "text";
  return request.operation === "getById"
    ? `${form} id ${request.id} ${request.subject ?? ""}`
    : `${form} guid ${request.guid}`;
}
