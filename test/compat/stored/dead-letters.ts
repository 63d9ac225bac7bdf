import type { Offset, PartitionIndex } from "#base/ids.ts";
import { shareFetch } from "#protocol/apis/78-share-fetch.ts";
import { shareAcknowledge } from "#protocol/apis/79-share-acknowledge.ts";
import type { TopicId } from "#base/ids.ts";
import type { TestClient } from "../../../broker/testing/test-client.ts";
import { clientAt } from "../group-member.ts";

/** What dead-letters.tar.gz has: a share group that waits for the missing dead-letter topic. */
export const FIXTURE = "dead-letters.tar.gz";
export const TOPIC = "orders";
export const GROUP = "sharers";
export const DEAD_LETTER_TOPIC = "dlq.sharers";

const PARTITION = 0 as PartitionIndex;

/** A share session with the only broker of a cluster, for partition 0 of a topic. */
export class ShareReader {
  readonly #client: TestClient;
  readonly #topicId: TopicId;
  #epoch = 0;

  constructor(bootstrap: string, topicId: TopicId) {
    const [host = "", port] = bootstrap.split(":");
    this.#client = clientAt(host, Number(port));
    this.#topicId = topicId;
  }

  /** The acquired ranges, each with its delivery count, such as "0-2x1". */
  async fetch(): Promise<string[]> {
    const limits = { maxWaitMs: 100, minBytes: 1, maxBytes: 1_000_000, maxRecords: 10, batchSize: 10 };
    const { responses } = await this.#client.request(shareFetch, 2, {
      ...this.#request([]),
      ...limits,
      forgottenTopicsData: [],
    });
    const acquired = responses[0]?.partitions[0]?.acquiredRecords ?? [];
    return acquired.map(
      ({ firstOffset, lastOffset, deliveryCount }) => `${firstOffset}-${lastOffset}x${deliveryCount}`,
    );
  }

  /** Acknowledges the records from `first` on, one for each type. Returns the partition's error code. */
  async acknowledge(first: number, acknowledgeTypes: number[]): Promise<number | undefined> {
    const range = { firstOffset: first as Offset, lastOffset: (first + acknowledgeTypes.length - 1) as Offset };
    const { responses } = await this.#client.request(
      shareAcknowledge,
      2,
      this.#request([{ ...range, acknowledgeTypes }]),
    );
    return responses[0]?.partitions[0]?.errorCode;
  }

  close(): void {
    this.#client.stream.destroy();
  }

  #request(acknowledgementBatches: { firstOffset: Offset; lastOffset: Offset; acknowledgeTypes: number[] }[]) {
    const topics = [{ topicId: this.#topicId, partitions: [{ partitionIndex: PARTITION, acknowledgementBatches }] }];
    return { groupId: GROUP, memberId: "member", shareSessionEpoch: this.#epoch++, topics };
  }
}
