import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import kafkajs from "kafkajs";
import { customResource } from "../../../harness/custom-resource.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import { NEWEST_RELEASE } from "../../../harness/releases.ts";
import type { Context } from "../context.ts";
import { earlierChart } from "../earlier.ts";
import { GROUP, isPodReady } from "../kube.ts";
import { adminCredentials } from "../secured-client.ts";
import { TeamClient } from "../team-client.ts";
import { bootstrapOf, selectorOf, step, TEAM_VALUES, Team, withFailureLogs } from "../teams.ts";
import { CHART_VALUES, stepToInstalled, WAIT } from "../version-changes.ts";

export const name = "after the steps for tenants, a rollback deletes no user or topic, and exposes no records";

const CLUSTER = { namespace: "platform-rollback", name: "teams" };
const OWNER = "invoicing";
const NEIGHBOUR = "shipping";

/** The owner's Topic, which the neighbour may read. */
const SHARED = `${OWNER}.invoices`;
/** A compacted topic that the owner's client creates. */
const CREATED = `${OWNER}.state`;
/** The administrator's topic under the owner's prefix. */
const FOREIGN = `${OWNER}.audit`;
/** The neighbour's Topic, whose name only `*` permits. */
const UNPREFIXED = "parcels";

const GROUP_ACCESS = { groups: ["{namespace}.*"] };
const OLD_LIMITS = { topicPrefixes: ["{namespace}."], maxPartitions: 20 };
const NEW_LIMITS = {
  replicationFactor: { max: 1 },
  topicConfig: [{ key: "unclean.leader.election.enable", values: ["false"] }],
  maxStorage: "100Mi",
  totalQuotas: { producerByteRate: 1_000_000 },
};
const ALLOWED_NOW = {
  from: "Names",
  selector: selectorOf(CLUSTER),
  access: [GROUP_ACCESS],
  limits: [
    { ...OLD_LIMITS, ...NEW_LIMITS },
    { namespaces: [NEIGHBOUR], topicPrefixes: ["*"] },
  ],
};
const ALLOWED_FOR_ROLLBACK = {
  from: "Names",
  names: [OWNER, NEIGHBOUR],
  access: [GROUP_ACCESS, { namespaces: [NEIGHBOUR], topics: [SHARED], allow: ["Read", "Describe", "DescribeConfigs"] }],
  // Without a replacement for `*`, the prefixes of the first entry would close the neighbour's topic.
  limits: [OLD_LIMITS, { namespaces: [NEIGHBOUR], topicPrefixes: ["{namespace}.", UNPREFIXED] }],
};

const SHARING = { partitions: 1, sharedWith: { read: [NEIGHBOUR] } };
const ON_PREFIX = { access: [{ topics: [`${OWNER}.*`], allow: ["All"] }] };

/**
 * `app` takes the steps. `unchanged` keeps its prefix ACL. `retained` has no User that could be changed. `auditor`
 * requests the foreign topic by its name.
 */
type User = "app" | "unchanged" | "retained" | "auditor" | "neighbour" | "admin";
type Readable = Readonly<Record<User, readonly string[]>>;

const READABLE_NOW: Readable = {
  app: [SHARED, CREATED],
  unchanged: [SHARED, CREATED],
  retained: [SHARED, CREATED],
  auditor: [],
  neighbour: [SHARED, UNPREFIXED],
  admin: [SHARED, CREATED, FOREIGN, UNPREFIXED],
};
/** ACLs on a prefix lapse. */
const READABLE_AFTER_ROLLBACK: Readable = { ...READABLE_NOW, unchanged: [], retained: [SHARED] };

interface Tenants {
  readonly owner: Team;
  readonly neighbour: Team;
  /** With the passwords from before the rollback. */
  readonly clients: Readonly<Record<User, TeamClient>>;
  /** The values in each topic. */
  readonly written: string[];
}

