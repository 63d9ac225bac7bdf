import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { loggedDemotions } from "#testing/demotions.ts";
import { Run } from "#testing/tidemark.ts";
import { customResource } from "../custom-resource.ts";
import type { Access } from "../protocol/access.ts";
import { nowMs } from "../measurement/machine.ts";
import { root } from "../root.ts";
import { packagedCommand } from "./packaged.ts";
import { ScramUser } from "../protocol/scram-login.ts";
import {
  anyOf,
  brokerCountOf,
  end,
  isAlive,
  remember,
  type Running,
  type RunningBroker,
  signal,
  type StartOptions,
  type System,
  until,
  untilUsable,
} from "./system.ts";

/** What `tidemark up` keeps true in cluster.json. */
interface ClusterFile {
  readonly controller: { readonly pid: number };
  readonly brokers: readonly {
    readonly id: number;
    readonly pid: number;
    readonly kafka: string;
    readonly http: string;
    readonly api?: string;
  }[];
}

function readCluster(folder: string): ClusterFile | undefined {
  const file = path.join(folder, "cluster.json");
  if (!existsSync(file)) return undefined;
  return JSON.parse(readFileSync(file, "utf8")) as ClusterFile;
}

/** What `up --secure` leaves in the data folder for clients. */
function accessTo(data: string, { hasTls }: StartOptions): Access {
  const read = (name: string): string => readFileSync(path.join(data, name), "utf8");
  const password = read("admin-password").trim();
  return {
    propertiesFile: path.join(data, "client.properties"),
    ca: hasTls === true ? read("tls/ca.crt") : null,
    user: new ScramUser("admin", password),
    authorization: `Basic ${Buffer.from(`admin:${password}`).toString("base64")}`,
  };
}

function brokersOf(cluster: ClusterFile, access: Access | undefined): RunningBroker[] {
  return cluster.brokers.map((broker) => {
    const [host, port] = broker.kafka.split(":");
    return {
      id: broker.id,
      pid: broker.pid,
      host: host as string,
      port: Number(port),
      httpUrl: broker.api,
      metricsUrl: `${broker.http}/metrics`,
      access,
    };
  });
}

const AUTHORIZER = { listeners: [{ port: 9092, authentication: {} }], authorization: {} };

/** What `up` is told: nothing but places, unless there is more to say. A Cluster's file carries the configuration. */
function flagsFor(folder: string, options: StartOptions): string[] {
  const { restartsBrokers, servesHttp, hasTls, config } = options;
  const replicas = brokerCountOf(options);
  const flags = ["up", "--data", path.join(folder, "data"), "--brokers", `${replicas}`];
  if (options.flags?.includes("--listeners") !== true) flags.push("--port", "0");
  if (restartsBrokers === false) flags.push("--no-restart");
  if (servesHttp === true) flags.push("--http-port", "0");
  if (hasTls === true) flags.push("--secure");
  if (options.store !== undefined) flags.push("--store", options.store);
  flags.push(...(options.flags ?? []));
  if (config === undefined) return flags;
  const file = path.join(folder, "cluster.yaml");
  const spec = { replicas, config, ...(options.hasAuthorizer === true ? AUTHORIZER : {}) };
  const cluster = customResource("Cluster", { name: "bench" }, spec);
  // JSON is YAML.
  writeFileSync(file, JSON.stringify(cluster));
  return [...flags, "--file", file];
}

/** No benchmark degrades a single broker. The run fails only at its exit, so that its other figures are kept. */
function reportDemotions(data: string): void {
  const demotions = existsSync(data) ? loggedDemotions(data) : [];
  if (demotions.length === 0) return;
  const report = (): void => console.error(`bench: FAILED: a broker was demoted:\n${demotions.join("\n")}`);
  report();
  process.once("exit", () => {
    report();
    process.exitCode = 1;
  });
}

/** The Tidemark of a checkout as a user starts it: the command, with its own defaults. */
export const tidemarkOf = (checkout: string): System => ({
  name: "Tidemark",
  async start(folder, startOptions = {}): Promise<Running> {
    if (startOptions.keepsData !== true) rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    const data = path.join(folder, "data");
    const count = brokerCountOf(startOptions);
    for (let id = 0; id < count; id++) startOptions.prepareDataDirectory?.(path.join(data, `broker-${id}`));
    const isPackaged = startOptions.isAlone === true || startOptions.isPackaged === true;
    const command = isPackaged
      ? { file: process.execPath, args: [await packagedCommand(checkout)] }
      : { file: path.join(checkout, "cli", "tidemark"), args: [] };
    const flags = flagsFor(folder, startOptions);
    const startAtMs = nowMs();
    const { heapMebibytes } = startOptions;
    const heap = heapMebibytes === undefined ? {} : { NODE_OPTIONS: `--max-old-space-size=${heapMebibytes}` };
    const up = new Run(flags, { command, cwd: folder, env: { ...heap, ...startOptions.env }, isDetached: true });
    const supervisor = up.process.pid!;
    remember(supervisor);
    let cluster: ClusterFile;
    let access: Access | undefined;
    try {
      cluster = await until(
        "cluster.json",
        async () => {
          const found = readCluster(data);
          // The file of an earlier start names processes that have ended.
          return found?.brokers.length === count && found.brokers.every(({ pid }) => isAlive(pid)) ? found : undefined;
        },
        { limitMs: 60_000, hasExited: anyOf([supervisor]) },
      );
      if (startOptions.hasTls === true || startOptions.hasAuthorizer === true) access = accessTo(data, startOptions);
      await untilUsable(brokersOf(cluster, access)[0] as RunningBroker, [supervisor], count);
    } catch (error) {
      await end([supervisor], 0);
      throw new Error(`Tidemark did not start: ${up.output}`, { cause: error });
    }
    const startMs = nowMs() - startAtMs;
    const brokers = brokersOf(readCluster(data) as ClusterFile, access);
    const pids = [...brokers.map((broker) => broker.pid), cluster.controller.pid];
    for (const pid of pids) remember(pid);
    return {
      brokers,
      pids,
      startMs,
      controllerPid: async () => (readCluster(data) as ClusterFile).controller.pid,
      revive: () => {
        // Otherwise `up` starts it again by itself.
        if (startOptions.restartsBrokers === false) signal(supervisor, "SIGUSR2");
        return until(
          "the broker's next process",
          async () => {
            const pid = readCluster(data)?.brokers[0]?.pid;
            if (pid === undefined || !isAlive(pid)) return undefined;
            remember(pid);
            return pid;
          },
          { limitMs: 300_000, hasExited: anyOf([supervisor]) },
        );
      },
      stop: async (options = {}) => {
        reportDemotions(data);
        const now = readCluster(data);
        await end([supervisor], 10_000);
        await end([...pids, ...(now === undefined ? [] : [now.controller.pid, ...now.brokers.map((b) => b.pid)])], 0);
        if (options.keepsData !== true) rmSync(folder, { recursive: true, force: true });
      },
    };
  },
});

export const tidemarkSystem = tidemarkOf(root);

/** The bundle of the npm package and the image, which is what users run. */
export const packagedTidemark: System = {
  name: "Tidemark",
  start: (folder, options) => tidemarkSystem.start(folder, { ...options, isPackaged: true }),
};
