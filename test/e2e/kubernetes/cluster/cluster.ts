/* Creates and deletes the kind cluster of the Kubernetes tests. */
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import path from "node:path";
import { missingForEngine, startEngine, stopEngine } from "../../../harness/docker/engine.ts";
import { downloadPrograms } from "../../../harness/docker/programs.ts";
import { type Binaries, ensureBinaries } from "../../../harness/kubernetes/binaries.ts";
import { configureDns } from "./dns.ts";
import { docker, dockerEnvironment, enterPrefix, inNetwork, usesOwnEngine } from "./docker.ts";
import { writeKindConfig } from "./kind-config.ts";
import { ensureNodeArchive, importNodeImage } from "./node-image/build.ts";
import {
  CLUSTER_LABEL,
  CLUSTER_NAME,
  CONTROL_PLANE,
  imageFile,
  kubeconfigFile,
  KUBERNETES_VERSION,
  nodes,
  stateFolder,
} from "../../../harness/kubernetes/settings.ts";
import {
  detachedPid,
  HarnessError,
  logFileOf,
  run,
  type Say,
  startDetached,
  stopDetached,
  timed,
} from "../../../harness/kubernetes/shell.ts";

const OFFICIAL_IMAGE = `kindest/node:v${KUBERNETES_VERSION}`;
const CREATE_LIMIT_MS = 15 * 60_000;
const logs = path.join(stateFolder, "logs");
/** The kubectl, helm and kind that `make kube-up` puts on the PATH. */
export const wrappersFolder = path.join(stateFolder, "kube-up-commands");

const kubectl = (binaries: Binaries, args: readonly string[]): Promise<string> =>
  inNetwork([binaries.at("kubectl"), `--kubeconfig=${kubeconfigFile}`, ...args]);

/** Downloads and builds everything that a cluster needs, and starts nothing. CI can do this ahead of the tests. */
export async function fillCache(say: Say): Promise<Binaries> {
  if (!(await usesOwnEngine())) return await ensureBinaries(say);
  const missing = missingForEngine();
  if (missing !== null) throw new HarnessError(`start Docker, or provide what the tests' own engine needs: ${missing}`);
  const binaries = await ensureBinaries(say);
  await Promise.all([downloadPrograms(say), ensureNodeArchive(say)]);
  return binaries;
}

/** Starts the tests' own Docker Engine if it is needed. Returns the name of the node image. */
export async function prepareEngine(say: Say): Promise<string> {
  const chosen = process.env["NODE_IMAGE"];
  if (!(await usesOwnEngine())) return chosen || OFFICIAL_IMAGE;
  await startEngine(stateFolder, say);
  const image = await importNodeImage(await ensureNodeArchive(say), say);
  if (chosen && chosen !== image) {
    throw new HarnessError(`the tests' own Docker Engine cannot pull ${chosen}: start Docker, or unset NODE_IMAGE`);
  }
  return image;
}

/** Whether exactly the cluster's own nodes exist, and all of them run `image` and are Ready. */
async function isUp(binaries: Binaries, image: string): Promise<boolean> {
  if (!existsSync(kubeconfigFile)) return false;
  const names = [CONTROL_PLANE, ...nodes.map(({ name }) => name)];
  const readiness = '{range .items[*]}{.metadata.name}={.status.conditions[?(@.type=="Ready")].status} {end}';
  try {
    const running = await docker([
      "ps",
      "--no-trunc",
      `--filter=label=${CLUSTER_LABEL}`,
      "--filter=status=running",
      "--format={{.Names}} {{.Image}}",
    ]);
    const found = await kubectl(binaries, ["get", "nodes", "--request-timeout=10s", `--output=jsonpath=${readiness}`]);
    const areRunning = names.every((name) => running.split("\n").includes(`${name} ${image}`));
    return areRunning && found === names.map((name) => `${name}=True `).join("");
  } catch {
    return false;
  }
}

/** Keeps the logs of one earlier cluster. */
function rotateLogs(): void {
  if (existsSync(logs)) {
    rmSync(`${logs}.previous`, { recursive: true, force: true });
    renameSync(logs, `${logs}.previous`);
  }
  mkdirSync(logs, { recursive: true });
}