async function applyCluster({ kube }: Context, allowedNamespaces: object): Promise<void> {
  const storage = { size: "1Gi", deletionPolicy: "Delete" };
  // A delay would hide a deletion.
  const spec = { replicas: 1, security: "Secure", storage, topicDeletionDelay: "0s", allowedNamespaces };
  await kube.apply(customResource("Cluster", CLUSTER, spec));
  await kube.condition("Cluster", CLUSTER, { type: "Reconciled", limitMs: 180_000 });
}

async function createTopic(client: TeamClient, topic: string, cleanupPolicy: string): Promise<void> {
  const topics = [{ topic, numPartitions: 1, configEntries: [{ name: "cleanup.policy", value: cleanupPolicy }] }];
  const isNew = await client.admin((admin) => admin.createTopics({ topics, waitForLeaders: false }));
  if (!isNew) throw new Error(`topic ${topic} already exists`);
}

async function setUp(context: Context): Promise<Tenants> {
  const { kube } = context;
  const teamOf = (namespace: string): Team => new Team(kube, { namespace, cluster: CLUSTER });
  const [owner, neighbour] = [teamOf(OWNER), teamOf(NEIGHBOUR)];
  for (const team of [owner, neighbour]) await team.create().then(() => team.onboard());
  await kube.makeNamespace(CLUSTER.namespace);
  await applyCluster(context, ALLOWED_NOW);
  await owner.applyAndWait("Topic", SHARED, SHARING);
  await neighbour.applyAndWait("Topic", UNPREFIXED, { partitions: 1 });
  for (const user of ["app", "unchanged"]) await owner.applyAndWait("User", user, ON_PREFIX);
  await owner.applyAndWait("User", "retained", {
    deletionPolicy: "Retain",
    access: [{ topics: [SHARED, `${OWNER}.*`], allow: ["Read"] }],
  });
  // The name is still unused, so the operator grants this ACL.
  await owner.applyAndWait("User", "auditor", { access: [{ topics: [FOREIGN], allow: ["Read"] }] });
  await neighbour.applyAndWait("User", "app", {
    access: [
      { topics: [SHARED], allow: ["Read"] },
      { topics: [UNPREFIXED], allow: ["Read", "Write"] },
    ],
  });
  const clients = {
    app: await owner.clientOf("app"),
    unchanged: await owner.clientOf("unchanged"),
    retained: await owner.clientOf("retained"),
    auditor: await owner.clientOf("auditor"),
    neighbour: await neighbour.clientOf("app"),
    admin: new TeamClient(bootstrapOf(CLUSTER), await adminCredentials(kube, CLUSTER)),
  };
  await owner.kubectl(["delete", `users.${GROUP}`, "retained"]);
  await createTopic(clients.app, CREATED, "compact");
  await createTopic(clients.admin, FOREIGN, "delete");
  await owner.notReady("User", "auditor", "AccessNotAllowed");
  return { owner, neighbour, clients, written: [] };
}

/** Waits until each user reads all records of its `readable` topics, and is denied the other topics. */
async function expectReadable({ clients, written }: Tenants, readable: Readable, when: string): Promise<void> {
  for (const [user, client] of Object.entries(clients)) {
    for (const topic of READABLE_NOW.admin) {
      const expected = readable[user as User].includes(topic) ? written : null;
      const isExpected = async (): Promise<boolean> => {
        const values = await client.read(topic);
        if (isDeepStrictEqual(values, expected)) return true;
        throw new Error(values === null ? "it is denied" : `it reads [${values}]`);
      };
      const what = expected === null ? `is denied ${topic}` : `reads [${expected}] from ${topic}`;
      await until(`${when}, ${client.credentials.username} ${what}`, isExpected, { limitMs: 45_000, stepMs: 500 });
    }
  }
}

