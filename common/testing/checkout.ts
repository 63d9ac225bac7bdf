import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync } from "node:fs";
import path from "node:path";

const root = path.resolve(import.meta.dirname, "../..");
const CACHE = path.join(root, ".cache", "compat");

/** The installed packages of a checkout's lock file, without the entries of the project and its workspaces. */
function dependenciesOf(folder: string): string {
  const { packages } = JSON.parse(readFileSync(path.join(folder, "package-lock.json"), "utf8")) as { packages: object };
  return JSON.stringify(Object.entries(packages).filter(([name]) => name.includes("node_modules/")));
}

/** Its own dependencies, or this checkout's where they are the same. */
function addDependencies(folder: string): void {
  if (dependenciesOf(folder) === dependenciesOf(root)) {
    symlinkSync(path.join(root, "node_modules"), path.join(folder, "node_modules"));
    return;
  }
  const { workspaces } = JSON.parse(readFileSync(path.join(folder, "package.json"), "utf8")) as {
    workspaces?: unknown;
  };
  // Node and what else only developers need are dependencies of a workspace, where there is one.
  const all = workspaces === undefined ? [] : ["--workspaces", "--include-workspace-root"];
  execFileSync("npm", ["ci", ...all, "--no-fund", "--no-audit", "--loglevel=error"], { cwd: folder, stdio: "inherit" });
}

/**
 * A folder with the released code, ready to run; made once.
 * @throws Error with one line when this clone lacks the commit.
 */
export function releasedCheckout(commit: string): string {
  const short = commit.slice(0, 7);
  const folder = path.join(CACHE, short);
  const isUsable = existsSync(path.join(folder, "node_modules", ".bin", "node"));
  if (isUsable) return folder;
  const found = spawnSync("git", ["cat-file", "-e", `${commit}^{commit}`], { cwd: root });
  if (found.status !== 0) {
    throw new Error(
      `this clone lacks commit ${short}, whose code is to run: git fetch --unshallow, or clone all of it`,
    );
  }
  const making = `${folder}.${process.pid}`;
  for (const old of [folder, making]) rmSync(old, { recursive: true, force: true });
  mkdirSync(making, { recursive: true });
  const archive = execFileSync("git", ["archive", commit], { cwd: root, maxBuffer: 2 ** 30 });
  execFileSync("tar", ["-x", "-C", making], { input: archive });
  addDependencies(making);
  renameSync(making, folder);
  return folder;
}
