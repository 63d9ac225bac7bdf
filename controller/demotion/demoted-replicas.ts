import { Backoff } from "#base/backoff.ts";
import { type Clock, every, type Timer } from "#base/clock.ts";
import { type BrokerId, partitionKey } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { HEARTBEAT_INTERVAL_MS } from "#contract/control.ts";
import { type Demotion, forcingOf } from "#contract/demotion.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "../machine/changes.ts";
import type { Move } from "../machine/decision.ts";
import { canReplace, hasSuccessor, isSpareFollower } from "../machine/demotion/demoted-rows.ts";
import type { DemotionEvent } from "../machine/events.ts";
import { intactSuccessors } from "../machine/leader-moves.ts";
import { isAvailable, partitionOf, partitionsWhere, type State } from "../machine/state.ts";
import { movesAwayFrom } from "../machine/successors.ts";
import { type HandOvers, type HandOverUltimatum, IN_FLIGHT_MAX } from "../moves/hand-overs.ts";
import type { DegradationMonitor } from "./degradation-monitor.ts";

const TICK_MS = 100;
/** The remaining leaders are replaced by force after this time without progress of any hand-over. */
const STUCK_MS = 2000;
/** The same applies after this time in total, because a slow broker may lead thousands of partitions. */
const HAND_OVERS_MS_MAX = 5000;
/** Every attempt pauses the partition's appends. */
const RETRY_BACKOFF = { minMs: 250, maxMs: 10_000 };
/** No election is forced while a possible successor has been silent for longer, and may be dead. */
const SILENCE_MS_MAX = 3 * HEARTBEAT_INTERVAL_MS;

export interface DemotedReplicasLinks {
  readonly handOvers: HandOvers;
  readonly degradation: Pick<DegradationMonitor, "isSlow" | "isHung">;
  state(): State;
  submit(event: DemotionEvent, done: () => void): void;
  silenceMs(broker: BrokerId): number | null;
}

/** Exists while a demoted broker leads a partition that another replica could lead. */
interface Transfer {
  readonly startedAtMs: number;
  readonly backoff: Backoff;
  /** The keys of the partitions whose leader holds appends until the hand-over or a forced election. */
  readonly urgent: ReadonlySet<string>;
  /** The partitions that another replica could lead, as of the last review. */
  rows: readonly PartitionRow[];
  progressAtMs: number;
  /** ∞ while hand-overs are running. */
  retryAtMs: number;
}

/**
 * Takes demoted brokers out of the ISRs that can spare them, and moves their leaders. It follows the rows, so it also
 * acts after a takeover, and when a partition stops needing a demoted replica.
 */
export class DemotedReplicas {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #links: DemotedReplicasLinks;
  readonly #transfers = new Map<BrokerId, Transfer>();
  #mustReview = false;
  #submittedCount = 0;
  /** Runs only while there is work. */
  #timer: Timer | null = null;

