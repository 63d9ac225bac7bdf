import { readFileSync } from "node:fs";
import { get } from "node:https";
import path from "node:path";
import { text } from "node:stream/consumers";
import { parseAllDocuments } from "yaml";
import { customResource } from "../../../harness/custom-resource.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import { root } from "../../../harness/root.ts";
import { killContainer } from "../containers.ts";
import { type Context, figuresOf } from "../context.ts";
import { GROUP } from "../kube.ts";
import type { Load } from "../load.ts";
import { streamsJars, withStreams } from "../streams/application.ts";
import { isRejected, type TeamClient } from "../team-client.ts";
import { bootstrapOf, brokerHostOf, selectorOf, step, TEAM_VALUES, Team, withFailureLogs } from "../teams.ts";
import { stepToInstalled } from "../version-changes.ts";

export const name = "two teams are onboarded by a label; one runs Kafka Streams, shares and exceeds its budget";

export const download = streamsJars;

const CLUSTER = { namespace: "platform", name: "production" };
const BUDGET_MIB = 32;
const USAGE = `tidemark-usage.${CLUSTER.namespace}.${CLUSTER.name}`;

/** The team that runs Kafka Streams, and its topics. */
const OWNER = "analytics";
const INPUT = `${OWNER}.words`;
const OUTPUT = `${OWNER}.counts`;
const ARCHIVE = `${OWNER}.archive`;
const APPLICATION_ID = `${OWNER}.word-count`;
/** The team that reads the output, and writes to its own topic throughout. */
const NEIGHBOUR = "checkout";
const ORDERS = `${NEIGHBOUR}.orders`;

const PARTITIONS = 2;
/** The input, the output, the repartition topic, the changelog topic, and one of the archive. */
const OWNER_PARTITIONS = 4 * PARTITIONS + 1;
const WORDS = ["ebb", "flood", "neap", "spring", "slack", "surge"];
const REPEATS_PER_ROUND = 10;
const COUNT_SCHEMA = { type: "object", properties: { word: { type: "string" }, count: { type: "integer" } } };

interface Teams {
  readonly owner: Team;
  readonly neighbour: Team;
}

interface ProductionSpec {
  readonly resources: object;
  readonly config: object;
  readonly allowedNamespaces: { readonly names: string[]; readonly limits: object[] };
}

