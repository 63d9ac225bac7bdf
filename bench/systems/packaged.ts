import { copyFileSync } from "node:fs";
import path from "node:path";
import { root, run } from "./jars.ts";

let built: Promise<string> | null = null;

async function build(): Promise<string> {
  const folder = path.join(root, ".cache", "bench", "package");
  const { status, output } = await run(process.execPath, ["package/build.ts", path.join(folder, "dist")]);
  if (status !== 0) throw new Error(`the package cannot be built: ${output}`);
  copyFileSync(path.join(root, "package.json"), path.join(folder, "package.json"));
  return path.join(folder, "dist", "tidemark.cjs");
}

/**
 * The `tidemark` command as npm and the image have it, for Node to run; built at the first call. Its processes take
 * less memory and start sooner than those of a checkout, which strip types.
 */
export function packagedCommand(): Promise<string> {
  built ??= build();
  return built;
}
