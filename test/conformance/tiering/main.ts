/*
 * node test/conformance/tiering/main.ts [--verbose]
 * Runs the same steps with Kafka's tools against Kafka with tiered storage and against Tidemark. Every difference must
 * be listed in `differences.ts`, and every listed step must differ. If so, it writes the result into
 * docs/reference/compatibility.md. `--verbose` prints the equal answers too.
 */
import { mkdirSync } from "node:fs";
import path from "node:path";
import { parseArgs } from "node:util";
import { tieringSettings } from "#testing/kafka.ts";
import { BROKERS, Cluster } from "../../harness/clients/cluster.ts";
import { ofMaven } from "../../harness/clients/installers.ts";
import { KafkaNode } from "../../harness/clients/kafka-node.ts";
import { scratchDirectory } from "../../harness/exit.ts";
import { withTieringPart } from "../page.ts";
import { publishResults, readResults } from "../summary.ts";
import type { Command } from "../../harness/program.ts";
import { configSteps } from "./config-steps.ts";
import { differences } from "./differences.ts";
import { judge, print } from "./judge.ts";
import { recordSteps } from "./record-steps.ts";
import { Session } from "./session.ts";
import { type System, Tools } from "./tools.ts";

const INTERVALS = { "remote.log.manager.task.interval.ms": "500", "log.retention.check.interval.ms": "500" };

async function runSteps(java: Command, system: System): Promise<Session> {
  const session = new Session(new Tools(java, system));
  await recordSteps(session);
  await configSteps(session);
  await session.tools.close();
  return session;
}

async function askKafka(java: Command, directory: string): Promise<Session> {
  const settings = {
    ...INTERVALS,
    ...tieringSettings(path.join(directory, "store")),
    "log.initial.task.delay.ms": 500,
    "rlmm.config.remote.log.metadata.topic.replication.factor": 1,
    "rlmm.config.remote.log.metadata.topic.min.isr": 1,
    "log.cleaner.dedupe.buffer.size": 2_000_000,
  };
  const node = await KafkaNode.start(java, directory, { settings });
  const session = await runSteps(java, { bootstrap: node.bootstrap, brokerCount: 1, directory });
  await node.stop();
  return session;
}

async function askTidemark(java: Command, directory: string): Promise<Session> {
  const cluster = new Cluster([]);
  process.once("exit", () => cluster.abandon());
  try {
    await cluster.start(INTERVALS, ["--store", path.join(directory, "store")]);
    return await runSteps(java, { bootstrap: cluster.bootstrap, brokerCount: BROKERS.length, directory });
  } finally {
    await cluster.dispose();
  }
}

function pagePart(version: string, stepCount: number): string {
  const groups = Map.groupBy(Object.keys(differences), (step) => differences[step]);
  const rows = [...groups].map(
    ([reason, steps]) => `| ${reason} | ${steps.map((step) => `\`${step}\``).join("<br>")} |`,
  );
  const equalCount = stepCount - Object.keys(differences).length;
  return `\`make conformance-tiering\` runs ${stepCount} steps with Kafka's tools and Java client, and writes this
part. It compares one node of Kafka ${version} with \`LocalTieredStorage\` and three Tidemark brokers with a
directory as their object store. ${equalCount} answers are equal. Errors are compared by their exception class.

The steps use \`kafka-topics\`, \`kafka-configs\`, \`kafka-get-offsets\` with every special time,
\`kafka-console-consumer\` with both isolation levels, \`offsetsForTimes\`, \`kafka-delete-records\` and
\`kafka-log-dirs\`. They cover retention, delayed and stopped uploads, disabling and enabling again, and valid and
invalid configurations.

A remote segment of Tidemark can hold several local segments, so retention may remove records later than in Kafka. The
retention steps upload one segment at a time.

| intended difference | steps |
| --- | --- |
${rows.join("\n")}
`;
}

const { values } = parseArgs({ options: { verbose: { type: "boolean", default: false } } });
const scratch = scratchDirectory();
const installed = await ofMaven("java-tiering", []);
if (!installed.ok) {
  print(`tiering: this test needs Java and Maven: ${installed.reason}`);
  process.exit(1);
}
const directoryOf = (name: string): string => mkdirSync(path.join(scratch, name), { recursive: true })!;
const [kafka, tidemark] = await Promise.all([
  askKafka(installed.command, directoryOf("kafka")),
  askTidemark(installed.command, directoryOf("tidemark")),
]);
if (!judge({ name: "tiering", kafka, tidemark, differences }, values.verbose)) process.exit(1);
const part = pagePart(installed.version, kafka.answers.size);
publishResults(withTieringPart(readResults(), part));
process.exit(0);
