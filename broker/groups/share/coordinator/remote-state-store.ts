import type { AttemptStamp } from "#base/attempt-fence.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { type LeaderEpoch, NO_EPOCH, type Offset, type PartitionIndex } from "#base/ids.ts";
import { initializeShareGroupState } from "#protocol/apis/83-initialize-share-group-state.ts";
import { readShareGroupState } from "#protocol/apis/84-read-share-group-state.ts";
import { writeShareGroupState } from "#protocol/apis/85-write-share-group-state.ts";
import { deleteShareGroupState } from "#protocol/apis/86-delete-share-group-state.ts";
import { readShareGroupStateSummary } from "#protocol/apis/87-read-share-group-state-summary.ts";
import type { AskBroker, Asked } from "#protocol/question.ts";
import type {
  ShareKey,
  ShareStateStore,
  StateBatch,
  StateVersion,
  StoredShare,
} from "../delivery/share-state-store.ts";
import { knownEpoch } from "./share-state.ts";
import {
  type ByTopic,
  type OfPartition,
  type Result,
  StateRequests,
  type StateRequestPorts,
} from "./state-requests.ts";

/** A group's progress in a partition. */
export interface ShareSummary {
  readonly stateEpoch: number;
  readonly leaderEpoch: LeaderEpoch;
  /** −1 while the start offset has not been chosen. */
  readonly startOffset: Offset;
  /** Records from `startOffset` on that are acknowledged or archived. */
  readonly endedCount: number;
}

export interface RemoteStorePorts extends StateRequestPorts {
  readonly ask: AskBroker;
  /** The leader epoch of the key's partition of `__share_group_state`. */
  shareEpochOf(key: ShareKey): LeaderEpoch;
  /** The leader epoch in which this broker coordinates the group; −1 if it does not. */
  groupEpochOf(group: string): LeaderEpoch;
}

/** The timeout of a request to a share coordinator. */
const ANSWER_MS_MAX = 10_000;

/** Reads and writes share group state at the share coordinators. Retries while a coordinator moves. */
export class RemoteStateStore implements ShareStateStore {
  readonly #ports: RemoteStorePorts;
  readonly #ask: AskBroker;
  readonly #initialize;
  readonly #read;
  readonly #write;
  readonly #delete;
  readonly #summarize;
  #attempts = 0;

