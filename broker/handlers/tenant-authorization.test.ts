import { beforeEach, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { NO_TOPIC_ID } from "#base/ids.ts";
import type { AclRow, Operation } from "#contract/acls.ts";
import type { TopicRow } from "#contract/rows.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { createTopics } from "#protocol/apis/19-create-topics.ts";
import { deleteTopics } from "#protocol/apis/20-delete-topics.ts";
import { describeAcls } from "#protocol/apis/29-describe-acls.ts";
import { createPartitions } from "#protocol/apis/37-create-partitions.ts";
import { incrementalAlterConfigs } from "#protocol/apis/44-incremental-alter-configs.ts";
import { ANONYMOUS, Client } from "../security/access-control.ts";
import { idOf, TestBroker } from "../testing/test-broker.ts";

const ownerIn = (namespace: string) => ({ namespace, name: "a", uid: "a", deletionPolicy: "Delete" }) as const;
const aclOn = (resourceName: string, more: Partial<AclRow> = {}): AclRow => ({
  resourceType: "TOPIC",
  resourceName,
  patternType: "LITERAL",
  principal: ANONYMOUS,
  host: "*",
  operation: "ALL",
  permission: "ALLOW",
  ...more,
});
const PREFIX = aclOn("team.", { patternType: "PREFIXED", condition: { namespace: "team", prefix: "team." } });
const SHARED = aclOn("other.out", { condition: { namespace: "team" } });

let broker: TestBroker;
let client: Client;

/** The anonymous user stands for a user of namespace team. */
function begin(superUsers: string[] = []): void {
  broker = new TestBroker({ authorization: { superUsers, mode: "Enforce" } });
  const user = { name: "ANONYMOUS", verifiers: {}, owner: ownerIn("team"), conditionalAcls: [SHARED, PREFIX] };
  broker.apply({ security: { decoyKey: "d", users: [user], acls: [] } });
  client = new Client(broker.context.access!, { principal: ANONYMOUS, host: "h" });
}

const putTopic = (id: number, row: Partial<TopicRow> & { name: string }): void =>
  broker.apply({ topics: [{ topicId: idOf(id), config: {}, partitionCount: 1, ...row }] });

const OPERATIONS: readonly Operation[] = ["READ", "WRITE", "DESCRIBE", "DELETE"];
const allowedOn = (name: string): Operation[] => OPERATIONS.filter((one) => client.rights.allows(one, "TOPIC", name));

beforeEach(() => begin());

test.each([{}, { madeIn: "other" }, { owner: ownerIn("team") }])(
  "a name under the tenant's prefix is closed from the row of a foreign topic on: %j",
  (origin) => {
    expect(allowedOn("team.a")).toEqual(OPERATIONS);
    putTopic(1, { name: "team.a", ...origin });
    putTopic(2, { name: "team.b", madeIn: "team" });
    expect([allowedOn("team.a"), allowedOn("team.b")]).toEqual([[], OPERATIONS]);
  },
);

test("an unconditional ACL still opens a foreign topic, and a Deny still closes an own one", () => {
  putTopic(1, { name: "team.a" });
  putTopic(2, { name: "team.b", madeIn: "team" });
  const acls = [aclOn("team.a", { operation: "READ" }), aclOn("team.b", { permission: "DENY" })];
  broker.apply({ security: { decoyKey: "d", users: [], acls } });
  expect([allowedOn("team.a"), allowedOn("team.b")]).toEqual([["READ", "DESCRIBE"], []]);
});

test("the ACL on a Topic's own topic does not pass to the next topic of that name", () => {
  const acls = [aclOn("orders", { condition: { namespace: "team", isOwnTopic: true } })];
  broker.apply({ security: { decoyKey: "d", users: [], acls } });
  putTopic(1, { name: "orders", madeIn: "team" });
  expect(client.rights.allowsUnconditionally("READ", "TOPIC", "orders")).toBe(true);
  broker.apply({ deletions: [{ topicId: idOf(1), name: "orders", waitingFor: [] }] });
  expect(allowedOn("orders")).toEqual([]);
  putTopic(2, { name: "orders" });
  expect(allowedOn("orders")).toEqual([]);
});

test("a share opens only its operations, and only while the topic's row has it", () => {
  expect(allowedOn("other.out")).toEqual([]);
  const topic = { name: "other.out", madeIn: "other", owner: ownerIn("other") };
  const allowed = [{ read: ["team"] }, { write: ["team"] }, { read: ["third"] }].map((shares) => {
    putTopic(1, { ...topic, shares });
    return allowedOn(topic.name);
  });
  expect(allowed).toEqual([["READ", "DESCRIBE"], ["WRITE", "DESCRIBE"], []]);
});

test("DescribeAcls names the tenant of a conditional ACL, so that a mirror does not copy it", async () => {
  begin([ANONYMOUS]);
  const any = { resourceNameFilter: null, principalFilter: null, hostFilter: null };
  const filter = { ...any, resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 };
  const described = await Promise.all([1, 3].map((version) => broker.connect().request(describeAcls, version, filter)));
  const tenants = described.map(({ resources }) => resources.flatMap(({ acls }) => acls.map(({ tenant }) => tenant)));
  expect(tenants).toEqual([
    ["", ""],
    ["team", "team"],
  ]);
});

async function changeTopics(): Promise<unknown[]> {
  const connection = broker.connect();
  const name = "team.a";
  const wanted = { name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
  await connection.request(createTopics, 7, { topics: [wanted], timeoutMs: 1000 });
  const included = { includeClusterAuthorizedOperations: false, includeTopicAuthorizedOperations: false };
  await connection.request(metadata, 12, { topics: [{ name }], allowAutoTopicCreation: true, ...included });
  await connection.request(createPartitions, 3, {
    topics: [{ name, count: 2, assignments: null }],
    timeoutMs: 1000,
    validateOnly: false,
  });
  const resources = [{ resourceType: 2, resourceName: name, configs: [] }];
  await connection.request(incrementalAlterConfigs, 1, { resources, validateOnly: false });
  await connection.request(deleteTopics, 6, {
    topics: [{ name, topicId: NO_TOPIC_ID }],
    topicNames: [],
    timeoutMs: 1000,
  });
  return broker.asked.map((request) => ("requester" in request ? request.requester : null));
}

test("every request that creates or changes a topic names the tenant", async () => {
  const [creation, change] = [{ namespace: "team" }, { namespace: "team", ownTopics: ["team.a"] }];
  expect(await changeTopics()).toEqual([creation, creation, change, change, change]);
});

test("a superuser is no tenant", async () => {
  begin([ANONYMOUS]);
  expect(await changeTopics()).toEqual(Array(5).fill(undefined));
});

test("a deletion by an id that the broker does not know is not sent to the controller", async () => {
  const { responses } = await broker
    .connect()
    .request(deleteTopics, 6, { topics: [{ name: null, topicId: idOf(9) }], topicNames: [], timeoutMs: 1 });
  expect([responses[0]?.errorCode, broker.asked]).toEqual([kafkaErrors.UNKNOWN_TOPIC_ID, []]);
});
