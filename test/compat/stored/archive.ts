import { execFileSync } from "node:child_process";
import path from "node:path";

/** Saves a stopped cluster's data directory, or an object store, as the fixture `name`. */
export function archive({ folder }: { readonly folder: string }, name: string): void {
  const excluded = ["--exclude=./logs", "--exclude=./run", "--exclude=./token"];
  execFileSync("tar", ["-czf", path.join(import.meta.dirname, name), "-C", folder, ...excluded, "."]);
}
