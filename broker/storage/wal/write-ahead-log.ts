import { assert } from "#base/assert.ts";
import { type Clock, every, type Timer } from "#base/clock.ts";
import { DONE } from "#base/empty.ts";
import { isTidemarkError } from "#base/errors.ts";
import type { WaitMeter } from "#base/wait-meter.ts";
import { partitionOfFolder } from "../directory/checkpoint-format.ts";
import { unlessFull } from "../files/unless-full.ts";
import type { SyncDelays } from "../write/sync-delays.ts";
import { BLOCK_BYTES } from "./commit-format.ts";
import { PASS_START_FILL, syncMembers } from "./reclaim.ts";
import { createRingFile, Ring } from "./ring.ts";
import { type MemberLog, RingMember } from "./ring-member.ts";
import { removeWalFile } from "./wal-disk.ts";
import type { WalLimits } from "./wal-limits.ts";
import type { LinkedLog, LinkHost } from "./wal-link.ts";
import type { WalFile } from "./wal-listing.ts";
import { type RecoveryHost, WalRecovery } from "./wal-recovery.ts";
import { assertTransition, type WalState } from "./wal-state.ts";

/** A ring takes at most this part of its volume. */
const VOLUME_SHARE_MAX = 1 / 16;
const COMMITS_PER_RING_MIN = 8;
const BUSY_WINDOW_MS = 1000;
const CHECK_MS = 1000;

export interface WalHost extends RecoveryHost {
  readonly clock: Clock;
  readonly diskWaits: WaitMeter;
  readonly syncDelays: SyncDelays;
  readonly limits: WalLimits;
}

export interface WalOptions {
  /** `log.wal.enable`. */
  isEnabled(): boolean;
  onCommitted?(commit: { sizeBytes: number; durationMs: number }): void;
  /** An invariant was violated. */
  onBug(error: unknown): void;
}

/**
 * Makes the small writes of many synced logs durable with one fsync (docs/adr/0090). It creates a ring when those logs
 * are busy, keeps room in it, and deletes it when it is no longer needed. Without a ring, logs sync their segments.
 */
export class WriteAheadLog implements LinkHost {
  readonly limits: WalLimits;
  readonly recovery: WalRecovery;
  /** See WalLimits.heldBytesMax. */
  heldBytes = 0;
  readonly #host: WalHost;
  #state: WalState = "new";
  /** The work that the state stands for: a ring's life from its creation to its deletion, a cleaning, or a close. */
  #work: Promise<void> = DONE;
  /** Null until the start. */
  #options: WalOptions | null = null;
  #ring: Ring | null = null;
  readonly #members = new Set<RingMember>();
  #nextMemberId = 1;
  #busy = { sinceMs: 0, writes: 0 };
  /** After a failure, the state stays `idle` until this time. */
  #restUntilMs = Number.NEGATIVE_INFINITY;
  #space = { isShort: false, spareBytes: Number.POSITIVE_INFINITY };

  constructor(host: WalHost) {
    this.#host = host;
    this.limits = host.limits;
    this.recovery = new WalRecovery(host);
  }

