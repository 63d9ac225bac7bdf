/// <reference lib="esnext.disposable" />

export interface ClusterOptions {
  /** Number of brokers. Default: `spec.replicas` of `file`, or 1 without a file. Topics have up to three replicas. */
  readonly brokers?: number;
  /** Path of a YAML file with a Cluster, its Topics and its Users, as for `kubectl apply`. Its ports are ignored. */
  readonly file?: string;
  /** Whether brokers also serve the HTTP API. */
  readonly http?: boolean;
  /** Whether brokers also serve a schema registry. */
  readonly schemas?: boolean;
  /** Turns on TLS, authentication and ACLs, as `security: Secure` in `file` does. */
  readonly secure?: boolean;
  /** Whether the web console is started too. */
  readonly console?: boolean;
}

/** A user's SASL credentials. */
export interface Credentials {
  readonly mechanism: "SCRAM-SHA-256" | "SCRAM-SHA-512" | "PLAIN";
  readonly username: string;
  readonly password: string;
}

export interface TestCluster extends AsyncDisposable {
  /** Kafka address of each broker, as host:port. */
  readonly brokers: readonly string[];
  /** The broker addresses as one comma-separated string, for `bootstrap.servers`. */
  readonly bootstrap: string;
  /** Base URL of each broker's HTTP API; empty unless the HTTP API or the schema registry is enabled. */
  readonly http: readonly string[];
  /** The URL for `schema.registry.url`; null unless the schema registry is enabled. */
  readonly schemaRegistry: string | null;
  /** The address that logs one browser in to the web console; null unless the console is enabled. */
  readonly console: string | null;
  /** The CA certificate as PEM; null without TLS. */
  readonly ca: string | null;
  /** The superuser's credentials; null if clients do not authenticate with a password. */
  readonly admin: Credentials | null;
  /** The credentials of the Users in `file` that have a password, by user name. */
  readonly users: Readonly<Record<string, Credentials>>;
  /** Path of the superuser's client properties, for `--command-config`; null if clients need none. */
  readonly commandConfig: string | null;
  /** Stops the cluster and deletes its data. */
  stop(): Promise<void>;
}

/**
 * Starts a cluster for tests: real brokers and a controller in separate processes, on free ports of 127.0.0.1, with
 * data in a temporary directory. The cluster stops when this process exits, even if it is killed with SIGKILL.
 *
 * Resolves when clients can connect.
 * @throws Error with the reason, if the cluster cannot start.
 */
export function startCluster(options?: ClusterOptions): Promise<TestCluster>;
