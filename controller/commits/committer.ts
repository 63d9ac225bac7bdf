import { Backoff } from "#base/backoff.ts";
import { type Clock, sleep } from "#base/clock.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { Logger } from "#base/logging.ts";
import { isNewer, isSameVersion, type MetadataVersion } from "#contract/rows.ts";
import type { Change } from "../machine/changes.ts";
import { normalizedState } from "../machine/old-rows.ts";
import type { Loaded, MetadataStore, StoreWrite, Written } from "../store/metadata-store.ts";

const BACKOFF = { minMs: 10, maxMs: 500 };
/** An outage of the store is logged after this long, and again after each further period. */
const OUTAGE_MS = 5000;

/**
 * `deposed`: another controller has taken over; this one must decide nothing more. `overtaken`: the previous controller
 * committed between this one's read and its takeover, so both are repeated. `refused`: the store rejects the write and
 * says why.
 */
export type Settled = "committed" | "deposed" | "overtaken" | "stopped" | { readonly refused: string };

const isTakeover = ({ expected, version }: StoreWrite): boolean => expected.controllerEpoch < version.controllerEpoch;

/**
 * Sends one write at a time, until its outcome is known. A write without an answer is sent again; after a conflict the
 * store is read. While the store cannot be reached, nothing is decided and nothing is given up.
 */
export class Committer {
  /** This controller's incarnation. */
  readonly writer: string;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #store: MetadataStore;
  #isStopped = false;
  #isUnsettled = false;
  #pendingSinceMs: number | null = null;

  constructor(ports: { clock: Clock; logger: Logger; store: MetadataStore }, options: { writer: string }) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#store = ports.store;
    this.writer = options.writer;
  }

  /** The outcome of the last write is still unknown: the store cannot be reached. */
  get isUnsettled(): boolean {
    return this.#isUnsettled;
  }

  /** The age of the write in progress; 0 without one. A store that hangs causes no error until a timeout. */
  get pendingMs(): number {
    return this.#pendingSinceMs === null ? 0 : this.#clock.monotonic() - this.#pendingSinceMs;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /**
   * Reads the store, however long that takes, and normalizes its rows; null once stopped.
   * @throws TidemarkError STORE_CORRUPT
   */
  load(): Promise<Loaded | null> {
    return this.#untilReached(async () => {
      const loaded = await this.#store.load();
      return { ...loaded, state: normalizedState(loaded.state) };
    });
  }

  /** Whether another controller has taken over; false also when the store cannot be reached. */
  async isDeposed(version: MetadataVersion): Promise<boolean> {
    try {
      return this.#isAnothers(await this.#store.newest(), version);
    } catch (error) {
      if (isTidemarkError(error) && error.isRetriable) return false;
      throw error;
    }
  }

  /** @throws TidemarkError when the store failed for good, or somebody else than a controller changed it. */
  async commit(commit: {
    expected: MetadataVersion;
    version: MetadataVersion;
    changes: readonly Change[];
  }): Promise<Settled> {
    const write: StoreWrite = { ...commit, writer: this.writer };
    const retry = this.#retries();
    this.#pendingSinceMs = this.#clock.monotonic();
    try {
      while (!this.#isStopped) {
        const outcome = await this.#store.commit(write);
        if (outcome === "committed") return "committed";
        // A controller that cannot take over has nothing else to do. It repeats the write until a person has mended the
        // cause.
        if (typeof outcome === "object" && !isTakeover(write)) return outcome;
        if (outcome === "conflict") {
          const settled = await this.#look(write);
          if (settled !== null) return settled;
        }
        this.#isUnsettled = true;
        await retry();
      }
      return "stopped";
    } finally {
      this.#isUnsettled = false;
      this.#pendingSinceMs = null;
    }
  }

  /** Finds out what a conflict means. Null: the store still has the expected version, and the write is repeated. */
  async #look(write: StoreWrite): Promise<Settled | null> {
    const newest = await this.#untilReached(() => this.#store.newest());
    if (newest === null) return "stopped";
    if (isSameVersion(newest.version, write.version) && newest.writer === this.writer) return "committed";
    if (this.#isAnothers(newest, write.version)) return "deposed";
    // The predecessor may have stored the same version in another way: a takeover has to read it again.
    if (isSameVersion(newest.version, write.expected)) return isTakeover(write) ? "overtaken" : null;
    if (isTakeover(write) && isNewer(newest.version, write.expected)) return "overtaken";
    const { controllerEpoch, sequence } = newest.version;
    throw new TidemarkError(
      "STORE_CORRUPT",
      `the metadata store reverted to version ${controllerEpoch}.${sequence}. If a backup was restored while the ` +
        "controller was running, restart the controller to recover",
    );
  }

  #isAnothers(newest: Written, mine: MetadataVersion): boolean {
    if (newest.version.controllerEpoch !== mine.controllerEpoch) {
      return newest.version.controllerEpoch > mine.controllerEpoch;
    }
    return newest.writer !== this.writer;
  }

  async #untilReached<T>(access: () => Promise<T>): Promise<T | null> {
    const retry = this.#retries();
    while (!this.#isStopped) {
      try {
        return await access();
      } catch (error) {
        if (!isTidemarkError(error) || !error.isRetriable) throw error;
      }
      await retry();
    }
    return null;
  }

  /** A wait that grows from call to call. */
  #retries(): () => Promise<void> {
    const startMs = this.#clock.monotonic();
    const backoff = new Backoff(BACKOFF);
    let saidMs = startMs;
    return async () => {
      await sleep(this.#clock, backoff.nextMs());
      const nowMs = this.#clock.monotonic();
      if (nowMs - saidMs < OUTAGE_MS) return;
      saidMs = nowMs;
      this.#logger.warn("metadata store is unreachable; no leader elections or metadata changes until it is back", {
        sinceMs: nowMs - startMs,
      });
    };
  }
}
