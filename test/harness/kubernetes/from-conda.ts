import { existsSync, renameSync, rmSync } from "node:fs";
import path from "node:path";
import { run, tryRun } from "./shell.ts";

const LIMIT_MS = 5 * 60_000;

/** Installs packages from conda-forge, unless `folder` already has them. False if they are not available. */
export async function installFromConda(
  folder: string,
  say: (line: string) => void,
  packages: readonly string[],
): Promise<boolean> {
  if (existsSync(path.join(folder, "conda-meta"))) return true;
  if ((await tryRun("micromamba", ["--version"])) === null) return false;
  const fresh = `${folder}.${process.pid}.new`;
  const channels = ["--channel", "conda-forge", "--override-channels"];
  try {
    await run("micromamba", ["create", "--yes", "--quiet", "--prefix", fresh, ...channels, ...packages], {
      timeoutMs: LIMIT_MS,
    });
  } catch (error) {
    rmSync(fresh, { recursive: true, force: true });
    say(`conda-forge does not serve these packages here (${Error.isError(error) ? error.message : String(error)})`);
    return false;
  }
  // Another process may have installed them in the meantime, and may be using them.
  if (existsSync(path.join(folder, "conda-meta"))) rmSync(fresh, { recursive: true });
  else {
    rmSync(folder, { recursive: true, force: true });
    renameSync(fresh, folder);
  }
  say(`installed from conda-forge: ${packages.join(", ")}`);
  return true;
}
