import { spawn } from "node:child_process";
import path from "node:path";
import { type Jars, mavenJars } from "#testing/maven.ts";
import { root } from "../root.ts";
import { endsWithBench } from "./system.ts";

const KAFKA = path.join(import.meta.dirname, "kafka");

export interface Finished {
  readonly status: number | null;
  readonly output: string;
}

/** Runs a program to its end; status null when there is no such program. Output is both streams, as they came. */
export function run(program: string, args: readonly string[], options: { cwd?: string } = {}): Promise<Finished> {
  return new Promise((resolve) => {
    const child = spawn(program, args, { cwd: options.cwd ?? root, stdio: ["ignore", "pipe", "pipe"] });
    endsWithBench(child);
    let output = "";
    const gather = (chunk: Buffer): void => {
      output += chunk.toString();
    };
    child.stdout.on("data", gather);
    child.stderr.on("data", gather);
    child.on("error", (error) => resolve({ status: null, output: error.message }));
    child.on("close", (status) => resolve({ status: status ?? 1, output }));
  });
}

/** The jars of Apache Kafka and its tools, about 60 MB. Without Java or Maven, the result says so. */
export const kafkaJars = (): Promise<Jars> => mavenJars(KAFKA);

/** The directory of the jars, for a benchmark that cannot run without them. */
export async function requiredJars(): Promise<string> {
  const jars = await kafkaJars();
  if (!jars.ok) throw new Error(`Apache Kafka is unavailable: ${jars.reason}`);
  return jars.folder;
}

/** Arguments for `java` in front of a class of Kafka's. `heap` as in -Xmx. */
export const javaArguments = (jars: string, heap: string): string[] => [
  `-Xmx${heap}`,
  "-cp",
  path.join(jars, "*"),
  `-Dlog4j2.configurationFile=${path.join(KAFKA, "log4j2.properties")}`,
];
