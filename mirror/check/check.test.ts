import { expect, test } from "@jest/globals";
import { parseAllDocuments } from "yaml";
import type { AclRow } from "#contract/acls.ts";
import { brokerConfigKeys, topicConfigKeys } from "#contract/config-keys.ts";
import { validateClusterConfig, validateTopicConfig } from "#contract/config-validation.ts";
import { type Resources, readResources } from "../../operator/resources/read.ts";
import { topicNameOf } from "../../operator/resources/topic.ts";
import { usernameOf } from "../../operator/resources/user.ts";
import { aclsOf } from "../../operator/resources/user-acls.ts";
import { findingsOf } from "./findings.ts";
import { manifestsOf } from "./manifests.ts";
import type { Selection, Survey } from "./survey.ts";
import type { SurveyedTopic } from "./topic-survey.ts";

const ALL: Selection = { topics: ["*"], groups: ["*"], copiesAcls: false };
const RETENTION = { "cleanup.policy": "delete", "retention.bytes": "-1", "retention.ms": "-1" };

const topic = (name: string, ownConfig = {}, changes: Partial<SurveyedTopic> = {}): SurveyedTopic => ({
  name,
  partitionCount: 3,
  replicationFactor: 2,
  records: 10,
  sizeBytes: 1000,
  config: { ...RETENTION, ...ownConfig },
  nonDefaultConfig: ownConfig,
  ownConfig,
  deniedOperations: [],
  messageFormat: 2,
  ...changes,
});

const survey = (changes: Partial<Survey>): Survey => ({
  clusterId: "old",
  brokerCount: 3,
  hasTopicIds: true,
  topics: [topic("orders")],
  hiddenTopics: [],
  hasSeveralLogDirs: false,
  idleTransactions: [],
  groups: [],
  connectGroups: [],
  omittedConnectTopics: [],
  compatibilityLevel: null,
  brokerConfig: {},
  acls: "disabled",
  usesIam: false,
  users: [],
  quotas: [],
  delegationTokenCount: 0,
  configuredGroups: [],
  telemetrySubscriptions: [],
  subjectCount: null,
  unread: [],
  ...changes,
});

const acl = (principal: string, changes: Partial<AclRow> = {}): AclRow => ({
  principal,
  resourceType: "TOPIC",
  resourceName: "orders",
  patternType: "LITERAL",
  host: "*",
  operation: "READ",
  permission: "ALLOW",
  ...changes,
});

const found = (changes: Partial<Survey>, selection = ALL): string[] =>
  findingsOf(survey(changes), selection).map(({ severity, reason, names }) => [severity, reason, ...names].join(" "));

test("a source needs a target that enforces ACLs, unless it is known to have no authorizer", () => {
  const needsAcls = (changes: Partial<Survey>): boolean => found(changes).includes("difference TargetOpen");
  expect([{}, { acls: [] }, { acls: null }, { usesIam: true }].map(needsAcls)).toEqual([false, true, true, true]);
});

const idle = (isHanging: boolean | null): Partial<Survey> => ({
  idleTransactions: [{ topic: "orders", partition: 1, startOffset: 7, isHanging }],
});

test.each<[Partial<Survey>, string[]]>([
  [{}, []],
  [{ topics: [] }, ["blocker NoMatch *"]],
  [{ topics: [topic("a", {}, { messageFormat: 1 })] }, ["blocker OldMessageFormat a"]],
  [{ topics: [topic("a", {}, { partitionCount: 5001 })] }, ["blocker TooManyPartitions a"]],
  [{ topics: [topic("a", {}, { records: null })] }, ["blocker PartitionUnavailable a"]],
  [{ topics: [topic("a", {}, { deniedOperations: ["READ"] })] }, ["blocker MissingPermission a"]],
  [{ topics: [topic("a", { "cleanup.policy": "archive" })] }, ["difference UnsupportedSetting a"]],
  [{ topics: [topic("a", { "retention.ms": "5", "min.insync.replicas": "1" })] }, []],
  [{ topics: ["a", "b"].map((name) => topic(name, { "flush.ms": "5" })) }, ["difference SettingNotCopied a b"]],
  [{ topics: [topic("a", { "flush.messages": "1" })] }, []],
  [{ topics: [topic("a", { "flush.messages": "10000" })] }, ["difference SettingNotCopied a"]],
  [{ topics: [topic("a", { "confluent.placement": "x" })] }, ["difference UnsupportedSetting a"]],
  [{ topics: [topic("a", { "remote.storage.enable": "true" })] }, ["difference TieredStorage a"]],
  [
    {
      topics: [topic("a", { "cleanup.policy": "compact", "delete.retention.ms": "100", "min.compaction.lag.ms": "0" })],
    },
    ["difference ShortTombstoneRetention a"],
  ],
  [idle(true), ["blocker HangingTransaction orders-1 at offset 7"]],
  [idle(null), ["unchecked IdleTransaction orders-1 at offset 7"]],
  [idle(false), []],
  [{ groups: [{ id: "app", type: "streams", isDenied: false }] }, ["difference StreamsGroup app"]],
  [{ connectGroups: ["workers"] }, ["difference ConnectCluster workers"]],
  [{ omittedConnectTopics: ["connect-offsets"] }, ["difference ConnectTopicNotSelected connect-offsets"]],
  [{ compatibilityLevel: "BACKWARD" }, []],
  [{ compatibilityLevel: "FULL" }, ["difference GlobalCompatibility"]],
  [{ delegationTokenCount: 2 }, ["difference DelegationTokens"]],
  [{ brokerConfig: { "allow.everyone.if.no.acl.found": "true" } }, ["difference FixedSetting"]],
  [{ brokerConfig: { "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer" } }, []],
])("the findings of source %# are those that matter for the move", (changes, expected) => {
  expect(found(changes)).toEqual(expected);
});