  /** Null without a ring. */
  get usage(): { sizeBytes: number; fill: number; queuedBytes: number; logCount: number } | null {
    if (this.#ring === null) return null;
    const { listed, fill, queuedBytes } = this.#ring;
    return { sizeBytes: listed.sizeBytes, fill, queuedBytes, logCount: listed.members.size };
  }

  start(options: WalOptions): void {
    assert(this.#state === "new", "the write-ahead log starts once");
    this.#options = options;
    this.#enter("idle");
  }

  /** The logs have closed. Only those that have failed keep live entries. */
  close(): Promise<void> {
    if (this.#state === "closing") return this.#work;
    this.#enter("closing");
    this.#stopRing();
    this.#work = this.#closeAfter(this.#work);
    return this.#work;
  }

  async #closeAfter(work: Promise<void>): Promise<void> {
    await work;
    if (this.recovery.hasUnused) await this.#retryDeletion();
    this.#enter("closed");
  }

  #enter(state: WalState): void {
    assertTransition({ from: this.#state, to: state });
    if (state === "idle" || state === "closed") {
      assert(this.#ring === null && this.#members.size === 0, "a ring and its members end with the ring's life");
    }
    this.#state = state;
  }

  /** @param work  never rejects. */
  #begin(state: "creating" | "cleaning", work: () => Promise<void>): void {
    this.#enter(state);
    this.#work = work().then(() => {
      if (this.#state !== "closing") this.#enter("idle");
    });
  }

  /** `spareBytes` can be used before producers are throttled. */
  onSpaceChecked(space: { isShort: boolean; spareBytes: number }): void {
    this.#space = space;
    const mayBegin = this.#state === "idle" && this.#host.clock.monotonic() >= this.#restUntilMs;
    if (mayBegin && this.recovery.hasUnused) this.#begin("cleaning", () => this.#retryDeletion());
  }

  /** A file that an error has left takes space, and may hold deleted records. */
  #retryDeletion(): Promise<void> {
    return this.recovery.removeUnused().catch((error: unknown) => this.#onFailure(error));
  }

  /**
   * Called for each write of a synced log that does not use the ring. True if the log should from now on.
   * @param awaitedSyncs  the logs that wait for an fsync to acknowledge.
   */
  onDirectWrite(sizeBytes: number, awaitedSyncs: number): boolean {
    const { entryBytesMax, busyLogsMin, busyWritesMin } = this.limits;
    if (sizeBytes > entryBytesMax) return false;
    if (this.#state !== "idle" || awaitedSyncs < busyLogsMin) return this.#state === "active";
    const nowMs = this.#host.clock.monotonic();
    if (nowMs - this.#busy.sinceMs > BUSY_WINDOW_MS) this.#busy = { sinceMs: nowMs, writes: 0 };
    if (++this.#busy.writes >= busyWritesMin && nowMs >= this.#restUntilMs && this.#isAllowed) {
      this.#begin("creating", () => this.#live());
    }
    return false;
  }

  get #isAllowed(): boolean {
    return this.#options?.isEnabled() === true && !this.#space.isShort;
  }

  join({ path: folder, topicId }: LinkedLog["folder"], log: MemberLog): RingMember | null {
    if (this.#state !== "active") return null;
    const ring = this.#ring;
    assert(ring !== null && !ring.isStopped, "an active write-ahead log has a ring that takes entries");
    const partition = partitionOfFolder(folder);
    const member = new RingMember(ring, { id: this.#nextMemberId++, folder, topicId, partition }, log);
    ring.listed.members.set(member.id, member.listed);
    this.#members.add(member);
    this.#list(member).catch((error: unknown) => this.#onFailure(error));
    return member;
  }

  async #list(member: RingMember): Promise<void> {
    const { clock, listing } = this.#host;
    // The log may hold writes meanwhile, and a slow checkpoint must not stop it.
    const timer = every(clock, this.limits.stallMsMax, () => {
      if (member.state === "joining") member.log.onRingUnavailable();
    });
    await listing.save().finally(() => timer.cancel());
    if (member.state !== "joining") return;
    member.state = "writing";
    member.log.onJoined();
  }

  end(member: RingMember): void {
    member.state = "ending";
    this.#members.delete(member);
    this.#host.listing.end(member.ring.listed, member.listed);
    member.onEnded?.();
  }

  async saveEndsOf(folder: string): Promise<void> {
    const { listing } = this.#host;
    if (await unlessFull(listing.saveEndsOf(folder))) return;
    // A full disk must still admit truncation and deletion. The ring's space makes room for the checkpoint.
    this.#rest();
    await this.#work;
    await listing.saveEndsOf(folder);
  }

  /** Whether `releaseLog` has anything to do. */
  mayHaveEntries(folder: string): boolean {
    return this.#host.listing.mayHaveEntries(folder);
  }

  /** Before the directory of a log that is not open is recovered, set aside or removed. See WalRecovery.replayLog. */
  async releaseLog(folder: string, options: { mayGiveUp: boolean }): Promise<void> {
    await this.recovery.replayLog(folder, options);
    await this.saveEndsOf(folder);
  }

  async #live(): Promise<void> {
    const ring = await this.#createRing().catch((error: unknown) => this.#onFailure(error));
    if (ring === undefined) return;
    const timer = this.#watch(ring);
    try {
      while (!ring.isStopped) await (ring.fill < PASS_START_FILL ? ring.nextCommit() : this.#reclaim(ring));
    } catch (error) {
      this.#onFailure(error);
    }
    timer.cancel();
    await this.#deleteRing(ring).catch((error: unknown) => this.#onFailure(error));
  }

  async #createRing(): Promise<Ring | undefined> {
    const { disk, clock, diskWaits, syncDelays, listing, logger } = this.#host;
    const { ringBytesMax, commitBytesMax, lapMsMax } = this.limits;
    // Elastic file systems report a size of 0.
    const volumeBytes = (await disk.space?.())?.sizeBytes || Number.POSITIVE_INFINITY;
    const roomBytes = Math.min(ringBytesMax, volumeBytes * VOLUME_SHARE_MAX, this.#space.spareBytes / 4);
    const sizeBytes = Math.floor(roomBytes / BLOCK_BYTES) * BLOCK_BYTES;
    if (sizeBytes < COMMITS_PER_RING_MIN * commitBytesMax) {
      this.#restUntilMs = clock.monotonic() + lapMsMax;
      logger.warn("too little free disk space for a write-ahead log; syncing each partition separately");
      return undefined;
    }
    const id = this.#host.newFileId();
    const listed: WalFile = { id, sizeBytes, firstSequence: 1, lastSequence: 0, members: new Map() };
    const file = await createRingFile(disk, listed, this.limits).catch(async (error: unknown) => {
      await removeWalFile(disk, id);
      throw error;
    });
    const host = {
      clock,
      diskWaits,
      syncDelays,
      listing,
      limits: this.limits,
      onStalled: () => this.#bypassRing(),
      onCommitted: (commit: { sizeBytes: number; durationMs: number }) => this.#options?.onCommitted?.(commit),
      onFailure: (error: unknown) => this.#onFailure(error),
    };
    const ring = new Ring(host, { listed, file });
    listing.files.add(listed);
    this.recovery.inUse = listed;
    this.#ring = ring;
    if (this.#state !== "creating") ring.stop();
    else {
      this.#enter("active");
      logger.info("created a write-ahead log for the synced partitions", { sizeBytes });
    }
    return ring;
  }

  /** Stops the ring once it is disabled, takes space that is short, or is hardly used. Also notices a hung commit. */
  #watch(ring: Ring): Timer {
    const { clock } = this.#host;
    let lap = { startMs: clock.monotonic(), startBytes: 0 };
    return every(clock, CHECK_MS, () => {
      const [nowMs, bytes] = [clock.monotonic(), ring.syncedBytes];
      ring.checkDeadline(nowMs);
      if (bytes - lap.startBytes >= ring.listed.sizeBytes) lap = { startMs: nowMs, startBytes: bytes };
      if (!this.#isAllowed || nowMs - lap.startMs >= this.limits.lapMsMax) this.#stopRing();
    });
  }

  /** Syncs the segments, also for the queued commits, stores that in the checkpoint, and only then reuses space. */
  async #reclaim(ring: Ring): Promise<void> {
    const place = ring.head;
    await this.#syncOrEvacuate(ring);
    assert(place.sequence >= ring.listed.firstSequence, "an entry that has ended never becomes live again");
    ring.listed.firstSequence = place.sequence;
    await this.#host.listing.save();
    ring.reuseBefore(place);
    for (const member of this.#members) member.forgetBefore(place.sequence);
  }

  async #syncOrEvacuate(ring: Ring): Promise<void> {
    const failed = await syncMembers(this.#host.clock, ring, [...this.#members]);
    // The recovery of a failed log has ended its entries.
    for (const member of this.#members) if (!member.isListed) this.#members.delete(member);
    await this.recovery.evacuate(
      ring.listed,
      failed.map(({ listed }) => listed),
    );
  }

  #stopRing(): void {
    if (this.#state === "creating" || this.#state === "active") this.#enter("stopping");
    this.#ring?.stop();
    this.#bypassRing();
  }

  #bypassRing(): void {
    for (const { log } of this.#members) log.onRingUnavailable();
  }

  /** If the entries of a failed log cannot be moved, the file stays listed until that log is recovered. */
  async #deleteRing(ring: Ring): Promise<void> {
    assert(this.#state === "stopping" || this.#state === "closing", "a ring is stopped before it is deleted");
    try {
      await ring.close();
    } finally {
      try {
        await this.#syncOrEvacuate(ring);
      } finally {
        for (const member of this.#members) if (!member.log.hasFailed) this.end(member);
        this.#members.clear();
        this.#ring = null;
        this.recovery.inUse = null;
      }
    }
    await this.recovery.removeUnused();
    this.#host.logger.info("deleted the write-ahead log");
  }

  /** Stops the ring, also one that is still being created, and creates none for a while. */
  #rest(): void {
    this.#restUntilMs = this.#host.clock.monotonic() + this.limits.lapMsMax;
    this.#stopRing();
  }

  #onFailure(error: unknown): undefined {
    const { logger } = this.#host;
    this.#rest();
    if (isTidemarkError(error)) {
      logger.warn("write-ahead log failed; syncing each partition separately", { why: error.message });
    } else this.#options?.onBug(error);
    return undefined;
  }
}
