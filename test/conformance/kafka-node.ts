import { writeFileSync } from "node:fs";
import path from "node:path";
import { type Admin, Kafka, logLevel } from "kafkajs";
import { freePorts } from "#adapters/free-port.ts";
import { until } from "#testing/until.ts";
import { type Command, Program, run } from "./program.ts";

const LIMIT_MS = 600_000;
const CLUSTER_ID = "VGlkZW1hcmtDb25mb3JtLg";

const SCRAM_LOGIN = "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;";
const CLOSED = [
  "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users=User:ANONYMOUS;User:admin",
  "sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512",
  `listener.name.closed.scram-sha-256.${SCRAM_LOGIN}`,
  `listener.name.closed.scram-sha-512.${SCRAM_LOGIN}`,
];

interface NodeOptions {
  readonly isClosed?: boolean;
  /** Further lines of server.properties. */
  readonly settings?: readonly string[];
}

/** A real Apache Kafka of one node, with its own defaults but for the number of copies. */
export class KafkaNode {
  readonly bootstrap: string;
  /** Of the listener on which clients log in. */
  readonly closed: string;
  readonly kafka: Kafka;
  readonly admin: Admin;
  readonly #program: Program;

  private constructor({ bootstrap, closed }: { bootstrap: string; closed: string }, program: Program) {
    this.bootstrap = bootstrap;
    this.closed = closed;
    this.#program = program;
    this.kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING, retry: { retries: 20 } });
    this.admin = this.kafka.admin();
  }

  /**
   * Resolves once it answers. `java` starts a program of Kafka's jars; data and settings go into `folder`. With
   * `isClosed` users may do what ACLs allow, and log in at a second listener. Clients of the first may do everything.
   */
  static async start(java: Command, folder: string, options: NodeOptions = {}): Promise<KafkaNode> {
    const { isClosed = false, settings = [] } = options;
    const [port, controllerPort, closedPort] = (await freePorts("127.0.0.1", 3)) as [number, number, number];
    const bootstrap = `127.0.0.1:${port}`;
    const closed = `127.0.0.1:${closedPort}`;
    const [clients, protocols] = isClosed ? [`,CLOSED://${closed}`, ",CLOSED:SASL_PLAINTEXT"] : ["", ""];
    const file = path.join(folder, "server.properties");
    const lines = [
      "process.roles=broker,controller",
      "node.id=1",
      `controller.quorum.voters=1@127.0.0.1:${controllerPort}`,
      "controller.listener.names=CONTROLLER",
      `listeners=PLAINTEXT://${bootstrap},CONTROLLER://127.0.0.1:${controllerPort}${clients}`,
      `advertised.listeners=PLAINTEXT://${bootstrap}${clients}`,
      `listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT${protocols}`,
      `log.dirs=${path.join(folder, "data")}`,
      "offsets.topic.replication.factor=1",
      "transaction.state.log.replication.factor=1",
      "transaction.state.log.min.isr=1",
      "share.coordinator.state.topic.replication.factor=1",
      "share.coordinator.state.topic.min.isr=1",
      "group.initial.rebalance.delay.ms=0",
      ...(isClosed ? CLOSED : []),
      ...settings,
    ];
    writeFileSync(file, lines.join("\n"));
    await run(java, ["kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", file], LIMIT_MS);
    const node = new KafkaNode({ bootstrap, closed }, new Program(java, ["kafka.Kafka", file], LIMIT_MS));
    await until("Kafka answers", () => node.#answers());
    return node;
  }

  async #answers(): Promise<boolean> {
    if (this.#program.hasEnded) throw new Error(this.#program.complaint());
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
    this.#program.kill();
    await this.#program.end();
  }
}
