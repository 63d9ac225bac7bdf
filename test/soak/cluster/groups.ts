import { randomUUID } from "node:crypto";
import { consumerGroupHeartbeat } from "#protocol/apis/68-consumer-group-heartbeat.ts";
import { shareFetch } from "#protocol/apis/78-share-fetch.ts";
import { alterConfigs } from "../../../client/admin/config-requests.ts";
import { GroupAdmin } from "../../../client/admin/group-admin.ts";
import type { GroupType } from "../../../console/api/groups.ts";
import { joinGroup } from "../../harness/clients/group-members.ts";
import { type Application, eventually, step } from "./cycle.ts";
import { partitionsOf } from "./records.ts";

/** Acquires records in a share session, and abandons both. */
async function acquire(
  { kafka, admin, name }: Application,
  { group, topic }: { group: string; topic: string },
): Promise<void> {
  const configure = (value: string | null): Promise<void> =>
    alterConfigs(admin, { kind: "group", name: group }, [["share.auto.offset.reset", value]]);
  await configure("earliest");
  const [{ topicId, leader }] = await partitionsOf(kafka, topic);
  const topics = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }];
  const limits = { maxWaitMs: 200, minBytes: 1, maxRecords: 10, batchSize: 10 };
  const request = { groupId: group, memberId: name, shareSessionEpoch: 0, topics, forgottenTopicsData: [], ...limits };
  await kafka.request(shareFetch, request, leader);
  await configure(null);
}

export async function useGroup(cycle: Application, { type, topic }: { type: GroupType; topic: string }): Promise<void> {
  const group = `${cycle.name}-${type}`;
  const groups = new GroupAdmin(cycle.admin);
  await step(`use group ${group}`, async () => {
    const leave = await joinGroup(cycle.access, { type, group, topic, clientId: group });
    try {
      if (type === "share") return await acquire(cycle, { group, topic });
    } finally {
      await leave();
    }
    await groups.commit(group, type, [{ topic, partition: 0, offset: 1n }]);
  });
  await eventually(`delete group ${group}`, async () => {
    if ((await groups.describe(group, type)) !== null) await groups.delete(group);
    return true;
  });
}

/** Joins a group and sends no further heartbeat, so that the member and then the group expire. */
async function abandonGroup({ kafka, name }: Application): Promise<void> {
  const groupId = `${name}-abandoned`;
  const member = { groupId, memberId: randomUUID(), memberEpoch: 0, rebalanceTimeoutMs: 5000, topicPartitions: [] };
  const coordinator = await kafka.coordinator("group", groupId);
  await kafka.request(consumerGroupHeartbeat, { ...member, subscribedTopicRegex: name }, coordinator);
}

export async function churnGroups(cycle: Application, topic: string): Promise<void> {
  const used = (["classic", "consumer", "share"] as const).map((type) => useGroup(cycle, { type, topic }));
  await Promise.all([...used, step("abandon a group", () => abandonGroup(cycle))]);
}
