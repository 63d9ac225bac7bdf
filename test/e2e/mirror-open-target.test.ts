import path from "node:path";
import { afterAll, beforeAll, expect, jest, test } from "@jest/globals";
import { createPartitions } from "#protocol/apis/37-create-partitions.ts";
import type { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { mirrorStatus } from "../../client/admin/mirror-status.ts";
import { requestTopic } from "../../client/admin/topic-requests.ts";
import { ClientSite } from "../harness/client-site.ts";

jest.setTimeout(120_000);

/* The tests share a secure source and an open target, and build on each other. */
const [source, target] = [new ClientSite(), new ClientSite()];

const from = (): string[] => ["--from-config", path.join(source.folder, "client.properties")];
const startMirror = (...args: string[]): Run =>
  target.run(["mirror", "run", "--data", target.folder, ...from(), ...args]);
const create = (name: string) => requestTopic(source.admin, { name, partitions: 1, replicationFactor: 1, configs: {} });
const mirrored = async (): Promise<string[]> =>
  (await mirrorStatus(target.admin))!.topics.map(({ name, partitionCount }) => `${name} ${partitionCount}`);

beforeAll(async () => {
  await Promise.all([source.open("--secure"), target.open()]);
  await create("payroll");
});
afterAll(() => Promise.all([source.dispose(), target.dispose()]));

test("the mirror and its verification each need --allow-open", async () => {
  const mirror = startMirror("--allow-open");
  const accepted = await target.json("mirror", "verify", ...from(), "--allow-open", "--timeout", "80");
  expect(accepted).toMatchObject({ isVerified: true, accepted: [{ reason: "TargetOpen" }] });
  const { code, out } = await target.told("mirror", "verify", ...from());
  expect({ code, out }).toEqual({ code: 3, out: expect.stringMatching(/TargetOpen.*--allow-open/s) });
  mirror.process.kill();
  await mirror.exit();
});

test("without it, no topic is added, and a mirrored topic continues", async () => {
  await create("bonuses");
  const topics = [{ name: "payroll", count: 2, assignments: null }];
  await source.admin.request(createPartitions, { topics, timeoutMs: 15_000, validateOnly: false });
  await source.produce("payroll", ["ada:1"]);
  await startMirror().says("TargetOpen");
  await until("the status has the issue", async () =>
    /topic:bonuses \(TargetOpen\).*--allow-open/.test((await target.told("mirror", "status")).out),
  );
  await until("the record is copied", async () => (await target.consume("payroll")).length === 1);
  expect(await mirrored()).toEqual(["payroll 2"]);
});
