import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import path from "node:path";
import { promisify } from "node:util";
import { hasExited } from "#testing/processes.ts";
import { until, type WaitOptions } from "#testing/until.ts";

const WRITER = "tidemark-writer";
const CLUSTER = "cluster.tidemark.dev/quickstart";
const TOPIC = "cities";
const CLI = path.resolve(import.meta.dirname, "../cli/main.ts");
const LINE_EVERY_MS = 5;
export const WAIT = { limitMs: 300_000, stepMs: 500 } satisfies WaitOptions;
const OUTPUT_BYTES_MAX = 256 * 1024 * 1024;

export interface FaultOptions {
  /** The flags of kubectl that select the cluster. */
  readonly config: readonly string[];
  /** Namespace of the operator. */
  readonly namespace: string;
  /** The image, for the pod that writes. */
  readonly image: string;
}

/** Runs a program, and returns its output. */
type Program = (...args: string[]) => Promise<string>;

const programOf =
  (file: string, argumentsOf: (args: readonly string[]) => readonly string[]): Program =>
  async (...args) =>
    (await promisify(execFile)(file, argumentsOf(args), { maxBuffer: OUTPUT_BYTES_MAX })).stdout;

/** Node's arguments for the checkout's CLI, which uses the quickstart as its admin user, through the API server. */
export const cliArguments = (config: readonly string[], args: readonly string[]): string[] => [
  CLI,
  ...args,
  "--cluster",
  "quickstart",
  ...config,
];

export const BROKER_SELECTOR = "--selector=tidemark.dev/cluster=quickstart,app.kubernetes.io/component=broker";

interface Fault {
  readonly what: string;
  /** The flags of `kubectl get pods` that select the pods that the fault replaces. */
  readonly pods: readonly string[];
  /** The arguments of kubectl. */
  readonly command: readonly string[];
}

/** Faults that need only kubectl. */
function faults(operatorNamespace: string): Fault[] {
  const kill = (what: string, pods: string[]): Fault => ({
    what,
    pods,
    command: ["delete", "pods", ...pods, "--grace-period=0", "--force"],
  });
  const annotation = `tidemark.dev/restarted-at=${new Date().toISOString()}`;
  return [
    kill("a broker is killed", ["--field-selector=metadata.name=quickstart-broker-0"]),
    kill("both pods of the operator are killed", [
      `--namespace=${operatorNamespace}`,
      "--selector=app.kubernetes.io/component=operator",
    ]),
    {
      what: "all brokers are restarted",
      pods: [BROKER_SELECTOR],
      command: ["annotate", CLUSTER, "--overwrite", annotation],
    },
  ];
}

export interface Pod {
  readonly metadata: { readonly uid: string };
  readonly status: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] };
}

/** Whether each pod of `before` has a replacement that is Ready. */
export const areReplaced = (before: readonly Pod[], now: readonly Pod[]): boolean =>
  now.length === before.length &&
  now.every(
    ({ metadata, status }) =>
      before.every((old) => old.metadata.uid !== metadata.uid) &&
      status.conditions?.some((condition) => condition.type === "Ready" && condition.status === "True"),
  );

async function isInSync(tidemark: Program): Promise<boolean> {
  const { partitions } = JSON.parse(await tidemark("topics", "show", TOPIC, "--json")) as {
    partitions: { isr: number[]; replicas: number[] }[];
  };
  return partitions.length > 0 && partitions.every(({ isr, replicas }) => isr.length === replicas.length);
}

/**
 * Injects a fault, and waits for the recovery. A condition stays True until the operator notices the fault, and for as
 * long as no operator runs. So the condition is read last, after the pods, the controller and the brokers.
 */
