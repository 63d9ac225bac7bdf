import type { Clock } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { WaitMeter } from "#base/wait-meter.ts";
import { HEARTBEAT_INTERVAL_MS } from "#contract/control.ts";
import { type Demotion, evidenceText, isAutomatic } from "#contract/demotion.ts";
import type { BrokerRow } from "#contract/rows.ts";
import {
  type PeerWait,
  REPORTED_WAIT_MS_MIN,
  type ReplicaLag,
  SLOW_WAIT_MS,
  type WaitReport,
} from "#contract/wait-report.ts";
import type { LinkSample } from "../replication/transport/link-waits.ts";
import { type ProbeHost, type ProbePorts, Probes, type WaitTarget } from "./probes.ts";

/** Bounds the controller's work in a large cluster. The slowest peers are reported. */
const REPORTED_PEERS_MAX = 8;

export interface WaitSources extends Omit<ProbeHost, "mustSync"> {
  readonly me: BrokerId;
  readonly diskWaits: WaitMeter;
  brokers(): Iterable<BrokerRow>;
  takeLinkSamples(nowMs: number): readonly LinkSample[];
  lagOf(follower: BrokerId): ReplicaLag;
  /** Both are totals since the start of the process. */
  cpuMs(): number;
  clientBytes(): number;
}

/** Collects what this broker waits for, for its heartbeats and its metrics (docs/adr/0081). */
export class WaitReporter {
  /** The waits of the latest report, also the short ones. */
  waits: ReadonlyMap<WaitTarget, number> = new Map();
  demotion: Demotion | undefined;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #sources: WaitSources;
  readonly #probes: Probes;
  #previous: { readonly atMs: number; readonly cpuMs: number; readonly clientBytes: number } | null = null;
  #measuredFromMs = Number.NEGATIVE_INFINITY;
  #probeCount = 0;

  constructor(ports: ProbePorts & { readonly logger: Logger }, sources: WaitSources) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#sources = sources;
    // An fsync on a busy disk can take seconds. It counts only if the disk may have caused the demotion.
    const mustSync = (): boolean => this.demotion?.reason === "SlowDisk" || this.demotion?.reason === "Pauses";
    this.#probes = new Probes(ports, { ...sources, mustSync });
  }

  /** Must be called every `HEARTBEAT_INTERVAL_MS`: a later call means that the process was paused. */
  report(): WaitReport {
    const sources = this.#sources;
    const nowMs = this.#clock.monotonic();
    const current = { atMs: nowMs, cpuMs: sources.cpuMs(), clientBytes: sources.clientBytes() };
    const previous = this.#previous ?? current;
    this.#previous = current;
    const pausedMs = Math.max(0, nowMs - previous.atMs - HEARTBEAT_INTERVAL_MS);
    // The acks and writes that completed during the pause are handled only in the next interval.
    if (pausedMs >= SLOW_WAIT_MS) this.#measuredFromMs = nowMs + HEARTBEAT_INTERVAL_MS;
    const links = sources.takeLinkSamples(nowMs);
    this.waits = this.#takeWaits(links, nowMs);
    this.#followDemotion();
    this.#probes.endPauses(nowMs);
    if (sources.isEnabled()) this.#startProbes(links);
    const replicatedBytes = links.reduce((sum, { bytes }) => sum + bytes, 0);
    const demotedLags = this.#demotedLags();
    return {
      peers: slowestPeers(this.waits, links),
      diskWaitMs: this.waits.get("disk") ?? 0,
      pausedMs: Math.round(pausedMs),
      cpuMs: Math.round(current.cpuMs - previous.cpuMs),
      // The total decreases when a topic is deleted.
      trafficBytes: replicatedBytes + Math.max(0, current.clientBytes - previous.clientBytes),
      ...(demotedLags.length > 0 && { demotedLags }),
    };
  }

  #demotedLags(): NonNullable<WaitReport["demotedLags"]> {
    const demoted = [...this.#sources.brokers()].filter(({ demotion }) => demotion !== undefined);
    return demoted.map(({ id }) => ({ broker: id, ...this.#sources.lagOf(id) }));
  }

  #takeWaits(links: readonly LinkSample[], nowMs: number): Map<WaitTarget, number> {
    const waits = new Map<WaitTarget, number>();
    const measuredMs = Math.max(0, nowMs - this.#measuredFromMs);
    const add = (target: WaitTarget, waitMs: number): void => {
      waits.set(target, Math.max(waits.get(target) ?? 0, Math.round(Math.min(waitMs, measuredMs))));
    };
    add("disk", this.#sources.diskWaits.takeWaitMs(nowMs));
    for (const { peer, waitMs, isCopyingBacklog } of links) {
      if (this.#sources.broker(peer)?.isFenced === false) add(peer, isCopyingBacklog === true ? 0 : waitMs);
    }
    for (const [target, waitMs] of this.#probes.takeWaits(nowMs)) add(target, waitMs);
    return waits;
  }

  #followDemotion(): void {
    const demotion = this.#sources.broker(this.#sources.me)?.demotion;
    const hasChanged = demotion?.reason !== this.demotion?.reason;
    this.demotion = demotion;
    if (!hasChanged) return;
    if (demotion === undefined) this.#logger.info("this broker is no longer demoted");
    else this.#logger.warn("this broker is demoted", { why: evidenceText(demotion) });
  }

  /** A healthy broker probes nothing. A broker on probation probes its disk and every peer in turn. */
  #startProbes(links: readonly LinkSample[]): void {
    // A probe has its own connection, so it does not queue behind a backlog.
    for (const { peer, waitMs, isCopyingBacklog } of links) {
      if (isCopyingBacklog === true && waitMs >= SLOW_WAIT_MS) this.#probes.onSlowWait(peer);
    }
    for (const [target, waitMs] of this.waits) if (waitMs >= SLOW_WAIT_MS) this.#probes.onSlowWait(target);
    if (!isAutomatic(this.demotion)) return;
    const targets = Array.from(this.#sources.brokers(), ({ id }) => (id === this.#sources.me ? "disk" : id));
    this.#probes.start(targets[this.#probeCount++ % targets.length]!);
  }
}

function slowestPeers(waits: ReadonlyMap<WaitTarget, number>, links: readonly LinkSample[]): PeerWait[] {
  const peers: PeerWait[] = [];
  for (const [broker, waitMs] of waits) {
    if (broker === "disk" || waitMs < REPORTED_WAIT_MS_MIN) continue;
    const isSaturated = links.some((link) => link.peer === broker && link.isSaturated === true);
    peers.push({ broker, waitMs, ...(isSaturated && { isSaturated }) });
  }
  return peers.sort((a, b) => b.waitMs - a.waitMs).slice(0, REPORTED_PEERS_MAX);
}
