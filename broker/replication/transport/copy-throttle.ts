import type { Clock } from "#base/clock.ts";
import { type BrokerId, partitionKey, type TopicId } from "#base/ids.ts";
import { RateLimiter } from "#base/rate-limiter.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import { FOLLOWER_RATE_KEY, LEADER_RATE_KEY, moveThrottleOf, type ThrottleDelay } from "#contract/throttles.ts";
import { CopyPacer } from "./copy-pacer.ts";

/** The part of the metadata that says which replica replicates from which broker. */
export interface CopiesView {
  topics(): readonly TopicRow[];
  topic(id: TopicId): TopicRow | undefined;
  partitions(topic: TopicId): readonly PartitionRow[];
}

/** The current limits in bytes per second. `Number.MAX_SAFE_INTEGER` or more means no limit. */
export interface CopyRates {
  /** The rate at which this broker's leaders may send. */
  ofLeader(): number;
  /** The rate at which all leaders together may send to one broker. */
  ofFollower(follower: BrokerId): number;
  /** See `CopyPacer`. If omitted, automatic moves are not paced. */
  clientBytes?(): number;
}

/** A partition in which a follower is catching up. */
export type CopiedPartition = Pick<PartitionRow, "topicId" | "partition" | "adding" | "moveCause" | "moveThrottle">;

type Side = "leader" | "follower";

/** Metadata changes take effect within this time. */
const LOOK_MS = 500;

/**
 * Limits how fast leaders push to replicas that are catching up, by `leader.replication.throttled.rate` of the leader's
 * broker and `follower.replication.throttled.rate` of the follower's broker. Topics may list the throttled replicas;
 * while no topic lists any, all replicas are throttled. The leader enforces both rates.
 *
 * The throttle of a reassignment applies in addition, and only to the replicas that it adds.
 */
export class CopyThrottle {
  readonly pacer: CopyPacer;
  readonly #clock: Clock;
  readonly #me: BrokerId;
  readonly #view: CopiesView;
  readonly #rates: CopyRates;
  readonly #sent: RateLimiter;
  readonly #taken = new Map<BrokerId, RateLimiter>();
  /** By rate: reassignments with the same throttle share it, however many requests have started them. */
  readonly #moves = new Map<number, { readonly budget: RateLimiter; isUsed: boolean }>();
  /** By follower: the partitions that a rate key has delayed since the last `takeDelays`. */
  readonly #delayed: Record<Side, Map<BrokerId, Set<CopiedPartition>>> = { leader: new Map(), follower: new Map() };
  readonly #seen = new Map<string, { readonly atMs: number; readonly value: number }>();

  constructor(of: { clock: Clock; me: BrokerId; view: CopiesView }, rates: CopyRates) {
    this.#clock = of.clock;
    this.#me = of.me;
    this.#view = of.view;
    this.#rates = rates;
    this.#sent = new RateLimiter(of.clock, () => rates.ofLeader());
    this.pacer = new CopyPacer(of.clock, () => rates.clientBytes?.() ?? 0);
  }

  /** Whether the pacer limits this copy: the controller has started the move, and no configured rate applies. */
  isPaced(row: CopiedPartition, follower: BrokerId): boolean {
    if (row.moveCause === undefined || !row.adding.includes(follower)) return false;
    return this.#budgets(row, follower).length === 0 && this.pacer.hasClients;
  }

  /** 0 if the next frame may be sent to this follower. Otherwise the milliseconds until the next attempt. */
  waitMs(copied: CopiedPartition, follower: BrokerId): number {
    let waitMs = 0;
    for (const budget of this.#budgets(copied, follower)) {
      const { pollMs } = budget;
      if (pollMs === 0) continue;
      waitMs = Math.max(waitMs, pollMs);
      const side = budget === this.#sent ? "leader" : budget === this.#taken.get(follower) ? "follower" : null;
      if (side !== null) this.#delayed[side].getOrInsertComputed(follower, () => new Set()).add(copied);
    }
    return waitMs;
  }

