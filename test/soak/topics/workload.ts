import { DEAD_LETTER_ENABLE_KEY, DEAD_LETTER_TOPIC_KEY } from "#contract/keys/dead-letter-keys.ts";
import { shareFetch } from "#protocol/apis/78-share-fetch.ts";
import { shareAcknowledge } from "#protocol/apis/79-share-acknowledge.ts";
import type { AdminClient } from "../../../client/admin/admin-client.ts";
import { alterConfigs } from "../../../client/admin/config-requests.ts";
import { GroupAdmin } from "../../../client/admin/group-admin.ts";
import { ReassignAdmin } from "../../../client/admin/reassign-admin.ts";
import { requestDeletion, requestTopic } from "../../../client/admin/topic-requests.ts";
import { joinGroup } from "../../harness/clients/group-members.ts";
import { UNSYNCED_TOPIC } from "../../harness/unsynced.ts";
import { type Application, eventually, step } from "../cluster/cycle.ts";
import { useGroup } from "../cluster/groups.ts";
import { partitionsOf, read, transact, write } from "../cluster/records.ts";

export const BROKER_COUNT = 2;
const DEAD_LETTER_TOPIC = "dlq.steady";
const REJECT = 3;

export async function createDeadLetterTopic(admin: AdminClient): Promise<void> {
  const configs = { [DEAD_LETTER_ENABLE_KEY]: "true" };
  const topic = { name: DEAD_LETTER_TOPIC, partitions: 1, replicationFactor: BROKER_COUNT, configs };
  await step(`create ${DEAD_LETTER_TOPIC}`, () => requestTopic(admin, topic, { ifNotExists: true }));
}

/** Rejects the topic's first record, which causes a dead letter, and closes the share session. */
async function rejectRecord({ kafka, name }: Application, groupId: string): Promise<void> {
  const [{ topicId, leader }] = await partitionsOf(kafka, name);
  const member = { groupId, memberId: name };
  const topics = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }];
  const limits = { maxWaitMs: 5000, minBytes: 1, maxRecords: 10, batchSize: 10 };
  const request = { ...member, shareSessionEpoch: 0, topics, forgottenTopicsData: [], ...limits };
  await kafka.request(shareFetch, request, leader);
  const acknowledgementBatches = [{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [REJECT] }];
  const rejected = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }];
  await kafka.request(shareAcknowledge, { ...member, shareSessionEpoch: -1, topics: rejected }, leader);
}

async function useShareGroup(application: Application): Promise<void> {
  const { admin, access, name: group } = application;
  const configure = (configs: [string, string | null][]): Promise<void> =>
    step(`configure group ${group}`, () => alterConfigs(admin, { kind: "group", name: group }, configs));
  const configs = Object.entries({ "share.auto.offset.reset": "earliest", [DEAD_LETTER_TOPIC_KEY]: DEAD_LETTER_TOPIC });
  await configure(configs);
  await step(`use group ${group}`, async () => {
    const leave = await joinGroup(access, { type: "share", group, topic: group, clientId: group });
    try {
      await rejectRecord(application, group);
    } finally {
      await leave();
    }
  });
  const groups = new GroupAdmin(admin);
  await eventually(`delete group ${group}`, async () => {
    if ((await groups.describe(group, "share")) !== null) await groups.delete(group);
    return true;
  });
  await configure(configs.map(([key]) => [key, null]));
}

/** The removed replica's broker may still have its copy when the topic is deleted. */
async function removeFollower({ admin, name: topic }: Application): Promise<void> {
  const { replicas } = (await admin.cluster([topic])).topics.get(topic)![0]!;
  await new ReassignAdmin(admin).alter([{ topic, partition: 0, replicas: replicas.slice(0, 1) }], {});
}

/** The life of one topic, with an idempotent producer, a transaction, a fetch session and a group. */
export async function runCycle(application: Application): Promise<void> {
  const { admin, kafka, name, number } = application;
  // The moduli have no common factor with each other or with the transactions' 3, so every combination occurs.
  const configs = number % 2 === 0 ? {} : UNSYNCED_TOPIC;
  const type = (["classic", "consumer", "classic", "consumer", "share"] as const)[number % 5]!;
  const isMoved = number % 7 !== 0;
  const topic = { name, partitions: 1, replicationFactor: BROKER_COUNT, configs };
  await step(`create ${name}`, () => requestTopic(admin, topic, { ifNotExists: true }));
  await step(`write to ${name}`, () => write(kafka, name));
  await step(`read ${name}`, () => read(kafka, name));
  await step("run a transaction", () => transact(application, [name]));
  await (type === "share" ? useShareGroup(application) : useGroup(application, { type, topic: name }));
  if (isMoved) await step("remove a replica", () => removeFollower(application));
  await step(`delete ${name}`, () => requestDeletion(admin, name, { ifExists: true }));
}
