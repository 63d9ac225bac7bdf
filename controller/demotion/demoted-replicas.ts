import { Backoff } from "#base/backoff.ts";
import { type Clock, every, type Timer } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { getOrCreate } from "#base/maps.ts";
import { HEARTBEAT_INTERVAL_MS } from "#contract/control.ts";
import { type Demotion, isAutomatic } from "#contract/demotion.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "../machine/changes.ts";
import { eligibleSuccessor, isSpareFollower } from "../machine/demotion/demoted-rows.ts";
import type { DemotionEvent } from "../machine/events.ts";
import { canTakeOver } from "../machine/leader-moves.ts";
import { isAvailable, partitionOf, partitionsWhere, type State } from "../machine/state.ts";
import { movesAwayFrom } from "../machine/successors.ts";
import { type HandOvers, IN_FLIGHT_MAX } from "../moves/hand-overs.ts";

const TICK_MS = 100;
/** The remaining leaders are replaced by force after this time without a successful hand-over. */
const STUCK_MS = 2000;
/** The same applies after this time in total, because a slow broker may lead thousands of partitions. */
const HAND_OVERS_MS_MAX = 5000;
/** Every attempt pauses the partition's appends. */
const RETRY_BACKOFF = { minMs: 250, maxMs: 10_000 };
/** No election is forced while a possible successor has been silent for longer, and may be dead. */
const SILENCE_MS_MAX = 3 * HEARTBEAT_INTERVAL_MS;

export interface DemotedReplicasLinks {
  readonly handOvers: HandOvers;
  state(): State;
  submit(event: DemotionEvent, done: () => void): void;
  silenceMs(broker: BrokerId): number | null;
  isSlow(broker: BrokerId): boolean;
}

/** Exists while a demoted broker leads a partition that another replica could lead. */
interface Transfer {
  readonly startedAtMs: number;
  readonly backoff: Backoff;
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
    for (const broker of this.#transfers.keys()) if (!demoted.has(broker)) this.#transfers.delete(broker);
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
      if (transfer === undefined) continue;
      if (this.#mustForce(broker, demotion, transfer)) this.#force(broker);
      else if (this.#clock.monotonic() >= transfer.retryAtMs) void this.#handOver(broker, transfer);
    }
  }

  #review(broker: BrokerId): void {
    const state = this.#links.state();
    const rows = partitionsWhere(state, ({ isr }) => isr.includes(broker)).map(({ row }) => row);
    if (rows.some((row) => isSpareFollower(state, row, broker)))
      this.#submit({ kind: "demotedFollowersFound", broker });
    const hasSuccessor = (row: PartitionRow): boolean =>
      row.isr.some((member) => canTakeOver(state, row, member)) || eligibleSuccessor(state, row) !== undefined;
    if (!rows.some((row) => row.leader === broker && hasSuccessor(row))) return void this.#transfers.delete(broker);
    const nowMs = this.#clock.monotonic();
    const times = { startedAtMs: nowMs, progressAtMs: nowMs, retryAtMs: nowMs };
    getOrCreate(this.#transfers, broker, () => ({ ...times, backoff: new Backoff(RETRY_BACKOFF) }));
  }

  /** A forced election can lose `acks=1` records, so it needs current evidence or an administrator's consent. */
  #mustForce(broker: BrokerId, demotion: Demotion, { startedAtMs, progressAtMs }: Transfer): boolean {
    const nowMs = this.#clock.monotonic();
    const isStuck = nowMs - progressAtMs >= STUCK_MS || nowMs - startedAtMs >= HAND_OVERS_MS_MAX;
    const isPermitted = isAutomatic(demotion) ? this.#links.isSlow(broker) : demotion.isForced === true;
    if (!isStuck || !isPermitted) return false;
    const state = this.#links.state();
    const isSilent = (id: BrokerId): boolean => (this.#links.silenceMs(id) ?? Infinity) > SILENCE_MS_MAX;
    return !state.brokers.keys().some((id) => isAvailable(state, id) && isSilent(id));
  }

  #force(broker: BrokerId): void {
    this.#logger.warn("demoted broker does not transfer its leaderships; electing other leaders", { broker });
    this.#transfers.delete(broker);
    this.#submit({ kind: "demotedLeadersStuck", broker });
  }

  /** Submits few hand-overs at a time, so that none are left in the queue when the transfer ends. */
  async #handOver(broker: BrokerId, transfer: Transfer): Promise<void> {
    transfer.retryAtMs = Number.POSITIVE_INFINITY;
    const moves = movesAwayFrom(this.#links.state(), broker);
    while (moves.length > 0 && this.#transfers.get(broker) === transfer) {
      const state = this.#links.state();
      const batch = moves.splice(0, IN_FLIGHT_MAX).filter((move) => partitionOf(state, move)?.leader === broker);
      const areMoved = await this.#links.handOvers.run(batch, "demotion");
      if (areMoved.includes(true)) transfer.progressAtMs = this.#clock.monotonic();
    }
    transfer.retryAtMs = this.#clock.monotonic() + transfer.backoff.nextMs();
  }

  /** The next review repeats the event if the store has rejected its commit. */
  #submit(event: DemotionEvent): void {
    this.#submittedCount++;
    this.#links.submit(event, () => {
      this.#submittedCount--;
      this.#mustReview = true;
    });
  }
}
