import { assert } from "#base/assert.ts";
import { type Clock, every, sleep, type Timer } from "#base/clock.ts";
import type { BrokerId, Incarnation } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { AdaptiveTimeout } from "#base/adaptive-timeout.ts";
import type { Address, Network } from "#ports/network.ts";
import type { Change } from "../machine/changes.ts";
import type { LossCause } from "../machine/events.ts";
import type { BrokerRecord, State } from "../machine/state.ts";
import {
  expiryOf,
  isSilenceTrusted,
  isRefusalTrusted,
  type ProbeVerdict,
  verdictOf,
  type Watched,
} from "./suspicion.ts";

type Entry = { -readonly [K in keyof Watched]: Watched[K] } & {
  readonly http: Address;
  readonly timeout: AdaptiveTimeout;
  /** Until this time, a response to a probe counts as a heartbeat. */
  excusedUntilMs: number;
  isProbing: boolean;
  /** The broker was reported as lost, and the commit is in progress. */
  isReportedLost: boolean;
};

export interface LostBroker {
  readonly broker: BrokerId;
  readonly incarnation: Incarnation;
}

/** An address (`host:port`) that has accepted no connection for `silentMs`. */
export interface SilentAddress {
  readonly address: string;
  readonly silentMs: number;
}

/** For the log. */
export const LOSS_REASONS: Readonly<Record<LossCause, string>> = {
  "connection-refused": "its address refuses connections",
  "process-replaced": "another process responds at its address",
  "session-timeout": "its session timed out",
  "address-changed": "the broker's address no longer belongs to this cluster",
  "disk-failed": "its disk failed",
};

const TICK_MS = 250;
/** A tick that is later than this means that this process was busy or paused, and has unread messages from brokers. */
const LATE_MS = 50;
/** After a pause of this length, the results of probes that were in flight are ignored. */
const LONG_PAUSE_MS = 1000;
/** After a takeover, a broker that responds to probes has this many more session timeouts to register. */
const EXCUSED_TIMEOUTS = 3;
/** A broker that was silent before a takeover still has this long to respond to the announcement. */
const LAST_CHANCE_MS = 500;
const PROBE_TIMEOUT_MS = 300;
/** A probe may have to wait for the TLS handshakes of the other probes in flight. */
const HANDSHAKE_MS = 10;
const SECOND_PROBE_MS = 50;
/** The number of probes that quickly follow a broken stream, regardless of their results. */
const QUICK_PROBES = 3;
/** Time between further probes while the stream is broken and the session has not expired. */
const FURTHER_PROBES_MS = 250;

/**
 * Detects dead brokers. When a control stream breaks, the detector probes the address of the broker's process. The
 * broker is dead immediately if another process responds, or if the connection is refused twice, unless most streams
 * broke at the same time. Otherwise the session of an unresponsive broker expires after its timeout.
 */
export class FailureDetector {
  readonly #clock: Clock;
  readonly #network: Network;
  readonly #logger: Logger;
  readonly #sessionTimeoutMs: number;
  readonly #onLost: (lost: readonly LostBroker[], cause: LossCause) => void;
  readonly #entries = new Map<BrokerId, Entry>();
  #ticker: Timer | null = null;
  #tickedAtMs = 0;
  #isJudging = false;
  #probeCount = 0;

  constructor(
    ports: { clock: Clock; network: Network; logger: Logger },
    options: { sessionTimeoutMs: number; onLost: (lost: readonly LostBroker[], cause: LossCause) => void },
  ) {
    this.#clock = ports.clock;
    this.#network = ports.network;
    this.#logger = ports.logger;
    this.#sessionTimeoutMs = options.sessionTimeoutMs;
    this.#onLost = options.onLost;
  }

  start(): void {
    this.#tickedAtMs = this.#clock.monotonic();
    this.#ticker = every(this.#clock, TICK_MS, () => this.#tick());
  }

  stop(): void {
    this.#ticker?.cancel();
    this.#ticker = null;
    this.#entries.clear();
  }

  /** After a takeover: presumes the broker alive for a full session timeout, unless a probe proves it dead. */
  presume(process: { broker: BrokerId; incarnation: Incarnation; http: Address }): void {
    const nowMs = this.#clock.monotonic();
    const entry = this.#watch(process, nowMs);
    entry.brokenAtMs = nowMs;
    entry.excusedUntilMs = nowMs + EXCUSED_TIMEOUTS * this.#sessionTimeoutMs;
  }

