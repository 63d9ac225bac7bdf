import { leaderEpoch, offset, partitionIndex, topicId } from "#base/ids.ts";

/* What store-objects.json contains: the objects of one partition, by key, in base64. */

export const CLUSTER_ID = "c";
export const PARTITION = { topicId: topicId("1".repeat(32)), partition: partitionIndex(0) };
export const MANIFEST_ID = { generation: "aa", leaderEpoch: leaderEpoch(1), sequence: 2, writer: "bb" };
export const ABORTED = { producerId: 7, firstOffset: offset(2), lastOffset: offset(3), stableEnd: offset(4) };
