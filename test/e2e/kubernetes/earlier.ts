import { readFileSync, rmSync } from "node:fs";
import path from "node:path";
import { releasedSource } from "#testing/checkout.ts";
import { importEverywhere } from "./cluster/cluster.ts";
import { cacheFolder } from "../../harness/kubernetes/settings.ts";
import { run } from "../../harness/kubernetes/shell.ts";

export interface EarlierChart {
  readonly chart: string;
  readonly tag: string;
}

/** The chart and the image of a release, made by its own build script; the image is then on every node. */
export async function earlierChart(revision: string): Promise<EarlierChart> {
  const folder = releasedSource(revision, path.join(cacheFolder, "earlier", revision));
  const { version: tag } = JSON.parse(readFileSync(path.join(folder, "package.json"), "utf8")) as { version: string };
  const image = path.join(folder, "image.tar");
  const build = [path.join(folder, "tools/image/build.ts"), image, `docker.io/local/tidemark:${tag}`];
  await run(process.execPath, build, { timeoutMs: 300_000 });
  await importEverywhere(image);
  rmSync(image);
  return { chart: path.join(folder, "charts/tidemark"), tag };
}
