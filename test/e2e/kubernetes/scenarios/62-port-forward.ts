import assert from "node:assert/strict";
import { requirePrograms } from "#testing/system-packages.ts";
import { Run } from "#testing/tidemark.ts";
import { customResource } from "../../../harness/custom-resource.ts";
import { javaArguments, requiredJars } from "../../../harness/systems/jars.ts";
import { run as runProgram, until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import { isPodReady, type Place } from "../kube.ts";

export const name = "kcat and Java use an open and a secure Cluster through tidemark port-forward";

export function download(): Promise<string> {
  requirePrograms(["kcat"]);
  return requiredJars();
}

const SECURE = { namespace: "forwarded", name: "secure" };
const TOPIC = "forwarded";
const RECORDS_PER_WRITE = 2000;
const LIMIT_MS = 180_000;

const linesIn = (text: string): string[] => text.trimEnd().split("\n");

/** kcat and Kafka's console tools, with the settings that the command has printed. */
class Clients {
  /** The arguments that give each client its settings. */
  readonly #settings: Record<"kcat" | "java", readonly string[]>;
  readonly #bootstrap: string;
  readonly written = new Set<string>();

  constructor({ out, err }: Run) {
    this.#bootstrap = linesIn(out)[0]!.split("=")[1]!;
    const printed = (file: RegExp, option: string): string[] =>
      file.exec(err)?.[0].split(" ") ?? linesIn(out).flatMap((one) => [option, one]);
    this.#settings = { kcat: printed(/-F \S+/, "-X"), java: printed(/--command-config \S+/, "--command-property") };
  }

  /** Unique lines of 1 KB, each with a key before a colon. */
  newInput(): string {
    const first = this.written.size;
    const lines = Array.from({ length: RECORDS_PER_WRITE }, (_, index) => `${first + index}:`.padEnd(1000, "x"));
    for (const line of lines) this.written.add(line);
    return `${lines.join("\n")}\n`;
  }

  kcat(args: readonly string[], input = ""): Promise<string> {
    return runProgram("kcat", [...args, ...this.#settings.kcat], { input });
  }

  async java(tool: string, args: readonly string[], input = ""): Promise<string> {
    const jvm = ["-XX:TieredStopAtLevel=1", ...javaArguments(await requiredJars(), "128m")];
    const settings = this.#settings.java;
    const target = ["--bootstrap-server", this.#bootstrap, "--topic", TOPIC];
    return runProgram("java", [...jvm, `org.apache.kafka.tools.${tool}`, ...target, ...settings, ...args], { input });
  }

  /** Pods are reachable from here too, so a working client alone does not prove that addresses are rewritten. */
  async expectLocalBrokers(count: number): Promise<void> {
    const areListed = async (): Promise<boolean> => {
      const { brokers } = JSON.parse(await this.kcat(["-L", "-J"])) as { brokers: { name: string }[] };
      return brokers.length === count && brokers.every((broker) => broker.name.startsWith("127.0.0.1:"));
    };
    await until(`kcat lists ${count} brokers on loopback`, areListed, { limitMs: LIMIT_MS, stepMs: 1000 });
  }

  async writeAndReadBack(): Promise<void> {
    await this.kcat(["-P", "-t", TOPIC, "-K:", "-X", "acks=0"], this.newInput());
    const keyed = ["parse.key=true", "key.separator=:"].flatMap((one) => ["--reader-property", one]);
    await this.java("ConsoleProducer", keyed, this.newInput());
    const count = String(this.written.size);
    const format = ["print.key=true", "key.separator=:"].flatMap((one) => ["--formatter-property", one]);
    const outputs = {
      kcat: await this.kcat(["-C", "-t", TOPIC, "-K:", "-c", count]),
      Java: await this.java("consumer.ConsoleConsumer", ["--from-beginning", "--max-messages", count, ...format]),
    };
    for (const [client, output] of Object.entries(outputs)) {
      const read = new Set(linesIn(output));
      const missing = [...this.written].filter((line) => !read.has(line)).length;
      assert.equal(missing, 0, `${client} did not read ${missing} of ${count} records`);
    }
  }
}

/** @returns the number of records that `act` wrote. */
async function throughProxy(
  { kube }: Context,
  { cluster, options = [] }: { cluster: Place; options?: readonly string[] },
  act: (clients: Clients) => Promise<void>,
): Promise<number> {
  const target = ["--cluster", `${cluster.namespace}/${cluster.name}`, "--kubeconfig", kube.kubeconfigFile];
  const proxy = new Run(["port-forward", ...target, ...options]);
  try {
    await proxy.says("forwarding to");
    const clients = new Clients(proxy);
    await act(clients);
    assert.doesNotMatch(proxy.err, /bug|malformed/);
    return clients.written.size;
  } finally {
    proxy.process.kill("SIGINT");
    await proxy.exit();
    if (process.env["DEBUG"] !== undefined) process.stdout.write(proxy.output);
  }
}

async function openWithRestart(context: Context): Promise<number> {
  const { kube, cluster } = context;
  await context.makeTopic(TOPIC);
  return throughProxy(context, { cluster }, async (clients) => {
    await clients.expectLocalBrokers(3);
    const { metadata } = await kube.brokerPod(cluster, 0);
    await kube.core.deleteNamespacedPod({ namespace: cluster.namespace, name: metadata!.name! });
    await clients.kcat(["-P", "-E", "-t", TOPIC, "-K:", "-X", "enable.idempotence=true"], clients.newInput());
    const isReplaced = async (): Promise<boolean> => {
      const pod = await kube.brokerPod(cluster, 0);
      return pod.metadata?.uid !== metadata?.uid && isPodReady(pod);
    };
    await until("broker 0 has a new pod", isReplaced, { limitMs: LIMIT_MS, stepMs: 500 });
    // A later change of leaders could lose acks=0 records.
    const arePreferred = async (): Promise<boolean> =>
      (await context.partitions(TOPIC)).every(({ leader, replicas }) => leader === replicas[0]);
    await until("broker 0 leads its partitions again", arePreferred, { limitMs: LIMIT_MS, stepMs: 500 });
    await context.whole(TOPIC);
    await clients.writeAndReadBack();
  });
}

async function secureWithScaleUp(context: Context): Promise<number> {
  const { kube } = context;
  const spec = { replicas: 1, storage: { ephemeral: true } };
  await kube.makeNamespace(SECURE.namespace);
  try {
    const access = [{ topics: [TOPIC], groups: ["console-consumer-*"], roles: ["Producer", "Consumer"] }];
    const user = { ...SECURE, name: "app" };
    await kube.apply(
      customResource("Cluster", SECURE, spec),
      customResource("User", user, { clusterRef: { name: SECURE.name }, access }),
    );
    await kube.condition("Cluster", SECURE, { type: "Ready", limitMs: LIMIT_MS });
    await kube.condition("User", user, { type: "Ready" });
    await throughProxy(context, { cluster: SECURE }, (clients) => clients.expectLocalBrokers(1));
    return await throughProxy(context, { cluster: SECURE, options: ["--user", user.name] }, async (clients) => {
      await context.patch(`cluster/${SECURE.name}`, SECURE.namespace, { spec: { replicas: 2 } });
      await clients.expectLocalBrokers(2);
      await kube.condition("Cluster", SECURE, { type: "Progressing", status: "False", limitMs: LIMIT_MS });
      await context.makeTopic(TOPIC, SECURE, { replicationFactor: 2 });
      await clients.writeAndReadBack();
    });
  } finally {
    await kube.core.deleteNamespace({ name: SECURE.namespace });
  }
}

export async function run(context: Context): Promise<string> {
  const open = await openWithRestart(context);
  const secure = await secureWithScaleUp(context);
  return `both read ${open} records after a broker's restart, and ${secure} with SASL and TLS after a scale-up`;
}
