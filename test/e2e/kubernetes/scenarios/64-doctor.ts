import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { parseAllDocuments } from "yaml";
import type { Report } from "../../../../cli/doctor/report.ts";
import { run as runToEnd, until } from "../../../harness/kubernetes/shell.ts";
import { ACCESS_KEY, BUCKET } from "../../../harness/object-store/s3-server.ts";
import { root } from "../../../harness/root.ts";
import { startBridgedStore } from "../bridged-store.ts";
import { freezeContainer, killContainer } from "../containers.ts";
import type { Context } from "../context.ts";
import { followDoctor } from "../doctor-fixes.ts";
import { doctorOf, namesWith } from "../doctor-runs.ts";
import { GROUP, type Kube, type Resource } from "../kube.ts";

export const name = "`doctor`'s fixes work as printed; production's example passes; two users collect bundles";
export { installSeaweedFs as download } from "../../../harness/object-store/seaweedfs.ts";

const CLUSTER = { namespace: "examined", name: "production" };
const { namespace } = CLUSTER;
const READER = "reader";
const RBAC = "rbac.authorization.k8s.io";
const PROFILE = "profiles/broker-1.cpuprofile";
const PROFILE_OPTIONS = ["--cpu-profile", "1", "--cpu-profile-duration", "2s"];
const BROKER_LOGS = [0, 1, 2].map((broker) => `logs/production-broker-${broker}.log`);

/** The example with a backup, as small as this machine needs it. */
function manifestsOf(endpoint: string): object[] {
  const example = readFileSync(path.join(root, "examples/production.yaml"), "utf8");
  const [cluster, topic] = parseAllDocuments(example).map((one) => one.toJS() as Resource) as [Resource, Resource];
  const changes = {
    replicas: 3,
    brokersPerNode: 1,
    storage: { ...(cluster.spec?.["storage"] as object), size: "1Gi" },
    resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "512Mi" } },
    objectStore: { endpoint, bucket: BUCKET, forcePathStyle: true, credentials: { secretName: "s3" } },
    backup: { autoRestore: true },
  };
  const stringData = { AWS_ACCESS_KEY_ID: ACCESS_KEY.accessKeyId, AWS_SECRET_ACCESS_KEY: ACCESS_KEY.secretAccessKey };
  return [
    { apiVersion: "v1", kind: "Secret", metadata: { namespace, name: "s3" }, stringData },
    { ...cluster, metadata: CLUSTER, spec: { ...cluster.spec, ...changes } },
    { ...topic, metadata: { ...topic.metadata, namespace }, spec: { ...topic.spec, partitions: 6 } },
  ];
}

/** Kubernetes' role `view` and Tidemark's resources, in one namespace: no Secrets, and no port forwarding. */
async function writeReaderKubeconfig(kube: Kube, file: string): Promise<void> {
  const metadata = { namespace, name: READER };
  const rules = [{ apiGroups: [GROUP], resources: ["clusters", "topics", "users"], verbs: ["get", "list"] }];
  const binding = (kind: string, role: string): object => ({
    apiVersion: `${RBAC}/v1`,
    kind: "RoleBinding",
    metadata: { namespace, name: role },
    roleRef: { apiGroup: RBAC, kind, name: role },
    subjects: [{ kind: "ServiceAccount", ...metadata }],
  });
  await kube.apply(
    { apiVersion: "v1", kind: "ServiceAccount", metadata },
    { apiVersion: `${RBAC}/v1`, kind: "Role", metadata, rules },
    binding("Role", READER),
    binding("ClusterRole", "view"),
  );
  const token = (await kube.kubectl(["--namespace", namespace, "create", "token", READER])).trim();
  const config = JSON.parse(kube.config.exportConfig()) as { users: { name: string }[] };
  const users = config.users.map((one) => ({ name: one.name, user: { token } }));
  writeFileSync(file, JSON.stringify({ ...config, users }), { mode: 0o600 });
}

const doctor = doctorOf(CLUSTER);

async function checksAsAdministrator({ kubeconfigFile }: Kube): Promise<void> {
  const passes = async (): Promise<boolean> => {
    const { code, json } = await doctor<Report>(kubeconfigFile);
    // The volumes share the machine's disk, which may be nearly full.
    const isDiskLow = namesWith(json, "failed") === "disk";
    const problems = JSON.stringify(json.checks.filter(({ result }) => result !== "passed"));
    assert.equal(code, isDiskLow ? 3 : 0, problems);
    // The scenarios install the chart without a PriorityClass, a FlowSchema or alerts.
    assert.equal(namesWith(json, "warning"), "operator flow-schema alerts", problems);
    return true;
  };
  await until("the example passes", passes, { limitMs: 60_000, stepMs: 5000 });
}

async function checksAsReader(kubeconfig: string): Promise<void> {
  const { code, json } = await doctor<Report>(kubeconfig);
  assert.equal(code, 4, JSON.stringify(json));
  assert.equal(namesWith(json, "passed"), "health security certificates backup resources", JSON.stringify(json));
}

