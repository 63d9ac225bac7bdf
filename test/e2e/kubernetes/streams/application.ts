import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { mavenJars } from "#testing/maven.ts";
import { Program } from "../../../harness/program.ts";
import { javaArguments } from "../../../harness/systems/jars.ts";

const LIMIT_MS = 900_000;
const LOG_LINES = 40;

/** The directory with the jars of Kafka Streams. The first call downloads them. */
export async function streamsJars(): Promise<string> {
  const jars = await mavenJars(import.meta.dirname);
  if (!jars.ok) throw new Error(`Kafka Streams is unavailable: ${jars.reason}`);
  return jars.folder;
}

export interface StreamsOptions {
  /** The key `client.properties` of a User's Secret. */
  readonly properties: string;
  readonly bootstrap: string;
  /** The addresses of the brokers' pods, in the format of /etc/hosts. */
  readonly hostsFile: string;
  readonly applicationId: string;
  readonly input: string;
  readonly output: string;
}

/** Runs RunningCounts.java during `act`. The application must not fail, and must shut down cleanly afterwards. */
export async function withStreams<T>(options: StreamsOptions, act: () => Promise<T>): Promise<T> {
  const { properties, bootstrap, hostsFile, applicationId, input, output } = options;
  const jvm = [`-Djdk.net.hosts.file=${hostsFile}`, "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"];
  const source = path.join(import.meta.dirname, "RunningCounts.java");
  const command = { file: "java", args: [...jvm, ...javaArguments(await streamsJars(), "256m"), source] };
  const directory = mkdtempSync(path.join(tmpdir(), "tidemark-streams-"));
  const settings = path.join(directory, "client.properties");
  writeFileSync(settings, properties);
  const args = [settings, bootstrap, applicationId, input, output, path.join(directory, "state")];
  const program = new Program(command, args, LIMIT_MS);
  try {
    const result = await act();
    program.endInput();
    await program.success();
    return result;
  } catch (error) {
    const states = program.out.trim().replaceAll("\n", ", ");
    const log = program.err.split("\n").filter((line) => !/^\s+at /.test(line));
    const summary = program.hasEnded ? program.complaint() : "still running";
    process.stdout.write(`Kafka Streams (${summary}; states: ${states}):\n${log.slice(-LOG_LINES).join("\n")}\n`);
    throw error;
  } finally {
    program.kill();
    await program.end();
    rmSync(directory, { recursive: true, force: true });
  }
}
