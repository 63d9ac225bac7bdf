/*
 * node test/encoding/main.ts [--seed N] [--cases N]
 * Checks that Confluent's Python deserializers read the same values from our encoding as from their own,
 * and that we accept the JSON that fastavro and Protobuf print.
 */
import { spawnSync } from "node:child_process";
import path from "node:path";
import { parseArgs } from "node:util";
import { python } from "../harness/clients/installers.ts";

const { values } = parseArgs({ options: { seed: { type: "string" }, cases: { type: "string" } } });
const installed = await python("confluent-python", "confluent-kafka");
if (!installed.ok) {
  console.log(`encoding check: needs Python with venv: ${installed.reason}`);
  process.exit(1);
}
const encoder = [process.execPath, path.join(import.meta.dirname, "encode-lines.ts")];
const args = ["-B", path.join(import.meta.dirname, "check.py"), values.seed ?? "1", values.cases ?? "3000", ...encoder];
process.exitCode = spawnSync(installed.command.file, args, { stdio: "inherit" }).status ?? 1;
