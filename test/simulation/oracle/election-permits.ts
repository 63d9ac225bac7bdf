import { brokerId } from "#base/ids.ts";
import type { ToController } from "#contract/control.ts";
import { hasFailed } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { entryIn } from "./entry-in.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import type { RowChange } from "./invariant.ts";
import { hasShortLog, isProvenShort } from "./proven-losses.ts";
import type { Permit, PermittedElection } from "./ledger.ts";

/** The documented defaults. The oracle does not take them from the product. */
const DEFAULT_WAITS_MS = {
  "log.comparison.timeout.ms": 30_000,
  "log.comparison.loss.timeout.ms": -1,
  "unclean.recovery.timeout.ms": -1,
};

/** A replica has reported its log end while the partition had no leader. */
interface Answer {
  readonly broker: number;
  readonly atMs: number;
  /** No power loss can have shortened the log. */
  readonly hasKeptWrites: boolean;
  readonly isUnreadable: boolean;
  /** The log once had committed records, and is empty. */
  readonly isEmptied: boolean;
}

/** Decides from the settings and the simulator's own clock whether an election was permitted to lose records. */
export class ElectionPermits {
  readonly #facts: Facts;
  readonly #answers = new Map<PartitionFacts, Answer[]>();
  /** Since when an offline partition has had no eligible replica, or a proven loss. */
  readonly #lossSinceMs = new Map<PartitionFacts, number>();

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  brokerSaid(broker: number, message: ToController): void {
    for (const { topicId, partition: index, isUnreadable = false } of message.type === "logEnds" ? message.ends : []) {
      const partition = this.#facts.partition(topicId, index);
      if (partition.row?.leader !== -1) continue;
      const hasKeptWrites = !partition.tornUnsynced.has(broker);
      entryIn(this.#answers, partition, () => []).push({
        broker,
        atMs: this.#facts.nowMs,
        hasKeptWrites,
        isUnreadable,
        isEmptied: isProvenShort(partition, broker) && (partition.mirrors.get(broker)?.end ?? 0) === 0,
      });
    }
  }

  /** Must be called for every row. Null unless the row reports a lossy election, and that election was permitted. */
  electionOf(change: RowChange): PermittedElection | null {
    const { partition, before, after } = change;
    const answers = this.#answers.get(partition) ?? [];
    const permit = this.rowCommitted(change);
    if (permit === null || before === null) return null;
    // A broker that a reassignment has removed is present for as long as it has its copy.
    const brokers = new Set([...before.replicas, ...partition.mirrors.keys().map(brokerId)]);
    const present = [...brokers].filter(
      (id) =>
        this.#facts.registry.get(id)?.isFenced === false &&
        !this.#facts.isUnsettled(partition, id) &&
        !hasFailed(before, id) &&
        answers.findLast(({ broker }) => broker === id)?.isUnreadable !== true,
    );
    return { leaderEpoch: after.leaderEpoch, permit, present };
  }

  rowCommitted({ partition, before, after }: RowChange): Permit | null {
    const hasLoss =
      after.leader < 0 &&
      (partition.members.length === 0 || (after.missingEnd !== undefined && hasShortLog(partition)));
    if (hasLoss) entryIn(this.#lossSinceMs, partition, () => this.#facts.nowMs);
    if (before === null || after.leader < 0 || after.leaderEpoch === before.leaderEpoch) return null;
    const answers = this.#answers.get(partition) ?? [];
    const lossSinceMs = this.#lossSinceMs.get(partition) ?? Number.POSITIVE_INFINITY;
    this.#answers.delete(partition);
    this.#lossSinceMs.delete(partition);
    if (after.lossyEpoch !== after.leaderEpoch) return null;
    if (this.#facts.allowsUnclean(partition.topicId)) return "uncleanElection";
    if (partition.electionRequests.size > 0) return "forcedElection";
    if (this.#hasPassed("unclean.recovery.timeout.ms", lossSinceMs)) return "expiredWait";
    if (this.#hasRebootWaitExpired(before, answers)) return "expiredWait";
    // No other timeout ends the wait after a proven loss.
    if (isProvenShort(partition, after.leader) && [...before.elr, ...before.lost].includes(after.leader)) return null;
    return this.#hasWaitExpired(before, answers) ? "expiredWait" : null;
  }

  #hasPassed(key: keyof typeof DEFAULT_WAITS_MS, sinceMs: number): boolean {
    const waitMs = Number(this.#facts.config[key] ?? DEFAULT_WAITS_MS[key]);
    return waitMs >= 0 && this.#facts.nowMs - sinceMs >= waitMs;
  }

  /** The wait for an eligible replica is timed from the answer of a last member that has lost only its page cache. */
  #hasRebootWaitExpired({ lost, incomplete = [], torn = [] }: PartitionRow, answers: readonly Answer[]): boolean {
    const rebooted: readonly number[] = [...lost.filter((broker) => !incomplete.includes(broker)), ...torn];
    return answers
      .filter(({ broker, isUnreadable, isEmptied }) => rebooted.includes(broker) && !isUnreadable && !isEmptied)
      .some(({ atMs }) => this.#hasPassed("unclean.recovery.timeout.ms", atMs));
  }

  #hasWaitExpired({ isr, elr, lost, torn = [] }: PartitionRow, answers: readonly Answer[]): boolean {
    const members: readonly number[] = [...isr, ...elr, ...lost];
    const candidates = answers.filter(({ broker }) => members.includes(broker));
    const isTornAlone = members.length > 1 && torn.some((id) => candidates.every(({ broker }) => broker === id));
    if (isTornAlone) return false;
    const hasWaited = (key: keyof typeof DEFAULT_WAITS_MS): boolean =>
      candidates.some(({ atMs }) => this.#hasPassed(key, atMs));
    if (candidates.some(({ hasKeptWrites }) => hasKeptWrites) && hasWaited("log.comparison.timeout.ms")) return true;
    // After a possible loss, only the wait for the replicas outside the last ISR is bounded.
    const haveAllAnswered = members.every((member) => candidates.some(({ broker }) => broker === member));
    return haveAllAnswered && hasWaited("log.comparison.loss.timeout.ms");
  }
}
