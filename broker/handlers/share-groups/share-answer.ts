import type { PartitionIndex, TopicId } from "#base/ids.ts";
import type { ShareDelivery } from "../../groups/share/delivery/share-partition.ts";
import type { SessionPartition } from "../../groups/share/delivery/share-sessions.ts";
import type { ShareFetchResponse } from "#protocol/apis/78-share-fetch.ts";
import type { BrokerContext } from "../../context/context.ts";
import { LeaderHints } from "../shared/leaders.ts";
import type { AcknowledgeOutcome } from "./share-calls.ts";

type Responses = ShareFetchResponse["responses"];

interface CommandResult {
  errorCode: number;
  acknowledgeErrorCode: number;
  records: readonly Uint8Array[];
  acquiredRecords: ShareDelivery["acquired"];
}

/** What a share fetch answers: the partitions with records, errors or acknowledgements. */
export class ShareAnswer {
  /** The client has to know of an error at once. */
  hasNewError = false;
  readonly #topics = new Map<TopicId, Map<PartitionIndex, CommandResult>>();

  give(partition: SessionPartition, { records, acquired }: ShareDelivery): void {
    const told = this.#of(partition.topicId, partition.index);
    told.records = records;
    told.acquiredRecords = acquired;
  }

  /** The client hears of it in every answer, and at once when it is news: it may take a while to turn elsewhere. */
  refuse(partition: SessionPartition, errorCode: number): void {
    this.#of(partition.topicId, partition.index).errorCode = errorCode;
    if (partition.toldError !== errorCode) this.hasNewError = true;
    partition.toldError = errorCode;
  }

  acknowledged(outcomes: readonly AcknowledgeOutcome[]): void {
    for (const { topicId, index, errorCode } of outcomes) this.#of(topicId, index).acknowledgeErrorCode = errorCode;
  }

  #of(topicId: TopicId, index: PartitionIndex): CommandResult {
    let partitions = this.#topics.get(topicId);
    if (partitions === undefined) {
      partitions = new Map();
      this.#topics.set(topicId, partitions);
    }
    let told = partitions.get(index);
    if (told === undefined) {
      told = { errorCode: 0, acknowledgeErrorCode: 0, records: [], acquiredRecords: [] };
      partitions.set(index, told);
    }
    return told;
  }

  /** Names the new leaders beside errors that say that the leader has changed (KIP-951). */
  toResponse(broker: BrokerContext, to: { listener: string; lockMs: number }): ShareFetchResponse {
    const hints = new LeaderHints(broker, to.listener);
    const responses: Responses[number][] = [];
    for (const [topicId, partitions] of this.#topics) {
      const topic = broker.image.topic(topicId);
      responses.push({
        topicId,
        partitions: Array.from(partitions, ([partitionIndex, told]) => {
          const errorCode = told.errorCode === 0 ? told.acknowledgeErrorCode : told.errorCode;
          return { partitionIndex, ...told, currentLeader: hints.leaderOrNone(errorCode, topic, partitionIndex) };
        }),
      });
    }
    return {
      throttleTimeMs: 0,
      errorCode: 0,
      acquisitionLockTimeoutMs: to.lockMs,
      responses,
      nodeEndpoints: hints.endpoints(),
    };
  }
}
