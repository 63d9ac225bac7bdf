/*
 * What `helm test` runs in the project's image: a cluster of one broker and a topic of its own come to be, records are
 * written to it and read back by the command, and everything is taken away again. One line for each step; the first
 * that fails ends it, exit code 1, and what it made is removed all the same. The Cluster has the chart's default
 * security level.
 */
import { spawn } from "node:child_process";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { V1Condition } from "@kubernetes/client-node";
import { ApiClient } from "./adapters/kubernetes/api-client.ts";
import type { ApiRequest, Requester } from "./adapters/kubernetes/api-request.ts";
import { loadKubeConfig } from "./adapters/kubernetes/kube-config.ts";

const COMMAND = new URL("../cli/main.ts", import.meta.url);
const NAME = "tidemark-test";
const ADMIN_SECRET = `${NAME}-admin`;
const RECORDS = 100;
const LOOK_MS = 250;

export interface ChartTestOptions {
  readonly client: Requester;
  readonly namespace: string;
  readonly timeoutMs: number;
  /** Where clients find the brokers. */
  readonly bootstrap: string;
  /** For the broker's pod. */
  readonly imagePullSecrets?: readonly { readonly name: string }[];
  readonly say: (line: string) => void;
}

class Failure extends Error {}

const groupOf: Readonly<Record<string, string>> = {
  clusters: "apis/tidemark.dev/v1alpha1",
  topics: "apis/tidemark.dev/v1alpha1",
  metadatashards: "apis/tidemark.dev/v1alpha1",
  statefulsets: "apis/apps/v1",
  pods: "api/v1",
  secrets: "api/v1",
  persistentvolumeclaims: "api/v1",
};

const cluster = ({ namespace, imagePullSecrets = [] }: ChartTestOptions) => ({
  apiVersion: "tidemark.dev/v1alpha1",
  kind: "Cluster",
  metadata: { name: NAME, namespace },
  spec: {
    replicas: 1,
    ...(imagePullSecrets.length > 0 && { imagePullSecrets }),
    storage: { ephemeral: true, deletionPolicy: "Delete" },
    listeners: [{ name: "internal", port: 9092, type: "internal" }],
  },
});

const topic = (namespace: string) => ({
  apiVersion: "tidemark.dev/v1alpha1",
  kind: "Topic",
  metadata: { name: NAME, namespace },
  spec: { clusterRef: { name: NAME }, partitions: 1, replicationFactor: 1, deletionPolicy: "Delete" },
});

class ChartTest {
  readonly #options: ChartTestOptions;
  readonly #untilMs: number;

  constructor(options: ChartTestOptions) {
    this.#options = options;
    this.#untilMs = Date.now() + options.timeoutMs;
  }

  async run(): Promise<void> {
    try {
      await this.#create("clusters", cluster(this.#options));
      await this.#create("topics", topic(this.#options.namespace));
      await this.#isReady("clusters");
      await this.#isReady("topics");
      await this.#useCluster();
    } finally {
      await this.#remove();
    }
    await this.#isGone();
    this.#options.say("passed");
  }