  constructor(ports: RemoteStorePorts) {
    this.#ports = ports;
    this.#ask = ports.ask;
    this.#initialize = new StateRequests<InitialState & Stamped, Result>(ports, async (broker, { lane, ...body }) =>
      resultsOf(
        await this.#ask(broker, { api: initializeShareGroupState, version: 0, body, lane, ...REQUEST_OPTIONS }),
      ),
    );
    this.#read = new StateRequests<OfLeader, ReadResult>(ports, async (broker, { lane, ...body }) =>
      resultsOf(await this.#ask(broker, { api: readShareGroupState, version: 0, body, lane, ...REQUEST_OPTIONS })),
    );
    this.#write = new StateRequests<WrittenState, Result>(ports, async (broker, { lane, ...body }) =>
      resultsOf(await this.#ask(broker, { api: writeShareGroupState, version: 1, body, lane, ...REQUEST_OPTIONS })),
    );
    this.#delete = new StateRequests<OfPartition & Stamped, Result>(ports, async (broker, { lane, ...body }) =>
      resultsOf(await this.#ask(broker, { api: deleteShareGroupState, version: 0, body, lane, ...REQUEST_OPTIONS })),
    );
    this.#summarize = new StateRequests<OfLeader, SummaryResult>(ports, async (broker, { lane, ...body }) =>
      resultsOf(
        await this.#ask(broker, { api: readShareGroupStateSummary, version: 1, body, lane, ...REQUEST_OPTIONS }),
      ),
    );
  }

  async read(
    key: ShareKey,
    leaderEpoch: LeaderEpoch,
  ): Promise<{ readonly errorCode: number; readonly state: StoredShare | null }> {
    const { errorCode, result } = await this.#read.ask(key, () => ({ partition: indexOf(key), leaderEpoch }));
    if (result === null) return { errorCode: errorForLeader(errorCode), state: null };
    const { stateEpoch, startOffset, stateBatches: batches, writerEpoch = NO_EPOCH } = result;
    const stateVersion = result.stateVersion ?? undefined;
    return {
      errorCode,
      state: { stateEpoch, stateVersion, startOffset, batches, writerEpoch: knownEpoch(writerEpoch) },
    };
  }

  async write(key: ShareKey, change: { readonly leaderEpoch: LeaderEpoch } & StoredShare): Promise<number> {
    const { stateEpoch, leaderEpoch, startOffset, batches, stateVersion = null } = change;
    const { errorCode } = await this.#write.ask(key, () => ({
      partition: indexOf(key),
      stateEpoch,
      leaderEpoch,
      startOffset,
      // The share coordinator computes this count itself.
      deliveryCompleteCount: -1,
      stateBatches: [...batches],
      stateVersion,
    }));
    return errorForLeader(errorCode);
  }

  /** Initializes a partition's state, or resets it to an offset. A lower state epoch than before is rejected. */
  async initialize(key: ShareKey, of: { readonly stateEpoch: number; readonly startOffset: Offset }): Promise<number> {
    const { stateEpoch, startOffset } = of;
    return (await this.#initialize.ask(key, this.#stamped(key, { stateEpoch, startOffset }))).errorCode;
  }

  /** 0 also when there was nothing to delete. */
  async delete(key: ShareKey): Promise<number> {
    return (await this.#delete.ask(key, this.#stamped(key, {}))).errorCode;
  }

  async summarize(
    key: ShareKey,
    leaderEpoch: LeaderEpoch,
  ): Promise<{ readonly errorCode: number; readonly summary: ShareSummary | null }> {
    const { errorCode, result } = await this.#summarize.ask(key, () => ({ partition: indexOf(key), leaderEpoch }));
    if (result === null) return { errorCode, summary: null };
    const { stateEpoch, leaderEpoch: epoch, startOffset, deliveryCompleteCount: endedCount = 0 } = result;
    return { errorCode, summary: { stateEpoch, leaderEpoch: epoch, startOffset, endedCount } };
  }

  stop(): void {
    for (const one of [this.#initialize, this.#read, this.#write, this.#delete, this.#summarize]) one.stop();
  }

  /** Stamps each attempt of a group coordinator's request. The attempts end with that coordinator's leader epoch. */
  #stamped<Fields>(key: ShareKey, fields: Fields): () => (Fields & OfPartition & Stamped) | null {
    const ports = this.#ports;
    const senderEpoch = ports.groupEpochOf(key.group);
    return () => {
      if (ports.groupEpochOf(key.group) !== senderEpoch) return null;
      const stamp = { leaderEpoch: ports.shareEpochOf(key), series: key.group, senderEpoch, attempt: ++this.#attempts };
      return { ...fields, partition: indexOf(key), stamp };
    };
  }
}

interface Stamped {
  readonly stamp: AttemptStamp;
}
interface OfLeader extends OfPartition {
  readonly leaderEpoch: LeaderEpoch;
}
interface InitialState extends OfPartition {
  readonly stateEpoch: number;
  readonly startOffset: Offset;
}
interface WrittenState extends OfLeader, InitialState {
  readonly deliveryCompleteCount: number;
  readonly stateBatches: StateBatch[];
  readonly stateVersion: StateVersion | null;
}
interface ReadResult extends Result {
  readonly stateEpoch: number;
  readonly startOffset: Offset;
  readonly stateBatches: readonly StateBatch[];
  readonly writerEpoch?: LeaderEpoch | undefined;
  readonly stateVersion?: StateVersion | null | undefined;
}
interface SummaryResult extends Result {
  readonly stateEpoch: number;
  readonly leaderEpoch: LeaderEpoch;
  readonly startOffset: Offset;
  readonly deliveryCompleteCount?: number | undefined;
}

const REQUEST_OPTIONS = { timeoutMs: ANSWER_MS_MAX };

const indexOf = ({ partition }: ShareKey): PartitionIndex => partition as PartitionIndex;

const resultsOf = <R extends Result>(asked: Asked<{ readonly results: ByTopic<R> }>): ByTopic<R> | null =>
  asked.kind === "answered" ? asked.body.results : null;

/** Kafka's coordinators return INVALID_REQUEST when a group has no state. Leaders must distinguish that case. */
const errorForLeader = (errorCode: number): number =>
  errorCode === kafkaErrors.INVALID_REQUEST ? kafkaErrors.GROUP_ID_NOT_FOUND : errorCode;
