import { cpSync, mkdirSync, readdirSync, statSync } from "node:fs";
import path from "node:path";

/**
 * Copies the folder of a running cluster, without its sockets. Brokers rename and delete files meanwhile, so an entry
 * that no longer exists is omitted; a recursive `cpSync` would fail.
 */
export function copyLiveFolder(source: string, target: string): void {
  const entries = readdirSync(source, { withFileTypes: true });
  mkdirSync(target, { recursive: true, mode: statSync(source).mode });
  for (const entry of entries) {
    const [from, to] = [path.join(source, entry.name), path.join(target, entry.name)];
    try {
      if (entry.isDirectory()) copyLiveFolder(from, to);
      else if (!entry.isSocket()) cpSync(from, to);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    }
  }
}
