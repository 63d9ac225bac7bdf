/*
 * node test/conformance/mirroring/main.ts [--ci] [PART...]
 * Mirrors a real Apache Kafka with `tidemark mirror`. `--ci` runs only a short form of `records`.
 */
import { parseArgs } from "node:util";
import { Cluster } from "../../harness/clients/cluster.ts";
import { cleanUpAtExit } from "../../harness/exit.ts";
import { withFolder } from "../features/folder.ts";
import { ofMaven } from "../../harness/clients/installers.ts";
import { type Command, killStarted } from "../../harness/program.ts";
import { moveFlink, moveStreams } from "./applications.ts";
import { moveConnect } from "./connect.ts";
import { parseExample } from "./connect-example.ts";
import { migrate } from "./migration.ts";
import { moveBack } from "./mirror-maker.ts";
import { print } from "./mirror-process.ts";
import { mirrorRecords } from "./records.ts";
import { ADMIN, type Move, type Setup } from "./setup.ts";

interface Part {
  /** Whether Tidemark requires TLS, authentication and ACLs. */
  readonly isSecure?: true;
  run(setup: Setup): Promise<void>;
}

async function install(name: string): Promise<Command> {
  const installed = await ofMaven(name, []);
  if (!installed.ok) throw new Error(`this test needs Java and Maven: ${installed.reason}`);
  return installed.command;
}

const { values, positionals } = parseArgs({ options: { ci: { type: "boolean" } }, allowPositionals: true });
const isShort = values.ci === true;
const moving = (move: (setup: Move) => Promise<void>, application: string): Part => ({
  run: async (setup) => move({ ...setup, application: await install(application) }),
});
const connect = (isExactlyOnce: boolean): Part => ({
  ...moving((setup) => moveConnect(setup, { isExactlyOnce }), "debezium"),
  isSecure: true,
});
const withZooKeeper = (jars: string): Part => ({
  run: async (setup) => migrate({ ...setup, kafka: await install(jars) }, { hasZooKeeper: true }),
  isSecure: true,
});
const PARTS: Readonly<Record<string, Part>> = {
  records: { run: ({ kafka, ...rest }) => mirrorRecords(kafka, { ...rest, isShort }) },
  "kafka-2.8": withZooKeeper("kafka-2.8"),
  "kafka-3.9": withZooKeeper("kafka-3.9"),
  "kafka-4.4": { run: (setup) => migrate(setup, { hasZooKeeper: false }), isSecure: true },
  tokens: { run: async (setup) => (await import("./tokens/migrations.ts")).migrateWithTokens(setup) },
  streams: moving(moveStreams, "java"),
  flink: moving(moveFlink, "flink"),
  strimzi: { run: ({ directory }) => parseExample(directory) },
  connect: connect(false),
  "connect-exactly-once": connect(true),
  "mirror-maker": moving(moveBack, "java"),
};
const names = positionals.length > 0 ? positionals : isShort ? ["records"] : Object.keys(PARTS);
if (!names.every((name) => Object.hasOwn(PARTS, name))) {
  process.stderr.write(`mirroring: the parts are ${Object.keys(PARTS).join(", ")}\n`);
  process.exit(2);
}
cleanUpAtExit();
const kafka = await install("java-mirroring");
for (const name of names) {
  const part = PARTS[name]!;
  print(`${name}:`);
  const cluster = new Cluster(part.isSecure ? [ADMIN] : []);
  process.once("exit", () => cluster.abandon());
  try {
    await withFolder((directory) => part.run({ kafka, directory, cluster }));
  } finally {
    killStarted();
    await cluster.dispose();
  }
}
process.stdout.write(`mirroring: ${names.join(", ")} passed\n`);
process.exit(0);
