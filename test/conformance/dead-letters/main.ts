/*
 * node test/conformance/dead-letters/main.ts [--verbose]
 * Compares the dead-letter topics of share groups with Kafka's, through Kafka's Java clients and tools. Every
 * difference must be listed in `differences.ts`, and every listed step must differ.
 */
import { parseArgs } from "node:util";
import { BROKERS, Cluster } from "../../harness/clients/cluster.ts";
import { ofMaven } from "../../harness/clients/installers.ts";
import { KafkaNode, SMALL_NODE } from "../../harness/clients/kafka-node.ts";
import { scratchDirectory } from "../../harness/exit.ts";
import type { Command } from "../../harness/program.ts";
import { judge, print } from "../tiering/judge.ts";
import { Session } from "../tiering/session.ts";
import { Tools } from "../tiering/tools.ts";
import { differences } from "./differences.ts";
import { type DeadLetterSystem, Steps } from "./steps.ts";

/** A member gets its first assignment with a heartbeat. */
const HEARTBEATS = { "group.share.min.heartbeat.interval.ms": "500", "group.share.heartbeat.interval.ms": "500" };

async function runSteps(java: Command, system: DeadLetterSystem): Promise<Session> {
  const session = new Session(new Tools(java, system));
  await new Steps(session, system).run();
  await session.tools.close();
  return session;
}

async function askKafka(java: Command, directory: string): Promise<Session> {
  const settings = { ...SMALL_NODE, ...HEARTBEATS, "share.coordinator.state.topic.num.partitions": 1 };
  await using node = await KafkaNode.start(java, directory, { settings });
  return await runSteps(java, { bootstrap: node.bootstrap, brokerCount: 1, directory, waitsForTopic: false });
}

async function askTidemark(java: Command, directory: string): Promise<Session> {
  const cluster = new Cluster([]);
  process.once("exit", () => cluster.abandon());
  try {
    await cluster.start(HEARTBEATS);
    const { bootstrap } = cluster;
    return await runSteps(java, { bootstrap, brokerCount: BROKERS.length, directory, waitsForTopic: true });
  } finally {
    await cluster.dispose();
  }
}

const { values } = parseArgs({ options: { verbose: { type: "boolean", default: false } } });
const scratch = scratchDirectory();
const installed = await ofMaven("java-tiering", []);
if (!installed.ok) {
  print(`dead letters: this test needs Java and Maven: ${installed.reason}`);
  process.exit(1);
}
const kafka = await askKafka(installed.command, scratch);
const tidemark = await askTidemark(installed.command, scratch);
process.exit(judge({ name: "dead letters", kafka, tidemark, differences }, values.verbose) ? 0 : 1);
