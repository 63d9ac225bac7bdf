import { cpSync, globSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, afterEach, beforeAll, expect, jest, test } from "@jest/globals";
import { openObjectStore } from "#adapters/object-store/open-store.ts";
import { until } from "#testing/until.ts";
import { customResource } from "../harness/custom-resource.ts";
import { type S3Server, STORE_ENV } from "../harness/object-store/s3-server.ts";
import { startTestServer } from "../harness/object-store/test-server.ts";
import { LiveSite } from "../harness/live-site.ts";

// Some tests start four clusters.
jest.setTimeout(300_000);

const root = mkdtempSync(path.join(tmpdir(), "tidemark-tiering-"));
const clusterFile = path.join(root, "cluster.yaml");
const config = {
  "log.retention.check.interval.ms": "200",
  "remote.log.manager.task.interval.ms": "100",
  "remote.log.delete.delay.ms": "500",
};
const TOPIC = ["remote.storage.enable=true", "segment.bytes=1048576", "local.retention.bytes=1"];
let server: S3Server;
let sites: LiveSite[] = [];

beforeAll(async () => {
  Object.assign(process.env, STORE_ENV);
  const spec = { replicas: 3, config };
  const cluster = customResource("Cluster", { name: "local" }, spec);
  writeFileSync(clusterFile, JSON.stringify(cluster));
  server = await startTestServer(path.join(root, "server"));
}, 300_000);
afterEach(async () => {
  for (const site of sites) await site.dispose();
  sites = [];
});
afterAll(async () => {
  await server?.stop();
  rmSync(root, { recursive: true, force: true });
});

function newSite(env: Record<string, string> = {}): LiveSite {
  sites.push(new LiveSite({ ...STORE_ENV, ...env }));
  return sites.at(-1)!;
}

async function createTopic(site: LiveSite): Promise<void> {
  const settings = TOPIC.flatMap((setting) => ["--config", setting]);
  expect(await site.told("topics", "create", "t", "--partitions", "1", ...settings)).toMatchObject({ code: 0 });
}

/** About 5 MB. */
const linesOf = (name: string): string[] => Array.from({ length: 5000 }, (_, n) => `${name}:${n} ${"x".repeat(1000)}`);

/** Compares without printing megabytes. */
async function expectRecords(site: LiveSite, lines: readonly string[]): Promise<void> {
  const short = (line: string) => `${line.slice(0, 20)}${line.length}`;
  expect((await site.consume("t")).map(short)).toEqual(lines.map(short));
}

/** The base offset of each broker's first local segment. */
const localStarts = (site: LiveSite): number[] =>
  [0, 1, 2].map((id) => {
    const files = globSync(path.join(site.folder, `broker-${id}`, "t-0", "*.log"));
    return files.length === 0 ? -1 : Math.min(...files.map((file) => Number(path.basename(file, ".log"))));
  });
const untilDropped = (site: LiveSite, below: number) => until(() => localStarts(site).every((at) => at >= below));

async function keysIn(prefix: string): Promise<string[]> {
  const store = await openObjectStore(server.settings(prefix));
  const { objects } = await store.list("").finally(() => store.close());
  return objects.map(({ key }) => key).filter((key) => key.includes("/topics/"));
}

test("history outlives local retention, a lost disk and a restart, and is deleted with its topic", async () => {
  const site = newSite();
  const first = await site.started("-f", clusterFile, "--store", server.url("life"), "--no-restart");
  await createTopic(site);
  const lines = linesOf("a");
  await site.produce("t", lines);
  await untilDropped(site, 3000);
  await expectRecords(site, lines);

  const lost = await site.leaderOf("t");
  site.killBroker(lost);
  await first.says(`broker ${lost} (pid`);
  rmSync(path.join(site.folder, `broker-${lost}`), { recursive: true });
  first.process.kill("SIGUSR2");
  await until(async () => localStarts(site)[lost]! >= 3000 && (await site.isWhole()));
  expect(await site.stop(first)).toBe(0);

  for (const args of [["--no-store"], ["--store", path.join(root, "another")]]) {
    const { code, err } = await site.up("-f", clusterFile, ...args).told();
    expect({ code, lines: err.trim().split("\n") }).toEqual({
      code: 1,
      lines: [expect.stringContaining(server.url("life"))],
    });
  }
  await site.started("-f", clusterFile);
  await expectRecords(site, lines);
  expect(await site.told("topics", "delete", "t")).toMatchObject({ code: 0 });
  await until(async () => (await keysIn("life")).length === 0);
});

