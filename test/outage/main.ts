/*
 * Tests librdkafka and the Java client against brokers that have no controller (docs/adr/0082). Needs root, because the
 * brokers run in network namespaces. Arguments select scenarios.
 */
import path from "node:path";
import { Kafka, logLevel } from "kafkajs";
import { scratchDirectory } from "../harness/exit.ts";
import { startOnIslands } from "../harness/systems/island-system.ts";
import { java, python } from "../harness/clients/installers.ts";
import { killStarted } from "../harness/program.ts";
import { type Scene, SCENARIOS } from "./scenarios.ts";

const print = (line: string): void => void process.stdout.write(`${line}\n`);

async function installClients(): Promise<Scene["clients"]> {
  const installed = { java: await java("Driver"), librdkafka: await python("confluent-python", "confluent-kafka") };
  return Object.entries(installed).map(([name, client]) => {
    if (!client.ok) throw new Error(`cannot install the client ${name}: ${client.reason}`);
    return { name, command: client.command };
  });
}

async function main(directory: string, selected: readonly string[]): Promise<number> {
  const names = Object.keys(SCENARIOS);
  if (!selected.every((name) => names.includes(name))) {
    print(`outage: a scenario must be one of ${names.join(", ")}`);
    return 2;
  }
  const clients = await installClients();
  for (const name of selected.length > 0 ? selected : names) {
    const cluster = await startOnIslands(path.join(directory, name));
    const brokers = cluster.brokers.map(({ host, port }) => `${host}:${port}`);
    const admin = new Kafka({ brokers, logLevel: logLevel.NOTHING }).admin();
    try {
      await admin.connect();
      for (const result of await SCENARIOS[name]!({ cluster, admin, clients })) print(`outage, ${name}: ${result}`);
    } finally {
      killStarted();
      await admin.disconnect();
      await cluster.stop();
    }
  }
  return 0;
}

const scratch = scratchDirectory();
process.exit(await main(scratch, process.argv.slice(2)));
