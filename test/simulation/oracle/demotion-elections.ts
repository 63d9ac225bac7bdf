/* Decides whether the election of an automatic demotion may lose `acks=1` records (docs/reference/demotion.md). */
import { type Demotion, isAutomatic } from "#contract/demotion.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Facts, PartitionFacts } from "./facts.ts";

/** The true state of the simulated world. The controller can only infer it. */
export interface Conditions {
  /** For how long the broker's process has been paused, or its oldest disk operation has been in progress. */
  stalledMs(broker: number): number;
  /** Whether a fault blocks the messages between the two brokers, or between the leader and the controller. */
  isBlocked(link: { readonly leader: number; readonly follower: number }): boolean;
  isRateLimited(link: { readonly leader: number; readonly follower: number }): boolean;
}

interface FollowerSample {
  readonly logEnd: number;
  readonly isBlocked: boolean;
}

interface Sample {
  readonly atMs: number;
  readonly leader: number;
  readonly logEnd: number;
  readonly isDemoted: boolean;
  readonly stalledMs: number;
  readonly followers: ReadonlyMap<number, FollowerSample>;
}

const SAMPLE_MS = 100;
/** The controller decides on reports of the last seconds, and the store can delay the commit of its decision. */
const HISTORY_MS = 10_000;
/** The rule says 2 s, but the controller learns of progress only with the next heartbeat. */
const NO_PROGRESS_MS = 1500;
const HAND_OVER_MS = 5000;
/** The request, the follower's last ack and the leader's response take the rest of a hand-over's time. */
const CATCH_UP_MS_MAX = HAND_OVER_MS - 1500;

/** A request without `--force` that replaces an automatic demotion permits no more than that demotion did. */
export const mayForceIfNeeded = (demotion: Demotion | undefined): boolean =>
  isAutomatic(demotion) || demotion?.wasAutomatic === true;

/** Samples the replication of every partition, to judge a forced election by the seconds before it. */
export class DemotionElections {
  /** Null: the oracle watches no cluster. */
  conditions: Conditions | null = null;
  readonly #facts: Facts;
  readonly #histories = new Map<PartitionFacts, Sample[]>();
  #dueAtMs = 0;

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  /** A timer would change the schedule of every recorded seed. */
  poll(nowMs: number): void {
    const { conditions } = this;
    if (nowMs < this.#dueAtMs || conditions === null) return;
    this.#dueAtMs = nowMs + SAMPLE_MS;
    for (const partition of this.#facts.partitions.values()) {
      if (partition.row === null || partition.row.leader < 0 || partition.isDeleted) continue;
      const { leader, replicas } = partition.row;
      const logEndOf = (broker: number): number => partition.mirrors.get(broker)?.end ?? 0;
      const followers = new Map<number, FollowerSample>();
      for (const follower of replicas) {
        if (follower === leader) continue;
        followers.set(follower, { logEnd: logEndOf(follower), isBlocked: conditions.isBlocked({ leader, follower }) });
      }
      const isDemoted = mayForceIfNeeded(this.#facts.registry.get(leader)?.demotion);
      const stalledMs = conditions.stalledMs(leader);
      const history = this.#histories.get(partition) ?? [];
      history.push({ atMs: nowMs, leader, logEnd: logEndOf(leader), isDemoted, stalledMs, followers });
      while (history[0]!.atMs < nowMs - HISTORY_MS) history.shift();
      this.#histories.set(partition, history);
    }
  }

  /** Why the leader of `row` must not be replaced by force now; null if the election is permitted. */
  objection(partition: PartitionFacts, row: PartitionRow): string | null {
    const { leader } = row;
    const history = (this.#histories.get(partition) ?? []).filter((sample) => sample.leader === leader);
    if (history.some(({ stalledMs }) => stalledMs >= NO_PROGRESS_MS)) return null;
    const others = row.replicas.filter((id) => id !== leader && this.#facts.registry.get(id)?.isFenced === false);
    if (others.length < Math.max(row.minIsr, 2)) return `commits still wait for broker ${leader}`;
    if (others.every((follower) => this.conditions?.isRateLimited({ leader, follower }))) {
      return "the load that fills the leader's links moves to the next leader";
    }
    const target = others.find((id) => this.#mayLead(row, id) && couldCatchUp(history, id));
    return target === undefined ? null : `a hand-over to broker ${target} could have finished`;
  }

  #mayLead({ isr, damaged }: PartitionRow, id: number): boolean {
    const broker = this.#facts.registry.get(id);
    const isAvailable = broker?.demotion === undefined && broker?.isShuttingDown !== true;
    return isAvailable && damaged === undefined && isr.some((member) => member === id);
  }
}

/** Whether the follower would have reached the leader's log end in time, had the demoted leader held its appends. */
function couldCatchUp(history: readonly Sample[], follower: number): boolean {
  const samples = history.filter(({ followers }) => followers.has(follower));
  const [first, last] = [samples[0], samples.at(-1)];
  if (first === undefined || last === undefined || longestStallMs(samples, follower) >= NO_PROGRESS_MS) return false;
  const logEndAt = ({ followers }: Sample): number => followers.get(follower)!.logEnd;
  const start = samples.find(({ atMs, isDemoted }) => isDemoted && atMs >= last.atMs - HAND_OVER_MS) ?? last;
  const reached = samples.find((sample) => sample.atMs >= start.atMs && logEndAt(sample) >= start.logEnd);
  if (reached !== undefined) return reached.atMs - start.atMs <= CATCH_UP_MS_MAX;
  const recordsPerMs = (logEndAt(last) - logEndAt(first)) / (last.atMs - first.atMs);
  const remainingMs = (start.logEnd - logEndAt(last)) / recordsPerMs;
  return remainingMs >= 0 && last.atMs - start.atMs + remainingMs <= CATCH_UP_MS_MAX;
}

/** The longest time for which the follower was blocked, or lagged without appending a record. */
function longestStallMs(samples: readonly Sample[], follower: number): number {
  let [longestMs, progressAtMs, previousEnd] = [0, 0, -1];
  for (const { atMs, logEnd, followers } of samples) {
    const own = followers.get(follower)!;
    const hasProgress = !own.isBlocked && (own.logEnd >= logEnd || own.logEnd > previousEnd);
    if (hasProgress || previousEnd < 0) progressAtMs = atMs;
    longestMs = Math.max(longestMs, atMs - progressAtMs);
    previousEnd = own.logEnd;
  }
  return longestMs;
}
