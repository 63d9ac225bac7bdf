import type { Offset, PartitionIndex } from "#base/ids.ts";
import { describeShareGroupOffsets } from "#protocol/apis/90-describe-share-group-offsets.ts";
import { alterShareGroupOffsets } from "#protocol/apis/91-alter-share-group-offsets.ts";
import { askCoordinator } from "./group-member.ts";

const P0 = 0 as PartitionIndex;
const ALTER = { api: alterShareGroupOffsets, version: 0 };
const DESCRIBE = { api: describeShareGroupOffsets, version: 1 };

/** A share group without members, of which is known where it begins to read partition 0 of a topic. */
export class IdleShareGroup {
  readonly #of: { readonly bootstrap: string; readonly groupId: string; readonly topic: string };

  constructor(of: { readonly bootstrap: string; readonly groupId: string; readonly topic: string }) {
    this.#of = of;
  }

  /** False: to be asked again. */
  async begin(startOffset: number): Promise<boolean> {
    const { groupId, topic } = this.#of;
    const partitions = [{ partitionIndex: P0, startOffset: startOffset as Offset }];
    const answer = await askCoordinator(this.#of, ALTER, {
      groupId,
      topics: [{ topicName: topic, partitions }],
    });
    return answer?.responses[0]?.partitions[0]?.errorCode === 0;
  }

  /** Null while it is not known. */
  async start(): Promise<number | null> {
    const groups = [{ groupId: this.#of.groupId, topics: null }];
    const answer = await askCoordinator(this.#of, DESCRIBE, { groups });
    const partition = answer?.groups[0]?.topics[0]?.partitions[0];
    return partition?.errorCode === 0 ? partition.startOffset : null;
  }
}
