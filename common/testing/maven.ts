import { createHash, randomUUID } from "node:crypto";
import { existsSync, readFileSync, renameSync, rmSync } from "node:fs";
import path from "node:path";
import { runToSuccess } from "./processes.ts";
import { toolchainProblem } from "./system-packages.ts";

const ROOT = path.resolve(import.meta.dirname, "../..");

/** A directory of jars, or why they are unavailable. */
export type Jars = { readonly ok: true; readonly folder: string } | { readonly ok: false; readonly reason: string };

/**
 * The dependencies of the pom.xml in `directory`. Maven copies them to `.cache/` once for each content of the file.
 * They are unavailable without the required JDK, even if they are cached.
 */
export async function mavenJars(directory: string): Promise<Jars> {
  const pom = path.join(directory, "pom.xml");
  const key = createHash("sha256").update(readFileSync(pom)).digest("hex").slice(0, 12);
  const folder = path.join(ROOT, ".cache", `${path.basename(directory)}-${key}`);
  const isCached = existsSync(folder);
  const problem = toolchainProblem("java") ?? (isCached ? null : toolchainProblem("maven"));
  if (problem !== null) return { ok: false, reason: problem };
  if (isCached) return { ok: true, folder };
  process.stdout.write(`fetching the jars of ${path.relative(ROOT, pom)} through Maven, once\n`);
  const part = `${folder}.part-${randomUUID()}`;
  try {
    const goal = ["dependency:copy-dependencies", `-DoutputDirectory=${part}`];
    await runToSuccess({ file: "mvn", args: ["-q", "-B", "-f", pom] }, goal);
    // Another run may have fetched them meanwhile.
    if (!existsSync(folder)) renameSync(part, folder);
    return { ok: true, folder };
  } catch (error) {
    return { ok: false, reason: (error as Error).message };
  } finally {
    rmSync(part, { recursive: true, force: true });
  }
}
