import type { RestoreTarget } from "#contract/backup.ts";
import { OFFSETS_TOPIC, SCHEMAS_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import type { PartitionBackup } from "../../../broker/backup/format/restore-point.ts";
import type { SeededRandom } from "../../harness/random.ts";
import type { BucketHistory, StoredPoint } from "./bucket-history.ts";
import type { SourceHistory } from "./expectation.ts";

/** A disaster, and what is restored after it. */
export interface RestoreChoice {
  readonly disasterMs: number;
  readonly target: RestoreTarget;
  /** The restore point that the target must select. */
  readonly stored: StoredPoint;
}

/** Chooses restores at random, but prefers the restore points that are most likely to be wrong. */
export class RestoreChoices {
  readonly #source: SourceHistory;
  readonly #history: BucketHistory;
  readonly #random: SeededRandom;
  readonly #endMs: number;

  constructor(source: SourceHistory, history: BucketHistory, random: SeededRandom) {
    this.#source = source;
    this.#history = history;
    this.#random = random;
    this.#endMs = source.oracle.facts.nowMs;
  }

  choose(count: number): RestoreChoice[] {
    const all = [...this.#history.points.values()];
    const points = all.filter(({ pin }) => pin === null);
    const complete = points.filter(({ point }) => point.outdated.length === 0);
    const pools = [
      complete,
      complete,
      complete.filter((one, at) => hasNewLeader(one, complete[at - 1])),
      complete.filter((one) => this.#followsLoss(one)),
      points.filter(({ point }) => point.outdated.length > 0),
      all.filter(({ pin }) => pin !== null),
    ].filter((pool) => pool.length > 0);
    const suspects = this.#random.shuffled(complete.filter((one) => this.#isOutOfOrder(one))).slice(0, count / 2);
    return Array.from({ length: count }, (_, at) =>
      this.#choiceOf(suspects[at] ?? this.#random.pick(this.#random.pick(pools))),
    );
  }

  /** The disaster comes at once, or when expiry has deleted all that it may. */
  #choiceOf(stored: StoredPoint): RestoreChoice {
    const { point, backup, pin, storedMs, deletedMs } = stored;
    const random = this.#random;
    const disasterMs = random.chance(0.4) ? storedMs : Math.max(storedMs, Math.min(deletedMs - 1, this.#endMs));
    const existing = this.#history.pointsAt(disasterMs);
    const hasCopies = existing.some((one) => one.backup.generation !== backup.generation);
    const allowPartial = point.outdated.length > 0;
    const options = { allowPartial, ...(hasCopies && { clusterId: `${backup.clusterId}/${backup.generation}` }) };
    const others = existing.filter((one) => one !== stored && one.pin === null).map((one) => one.point.timeMs);
    const nextMs = Math.min(...others.filter((timeMs) => timeMs >= point.timeMs));
    if (pin !== null || nextMs === point.timeMs || random.chance(0.2)) {
      return { stored, disasterMs, target: { ...options, name: pin ?? point.id } };
    }
    if (nextMs === Infinity) return { stored, disasterMs, target: options };
    // After a jump, the times of restore points do not tell which one a time selects.
    if (this.#source.oracle.facts.clocks.hasJumped(disasterMs))
      return { stored, disasterMs, target: { ...options, name: point.id } };
    return { stored, disasterMs, target: { ...options, timeMs: random.between(point.timeMs, nextMs - 1) } };
  }

  #followsLoss({ storedMs }: StoredPoint): boolean {
    return this.#source.oracle.facts.losses.some(({ atMs }) => atMs < storedMs);
  }

  /**
   * The point has a record that was committed after one that it lacks, in an order that may tear a transaction, put
   * an offset ahead of its data, or a record ahead of its schema. Only the restore shows whether it does.
   */
  #isOutOfOrder({ point }: StoredPoint): boolean {
    const { oracle, logs, input } = this.#source;
    const committedAtMs = (entry: PartitionBackup, offset: number): number =>
      logs.of(oracle.facts.partition(entry.topicId, entry.partition)).committedAtMs(offset);
    const ofTopics = (isWanted: (name: string) => boolean): PartitionBackup[] =>
      point.partitions.filter(({ topicId }) => isWanted(oracle.facts.nameOf(topicId)));
    const lastInMs = (entries: PartitionBackup[]): number =>
      Math.max(...entries.map((entry) => (entry.endOffset === 0 ? 0 : committedAtMs(entry, entry.endOffset - 1))));
    const firstOutMs = (entries: PartitionBackup[]): number =>
      Math.min(...entries.map((entry) => committedAtMs(entry, entry.endOffset)));
    const transactions = ofTopics((name) => name === TRANSACTIONS_TOPIC);
    const offsets = ofTopics((name) => name === OFFSETS_TOPIC);
    const outputs = ofTopics((name) => name === "copies");
    return (
      lastInMs(ofTopics((name) => name === input)) > firstOutMs(ofTopics((name) => name === SCHEMAS_TOPIC)) ||
      lastInMs(offsets) > firstOutMs(ofTopics((name) => name === input)) ||
      lastInMs(transactions) > firstOutMs([...offsets, ...outputs]) ||
      lastInMs([...offsets, ...outputs]) > firstOutMs(transactions)
    );
  }
}

function hasNewLeader({ point }: StoredPoint, previous: StoredPoint | undefined): boolean {
  return point.partitions.some(({ topicId, partition, leaderEpoch }) =>
    previous?.point.partitions.some(
      (one) => one.topicId === topicId && one.partition === partition && one.leaderEpoch !== leaderEpoch,
    ),
  );
}
