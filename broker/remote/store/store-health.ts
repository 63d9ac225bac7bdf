import type { Clock, Timer } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import type { BrokerStore } from "#contract/tiering.ts";
import { isObjectStoreError } from "#ports/object-store.ts";
import { backoffMs, type TieringLimits } from "../remote-limits.ts";

export interface StoreHealthOptions {
  readonly location: string;
  readonly limits: TieringLimits;
  /** Rejects with ObjectStoreError. */
  probe(onPutFailed: () => void): Promise<void>;
  /** `report` has changed. */
  onChange(): void;
  onBug(error: unknown): void;
}

const PROBING = { reason: "Probing", message: "the first probe of the object store has not finished" };

/**
 * Whether the object store works. The broker probes it at the start and after failed requests, until a probe succeeds.
 * Each change of the report is a metadata commit, so a short outage is not reported, and neither is a new message.
 */
export class StoreHealth {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #options: StoreHealthOptions;
  #failure: BrokerStore["failure"] = PROBING;
  #state: "new" | "idle" | "probing" | "stopped" = "new";
  #timer: Timer | null = null;
  #failures = 0;
  /** The last probe could read and list, and failed at its put. */
  #isOnlyPutFailing = false;
  #failingSinceMs = 0;
  #succeededAtMs = Number.NEGATIVE_INFINITY;

  constructor(ports: { clock: Clock; logger: Logger }, options: StoreHealthOptions) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#options = options;
  }

  get report(): BrokerStore {
    const { location } = this.#options;
    return this.#failure === undefined ? { location } : { location, failure: this.#failure };
  }

  /** While this is false, nothing is written: fencing is safe only in a store that passes the probe. */
  get isUsable(): boolean {
    return this.#failure === undefined && this.#state !== "stopped";
  }

  /** Lists can be trusted, so deletions that need no new object continue. Only they make room in a full bucket. */
  get isReadable(): boolean {
    return this.isUsable || (this.#isOnlyPutFailing && this.#state !== "stopped");
  }

  /** Does nothing after the first call. */
  start(): void {
    if (this.#state === "new") this.#probeAfter(0);
  }

  /** A request has failed. If only some requests fail, probes are `failureMs` apart. */
  suspect(): void {
    if (this.#state !== "idle") return;
    this.#probeAfter(Math.max(0, this.#succeededAtMs + this.#options.limits.failureMs - this.#clock.monotonic()));
  }

  stop(): void {
    this.#state = "stopped";
    this.#timer?.cancel();
  }

  #probeAfter(delayMs: number): void {
    this.#state = "probing";
    this.#timer = this.#clock.after(delayMs, () => {
      if (this.#failures === 0) this.#failingSinceMs = this.#clock.monotonic();
      let isPutFailing = false;
      const probe = this.#options.probe(() => void (isPutFailing = true));
      probe.then(
        () => this.#onSuccess(),
        (error: unknown) => this.#onFailure(error, { isPutFailing }),
      );
    });
  }

  #onSuccess(): void {
    if (this.#state === "stopped") return;
    this.#state = "idle";
    this.#failures = 0;
    this.#succeededAtMs = this.#clock.monotonic();
    if (this.#failure === undefined) return;
    this.#logger.info("object store is available", { location: this.#options.location });
    this.#failure = undefined;
    this.#options.onChange();
  }

  #onFailure(error: unknown, { isPutFailing }: { isPutFailing: boolean }): void {
    if (this.#state === "stopped") return;
    this.#isOnlyPutFailing = isPutFailing;
    const { limits, location } = this.#options;
    this.#probeAfter(backoffMs(++this.#failures, limits));
    if (!isObjectStoreError(error)) this.#options.onBug(error);
    const reason = isObjectStoreError(error) ? error.reason : "Unavailable";
    const message = Error.isError(error) ? error.message : String(error);
    const isShort = this.#clock.monotonic() - this.#failingSinceMs < limits.failureMs;
    if (this.#failure === undefined && reason === "Unavailable" && isShort) return;
    // A timeout between two equal answers of the store says nothing new.
    const isKnown = this.#failure !== undefined && this.#failure !== PROBING;
    if (isKnown && (reason === this.#failure?.reason || reason === "Unavailable")) return;
    this.#logger.error("object store failed; uploads are paused until it works", { location, reason, why: message });
    this.#failure = { reason, message };
    this.#options.onChange();
  }
}
