import { sumOf } from "#base/partial-sum.ts";
import { type GroupPosition, type LagBounds, offsetsFrom, partitionLag } from "#protocol/lag.ts";
import { HEALTHS, type Health, type PartitionState, type TopicState } from "../../api/cluster-state.ts";
import { rounded, sumOfAll } from "./figures.ts";
import { kept, keptList } from "./identity.ts";
import { operationsOf } from "./operations.ts";

interface PartitionMetadata {
  readonly partitionIndex: number;
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly replicaNodes: readonly number[];
  readonly isrNodes: readonly number[];
}

/** A topic in a Metadata response. */
export interface TopicMetadata {
  readonly isInternal: boolean;
  readonly topicAuthorizedOperations: number;
  readonly partitions: readonly PartitionMetadata[];
}

const NONE: readonly number[] = [];
/** A rate over a shorter time would mostly show when batches happened to arrive. */
const RATE_SPAN_MS_MIN = 1500;

/** What is known about one partition. Its figures are null while the leader does not report them. */
export class TrackedPartition {
  leader = -1;
  leaderEpoch = -1;
  replicas = NONE;
  isr = NONE;
  adding = NONE;
  damaged = NONE;
  isUnreadable = false;
  awaitsStore = false;
  sizeBytes: number | null = null;
  remoteBytes: number | null = null;
  startOffset: number | null = null;
  endOffset: number | null = null;
  recordsPerSecond: number | null = null;
  /** Read only while a group is below `endOffset`. */
  lagBounds: LagBounds | null = null;
  #rateBase: { readonly endOffset: number; readonly atMs: number } | null = null;
  #state: PartitionState | null = null;

  applyMetadata({ leaderId, leaderEpoch, replicaNodes, isrNodes }: PartitionMetadata): void {
    const before = this.replicas;
    this.leader = leaderId;
    this.leaderEpoch = leaderEpoch;
    this.replicas = keptList(before, replicaNodes);
    this.isr = keptList(this.isr, isrNodes);
    if (leaderId < 0) this.forgetFigures();
    // Only a reassignment adds replicas, so the console recognizes one without an ACL on the cluster.
    const isReassigned = before !== NONE && before !== this.replicas;
    if (isReassigned) this.setAdding([...this.adding, ...replicaNodes.filter((id) => !before.includes(id))]);
    else if (this.adding.length > 0) this.setAdding(this.adding);
  }

  setAdding(brokers: readonly number[]): void {
    const adding = this.replicas.filter((id) => brokers.includes(id) && !this.isr.includes(id));
    this.adding = keptList(this.adding, adding);
  }

  /**
   * Each partition has its own base, so a new partition or a leader that responds again adds no burst to a rate.
   * @param endOffset  Null if the leader did not report it.
   * @param atMs  Monotonic time.
   */
  applyEndOffset(endOffset: number | null, atMs: number): void {
    this.endOffset = endOffset;
    if (endOffset === null) {
      this.recordsPerSecond = null;
      return;
    }
    const base = this.#rateBase;
    if (base !== null) {
      if (atMs - base.atMs < RATE_SPAN_MS_MIN) return;
      this.recordsPerSecond = (Math.max(0, endOffset - base.endOffset) * 1000) / (atMs - base.atMs);
    }
    this.#rateBase = { endOffset, atMs };
  }

  forgetRate(): void {
    this.#rateBase = null;
    this.recordsPerSecond = null;
  }

  /** There is no leader that responds. */
  forgetFigures(): void {
    this.applyEndOffset(null, 0);
    this.startOffset = null;
    this.sizeBytes = null;
    this.remoteBytes = null;
  }

  get records(): number | null {
    const { startOffset: start, endOffset: end } = this;
    return start === null || end === null ? null : offsetsFrom(0, { start, end });
  }

  lagAt(position: GroupPosition): number | null {
    if (this.endOffset === null) return null;
    if (position.offset >= this.endOffset) return 0;
    return this.lagBounds === null ? null : partitionLag(position, this.lagBounds);
  }

  state(minIsr: number | null): PartitionState {
    const { leader, leaderEpoch, replicas, isr, damaged } = this;
    this.#state = kept<PartitionState>(this.#state, {
      leader,
      leaderEpoch,
      replicas,
      isr,
      health: this.#health(minIsr),
      ...(this.adding.length > 0 && { adding: this.adding }),
      ...(damaged.length > 0 && { damaged }),
      ...(this.isUnreadable && { isUnreadable: true }),
      ...(this.awaitsStore && { awaitsStore: true }),
    });
    return this.#state;
  }

  #health(minIsr: number | null): Health {
    if (this.leader < 0 || this.awaitsStore) return "offline";
    const expected = this.replicas.length - this.adding.length;
    if (this.isr.length >= expected) return this.adding.length > 0 ? "reassigning" : "healthy";
    return this.isr.length < (minIsr ?? 0) ? "under-min-isr" : "under-replicated";
  }
}

/** What is known about one topic. A topic that is recreated under the same name gets a new instance. */
export class TrackedTopic {
  readonly name: string;
  readonly id: string;
  /** By partition number. */
  readonly partitions: TrackedPartition[] = [];
  operations: TopicState["operations"] = null;
  owner: string | null = null;
  mirror: TopicState["mirror"] = null;
  isTiered = false;
  wait: string | null = null;
  isAwaitingRestart = false;
  minIsr: number | null = null;
  /** When `minIsr` was last read, in monotonic time. */
  minIsrAtMs: number | null = null;
  #isInternal = false;
  #state: TopicState | null = null;

  constructor({ name, id }: { readonly name: string; readonly id: string }) {
    this.name = name;
    this.id = id;
  }

  applyMetadata({ isInternal, topicAuthorizedOperations, partitions }: TopicMetadata): void {
    this.#isInternal = isInternal;
    this.operations = operationsOf(topicAuthorizedOperations);
    while (this.partitions.length < partitions.length) this.partitions.push(new TrackedPartition());
    this.partitions.length = partitions.length;
    for (const partition of partitions) this.partitions[partition.partitionIndex]?.applyMetadata(partition);
  }

  state(): TopicState {
    const { name, owner, operations, minIsr, partitions } = this;
    const states = partitions.map((partition) => partition.state(minIsr));
    const rate = sumOf(partitions.map(({ recordsPerSecond }) => recordsPerSecond));
    this.#state = kept<TopicState>(this.#state, {
      name,
      isInternal: this.#isInternal,
      partitions: keptList(this.#state?.partitions, states),
      health: HEALTHS[states.reduce((worst, { health }) => Math.max(worst, HEALTHS.indexOf(health)), 0)]!,
      minIsr,
      records: sumOfAll(partitions.map(({ records }) => records)),
      recordsPerSecond: rounded(rate.value),
      isRatePartial: rate.isPartial,
      sizeBytes: sumOfAll(partitions.map(({ sizeBytes }) => sizeBytes)),
      wait: partitions.some(({ leader }) => leader < 0) ? this.wait : null,
      isAwaitingRestart: this.isAwaitingRestart,
      isTiered: this.isTiered,
      remoteBytes: this.isTiered ? sumOfAll(partitions.map(({ remoteBytes }) => remoteBytes)) : null,
      owner,
      mirror: this.mirror,
      operations,
    });
    return this.#state;
  }
}

export type TrackedTopics = ReadonlyMap<string, TrackedTopic>;
