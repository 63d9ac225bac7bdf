import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import path from "node:path";
import { freePorts } from "#adapters/free-port.ts";
import type { Address } from "#ports/network.ts";
import { ApiClient } from "../../../operator/adapters/kubernetes/api-client.ts";
import { ApiLease } from "../../../operator/adapters/kubernetes/api-lease.ts";
import { LEASE_NAME } from "../../../operator/metrics.ts";
import { ApiServer } from "../kubernetes/api-server.ts";
import { installDefinitions, messageOf } from "../kubernetes/installed.ts";
import { until } from "../kubernetes/shell.ts";
import { root } from "../root.ts";
import { buildOperator, HOST, OperatorProcess } from "./operator-process.ts";
import type { Venue } from "./venue.ts";

const NAMESPACE = "tidemark";
const IMAGE = "docker.io/local/tidemark:played";

export interface ControlPlaneOptions {
  readonly say: (line: string) => void;
  /** For the operators' program and logs. Default: a new directory in .cache/scale. */
  readonly folder?: string;
  /** Node's flags for the operators, such as the limit of the heap. */
  readonly flags?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
}

/** What the chart gives an operator with this limit. */
export const withMemory = (mebibytes: number): Omit<ControlPlaneOptions, "say"> => ({
  flags: [`--max-old-space-size=${mebibytes - 112}`],
  environment: { MEMORY_LIMIT_BYTES: String(mebibytes * 2 ** 20) },
});

/** A real API server with two real operators, the active one and its standby. There are no nodes, so no pod runs. */
export class ControlPlane implements Venue {
  readonly host = HOST;
  readonly server: ApiServer;
  /** To the API server, over connections that are kept. */
  readonly client: ApiClient;
  /** Has the operators' program and logs. */
  readonly folder: string;
  readonly #options: ControlPlaneOptions;
  readonly #operators: OperatorProcess[] = [];
  #program = "";
  #dials = 0;

  private constructor(server: ApiServer, options: ControlPlaneOptions) {
    this.server = server;
    this.client = new ApiClient(server.kubeConfig());
    this.#options = options;
    const parent = path.join(root, ".cache", "scale");
    mkdirSync(parent, { recursive: true });
    this.folder = options.folder ?? mkdtempSync(path.join(parent, "run-"));
  }

  static async start(options: ControlPlaneOptions): Promise<ControlPlane> {
    const plane = new ControlPlane(await ApiServer.start(options.say), options);
    try {
      await plane.#start();
      return plane;
    } catch (error) {
      options.say(`the operators' logs are in ${plane.folder}`);
      await plane.stop();
      throw error;
    }
  }

  /** Starts everything, uses it, and stops it whatever happens. After a failure the operators' logs stay. */
  static async use<T>(options: ControlPlaneOptions, use: (plane: ControlPlane) => Promise<T>): Promise<T> {
    const plane = await ControlPlane.start(options);
    let result: T;
    try {
      result = await use(plane);
    } catch (error) {
      options.say(`the operators' logs are in ${plane.folder}`);
      throw error;
    } finally {
      await plane.stop();
    }
    rmSync(plane.folder, { recursive: true });
    return result;
  }

  /** Those that run. */
  get operators(): readonly OperatorProcess[] {
    return this.#operators.filter(({ isRunning }) => isRunning);
  }

  /** The target of the next connection to the operators' Service, in round-robin order. */
  service(): Address {
    const { operators } = this;
    return (operators[this.#dials++ % operators.length] ?? this.#operators[0]!).address;
  }

  /** Waits until an operator that runs holds the Lease. */
  async active(): Promise<OperatorProcess> {
    const lease = new ApiLease(this.client, { namespace: NAMESPACE, name: LEASE_NAME, now: () => new Date() });
    let active: OperatorProcess | undefined;
    const isHeld = async (): Promise<boolean> => {
      const read = await lease.read();
      const holder = read.kind === "read" ? read.lease?.record.address : null;
      active = this.operators.find(({ address }) => holder === `${address.host}:${address.port}`);
      return active !== undefined;
    };
    await until("an operator holds the Lease", isHeld, { stepMs: 20 });
    return active!;
  }

  /** One more operator; resolves when it is ready. */
  async startOperator(): Promise<OperatorProcess> {
    const name = `operator-${this.#operators.length}`;
    await this.#createOperatorPod(name);
    const [port = 0] = await freePorts(HOST, 1);
    const { flags = [], environment } = this.#options;
    const operator = new OperatorProcess({
      name,
      port,
      flags,
      program: this.#program,
      folder: this.folder,
      environment: {
        ...this.server.podEnvironment(),
        POD_NAMESPACE: NAMESPACE,
        OPERATOR_IMAGE: IMAGE,
        BROKER_IMAGE: IMAGE,
        // Simulated brokers have no clients.
        CLIENT_DNS_CACHE_SECONDS: "0",
        ...environment,
      },
    });
    this.#operators.push(operator);
    await until(`${name} is ready`, async () => (await operator.get("/readyz")).ok);
    return operator;
  }

  /** Operators look at each other's pods to see whether all are of one version. */
  #createOperatorPod(name: string): Promise<void> {
    return this.create(`/api/v1/namespaces/${NAMESPACE}/pods`, {
      metadata: { name, labels: { "app.kubernetes.io/name": "operator", "app.kubernetes.io/instance": "tidemark" } },
      spec: { containers: [{ name: "operator", image: IMAGE }] },
    });
  }

  async create(collection: string, body: object): Promise<void> {
    const answer = await this.server.call({ method: "POST", path: collection, body });
    if (answer.status !== 201) throw new Error(`POST ${collection}: ${messageOf(answer)}`);
  }

  /** With the account that pods get, which no controller manager makes here. */
  async createNamespace(name: string): Promise<void> {
    await this.create("/api/v1/namespaces", { metadata: { name } });
    await this.create(`/api/v1/namespaces/${name}/serviceaccounts`, { metadata: { name: "default" } });
  }

  async #start(): Promise<void> {
    [this.#program] = await Promise.all([
      buildOperator({ root: root, folder: this.folder }),
      installDefinitions(this.server),
      this.createNamespace(NAMESPACE),
    ]);
    await this.startOperator();
    await this.startOperator();
  }

  async stop(): Promise<void> {
    await Promise.all(this.operators.map((operator) => operator.end("SIGKILL")));
    this.client.close();
    await this.server.stop();
  }
}