test("the original and two copies of its data directory run together, and none harms another", async () => {
  const [original, ...copies] = [newSite(), newSite(), newSite()] as const;
  const first = await original.started("-f", clusterFile, "--store", server.url("copies"));
  await createTopic(original);
  const shared = linesOf("shared");
  await original.produce("t", shared);
  await untilDropped(original, 3000);
  expect(await original.stop(first)).toBe(0);
  for (const copy of copies) cpSync(original.folder, copy.folder, { recursive: true });
  for (const site of sites) await site.started("-f", clusterFile);
  for (const [index, site] of sites.entries()) await site.produce("t", linesOf(`own-${index}`));
  for (const site of sites) await untilDropped(site, 8000);
  const generations = async () => new Set((await keysIn("copies")).map((key) => key.split("/")[3])).size;
  expect(await generations()).toBe(3);
  for (const [index, site] of sites.entries()) await expectRecords(site, [...shared, ...linesOf(`own-${index}`)]);

  expect(await copies[0].told("topics", "delete", "t")).toMatchObject({ code: 0 });
  await until(async () => (await generations()) === 2);
  await expectRecords(original, [...shared, ...linesOf("own-0")]);
  await expectRecords(copies[1], [...shared, ...linesOf("own-2")]);
});

test("while the store is away, producers continue and nothing is dropped; uploads then catch up", async () => {
  const site = newSite();
  await site.started("-f", clusterFile, "--store", server.url("outage"));
  await createTopic(site);
  await until(async () => (await site.status()).tiering?.tieredTopicCount === 1);
  const lines = linesOf("a");
  server.pause();
  try {
    await site.produce("t", lines);
    await expectRecords(site, lines);
    expect(localStarts(site)).toEqual([0, 0, 0]);
  } finally {
    server.resume();
  }
  await untilDropped(site, 3000);
  await expectRecords(site, lines);
});

test("`store check` passes on an S3 server, and leaves no object", async () => {
  const told = await newSite()
    .run(["store", "check", server.url("check"), "--quick"])
    .told();
  expect(told).toMatchObject({ code: 0, err: "", out: expect.stringMatching(/^latency +passed +median: write/m) });
  const store = await openObjectStore(server.settings("check"));
  expect((await store.list("").finally(() => store.close())).objects).toEqual([]);
});

test("a directory is a store", async () => {
  const site = newSite();
  const directory = path.join(root, "directory");
  await site.started("-f", clusterFile, "--store", directory);
  await createTopic(site);
  await site.produce("t", linesOf("a"));
  await untilDropped(site, 3000);
  await expectRecords(site, linesOf("a"));
  const segments = globSync(path.join(directory, "*/topics/*/*/0/segments/*"));
  expect(segments.reduce((sum, file) => sum + statSync(file).size, 0)).toBeGreaterThan(3_000_000);
});

test.each([
  ["wrong credentials", { AWS_SECRET_ACCESS_KEY: "wrong" }, "tidemark", /credentials/],
  ["missing credentials", { AWS_ACCESS_KEY_ID: "" }, "tidemark", /AWS_ACCESS_KEY_ID is missing/],
  ["a missing bucket", {}, "missing", /does not exist.*create the bucket/],
])("%s: one line, and no cluster", async (_, env, bucket, message) => {
  const site = newSite(env);
  const { code, err } = await site.up("--store", `s3://${bucket}?endpoint=${server.endpoint}`).told();
  expect({ code, lines: err.trim().split("\n") }).toEqual({ code: 1, lines: [expect.stringMatching(message)] });
  expect(globSync(path.join(site.folder, "{broker-*,identity.json}"))).toEqual([]);
});
