import type { AttemptStamp } from "#base/attempt-fence.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import { topicIdText } from "#base/topic-id-text.ts";
import { type CoordinatorTopic, LedPartitions } from "../../../coordination/led-partitions.ts";
import type { ShareKey } from "../delivery/share-state-store.ts";
import type { ShareEvent } from "./share-state.ts";
import { type ShareAnswer, ShareStatePartition, type ShareStatePorts } from "./share-state-partition.ts";

export interface ShareCoordinatorParts extends ShareStatePorts {
  /** `__share_group_state`. */
  readonly topic: CoordinatorTopic;
  hasPartition(topicId: TopicId, partition: number): boolean;
}

/** Stores the delivery state of share groups in the partitions of `__share_group_state` that this broker leads. */
export class ShareCoordinator {
  readonly #parts: ShareCoordinatorParts;
  readonly #led: LedPartitions<ShareStatePartition>;

  constructor(parts: ShareCoordinatorParts) {
    this.#parts = parts;
    this.#led = new LedPartitions(parts.topic, (term) => new ShareStatePartition(parts, term));
  }

  /** Resolves once the state in the response is committed. */
  ask(key: ShareKey, event: ShareEvent, stamp: AttemptStamp | null = null): Promise<ShareAnswer> {
    const { promise, resolve } = Promise.withResolvers<ShareAnswer>();
    const refuse = (errorCode: number, errorMessage: string | null = null): void =>
      resolve({ errorCode, errorMessage, state: null });
    const partition = this.#led.ofKey(coordinatorKeyOf(key));
    // State epochs order the initializations of one state, but do not outlive its deletion.
    if (event.kind === "delete") partition?.attempts.raise(stamp);
    if (partition === undefined || partition.attempts.isStale(stamp)) refuse(kafkaErrors.NOT_COORDINATOR);
    else if (key.partition < 0) refuse(kafkaErrors.INVALID_REQUEST, "The partition cannot be negative.");
    else if (event.kind !== "delete" && !this.#parts.hasPartition(key.topicId, key.partition)) {
      refuse(kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION);
    } else partition.ask(key, event, resolve);
    return promise;
  }

  /** Call it when the metadata changes: loads and unloads partitions as their leadership requires. */
  refresh(): void {
    this.#led.refresh();
  }

  /** Deletes the states of topics that no longer exist. */
  forget(): void {
    for (const partition of this.#led.all) partition.forget();
  }

  stop(): void {
    this.#led.end();
  }
}

/** The key by which clients find the coordinator, in Kafka's format: the topic id is in Base64. */
export const coordinatorKeyOf = ({ group, topicId, partition }: ShareKey): string =>
  `${group}:${topicIdText(topicId)}:${partition}`;
