/* Starts the kind cluster of the Kubernetes tests, and runs failover.ts on its network. */
import path from "node:path";
import { parseArgs } from "node:util";
import { runOnKind } from "../launch.ts";

async function main(): Promise<number> {
  const { rounds } = parseArgs({ options: { rounds: { type: "string", default: "5" } } }).values;
  if (!/^[1-9]\d*$/.test(rounds)) throw new Error("--rounds must be a positive integer");
  return runOnKind(path.join(import.meta.dirname, "failover.ts"), [rounds]);
}

try {
  process.exit(await main());
} catch (error) {
  process.stderr.write(`bench: ${Error.isError(error) ? error.message.split("\n")[0] : String(error)}\n`);
  process.exit(1);
}
