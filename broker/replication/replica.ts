import { DONE, NO_ITEMS } from "#base/empty.ts";
import { type LeaderEpoch, lowerOffset, NO_EPOCH, type Offset } from "#base/ids.ts";
import type { OffsetRanges } from "#base/offset-ranges.ts";
import type { ReplicaDamage } from "#contract/damage.ts";
import type { IsrRefused } from "#contract/control.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { type LogConfig, mustSync } from "../storage/log-config.ts";
import type { LogListener } from "../storage/log-core.ts";
import type { RemoteState, RestartPoint } from "../storage/remote/remote-state.ts";
import { endMarker, type TransactionEnd } from "#protocol/records/end-marker.ts";
import { emptyForCopy, whenToCopyAgain } from "./follower/compacted-copy.ts";
import { reportOf } from "./damage/damage-reports.ts";
import { type FollowedPartition, Following } from "./follower/following.ts";
import { mayBeCommitted, SET_ASIDE_AGAIN_MS } from "./follower/possibly-committed.ts";
import { epochBefore } from "./leader-epochs.ts";
import type { LedPartition } from "./leader/leader-ports.ts";
import { Leadership } from "./leader/leadership.ts";
import type { RemoteTier } from "./remote-tier.ts";
import { ReplicaDataPath, type ReplicaOptions } from "./replica-data-path.ts";
import type { ReplicaHost } from "./replica-host.ts";
import { acceptsRow, type Role } from "./replica-role.ts";
import { SerialQueue } from "./serial-queue.ts";
import { SyncedReport } from "./leader/synced-report.ts";
import {
  adoptRemote,
  applyLocalRetention,
  forgetRemote,
  mustForgetRemote,
  storeRemote,
} from "./tiered/tiered-replica.ts";
import { countIsrChange } from "./topic-traffic.ts";

/** Bytes of written records that a leader keeps in memory for followers and consumers. A follower keeps none. */
const LEADER_TAIL_BYTES = 8 * 1024 * 1024;

export type ReplicaRole = Role["kind"];

/**
 * One partition on this broker. This class has the replica's life cycle: the roles that rows assign, ticks,
 * maintenance, damage and closing. Its appends and reads are in `ReplicaDataPath`.
 */
