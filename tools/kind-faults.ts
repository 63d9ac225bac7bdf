import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { promisify } from "node:util";
import { until, type WaitOptions } from "#testing/until.ts";

const WRITER = "tidemark-writer";
const TOPIC = "cities";
const BOOTSTRAP = "quickstart-bootstrap:9092";
const LINE_EVERY_MS = 5;
export const WAIT: WaitOptions = { limitMs: 300_000, stepMs: 500 };
const OUTPUT_BYTES_MAX = 256 * 1024 * 1024;

export interface FaultOptions {
  /** The flags of kubectl that select the cluster. */
  readonly config: readonly string[];
  /** Namespace of the operator. */
  readonly namespace: string;
  /** The image, for the pod that writes. */
  readonly image: string;
}

type Kubectl = (...args: string[]) => Promise<string>;

/** What is done to the quickstart's Cluster, by means that every Kubernetes has. */
const faults = (kubectl: Kubectl, namespace: string): readonly { readonly what: string; act(): Promise<unknown> }[] => [
  {
    what: "a broker is killed",
    act: () => kubectl("delete", "pod", "quickstart-broker-0", "--grace-period=0", "--force"),
  },
  {
    what: "both pods of the operator are killed",
    act: () =>
      kubectl(
        ...["--namespace", namespace, "delete", "pod", "--grace-period=0", "--force"],
        "--selector=app.kubernetes.io/component=operator",
      ),
  },
  {
    what: "all brokers are restarted",
    async act() {
      const before = new Set(await brokers(kubectl));
      const annotation = `tidemark.dev/restarted-at=${new Date().toISOString()}`;
      await kubectl("annotate", "cluster.tidemark.dev/quickstart", "--overwrite", annotation);
      await until("all brokers are new", async () => (await brokers(kubectl)).every((uid) => !before.has(uid)), WAIT);
    },
  },
];

export const BROKER_SELECTOR = "--selector=tidemark.dev/cluster=quickstart,app.kubernetes.io/component=broker";

/** The uids of the brokers' pods. */
const brokers = async (kubectl: Kubectl): Promise<string[]> => {
  return (await kubectl("get", "pods", BROKER_SELECTOR, "--output=jsonpath={.items[*].metadata.uid}")).split(" ");
};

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

/**
 * Kills brokers and operator, and restarts all brokers, while a pod writes records; then every record must be there
 * once. Needs only kubectl: no node is touched.
 * @throws Error that says what went wrong.
 */
export async function hurt(options: FaultOptions, say: (line: string) => void): Promise<void> {
  const { config, namespace, image } = options;
  const kubectl: Kubectl = async (...args) => {
    const { stdout } = await promisify(execFile)("kubectl", [...config, ...args], { maxBuffer: OUTPUT_BYTES_MAX });
    return stdout;
  };
  const isWhole = async (): Promise<boolean> => {
    const path = '--output=jsonpath={.status.conditions[?(@.type=="FullyReplicated")].status}';
    return (await kubectl("get", "cluster.tidemark.dev/quickstart", path)) === "True";
  };
  const run = Date.now().toString(36);
  const client = ["run", WRITER, "--stdin", "--rm", "--quiet", "--restart=Never", `--image=${image}`];
  const produce = ["--command", "--", "tidemark", "produce", TOPIC, "--bootstrap", BOOTSTRAP];
  const writer = spawn("kubectl", [...config, ...client, ...produce], { stdio: ["pipe", "ignore", "inherit"] });
  const ended = once(writer, "exit");
  let written = 0;
  const timer = setInterval(() => writer.stdin.write(`${run}-${written++}\n`), LINE_EVERY_MS);
  try {
    for (const { what, act } of faults(kubectl, namespace)) {
      await act();
      await until("the Cluster is whole again", isWhole, WAIT);
      say(`${what}: every replica is in sync again`);
    }
  } finally {
    clearInterval(timer);
    writer.stdin.end();
  }
  const [code] = (await ended) as [number | null];
  if (code !== 0) throw new Error(`the pod that wrote ended with ${code}`);
  const inBroker = ["exec", "quickstart-broker-0", "--", "tidemark"];
  const read = await kubectl(...inBroker, "consume", TOPIC, "--bootstrap", BOOTSTRAP);
  const { lost, duplicated } = misread({ run, written }, read.split("\n"));
  say(`${written} records written meanwhile: ${lost} lost, ${duplicated} duplicated`);
  if (lost + duplicated > 0) throw new Error("records were lost or duplicated");
}