/** The unpacked bundle: the exit code, the files that are missing, and a reader for the others. */
async function bundleOf(kube: Kube, kubeconfig: string, directory: string) {
  const file = path.join(mkdtempSync(path.join(directory, "bundle-")), "bundle.tar.gz");
  type Summary = { files: string[]; missing: { file: string; reason: string }[] };
  const { code, json } = await doctor<Summary>(kubeconfig, "--bundle", file, ...PROFILE_OPTIONS);
  await runToEnd("tar", ["--extract", "--strip-components=1", "--file", file], { folder: path.dirname(file) });
  const textOf = (entry: string): string => readFileSync(path.join(path.dirname(file), entry), "utf8");
  const everything = ["summary.json", ...json.files].map(textOf).join("\n");
  for (const { metadata, data = {} } of (await kube.core.listNamespacedSecret({ namespace })).items) {
    for (const [key, encoded] of Object.entries(data)) {
      const value = Buffer.from(encoded, "base64").toString();
      // A short value, such as a user's name or a mechanism, is not a secret.
      const parts = [encoded, ...value.split("\n")].filter((part) => /^[\w+/=-]{20,}$/.test(part));
      assert.ok(!parts.some((part) => everything.includes(part)), `the bundle has ${key} of ${metadata?.name}`);
    }
  }
  for (const log of BROKER_LOGS) assert.ok(textOf(log).includes('"level"'), `${log} has no log entry`);
  assert.ok(textOf("events.json").includes("production-broker-0"), "the bundle has no Event of a broker");
  return { code, ...json, textOf };
}

async function collectsAsAdministrator(kube: Kube, directory: string): Promise<number> {
  const before = await kube.brokerProcesses(CLUSTER);
  const { code, files, missing, textOf } = await bundleOf(kube, kube.kubeconfigFile, directory);
  assert.ok(code === 0 && missing.length === 0, `exit code ${code}, missing: ${JSON.stringify(missing)}`);
  assert.ok((JSON.parse(textOf(PROFILE)) as { samples: number[] }).samples.length > 0, "the profile has no samples");
  assert.ok(textOf("metrics/production-broker-0.txt").includes("tidemark_disk_bytes"), "the metrics are incomplete");
  assert.doesNotMatch(textOf("status.json"), /"(?:brokerVersion|from|to)": "\(omitted/, "the status is incomplete");
  assert.equal(await kube.brokerProcesses(CLUSTER), before, "a broker has restarted");
  return files.length;
}

async function collectsAsReader(kube: Kube, kubeconfig: string, directory: string): Promise<number> {
  const { code, files, missing } = await bundleOf(kube, kubeconfig, directory);
  assert.equal(code, 1, "the exit code does not report the missing profile");
  for (const denied of [PROFILE, "timeline.json", "metrics/production-broker-0.txt"]) {
    assert.ok(
      missing.some(({ file }) => file === denied),
      `${denied} is not listed as missing`,
    );
  }
  return files.length;
}

/** The commands try broker 0 first. */
async function worksWithFailedBroker(kube: Kube, directory: string): Promise<void> {
  const resume = await freezeContainer(await kube.brokerPod(CLUSTER, 0));
  try {
    await kube.condition("Cluster", CLUSTER, { type: "Degraded", limitMs: 60_000 });
    const { code, json } = await doctor<Report>(kube.kubeconfigFile);
    assert.ok(code === 3 && namesWith(json, "failed").startsWith("health"), JSON.stringify(json));
    assert.ok(namesWith(json, "passed").includes("min-isr"), JSON.stringify(json));
    const { missing } = await bundleOf(kube, kube.kubeconfigFile, directory);
    assert.equal(missing.map(({ file }) => file).join(), "metrics/production-broker-0.txt", JSON.stringify(missing));
  } finally {
    await resume();
  }
  await killContainer(await kube.brokerPod(CLUSTER, 0));
  // The freeze may have got the broker demoted, and it is then not ready.
  const hasRestarted = async (): Promise<boolean> => {
    const [container] = (await kube.brokerPod(CLUSTER, 0)).status?.containerStatuses ?? [];
    return container?.state?.running !== undefined && container.lastState?.terminated !== undefined;
  };
  await until("broker 0 has restarted", hasRestarted);
  const { textOf } = await bundleOf(kube, kube.kubeconfigFile, directory);
  assert.ok(textOf("logs/production-broker-0.previous.log").includes('"level"'), "the previous log has no entry");
}

export async function run(context: Context): Promise<string> {
  const { kube } = context;
  const followed = await followDoctor(context);
  const directory = mkdtempSync(path.join(tmpdir(), "tidemark-doctor-"));
  const readerKubeconfig = path.join(directory, "reader.kubeconfig");
  const store = await startBridgedStore();
  try {
    await kube.makeNamespace(namespace);
    await kube.apply(...manifestsOf(store.endpoint));
    await writeReaderKubeconfig(kube, readerKubeconfig);
    await kube.condition("Topic", { namespace, name: "orders" }, { type: "Ready", limitMs: 240_000 });
    await kube.condition("Cluster", CLUSTER, { type: "BackupReady", limitMs: 120_000 });
    await checksAsAdministrator(kube);
    await checksAsReader(readerKubeconfig);
    const all = await collectsAsAdministrator(kube, directory);
    const readable = await collectsAsReader(kube, readerKubeconfig, directory);
    // The profile must not have fenced or demoted its broker.
    await kube.condition("Cluster", CLUSTER, { type: "Degraded", status: "False", limitMs: 1000 });
    await worksWithFailedBroker(kube, directory);
    return `${followed}; ${all} files for the administrator, ${readable} for the read-only user, no value of a Secret`;
  } finally {
    await kube.core.deleteNamespace({ name: namespace });
    await store.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}
