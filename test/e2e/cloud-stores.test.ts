import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, jest, test } from "@jest/globals";
import type { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import type { StoreReport } from "../../cli/store/store-report.ts";
import { customResource } from "../harness/custom-resource.ts";
import { sasToken, startAzurite } from "../harness/object-store/azurite.ts";
import { installFakeGcs, startFakeGcs } from "../harness/object-store/fake-gcs.ts";
import { type FailingProxy, type Fault, startFailingProxy } from "./failing-proxy.ts";
import { LiveSite } from "../harness/live-site.ts";
import { leaks } from "./secret-search.ts";

jest.setTimeout(300_000);

interface Cloud {
  readonly proxy: FailingProxy;
  url(prefix: string): string;
  stop(): Promise<void>;
}

const root = mkdtempSync(path.join(tmpdir(), "tidemark-clouds-"));
const clusterFile = path.join(root, "cluster.yaml");
const TOPIC = ["remote.storage.enable=true", "segment.bytes=1048576", "local.retention.bytes=1"];
const LINES = Array.from({ length: 4000 }, (_, n) => `key:${n} ${"x".repeat(1000)}`);
/** Excludes the reads of one byte, with which `tidemark up` checks a restore point before it starts. */
const RECORD_READ = /^GET [^?]*\/(segments|bundles)\/(?!.*bytes=0-0$)/;
const clouds: Record<string, Cloud> = {};
const env: Record<string, string> = {};
const sites: LiveSite[] = [];

await installFakeGcs();
beforeAll(async () => {
  const config = { "log.retention.check.interval.ms": "200", "remote.log.manager.task.interval.ms": "100" };
  writeFileSync(clusterFile, JSON.stringify(customResource("Cluster", { name: "local" }, { replicas: 1, config })));
  for (const [name, start] of Object.entries({ Azure: startAzurite, GCS: startFakeGcs })) {
    const server = await start(path.join(root, name));
    const proxy = await startFailingProxy(server.endpoint);
    const url = (prefix: string): string => server.url(prefix).replace(new URL(server.endpoint).origin, proxy.origin);
    clouds[name] = { proxy, url, stop: () => server.stop() };
    Object.assign(env, server.env);
  }
}, 900_000);
afterEach(async () => {
  for (const site of sites.splice(0)) await site.dispose();
  for (const { proxy } of Object.values(clouds)) proxy.faultOf = () => undefined;
});
afterAll(async () => {
  for (const cloud of Object.values(clouds)) {
    cloud.proxy.close();
    await cloud.stop();
  }
  rmSync(root, { recursive: true, force: true });
});

function newSite(variables: Record<string, string> = {}): LiveSite {
  sites.push(new LiveSite({ ...env, ...variables }));
  return sites.at(-1)!;
}

/** Fails more of the matching requests of `act` than an adapter retries. */
async function failingMidway({ proxy }: Cloud, requests: RegExp, act: () => Promise<void>): Promise<void> {
  const faults: Fault[] = ["throttle", "disconnect", "html", "html", "disconnect"];
  proxy.faultOf = (request) => (requests.test(request) ? faults.shift() : undefined);
  await act();
  expect(faults).toEqual([]);
}

/** Compares without printing megabytes. */
async function expectRecords(site: LiveSite): Promise<void> {
  const short = (line: string) => `${line.slice(0, 12)}${line.length}`;
  expect((await site.consume("t")).map(short)).toEqual(LINES.map(short));
}

async function createTopic(site: LiveSite): Promise<void> {
  const settings = TOPIC.flatMap((setting) => ["--config", setting]);
  expect(await site.told("topics", "create", "t", "--partitions", "1", ...settings)).toMatchObject({ code: 0 });
  await until(async () => (await site.status()).tiering?.tieredTopicCount === 1);
}

async function writeHistory(site: LiveSite): Promise<void> {
  await site.produce("t", LINES);
  const segments = (): string[] => globSync(path.join(site.folder, "broker-0/t-0/*.log"));
  await until(() => segments().every((file) => Number(path.basename(file, ".log")) >= LINES.length / 2));
}

async function failureOf(run: Run): Promise<string> {
  const { code, err } = await run.told();
  expect({ code, err }).toEqual({ code: 1, err: expect.stringMatching(/^tidemark: .*\n$/) });
  return err;
}

describe.each([
  ["Azure", "GCS"],
  ["GCS", "Azure"],
])("%s", (name, otherName) => {
  test(`a tiered cluster is read, destroyed, and restored to ${otherName}, while requests fail`, async () => {
    const [cloud, other] = [clouds[name]!, clouds[otherName]!];
    const [lost, restored] = [newSite(), newSite()];
    await lost.started("-f", clusterFile, "--store", cloud.url("lost"), "--backup");
    await createTopic(lost);
    await failingMidway(cloud, /^(PUT|POST) /, () => writeHistory(lost));
    await failingMidway(cloud, RECORD_READ, () => expectRecords(lost));
    await until("a restore point is pinned", async () => (await lost.told("backup", "pin", "all")).code === 0);
    const files = globSync(path.join(lost.folder, "{logs/*,**/*.json}"));
    const texts = Object.fromEntries(files.map((file) => [file, readFileSync(file, "utf8")]));
    expect(leaks(texts, { "the account key": env["AZURE_STORAGE_KEY"]!, "a JWT": "eyJhbGci" })).toEqual([]);
    await lost.dispose();

    await failingMidway(cloud, RECORD_READ, async () => {
      await restored.started("-f", clusterFile, "--restore", cloud.url("lost"), "--store", other.url("restored"));
      await until("the history is copied", async () => (await restored.status()).restore?.dependsOnSource === false);
    });
    cloud.proxy.faultOf = () => "disconnect";
    await expectRecords(restored);
  });

  test("an automatic restore does not take a proxy's page for an empty bucket", async () => {
    const [cloud, site] = [clouds[name]!, newSite()];
    cloud.proxy.faultOf = () => "html";
    expect(await failureOf(site.up("--store", cloud.url("lost"), "--backup", "--auto-restore"))).toContain("proxy");
    expect(globSync(path.join(site.folder, "broker-*"))).toEqual([]);
  });

  test("`store check` names a missing bucket", async () => {
    const url = clouds[name]!.url("").replace("tidemark?", "missing?");
    expect(await failureOf(newSite().run(["store", "check", url]))).toMatch(/does not exist.*create the/);
  });
});

test.each([
  ["Azure", ["--quick"], ["pagination", "throughput", "lifecycle", "soft-delete"]],
  ["GCS", [], []],
])("`store check` passes on %s with the options %j", async (name, options, skipped) => {
  const { code, out, err } = await newSite()
    .run(["store", "check", clouds[name]!.url("check"), "--json", ...options])
    .told();
  expect({ code, err }).toEqual({ code: 0, err: "" });
  const { checks } = JSON.parse(out) as StoreReport;
  expect(checks.filter(({ result }) => result !== "passed").map((check) => check.name)).toEqual(skipped);
});

test("`store check` names the permission that a SAS lacks, and not its signature", async () => {
  const token = sasToken("rdl");
  const site = newSite({ AZURE_STORAGE_KEY: "", AZURE_STORAGE_SAS_TOKEN: token });
  const run = site.run(["store", "check", clouds["Azure"]!.url("check")]);
  expect(await failureOf(run)).toMatch(/write: requires .* SAS permission w/);
  expect(leaks({ output: run.out + run.err }, { signature: new URLSearchParams(token).get("sig")! })).toEqual([]);
});
