import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import type { TopicId } from "#base/ids.ts";
import { type AclRow, operations, patternTypes, permissions, resourceTypes } from "#contract/acls.ts";
import { type ScramMechanism, scramMechanismNames, scramMechanisms } from "#contract/users.ts";
import { saltedPasswordOf } from "#contract/verifier.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import { createTopics } from "#protocol/apis/19-create-topics.ts";
import { initProducerId } from "#protocol/apis/22-init-producer-id.ts";
import { createAcls } from "#protocol/apis/30-create-acls.ts";
import { alterUserScramCredentials } from "#protocol/apis/51-alter-user-scram-credentials.ts";
import { until } from "#testing/until.ts";
import { Site } from "../../../cli/up/testing/site.ts";
import { KafkaNode } from "../../harness/clients/kafka-node.ts";
import type { Command } from "../../harness/program.ts";
import { TOPICS, type World } from "./questions.ts";
import { RawClient } from "./raw-client.ts";

/** A cluster of one broker on which clients log in and users may do what ACLs allow. */
export interface Closed {
  readonly name: string;
  readonly bootstrap: string;
  stop(): Promise<void>;
}

const CLUSTER = `apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata: {name: closed}
spec:
  replicas: 1
  listeners: [{port: 9092, authentication: {}}]
  authorization: {}
`;

export const PASSWORD = "conformance-secret";

/** As `tidemark up -f` starts it. The first user's password is written into its file before. */
export async function tidemark(): Promise<Closed> {
  const site = new Site();
  const file = path.join(site.folder, "cluster.yaml");
  writeFileSync(file, CLUSTER);
  writeFileSync(path.join(site.folder, "admin-password"), PASSWORD, { mode: 0o600 });
  await site.up("-f", file).ready();
  return { name: "Tidemark", bootstrap: site.clusterFile().bootstrap, stop: () => site.dispose() };
}

/** A real one; `java` starts a program of its jars. */
export async function kafka(java: Command): Promise<Closed> {
  const folder = mkdtempSync(path.join(tmpdir(), "closed-kafka-"));
  const node = await KafkaNode.start(java, folder, { isClosed: true });
  const client = await RawClient.to(node.bootstrap);
  await setPassword(client, "admin");
  client.close();
  const stop = async (): Promise<void> => {
    await node.stop();
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  };
  return { name: "Kafka", bootstrap: node.closed, stop };
}

/** For each mechanism in a request of its own: Kafka takes one user once. */
export async function setPassword(client: RawClient, name: string): Promise<void> {
  for (const mechanism of scramMechanismNames) await setOne(client, name, mechanism);
}

async function setOne(client: RawClient, name: string, mechanism: ScramMechanism): Promise<void> {
  const { number } = scramMechanisms[mechanism];
  const upsertion = { name, mechanism: number, ...saltedPasswordOf(mechanism, PASSWORD, `salt of ${name}`) };
  const answer = await client.ask(alterUserScramCredentials, 0, { deletions: [], upsertions: [upsertion] });
  if (typeof answer === "string" || answer.results[0]?.errorCode !== 0)
    throw new Error(`no user ${name}: ${JSON.stringify(answer)}`);
}

export const rule = (said: Partial<AclRow>): AclRow => ({
  resourceType: "TOPIC",
  resourceName: "",
  patternType: "LITERAL",
  principal: "User:alice",
  host: "*",
  operation: "READ",
  permission: "ALLOW",
  ...said,
});

/** What alice may do; bob may do nothing. */
const RULES: readonly AclRow[] = [
  rule({ resourceName: "read" }),
  rule({ resourceName: "written", operation: "WRITE" }),
  rule({ resourceName: "secret", operation: "ALL" }),
  rule({ resourceName: "sec", patternType: "PREFIXED", operation: "ALL", permission: "DENY" }),
  rule({ resourceName: "alices-", patternType: "PREFIXED", operation: "CREATE" }),
  rule({ resourceType: "GROUP", resourceName: "g" }),
  rule({ resourceType: "GROUP", resourceName: "shares", operation: "ALL" }),
  rule({ resourceType: "GROUP", resourceName: "new", patternType: "PREFIXED" }),
  rule({ resourceName: "pre", patternType: "PREFIXED", principal: "User:carol" }),
  rule({ resourceName: "*", principal: "User:carol" }),
];

export async function createRules(client: RawClient, rules: readonly AclRow[]): Promise<void> {
  const creations = rules.map((row) => ({
    ...row,
    resourceType: resourceTypes[row.resourceType],
    resourcePatternType: patternTypes[row.patternType],
    operation: operations[row.operation],
    permissionType: permissions[row.permission],
  }));
  await client.ask(createAcls, 3, { creations });
}

/** The same on every cluster: topics, users, rules. */
export async function furnish({ bootstrap }: Closed): Promise<World> {
  const client = await RawClient.to(bootstrap);
  const login = await client.logIn("admin", PASSWORD);
  if (login !== 0) throw new Error(`the admin user cannot authenticate: ${login}`);
  for (const name of ["alice", "bob"]) await setPassword(client, name);
  const topics = TOPICS.map((name) => ({
    name,
    numPartitions: 1,
    replicationFactor: 1,
    assignments: [],
    configs: [],
  }));
  await client.ask(createTopics, 7, { topics, timeoutMs: 10_000, validateOnly: false });
  await createRules(client, RULES);
  const topicIds = await untilLed(client);
  await untilCoordinated(client);
  client.close();
  return { topicIds };
}

function untilLed(client: RawClient): Promise<Map<string, TopicId>> {
  return until("every topic has a leader", async () => {
    const answer = await client.ask(metadata, 12, {
      topics: TOPICS.map((name) => ({ name })),
      allowAutoTopicCreation: false,
      includeClusterAuthorizedOperations: false,
      includeTopicAuthorizedOperations: false,
    });
    if (typeof answer === "string") throw new Error(`the cluster is ${answer}`);
    const isLed = answer.topics.every(({ partitions }) => partitions.length > 0 && partitions[0]!.leaderId >= 0);
    return isLed && new Map(answer.topics.map(({ name, topicId }) => [name!, topicId]));
  });
}

/** A new Kafka takes a while until it has a coordinator for groups, and ids for producers. */
async function untilCoordinated(client: RawClient): Promise<void> {
  const asked = { key: "", keyType: 0, coordinatorKeys: ["g"] };
  const groups = [{ groupId: "g", topics: [] }];
  const answers = async (): Promise<boolean> => {
    const found = await client.ask(findCoordinator, 4, asked);
    const read = await client.ask(offsetFetch, 8, { groupId: "", topics: [], groups, requireStable: false });
    const id = await client.ask(initProducerId, 4, { transactionalId: null, transactionTimeoutMs: 1000 });
    if (typeof found === "string" || typeof read === "string" || typeof id === "string") return false;
    return found.coordinators[0]?.errorCode === 0 && read.groups[0]?.errorCode === 0 && id.errorCode === 0;
  };
  await until("the coordinators respond", answers);
}
