import { copyFileSync, existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { root } from "../root.ts";
import { run } from "./jars.ts";

const built = new Map<string, Promise<string>>();

/** False for the oldest commits. */
export const canBePackaged = (checkout: string): boolean => existsSync(path.join(checkout, "package", "build.ts"));

const NOT_BUNDLED = [".cache", ".git", "node_modules", "bench"];

/** False if `stamp` is missing. A deleted file counts too, because it changes its directory. */
async function isUnchangedSince(stamp: string, { checkout }: { checkout: string }): Promise<boolean> {
  const pruned = NOT_BUNDLED.flatMap((name) => ["-path", `./${name}`, "-prune", "-o"]);
  const { status, output } = await run("find", [".", ...pruned, "-cnewer", stamp, "-print", "-quit"], {
    cwd: checkout,
  });
  return status === 0 && output === "";
}

async function build(checkout: string): Promise<string> {
  const name = checkout === root ? "package" : `package${checkout.replaceAll(path.sep, "-")}`;
  const folder = path.join(root, ".cache", "bench", name);
  const [command, stamp] = [path.join(folder, "dist", "tidemark.cjs"), path.join(folder, "built")];
  if (await isUnchangedSince(stamp, { checkout })) return command;
  mkdirSync(folder, { recursive: true });
  rmSync(stamp, { force: true });
  writeFileSync(`${stamp}.${process.pid}`, "");
  const program = path.join(checkout, "package", "build.ts");
  const { status, output } = await run(process.execPath, [program, path.join(folder, "dist")]);
  if (status !== 0) throw new Error(`the package cannot be built: ${output}`);
  copyFileSync(path.join(checkout, "package.json"), path.join(folder, "package.json"));
  renameSync(`${stamp}.${process.pid}`, stamp);
  return command;
}

/**
 * The `tidemark` command as npm and the image have it, for Node to run; rebuilt after a change. Its processes take
 * less memory and start sooner than those of a checkout, which strip types.
 */
export function packagedCommand(checkout = root): Promise<string> {
  if (!built.has(checkout)) built.set(checkout, build(checkout));
  return built.get(checkout)!;
}