/** examples/production.yaml with three small brokers, a small budget, a schema registry, and a selector. */
function clusterManifest(): object {
  const [example] = parseAllDocuments(readFileSync(path.join(root, "examples/production.yaml"), "utf8"));
  const { resources: _, ...spec } = (example!.toJS() as { spec: ProductionSpec }).spec;
  const { names: __, limits, ...allowed } = spec.allowedNamespaces;
  return customResource("Cluster", CLUSTER, {
    ...spec,
    replicas: 3,
    brokersPerNode: 1,
    storage: { ephemeral: true },
    http: { schemaRegistry: {} },
    config: { ...spec.config, "offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3 },
    allowedNamespaces: {
      ...allowed,
      selector: selectorOf(CLUSTER),
      limits: limits.map((entry) => ({ ...entry, maxStorage: `${BUDGET_MIB}Mi` })),
    },
  });
}

/** The teams apply everything first. The label is the administrator's only step. */
async function onboard({ kube }: Context, { owner, neighbour }: Teams): Promise<void> {
  await kube.makeNamespace(CLUSTER.namespace);
  await kube.apply(clusterManifest());
  for (const team of [owner, neighbour]) await team.create();
  for (const topic of [INPUT, OUTPUT]) await owner.apply("Topic", topic, { partitions: PARTITIONS });
  await owner.apply("Topic", ARCHIVE, { partitions: 1 });
  const prefix = [`${OWNER}.*`];
  await owner.apply("User", "app", {
    access: [{ topics: prefix, groups: prefix, transactionalIds: prefix, allow: ["All"] }],
  });
  const versions = [{ schema: JSON.stringify(COUNT_SCHEMA) }];
  await owner.apply("Schema", `${OUTPUT}-value`, { schemaType: "JSON", versions });
  await neighbour.apply("Topic", ORDERS, { partitions: PARTITIONS });
  await neighbour.apply("User", "app", { access: [{ topics: [ORDERS], roles: ["Producer", "Consumer"] }] });
  await neighbour.apply("User", "reader", {
    access: [{ topics: [OUTPUT], groups: [`${NEIGHBOUR}.*`], roles: ["Consumer"] }],
  });
  const listing = await owner.kubectl(["get", `clusters.${GROUP}`]).catch(String);
  if (!listing.includes("forbidden")) throw new Error(`a team must not list Clusters, but got: ${listing}`);
  await kube.condition("Cluster", CLUSTER, { type: "Reconciled", limitMs: 180_000 });
  await owner.notReady("Topic", INPUT, "NamespaceNotAllowed");

  for (const team of [owner, neighbour]) await team.onboard();
  for (const topic of [INPUT, OUTPUT, ARCHIVE]) await owner.condition("Topic", topic);
  await neighbour.condition("Topic", ORDERS);
  for (const team of [owner, neighbour]) await team.condition("User", "app");
}

async function expectLimitedCreation(app: TeamClient): Promise<void> {
  const topics = [{ topic: `${OWNER}.fragile`, numPartitions: 1, replicationFactor: 1 }];
  const creation = app.admin((admin) => admin.createTopics({ topics, waitForLeaders: false }));
  if (!(await isRejected("POLICY_VIOLATION", creation))) throw new Error("a client created a topic with one replica");
}

async function share({ owner, neighbour }: Teams): Promise<TeamClient> {
  await neighbour.notReady("User", "reader", "AccessNotAllowed");
  const reader = await neighbour.clientOf("reader");
  if ((await reader.read(OUTPUT)) !== null) throw new Error(`${OUTPUT} was readable before it was shared`);
  await owner.applyAndWait("Topic", OUTPUT, { partitions: PARTITIONS, sharedWith: { read: [NEIGHBOUR] } });
  await neighbour.condition("User", "reader");
  if (!(await isRejected("TOPIC_AUTHORIZATION_FAILED", reader.write(OUTPUT, [{ value: "{}" }])))) {
    throw new Error(`a share for reading allowed a write to ${OUTPUT}`);
  }
  return reader;
}

/** The neighbour reads the schema of the shared topic, with the URL and the credentials in its Secret. */
async function expectSchema({ owner, neighbour }: Teams): Promise<void> {
  const { status } = await owner.condition("Schema", `${OUTPUT}-value`);
  const secret = await neighbour.secretOf("reader");
  const url = new URL(`/subjects/${OUTPUT}-value/versions/1`, secret("schema.registry.url"));
  const options = {
    hostname: brokerHostOf(CLUSTER),
    servername: url.hostname,
    ca: secret("ca.crt"),
    auth: secret("basic.auth.user.info"),
    signal: AbortSignal.timeout(30_000),
  };
  const body = await new Promise<string>((resolve, reject) => {
    get(url, options, (response) => resolve(text(response))).once("error", reject);
  });
  const { id } = JSON.parse(body) as { id?: number };
  if (id === undefined || id !== status?.["latestId"]) {
    throw new Error(`the registry returned ${body}, and the Schema has the status ${JSON.stringify(status)}`);
  }
}

/** Writes one round of words. The reader must then find each count of all rounds exactly once. */
async function countWords({ app, reader }: { app: TeamClient; reader: TeamClient }, round: number): Promise<void> {
  const words = WORDS.flatMap((value) => Array.from({ length: REPEATS_PER_ROUND }, () => ({ value })));
  await app.write(INPUT, words);
  const counts = WORDS.flatMap((word) =>
    Array.from({ length: round * REPEATS_PER_ROUND }, (_, index) => JSON.stringify({ word, count: index + 1 })),
  );
  await reader.expectCommitted({ topic: OUTPUT, groupId: `${NEIGHBOUR}.round-${round}` }, counts);
}

async function expectInternalTopics(app: TeamClient): Promise<void> {
  const topics = await app.admin((admin) => admin.listTopics());
  const expected = ["repartition", "changelog"].map((kind) => `${APPLICATION_ID}-counts-${kind}`);
  if (!expected.every((topic) => topics.includes(topic))) throw new Error(`expected ${expected} among ${topics}`);
}

interface Report {
  readonly limits: { readonly maxStorageBytes?: number };
  readonly usage: { readonly partitions: number; readonly storageState: string };
}

/** Waits until the team reads this usage in its own namespace. */
async function expectUsage(team: Team, expected: Report["usage"]): Promise<void> {
  const isReported = async (): Promise<boolean> => {
    const json = await team.kubectl(["get", `configmap/${USAGE}`, "--output=jsonpath={.data.report\\.json}"]);
    const { limits, usage } = JSON.parse(json) as Report;
    const hasUsage = usage.partitions === expected.partitions && usage.storageState === expected.storageState;
    if (hasUsage && limits.maxStorageBytes === BUDGET_MIB * 1024 ** 2) return true;
    throw new Error(JSON.stringify({ usage, limits }));
  };
  await until(`team ${team.namespace} sees ${JSON.stringify(expected)}`, isReported, { limitMs: 90_000, stepMs: 1000 });
}

async function expectEvent(team: Team, reason: string): Promise<void> {
  const isListed = async (): Promise<boolean> => {
    const reasons = await team.kubectl(["get", "events", "--output=jsonpath={.items[*].reason}"]);
    if (reasons.split(" ").includes(reason)) return true;
    throw new Error(`its Events are: ${reasons}`);
  };
  await until(`team ${team.namespace} sees the Event ${reason}`, isListed, { limitMs: 30_000, stepMs: 1000 });
}

async function exceedBudget({ owner, neighbour }: Teams, app: TeamClient): Promise<void> {
  const value = Buffer.alloc(512 * 1024);
  let writtenBytes = 0;
  const isFull = async (): Promise<boolean> => {
    if (await isRejected("KAFKA_STORAGE_ERROR", app.write(ARCHIVE, [{ value }]))) return true;
    writtenBytes += value.length;
    throw new Error(`${writtenBytes} bytes were accepted, with three replicas`);
  };
  await until(`writes to ${ARCHIVE} are rejected`, isFull, { limitMs: 60_000, stepMs: 250 });
  await expectUsage(owner, { partitions: OWNER_PARTITIONS, storageState: "Exceeded" });
  await expectEvent(owner, "StorageExceeded");
  await expectUsage(neighbour, { partitions: PARTITIONS, storageState: "Normal" });
}

async function failOver({ kube, operatorNamespace }: Context, { neighbour }: Teams, app: TeamClient): Promise<void> {
  const holder = await kube.leaseHolder(operatorNamespace);
  await killContainer(await kube.activeOperator(operatorNamespace));
  const hasMoved = async (): Promise<boolean> => ![holder, ""].includes(await kube.leaseHolder(operatorNamespace));
  await until("another operator holds the Lease", hasMoved);
  // Only an active controller creates a topic.
  await neighbour.applyAndWait("Topic", `${NEIGHBOUR}.refunds`, { partitions: 1 });
  if (!(await isRejected("KAFKA_STORAGE_ERROR", app.write(INPUT, [{ value: "rejected" }])))) {
    throw new Error(`${INPUT} accepted a write after the failover, although its team exceeds the budget`);
  }
}

async function recover({ owner }: Teams): Promise<void> {
  await owner.applyAndWait("Topic", ARCHIVE, { partitions: 1, config: { "retention.ms": "1000" } });
  await expectUsage(owner, { partitions: OWNER_PARTITIONS, storageState: "Normal" });
  await expectEvent(owner, "StorageRecovered");
}

/** Everything that the owner does while the neighbour's `load` runs. */
async function useCluster(context: Context, teams: Teams, load: Load): Promise<void> {
  const { owner } = teams;
  const app = await owner.clientOf("app");
  await expectLimitedCreation(app);
  const reader = await step("shared the output", () => share(teams));
  await step("read the schema", () => expectSchema(teams));
  const streams = {
    properties: (await owner.secretOf("app"))("client.properties"),
    bootstrap: bootstrapOf(CLUSTER),
    hostsFile: context.hostsFile,
    applicationId: APPLICATION_ID,
    input: INPUT,
    output: OUTPUT,
  };
  await withStreams(streams, async () => {
    await step("counted words with Kafka Streams", () => countWords({ app, reader }, 1));
    await expectInternalTopics(app);
    await step("exceeded the budget", () => exceedBudget(teams, app));
    await load.goesOn();
    await step("replaced the operator", () => failOver(context, teams, app));
    await load.goesOn();
    await step("recovered by a lower retention", () => recover(teams));
    await step("counted more words", () => countWords({ app, reader }, 2));
  });
}

async function play(context: Context): Promise<string> {
  const teamOf = (namespace: string): Team => new Team(context.kube, { namespace, cluster: CLUSTER });
  const teams = { owner: teamOf(OWNER), neighbour: teamOf(NEIGHBOUR) };
  await step("onboarded the teams", () => onboard(context, teams));
  const { load, errors } = await (await teams.neighbour.clientOf("app")).startLoad(ORDERS, PARTITIONS);
  let figures: string;
  try {
    await useCluster(context, teams, load);
    await load.goesOn();
  } finally {
    figures = figuresOf(await load.stop());
  }
  if (errors.size > 0) throw new Error(`writes of team ${NEIGHBOUR} failed: ${[...errors].join("; ")}`);
  await context.check(load.target, load.ackedOf());
  return `every count was read once; the budget held across a failover; the other team had no error, ${figures}`;
}

export async function run(context: Context): Promise<string> {
  const { args: asInstalled } = await stepToInstalled(context, "as installed");
  try {
    await context.helm([...asInstalled, ...TEAM_VALUES]);
    return await withFailureLogs(context, "67", () => play(context));
  } finally {
    const namespaces = [CLUSTER.namespace, OWNER, NEIGHBOUR];
    await context.kube.kubectl(["delete", "namespace", ...namespaces, "--ignore-not-found", "--wait=false"]);
    await context.helm(asInstalled);
  }
}
