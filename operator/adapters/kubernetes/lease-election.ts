import { type Clock, every, sleep, type Timer } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import type { Election, ElectionHandlers } from "../../ports/election.ts";
import {
  firstView,
  isCertain,
  isHeld,
  isHolderLost,
  isSilentSinceRenewal,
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
import { PortMonitor, type ProbePorts } from "./port-monitor.ts";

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
  /** @param onRecord  called with every version of the Lease. */
  watch(onRecord: (record: LeaseRecord) => void): LeaseWatch;
  write(record: LeaseRecord, before: ReadLease | null): Promise<LeaseWrite>;
}

export interface LeaseElectionOptions {
  /** Of this process and no other, ever: the pod's uid and a random of the process. */
  readonly identity: string;
  /** `host:port` where brokers reach this process. */
  readonly address: string;
  readonly timing: LeaseTiming;
}

interface LeaseElectionPorts extends ProbePorts {
  readonly logger: Logger;
  readonly lease: LeaseObject;
}

/** A watch that ended (or may not be opened at all: the right is missing) is opened again after this. */
const WATCH_AGAIN_MS = 5000;
/** A holder that renews is probed this often, to learn before an outage whether a NetworkPolicy blocks the probes. */
const ROUTINE_PROBE_MS = 60_000;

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
  #holderPort: PortMonitor | null = null;
  #probing: Timer | null = null;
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
    this.#probing = every(this.#clock, this.#retryMs, () => this.#probeHolder());
  }

  yieldLease(): void {
    this.#logger.warn("yielding the Lease to another process");
    this.#yieldUntilMs = this.#clock.monotonic() + this.#options.timing.durationMs + this.#options.timing.failoverMs;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#probing?.cancel();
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
        this.#watch = this.#lease.watch((record) => {
          this.#view = { ...this.#view, watched: { record, atMs: this.#clock.monotonic() } };
        });
        this.#isFree = await this.#watch.isFree;
        if (this.#isFree) this.#wake();
      }
      if (!this.#isStopped) await sleep(this.#clock, this.#isElected ? this.#retryMs : WATCH_AGAIN_MS);
    }
  }

  /**
   * After a failure, a read that hangs does not delay the next one: its timeout has grown, and it may have gone to an
   * API server that is lost. The first result is used. The rate stays at one read per retry period.
   */
  #read(): Promise<LeaseRead> {
    if (this.#view.isConnected) return this.#lease.read();
    const { promise: first, resolve } = Promise.withResolvers<LeaseRead>();
    const send = (): void => void this.#lease.read().then(resolve);
    send();
    const repeating = every(this.#clock, this.#retryMs, send);
    return first.finally(() => repeating.cancel());
  }

  /** While the API server is unreachable, only the holder's port tells whether the holder is alive. */
  #probeHolder(): void {
    const address = this.#view.record?.holder === this.#options.identity ? null : this.holder;
    if (address !== this.#holderPort?.address) {
      const ports = { clock: this.#clock, isListening: this.#isListening };
      this.#holderPort = address === null ? null : new PortMonitor(ports, address);
    }
    const port = this.#holderPort;
    if (port === null) return;
    const isSuspect = isSilentSinceRenewal(this.#view, port.silence);
    if (isSuspect || !this.#view.isConnected || port.ageMs >= ROUTINE_PROBE_MS) void port.probe(this.#retryMs);
    if (isSuspect) this.#handlers.onHolderSilent?.();
  }

  async #attempt(): Promise<void> {
    const read = await this.#read();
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
    const port = this.#holderPort;
    if (port !== null && port.address === record?.address && isHolderLost(this.#view, port.silence, nowMs)) {
      // The outage may have been in this process's own network, which works again now.
      const isListening = await this.#isListening(port.address, this.#retryMs / 4);
      return !isListening && !this.#isStopped;
    }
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
