import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { offsetForLeaderEpoch } from "#protocol/apis/23-offset-for-leader-epoch.ts";
import { directDial } from "../network/dial.ts";
import { ScriptedBroker } from "../testing/scripted-broker.ts";
import { AdminClient } from "./admin-client.ts";
import { survivingEnd } from "./set-aside-requests.ts";

test.each([
  ["the previous leader", 0],
  ["no leader", -1],
])("the end of a leader epoch comes from the new leader if the first lookup finds %s", async (_, firstLeaderId) => {
  const brokers = [await ScriptedBroker.started(), await ScriptedBroker.started()];
  let leaderId = firstLeaderId;
  for (const [id, broker] of brokers.entries()) {
    broker.on(metadata, () => {
      const partitions = [{ errorCode: 0, partitionIndex: 0, leaderId, replicaNodes: [0, 1], isrNodes: [0, 1] }];
      leaderId = 1;
      return {
        brokers: brokers.map(({ port }, nodeId) => ({ nodeId, host: "127.0.0.1", port })),
        topics: [{ errorCode: 0, name: "t", partitions }],
      };
    });
    broker.on(offsetForLeaderEpoch, () => {
      const errorCode = id === leaderId ? 0 : kafkaErrors.NOT_LEADER_OR_FOLLOWER;
      return { topics: [{ topic: "t", partitions: [{ errorCode, partition: 0, leaderEpoch: 3, endOffset: 7 }] }] };
    });
  }
  const access = { brokers: [brokers[0]!.address], name: "c", dial: directDial, security: {}, close() {} };
  const client = new AdminClient(access);
  client.offsetsAt = async () => new Map();
  const end = await survivingEnd(client, { topic: "t", partition: 0 }, 3).finally(() => {
    client.close();
    for (const broker of brokers) broker.close();
  });
  expect(end).toBe(7);
});
