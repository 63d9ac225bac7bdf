import type { ChildProcess } from "node:child_process";
import { type Admin, Kafka, logLevel } from "kafkajs";
import { KafkaServer, type KafkaSettings } from "#testing/kafka.ts";
import { hasExited } from "#testing/processes.ts";
import { until } from "#testing/until.ts";
import type { Command } from "./program.ts";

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

interface NodeOptions {
  readonly isClosed?: boolean;
  readonly settings?: KafkaSettings;
}

/** A real Apache Kafka of one node, with its own defaults but for the number of copies. */
export class KafkaNode {
  readonly bootstrap: string;
  readonly kafka: Kafka;
  readonly admin: Admin;
  readonly #server: KafkaServer;
  readonly #process: ChildProcess;

  private constructor(server: KafkaServer, java: Command) {
    this.bootstrap = server.address("PLAINTEXT");
    this.#server = server;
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
    const { isClosed = false, settings } = options;
    const [server] = await KafkaServer.format(java, {
      directory: folder,
      servers: 1,
      listeners: { PLAINTEXT: "PLAINTEXT", ...(isClosed ? { CLOSED: "SASL_PLAINTEXT" } : {}) },
      settings: { ...SETTINGS, ...(isClosed ? CLOSED : {}), ...settings },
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

  async stop(): Promise<void> {
    await this.admin.disconnect();
    this.#process.kill("SIGKILL");
    await until("Kafka exits", () => hasExited(this.#process));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
