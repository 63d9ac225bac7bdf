import type { ChildProcess } from "node:child_process";
import { readFileSync } from "node:fs";
import { spawnLogged } from "#testing/processes.ts";
import { untilWith } from "#testing/until.ts";
import { requestError } from "../measurement/leader-change.ts";
import { type Access, openConnection, type Place } from "../protocol/access.ts";
import type { Connection } from "../protocol/connection.ts";
import { nowMs, sleep } from "../measurement/machine.ts";
import { type Broker, createTopic, metadata, produce, recordBatch } from "../protocol/requests.ts";

export interface RunningBroker extends Broker {
  readonly pid: number;
  /** Where it serves the HTTP API; undefined unless it was started with that. */
  readonly httpUrl?: string | undefined;
  /** Where Prometheus scrapes it; undefined for Kafka, which needs an exporter. */
  readonly metricsUrl?: string;
  /** Undefined unless it was started with TLS. */
  readonly access?: Access | undefined;
}

/** How a cluster is started, where not as usual. */
export interface StartOptions {
  readonly restartsBrokers?: boolean;
  readonly keepsData?: boolean;
  /** Settings of the brokers, named alike in both systems. */
  readonly config?: Readonly<Record<string, string>>;
  /** Serves Tidemark's HTTP API, too. */
  readonly servesHttp?: boolean;
  /** Clients and processes speak TLS. */
  readonly hasTls?: boolean;
  /** With `hasTls`: Kafka's clients authenticate with SCRAM, as Tidemark's always do. */
  readonly hasScram?: boolean;
  /** One broker in the place of three, for what a single process costs. Tidemark then runs as it is packaged. */
  readonly isAlone?: boolean;
  /** The object store: a directory, or for Tidemark also a URL. */
  readonly store?: string;
  /** Kafka only, without TLS: clients get their own listener, which carries no inter-broker traffic. */
  readonly hasClientListener?: boolean;
  /** Kafka only: further options of the JVM. */
  readonly javaOptions?: readonly string[];
  /** Tidemark only: further arguments of `tidemark up`. */
  readonly flags?: readonly string[];
  /** Tidemark only: runs as it is packaged, whatever the number of brokers. */
  readonly isPackaged?: boolean;
  /** The number of brokers. Default: 3. */
  readonly brokers?: number;
  /** Tidemark only: the heap limit of each process. */
  readonly heapMebibytes?: number;
  /** Called for each broker before its start, for example to mount a volume. */
  readonly prepareDataDirectory?: (directory: string) => void;
  /** Tidemark only: further environment variables of every process. */
  readonly env?: Readonly<Record<string, string>>;
  /** Tidemark only, with `config`: clients authenticate on a plaintext port, and ACLs are enforced. */
  readonly hasAuthorizer?: boolean;
}

export const brokerCountOf = ({ isAlone, brokers = 3 }: StartOptions): number => (isAlone === true ? 1 : brokers);

/** A cluster that runs on this machine. */
export interface Running {
  readonly brokers: readonly RunningBroker[];
  /** The processes whose processor time counts as the brokers': Tidemark's controller too, as Kafka's is inside. */
  readonly pids: readonly number[];
  /** Pid of the active controller; of a broker, where controllers are brokers. */
  controllerPid(): Promise<number>;
  /** From the first process to the first record acknowledged with acks=all by a topic on all three, milliseconds. */
  readonly startMs: number;
  /** Starts the first broker again, whose process has ended. Resolves to the new pid, at the latest when it serves. */
  revive?(): Promise<number>;
  /** Ends every process, cleanly where it can, and removes the data unless `keepsData`. */
  stop(options?: { keepsData?: boolean }): Promise<void>;
}

export interface System {
  readonly name: "Tidemark" | "Apache Kafka";
  /** Starts three brokers in `folder`, from nothing unless it `keepsData` of an earlier start. */
  start(folder: string, options?: StartOptions): Promise<Running>;
}

/** Other programs may have most of the machine meanwhile. */
const START_MS_MAX = 300_000;

const started = new Set<number>();
const clients = new Set<ChildProcess>();

/** Starts a program of its own group; what it prints goes to `logFile`. */
export function start(
  program: string,
  args: readonly string[],
  place: { folder: string; logFile: string; env?: NodeJS.ProcessEnv },
): number {
  const options = { cwd: place.folder, env: { ...process.env, ...place.env }, detached: true };
  const child = spawnLogged({ file: program, args }, place.logFile, options);
  if (child.pid === undefined) throw new Error(`${program} cannot be started`);
  child.unref();
  started.add(child.pid);
  return child.pid;
}

/** Sends a signal to a process; nothing when it has ended. */
export function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    // It has ended: what was wanted.
  }
}

/** Whether the process is running. False for a zombie. */
export function isAlive(pid: number): boolean {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, "utf8");
    return text.slice(text.lastIndexOf(")") + 2, text.lastIndexOf(")") + 3) !== "Z";
  } catch {
    return false;
  }
}