  async #call(
    method: ApiRequest["method"],
    resource: string,
    options: { name?: string; query?: string; body?: object } = {},
  ) {
    const { client, namespace } = this.#options;
    const { name = "", query = "", body } = options;
    const target = `/${groupOf[resource]}/namespaces/${namespace}/${resource}${name === "" ? "" : `/${name}`}${query}`;
    const answer = await client.request({ method, path: target, body, timeoutMs: 10_000 });
    if (answer.body === null) throw new Failure(answer.message);
    return { status: answer.status, body: answer.body as Readonly<Record<string, unknown>> };
  }

  async #create(resource: string, object: object): Promise<void> {
    const { status, body } = await this.#call("POST", resource, { body: object });
    if (status !== 201) throw new Failure(`cannot create ${resource} ${NAME} (${status}): ${body["message"]}`);
    this.#options.say(`${resource} ${NAME} created`);
  }

  async #isReady(resource: string): Promise<void> {
    let said = "no status yet: is the operator running, and does it watch this namespace?";
    await this.#until(
      async () => {
        const { body } = await this.#call("GET", resource, { name: NAME });
        const { conditions = [] } = (body["status"] ?? {}) as { conditions?: readonly V1Condition[] };
        const ready = conditions.find(({ type }) => type === "Ready");
        if (ready !== undefined) said = `${ready.reason ?? ready.status}: ${ready.message ?? ""}`;
        return ready?.status === "True";
      },
      () => `${resource} ${NAME} is not Ready: ${said}`,
    );
    this.#options.say(`${resource} ${NAME} Ready`);
  }

  async #until(isSo: () => Promise<boolean>, reason: () => string): Promise<void> {
    while (!(await isSo())) {
      if (Date.now() > this.#untilMs) throw new Failure(reason());
      await sleep(LOOK_MS);
    }
  }

  /** The admin's client.properties; null if the Cluster is open. */
  async #clientProperties(): Promise<Buffer | null> {
    const { body: found } = await this.#call("GET", "clusters", { name: NAME });
    if ((found["status"] as { security?: string } | undefined)?.security === "Open") return null;
    let [encoded, problem] = ["", ""];
    await this.#until(
      async () => {
        const { status, body } = await this.#call("GET", "secrets", { name: ADMIN_SECRET });
        encoded = (body["data"] as Record<string, string> | undefined)?.["client.properties"] ?? "";
        problem = status === 200 ? "has no client.properties" : `cannot be read (${status}): ${body["message"]}`;
        return encoded !== "";
      },
      () => `Secret ${ADMIN_SECRET} ${problem}`,
    );
    return Buffer.from(encoded, "base64");
  }

  async #useCluster(): Promise<void> {
    const properties = await this.#clientProperties();
    if (properties === null) return this.#writeAndRead([]);
    using directory = mkdtempDisposableSync(path.join(tmpdir(), "tidemark-test-"));
    const file = path.join(directory.path, "client.properties");
    writeFileSync(file, properties, { mode: 0o600 });
    await this.#writeAndRead(["--command-config", file]);
    const failure = await this.#command(["topics", "list"], "").then(() => "it was served", String);
    if (!failure.includes("requires TLS")) {
      throw new Failure(`a client without TLS and credentials was not rejected: ${failure}`);
    }
    this.#options.say("a client without TLS and credentials is rejected");
  }

  async #writeAndRead(credentials: readonly string[]): Promise<void> {
    const lines = Array.from({ length: RECORDS }, (_, index) => `record ${index}\n`).join("");
    await this.#command(["produce", NAME, ...credentials], lines);
    this.#options.say(`${RECORDS} records written`);
    const read = await this.#command(["consume", NAME, "--count", String(RECORDS), ...credentials], "");
    if (read !== lines) throw new Failure(`the consumed records differ from the produced records:\n${read}`);
    this.#options.say(`${RECORDS} records read, each once and in order`);
  }

  #command(what: readonly string[], input: string): Promise<string> {
    const child = spawn(process.execPath, [fileURLToPath(COMMAND), ...what, "--bootstrap", this.#options.bootstrap], {
      stdio: ["pipe", "pipe", "pipe"],
      timeout: 60_000,
    });
    let [out, said] = ["", ""];
    child.stdout.setEncoding("utf8").on("data", (text: string) => (out += text));
    child.stderr.setEncoding("utf8").on("data", (text: string) => (said += text));
    child.stdin.on("error", () => {}).end(input);
    return new Promise((resolve, reject) => {
      child.once("error", reject);
      child.once("close", (code) => {
        if (code === 0) resolve(out);
        else reject(new Failure(`${what[0]} exited with ${code}: ${said.trim()}`));
      });
    });
  }

  /** Deletes the Topic first, because the operator needs the cluster to delete its topic. */
  async #remove(): Promise<void> {
    for (const resource of ["topics", "clusters"]) {
      const { status, body } = await this.#call("DELETE", resource, { name: NAME });
      if (status !== 200 && status !== 202 && status !== 404) {
        this.#options.say(`cannot delete ${resource} ${NAME} (${status}): ${body["message"]}`);
      }
    }
  }

  async #isGone(): Promise<void> {
    const query = `?labelSelector=${encodeURIComponent(`tidemark.dev/cluster=${NAME}`)}`;
    for (const resource of ["pods", "statefulsets", "persistentvolumeclaims", "metadatashards"]) {
      await this.#until(
        async () => {
          const { body } = await this.#call("GET", resource, { query });
          return ((body["items"] ?? []) as unknown[]).length === 0;
        },
        () => `${resource} of ${NAME} were not deleted`,
      );
    }
    this.#options.say("all test objects deleted");
  }
}

/** @throws Error whose message says which step failed and why. */
export const runChartTest = (options: ChartTestOptions): Promise<void> => new ChartTest(options).run();

async function main(): Promise<void> {
  const { env } = process;
  const namespace = env["TEST_NAMESPACE"] ?? "default";
  const say = (line: string): void => void process.stdout.write(`helm test: ${line}\n`);
  try {
    await runChartTest({
      client: new ApiClient(await loadKubeConfig(env)),
      namespace,
      timeoutMs: Number(env["TEST_TIMEOUT_SECONDS"] ?? "180") * 1000,
      bootstrap: `${NAME}-bootstrap.${namespace}.svc:9092`,
      imagePullSecrets: JSON.parse(env["TEST_PULL_SECRETS"] ?? "[]"),
      say,
    });
  } catch (error) {
    say(`FAILED: ${Error.isError(error) ? error.message : String(error)}`);
    process.exit(1);
  }
}

if (import.meta.main) await main();