export class Replica
  extends ReplicaDataPath<ReplicaHost<Replica>>
  implements LedPartition, FollowedPartition, LogListener
{
  readonly #queue = new SerialQueue(this);
  /** See ComparedReplica. */
  alignedEpoch = NO_EPOCH;
  readonly #syncedReport: SyncedReport;
  /** The leader epoch in which this replica has loaded its restore point. */
  #loadedEpoch = NO_EPOCH;
  #lossyElectionAtMs: number | null = null;
  #isTicking = false;
  #isClosed = false;
  #unavailable: OffsetRanges = NO_ITEMS;
  #failure: string | null = null;

  constructor(host: ReplicaHost<Replica>, options: ReplicaOptions) {
    super(host, options);
    this.#syncedReport = new SyncedReport(host.controller);
    this.log.listen(this);
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** The time since this process learned of a possibly lossy election; infinite if it has learned of none. */
  get lossyElectionAgeMs(): number {
    return this.host.clock.monotonic() - (this.#lossyElectionAtMs ?? Number.NEGATIVE_INFINITY);
  }

  /** Null if the broker has no object store. */
  get remoteTier(): RemoteTier<Replica> | null {
    return this.host.remoteTier;
  }

  get keptFrom(): Offset | null {
    return this.host.remoteTier?.keptFrom?.(this) ?? null;
  }

  /** This broker is the elected leader, and serves no client until its log has been compared with the manifest. */
  get awaitsStore(): boolean {
    return !this.#isClosed && this.acceptedRow?.leader === this.host.me && this.acceptedRow.awaitsStore === true;
  }

  /** This broker is the elected leader, and leads only after it has loaded the restore point into its log. */
  get mustLoad(): boolean {
    const isElected = !this.#isClosed && this.acceptedRow?.leader === this.host.me;
    return isElected && this.awaitsRestore && this.#loadedEpoch !== this.leaderEpoch;
  }

  /** The log has the whole restore point: the replica starts to lead, so that its followers can copy the log. */
  finishLoad(leaderEpoch: LeaderEpoch): void {
    if (!this.mustLoad || this.leaderEpoch !== leaderEpoch) return;
    this.#loadedEpoch = leaderEpoch;
    this.#queue.run(() => this.#enterRole());
  }

  /** The controller sent a row of this partition. A late or repeated row changes nothing. */
  applyRow(row: PartitionRow): void {
    const current = this.acceptedRow;
    if (this.#isClosed || !acceptsRow({ current, next: row })) return;
    this.acceptedRow = row;
    if (row.lossyEpoch !== undefined) this.host.keeper?.pending.noteRow(row);
    // A partition with one replica keeps its `lossyEpoch`, so a restart alone must not count as a new loss.
    const isOldLoss = current === null && row.replicas.length === 1 && row.lossyEpoch !== row.leaderEpoch;
    if (row.lossyEpoch !== undefined && row.lossyEpoch !== current?.lossyEpoch && !isOldLoss) {
      this.#lossyElectionAtMs = this.host.clock.monotonic();
    }
    this.completeness.onRow({ me: this.host.me, current, next: row });
    this.scheduleTick();
    if (current !== null && row.leader === this.host.me) countIsrChange(this.traffic, current.isr, row.isr);
    if (current === null) this.onTopicRow();
    if (current !== null && this.#keepsRole(current, row)) {
      this.leadership?.onRow(row);
    } else {
      this.#leaveRole({ isStillLeader: current?.leader === this.host.me && row.leader === this.host.me });
      this.#queue.run(() => this.#enterRole());
    }
    if (row.isr.length < row.minIsr) this.failWaitersBelowMinIsr();
    this.#syncedReport.forget();
    this.reportIfSynced();
    this.notify();
  }

  #keepsRole(current: PartitionRow, next: PartitionRow): boolean {
    const { me } = this.host;
    if (current.leaderEpoch !== next.leaderEpoch || current.leader !== next.leader) return false;
    if (current.replicas.includes(me) !== next.replicas.includes(me)) return false;
    if (next.leader === me && current.awaitsStore !== next.awaitsStore) return false;
    return this.currentRole.kind !== "offline" || whenToCopyAgain(this, me) !== "now";
  }

  /** A leader that resigns stays offline until the next leader epoch, or until this is called again. */
  restartRole({ isResigned }: { isResigned: boolean }): void {
    this.#leaveRole({ isStillLeader: false });
    if (isResigned) this.currentRole = { kind: "offline" };
    else this.#queue.run(() => this.#enterRole());
    this.notify();
  }

  #leaveRole(next: { isStillLeader: boolean }): void {
    const role = this.currentRole;
    if (role.kind !== "opening") {
      this.completeness.onRoleEnd(role.kind === "leader" ? role.leadership : role.kind, this.highWatermark);
    }
    if (this.currentRole.kind === "follower") {
      this.currentRole.following.end();
      this.host.unfollow(this.currentRole.following);
    } else if (this.currentRole.kind === "leader") this.currentRole.leadership.end();
    this.currentRole = { kind: "opening" };
    this.endRoleWork();
    if (!next.isStillLeader) this.failWaiters();
  }

  /** Enters the role that the newest row assigns. Rows that were replaced while this task was queued are skipped. */
  #enterRole(): void | Promise<void> {
    if (this.#isClosed || this.currentRole.kind !== "opening") return;
    if (!this.row.replicas.includes(this.host.me)) {
      // The replica was removed, and only keeps its files (`PartitionRow.awaitsSync`).
      this.currentRole = { kind: "offline" };
      return;
    }
    const copy = whenToCopyAgain(this, this.host.me);
    if (copy === "now") return this.#copyAgain();
    this.scheduleTick();
    const { row } = this;
    if (this.awaitsStore || this.mustLoad) return this.failWaiters();
    if (row.leader === this.host.me && this.#mayLead(row)) return this.#lead(row);
    this.failWaiters();
    if (row.leader < 0 || row.leader === this.host.me || copy === "later") this.currentRole = { kind: "offline" };
    else this.#follow(row);
  }

  async #copyAgain(): Promise<void> {
    const role = this.currentRole;
    const isWanted = (): boolean => this.currentRole === role;
    if (await emptyForCopy(this, this.host, isWanted)) return await this.#enterRole();
    this.host.clock.after(SET_ASIDE_AGAIN_MS, () => isWanted() && this.#queue.run(() => this.#enterRole()));
  }

  /**
   * False if the log has records of a newer leader epoch than the row: the controller does not know of their leader.
   * Records of the older epoch must not follow them. The partition waits for a row with a newer epoch.
   */
  #mayLead(row: PartitionRow): boolean {
    const { topic, partition, log } = this;
    const lastEpoch = epochBefore(log, log.logEnd);
    if (lastEpoch <= row.leaderEpoch) return true;
    const fields = { topic, partition, leaderEpoch: row.leaderEpoch, lastEpoch };
    this.host.logger.error("cannot lead a partition: its log has records of a newer leader epoch", fields);
    return false;
  }

  #lead(row: PartitionRow): void {
    this.log.forgetEmptyEpochs();
    this.log.startEpoch(row.leaderEpoch);
    this.alignedEpoch = row.leaderEpoch;
    this.lowerMissingEnd(this.highWatermark);
    this.log.setTailBytesMax(LEADER_TAIL_BYTES);
    this.#syncedReport.forget();
    const leadership = new Leadership(this.host, this);
    this.currentRole = { kind: "leader", leadership };
    leadership.advance();
    if (row.missedDeletion?.leaderEpoch === row.leaderEpoch) this.#repeatDeletion(row.missedDeletion.logStart);
    if (row.replicas.length === 1) this.start.corroborate(this.log.logStart);
    this.notify();
  }

  #repeatDeletion(logStart: Offset): void {
    const offset = lowerOffset(logStart, this.log.logEnd);
    // Only committed records are deleted.
    if (offset > this.highWatermark) this.raiseHighWatermark(offset);
    this.start.confirm(offset);
  }

  #follow(row: PartitionRow): void {
    const following = new Following(this, row, this.host);
    this.currentRole = { kind: "follower", following };
    this.log.forgetEmptyEpochs();
    this.log.setTailBytesMax(0);
    this.host.follow(following);
  }

  configure(config: LogConfig): void {
    this.currentConfig = config;
    this.log.configure(config);
    this.scheduleTick();
    this.reportIfSynced();
  }

  /** The topic's row may have changed. */
  onTopicRow(): void {
    this.following?.storeOffered();
    if (!mustForgetRemote(this)) return;
    void this.maintain(async () => {
      await forgetRemote(this);
      this.following?.storeOffered();
      this.leadership?.pushStart();
    });
  }

  /**
   * On the leader: stores the summary of a confirmed manifest, applies local retention, and sends the summary to the
   * followers. False if it was not stored: this broker does not lead, the tiering epoch has ended, the remote
   * segments are no prefix of the log, or they lack records that the log has dropped.
   */
  async publishRemote(state: RemoteState): Promise<boolean> {
    if ((!this.isLeading && !this.awaitsStore) || !(await storeRemote(this, state))) return false;
    this.leadership?.pushRemote();
    this.notify();
    void this.applyLocalRetention();
    return true;
  }

  /**
   * While `awaitsStore`: makes the log continue the confirmed manifest that ends at `point.offset`. A log that lacks
   * the manifest's last record is replaced with an empty local log. False if the log does not continue the manifest.
   */
  async adoptRemote(point: RestartPoint): Promise<boolean> {
    const { leaderEpoch } = this;
    const isWanted = (): boolean => this.awaitsStore && this.leaderEpoch === leaderEpoch;
    const keepFrom = async (from: Offset): Promise<boolean> =>
      !mayBeCommitted(this, this.row, from) || (await this.host.keeper?.keep(this, { from, isWanted })) !== false;
    let isAdopted = false;
    await this.maintain(async () => {
      if (isWanted()) isAdopted = await adoptRemote(this, point, keepFrom);
    });
    return isAdopted;
  }

  /** While `awaitsStore`: appends transaction markers, and syncs them. False if the replica no longer waits. */
  async restoreMarkers(ends: readonly TransactionEnd[]): Promise<boolean> {
    const { leaderEpoch, log } = this;
    let isRestored = false;
    await this.maintain(async () => {
      if (!this.awaitsStore || this.leaderEpoch !== leaderEpoch || epochBefore(log, log.logEnd) > leaderEpoch) return;
      const nowMs = this.host.clock.now();
      this.completeness.onMarkersRestored();
      log.forgetEmptyEpochs();
      for (const end of ends) log.appendAsLeader(endMarker(end, nowMs), { leaderEpoch, nowMs });
      await log.flush();
      isRestored = true;
    });
    return isRestored;
  }

  /**
   * On the leader: deletes the committed records below `offset` in both tiers. Resolves to the log start that is stored
   * and confirmed. Only objects below that offset may be deleted.
   */
  async expireBelow(offset: Offset): Promise<Offset> {
    const { leadership, start } = this;
    if (leadership === null) return start.propagated;
    const before = start.propagated;
    if (start.advance(lowerOffset(offset, this.highWatermark))) this.notify();
    await start.whenSaved();
    if (start.propagated > before) this.leadership?.pushStart();
    return start.propagated;
  }

  applyLocalRetention(): Promise<void> {
    return this.#isClosed || this.acceptedRow === null ? DONE : applyLocalRetention(this, this.host);
  }

  /** The rows of brokers changed. */
  onBrokers(): void {
    this.leadership?.onBrokers();
  }

  onRefused(refused: IsrRefused): void {
    this.leadership?.onRefused(refused);
  }

  /** The broker has a new session with a controller. */
  onSession(): void {
    this.#syncedReport.forget();
    this.leadership?.onSession();
    this.handOver?.onSession();
    this.reportIfSynced();
  }

  override scheduleTick(): void {
    if (this.#isTicking) return;
    this.#isTicking = true;
    this.leadership?.noteCaughtUp();
    this.host.keepTicking(this);
  }

  /** Detects lagging followers, and a sync that moved no log end. "settled": no tick is due until `scheduleTick`. */
  tick(): "settled" | "active" {
    const role = this.currentRole;
    let isSettled = true;
    if (role.kind === "leader") {
      role.leadership.tick();
      this.reportIfSynced();
      isSettled = role.leadership.isSettled && this.row.synced === mustSync(this.currentConfig);
    } else if (role.kind === "follower") {
      if (role.following.hasOtherSync) this.host.ackLogEnd(role.following);
      isSettled = role.following.isSettled;
    }
    this.#isTicking = !isSettled;
    return isSettled ? "settled" : "active";
  }

  /** Runs `work` between role changes and truncations. Skips it until the first row has brought the topic's config. */
  maintain(work: () => Promise<unknown>): Promise<void> {
    return new Promise((resolve) => {
      this.#queue.run(async () => {
        if (!this.#isClosed && this.acceptedRow !== null) await work();
      });
      this.#queue.run(resolve);
    });
  }

  onRetention(): void {
    if (this.currentRole.kind === "follower") this.host.reportLogStart(this.currentRole.following);
    this.notify();
  }

  cutLog(work: () => Promise<void>, done: () => void): void {
    this.reads.end();
    this.notify();
    this.#queue.run(work);
    this.#queue.run(done);
  }

  /** Leaves the current role permanently. */
  retire(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#leaveRole({ isStillLeader: false });
    this.currentRole = { kind: "offline" };
    this.notify();
  }

  /** Leaves the current role and closes the log (see `PartitionLog.close`). Resolves when no work is in progress. */
  close(options: { isDoomed?: boolean } = {}): Promise<void> {
    this.retire();
    return new Promise((resolve) => {
      this.#queue.run(() => this.log.close(options));
      this.#queue.run(resolve);
    });
  }

  /** Takes the replica offline permanently; see FailedReplicas. Resolves when its files are closed. */
  fail({ id, error }: { id: string; error: unknown }): Promise<void> {
    this.#failure = id;
    this.log.fail(error);
    const closed = this.close({ isDoomed: true });
    this.onDamageChange();
    return closed;
  }

  get damageReport(): ReplicaDamage {
    const report = reportOf(this.log.damage.ranges, this.#unavailable);
    return this.#failure === null ? report : { ...report, failure: this.#failure };
  }

  /** The damaged offsets that no other replica supplied in the last repair attempt. */
  setUnavailable(ranges: OffsetRanges): void {
    this.#unavailable = ranges;
    this.host.reportDamage(this);
  }

  onDamageChange(): void {
    if (this.log.damage.ranges.length === 0) this.#unavailable = NO_ITEMS;
    this.host.onDamage(this);
  }

  override onLogFailure(error: unknown): void {
    if (this.#failure === null) this.host.onReplicaFailure(this, error);
  }

  protected override reportIfSynced(): void {
    if (this.currentRole.kind === "leader") this.#syncedReport.update(this.currentRole.leadership, this);
  }
}