/** Every topic gets another record from its writer, and no user has more or less access than `readable`. */
async function expectAccess(tenants: Tenants, readable: Readable, when: string): Promise<void> {
  const { app, admin, neighbour } = tenants.clients;
  const writers = { [SHARED]: app, [CREATED]: app, [FOREIGN]: admin, [UNPREFIXED]: neighbour };
  for (const [topic, writer] of Object.entries(writers)) {
    // A broker that has just started may not lead the partition yet. A read can be repeated safely, unlike a write.
    await until(`${when}, ${writer.credentials.username} reads ${topic}`, () => writer.read(topic), { stepMs: 500 });
    await writer.write(topic, [{ key: when, value: when }]).catch((cause: unknown) => {
      throw new Error(`${when}, ${writer.credentials.username} cannot write to ${topic}: ${cause}`, { cause });
    });
  }
  tenants.written.push(when);
  await expectReadable(tenants, readable, when);
  const resource = { type: kafkajs.ConfigResourceTypes.TOPIC, name: CREATED, configNames: ["cleanup.policy"] };
  const { resources } = await admin.admin((one) =>
    one.describeConfigs({ resources: [resource], includeSynonyms: false }),
  );
  const policy = resources[0]?.configEntries[0]?.configValue;
  if (policy !== "compact") throw new Error(`${when}, ${CREATED} has cleanup.policy=${policy}`);
}

/** The steps of docs/how-to/upgrading.md. Each grant is replaced before it is removed. */
async function prepareRollback(context: Context, { owner }: Tenants): Promise<void> {
  await applyCluster(context, ALLOWED_FOR_ROLLBACK);
  await owner.applyAndWait("Topic", SHARED, { partitions: 1 });
  await owner.applyAndWait("Topic", CREATED, { deletionPolicy: "Retain" });
  // Under maxPartitions, release 0.7.0 grants no All, Create or Alter.
  const allow = ["Read", "Write", "Delete", "DescribeConfigs"];
  await owner.applyAndWait("User", "app", { access: [{ topics: [SHARED, CREATED], allow }] });
}

async function revertSteps(context: Context, { owner, clients }: Tenants): Promise<void> {
  await owner.applyAndWait("User", "app", ON_PREFIX);
  await owner.kubectl(["delete", `topics.${GROUP}`, CREATED]);
  await owner.applyAndWait("Topic", SHARED, SHARING);
  await applyCluster(context, ALLOWED_NOW);
  await createTopic(clients.app, `${OWNER}.later`, "delete");
}

async function expectRolled({ kube }: Context, { owner, neighbour }: Tenants, tag: string): Promise<void> {
  const isRolled = async (): Promise<boolean> => {
    const pod = await kube.brokerPod(CLUSTER, 0);
    const image = pod.spec?.containers[0]?.image ?? "";
    if (isPodReady(pod) && image.endsWith(`:${tag}`)) return true;
    const { conditions = [] } = (await kube.read("Cluster", CLUSTER))?.status ?? {};
    const reconciled = JSON.stringify(conditions.find(({ type }) => type === "Reconciled"));
    throw new Error(`its pod is ${pod.status?.phase} with ${image}, and the Cluster has ${reconciled}`);
  };
  await until(`the broker is ready with ${tag}`, isRolled, { limitMs: 180_000, stepMs: 500 });
  await kube.condition("Cluster", CLUSTER, { type: "Reconciled" });
  for (const topic of [SHARED, CREATED]) await owner.condition("Topic", topic);
  await neighbour.condition("Topic", UNPREFIXED);
  for (const team of [owner, neighbour]) await team.condition("User", "app");
  await owner.notReady("User", "auditor", "AccessNotAllowed");
}

/**
 * Lists the topics of every tenant user twice a second during `act`. An ACL that allows Read or Write also allows
 * Describe, so a topic that is not listed is closed. Returns the number of responses.
 */
