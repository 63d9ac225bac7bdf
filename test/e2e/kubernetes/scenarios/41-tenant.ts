import path from "node:path";
import { customResource } from "../../../harness/custom-resource.ts";
import { run as runToEnd, until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import { GROUP, type Kube, type Place } from "../kube.ts";

export const name = "a tenant with a Role in its namespace takes nothing that is not its own";

const command = path.join(import.meta.dirname, "../../../../cli/main.ts");
const CLUSTER = { namespace: "shared", name: "shared" };
const TENANT = "team";
const PERSON = "tenant";
const CEILING = 1_000_000;
const ADMIN_QUOTA = 5000;
const ALLOWED = { from: "Names", names: [TENANT], access: [{ topics: ["payments"], allow: ["Describe"] }] };
const LIMITS = [{ topicPrefixes: ["{namespace}."], maxPartitions: 6, maxQuotas: { producerByteRate: CEILING } }];

const ofTenant = (objectName: string): Place => ({ namespace: TENANT, name: objectName });

const RBAC = "rbac.authorization.k8s.io";
const role = [
  {
    apiVersion: `${RBAC}/v1`,
    kind: "Role",
    metadata: ofTenant(PERSON),
    rules: [{ apiGroups: [GROUP], resources: ["topics", "users"], verbs: ["*"] }],
  },
  {
    apiVersion: `${RBAC}/v1`,
    kind: "RoleBinding",
    metadata: ofTenant(PERSON),
    roleRef: { apiGroup: RBAC, kind: "Role", name: PERSON },
    subjects: [{ apiGroup: RBAC, kind: "User", name: PERSON }],
  },
];

const asTenant = (kube: Kube, args: readonly string[], input?: string): Promise<string> =>
  kube.kubectl([`--as=${PERSON}`, "--namespace", TENANT, ...args], input);

/** The tenant applies a resource, whose `Ready` must then have this reason. */
async function applied(
  kube: Kube,
  { kind = "Topic", object, spec = {} }: { kind?: "Topic" | "User"; object: string; spec?: object },
  reason: string,
): Promise<void> {
  const manifest = JSON.stringify(customResource(kind, ofTenant(object), { clusterRef: CLUSTER, ...spec }));
  await asTenant(kube, ["apply", "--filename=-"], manifest);
  const status = ["Serving", "InForce"].includes(reason) ? "True" : "False";
  await kube.condition(kind, ofTenant(object), { type: "Ready", status, reason, limitMs: 60_000 });
}

const asAdmin = ({ kubeconfigFile }: Kube, args: readonly string[], input = ""): Promise<string> => {
  const where = ["--cluster", `${CLUSTER.namespace}/${CLUSTER.name}`, "--kubeconfig", kubeconfigFile];
  return runToEnd(process.execPath, [command, ...args, ...where], { input });
};

/** Topic and User are applied with their Cluster, and are never Stalled while it starts. */
async function start(kube: Kube): Promise<void> {
  for (const namespace of [CLUSTER.namespace, TENANT]) await kube.makeNamespace(namespace);
  await kube.apply(
    ...role,
    customResource("Topic", ofTenant("own"), { clusterRef: CLUSTER, topicName: "team.own", partitions: 2 }),
    customResource("User", ofTenant("app"), {
      clusterRef: CLUSTER,
      access: [{ topics: ["team.own"], roles: ["Producer"] }],
    }),
    customResource("Cluster", CLUSTER, {
      replicas: 1,
      security: "Secure",
      storage: { ephemeral: true },
      allowedNamespaces: ALLOWED,
      topicDeletionDelay: "0s",
    }),
  );
  const stalled = new Set<string>();
  const areReady = async (): Promise<boolean> => {
    const both = [await kube.read("Topic", ofTenant("own")), await kube.read("User", ofTenant("app"))];
    const conditions = both.flatMap((one) => one?.status?.conditions ?? []).filter(({ status }) => status === "True");
    for (const { type, reason = "" } of conditions) if (type === "Stalled") stalled.add(reason);
    return conditions.filter(({ type }) => type === "Ready").length === both.length;
  };
  await until("the first Topic and User are ready", areReady, { limitMs: 120_000 });
  if (stalled.size > 0) throw new Error(`Stalled while the Cluster started: ${[...stalled].join(", ")}`);
  await kube.condition("Cluster", CLUSTER, { type: "Ready" });
}

async function takesNoTopic(kube: Kube): Promise<void> {
  await asAdmin(kube, ["topics", "create", "payments", "--partitions", "1"]);
  await asAdmin(kube, ["produce", "payments"], "paid\n");
  const released = { ...CLUSTER, name: "released" };
  await kube.apply(customResource("Topic", released, { clusterRef: CLUSTER, deletionPolicy: "Retain" }));
  await kube.condition("Topic", released, { type: "Ready" });
  await kube.kubectl(["--namespace", CLUSTER.namespace, "delete", `topic.${GROUP}/released`]);
  const spec = { partitions: 3, config: { "retention.ms": "1" } };
  for (const object of ["payments", "released"]) await applied(kube, { object, spec }, "AdoptionNotAllowed");
  await applied(kube, { object: "scratch", spec: { topicName: "team.scratch" } }, "Serving");
  await asTenant(kube, ["delete", `topics.${GROUP}`, "payments", "released", "scratch"]);
  let listed = "";
  const isOwnDeleted = async (): Promise<boolean> =>
    !(listed = await asAdmin(kube, ["topics", "list"])).includes("scratch");
  await until("the tenant's own topic is deleted", isOwnDeleted, { stepMs: 1000 });
  if (!/^payments +1 /m.test(listed) || !/^released +1 /m.test(listed))
    throw new Error(`topics: ${JSON.stringify(listed)}`);
  const read = await asAdmin(kube, ["consume", "payments"]);
  if (read !== "paid\n") throw new Error(`payments has ${JSON.stringify(read)}`);
}

async function staysWithinLimits(context: Context): Promise<void> {
  const { kube } = context;
  const allowedNamespaces = { limits: LIMITS, adoption: [{ namespaces: [TENANT], topics: ["released"] }] };
  await context.patch(`tmc/${CLUSTER.name}`, CLUSTER.namespace, { spec: { allowedNamespaces } });
  await kube.condition("Cluster", CLUSTER, { type: "Reconciled" });
  await applied(kube, { object: "released" }, "Serving");
  await applied(kube, { object: "payments" }, "AdoptionNotAllowed");
  await applied(kube, { object: "salaries" }, "NameNotAllowed");
  await applied(kube, { object: "team.wide", spec: { partitions: 4 } }, "PartitionLimitExceeded");
  await applied(kube, { object: "team.narrow", spec: { partitions: 3 } }, "Serving");
}

async function raisesNoQuota(kube: Kube): Promise<void> {
  await asAdmin(kube, ["quotas", "set", `producer_byte_rate=${ADMIN_QUOTA}`, "--user", `${TENANT}.slow`]);
  const spec = { quotas: { producerByteRate: 100 * CEILING } };
  for (const object of ["slow", "greedy"]) await applied(kube, { kind: "User", object, spec }, "InForce");
  const expected = { slow: ADMIN_QUOTA, greedy: CEILING, app: CEILING };
  const areExpected = async (): Promise<boolean> => {
    const listed = await asAdmin(kube, ["quotas", "list"]);
    const has = ([user, rate]: [string, number]): boolean =>
      new RegExp(`${TENANT}\\.${user}\\b.*\\b${rate}\\b`).test(listed);
    if (Object.entries(expected).every(has)) return true;
    throw new Error(JSON.stringify(listed));
  };
  await until("quotas are the administrator's, or the ceiling", areExpected, { limitMs: 20_000, stepMs: 1000 });
}

async function keepsNoUser(context: Context): Promise<void> {
  const { kube } = context;
  const spec = { deletionPolicy: "Retain", access: [{ topics: ["team.own"], allow: ["Read"] }] };
  await applied(kube, { kind: "User", object: "kept", spec }, "InForce");
  await asTenant(kube, ["delete", `users.${GROUP}`, "kept"]);
  const isListedIn = async (what: "users" | "acls"): Promise<boolean> =>
    (await asAdmin(kube, [what, "list"])).includes(`${TENANT}.kept`);
  if (!(await isListedIn("users"))) throw new Error("the user was not retained");
  const allowedNamespaces = { names: ["another-team"] };
  await context.patch(`tmc/${CLUSTER.name}`, CLUSTER.namespace, { spec: { allowedNamespaces } });
  const isRevoked = async (): Promise<boolean> => !(await isListedIn("users")) && !(await isListedIn("acls"));
  await until("the retained user of the removed tenant is revoked", isRevoked, { limitMs: 60_000, stepMs: 1000 });
}

export async function run(context: Context): Promise<string> {
  const { kube } = context;
  try {
    await start(kube);
    await takesNoTopic(kube);
    await staysWithinLimits(context);
    await raisesNoQuota(kube);
    await keepsNoUser(context);
    return "no adoption without a grant; prefix, partition limit, quota ceiling and the administrator's quota hold";
  } finally {
    await kube.kubectl(["delete", "namespace", CLUSTER.namespace, TENANT, "--ignore-not-found", "--wait=false"]);
  }
}
