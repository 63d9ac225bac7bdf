import { existsSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { root } from "../../test/harness/root.ts";
import { bootstrapOf } from "../../test/harness/systems/system.ts";
import type { Client } from "./client.ts";
import { run } from "../../test/harness/systems/jars.ts";
import { measureProducer } from "./load.ts";

const sources = path.join(root, "bench", "librdkafka");
const requirements = path.join(sources, "requirements.txt");

/** The pinned version of confluent-kafka, whose wheel contains librdkafka. */
export const librdkafkaBinding = (): string => readFileSync(requirements, "utf8").trim().replace("==", " ");

/** Installs librdkafka under `.cache/` once. @throws Error without Python 3 and pip */
async function librdkafkaProgram(): Promise<{ python: string; script: string }> {
  const directory = path.join(root, ".cache", librdkafkaBinding().replace(" ", "-"));
  const [python, installed] = [path.join(directory, "bin", "python"), path.join(directory, "installed")];
  if (!existsSync(installed)) {
    let result = await run("python3", ["-m", "venv", directory]);
    if (result.status === 0) result = await run(python, ["-m", "pip", "install", "-q", "-r", requirements]);
    if (result.status !== 0) throw new Error(`librdkafka needs Python 3 with venv and pip: ${result.output}`);
    writeFileSync(installed, "");
  }
  return { python, script: path.join(sources, "produce.py") };
}

/** A producer that uses librdkafka. */
export async function librdkafkaLoad(): Promise<Client["load"]> {
  const { python, script } = await librdkafkaProgram();
  return (running, load, times) => {
    const { topic, recordBytes, batchBytes, lingerMs } = load;
    const args = [script, bootstrapOf(running), topic, recordBytes, batchBytes, lingerMs];
    return measureProducer(
      { name: "librdkafka", program: python, args: args.map(String), recordBytes },
      running,
      times,
    );
  };
}
