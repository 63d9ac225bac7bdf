import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId, TopicId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { StatePool } from "../../../client-state/state-pool.ts";
import type { CoordinatorReplica } from "../../../coordination/coordinator-replica.ts";
import { partitionOfKey } from "../../../coordination/key-hash.ts";
import { type CoordinatedRow, LedPartitions } from "../../../coordination/led-partitions.ts";
import type { Deadlines } from "../../../replication/deadlines.ts";
import type { ShareKey } from "../delivery/share-state-store.ts";
import type { ShareEvent } from "./share-state.ts";
import { type ShareAnswer, ShareStatePartition } from "./share-state-partition.ts";

/** One partition of `__share_group_state` in the metadata. */
export interface ShareStateRow extends CoordinatedRow {
  readonly leader: BrokerId;
}

export interface ShareCoordinatorParts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly deadlines: Deadlines;
  readonly memory: StatePool;
  /** The partitions of `__share_group_state` in order. Empty while the topic does not exist. */
  rows(): readonly ShareStateRow[];
  replica(partition: number): CoordinatorReplica | undefined;
  hasPartition(topicId: TopicId, partition: number): boolean;
  /** A topic that was deleted, and will never be there again. */
  isDeleted(topicId: TopicId): boolean;
  /** A partition smaller than this is never rewritten. */
  rewriteBytesMin(): number;
  /** After so many updates of a state, all of it is written once more. */
  updatesMax(): number;
}

/** What share groups have done with records: the states in the partitions of `__share_group_state` led here. */
export class ShareCoordinator {
  readonly #parts: ShareCoordinatorParts;
  readonly #led = new LedPartitions<ShareStatePartition>();

  constructor(parts: ShareCoordinatorParts) {
    this.#parts = parts;
  }

  /** Answers when everything that the answer says is committed. */
  ask(key: ShareKey, event: ShareEvent): Promise<ShareAnswer> {
    const { promise, resolve } = Promise.withResolvers<ShareAnswer>();
    const refuse = (errorCode: number, errorMessage: string | null = null): void =>
      resolve({ errorCode, errorMessage, state: null });
    const { length } = this.#parts.rows();
    const partition = length === 0 ? undefined : this.#led.get(partitionOfKey(coordinatorKeyOf(key), length));
    if (partition === undefined) refuse(kafkaErrors.NOT_COORDINATOR);
    else if (key.partition < 0) refuse(kafkaErrors.INVALID_REQUEST, "The partition cannot be negative.");
    else if (event.kind !== "delete" && !this.#parts.hasPartition(key.topicId, key.partition)) {
      refuse(kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION);
    } else partition.ask(key, event, resolve);
    return promise;
  }

  /** To be called when the metadata changes: begins with partitions that this broker leads, and ends the others. */
  refresh(): void {
    this.#led.refresh(this.#parts.rows(), (index, epoch) => {
      const { clock, logger, deadlines, memory } = this.#parts;
      const ports = {
        clock,
        logger,
        deadlines,
        memory,
        rewriteBytesMin: () => this.#parts.rewriteBytesMin(),
        updatesMax: () => this.#parts.updatesMax(),
        isDeleted: (topicId: TopicId) => this.#parts.isDeleted(topicId),
      };
      return new ShareStatePartition(ports, { index, epoch, replica: () => this.#parts.replica(index) });
    });
  }

  /** Deletes what groups have done in topics that no longer exist. */
  forget(): void {
    for (const partition of this.#led.all) partition.forget();
  }

  stop(): void {
    this.#led.end();
  }
}

/** The key by which clients find the coordinator, as Kafka writes it: the topic's id is in Base64. */
export const coordinatorKeyOf = ({ group, topicId, partition }: ShareKey): string =>
  `${group}:${Buffer.from(topicId, "hex").toString("base64url")}:${partition}`;