async function whileForeignIsClosed({ clients }: Tenants, act: () => Promise<void>): Promise<number> {
  const { admin: _, ...tenantClients } = clients;
  const exposures: string[] = [];
  let responses = 0;
  let isOver = false;
  const watch = async (client: TeamClient): Promise<void> => {
    while (!isOver) {
      // The broker is unreachable while it restarts.
      const topics = await client.admin((admin) => admin.listTopics()).catch(() => null);
      if (topics !== null) responses++;
      if (topics?.includes(FOREIGN)) exposures.push(`${client.credentials.username} at ${new Date().toISOString()}`);
      await sleep(500);
    }
  };
  const acting = act().finally(() => (isOver = true));
  await Promise.allSettled([acting, ...Object.values(tenantClients).map(watch)]);
  if (exposures.length > 0) throw new Error(`${FOREIGN} was open ${exposures.length} times, first to ${exposures[0]}`);
  await acting;
  if (responses === 0) throw new Error("no tenant user could list topics");
  return responses;
}

interface Versions {
  readonly earlierTag: string;
  readonly currentTag: string;
  /** Helm's arguments. */
  readonly upgrade: readonly string[];
}

async function play(context: Context, { earlierTag, currentTag, upgrade }: Versions): Promise<string> {
  const tenants = await step("created the tenants", () => setUp(context));
  const { owner } = tenants;
  const responses = await whileForeignIsClosed(tenants, async () => {
    await expectAccess(tenants, READABLE_NOW, "at the start");
    await step("took the steps before a rollback", async () => {
      await prepareRollback(context, tenants);
      await expectAccess(tenants, READABLE_NOW, "after the steps");
    });
    await step(`rolled back to ${earlierTag}`, async () => {
      await context.helm(["rollback", context.release, ...WAIT]);
      await expectRolled(context, tenants, earlierTag);
      await owner.notReady("User", "unchanged", "AccessNotAllowed");
      await expectAccess(tenants, READABLE_AFTER_ROLLBACK, "after the rollback");
    });
    await step("upgraded again", async () => {
      await context.helm(upgrade);
      await expectRolled(context, tenants, currentTag);
      await owner.condition("User", "unchanged");
      await expectAccess(tenants, READABLE_NOW, "after the upgrade");
    });
    await step("reverted the steps", async () => {
      await revertSteps(context, tenants);
      await expectAccess(tenants, READABLE_NOW, "at the end");
    });
  });
  return (
    `every user and record remained; only ACLs on prefixes lapsed under ${earlierTag}, and returned; the foreign ` +
    `topic was in none of ${responses} listings`
  );
}

export async function run(context: Context): Promise<string> {
  const { kube, cluster: main, release } = context;
  // The Cluster of the other scenarios would be rolled four times.
  const pauseMain = (value: string | null): Promise<string> =>
    context.patch(`cluster/${main.name}`, main.namespace, {
      metadata: { annotations: { [`${GROUP}/pause-reconciliation`]: value } },
    });
  const installed = await stepToInstalled(context, "as installed");
  const upgrade = [...installed.args, ...TEAM_VALUES];
  const earlier = await step("built the earlier release", () => earlierChart(NEWEST_RELEASE));
  try {
    await pauseMain("true");
    await step("gave Helm a revision to roll back to", async () => {
      const values = ["--reset-values", "--set", [`image.tag=${earlier.tag}`, ...CHART_VALUES].join()];
      await context.helm(["upgrade", release, earlier.chart, ...values, ...WAIT]);
      await context.helm(upgrade);
    });
    const versions = { earlierTag: earlier.tag, currentTag: installed.tag, upgrade };
    return await withFailureLogs(context, "68", () => play(context, versions));
  } finally {
    const namespaces = [CLUSTER.namespace, OWNER, NEIGHBOUR];
    await kube.kubectl(["delete", "namespace", ...namespaces, "--ignore-not-found", "--wait=false"]);
    await context.helm(installed.args);
    await pauseMain(null);
  }
}
