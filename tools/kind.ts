/*
 * Tidemark on a Kubernetes of three nodes with kind: `node tools/kind.ts OUT.tar NAME:TAG`. It creates the cluster,
 * loads the image, installs the chart, applies the quickstart, sends a record through it and runs `helm test`.
 * Then it kills and restarts brokers and operator while records are written. With KUBECONFIG set that cluster is used:
 * unless it is a kind cluster, its nodes must be able to pull the image. NODE_IMAGE replaces kind's default
 * node image.
 */
import { existsSync } from "node:fs";
import path from "node:path";
import { createInterface } from "node:readline";
import { parseArgs } from "node:util";
import { until } from "#testing/until.ts";
import { BUILD_FLAGS, buildImage } from "./image/build.ts";
import { architecturesOf, builderFor, runningEngine, thisHost } from "./image/builders.ts";
import { print, run, runTarget } from "./image/commands.ts";
import { BROKER_SELECTOR, cliArguments, hurt, WAIT } from "./kind-faults.ts";

const NAME = "tidemark";
const root = path.resolve(import.meta.dirname, "..");
const quickstart = path.join(root, "examples", "quickstart.yaml");

/** The control plane has no taint, so that each of the three brokers gets its own node. */
const NODES = `kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
nodes:
  - role: control-plane
    kubeadmConfigPatches: ["{ kind: InitConfiguration, nodeRegistration: { taints: [] } }"]
  - role: worker
  - role: worker
`;

const OPEN_QUICKSTART = "if this fails because the Cluster quickstart is open, set its spec.security to Secure";

export interface Step {
  readonly command: string;
  readonly args: readonly string[];
  readonly input?: string;
  /** Printed before the command. */
  readonly note?: string;
  /** The command is repeated until this accepts its output. */
  readonly awaited?: { readonly what: string; isIn(output: string): boolean };
}

export interface KindOptions {
  /** The image, as one archive. */
  readonly archive: string;
  /** Its name with its tag. */
  readonly reference: string;
  /** Where kubectl and helm find the cluster. */
  readonly kubeconfig: string;
  /** Whether kind is to make the cluster. */
  readonly makesCluster: boolean;
  /** Whether kind has one of our name already. */
  readonly isThere: boolean;
  /** The context of the user's kubeconfig. Every command names it, because the current context can change. */
  readonly context?: string | undefined;
  /** The node image of a new cluster; empty for kind's default. */
  readonly nodeImage?: string;
}

type Target = Pick<KindOptions, "kubeconfig" | "context">;

const flagsOf = ({ kubeconfig, context }: Target, contextFlag = "--context"): string[] => [
  // Only the variable KUBECONFIG, which the commands inherit, can list several files.
  ...(kubeconfig.includes(path.delimiter) ? [] : ["--kubeconfig", kubeconfig]),
  ...(context === undefined ? [] : [contextFlag, context]),
];

const kindNameOf = (context = ""): string | undefined => /^kind-(.+)/.exec(context)?.[1];

/** The kind cluster that the image is built for and loaded into; undefined if the nodes pull the image. */
function clusterToLoad({ makesCluster, context, reference }: KindOptions): string | undefined {
  if (makesCluster) return NAME;
  return reference.startsWith("docker.io/local/") ? kindNameOf(context) : undefined;
}

/** All that is run, in order. */
export function steps(options: KindOptions): Step[] {
  const { archive, reference, makesCluster, isThere, nodeImage = "" } = options;
  const config = flagsOf(options);
  const cluster = clusterToLoad(options);
  const colon = reference.lastIndexOf(":");
  const image = [`image.repository=${reference.slice(0, colon)}`, `image.tag=${reference.slice(colon + 1)}`];
  const settings = image.flatMap((value) => ["--set", value]);
  const kubectl = (...args: string[]): Step => ({ command: "kubectl", args: [...config, ...args] });
  const helm = (...args: string[]): Step => ({
    command: "helm",
    args: [...args, ...flagsOf(options, "--kube-context"), "--namespace", NAME],
  });
  const tidemark = (...args: string[]): Step => ({ command: process.execPath, args: cliArguments(config, args) });
  const create = ["create", "cluster", "--name", NAME, ...(nodeImage === "" ? [] : ["--image", nodeImage])];
  const make: Step = isThere
    ? { command: "kind", args: ["export", "kubeconfig", "--name", NAME, ...config] }
    : { command: "kind", args: [...create, "--config", "-", ...config], input: NODES };
  const rollout: Step = {
    ...kubectl("get", "pods", BROKER_SELECTOR, "--output=jsonpath={.items[*].spec.containers[0].image}"),
    awaited: {
      what: `every broker runs ${reference}`,
      isIn: (output) => output.split(" ").every((one) => one.endsWith(reference.slice(colon))),
    },
  };
  return [
    ...(makesCluster ? [make] : []),
    ...(cluster === undefined
      ? []
      : [{ command: "kind", args: ["load", "image-archive", archive, "--name", cluster] }]),
    // A broker stays on the node of its volume, so every node must accept pods before the first broker is scheduled.
    ...(makesCluster ? [kubectl("wait", "--for=condition=Ready", "--timeout=5m", "nodes", "--all")] : []),
    helm(
      "upgrade",
      "--install",
      NAME,
      path.join(root, "charts", "tidemark"),
      "--create-namespace",
      "--wait",
      ...settings,
    ),
    kubectl("apply", "-f", quickstart),
    // After an upgrade, the Cluster is still Reconciled until the new operator starts the rolling restart.
    rollout,
    kubectl("wait", "--for=condition=Reconciled", "--timeout=5m", "cluster.tidemark.dev/quickstart"),
    kubectl("wait", "--for=condition=Reconciled", "--timeout=2m", "topic.tidemark.dev/cities"),
    {
      ...kubectl("wait", "--for=condition=Ready", "--timeout=2m", "user.tidemark.dev/app"),
      ...((isThere || !makesCluster) && { note: OPEN_QUICKSTART }),
    },
    { ...tidemark("produce", "cities"), input: "hello\n" },
    tidemark("consume", "cities", "--from-time", "-1m"),
    helm("test", NAME, "--timeout=240s"),
  ];
}

