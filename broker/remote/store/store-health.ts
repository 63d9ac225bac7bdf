import type { BrokerStore } from "#contract/tiering.ts";
import { isObjectStoreError } from "#ports/object-store.ts";
import type { StepResult, Task } from "../../tasks/task.ts";
import type { RemoteHost } from "../remote-host.ts";
import type { TieringLimits } from "../remote-limits.ts";
import type { MarkedStore } from "./marked-store.ts";

export interface StoreHealthOptions {
  readonly store: MarkedStore | null;
  readonly limits: TieringLimits;
  /** `report` has changed. */
  onChange(): void;
}

const PROBING = { reason: "Probing", message: "the first probe of the object store has not finished" };

/**
 * Whether the object store works. The broker probes it at the start and after failed requests, until a probe succeeds.
 * Each change of the report is a metadata commit, so a short outage is not reported, and neither is a new message.
 */
export class StoreHealth {
  readonly #host: RemoteHost;
  readonly #options: StoreHealthOptions;
  readonly #task: Task;
  #failure: BrokerStore["failure"] = PROBING;
  #state: "new" | "idle" | "probing" = "new";
  /** The last probe could read and list, and failed at its put. */
  #isOnlyPutFailing = false;
  #failingSinceMs = 0;
  #succeededAtMs = Number.NEGATIVE_INFINITY;

  constructor(host: RemoteHost, options: StoreHealthOptions) {
    this.#host = host;
    this.#options = options;
    this.#task = host.tasks.add({ backoff: () => options.limits.backoff, step: () => this.#probe() });
  }

  /** For the broker's registration and heartbeats. Null without a store. */
  get report(): BrokerStore | null {
    if (this.#options.store === null) return null;
    const { location, hasSeenMarker } = this.#options.store;
    if (this.#failure !== undefined) return { location, failure: this.#failure };
    return this.isUsable && hasSeenMarker ? { location, isMarked: true } : { location };
  }

  /** While this is false, nothing is written: fencing is safe only in a store that passes the probe. */
  get isUsable(): boolean {
    return this.#failure === undefined && !this.#host.tasks.isStopped;
  }

  /** Lists can be trusted, so deletions that need no new object continue. Only they make room in a full bucket. */
  get isReadable(): boolean {
    return this.isUsable || (this.#isOnlyPutFailing && !this.#host.tasks.isStopped);
  }

  /** Does nothing after the first call. */
  start(): void {
    if (this.#state === "new" && this.#options.store !== null) this.#probeAfter(0);
  }

  /** A request has failed. If only some requests fail, probes are `failureMs` apart. */
  suspect(): void {
    if (this.#state !== "idle") return;
    const dueAtMs = this.#succeededAtMs + this.#options.limits.failureMs;
    this.#probeAfter(Math.max(0, dueAtMs - this.#host.clock.monotonic()));
  }

  #probeAfter(delayMs: number): void {
    this.#state = "probing";
    this.#task.wakeWithin(delayMs);
  }

  #probe(): Promise<StepResult> {
    if (this.#task.failures === 0) this.#failingSinceMs = this.#host.clock.monotonic();
    let isPutFailing = false;
    const probe = this.#options.store!.probe(() => void (isPutFailing = true));
    return probe.then(
      () => this.#onSuccess(),
      (error: unknown) => {
        this.#onFailure(error, { isPutFailing });
        return "retry";
      },
    );
  }

  #onSuccess(): void {
    if (this.#host.tasks.isStopped) return;
    this.#state = "idle";
    this.#succeededAtMs = this.#host.clock.monotonic();
    if (this.#failure === undefined) return;
    this.#host.logger.info("object store is available", { location: this.#options.store!.location });
    this.#failure = undefined;
    this.#host.session.hurryHeartbeat();
    this.#options.onChange();
  }

  #onFailure(error: unknown, { isPutFailing }: { isPutFailing: boolean }): void {
    if (this.#host.tasks.isStopped) return;
    this.#isOnlyPutFailing = isPutFailing;
    const { limits } = this.#options;
    const { location } = this.#options.store!;
    if (!isObjectStoreError(error)) this.#host.onBug(error);
    const reason = isObjectStoreError(error) ? error.reason : "Unavailable";
    const message = Error.isError(error) ? error.message : String(error);
    const isShort = this.#host.clock.monotonic() - this.#failingSinceMs < limits.failureMs;
    if (this.#failure === undefined && reason === "Unavailable" && isShort) return;
    // A timeout between two equal answers of the store says nothing new.
    const isKnown = this.#failure !== undefined && this.#failure !== PROBING;
    if (isKnown && (reason === this.#failure?.reason || reason === "Unavailable")) return;
    this.#host.logger.error("object store failed; uploads are paused until it works", {
      location,
      reason,
      why: message,
    });
    this.#failure = { reason, message };
    this.#host.session.hurryHeartbeat();
    this.#options.onChange();
  }
}
