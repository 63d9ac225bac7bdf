import { writeFileSync } from "node:fs";
import path from "node:path";
import { propertiesOf } from "#testing/kafka.ts";
import { mavenJars } from "#testing/maven.ts";
import { runToSuccess } from "#testing/processes.ts";
import { cpuSeconds } from "../../test/harness/measurement/machine.ts";
import { javaArguments } from "../../test/harness/systems/jars.ts";
import { bootstrapOf, end, makeTopic } from "../../test/harness/systems/system.ts";
import { DIRECTORY, report } from "../tiering/bench.ts";
import { flagsOf } from "../workloads/load.ts";
import { type Clusters, startCopier, untilCopied } from "./clusters.ts";

const WARM_UP_ROUNDS = 2;
const RECORD_BYTES = 1000;

/** With the heap and the collector of connect-mirror-maker.sh. */
async function startMirrorMaker({ source, target }: Clusters, topic: string): Promise<number> {
  const jars = await mavenJars(import.meta.dirname);
  if (!jars.ok) throw new Error(`MirrorMaker is unavailable: ${jars.reason}`);
  const file = path.join(DIRECTORY, "mirror-maker.properties");
  const settings = {
    clusters: "source,target",
    "source.bootstrap.servers": bootstrapOf(source),
    "target.bootstrap.servers": bootstrapOf(target),
    "source->target.enabled": "true",
    "source->target.topics": topic,
    "replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
    "replication.factor": 3,
    "offset-syncs.topic.replication.factor": 1,
    "sync.topic.acls.enabled": "false",
    "emit.heartbeats.enabled": "false",
    "plugin.discovery": "service_load",
  };
  writeFileSync(file, propertiesOf(settings));
  const jvm = [...javaArguments(jars.folder, "2g"), "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20"];
  return startCopier("mirror-maker", "java", [...jvm, "org.apache.kafka.connect.mirror.MirrorMaker", file]);
}

/** Megabytes of record values per CPU-second of each copier, in alternating rounds. */
export async function measureCpu(clusters: Clusters, sizes: { rounds: number; megabytes: number }): Promise<void> {
  const { jars, source, target, mirror } = clusters;
  for (const name of ["mirrored", "made"]) await makeTopic(source.brokers[0]!, { name, partitions: 6, replicas: 1 });
  const ours = { topic: "mirrored", copier: mirror, rates: [] as number[] };
  const theirs = { topic: "made", copier: await startMirrorMaker(clusters, "made"), rates: [] as number[] };
  const records = Math.ceil((sizes.megabytes * 1e6) / RECORD_BYTES);
  const java = { file: "java", args: [...javaArguments(jars, "512m"), "org.apache.kafka.tools.ProducerPerformance"] };
  const load = { "bootstrap-server": bootstrapOf(source), "num-records": records, "record-size": RECORD_BYTES };
  for (let round = 1; round <= WARM_UP_ROUNDS + sizes.rounds; round++) {
    for (const { topic, copier, rates } of [ours, theirs]) {
      const before = cpuSeconds([copier]);
      await runToSuccess(java, flagsOf({ ...load, topic, throughput: -1 }));
      await untilCopied(target, { topic, copier, records: round * records });
      if (round > WARM_UP_ROUNDS) rates.push(sizes.megabytes / (cpuSeconds([copier]) - before));
    }
  }
  await end([theirs.copier], 0);
  report("copied by tidemark mirror", ours.rates, "MB per CPU-second");
  report("copied by MirrorMaker 2", theirs.rates, "MB per CPU-second");
  const ratios = ours.rates.map((rate, round) => rate / theirs.rates[round]!);
  report("ratio (aim: at least 3)", ratios, "×");
}
