import { readFileSync, realpathSync } from "node:fs";
import path from "node:path";

function readIfPresent(file: string): string | null {
  try {
    return readFileSync(file, "utf8") || null;
  } catch {
    return null;
  }
}

/** The kubelet writes each version of a volume into a new directory, and then changes the link `..data`. */
function versionOf(directory: string): string {
  try {
    return realpathSync(path.join(directory, "..data"));
  } catch {
    return directory;
  }
}

/** Reads files of a Secret or ConfigMap volume, all from the same version. A missing or empty file is null. */
export function readVolume<Name extends string>(
  directory: string,
  names: readonly Name[],
): Record<Name, string | null> {
  for (;;) {
    const version = versionOf(directory);
    const files = names.map((name) => [name, readIfPresent(path.join(version, name))]);
    // The kubelet deletes the previous version, perhaps while it was being read.
    if (versionOf(directory) === version) return Object.fromEntries(files) as Record<Name, string | null>;
  }
}