async function injectAndRecover(
  { kubectl, tidemark }: Record<"kubectl" | "tidemark", Program>,
  fault: Fault,
): Promise<void> {
  const pods = async (): Promise<Pod[]> =>
    (JSON.parse(await kubectl("get", "pods", ...fault.pods, "--output=json")) as { items: Pod[] }).items;
  const wait = (what: string, probe: () => Promise<unknown>, limitMs = WAIT.limitMs): Promise<unknown> =>
    until(`${fault.what}: waiting until ${what}`, probe, { ...WAIT, limitMs, retriesErrors: true });
  const before = await pods();
  if (before.length === 0) throw new Error(`no pod matches ${fault.pods.join(" ")}`);
  await kubectl(...fault.command);
  // A rolling restart replaces one pod after the other.
  await wait("the new pods are Ready", async () => areReplaced(before, await pods()), WAIT.limitMs * before.length);
  // Only an active controller creates a topic.
  const probe = `probe-${Date.now().toString(36)}`;
  await wait("a topic is created", () => tidemark("topics", "create", probe, "--if-not-exists"));
  await wait("the topic is deleted", () => tidemark("topics", "delete", probe, "--if-exists"));
  await wait("the brokers report every replica in sync", () => isInSync(tidemark));
  await kubectl("wait", "--for=condition=FullyReplicated", "--timeout=5m", CLUSTER);
}

/** How many of the lines `RUN-0`, `RUN-1`, … were not read, and how many too often. Lines of others do not count. */
export function misread(
  { run, written }: { run: string; written: number },
  read: readonly string[],
): { lost: number; duplicated: number } {
  const own = read.filter((line) => line.startsWith(`${run}-`));
  const seen = new Set(own);
  const lost = Array.from({ length: written }, (_, number) => `${run}-${number}`).filter((line) => !seen.has(line));
  return { lost: lost.length, duplicated: own.length - seen.size };
}

/** The arguments of kubectl for a pod that produces its input as the quickstart's User. */
function writerArguments({ name, image }: { name: string; image: string }): string[] {
  const spec = {
    containers: [{ name, volumeMounts: [{ name: "kafka", mountPath: "/etc/kafka" }] }],
    volumes: [{ name: "kafka", secret: { secretName: "app-kafka" } }],
  };
  const mount = ["--override-type=strategic", `--overrides=${JSON.stringify({ spec })}`];
  const produce = ["tidemark", "produce", TOPIC, "--command-config", "/etc/kafka/client.properties"];
  const options = ["--stdin", "--rm", "--quiet", "--restart=Never", `--image=${image}`, ...mount];
  return ["run", name, ...options, "--command", "--", ...produce];
}

/**
 * Kills brokers and operator, and restarts all brokers, while a pod writes records; then every record must be there
 * once. Needs only kubectl: no node is touched.
 * @throws Error that says what went wrong.
 */
export async function hurt(options: FaultOptions, say: (line: string) => void): Promise<void> {
  const { config, namespace, image } = options;
  const kubectl = programOf("kubectl", (args) => [...config, ...args]);
  const tidemark = programOf(process.execPath, (args) => cliArguments(config, args));
  const consume = async (): Promise<string[]> => (await tidemark("consume", TOPIC)).split("\n");
  const run = Date.now().toString(36);
  const pod = { name: `${WRITER}-${run}`, image };
  const writer = spawn("kubectl", [...config, ...writerArguments(pod)], { stdio: ["pipe", "ignore", "inherit"] });
  const ended = once(writer, "exit");
  // The exit code reports a writer that has failed.
  writer.stdin.on("error", () => {});
  let written = 0;
  const timer = setInterval(() => writer.stdin.write(`${run}-${written++}\n`), LINE_EVERY_MS);
  try {
    // Until its pod runs, the lines only wait in a pipe, and a fault would hit no write.
    const isWriting = async (): Promise<boolean> => (await consume()).includes(`${run}-0`);
    await until("waiting for the writer's first record", isWriting, { ...WAIT, hasExited: () => hasExited(writer) });
    for (const fault of faults(namespace)) {
      await injectAndRecover({ kubectl, tidemark }, fault);
      say(`${fault.what}: every replica is in sync again`);
    }
  } finally {
    clearInterval(timer);
    writer.stdin.end();
  }
  const [code] = (await ended) as [number | null];
  if (code !== 0) throw new Error(`the writer's pod exited with code ${code}`);
  const { lost, duplicated } = misread({ run, written }, await consume());
  say(`${written} records written meanwhile: ${lost} lost, ${duplicated} duplicated`);
  if (lost + duplicated > 0) throw new Error("records were lost or duplicated");
}