  constructor(ports: { clock: Clock; logger: Logger }, links: DemotedReplicasLinks) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#links = links;
  }

  start(): void {
    if (this.#demotedBrokers().size > 0) this.#scheduleReview();
  }

  stop(): void {
    this.#transfers.clear();
    this.#timer?.cancel();
    this.#timer = null;
  }

  onCommitted(changes: readonly Change[]): void {
    const demoted = this.#demotedBrokers();
    for (const broker of this.#transfers.keys()) if (!demoted.has(broker)) this.#endTransfer(broker);
    if (demoted.size === 0) return;
    const isRelevant = (change: Change): boolean =>
      change.kind === "broker" || (change.kind === "partition" && change.row.isr.some((id) => demoted.has(id)));
    if (this.#transfers.size > 0 || changes.some(isRelevant)) this.#scheduleReview();
  }

  #scheduleReview(): void {
    this.#mustReview = true;
    this.#timer ??= every(this.#clock, TICK_MS, () => this.#tick());
  }

  /** A controlled shutdown and a failover move the leaders by themselves. */
  #demotedBrokers(): Map<BrokerId, Demotion> {
    const demoted = new Map<BrokerId, Demotion>();
    for (const { id, demotion, isFenced, isShuttingDown } of this.#links.state().brokers.values()) {
      if (demotion !== undefined && !isFenced && !isShuttingDown) demoted.set(id, demotion);
    }
    return demoted;
  }

  #tick(): void {
    if (this.#submittedCount > 0) return;
    const mustReview = this.#mustReview;
    if (!mustReview && this.#transfers.size === 0) return this.stop();
    this.#mustReview = false;
    for (const [broker, demotion] of this.#demotedBrokers()) {
      if (mustReview) this.#review(broker);
      const transfer = this.#transfers.get(broker);
      if (transfer !== undefined) this.#advance(broker, demotion, transfer);
    }
  }

  #review(broker: BrokerId): void {
    const state = this.#links.state();
    const inSync = partitionsWhere(state, ({ isr }) => isr.includes(broker)).map(({ row }) => row);
    if (inSync.some((row) => isSpareFollower(state, row, broker)))
      this.#submit({ kind: "demotedFollowersFound", broker });
    const rows = inSync.filter((row) => row.leader === broker && hasSuccessor(state, row));
    const transfer = this.#transfers.get(broker);
    if (rows.length === 0) this.#endTransfer(broker);
    else if (transfer === undefined) this.#startTransfer(broker, { rows, urgent: [] });
    else transfer.rows = rows;
  }

  #startTransfer(broker: BrokerId, { rows, urgent }: Record<"rows" | "urgent", readonly PartitionRow[]>): Transfer {
    this.#endTransfer(broker);
    const nowMs = this.#clock.monotonic();
    const times = { startedAtMs: nowMs, progressAtMs: nowMs, retryAtMs: nowMs };
    const transfer = { ...times, rows, urgent: new Set(urgent.map(partitionKey)), backoff: new Backoff(RETRY_BACKOFF) };
    this.#transfers.set(broker, transfer);
    return transfer;
  }

  #endTransfer(broker: BrokerId): void {
    if (this.#transfers.delete(broker)) this.#links.handOvers.cancel(broker, "demotion");
  }

  #advance(broker: BrokerId, demotion: Demotion, transfer: Transfer): void {
    const forcing = forcingOf(demotion);
    const forcible = forcing === "ifNeeded" ? this.#forcibleRows(broker, transfer.rows) : [];
    const urgent = forcible.filter((row) => transfer.urgent.has(partitionKey(row)));
    // A forced election must follow a hand-over with an ultimatum, and no other hand-over may hold appends as long.
    if (urgent.length === 0 && (forcible.length > 0 || transfer.urgent.size > 0)) {
      return void this.#handOver(broker, this.#startTransfer(broker, { rows: transfer.rows, urgent: forcible }));
    }
    const nowMs = this.#clock.monotonic();
    const isStuck = nowMs - transfer.progressAtMs >= STUCK_MS || nowMs - transfer.startedAtMs >= HAND_OVERS_MS_MAX;
    const forced = forcing === "always" && !this.#isSuccessorSilent() ? transfer.rows : urgent;
    if (isStuck && forced.length > 0) this.#force(broker, forced);
    else if (nowMs >= transfer.retryAtMs) void this.#handOver(broker, transfer);
  }

  /** A forced election can lose `acks=1` records, so it needs current evidence, and must improve the service. */
  #forcibleRows(broker: BrokerId, rows: readonly PartitionRow[]): readonly PartitionRow[] {
    if (this.#isSuccessorSilent()) return [];
    if (this.#links.degradation.isHung(broker)) return rows;
    const state = this.#links.state();
    return this.#links.degradation.isSlow(broker) ? rows.filter((row) => canReplace(state, row)) : [];
  }

  #isSuccessorSilent(): boolean {
    const state = this.#links.state();
    const isSilent = (id: BrokerId): boolean => (this.#links.silenceMs(id) ?? Infinity) > SILENCE_MS_MAX;
    return state.brokers.keys().some((id) => isAvailable(state, id) && isSilent(id));
  }

  #force(broker: BrokerId, rows: readonly PartitionRow[]): void {
    const fields = { broker, partitions: rows.length };
    this.#logger.warn("demoted broker does not transfer its leaderships; electing other leaders", fields);
    this.#transfers.delete(broker);
    const partitions = rows.map(({ topicId, partition, leaderEpoch }) => ({ topicId, partition, leaderEpoch }));
    // The old leader must hold appends until it has the new rows, because the elections discard what it appends.
    this.#submit({ kind: "demotedLeadersStuck", broker, partitions }, () =>
      this.#links.handOvers.cancel(broker, "demotion"),
    );
  }

  /**
   * Starts every urgent hand-over at once, because none may be forced without having held appends. The others run few
   * at a time, so that the hand-overs of other brokers do not queue behind thousands.
   */
  async #handOver(broker: BrokerId, transfer: Transfer): Promise<void> {
    transfer.retryAtMs = Number.POSITIVE_INFINITY;
    const isUrgent = (move: Move): boolean => transfer.urgent.has(partitionKey(move));
    const run = async (move: Move): Promise<void> => {
      const row = partitionOf(this.#links.state(), move);
      if (this.#transfers.get(broker) !== transfer || row?.leader !== broker) return;
      const ultimatum = isUrgent(move) ? this.#ultimatumOf(transfer, row, move.target) : undefined;
      const [isMoved] = await this.#links.handOvers.run([{ ...move, ultimatum }], "demotion");
      if (isMoved === true) transfer.progressAtMs = this.#clock.monotonic();
    };
    const moves = movesAwayFrom(this.#links.state(), broker);
    const planned = moves.filter((move) => !isUrgent(move)).values();
    const runPlanned = async (): Promise<void> => {
      for (const move of planned) await run(move);
    };
    await Promise.all([...moves.filter(isUrgent).map(run), ...Array.from({ length: IN_FLIGHT_MAX }, runPlanned)]);
    transfer.retryAtMs = this.#clock.monotonic() + transfer.backoff.nextMs();
  }

  #ultimatumOf(transfer: Transfer, row: PartitionRow, target: BrokerId): HandOverUltimatum {
    return {
      endMs: transfer.startedAtMs + HAND_OVERS_MS_MAX,
      alternatives: intactSuccessors(this.#links.state(), row).filter((broker) => broker !== target),
      onProgress: () => (transfer.progressAtMs = this.#clock.monotonic()),
    };
  }

  /** The next review repeats the event if the store has rejected its commit. */
  #submit(event: DemotionEvent, done?: () => void): void {
    this.#submittedCount++;
    this.#links.submit(event, () => {
      this.#submittedCount--;
      this.#mustReview = true;
      done?.();
    });
  }
}