test("unreadable ACLs block the move only if they are to be copied", () => {
  const denied = { acls: null, unread: [{ subject: "ACLs", permission: "Describe on the cluster", error: "" }] };
  expect(found(denied)).toContain("unchecked MissingPermission");
  expect(found(denied, { ...ALL, copiesAcls: true })).toContain("blocker MissingPermission");
});

function manifests(changes: Partial<Survey>): Resources & { readonly text: string } {
  const source = { bootstrapServers: ["kafka:9092"], hasClientConfig: true, registryUrl: "https://schemas.test" };
  const text = manifestsOf(survey(changes), { clusterName: "new", selection: ALL, ...source });
  const rules = {
    Cluster: { names: [...brokerConfigKeys.keys()], validate: validateClusterConfig },
    Topic: { names: [...topicConfigKeys.keys()], validate: validateTopicConfig },
  };
  return { ...readResources([{ name: "manifests", text }], rules), text };
}

test("manifests omit a flush.messages other than 1", () => {
  const { cluster, topics } = manifests({
    topics: ["1", "10000"].map((value) => topic(`t${value}`, { "flush.messages": value })),
    brokerConfig: { "log.flush.interval.messages": "10000" },
  });
  expect([cluster!, ...topics].map(({ spec }) => spec.config ?? {})).toEqual([{}, { "flush.messages": "1" }, {}]);
});

test("manifests are valid and retain their topics and users, whatever these are called", () => {
  const topicNames = ["orders", "Orders", "orders_", "___", "no", "1e3", "0o17", "2024-01-01", "a".repeat(249)];
  const usernames = ["*", "CN=a, O=b #c", "null", "x: {y}"];
  const changes = {
    topics: topicNames.map((name) => topic(name, { "min.insync.replicas": "3", "confluent.placement": "x" })),
    users: [...usernames.slice(1), "admin", "line\n---\nkind: Secret"],
    acls: [acl("User:*", { resourceType: "GROUP", resourceName: "a\n\u202e\u0085'\"" })],
    brokerConfig: { "num.partitions": "6", "node.id": "1", "min.insync.replicas": "1" },
  };
  const { cluster, topics, users, text } = manifests(changes);
  expect(cluster?.spec).toMatchObject({ config: { "num.partitions": "6" }, mirror: { topics: ["*"] } });
  expect(Object.keys(cluster?.spec.config ?? {})).toEqual(["num.partitions"]);
  expect(topics.map(topicNameOf)).toEqual(topicNames);
  expect(users.map(usernameOf)).toEqual(usernames);
  expect(aclsOf(users[0]!.spec, "*")).toMatchObject(changes.acls);
  expect(new Set([...topics, ...users].map(({ spec }) => spec.deletionPolicy))).toEqual(new Set(["Retain"]));
  expect(new Set(topics.map(({ metadata }) => metadata.name)).size).toBe(topicNames.length);
  expect(text).toMatch(/^# - user admin: .*\n(#.*\n)*# - user line\\u000a---/m);
  const parsed = (version: "1.1" | "1.2"): unknown[] => parseAllDocuments(text, { version }).map((one) => one.toJS());
  expect(parsed("1.1")).toEqual(parsed("1.2"));
});

test("a User keeps its Denies when it has too many Allows, or another Deny that it cannot express", () => {
  const denial = acl("User:bob", { permission: "DENY" });
  const many = Array.from({ length: 40 }, (_, at) => acl("User:bob", { resourceName: `t${at}` }));
  for (const others of [many, [{ ...denial, resourceName: "t".repeat(300) }]]) {
    const { users } = manifests({ acls: [acl("User:*"), denial, ...others] });
    expect(users.flatMap((user) => aclsOf(user.spec, usernameOf(user)))).toEqual([acl("User:*"), denial]);
  }
});

test("an Allow is omitted if another principal's Deny restricts it and is omitted", () => {
  const denial = acl(`User:${"b".repeat(300)}`, { permission: "DENY" });
  const other = acl("User:*", { resourceName: "other" });
  const { users, text } = manifests({ acls: [acl("User:*"), other, denial] });
  expect(aclsOf(users[0]!.spec, "*")).toEqual([other]);
  expect(text).toContain('it would apply without "Deny READ on topic orders"');
});

test("an Allow is omitted if a group's Deny restricts it", () => {
  const { users, text } = manifests({ acls: [acl("User:alice"), acl("Group:interns", { permission: "DENY" })] });
  expect(users[0]?.spec.acls).toBeUndefined();
  expect(text).toContain('it would apply without "Deny READ on topic orders" of Group:interns');
});

test("a User gets no ACLs if one that denies something would be missing", () => {
  const denial = acl("User:alice", { permission: "DENY", resourceType: "GROUP", resourceName: "g".repeat(300) });
  const { users, text } = manifests({ acls: [acl("User:alice"), denial] });
  expect(users[0]?.spec.acls).toBeUndefined();
  expect(text).toContain("# - all ACLs of user alice");
});

test("a source with IAM and no ACLs is not taken for an open cluster", () => {
  expect(found({ usesIam: true })).toEqual([
    "difference IamPolicies",
    "difference TargetOpen",
    "unchecked HiddenNames",
  ]);
  const connection = { bootstrapServers: ["kafka:9098"], hasClientConfig: true, registryUrl: null };
  const manifests = manifestsOf(survey({ usesIam: true }), { clusterName: "shop", selection: ALL, ...connection });
  expect(manifests).toMatch(/IAM identities and policies.*serviceAccountAnnotations.*security: Secure/s);
});
