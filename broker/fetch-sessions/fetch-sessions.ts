import type { Clock } from "#base/clock.ts";
import type { Metrics } from "#base/metrics.ts";
import { below, type Random } from "#base/random.ts";
import type { StatePool } from "../client-state/state-pool.ts";
import { FetchSession, type SessionChange, type SessionUser, sessionBytes } from "./fetch-session.ts";
import type { FetchedPartition } from "./fetched-partition.ts";
import { LastFetches } from "./last-fetch.ts";

/** Any new session may evict a session unused for this long. A larger one may evict a session of this age. */
const PROTECTED_MS = 120_000;
const IDS = 0x7fff_ffff;

export interface FetchSessionsOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** `max.incremental.fetch.session.cache.slots`. */
  readonly slots: () => number;
  readonly memory: StatePool;
}

/**
 * The fetch sessions of one broker. A client may use its session on any connection.
 *
 * When all slots or all memory are in use, a new session evicts a session that was unused for two minutes. If there is
 * none, it evicts the smallest session that is older than two minutes and smaller than the new session. Otherwise no
 * session is opened, and the client continues with full fetch requests. Source: KIP-227. Kafka's rules about followers
 * do not apply: Tidemark's followers do not fetch.
 */
export class FetchSessions {
  /** Number of sessions that were evicted. */
  evictions = 0;
  /** Partitions in all sessions. */
  partitionCount = 0;
  memoryBytes = 0;
  /** For clients without a session. */
  readonly lastFetches: LastFetches;
  readonly #pool: StatePool;
  readonly #options: FetchSessionsOptions;
  readonly #sessions = new Map<number, FetchSession>();

  constructor(options: FetchSessionsOptions) {
    this.#options = options;
    this.#pool = options.memory;
    this.#pool.add(this);
    this.lastFetches = new LastFetches(this.#pool);
  }

  get size(): number {
    return this.#sessions.size;
  }

  get(id: number): FetchSession | undefined {
    return this.#sessions.get(id);
  }

  /** Opens a session with the partitions of a full fetch request. Null when the session does not fit. */
  open(partitions: readonly FetchedPartition[], { hasTopicIds }: { hasTopicIds: boolean }): FetchSession | null {
    const nowMs = this.#options.clock.monotonic();
    if (!this.#makeRoom({ size: partitions.length, bytes: sessionBytes(partitions) }, nowMs)) return null;
    const session = new FetchSession({ id: this.#freeId(), hasTopicIds, nowMs }, partitions);
    this.lastFetches.makeRoom(session.memoryBytes);
    this.#sessions.set(session.id, session);
    this.#count(session, 1);
    return session;
  }

  /** Assigns a session to a request that has its current epoch. */
  use(session: FetchSession, user: SessionUser): void {
    session.use(user, this.#options.clock.monotonic());
  }

  /** Changes a session's partitions. Closes it when it has none left ("empty"), or when it no longer fits ("full"). */
  update(session: FetchSession, request: SessionChange): "kept" | "empty" | "full" {
    const { memoryBytes: bytesBefore } = session;
    this.#count(session, -1);
    session.update(request);
    if (session.memoryBytes > bytesBefore) this.lastFetches.makeRoom(session.memoryBytes);
    const hasMemory = session.memoryBytes <= bytesBefore || this.#pool.admitsToLimit(session.memoryBytes);
    this.#count(session, 1);
    const outcome = session.size === 0 ? "empty" : hasMemory ? "kept" : "full";
    if (outcome !== "kept") this.close(session);
    return outcome;
  }

  close(session: FetchSession): void {
    if (!this.#sessions.delete(session.id)) return;
    this.#count(session, -1);
    session.close();
  }

  #count(session: FetchSession, sign: 1 | -1): void {
    this.partitionCount += sign * session.size;
    this.memoryBytes += sign * session.memoryBytes;
  }

  #makeRoom({ size, bytes }: { size: number; bytes: number }, nowMs: number): boolean {
    const slots = this.#options.slots();
    if (slots === 0) return false;
    if (bytes > this.#pool.newLimitBytes) return this.#pool.reject();
    const lacksMemory = (): boolean => this.memoryBytes + bytes > this.#pool.newLimitBytes;
    while (this.#sessions.size >= slots || lacksMemory()) {
      const evicted = this.#stalest(nowMs) ?? this.#smallest(size, nowMs);
      if (evicted === undefined) return lacksMemory() && this.#pool.reject();
      this.evictions++;
      this.close(evicted);
    }
    return true;
  }

  #stalest(nowMs: number): FetchSession | undefined {
    let oldest: FetchSession | undefined;
    for (const session of this.#sessions.values()) {
      if (oldest === undefined || session.lastUsedAtMs < oldest.lastUsedAtMs) oldest = session;
    }
    return oldest !== undefined && nowMs - oldest.lastUsedAtMs > PROTECTED_MS ? oldest : undefined;
  }

  /** The smallest session that is old enough to be evicted and smaller than `size`. */
  #smallest(size: number, nowMs: number): FetchSession | undefined {
    let smallest: FetchSession | undefined;
    for (const session of this.#sessions.values()) {
      const isEvictable = nowMs - session.createdAtMs > PROTECTED_MS && session.size < (smallest?.size ?? size);
      if (isEvictable) smallest = session;
    }
    return smallest;
  }

  /** An unused id from 1 to 2^31−1. It is random, so that no client can guess another client's session. */
  #freeId(): number {
    let id = below(this.#options.random, IDS);
    while (this.#sessions.has(id + 1)) id = (id + 1) % IDS;
    return id + 1;
  }
}

/** Metrics of fetch sessions. */
export function addFetchSessionMetrics(
  metrics: Metrics,
  sessions: Readonly<Pick<FetchSessions, "size" | "partitionCount" | "evictions">>,
): void {
  const gauge = (name: string, help: string, read: () => number): void =>
    metrics.gauge(name, help, () => [{ labels: {}, value: read() }]);
  gauge("tidemark_fetch_sessions", "Number of consumer fetch sessions.", () => sessions.size);
  gauge("tidemark_fetch_session_partitions", "Number of partitions in fetch sessions.", () => sessions.partitionCount);
  metrics.counterOf(
    "tidemark_fetch_session_evictions_total",
    "Fetch sessions evicted to make room for other sessions. Their clients start a new session.",
    () => sessions.evictions,
  );
}