/** Ends processes: asks, waits `graceMs`, then kills. */
export async function end(pids: readonly number[], graceMs: number): Promise<void> {
  for (const pid of pids) {
    signal(pid, "SIGCONT");
    signal(pid, "SIGTERM");
  }
  const deadline = nowMs() + graceMs;
  while (pids.some(isAlive) && nowMs() < deadline) await sleep(50);
  for (const pid of pids) {
    signal(pid, "SIGKILL");
    started.delete(pid);
  }
  await until("the exit of the killed processes", () => !pids.some(isAlive), { limitMs: Infinity });
}

/** However this process ends, broken off too: nothing it started may go on. */
export function killStartedAtExit(): void {
  for (const name of ["SIGINT", "SIGTERM"] as const) process.on(name, () => process.exit(1));
  process.on("exit", () => {
    for (const pid of started) signal(pid, "SIGKILL");
  });
}

/** A process that nothing above has started, to be killed with the others when the bench ends early. */
export const remember = (pid: number): Set<number> => started.add(pid);

/** A client of ours: killed with the others, unless it has ended by then. */
export function endsWithBench(child: ChildProcess): void {
  const { pid } = child;
  if (pid === undefined) return;
  started.add(pid);
  clients.add(child);
  child.once("exit", () => {
    started.delete(pid);
    clients.delete(child);
  });
}

/** Kills the client programs that this process has started, and leaves the brokers running. */
export function killClients(): void {
  for (const child of clients) child.kill("SIGKILL");
}

/** Retries errors, and polls often because some waits are measured. */
export const until = untilWith({ stepMs: 10, retriesErrors: true });

/** For `hasExited` of a wait. */
export const anyOf = (pids: readonly number[]) => (): boolean => !pids.every(isAlive);

/** Produces a batch, again and again while the leader of a new partition refuses it. @throws Error after 30 seconds */
export async function produceSurely(
  connection: Connection,
  to: { topic: string; partition: number; batch: Buffer },
): Promise<void> {
  await until(
    `a record in ${to.topic}`,
    async () => {
      const code = await produce(connection, to);
      if (code !== 0) throw requestError(`a produce failed with error code ${code}`, code);
      return true;
    },
    { limitMs: 30_000 },
  );
}

/** Runs `use` with a connection to one broker. */
export async function withConnection<T>(address: Place, use: (connection: Connection) => Promise<T>): Promise<T> {
  const connection = await openConnection(address);
  try {
    return await use(connection);
  } finally {
    connection.close();
  }
}

/**
 * Waits until `count` brokers are known and a topic on all of them accepts a record with acks=all. Each attempt
 * refreshes the metadata, because after a restart the first response may still have the brokers' old addresses.
 */
export async function untilUsable(address: Place, pids: readonly number[], count = 3): Promise<void> {
  await until(
    "all brokers",
    () => withConnection(address, async (connection) => (await metadata(connection, null)).brokers.length === count),
    { limitMs: START_MS_MAX, hasExited: anyOf(pids) },
  );
  await makeTopic(address, { name: "usable", partitions: 1, replicas: count });
  const batch = recordBatch({ count: 1, valueBytes: 10, timestampMs: Date.now() });
  await until(
    "a record acknowledged",
    () =>
      withConnection(address, async (connection) => {
        const { brokers, partitions } = await metadata(connection, "usable");
        const broker = brokers.find(({ id }) => id === partitions[0]?.leader);
        if (broker === undefined) return undefined;
        return withConnection({ ...broker, access: address.access }, async (toLeader) => {
          const code = await produce(toLeader, { topic: "usable", partition: 0, batch });
          return code === 0;
        });
      }),
    { limitMs: START_MS_MAX, hasExited: anyOf(pids) },
  );
}

/**
 * Makes a topic on so many replicas (three unless said), or of one partition on brokers that are named, and waits
 * until every partition has a leader and all its replicas.
 */
export async function makeTopic(
  address: Place,
  topic: { name: string; partitions: number; replicas?: number | readonly number[]; config?: Record<string, string> },
): Promise<void> {
  const { replicas = 3 } = topic;
  const count = typeof replicas === "number" ? replicas : replicas.length;
  const config = { "min.insync.replicas": `${Math.min(2, count)}`, ...topic.config };
  await until(
    `topic ${topic.name}`,
    () =>
      withConnection(address, async (connection) => {
        const code = await createTopic(connection, { ...topic, replicas, config });
        const exists = 36;
        return code === 0 || code === exists;
      }),
    { limitMs: 120_000 },
  );
  await until(
    `leaders of ${topic.name}`,
    () =>
      withConnection(address, async (connection) => {
        const { partitions } = await metadata(connection, topic.name);
        const ready = partitions.filter((partition) => partition.leader >= 0 && partition.isr.length === count);
        return ready.length === topic.partitions;
      }),
    { limitMs: 120_000 },
  );
}

export const bootstrapOf = (running: Running): string =>
  running.brokers.map((broker) => `${broker.host}:${broker.port}`).join(",");
