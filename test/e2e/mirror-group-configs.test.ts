import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { afterAll, beforeAll, expect, jest, test } from "@jest/globals";
import type { AclRow } from "#contract/acls.ts";
import { until } from "#testing/until.ts";
import { storeAcls } from "../../client/admin/acl-requests.ts";
import { alterConfigs } from "../../client/admin/config-requests.ts";
import { GroupAdmin } from "../../client/admin/group-admin.ts";
import { requestTopic } from "../../client/admin/topic-requests.ts";
import { ClientSite } from "../harness/client-site.ts";
import { linesOf, untilCoordinatorIsReady } from "../harness/live-site.ts";

jest.setTimeout(120_000);

/* The tests share two clusters, and build on each other. */
const [source, target] = [new ClientSite(), new ClientSite()];
const WORKERS = "night workers";
const GROUPS = [
  [WORKERS, "share"],
  ["plain", "share"],
  ["billing", "classic"],
] as const;
const CONFIGS = {
  "errors.deadletterqueue.topic.name": "dlq.orders",
  "errors.deadletterqueue.copy.record.enable": "true",
  "share.auto.offset.reset": "earliest",
  "share.delivery.count.limit": "8",
  "share.isolation.level": "read_committed",
};

const inSource = (file: string): string => path.join(source.folder, file);
const from = (): string[] => ["--from", source.clusterFile().bootstrap, "--from-config", inSource("reader.properties")];
const mirror = (...args: string[]) => target.told("mirror", ...args, ...from());

async function verify(...args: string[]): Promise<object> {
  const { code, out } = await mirror("verify", "--json", ...args);
  return { code, ...JSON.parse(out) };
}

function grant(operation: AclRow["operation"], resourceType: AclRow["resourceType"]): Promise<unknown> {
  const resource = { resourceType, resourceName: resourceType === "CLUSTER" ? "kafka-cluster" : "*" };
  const rule = { principal: "User:reader", host: "*", operation, permission: "ALLOW" } as const;
  return storeAcls(source.admin, [{ ...resource, ...rule, patternType: "LITERAL" }]);
}

beforeAll(async () => {
  await Promise.all([source.open("--secure"), target.open("--secure")]);
  await requestTopic(source.admin, { name: "orders", partitions: 1, replicationFactor: 1, configs: {} });
  await Promise.all([source.produce("orders", linesOf(10)), untilCoordinatorIsReady(source.admin, "plain")]);
  writeFileSync(inSource("reader.password"), "only-reads-here");
  await source.told("users", "create", "reader", "--password-file", inSource("reader.password"));
  const properties = readFileSync(inSource("client.properties"), "utf8");
  const own = properties.replace(/username=".*" password=".*"/, 'username="reader" password="only-reads-here"');
  writeFileSync(inSource("reader.properties"), own);
  await Promise.all([grant("READ", "TOPIC"), grant("DESCRIBE_CONFIGS", "TOPIC"), grant("DESCRIBE", "GROUP")]);
  for (const [id, kind] of GROUPS) {
    await new GroupAdmin(source.admin).commit(id, kind, [{ topic: "orders", partition: 0, offset: 3n }]);
  }
  for (const name of [WORKERS, "billing"]) {
    await alterConfigs(source.admin, { kind: "group", name }, Object.entries(CONFIGS));
  }
  target.run(["mirror", "run", "--data", target.folder, ...from()]);
  await until(async () => (await mirror("wait-group", "plain", "billing")).code === 0);
});

afterAll(() => Promise.all([source.dispose(), target.dispose()]));

test("groups move without DescribeConfigs, and the commands say that share groups were not compared", async () => {
  expect(await mirror("wait-group", "billing")).toMatchObject({ code: 0, err: "" });
  expect(await mirror("wait-group", "plain")).toMatchObject({
    code: 0,
    err: expect.stringContaining("DescribeConfigs"),
  });
  const notCompared = expect.arrayContaining([expect.stringContaining("share group configs")]);
  expect(await verify()).toMatchObject({ code: 0, notCompared });
});

test("a share group that the source lists with configs is not ready while they cannot be read", async () => {
  await grant("DESCRIBE_CONFIGS", "CLUSTER");
  expect(await mirror("wait-group", "plain", "billing")).toMatchObject({ code: 0, err: "" });
  expect(await mirror("wait-group", WORKERS)).toMatchObject({
    code: 1,
    err: expect.stringContaining("DescribeConfigs"),
  });
  expect(await verify()).toMatchObject({ code: 1, unverified: [{ name: WORKERS }] });
});

test("configs that the target lacks are a difference that can be accepted", async () => {
  await grant("DESCRIBE_CONFIGS", "GROUP");
  expect(await verify()).toMatchObject({ code: 3, differences: [{ name: WORKERS, reason: "GroupConfigDiffers" }] });
  expect(await verify("--accept", `group:${WORKERS}:GroupConfigDiffers`)).toMatchObject({ code: 0 });
});

test("a share group is ready only after the printed command has set its configs", async () => {
  const { code, err } = await mirror("wait-group", "plain", WORKERS);
  expect(code).toBe(1);
  for (const [key, value] of Object.entries(CONFIGS)) expect(err).toContain(`${key}=${value}`);
  execFileSync("sh", ["-c", `./${/`(tidemark .*)`/.exec(err)![1]}`]);
  expect(await mirror("wait-group", "plain", WORKERS)).toMatchObject({ code: 0, err: "" });
  expect(await verify()).toMatchObject({ code: 0, accepted: [] });
});
