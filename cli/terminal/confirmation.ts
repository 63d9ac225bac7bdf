import { createInterface } from "node:readline";
import type { Output } from "./table.ts";

/** Asks only a person at a terminal. With `--yes`, with JSON output and in scripts, the answer is yes. */
export async function isConfirmed(
  question: string,
  { yes = false, output }: { readonly yes?: boolean; readonly output: Output },
): Promise<boolean> {
  // A script that reads the output still inherits its terminal as standard input.
  const isInteractive = output !== "json" && process.stdin.isTTY && process.stdout.isTTY && process.stderr.isTTY;
  if (yes || !isInteractive) return true;
  process.stderr.write(`${question} [y/N] `);
  const lines = createInterface({ input: process.stdin });
  const { value = "" } = await lines[Symbol.asyncIterator]().next();
  lines.close();
  return /^y(es)?$/i.test(value.trim());
}
