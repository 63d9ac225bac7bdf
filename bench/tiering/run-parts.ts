import { rmSync } from "node:fs";
import { loadavg } from "node:os";
import { Argument, Command, InvalidArgumentError } from "commander";
import { say } from "../figures/context.ts";
import { describeMachine } from "../../test/harness/measurement/machine.ts";
import { holdMemory } from "../measurement/memory.ts";
import { STORE_ENV } from "../../test/harness/object-store/s3-server.ts";
import { killStartedAtExit } from "../../test/harness/systems/system.ts";
import { DIRECTORY } from "./bench.ts";

/* The command line of the benchmarks that consist of parts. */

export type Parts<Sizes> = Record<string, (sizes: Sizes) => Promise<void>>;

export function positive(text: string): number {
  if (!(Number(text) > 0 && Number.isFinite(Number(text)))) throw new InvalidArgumentError("Use a positive number.");
  return Number(text);
}

export const commandOf = (name: string, parts: Parts<never>): Command =>
  new Command(name)
    .addArgument(new Argument("[parts...]", "measure only these parts").choices(Object.keys(parts)))
    .option("--rounds <count>", "measure each figure this many times", positive, 3)
    .option("--seconds <seconds>", "run each round this long", positive, 10)
    .option("--no-pin", "do not pin free memory");

/** Runs the parts that the parsed `command` names, or all. */
export async function runParts<Sizes>(command: Command, parts: Parts<Sizes>, sizes: Sizes): Promise<void> {
  killStartedAtExit();
  Object.assign(process.env, STORE_ENV);
  rmSync(DIRECTORY, { recursive: true, force: true });
  say(`${describeMachine()}; load average ${loadavg()[0]!.toFixed(1)}`);
  const held = command.opts<{ pin: boolean }>().pin ? await holdMemory(DIRECTORY) : null;
  say(held?.says ?? "free memory is not pinned");
  try {
    for (const name of command.args.length > 0 ? command.args : Object.keys(parts)) await parts[name]!(sizes);
  } finally {
    held?.release();
    rmSync(DIRECTORY, { recursive: true, force: true });
  }
}