  /** After `presume`: counts a silence from before the takeover towards the session timeout. */
  backdate(silent: readonly SilentAddress[]): void {
    const silentMsAt = new Map(silent.map(({ address, silentMs }) => [address, silentMs]));
    for (const entry of this.#entries.values()) {
      const silentMs = silentMsAt.get(`${entry.http.host}:${entry.http.port}`);
      if (silentMs === undefined || entry.brokenAtMs === null || entry.hasAnswered) continue;
      const countedMs = Math.min(silentMs, this.#sessionTimeoutMs - LAST_CHANCE_MS);
      entry.heardAtMs = Math.min(entry.heardAtMs, this.#clock.monotonic() - countedMs);
    }
  }

  /** After `presume`: reports brokers as lost without a probe, because their addresses belong to another cluster. */
  addressesChanged(brokers: readonly BrokerId[]): void {
    const entries = brokers.flatMap((broker) => this.#entries.get(broker) ?? []);
    if (entries.length > 0) this.#declareDead(entries, "address-changed");
  }

  /**
   * Called after this controller has announced its takeover to a broker. The broker is probed, unless its registered
   * process responded to the announcement.
   */
  announced(told: { broker: BrokerId; incarnation: Incarnation; hasAnswered: boolean }): void {
    const entry = this.#entries.get(told.broker);
    if (entry?.incarnation !== told.incarnation || !this.#isBroken(entry)) return;
    if (told.hasAnswered) this.#onAnswer(entry);
    else void this.#probeWhileBroken(entry);
  }

  /** The broker registered on a stream. */
  connected(process: { broker: BrokerId; incarnation: Incarnation; http: Address }): void {
    this.#watch(process, this.#clock.monotonic());
  }

  heard({ broker, incarnation }: { broker: BrokerId; incarnation: Incarnation }): void {
    const entry = this.#entries.get(broker);
    if (entry?.incarnation === incarnation) entry.heardAtMs = this.#clock.monotonic();
  }

  /** The broker's stream broke. */
  disconnected(broker: BrokerId, incarnation: Incarnation): void {
    const entry = this.#entries.get(broker);
    if (entry === undefined || entry.incarnation !== incarnation || entry.brokenAtMs !== null) return;
    entry.brokenAtMs = this.#clock.monotonic();
    entry.hasAnswered = false;
    void this.#probeWhileBroken(entry);
  }

  /**
   * Another source, such as Kubernetes, reports that the broker's process has exited. The process is probed, and the
   * report is accepted unless the process responds.
   */
  async suspect(broker: BrokerId): Promise<void> {
    const entry = this.#entries.get(broker);
    if (entry === undefined || entry.brokenAtMs !== null) return;
    const verdict = await this.standing(entry);
    if (verdict === "alive" || this.#entries.get(broker) !== entry) return;
    this.disconnected(broker, entry.incarnation);
  }

  /**
   * The committed registry determines which processes are watched. The streams do not: a broker's stream may close
   * while its registration is being committed.
   */
  onCommitted(changes: readonly Change[], { after }: { after: State }): void {
    for (const change of changes) {
      if (change.kind !== "broker") continue;
      const { id: broker, incarnation, http, isFenced } = change.broker;
      if (isFenced) this.#entries.delete(broker);
      else if (!this.#isWatched(change.broker)) this.#watch({ broker, incarnation, http }, this.#clock.monotonic());
    }
    for (const record of after.brokers.values()) {
      assert(record.isFenced || this.#isWatched(record), "every unfenced broker is watched");
    }
  }

  /** Whether any broker has no stream and is not known to be dead. */
  get isAwaiting(): boolean {
    return this.#entries.values().some(({ brokenAtMs }) => brokenAtMs !== null);
  }

  /** Milliseconds since the broker was last heard from; null when it is not watched. */
  silenceMs(broker: BrokerId): number | null {
    const entry = this.#entries.get(broker);
    return entry === undefined ? null : this.#clock.monotonic() - entry.heardAtMs;
  }

  /** Probes whether the registered process is alive. */
  async standing(
    process: { incarnation: Incarnation; http: Address },
    timeout = new AdaptiveTimeout(this.#clock),
  ): Promise<ProbeVerdict> {
    this.#probeCount++;
    // Yield, so that the timeout also allows for the other probes that start in this event loop turn.
    await Promise.resolve();
    const timeoutMs = PROBE_TIMEOUT_MS + HANDSHAKE_MS * (this.#probeCount - 1);
    const result = await timeout.attempt(timeoutMs, (limit) => this.#network.probe(process.http, limit));
    this.#probeCount--;
    return verdictOf(result, process.incarnation);
  }

  #watch(process: { broker: BrokerId; incarnation: Incarnation; http: Address }, nowMs: number): Entry {
    const { broker, incarnation, http } = process;
    const entry: Entry = {
      broker,
      incarnation,
      http,
      timeout: new AdaptiveTimeout(this.#clock),
      heardAtMs: nowMs,
      brokenAtMs: null,
      hasAnswered: false,
      excusedUntilMs: nowMs,
      isProbing: false,
      isReportedLost: false,
    };
    this.#entries.set(broker, entry);
    return entry;
  }

  #isWatched({ id, incarnation }: BrokerRecord): boolean {
    return this.#entries.get(id)?.incarnation === incarnation;
  }

  #onAnswer(entry: Entry): void {
    entry.hasAnswered = true;
    if (this.#clock.monotonic() < entry.excusedUntilMs) this.heard(entry);
  }

  #isBroken(entry: Entry): boolean {
    return this.#entries.get(entry.broker) === entry && entry.brokenAtMs !== null && !entry.isReportedLost;
  }

  async #probeWhileBroken(entry: Entry): Promise<void> {
    if (entry.isProbing) return;
    entry.isProbing = true;
    let refusals = 0;
    // A process that was just killed may still accept the first connection and drop it, which is not a refusal.
    let probes = 0;
    while (this.#isBroken(entry)) {
      const verdict = await this.standing(entry, entry.timeout);
      if (!this.#isBroken(entry)) break;
      if (verdict === "alive") this.#onAnswer(entry);
      else entry.hasAnswered = false;
      refusals = verdict === "refused" ? refusals + 1 : 0;
      if (verdict === "dead") return this.#declareDead([entry], "process-replaced");
      if (refusals >= 2 && isRefusalTrusted(entry, [...this.#entries.values()])) {
        return this.#declareDead([entry], "connection-refused");
      }
      probes++;
      const isSoon = refusals === 1 || (verdict !== "alive" && probes <= QUICK_PROBES);
      // Space out the probes of live brokers, so that the controller has time to handle their registrations.
      const spacedMs = Math.min(2 * HANDSHAKE_MS * this.#entries.size, this.#sessionTimeoutMs / 3);
      const restMs = Math.max(FURTHER_PROBES_MS, entry.hasAnswered ? spacedMs : 0);
      await sleep(this.#clock, isSoon ? SECOND_PROBE_MS : restMs);
    }
    entry.isProbing = false;
  }

  #declareDead(entries: readonly Entry[], cause: LossCause): void {
    for (const entry of entries) entry.isReportedLost = true;
    const lost = entries.map(({ broker, incarnation }) => ({ broker, incarnation }));
    this.#onLost(lost, cause);
  }

  #tick(): void {
    const nowMs = this.#clock.monotonic();
    const passedMs = nowMs - this.#tickedAtMs;
    this.#tickedAtMs = nowMs;
    if (passedMs >= LONG_PAUSE_MS) {
      this.#logger.warn("controller stalled; extending broker sessions", { forMs: passedMs });
    }
    if (passedMs > TICK_MS + LATE_MS) {
      for (const entry of this.#entries.values())
        entry.heardAtMs = Math.min(nowMs, entry.heardAtMs + passedMs - TICK_MS);
    }
    if (!this.#isJudging && this.#expiry().expired.length > 0) void this.#judge();
  }

  #expiry(): { expired: Entry[]; doubtful: Entry[] } {
    const all = [...this.#entries.values()].filter((entry) => !entry.isReportedLost);
    // This process may have been paused since the last tick.
    const at = { nowMs: this.#tickedAtMs, sessionTimeoutMs: this.#sessionTimeoutMs };
    return expiryOf(all, at) as { expired: Entry[]; doubtful: Entry[] };
  }

  /** Sessions that expire together are reported together, so that a broker that is about to be lost is not elected. */
  async #judge(): Promise<void> {
    this.#isJudging = true;
    const before = this.#expiry();
    const isTrusted = isSilenceTrusted(before, this.#entries.size);
    const probed = isTrusted ? before.doubtful : [...before.doubtful, ...before.expired];
    const verdicts = await Promise.all(
      probed.map((entry) => this.standing(entry, isTrusted ? undefined : entry.timeout)),
    );
    this.#isJudging = false;
    // This process was paused meanwhile, so responses may be waiting to be read.
    if (this.#clock.monotonic() - this.#tickedAtMs >= LONG_PAUSE_MS) return;
    const alive = probed.filter((_, index) => verdicts[index] === "alive");
    if (!isTrusted) for (const entry of alive) this.heard(entry);
    const { expired, doubtful } = this.#expiry();
    const unanswered = doubtful.filter((entry) => probed.includes(entry) && !alive.includes(entry));
    const lost = [...expired, ...unanswered];
    if (expired.length > 0) this.#declareDead(lost, "session-timeout");
  }
}
