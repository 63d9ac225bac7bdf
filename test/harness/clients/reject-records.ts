import { randomUUID } from "node:crypto";
import type { Offset, PartitionIndex } from "#base/ids.ts";
import { shareFetch } from "#protocol/apis/78-share-fetch.ts";
import { until } from "#testing/until.ts";
import type { BrokerAccess } from "../../../client/access.ts";
import { throwIfError } from "../../../client/errors.ts";
import { KafkaClient } from "../../../client/kafka-client.ts";
import { joinGroup } from "./group-members.ts";

const REJECT = 3;
const FETCH_LIMITS = { maxWaitMs: 200, minBytes: 1, maxRecords: 100, batchSize: 100 };

/** Joins a share group on a cluster of one broker, and rejects the next `count` records of partition 0. */
export async function rejectRecords(
  access: Pick<BrokerAccess, "brokers" | "dial" | "security">,
  { group, topic, count }: { group: string; topic: string; count: number },
): Promise<void> {
  const clientId = "rejecter";
  const leave = await joinGroup(access, { type: "share", group, topic, clientId });
  const kafka = new KafkaClient(access, { clientId, requestTimeoutMs: 30_000 });
  try {
    const { topicId } = (await kafka.metadata([topic])).topics[0]!;
    const session = { groupId: group, memberId: randomUUID(), ...FETCH_LIMITS, forgottenTopicsData: [] };
    let acknowledgementBatches: { firstOffset: Offset; lastOffset: Offset; acknowledgeTypes: number[] }[] = [];
    let [epoch, rejected] = [0, 0];
    await until(`${count} records are rejected`, async () => {
      const topics = [{ topicId, partitions: [{ partitionIndex: 0 as PartitionIndex, acknowledgementBatches }] }];
      const response = await kafka.sendToAny(shareFetch, { ...session, shareSessionEpoch: epoch++, topics });
      for (const { firstOffset, lastOffset } of acknowledgementBatches) rejected += lastOffset - firstOffset + 1;
      const acquired = throwIfError(response).responses[0]?.partitions[0]?.acquiredRecords ?? [];
      acknowledgementBatches = acquired.map((range) => ({ ...range, acknowledgeTypes: [REJECT] }));
      return rejected >= count;
    });
  } finally {
    kafka.close();
    await leave();
  }
}
