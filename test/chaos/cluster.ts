import { randomBytes } from "node:crypto";
import { appendFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Kafka, logLevel } from "kafkajs";
import { freePorts } from "#adapters/free-port.ts";
import type { ControllerStatus } from "#contract/controller-status.ts";
import { isAutomatic } from "#contract/demotion.ts";
import type { Address } from "#ports/network.ts";
import { Run, type CommandResult } from "#testing/tidemark.ts";
import { root } from "../harness/root.ts";
import type { Islands } from "../harness/systems/islands.ts";
import { type ControllerAt, controllerAdmin, controllerStatus } from "../../cli/local/controller-client.ts";
import { BROKERS } from "../harness/clients/cluster.ts";
import type { HistoryCluster } from "../harness/histories/workload.ts";
import { type S3Server, STORE_ENV } from "../harness/object-store/s3-server.ts";
import { Member } from "./member.ts";
import { Machine } from "./power/machine.ts";

/** Broker n runs in namespace n. */
export const CONTROLLER_ISLAND = BROKERS.length;
export const ISLANDS = BROKERS.length + 1;

const RECOVERY_MS_MAX = 120_000;
const PROBATION_MS_MAX = 8000;
const POLL_MS = 250;

export interface ClusterOptions {
  readonly directory: string;
  /** Null: all processes listen on loopback. */
  readonly islands: Islands | null;
  readonly config: Readonly<Record<string, string>>;
  /** Null: no topic is tiered. */
  readonly store: S3Server | null;
  /** Default: three. The controller runs in the namespace after the last broker's. */
  readonly brokerCount?: number;
  /** Further environment variables for the broker with this data directory. */
  readonly envOf?: (directory: string) => Readonly<Record<string, string>>;
}

type Records = Awaited<ReturnType<HistoryCluster["records"]>>;

/** Brokers and a controller without a supervisor, so that the run decides how long a process is down. */
export class ChaosCluster implements HistoryCluster {
  readonly options: ClusterOptions;
  readonly controller: Member;
  readonly brokers: readonly Member[];
  /** Of the brokers. */
  readonly machines: readonly Machine[];
  /** Where the brokers listen for clients. */
  readonly addresses: readonly Address[];
  readonly #token = randomBytes(32).toString("base64url");
  readonly #failure = Promise.withResolvers<never>();

  static async create(options: ClusterOptions): Promise<ChaosCluster> {
    const ids = Array.from({ length: options.brokerCount ?? BROKERS.length }, (_, id) => id);
    return new ChaosCluster(options, { ids, ports: await freePorts("127.0.0.1", 2 * ids.length + 1) });
  }

  private constructor(options: ClusterOptions, { ids, ports }: Record<"ids" | "ports", readonly number[]>) {
    this.options = options;
    const hostOf = (island: number): string => options.islands?.address(island) ?? "127.0.0.1";
    const httpOf = (island: number): Address => ({ host: hostOf(island), port: ports[island]! });
    writeFileSync(path.join(options.directory, "token"), this.#token, { mode: 0o600 });
    const controller = httpOf(ids.length);
    this.addresses = ids.map((id) => ({ host: hostOf(id), port: ports[ids.length + 1 + id]! }));
    this.machines = ids.map((id) => new Machine(path.join(options.directory, `broker-${id}`)));
    this.controller = this.#member(ids.length, { http: controller });
    const objectStore = options.store?.settings();
    this.brokers = ids.map((id) =>
      this.#member(id, { brokerId: id, controller, kafka: this.addresses[id], http: httpOf(id), objectStore }),
    );
  }

  #member(island: number, own: { readonly http: Address; readonly [field: string]: unknown }): Member {
    const { islands, config, envOf } = this.options;
    const isController = island === this.addresses.length;
    const program = isController ? "controller" : "broker";
    const name = isController ? program : `broker-${island}`;
    const directory = path.join(this.options.directory, name);
    const tokenFile = path.join(this.options.directory, "token");
    const optionsFile = `${directory}.json`;
    writeFileSync(optionsFile, JSON.stringify({ dataFolder: directory, clusterId: "", config, tokenFile, ...own }));
    const machine = this.machines[island];
    const nodeArgs = [...(machine?.nodeArgs ?? []), path.join(root, program, "main.ts"), optionsFile];
    const [file, args] = islands?.command(island, process.execPath, nodeArgs) ?? [process.execPath, nodeArgs];
    return new Member({
      name,
      command: { file, args, env: { ...STORE_ENV, ...machine?.env, ...(isController ? {} : envOf?.(directory)) } },
      directory,
      logFile: `${directory}.log`,
      http: own.http,
      note: (event) => this.note(event),
      onFailure: (reason) => this.#failure.reject(new Error(reason)),
    });
  }

