import { brokerApiVersions } from "./api-versions.ts";
import { type IMPLEMENTED_SCRIPTS, REPLACED_SCRIPTS } from "./names.ts";
import { reject } from "./options.ts";
import { cluster, cub, storage } from "./startup.ts";
import { topics } from "./topics.ts";

type Script = (args: readonly string[]) => string[] | Promise<string[]>;

const SCRIPTS: Readonly<Record<string, Script>> = {
  "kafka-topics": topics,
  "kafka-broker-api-versions": brokerApiVersions,
  "kafka-cluster": cluster,
  "kafka-storage": storage,
  cub,
} satisfies Record<(typeof IMPLEMENTED_SCRIPTS)[number], Script>;

/** Runs one of Kafka's scripts, and returns the lines of its output. @throws TidemarkError */
export async function runScript(file: string, args: readonly string[]): Promise<string[]> {
  const name = file.replace(/\.sh$/, "");
  const script = SCRIPTS[name] ?? reject(`not supported; use \`${REPLACED_SCRIPTS[name] ?? "tidemark help"}\``);
  return script(args);
}
