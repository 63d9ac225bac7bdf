import { CompactMap } from "#base/compact-map.ts";
import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { FIRST_OFFSET, type LeaderEpoch, NO_EPOCH, NO_OFFSET, type Offset, type TopicId } from "#base/ids.ts";
import { type AdmitsGrowth, GROUP_BYTES } from "../../group-memory.ts";
import type { GroupStore } from "../../group-store.ts";
import type { HostedGroup } from "../../hosted-group.ts";
import { ifRefused, LoggedChanges, type WrittenBefore } from "../../logged-changes.ts";
import { without, withDeleting } from "./kept-partitions.ts";
import type { NamedPartitions, ShareGroupChange } from "./share-group-changes.ts";
import { shareGroupRecord } from "./share-group-records.ts";
import { ShareGroup, type ShareGroupPorts } from "./share-group-state.ts";
import { type ShareHeartbeat, type ShareHeartbeatAnswer, shareRefusal } from "./share-heartbeat.ts";

/** One partition of one share group. */
interface ShareKey {
  readonly group: string;
  readonly topicId: TopicId;
  readonly partition: number;
}

/** Requests to share coordinators. The results are Kafka's error codes, 0 for success. */
export interface ShareStates {
  initialize(key: ShareKey, of: { readonly stateEpoch: number; readonly startOffset: Offset }): Promise<number>;
  delete(key: ShareKey): Promise<number>;
  summarize(
    key: ShareKey,
    leaderEpoch: LeaderEpoch,
  ): Promise<{ readonly summary: { readonly stateEpoch: number } | null }>;
}

export interface HostedSharePorts {
  readonly clock: Clock;
  readonly store: GroupStore;
  readonly group: ShareGroupPorts;
  readonly states: ShareStates;
  readonly admits: AdmitsGrowth;
  /** Calls `done` with 0 if this broker was still the coordinator `ageMs` ago, else with an error for the client. */
  whenNewestFor(ageMs: number, done: (errorCode: number) => void): void;
  /** A change succeeded or failed, so the group's deadline may have changed. */
  settle(): void;
}

/** A group's start offset in a partition. */
export interface ShareStart {
  readonly name: string;
  readonly topicId: TopicId;
  readonly partition: number;
  readonly startOffset: Offset;
}

const RETRY_MS = 1000;
/** The share coordinator is at its memory limit. */
const NO_MEMORY_RETRY_MS = 30_000;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * A share group at its group coordinator. Share coordinators store the delivery state of its records: the group
 * coordinator has that state initialized before members consume a partition, and deleted with the group. It logs each
 * request before sending it, so that the next group coordinator repeats the request after a failover.
 */
export class HostedShareGroup implements HostedGroup {
  readonly kind = "share";
  readonly id: string;
  readonly group: ShareGroup;
  readonly #ports: HostedSharePorts;
  readonly #changes: LoggedChanges<ShareGroupChange>;
  /** Topics with a request to share coordinators in flight. */
  readonly #asked = new CompactMap<TopicId, true>();
  /** Callbacks that wait for the deletion of a topic's state. */
  readonly #deletions = new CompactMap<TopicId, ((errorCode: number) => void)[]>();
  #asksAgainAtMs = NEVER;
  #checksStatesAtMs = 0;
  /** The log has rejected the reaction to a change of topics. */
  #isRefreshDue = false;
  #hasEnded = false;

