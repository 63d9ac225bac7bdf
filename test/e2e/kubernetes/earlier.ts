import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import path from "node:path";
import { root } from "../../harness/root.ts";
import { importEverywhere } from "./cluster/cluster.ts";
import { cacheFolder } from "../../harness/kubernetes/settings.ts";
import { run } from "../../harness/kubernetes/shell.ts";

/** The first build of 0.1.0. */
export const EARLIER_REVISION = "14566eb";

export interface EarlierChart {
  readonly chart: string;
  readonly tag: string;
}

/** The chart and the image of a release, made by its own build script; the image is then on every node. */
export async function earlierChart(revision = EARLIER_REVISION): Promise<EarlierChart> {
  const folder = path.join(cacheFolder, "earlier", revision);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const archive = `${folder}.tar`;
  await run("git", ["-C", root, "archive", `--output=${archive}`, revision]);
  await run("tar", ["--extract", "--file", archive, "--directory", folder]);
  // Its dependencies are those of this checkout: what its lock file names and this one lacks would end the build.
  symlinkSync(path.join(root, "node_modules"), path.join(folder, "node_modules"));
  const { version } = JSON.parse(readFileSync(path.join(folder, "package.json"), "utf8")) as { version: string };
  // The two oldest releases have the same version, and so the same default tag.
  const tag = revision === EARLIER_REVISION ? `e2e-${revision}` : version;
  const image = path.join(folder, "image.tar");
  // Releases up to 0.3.0 have the build script in charts/.
  const tools = existsSync(path.join(folder, "tools")) ? "tools" : "charts";
  const build = [path.join(folder, tools, "image", "build.ts"), image, `docker.io/local/tidemark:${tag}`];
  await run(process.execPath, build, { timeoutMs: 300_000 });
  await importEverywhere(image);
  rmSync(archive);
  rmSync(image);
  return { chart: path.join(folder, "charts/tidemark"), tag };
}
