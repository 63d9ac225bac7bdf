import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, expect, test } from "@jest/globals";
import { until } from "#testing/until.ts";
import { SCRATCH_DIRECTORY } from "../../broker/remote/scratch-directory.ts";
import { customResource } from "../harness/custom-resource.ts";
import { LiveSite } from "../harness/live-site.ts";

const KEYS = 1000;
const root = mkdtempSync(path.join(tmpdir(), "tidemark-tiered-compaction-"));
const site = new LiveSite();

afterAll(async () => {
  await site.dispose();
  rmSync(root, { recursive: true, force: true });
});

/** About 1 MB. */
const linesOf = (round: number): string[] =>
  Array.from({ length: KEYS }, (_, key) => `key-${key}:${round} ${"x".repeat(1000)}`);

test("a broker's worker thread compacts a tiered topic in the store, and the result survives a restart", async () => {
  const config = {
    "log.cleaner.backoff.ms": "100",
    "remote.log.manager.task.interval.ms": "100",
    "remote.log.segment.ms": "1000",
  };
  const spec = { replicas: 1, config };
  const cluster = customResource("Cluster", { name: "local" }, spec);
  const clusterFile = path.join(root, "cluster.yaml");
  writeFileSync(clusterFile, JSON.stringify(cluster));
  const up = await site.started("-f", clusterFile, "--store", path.join(root, "store"));
  const settings = ["remote.storage.enable=true", "cleanup.policy=compact", "min.cleanable.dirty.ratio=0"];
  const args = settings.flatMap((setting) => ["--config", setting]);
  expect(await site.told("topics", "create", "t", "--partitions", "1", ...args)).toMatchObject({ code: 0 });
  await site.produce("t", Array.from({ length: 12 }, (_, round) => linesOf(round)).flat());
  await until(async () => (await site.consume("t")).length === KEYS);
  await until(() => !existsSync(path.join(site.folder, "broker-0", SCRATCH_DIRECTORY)));
  expect(await site.stop(up)).toBe(0);

  await site.started("-f", clusterFile);
  const short = (line: string): string => `${line.slice(0, 20)}${line.length}`;
  expect((await site.consume("t")).map(short)).toEqual(linesOf(11).map(short));
});
