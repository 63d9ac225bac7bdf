import { writeFileSync } from "node:fs";
import { until } from "#testing/until.ts";
import { BROKERS } from "../../harness/clients/cluster.ts";
import { Program } from "../../harness/program.ts";
import type { Bench, Feature } from "./feature.ts";
import { withFolder } from "./folder.ts";
import { mustSay } from "./tool.ts";

const LIMIT_MS = 900_000;
const MAIN = "org.apache.kafka.streams.tests.StreamsSmokeTest";
/** The program knows them by these names. */
const TOPICS = "data echo max min min-suppressed min-raw dif sum sws-raw sws-suppressed cnt avg tagg fk".split(" ");
/** The program dates its last records two days ahead, to close its windows. */
const TOPIC_CONFIG = { "message.timestamp.after.max.ms": `${7 * 24 * 3_600_000}` };

/** `process` aggregates; `run` writes the input, and then compares every aggregate with its own. */
function start({ cluster, command }: Bench, role: "process" | "run", stateFolder: string): Program {
  const file = `${stateFolder}.properties`;
  const settings = [
    `bootstrap.servers=${cluster.bootstrap}`,
    "processing.guarantee=exactly_once_v2",
    `state.dir=${stateFolder}`,
    "replication.factor=3",
    "commit.interval.ms=1000",
    "session.timeout.ms=10000",
    ...Object.entries(TOPIC_CONFIG).map(([key, value]) => `topic.${key}=${value}`),
  ];
  writeFileSync(file, settings.join("\n"));
  return new Program(command, [MAIN, file, role], LIMIT_MS);
}

async function run(bench: Bench, folder: string): Promise<void> {
  const { cluster } = bench;
  for (const topic of TOPICS) await cluster.makeTopic(topic, { partitions: 3, config: TOPIC_CONFIG });
  const [killed, left] = [start(bench, "process", `${folder}/killed`), start(bench, "process", `${folder}/left`)];
  for (const one of [killed, left]) await one.until("it runs", () => one.out.includes("-> RUNNING"));
  const driver = start(bench, "run", `${folder}/driver`);
  await until("aggregates are committed", async () => (await cluster.values("cnt")).length > 0);
  for (const broker of BROKERS) {
    await cluster.killBroker(broker);
    killed.kill();
  }
  await driver.success();
  if (left.hasEnded) throw new Error(left.complaint());
  left.kill();
  await left.end();
  // The test counts it as a success when records were processed twice, but says so in other words.
  const verdicts = driver.out.split("\n").filter((line) => /^[A-Z-]{6,}\b/.test(line));
  mustSay(verdicts.join(" "), /ALL-RECORDS-DELIVERED.*SUCCESS/);
}

export const smokeTest: Feature = {
  name: "StreamsSmokeTest",
  what:
    "Kafka's own test of windows, joins and aggregates, with exactly_once_v2. One of two instances and each " +
    "broker are killed. Every aggregate is exact.",
  run: (bench) => withFolder((folder) => run(bench, folder)),
};