/** Programs that are needed and not on the PATH. */
export const missingTools = (makesCluster: boolean, folders: readonly string[]): string[] =>
  [...(makesCluster ? ["kind"] : []), "kubectl", "helm"].filter(
    (tool) => !folders.some((folder) => existsSync(path.join(folder, tool))),
  );

/** Whether the user agrees to change the cluster of `context`. Only a terminal is asked, and not for a kind cluster. */
export async function isConfirmed(
  context: string,
  { input, output }: { input: NodeJS.ReadableStream & { isTTY?: boolean }; output: NodeJS.WritableStream },
): Promise<boolean> {
  if (kindNameOf(context) !== undefined || input.isTTY !== true) return true;
  output.write(`${context} is not a kind cluster. Install Tidemark there, and kill its pods as a test? [y/N] `);
  using lines = createInterface({ input });
  for await (const line of lines) return /^y(?:es)?$/i.test(line.trim());
  return false;
}

/** Prints the cluster that will be changed. @throws Error if the user declines. */
async function chooseTarget(given: string): Promise<Target> {
  if (given === "") {
    const kubeconfig = path.join(root, ".cache", "kind.kubeconfig");
    print(`kind: this creates or changes the kind cluster ${NAME} (context kind-${NAME} in ${kubeconfig})`);
    return { kubeconfig };
  }
  const context = run("kubectl", ["config", "current-context"]);
  const server = run("kubectl", ["config", "view", "--minify", "--output=jsonpath={.clusters[0].cluster.server}"]);
  print(`kind: this changes the cluster at ${server} (context ${context} in KUBECONFIG=${given})`);
  if (await isConfirmed(context, { input: process.stdin, output: process.stderr }))
    return { kubeconfig: given, context };
  throw new Error("nothing was changed; unset KUBECONFIG to use a kind cluster");
}

/** Builds the image. Its id is in its tag, because Kubernetes replaces pods only if the image's name changes. */
async function withBuiltImage(
  options: KindOptions,
  flags: Record<keyof typeof BUILD_FLAGS, string>,
): Promise<KindOptions> {
  const host = thisHost();
  const [architecture, other] = architecturesOf(flags.arch || host.cpu);
  if (other !== undefined) throw new Error("ARCH must be the architecture of the nodes, amd64 or arm64");
  const engine = process.env["KIND_EXPERIMENTAL_PROVIDER"] || runningEngine(host);
  if (engine === undefined) throw new Error("install and start Docker or Podman first");
  // kind would choose an installed Docker even if it is not running.
  if (engine === "podman") process.env["KIND_EXPERIMENTAL_PROVIDER"] = engine;
  const isThere = run("kind", ["get", "clusters"]).split("\n").includes(NAME);
  const build = { architecture, builder: builderFor(host, architecture, flags.builder), base: flags.base };
  const reference = await buildImage({
    ...build,
    out: options.archive,
    reference: options.reference,
    hasIdInTag: true,
  });
  return { ...options, isThere, reference };
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({ options: BUILD_FLAGS, allowPositionals: true });
  const [archive, reference] = positionals;
  if (archive === undefined || reference === undefined) throw new Error("usage: node tools/kind.ts OUT.tar NAME:TAG");
  const given = process.env["KUBECONFIG"] ?? "";
  const makesCluster = given === "";
  const missing = missingTools(makesCluster, (process.env["PATH"] ?? "").split(path.delimiter));
  if (missing.length > 0) throw new Error(`install ${missing.join(", ")} first`);
  const nodeImage = process.env["NODE_IMAGE"] ?? "";
  const target = await chooseTarget(given);
  let options: KindOptions = { archive, reference, makesCluster, nodeImage, isThere: false, ...target };
  if (clusterToLoad(options) !== undefined) options = await withBuiltImage(options, values);
  else print(`kind: the nodes must be able to pull ${reference}; to roll out a changed image, give it a new tag`);
  if (nodeImage !== "" && (options.isThere || !makesCluster)) {
    print("kind: NODE_IMAGE is ignored, because the cluster exists already");
  }
  for (const { command, args, input = "", awaited, note } of steps(options)) {
    if (note !== undefined) print(`kind: ${note}`);
    print(`${command} ${args.join(" ")}`);
    if (awaited === undefined) run(command, args, { input, stdio: ["pipe", "inherit", "inherit"] });
    else await until(awaited.what, async () => awaited.isIn(run(command, args)), WAIT);
  }
  const config = flagsOf(options);
  await hurt({ config, namespace: NAME, image: options.reference }, print);
  const remove = makesCluster ? `; \`kind delete cluster --name ${NAME}\` removes it` : "";
  print(`kind: the quickstart runs; kubectl ${config.join(" ")} get ${NAME}${remove}`);
}

if (import.meta.main) await runTarget("kind", main);