  constructor(id: string, ports: HostedSharePorts) {
    this.id = id;
    this.#ports = ports;
    this.group = new ShareGroup(ports.group, ports.admits);
    const { clock, store } = ports;
    this.#changes = new LoggedChanges<ShareGroupChange>(id, this.group, {
      clock,
      store,
      recordOf: (change, nowMs) => shareGroupRecord(id, change, nowMs),
      whenNewest: (done) => ports.whenNewestFor(ports.group.limits().sessionTimeoutMs / 2, done),
      settle: () => ports.settle(),
    });
  }

  /** Restores the state that an earlier coordinator wrote. */
  restore(changes: readonly ShareGroupChange[]): void {
    for (const change of changes) this.group.apply(change);
    this.group.restart(this.#nowMs());
    this.#ports.clock.soon(() => this.refresh());
  }

  get memoryBytes(): number {
    return GROUP_BYTES.share + this.group.memoryBytes;
  }

  get isEmpty(): boolean {
    return this.group.members.size === 0;
  }

  get isUnused(): boolean {
    return this.isEmpty && this.group.epoch === 0;
  }

  /** A share group never expires, because its delivery state would be lost with it. */
  get emptySinceMs(): number {
    return NEVER;
  }

  get isSettled(): boolean {
    return true;
  }

  readTopics(): ReadonlySet<string> {
    return this.group.topicNames();
  }

  get nextDeadlineMs(): number {
    const dueMs = this.#isRefreshDue ? 0 : this.group.nextDeadlineMs;
    return Math.min(Math.max(dueMs, this.#changes.retryAtMs), this.#asksAgainAtMs);
  }

  /** Handles due deadlines, once the log accepts appends. */
  advance(): void {
    if (this.#nowMs() >= this.#asksAgainAtMs) this.#asksAgainAtMs = NEVER;
    if (this.#isRefreshDue) this.refresh();
    this.#inTurn(() => this.group.advance(this.#nowMs()));
  }

  /** Topics have changed. */
  refresh(): void {
    this.#isRefreshDue = false;
    const refreshAgain = ifRefused(() => (this.#isRefreshDue = true));
    this.#inTurn(() => this.group.refresh(this.#nowMs()), refreshAgain);
  }

  /** Topics may have been deleted. */
  forget(isGone: (name: string, topicId: TopicId) => boolean): void {
    this.#inTurn(() => this.group.forget(isGone));
  }

  #inTurn(act: () => void, before?: WrittenBefore): void {
    this.#ports.store.inTurn((errorCode) => {
      if (errorCode === 0 && !this.#hasEnded) this.#change(act, () => {}, before);
    });
  }

  /** Calls `reply` once all of the heartbeat's changes are committed. Call it only inside `GroupStore.inTurn`. */
  heartbeat(request: ShareHeartbeat, reply: (answer: ShareHeartbeatAnswer) => void): void {
    this.#change(
      () => this.group.heartbeat(request, this.#nowMs()),
      (errorCode, answer) => reply(errorCode === 0 ? answer : shareRefusal(errorCode)),
    );
    if (!this.isEmpty && this.#nowMs() >= this.#checksStatesAtMs) this.#checkStates();
  }

  /**
   * A power loss or an unclean election can remove a state that the group lists as initialized, and no leader delivers
   * records without it. An initialization without a start offset leaves an existing state unchanged.
   */
  #checkStates(): void {
    this.#checksStatesAtMs = this.#nowMs() + this.#ports.group.limits().sessionTimeoutMs;
    const initial = { stateEpoch: this.group.epoch, startOffset: NO_OFFSET };
    const { kept } = this.group;
    for (const [topicId, { partitions }] of kept.initialized) {
      if (this.#asked.has(topicId) || kept.initializing.has(topicId)) continue;
      void this.#ask(topicId, partitions, (key) => this.#ports.states.initialize(key, initial)).then(() => {
        // Other requests for this topic were skipped meanwhile.
        const { initializing, deleting } = this.group.kept;
        if (initializing.has(topicId) || deleting.has(topicId)) this.#askLater();
      });
    }
  }

  #change<T>(act: () => T, done: (errorCode: number, result: T) => void, before?: WrittenBefore): void {
    const onDone = (errorCode: number, result: T): void => {
      const { initializing, deleting } = this.group.kept;
      if (errorCode === 0) this.#askForStates();
      else if (initializing.size + deleting.size > 0) this.#askLater();
      done(errorCode, result);
    };
    this.#changes.change(act, onDone, before);
  }

  /**
   * Resets the start offsets, if the group has no members. Each offset has its own error code. Call it only inside
   * `GroupStore.inTurn`.
   */
  begin(starts: readonly ShareStart[], done: (errors: number | readonly number[]) => void): void {
    if (!this.isEmpty) return done(kafkaErrors.NON_EMPTY_GROUP);
    // A failed deletion is retried, and would wipe these offsets.
    const { deleting } = this.group.kept;
    if (starts.some(({ topicId }) => deleting.has(topicId))) return done(kafkaErrors.COORDINATOR_NOT_AVAILABLE);
    const { initialized } = this.group.kept;
    const added = byTopic(
      starts.filter(({ topicId, partition }) => !initialized.get(topicId)?.partitions.has(partition)),
    );
    const isAdmitted = this.group.hasRoomFor(added) && (!this.isUnused || this.#ports.admits(1));
    if (!isAdmitted) return done(kafkaErrors.GROUP_MAX_SIZE_REACHED);
    this.#beginAbove(0, starts, (errors) => {
      if (typeof errors === "number" || !errors.includes(kafkaErrors.FENCED_STATE_EPOCH)) return done(errors);
      // The group was recreated after the states were initialized, so it continues above their epochs.
      void this.#greatestEpochOf(starts).then((epoch) =>
        this.#ports.store.inTurn((errorCode) => {
          if (errorCode !== 0) done(errorCode);
          else if (!this.isEmpty) done(kafkaErrors.NON_EMPTY_GROUP);
          else this.#beginAbove(epoch, starts, done);
        }),
      );
    });
  }

  #beginAbove(epoch: number, starts: readonly ShareStart[], done: (errors: number | readonly number[]) => void): void {
    this.#change(
      () => this.group.raiseEpoch(epoch + 1),
      (errorCode) => {
        if (errorCode !== 0) return done(errorCode);
        const stateEpoch = this.group.epoch;
        const asks = starts.map(({ topicId, partition, startOffset }) =>
          this.#ports.states.initialize(this.#key(topicId, partition), { stateEpoch, startOffset }),
        );
        void Promise.all(asks).then((errors) => this.#noteBegun(starts, errors, done));
      },
    );
  }

  async #greatestEpochOf(starts: readonly ShareStart[]): Promise<number> {
    const asks = starts.map(({ topicId, partition }) =>
      this.#ports.states.summarize(this.#key(topicId, partition), NO_EPOCH),
    );
    return Math.max(0, ...(await Promise.all(asks)).map(({ summary }) => summary?.stateEpoch ?? 0));
  }

  #noteBegun(
    starts: readonly ShareStart[],
    errors: readonly number[],
    done: (errors: number | readonly number[]) => void,
  ): void {
    const begun = byTopic(starts.filter((_, at) => errors[at] === 0));
    if (begun.size === 0) return done(errors);
    this.#ports.store.inTurn((errorCode) => {
      if (errorCode !== 0) return done(errorCode);
      this.#change(
        () => this.group.noteInitialized(begun, this.#nowMs()),
        (problem) => done(problem === 0 ? errors : problem),
      );
    });
  }

  /**
   * Deletes the group's share state for the topics. `done` gets an error code for each topic. Call it only inside
   * `GroupStore.inTurn`.
   */
  deleteStates(topics: ReadonlyMap<TopicId, string>, done: (errors: ReadonlyMap<TopicId, number>) => void): void {
    if (topics.size === 0) return done(new Map());
    const errors = new Map<TopicId, number>();
    for (const topic of topics.keys()) {
      const waiting = this.#deletions.get(topic) ?? [];
      waiting.push((errorCode) => {
        errors.set(topic, errorCode);
        if (errors.size === topics.size) done(errors);
      });
      this.#deletions.set(topic, waiting);
    }
    this.#change(
      () => this.group.changeKept(withDeleting(this.group.kept, topics)),
      (errorCode) => {
        if (errorCode !== 0) for (const topic of topics.keys()) this.#tellOfDeletion(topic, errorCode);
      },
    );
  }

  /** The topics that have, or may have, share state. */
  get topicsWithStates(): ReadonlyMap<TopicId, string> {
    const { initializing, initialized, deleting } = this.group.kept;
    const named = [...initializing, ...initialized].map(([topic, { name }]) => [topic, name] as const);
    return new Map([...named, ...deleting]);
  }

  #tellOfDeletion(topic: TopicId, errorCode: number): void {
    const waiting = this.#deletions.get(topic) ?? [];
    this.#deletions.delete(topic);
    for (const tell of waiting) tell(errorCode);
  }

  /** Sends the committed initializations and deletions to the share coordinators. */
  #askForStates(): void {
    if (this.#hasEnded || this.#asksAgainAtMs !== NEVER) return;
    const { initializing, deleting } = this.group.kept;
    for (const [topic, named] of initializing) if (!this.#asked.has(topic)) void this.#initialize(topic, named);
    for (const [topic, name] of deleting) if (!this.#asked.has(topic)) void this.#delete(topic, name);
  }

  /** Initializes all partitions of a topic together. Partitions added later are consumed from their first record. */
  async #initialize(topicId: TopicId, named: NamedPartitions): Promise<void> {
    const startOffset = this.group.kept.initialized.has(topicId) ? FIRST_OFFSET : NO_OFFSET;
    const stateEpoch = this.group.epoch;
    const errorCode = await this.#ask(topicId, named.partitions, (key) =>
      this.#ports.states.initialize(key, { stateEpoch, startOffset }),
    );
    // FENCED_STATE_EPOCH means that the state already exists, with an epoch that the group no longer knows.
    const isThere = errorCode === 0 || errorCode === kafkaErrors.FENCED_STATE_EPOCH;
    const isGone = errorCode === kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION && !this.#isTopic(named.name, topicId);
    // The topic was deleted while the group had no coordinator.
    if (isGone) return this.#inTurn(() => this.group.changeKept(without(this.group.kept, new Set([topicId]))));
    if (!isThere)
      return this.#askLater(errorCode === kafkaErrors.GROUP_MAX_SIZE_REACHED ? NO_MEMORY_RETRY_MS : RETRY_MS);
    this.#inTurn(() => {
      const isWanted = this.group.kept.initializing.has(topicId);
      if (isWanted) this.group.noteInitialized(new Map([[topicId, named]]), this.#nowMs());
    });
  }

  #isTopic(name: string, topicId: TopicId): boolean {
    return this.#ports.group.topic(name)?.topicId === topicId;
  }

  async #delete(topicId: TopicId, name: string): Promise<void> {
    const topic = this.#ports.group.topic(name);
    // The states of a deleted topic are removed automatically.
    const count = topic?.topicId === topicId ? topic.partitionCount : 0;
    const partitions = Array.from({ length: count }, (_, partition) => partition);
    const errorCode = await this.#ask(topicId, partitions, (key) => this.#ports.states.delete(key));
    if (errorCode !== 0) {
      this.#tellOfDeletion(topicId, errorCode);
      return this.#askLater();
    }
    this.#ports.store.inTurn((problem) => {
      if (problem !== 0 || this.#hasEnded) return this.#tellOfDeletion(topicId, problem || LOST);
      this.#change(
        () => {
          this.group.changeKept(without(this.group.kept, new Set([topicId])));
          // A member that subscribes to the topic may have joined.
          this.group.refresh(this.#nowMs());
        },
        (code) => this.#tellOfDeletion(topicId, code),
      );
    });
  }

  /** Sends one request for each partition. Returns the first error, or 0. */
  async #ask(topicId: TopicId, partitions: Iterable<number>, ask: (key: ShareKey) => Promise<number>): Promise<number> {
    this.#asked.set(topicId, true);
    const errors = await Promise.all(Array.from(partitions, (partition) => ask(this.#key(topicId, partition))));
    this.#asked.delete(topicId);
    return errors.find((errorCode) => errorCode !== 0) ?? 0;
  }

  #askLater(delayMs = RETRY_MS): void {
    if (this.#hasEnded) return;
    this.#asksAgainAtMs = this.#nowMs() + delayMs;
    this.#ports.settle();
  }

  #key(topicId: TopicId, partition: number): ShareKey {
    return { group: this.id, topicId, partition };
  }

  /** Share groups do not accept offset commits. */
  commitProblem(): number {
    return kafkaErrors.GROUP_ID_NOT_FOUND;
  }

  transactionalCommitProblem(): number {
    return kafkaErrors.GROUP_ID_NOT_FOUND;
  }

  end(): void {
    this.#hasEnded = true;
    for (const topic of [...this.#deletions.keys()]) this.#tellOfDeletion(topic, LOST);
  }

  #nowMs(): number {
    return this.#ports.clock.monotonic();
  }
}

function byTopic(starts: readonly ShareStart[]): ReadonlyMap<TopicId, NamedPartitions> {
  const topics = new Map<TopicId, { name: string; partitions: Set<number> }>();
  for (const { topicId, name, partition } of starts) {
    const topic = topics.get(topicId) ?? { name, partitions: new Set() };
    topics.set(topicId, topic);
    topic.partitions.add(partition);
  }
  return topics;
}

const LOST = kafkaErrors.NOT_COORDINATOR;
