import { execFileSync } from "node:child_process";
import path from "node:path";

interface Directory {
  readonly folder: string;
}

export function unpack(fixture: string, { folder }: Directory): void {
  execFileSync("tar", ["-xzf", fixture, "-C", folder]);
}

/** Saves a stopped cluster's data directory, or an object store, as the fixture `name`. */
export function archive({ folder }: Directory, name: string, { keepsToken = false } = {}): void {
  const excluded = ["--exclude=./logs", "--exclude=./run", ...(keepsToken ? [] : ["--exclude=./token"])];
  execFileSync("tar", ["-czf", path.join(import.meta.dirname, name), "-C", folder, ...excluded, "."]);
}
