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

/** Replaces `folder` with the files of a commit. */
function extract(commit: string, folder: string): void {
  const found = spawnSync("git", ["cat-file", "-e", `${commit}^{commit}`], { cwd: root });
  if (found.status !== 0) {
    throw new Error(
      `this clone lacks commit ${commit}, whose code is to run: git fetch --unshallow, or clone all of it`,
    );
  }
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const archive = execFileSync("git", ["archive", commit], { cwd: root, maxBuffer: 2 ** 30 });
  execFileSync("tar", ["-x", "-C", folder], { input: archive });
}

/**
 * A folder with the code of a commit and the dependencies of this checkout, so that it needs no package registry.
 * @throws Error with one line when this clone lacks the commit.
 */
export function releasedSource(commit: string, folder = path.join(CACHE, `${commit}-source`)): string {
  extract(commit, folder);
  symlinkSync(path.join(root, "node_modules"), path.join(folder, "node_modules"));
  return folder;
}

/**
 * A folder with the released code, ready to run; made once.
 * @throws Error with one line when this clone lacks the commit.
 */
export function releasedCheckout(commit: string): string {
  const folder = path.join(CACHE, commit.slice(0, 7));
  const isUsable = existsSync(path.join(folder, "node_modules", ".bin", "node"));
  if (isUsable) return folder;
  const making = `${folder}.${process.pid}`;
  rmSync(folder, { recursive: true, force: true });
  extract(commit, making);
  addDependencies(making);
  renameSync(making, folder);
  return folder;
}
