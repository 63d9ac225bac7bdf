import { customResource } from "../../harness/custom-resource.ts";
import { timed, until } from "../../harness/kubernetes/shell.ts";
import type { Context } from "./context.ts";
import { saveFailureLogs } from "./failure-logs.ts";
import type { AwaitedCondition, Kind, Kube, Place, Resource } from "./kube.ts";
import { TeamClient } from "./team-client.ts";

const RBAC = "rbac.authorization.k8s.io";
const LABEL = "example.org/kafka";

/** Helm's options for a Cluster that selects namespaces, whose teams have only built-in roles. */
export const TEAM_VALUES = ["--set", "rbac.namespaces=true,rbac.aggregateWithoutClusters=true"];

export const selectorOf = (cluster: Place): object => ({ matchLabels: { [LABEL]: cluster.name } });

/** The scenarios resolve the names of pods, but not the name of the Service that a User's Secret has. */
export const brokerHostOf = ({ namespace, name }: Place): string => `${name}-broker-0.${name}-brokers.${namespace}.svc`;

export const bootstrapOf = (cluster: Place): string => `${brokerHostOf(cluster)}:9092`;

const say = (line: string): void => void process.stdout.write(`        ${line}\n`);

/** Prints `done` after a step, so that the output shows how far a failed scenario got. */
export const step = <T>(done: string, act: () => Promise<T>): Promise<T> => timed(say, done, act);

/** Saves the logs of a failure at once. The runner saves them after the scenario has deleted its pods and resources. */
export async function withFailureLogs<T>({ kube }: Context, id: string, act: () => Promise<T>): Promise<T> {
  const started = new Date();
  try {
    return await act();
  } catch (error) {
    say(`logs from before the cleanup are in ${await saveFailureLogs(kube, { id: `${id}-live`, error, started })}`);
    throw error;
  }
}

/** A person who has the built-in role `admin` in one namespace, and no other permission. */
export class Team {
  readonly namespace: string;
  readonly #kube: Kube;
  readonly #cluster: Place;
  readonly #person: string;

  constructor(kube: Kube, { namespace, cluster }: { namespace: string; cluster: Place }) {
    this.namespace = namespace;
    this.#kube = kube;
    this.#cluster = cluster;
    this.#person = `${namespace}-developer`;
  }

  /** As the administrator of Kubernetes: creates the namespace, which the Cluster does not select yet. */
  async create(): Promise<void> {
    await this.#kube.makeNamespace(this.namespace);
    await this.#kube.apply({
      apiVersion: `${RBAC}/v1`,
      kind: "RoleBinding",
      metadata: { namespace: this.namespace, name: "team" },
      roleRef: { apiGroup: RBAC, kind: "ClusterRole", name: "admin" },
      subjects: [{ apiGroup: RBAC, kind: "User", name: this.#person }],
    });
  }

  /** As the administrator of Kubernetes: adds the label that the Cluster selects. */
  async onboard(): Promise<void> {
    await this.#kube.kubectl(["label", "namespace", this.namespace, `${LABEL}=${this.#cluster.name}`]);
  }

  kubectl(args: readonly string[], input?: string): Promise<string> {
    return this.#kube.kubectl([...args, `--as=${this.#person}`, `--namespace=${this.namespace}`], input);
  }

  /** Retries, because Kubernetes aggregates the chart's roles into `admin` a moment after Helm has created them. */
  async apply(kind: Kind, name: string, spec: object): Promise<void> {
    const manifest = JSON.stringify(customResource(kind, { name }, { clusterRef: this.#cluster, ...spec }));
    const apply = (): Promise<string> => this.kubectl(["apply", "--filename=-"], manifest);
    await until(`team ${this.namespace} applies ${kind} ${name}`, apply, { limitMs: 20_000, stepMs: 1000 });
  }

  /** By default, waits until the resource's current spec is applied. */
  condition(kind: Kind, name: string, awaited: Partial<AwaitedCondition> = {}): Promise<Resource> {
    const place = { namespace: this.namespace, name };
    return this.#kube.condition(kind, place, { type: "Reconciled", limitMs: 90_000, ...awaited });
  }

  async applyAndWait(kind: Kind, name: string, spec: object): Promise<void> {
    await this.apply(kind, name, spec);
    await this.condition(kind, name);
  }

  async notReady(kind: Kind, name: string, reason: string): Promise<void> {
    await this.condition(kind, name, { type: "Ready", status: "False", reason });
  }

  /** Reads a User's Secret. Returns a function that gives the value of a key, and throws if the key is missing. */
  async secretOf(user: string): Promise<(key: string) => string> {
    const json = await this.kubectl(["get", `secret/${user}-kafka`, "--output=json"]);
    const { data } = JSON.parse(json) as { data: Record<string, string> };
    return (key) => {
      const value = data[key];
      if (value === undefined) throw new Error(`Secret ${user}-kafka lacks ${key}; it has ${Object.keys(data)}`);
      return Buffer.from(value, "base64").toString();
    };
  }

  async clientOf(user: string): Promise<TeamClient> {
    const secret = await this.secretOf(user);
    const credentials = { ca: secret("ca.crt"), username: secret("username"), password: secret("password") };
    return new TeamClient(bootstrapOf(this.#cluster), credentials);
  }
}
