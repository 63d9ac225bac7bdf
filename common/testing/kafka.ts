/* Launches Apache Kafka on loopback. In KRaft mode, every server is both a broker and a controller. */
import type { ChildProcess } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { freePorts } from "../adapters/free-port.ts";
import { type Executable, killAtExit, runToSuccess, spawnLogged } from "./processes.ts";

export const KAFKA_HOST = "127.0.0.1";
export const CLUSTER_ID = "VGlkZW1hcmtCZW5jaE5vMQ";

export type KafkaSettings = Readonly<Record<string, string | number>>;

export interface KafkaOptions {
  /** Each server gets a subdirectory. */
  readonly directory: string;
  readonly servers: number;
  /** The security protocol of each listener, by its name. Controllers use the protocol of the first. */
  readonly listeners: Readonly<Record<string, string>>;
  /** Overrides Kafka's defaults. */
  readonly settings: KafkaSettings;
  /** Further arguments of `kafka-storage format`. */
  readonly formatArguments?: readonly string[];
  /** The address of a ZooKeeper, for Kafka 3 or older. Default: KRaft mode. */
  readonly zooKeeper?: string | undefined;
}

export const propertiesOf = (settings: KafkaSettings): string =>
  Object.entries(settings)
    .map(([key, value]) => `${key}=${value}\n`)
    .join("");

/** Tiered storage in a directory that all servers share. It needs a listener named PLAINTEXT. */
export const tieringSettings = (directory: string): KafkaSettings => ({
  "remote.log.storage.system.enable": "true",
  "remote.log.storage.manager.class.name": "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
  "remote.log.metadata.manager.listener.name": "PLAINTEXT",
  "rsm.config.dir": directory,
  "rlmm.config.remote.log.metadata.topic.num.partitions": 1,
});

export class KafkaServer {
  readonly id: number;
  /** By the name of the listener. */
  readonly ports: Readonly<Record<string, number>>;
  readonly #directory: string;

  private constructor(id: number, ports: Readonly<Record<string, number>>, directory: string) {
    this.id = id;
    this.ports = ports;
    this.#directory = path.join(directory, `${id}`);
  }

  /** Configures and formats the servers of a cluster, but starts none. `java` has Kafka's jars on its class path. */
  static async format(java: Executable, options: KafkaOptions): Promise<KafkaServer[]> {
    const isKRaft = options.zooKeeper === undefined;
    const names = [...Object.keys(options.listeners), ...(isKRaft ? ["CONTROLLER"] : [])];
    const free = await freePorts(KAFKA_HOST, options.servers * names.length);
    const servers = Array.from({ length: options.servers }, (_, index) => {
      const ports = Object.fromEntries(names.map((name, at) => [name, free[index * names.length + at]!]));
      return new KafkaServer(index + 1, ports, options.directory);
    });
    for (const server of servers) {
      const file = server.#path("server.properties");
      mkdirSync(server.#directory, { recursive: true });
      writeFileSync(file, propertiesOf(server.#settings(servers, options)));
      const format = ["format", "-t", CLUSTER_ID, "-c", file, ...(options.formatArguments ?? [])];
      if (isKRaft) await runToSuccess(java, ["kafka.tools.StorageTool", ...format]);
    }
    return servers;
  }

  address(listener: string): string {
    return `${KAFKA_HOST}:${this.ports[listener]}`;
  }

  /** Returns before the server is ready. The server does not keep this process running, and is killed at its exit. */
  start(java: Executable): ChildProcess {
    const args = [...java.args, "kafka.Kafka", this.#path("server.properties")];
    const child = spawnLogged({ file: java.file, args }, this.#path("log"), { cwd: this.#directory, detached: true });
    child.unref();
    killAtExit(child);
    return child;
  }

  /** The output of all starts. */
  log(): string {
    return readFileSync(this.#path("log"), "utf8");
  }

  #path(name: string): string {
    return path.join(this.#directory, name);
  }

  #settings(servers: readonly KafkaServer[], { listeners, settings, zooKeeper }: KafkaOptions): KafkaSettings {
    const urlsOf = (names: readonly string[]): string => names.map((name) => `${name}://${this.address(name)}`).join();
    const protocols = Object.entries({ CONTROLLER: Object.values(listeners)[0], ...listeners });
    const quorum = {
      "process.roles": "broker,controller",
      "node.id": this.id,
      "controller.quorum.voters": servers.map((server) => `${server.id}@${server.address("CONTROLLER")}`).join(),
      "controller.listener.names": "CONTROLLER",
    };
    return {
      ...(zooKeeper === undefined ? quorum : { "broker.id": this.id, "zookeeper.connect": zooKeeper }),
      listeners: urlsOf(Object.keys(this.ports)),
      "advertised.listeners": urlsOf(Object.keys(listeners)),
      "listener.security.protocol.map": protocols.map((entry) => entry.join(":")).join(),
      "log.dirs": this.#path("data"),
      "offsets.topic.replication.factor": servers.length,
      "transaction.state.log.replication.factor": servers.length,
      "transaction.state.log.min.isr": Math.min(2, servers.length),
      ...settings,
    };
  }
}
