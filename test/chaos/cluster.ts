import { randomBytes } from "node:crypto";
import { appendFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Kafka, logLevel } from "kafkajs";
import { freePorts } from "#adapters/free-port.ts";
import type { ControllerStatus } from "#contract/controller-status.ts";
import type { Address } from "#ports/network.ts";
import { Run, type CommandResult } from "#testing/tidemark.ts";
import type { Islands } from "../../bench/systems/islands.ts";
import { controllerStatus } from "../../cli/local/controller-client.ts";
import { BROKERS } from "../conformance/cluster.ts";
import { root } from "../conformance/program.ts";
import type { HistoryCluster } from "../histories/workload.ts";
import { type S3Server, STORE_ENV } from "../../bench/systems/s3-server.ts";
import { Member } from "./member.ts";
import { Machine } from "./power/machine.ts";

/** Broker n runs in namespace n. */
export const CONTROLLER_ISLAND = BROKERS.length;
export const ISLANDS = BROKERS.length + 1;

const RECOVERY_MS_MAX = 120_000;
const POLL_MS = 250;

export interface ClusterOptions {
  readonly directory: string;
  /** Null: all processes listen on loopback. */
  readonly islands: Islands | null;
  readonly config: Readonly<Record<string, string>>;
  /** Null: no topic is tiered. */
  readonly store: S3Server | null;
}

type Records = Awaited<ReturnType<HistoryCluster["records"]>>;

/** Three brokers and a controller without a supervisor, so that the run decides how long a process is down. */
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
    return new ChaosCluster(options, await freePorts("127.0.0.1", 2 * ISLANDS));
  }

  private constructor(options: ClusterOptions, ports: readonly number[]) {
    this.options = options;
    const hostOf = (island: number): string => options.islands?.address(island) ?? "127.0.0.1";
    const httpOf = (island: number): Address => ({ host: hostOf(island), port: ports[island]! });
    writeFileSync(path.join(options.directory, "token"), this.#token, { mode: 0o600 });
    const controller = httpOf(CONTROLLER_ISLAND);
    this.addresses = BROKERS.map((id) => ({ host: hostOf(id), port: ports[ISLANDS + id]! }));
    this.machines = BROKERS.map((id) => new Machine(path.join(options.directory, `broker-${id}`)));
    this.controller = this.#member(CONTROLLER_ISLAND, { http: controller });
    const objectStore = options.store?.settings();
    this.brokers = BROKERS.map((id) =>
      this.#member(id, { brokerId: id, controller, kafka: this.addresses[id], http: httpOf(id), objectStore }),
    );
  }

  #member(island: number, own: { readonly http: Address; readonly [field: string]: unknown }): Member {
    const { islands, config } = this.options;
    const program = island === CONTROLLER_ISLAND ? "controller" : "broker";
    const name = island === CONTROLLER_ISLAND ? program : `broker-${island}`;
    const directory = path.join(this.options.directory, name);
    const tokenFile = path.join(this.options.directory, "token");
    const optionsFile = `${directory}.json`;
    writeFileSync(optionsFile, JSON.stringify({ dataFolder: directory, clusterId: "", config, tokenFile, ...own }));
    const machine = this.machines[island];
    const nodeArgs = [...(machine?.nodeArgs ?? []), path.join(root, program, "main.ts"), optionsFile];
    const [file, args] = islands?.command(island, process.execPath, nodeArgs) ?? [process.execPath, nodeArgs];
    return new Member({
      name,
      command: { file, args, env: { ...STORE_ENV, ...machine?.env } },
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

  /** Null while the controller does not respond. */
  status(): Promise<ControllerStatus | null> {
    const { host, port } = this.controller.options.http;
    return controllerStatus({ url: `http://${host}:${port}`, token: this.#token });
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
      await sleep(POLL_MS);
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
  async cli(...args: string[]): Promise<string> {
    const { code, out, err } = await new Run([...args, "--bootstrap", this.bootstrap]).told();
    if (code !== 0) throw new Error(`tidemark ${args.join(" ")} failed: ${err.trim()}`);
    return out;
  }

  async records(topic: string): Promise<Records> {
    const lines = (await this.cli("consume", topic, "--json")).split("\n").slice(0, -1);
    return lines.map((line) => JSON.parse(line) as Records[number]);
  }
}

/** `tidemark verify` on the directory of a stopped broker. */
export const verify = (broker: Member): Promise<CommandResult> => new Run(["verify", broker.options.directory]).told();
