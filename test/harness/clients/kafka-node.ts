import type { ChildProcess } from "node:child_process";
import { type Admin, Kafka, logLevel } from "kafkajs";
import { KafkaServer, type KafkaSettings } from "#testing/kafka.ts";
import { hasExited } from "#testing/processes.ts";
import { until } from "#testing/until.ts";
import type { Command } from "../program.ts";

/** The server is killed after this time, so that a client that hangs fails. */
const LIMIT_MS = 600_000;

const SETTINGS: KafkaSettings = {
  "share.coordinator.state.topic.replication.factor": 1,
  "share.coordinator.state.topic.min.isr": 1,
  "group.initial.rebalance.delay.ms": 0,
};
const SCRAM_LOGIN = "org.apache.kafka.common.security.scram.ScramLoginModule required;";
const CLOSED: KafkaSettings = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS;User:admin",
  "sasl.enabled.mechanisms": "SCRAM-SHA-256,SCRAM-SHA-512",
  "listener.name.closed.scram-sha-256.sasl.jaas.config": SCRAM_LOGIN,
  "listener.name.closed.scram-sha-512.sasl.jaas.config": SCRAM_LOGIN,
};
const ZOOKEEPER_AUTHORIZER: KafkaSettings = { "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer" };

/** Makes a node cheaper to start. */
export const SMALL_NODE: KafkaSettings = {
  "offsets.topic.num.partitions": 1,
  "transaction.state.log.num.partitions": 1,
  "log.cleaner.dedupe.buffer.size": 4_000_000,
};

interface NodeOptions {
  readonly isClosed?: boolean;
  readonly settings?: KafkaSettings;
  /** The address of a ZooKeeper. Default: KRaft mode. */
  readonly zooKeeper?: string | undefined;
}

/** A real Apache Kafka of one node, with its own defaults but for the number of copies. */
export class KafkaNode {
  readonly bootstrap: string;
  readonly kafka: Kafka;
  readonly admin: Admin;
  readonly #server: KafkaServer;
  readonly #java: Command;
  #process: ChildProcess;

  private constructor(server: KafkaServer, java: Command) {
    this.bootstrap = server.address("PLAINTEXT");
    this.#server = server;
    this.#java = java;
    this.#process = server.start(java);
    setTimeout(() => this.#process.kill("SIGKILL"), LIMIT_MS).unref();
    this.kafka = new Kafka({ brokers: [this.bootstrap], logLevel: logLevel.NOTHING, retry: { retries: 20 } });
    this.admin = this.kafka.admin();
  }

  /**
   * Resolves once it answers. `java` starts a program of Kafka's jars; data and settings go into `folder`. With
   * `isClosed` users may do what ACLs allow, and log in at a second listener. Clients of the first may do everything.
   */
  static async start(java: Command, folder: string, options: NodeOptions = {}): Promise<KafkaNode> {
    const { isClosed = false, settings, zooKeeper } = options;
    const closed = { ...CLOSED, ...(zooKeeper === undefined ? {} : ZOOKEEPER_AUTHORIZER) };
    const [server] = await KafkaServer.format(java, {
      directory: folder,
      servers: 1,
      listeners: { PLAINTEXT: "PLAINTEXT", ...(isClosed ? { CLOSED: "SASL_PLAINTEXT" } : {}) },
      settings: { ...SETTINGS, ...(isClosed ? closed : {}), ...settings },
      zooKeeper,
    });
    const node = new KafkaNode(server!, java);
    await until("Kafka answers", () => node.#answers());
    return node;
  }

  /** With `isClosed`: the address of the listener on which clients authenticate. */
  get closed(): string {
    return this.#server.address("CLOSED");
  }

  async #answers(): Promise<boolean> {
    if (hasExited(this.#process)) throw new Error(`Kafka exited: ${this.#server.log()}`);
    try {
      await this.admin.connect();
      return (await this.admin.describeCluster()).brokers.length === 1;
    } catch {
      // Not yet.
      return false;
    }
  }

  /** Shuts the node down cleanly, and starts it again after `whileDown`. */
  async restart(whileDown: () => Promise<void>): Promise<void> {
    await this.stop("SIGTERM");
    await whileDown();
    this.#process = this.#server.start(this.#java);
    await until("Kafka answers", () => this.#answers());
  }

  async stop(signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    await this.admin.disconnect();
    this.#process.kill(signal);
    await until("Kafka exits", () => hasExited(this.#process));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
