import { createInterface } from "node:readline";
import { isTidemarkError } from "#base/errors.ts";
import { printable } from "#base/printable.ts";
import type { Output } from "../terminal/table.ts";
import type { ClientOptions } from "./broker-access.ts";

export interface ConfirmationOptions extends ClientOptions {
  readonly yes?: boolean;
  readonly output: Output;
}

/** The client, broker access or registry through which the command makes its change. */
interface Target {
  readonly name: string;
}

/** Checks every stream, because a script that reads the output still inherits its terminal as standard input. */
export const isInteractive = (output: Output): boolean =>
  output !== "json" && process.stdin.isTTY && process.stdout.isTTY && process.stderr.isTTY;

/**
 * Names the affected cluster, and asks a person at a terminal. With `--yes`, with JSON output and in scripts, the
 * answer is yes; with a protected profile, `confirmIfProtected` has already required `--yes`.
 */
export async function isConfirmed(question: string, options: ConfirmationOptions, target: Target): Promise<boolean> {
  const { yes = false, output } = options;
  if (yes || !isInteractive(output)) return true;
  process.stderr.write(`This affects ${printable(await targetText(target, options))}.\n${printable(question)} [y/N] `);
  const lines = createInterface({ input: process.stdin });
  const { value = "" } = await lines[Symbol.asyncIterator]().next();
  lines.close();
  return /^y(es)?$/i.test(value.trim());
}

/** The target's address or name, and the names by which the user knows it. */
export async function targetText({ name }: Target, options: ClientOptions): Promise<string> {
  const details = Object.entries({
    profile: options.profile,
    context: await contextOf(options),
    "data directory": options.isDataNamed === true ? options.data : undefined,
  }).flatMap(([label, value]) => (value === undefined ? [] : `${label} ${value}`));
  return details.length === 0 ? name : `${name} (${details.join(", ")})`;
}

/** Staging and production often have a Cluster of the same name, so only the context distinguishes them. */
async function contextOf({ cluster, kubeconfig, context }: ClientOptions): Promise<string | undefined> {
  if (cluster === undefined || context !== undefined) return context;
  const { readKubeconfig } = await import("./kubernetes/kubeconfig.ts");
  try {
    return readKubeconfig({ file: kubeconfig ?? null, context: null }, process.env).context;
  } catch (error) {
    // A kubeconfig from a pipe cannot be read a second time.
    if (isTidemarkError(error)) return undefined;
    throw error;
  }
}