async function create(binaries: Binaries, image: string): Promise<void> {
  // The final name marks a complete cluster, so a run that is killed before the rename is not built upon.
  const kubeconfig = `${kubeconfigFile}.new`;
  const options = [`--config=${writeKindConfig()}`, `--image=${image}`, `--kubeconfig=${kubeconfig}`, "--retain"];
  const logged = ["sh", "-c", 'exec "$@" >"$0" 2>&1', logFileOf("kind"), binaries.at("kind")];
  const startMs = performance.now();
  try {
    await inNetwork([...logged, "create", "cluster", ...options], { timeoutMs: CREATE_LIMIT_MS });
  } catch (cause) {
    await inNetwork([binaries.at("kind"), "export", "logs", `--name=${CLUSTER_NAME}`, logs]).catch(() => null);
    const isLate = performance.now() - startMs >= CREATE_LIMIT_MS;
    const failure = isLate ? `exceeded its time limit of ${CREATE_LIMIT_MS / 1000} s` : "could not create the cluster";
    throw new HarnessError(`kind ${failure}: see ${logFileOf("kind")}`, { cause });
  }
  const ask = (args: readonly string[]): Promise<string> => kubectl(binaries, [`--kubeconfig=${kubeconfig}`, ...args]);
  await configureDns(ask);
  await ask(["wait", "nodes", "--all", "--for=condition=Ready", "--timeout=100s"]);
  await ask(["--namespace=kube-system", "rollout", "status", "daemonset/kube-proxy", "--timeout=100s"]);
  renameSync(kubeconfig, kubeconfigFile);
}

function startInfrastructure(): void {
  const main = path.join(import.meta.dirname, "../infrastructure/main.ts");
  const [program, ...args] = [...enterPrefix(), process.execPath, main];
  startDetached("infrastructure", program, args, { ...dockerEnvironment(), TIDEMARK_KUBE_STATE: stateFolder });
}

/** Removes the containers with this cluster's label, so other kind clusters on the same engine remain. */
async function deleteCluster(): Promise<void> {
  for (const name of ["infrastructure", "cert-manager"]) stopDetached(name);
  rmSync(kubeconfigFile, { force: true });
  const listed = await docker(["ps", "--all", "--quiet", `--filter=label=${CLUSTER_LABEL}`]);
  if (listed !== "") await docker(["rm", "--force", "--volumes", ...listed.trim().split("\n")]);
}

/** Reuses a healthy cluster, and replaces any other. */
export async function bringUp(say: Say): Promise<Binaries> {
  const binaries = await fillCache(say);
  const image = await prepareEngine(say);
  if (!(await isUp(binaries, image))) {
    await deleteCluster();
    rotateLogs();
    await timed(say, `created a kind cluster from ${image}`, () => create(binaries, image));
  }
  if (detachedPid("infrastructure") === null) startInfrastructure();
  return binaries;
}

/** Removes everything except the logs, also after a run that was killed. */
export async function tearDown(): Promise<void> {
  for (const name of ["infrastructure", "cert-manager"]) stopDetached(name);
  if (!(await usesOwnEngine())) await deleteCluster();
  await stopEngine(stateFolder);
  const files = ["kind.json", "audit-policy.json", "scenarios.kubeconfig", "pods.hosts"].map((name) =>
    path.join(stateFolder, name),
  );
  for (const file of [...files, imageFile, kubeconfigFile, `${kubeconfigFile}.new`, wrappersFolder]) {
    rmSync(file, { recursive: true, force: true });
  }
}

/** Imports an image archive into a node's containerd. Unlike `kind load`, this also works for an added node. */
export async function importImage(node: string, file: string): Promise<void> {
  const command = ["docker", "exec", "--interactive", node, "ctr", "--namespace=k8s.io", "images", "import", "-"];
  await run("sh", ["-c", 'exec "$@" <"$0"', file, ...command], {
    environment: dockerEnvironment(),
    timeoutMs: 180_000,
  });
}

export async function importEverywhere(file: string): Promise<void> {
  if (!existsSync(file)) throw new HarnessError(`${file}: no such file`);
  await Promise.all(nodes.map(({ name }) => importImage(name, file)));
}
