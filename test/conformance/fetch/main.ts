/*
 * Sends the same fetches to Kafka and to Tidemark's memory, disk and follower, and compares their sizes and waiting.
 * With `--round-trip-ms`, it measures the read of a backlog instead.
 */
import { writeFileSync } from "node:fs";
import path from "node:path";
import { parseArgs } from "node:util";
import type { Run } from "#testing/tidemark.ts";
import { Site } from "../../../cli/up/testing/site.ts";
import { java } from "../../harness/clients/installers.ts";
import { KafkaNode, SMALL_NODE } from "../../harness/clients/kafka-node.ts";
import { customResource } from "../../harness/custom-resource.ts";
import { scratchDirectory } from "../../harness/exit.ts";
import { writeBacklog } from "./backlog.ts";
import { BATCHES, describeFetches } from "./comparison.ts";
import { MEASURED_BATCHES, measureRead } from "./throughput.ts";

const ROUNDS = 5;
const FOLLOWER_READS = { "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector" };
/** `brokersPerNode` puts broker N into the rack `node-N`. */
const TWO_RACKS = { replicas: 2, brokersPerNode: 1, config: FOLLOWER_READS };

const print = (line: string): void => void process.stdout.write(`${line}\n`);

class Tidemark {
  readonly #site = new Site();
  #run: Run | null = null;

  /** Returns the brokers' addresses. After a restart, no records are in memory. */
  async restart(spec = { replicas: 1 }): Promise<string[]> {
    if (this.#run !== null) await this.#site.stop(this.#run);
    const file = path.join(this.#site.folder, "fetch.yaml");
    writeFileSync(file, JSON.stringify(customResource("Cluster", { name: "fetch" }, spec)));
    this.#run = this.#site.up("-f", file, "--no-console");
    await this.#run.ready();
    return this.#site.clusterFile().bootstrap.split(",");
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#site.dispose();
  }
}

async function fillKafka(kafka: KafkaNode, batches: number): Promise<void> {
  const { brokers } = await kafka.admin.describeCluster();
  await writeBacklog(kafka.bootstrap, { batches, replicas: brokers.map(({ nodeId }) => nodeId) });
}

async function describeFollower(): Promise<string[]> {
  await using tidemark = new Tidemark();
  const [leader, follower] = await tidemark.restart(TWO_RACKS);
  await writeBacklog(leader!, { batches: BATCHES, replicas: [0, 1] });
  return await describeFetches(follower!, { rack: "node-1" });
}

async function compare(kafka: KafkaNode, tidemark: Tidemark): Promise<boolean> {
  await fillKafka(kafka, BATCHES);
  const expected = await describeFetches(kafka.bootstrap);
  for (const line of expected) print(`Kafka, ${line}`);
  const [leader] = await tidemark.restart();
  await writeBacklog(leader!, { batches: BATCHES, replicas: [0] });
  const results = {
    memory: await describeFetches(leader!),
    follower: await describeFollower(),
    disk: await describeFetches((await tidemark.restart())[0]!),
  };
  const differences = Object.entries(results).flatMap(([source, lines]) =>
    lines.filter((line) => !expected.includes(line)).map((line) => `FAILED: ${source}, ${line}`),
  );
  for (const line of differences) print(line);
  print(`fetch: ${expected.length} fetches from memory, disk and a follower; ${differences.length} differ from Kafka`);
  return differences.length === 0;
}

/** Both systems read from the page cache. In its first round, Tidemark also verifies every CRC. */
async function measure(kafka: KafkaNode, tidemark: Tidemark, roundTripsMs: readonly number[]): Promise<void> {
  await fillKafka(kafka, MEASURED_BATCHES);
  await writeBacklog((await tidemark.restart())[0]!, { batches: MEASURED_BATCHES, replicas: [0] });
  const [broker] = await tidemark.restart();
  for (const roundTripMs of roundTripsMs) {
    for (let round = 1; round <= ROUNDS; round++) {
      const [theirs, ours] = [await measureRead(kafka.bootstrap, roundTripMs), await measureRead(broker!, roundTripMs)];
      print(`${roundTripMs} ms, round ${round}: Kafka ${theirs}, Tidemark ${ours}`);
    }
  }
}

async function main(directory: string): Promise<number> {
  const { values } = parseArgs({ options: { "round-trip-ms": { type: "string" } } });
  const roundTrips = values["round-trip-ms"];
  if (roundTrips !== undefined && !/^\d+(,\d+)*$/.test(roundTrips)) {
    print("fetch: --round-trip-ms must be integers separated by commas, such as 20,0");
    return 2;
  }
  const installed = await java();
  if (!installed.ok) {
    print(`fetch: this test needs Java and Maven: ${installed.reason}`);
    return 1;
  }
  await using kafka = await KafkaNode.start(installed.command, directory, { settings: SMALL_NODE });
  await using tidemark = new Tidemark();
  if (roundTrips === undefined) return (await compare(kafka, tidemark)) ? 0 : 1;
  await measure(kafka, tidemark, roundTrips.split(",").map(Number));
  return 0;
}

const scratch = scratchDirectory();
process.exit(await main(scratch));