  spend(bytes: number, copied: CopiedPartition, follower: BrokerId): void {
    for (const budget of this.#budgets(copied, follower)) budget.charge(bytes);
  }

  /** What the rate keys have delayed since the last call. Call it periodically: it also expires unused budgets. */
  takeDelays(): ThrottleDelay[] {
    // A budget that outlived its reassignments would pass its debt on to the next one.
    for (const [rate, move] of this.#moves) {
      if (!move.isUsed) this.#moves.delete(rate);
      move.isUsed = false;
    }
    return [...this.#takeDelays("leader"), ...this.#takeDelays("follower")];
  }

  #takeDelays(side: Side): ThrottleDelay[] {
    const delays = Array.from(this.#delayed[side], ([follower, rows]): ThrottleDelay => {
      // A partition has a new row object after each change.
      const partitions = new Map(rows.values().map((row) => [partitionKey(row), row]));
      const { topicId, partition } = partitions.get(partitions.keys().reduce((a, b) => (a < b ? a : b)))!;
      const key = side === "leader" ? LEADER_RATE_KEY : FOLLOWER_RATE_KEY;
      const bytesPerSecond = side === "leader" ? this.#rates.ofLeader() : this.#rates.ofFollower(follower);
      return { key, bytesPerSecond, follower, partitionCount: partitions.size, topicId, partition };
    });
    this.#delayed[side].clear();
    return delays.filter(({ bytesPerSecond }) => isLimit(bytesPerSecond));
  }

  #budgets(copied: CopiedPartition, follower: BrokerId): RateLimiter[] {
    const budgets: RateLimiter[] = [];
    if (isLimit(this.#rates.ofLeader()) && this.#isMeant("leader", copied, this.#me)) budgets.push(this.#sent);
    if (isLimit(this.#rates.ofFollower(follower)) && this.#isMeant("follower", copied, follower)) {
      budgets.push(this.#takenBy(follower));
    }
    const rate = moveThrottleOf(copied);
    if (rate !== undefined && copied.adding.includes(follower)) budgets.push(this.#moveBudget(rate));
    return budgets;
  }

  #moveBudget(rate: number): RateLimiter {
    const move = this.#moves.getOrInsertComputed(rate, () => ({
      budget: new RateLimiter(this.#clock, rate),
      isUsed: true,
    }));
    move.isUsed = true;
    return move.budget;
  }

  #takenBy(follower: BrokerId): RateLimiter {
    let budget = this.#taken.get(follower);
    if (budget === undefined) {
      budget = new RateLimiter(this.#clock, () => this.#rates.ofFollower(follower) / this.#feedersOf(follower));
      this.#taken.set(follower, budget);
    }
    return budget;
  }

  #isMeant(side: Side, { topicId, partition }: CopiedPartition, broker: BrokerId): boolean {
    const named = namedIn(this.#view.topic(topicId), side);
    if (named === "") return !this.#isAnyNamed(side);
    return named === "*" || `,${named},`.includes(`,${partition}:${broker},`);
  }

  #isAnyNamed(side: Side): boolean {
    const count = (): number => (this.#view.topics().some((topic) => namedIn(topic, side) !== "") ? 1 : 0);
    return this.#lately(side, count) > 0;
  }

  /** The number of leaders that share a follower's rate. */
  #feedersOf(follower: BrokerId): number {
    return this.#lately(`feeders of ${follower}`, () => {
      const leaders = new Set([this.#me]);
      for (const { topicId } of this.#view.topics()) {
        for (const { leader, replicas, isr } of this.#view.partitions(topicId)) {
          if (leader >= 0 && replicas.includes(follower) && !isr.includes(follower)) leaders.add(leader);
        }
      }
      return leaders.size;
    });
  }

  /** Caches the result briefly, because it requires a scan of all metadata. Only called when a rate is set. */
  #lately(what: string, look: () => number): number {
    const nowMs = this.#clock.monotonic();
    const seen = this.#seen.get(what);
    if (seen !== undefined && nowMs - seen.atMs < LOOK_MS) return seen.value;
    const value = look();
    this.#seen.set(what, { atMs: nowMs, value });
    return value;
  }
}

const isLimit = (rate: number): boolean => rate < Number.MAX_SAFE_INTEGER;

/** A topic's list of throttled replicas, as stored: without spaces, and "" if it is empty. */
const namedIn = (topic: TopicRow | undefined, side: Side): string =>
  topic?.config[`${side}.replication.throttled.replicas`] ?? "";
