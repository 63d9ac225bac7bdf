import { type Clock, sleep } from "#base/clock.ts";
import { isTidemarkError } from "#base/errors.ts";
import type { BrokerId } from "#base/ids.ts";
import { WaitMeter } from "#base/wait-meter.ts";
import type { BrokerRow } from "#contract/rows.ts";
import { ECHO_PATH } from "#contract/wait-report.ts";
import type { Disk } from "#ports/disk.ts";
import type { Network } from "#ports/network.ts";
import { overwriteFile } from "../storage/files/overwrite.ts";

/** What a broker can wait for: its own disk, or a peer. */
export type WaitTarget = "disk" | BrokerId;

/** Larger than a jumbo frame, and than the files that are written in the event loop (docs/adr/0006). */
const PROBE_BYTES = 16 * 1024;
const PROBE_FILE = "disk-probe";
/** A probe also opens a file or a connection, so it may take longer than a write or a push. */
const SLOW_PROBE_MS = 1500;
const ECHO_TIMEOUT_MS = 3000;
const ECHO_RETRY_MS = 500;
/** Under general overload every peer is slow, and probes must not add to the load. */
const RUNNING_MAX = 4;
/** The pause after a fast probe of a peer. Each probe opens a connection, whose TLS handshake takes milliseconds. */
const PEER_PAUSE_MS = 3000;

export interface ProbePorts {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly network: Pick<Network, "post">;
}

export interface ProbeHost {
  broker(id: BrokerId): BrokerRow | undefined;
  isEnabled(): boolean;
  /** Whether a probe of the disk includes an fsync. */
  mustSync(): boolean;
  onBug(error: unknown): void;
}

/** Probes the disk and the links to peers, so that a fault stays visible while no records are written. */
export class Probes {
  readonly #ports: ProbePorts;
  readonly #host: ProbeHost;
  readonly #meters = new Map<WaitTarget, WaitMeter>();
  readonly #pauses = new Map<WaitTarget, { readonly untilMs: number; isProbeDue: boolean }>();

  constructor(ports: ProbePorts, host: ProbeHost) {
    this.#ports = ports;
    this.#host = host;
  }

  /** Starts a probe now or, if the target is a peer whose last probe was fast, at the end of the pause. */
  onSlowWait(target: WaitTarget): void {
    const pause = this.#pauses.get(target);
    if (pause === undefined) this.start(target);
    else pause.isProbeDue = true;
  }

  /** Repeats the target's probe until it is fast. */
  start(target: WaitTarget): void {
    if (this.#meters.has(target) || this.#meters.size >= RUNNING_MAX) return;
    const meter = new WaitMeter();
    this.#meters.set(target, meter);
    this.#repeat(target, meter).catch((error: unknown) => this.#host.onBug(error));
  }

  /** The waits for the probes that were slow since the previous call. */
  takeWaits(nowMs: number): Map<WaitTarget, number> {
    const waits = new Map<WaitTarget, number>();
    for (const [target, meter] of this.#meters) {
      const waitMs = meter.takeWaitMs(nowMs);
      if (waitMs >= SLOW_PROBE_MS) waits.set(target, waitMs);
      if (meter.isIdle) this.#meters.delete(target);
    }
    return waits;
  }

  /** Must be called regularly. */
  endPauses(nowMs: number): void {
    for (const [target, { untilMs, isProbeDue }] of this.#pauses) {
      if (nowMs < untilMs) continue;
      this.#pauses.delete(target);
      if (isProbeDue) this.start(target);
    }
  }

  async #repeat(target: WaitTarget, meter: WaitMeter): Promise<void> {
    const { clock } = this.#ports;
    while (this.#host.isEnabled()) {
      const startMs = clock.monotonic();
      await meter.measure(clock, target === "disk" ? this.#probeDisk() : this.#probePeer(target));
      const endMs = clock.monotonic();
      if (endMs - startMs >= SLOW_PROBE_MS) continue;
      if (target !== "disk") this.#pauses.set(target, { untilMs: endMs + PEER_PAUSE_MS, isProbeDue: false });
      return;
    }
  }

  async #probeDisk(): Promise<void> {
    const { disk } = this.#ports;
    try {
      await overwriteFile(disk, PROBE_FILE, new Uint8Array(PROBE_BYTES), { mustSync: this.#host.mustSync() });
      await disk.remove(PROBE_FILE);
    } catch (error) {
      // A full or failed disk is not a slow disk. The logs detect and report those faults.
      if (!isTidemarkError(error)) throw error;
    }
  }

  /** Resolves when the peer has responded, or is fenced. */
  async #probePeer(id: BrokerId): Promise<void> {
    const { clock, network } = this.#ports;
    const body = { padding: "x".repeat(PROBE_BYTES) };
    while (this.#host.isEnabled()) {
      const peer = this.#host.broker(id);
      if (peer === undefined || peer.isFenced) return;
      if ((await network.post(peer.http, ECHO_PATH, body, { timeoutMs: ECHO_TIMEOUT_MS })) !== null) return;
      await sleep(clock, ECHO_RETRY_MS);
    }
  }
}