  get members(): Member[] {
    return [...this.brokers, this.controller];
  }

  get bootstrap(): string {
    return this.addresses.map(({ host, port }) => `${host}:${port}`).join(",");
  }

  /** Rejects when a process exits unexpectedly. */
  get whenFailed(): Promise<never> {
    return this.#failure.promise;
  }

  /** Appends to the timeline that a failed run leaves beside the logs. */
  note(event: string): void {
    appendFileSync(path.join(this.options.directory, "faults.log"), `${new Date().toISOString()} ${event}\n`);
  }

  get controllerAt(): ControllerAt {
    const { host, port } = this.controller.options.http;
    return { url: `http://${host}:${port}`, token: this.#token };
  }

  /** Null while the controller does not respond. */
  status(): Promise<ControllerStatus | null> {
    return controllerStatus(this.controllerAt);
  }

  /** Null when every broker's current process is registered, and every replica is in sync and reports no damage. */
  async problem(): Promise<string | null> {
    const status = await this.status();
    if (status === null) return "the controller does not respond";
    for (const [id, broker] of this.brokers.entries()) {
      const row = status.brokers.find((one) => one.id === id);
      const isRegistered = row?.isFenced === false && row.incarnation === (await broker.incarnation());
      if (!isRegistered || row.isShuttingDown) return `broker ${id} is not registered`;
    }
    for (const { topicId, partition, leader, isr, replicas, damaged = [] } of status.partitions) {
      if (leader >= 0 && isr.length === replicas.length && damaged.length === 0) continue;
      const topic = status.topics.find((one) => one.topicId === topicId)?.name;
      return `${topic}-${partition} has ${JSON.stringify({ leader, isr, damaged })}`;
    }
    return null;
  }

  async untilHealthy(): Promise<void> {
    const limitMs = Date.now() + RECOVERY_MS_MAX;
    for (let problem = await this.problem(); problem !== null; problem = await this.problem()) {
      if (Date.now() > limitMs) throw new Error(`no recovery within ${RECOVERY_MS_MAX / 1000} s: ${problem}`);
      await this.#endLongProbations();
      await sleep(POLL_MS);
    }
  }

  /** Each relapse doubles a broker's probation, which would exceed the limit for a recovery in a long run. */
  async #endLongProbations(): Promise<void> {
    for (const { id, demotion } of (await this.status())?.brokers ?? []) {
      if (!isAutomatic(demotion) || demotion.probationMs <= PROBATION_MS_MAX) continue;
      this.note(`broker-${id} is reinstated`);
      await controllerAdmin(this.controllerAt, { kind: "demoteBroker", broker: id, isDemoted: false });
    }
  }

  async write(topic: string, options: { values: readonly string[]; partitions: number }): Promise<void> {
    const kafka = new Kafka({ brokers: this.bootstrap.split(","), logLevel: logLevel.NOTHING, retry: { retries: 20 } });
    const producer = kafka.producer({ idempotent: true });
    await producer.connect();
    for (const [at, value] of options.values.entries()) {
      await producer.send({ topic, acks: -1, messages: [{ partition: at % options.partitions, value }] });
    }
    await producer.disconnect();
  }

  /** Runs a `tidemark` command that must succeed, and returns its output. */
  cli(...args: string[]): Promise<string> {
    return new Run([...args, "--bootstrap", this.bootstrap]).success();
  }

  async records(topic: string): Promise<Records> {
    const lines = (await this.cli("consume", topic, "--json")).split("\n").slice(0, -1);
    return lines.map((line) => JSON.parse(line) as Records[number]);
  }
}

/** `tidemark verify` on the directory of a stopped broker. */
export const verify = (broker: Member): Promise<CommandResult> => new Run(["verify", broker.options.directory]).told();
