/*
 * node test/conformance/mirroring/main.ts [--ci] [records] [streams] [flink]
 * Mirrors a real Apache Kafka with `tidemark mirror`. `--ci` runs only a short form of `records`.
 */
import { parseArgs } from "node:util";
import { Cluster } from "../cluster.ts";
import { withFolder } from "../features/folder.ts";
import { ofMaven } from "../installers.ts";
import { type Command, killStarted } from "../program.ts";
import { type Move, moveFlink, moveStreams } from "./applications.ts";
import { mirrorRecords } from "./records.ts";

async function install(name: string): Promise<Command> {
  const installed = await ofMaven(name, []);
  if (!installed.ok) throw new Error(`this test needs Java and Maven: ${installed.reason}`);
  return installed.command;
}

const { values, positionals } = parseArgs({ options: { ci: { type: "boolean" } }, allowPositionals: true });
const isShort = values.ci === true;
const PARTS: Readonly<Record<string, (setup: Omit<Move, "application">) => Promise<void>>> = {
  records: ({ kafka, ...rest }) => mirrorRecords(kafka, { ...rest, isShort }),
  streams: async (setup) => moveStreams({ ...setup, application: await install("java") }),
  flink: async (setup) => moveFlink({ ...setup, application: await install("flink") }),
};
const names = positionals.length > 0 ? positionals : isShort ? ["records"] : Object.keys(PARTS);
if (!names.every((name) => Object.hasOwn(PARTS, name))) {
  process.stderr.write(`mirroring: the parts are ${Object.keys(PARTS).join(", ")}\n`);
  process.exit(2);
}
process.once("exit", killStarted);
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(1));
const kafka = await install("java-mirroring");
for (const name of names) {
  const cluster = new Cluster([]);
  process.once("exit", () => cluster.abandon());
  try {
    await withFolder((directory) => PARTS[name]!({ kafka, directory, cluster }));
  } finally {
    killStarted();
    await cluster.dispose();
  }
}
process.stdout.write(`mirroring: ${names.join(", ")} passed\n`);
process.exit(0);
