import { copyFileSync, existsSync } from "node:fs";
import path from "node:path";
import { root, run } from "./jars.ts";

const built = new Map<string, Promise<string>>();

/** False for the oldest commits. */
export const canBePackaged = (checkout: string): boolean => existsSync(path.join(checkout, "package", "build.ts"));

async function build(checkout: string): Promise<string> {
  const folder = path.join(checkout, ".cache", "bench", "package");
  const program = path.join(checkout, "package", "build.ts");
  const { status, output } = await run(process.execPath, [program, path.join(folder, "dist")]);
  if (status !== 0) throw new Error(`the package cannot be built: ${output}`);
  copyFileSync(path.join(checkout, "package.json"), path.join(folder, "package.json"));
  return path.join(folder, "dist", "tidemark.cjs");
}

/**
 * The `tidemark` command as npm and the image have it, for Node to run; built at the first call. Its processes take
 * less memory and start sooner than those of a checkout, which strip types.
 */
export function packagedCommand(checkout = root): Promise<string> {
  if (!built.has(checkout)) built.set(checkout, build(checkout));
  return built.get(checkout)!;
}
