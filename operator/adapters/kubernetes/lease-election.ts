import { type Clock, sleep } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import type { Election, ElectionHandlers } from "../../ports/election.ts";
import {
  firstView,
  isCertain,
  isHeld,
  type LeaseRecord,
  type LeaseTiming,
  type LeaseView,
  mayTake,
  disconnected,
  overdueHolder,
  renewed,
  retryMsOf,
  seen,
} from "./lease-state.ts";

/** A Lease as read: `token` goes back with the write that replaces it. */
export interface ReadLease {
  readonly record: LeaseRecord;
  readonly token: unknown;
}

export type LeaseRead =
  | { readonly kind: "read"; readonly lease: ReadLease | null }
  | { readonly kind: "unreachable"; readonly reason: string };

/** `lost`: somebody else wrote it meanwhile. `unknown`: it may have been written. */
export type LeaseWrite = { readonly kind: "written" | "lost" } | { readonly kind: "unknown"; readonly reason: string };

/** Waits for a Lease that nobody holds. */
export interface LeaseWatch {
  /** True: it was given up, or is gone. False: the watch ended without that, as watches do. */
  readonly isFree: Promise<boolean>;
  close(): void;
}

/** One Lease object, by compare-and-swap. Never rejects. */
export interface LeaseObject {
  read(): Promise<LeaseRead>;
  watch(): LeaseWatch;
  write(record: LeaseRecord, before: ReadLease | null): Promise<LeaseWrite>;
}

export interface LeaseElectionOptions {
  /** Of this process and no other, ever: the pod's uid and a random of the process. */
  readonly identity: string;
  /** `host:port` where brokers reach this process. */
  readonly address: string;
  readonly timing: LeaseTiming;
}

interface LeaseElectionPorts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly lease: LeaseObject;
  /** Whether the port at `host:port` accepts a connection in time. Never rejects. */
  readonly isListening: (address: string, timeoutMs: number) => Promise<boolean>;
}

/** A watch that ended (or may not be opened at all: the right is missing) is opened again after this. */
const WATCH_AGAIN_MS = 5000;

/** Holds a Lease, or waits for it: a Lease that is given up is taken at once, one that runs out at the next look. */
export class LeaseElection implements Election {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #lease: LeaseObject;
  readonly #isListening: LeaseElectionPorts["isListening"];
  readonly #options: LeaseElectionOptions;
  readonly #retryMs: number;
  readonly #handlers: ElectionHandlers;
  #view: LeaseView;
  #renewals = 0;
  #isElected = false;
  #isStopped = false;
  #isInDoubt = false;
  #yieldUntilMs = Number.NEGATIVE_INFINITY;
  #round: Promise<void> = Promise.resolve();
  #watch: LeaseWatch | null = null;
  /** It was told to be free since the last attempt began. */
  #isFree = false;
  /** Ends the wait before the next attempt. */
  #wake: () => void = () => {};

  constructor(ports: LeaseElectionPorts, options: LeaseElectionOptions & { handlers: ElectionHandlers }) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#lease = ports.lease;
    this.#isListening = ports.isListening;
    this.#options = options;
    this.#retryMs = retryMsOf(options.timing);
    this.#handlers = options.handlers;
    this.#view = firstView(options.identity);
  }

  get isCertain(): boolean {
    return !this.#isStopped && isCertain(this.#view, this.#clock.monotonic());
  }

  get holder(): string | null {
    const record = this.#view.record;
    return record === null || record.holder === "" ? null : record.address;
  }

  start(): void {
    void this.#run();
    void this.#await();
  }

  yieldLease(): void {
    this.#logger.warn("yielding the Lease to another process");
    this.#yieldUntilMs = this.#clock.monotonic() + this.#options.timing.durationMs + this.#options.timing.failoverMs;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#watch?.close();
    this.#wake();
    await this.#round;
    if (!isHeld(this.#view)) return;
    const read = await this.#lease.read();
    if (read.kind !== "read" || read.lease?.record.holder !== this.#options.identity) return;
    const given = await this.#lease.write({ ...read.lease.record, holder: "", address: null }, read.lease);
    this.#logger.info("Lease released", { outcome: given.kind });
    this.#view = firstView(this.#options.identity);
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      this.#isFree = false;
      // A slow attempt does not put the next one off.
      const nextAtMs = this.#clock.monotonic() + this.#retryMs;
      this.#round = this.#attempt();
      await this.#round;
      if (!this.#isStopped) await this.#rest(nextAtMs);
    }
  }

  async #rest(untilMs: number): Promise<void> {
    if (this.#isFree) return;
    const { promise: woken, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    const timer = this.#clock.after(Math.max(0, untilMs - this.#clock.monotonic()), resolve);
    await woken;
    timer.cancel();
  }

  /** An operator without the Lease watches it, to take it as soon as it is free. */
  async #await(): Promise<void> {
    while (!this.#isStopped) {
      if (!this.#isElected) {
        this.#watch = this.#lease.watch();
        this.#isFree = await this.#watch.isFree;
        if (this.#isFree) this.#wake();
      }
      if (!this.#isStopped) await sleep(this.#clock, this.#isElected ? this.#retryMs : WATCH_AGAIN_MS);
    }
  }

  async #attempt(): Promise<void> {
    const read = await this.#lease.read();
    if (this.#isStopped) return;
    if (read.kind === "unreachable") {
      this.#view = disconnected(this.#view);
      return this.#tell(read.reason);
    }
    const nowMs = this.#clock.monotonic();
    this.#view = seen(this.#view, read.lease?.record ?? null, nowMs);
    if (nowMs < this.#yieldUntilMs) return this.#tell("this process is yielding the Lease");
    if (mayTake(this.#view, nowMs) || (await this.#isAbandoned(nowMs))) await this.#take(read.lease);
    this.#tell("another process holds the Lease");
  }

  /** Whether the holder's process is gone. If the holder renews during the probe, the compare-and-swap fails. */
  async #isAbandoned(nowMs: number): Promise<boolean> {
    const { identity, address } = this.#options;
    const { record } = this.#view;
    // This process has bound the holder's address, so the holder was this container before its restart.
    if (record?.address === address && record.holder !== identity) return true;
    const holder = overdueHolder(this.#view, nowMs);
    if (holder === null) return false;
    const isHolderGone = !(await this.#isListening(holder, this.#retryMs));
    return !this.#isStopped && mayTake(this.#view, this.#clock.monotonic(), { isHolderGone });
  }

  async #take(before: ReadLease | null): Promise<void> {
    const { identity: holder, address, timing } = this.#options;
    const renewal = `${holder}/${++this.#renewals}`;
    const record: LeaseRecord = { holder, address, ...timing, renewed: renewal };
    const sentAtMs = this.#clock.monotonic();
    const written = await this.#lease.write(record, before);
    if (written.kind === "written") this.#view = renewed(this.#view, record, sentAtMs);
    else if (written.kind === "unknown") this.#view = disconnected(this.#view);
  }

  #tell(reason: string): void {
    const wasElected = this.#isElected;
    this.#isElected = isHeld(this.#view);
    if (this.#isElected && !wasElected) {
      this.#logger.info("Lease acquired", { identity: this.#options.identity });
      this.#handlers.onElected();
    } else if (!this.#isElected && wasElected) {
      this.#logger.warn("another process holds the Lease", { holder: this.#view.record?.holder });
      this.#handlers.onLost();
    }
    const isInDoubt = this.#isElected && !this.isCertain;
    if (isInDoubt && !this.#isInDoubt) this.#logger.warn("the Lease could not be renewed in time", { reason });
    this.#isInDoubt = isInDoubt;
  }
}
