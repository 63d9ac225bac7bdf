import { afterAll, beforeAll, expect, jest, test } from "@jest/globals";
import { issueId } from "#contract/mirror-report.ts";
import type { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { GroupAdmin } from "../../client/admin/group-admin.ts";
import { mirrorReport } from "../../client/admin/mirror-reports.ts";
import { advanceMirrors } from "../../client/admin/mirror-requests.ts";
import { mirrorStatus } from "../../client/admin/mirror-status.ts";
import { requestTopic } from "../../client/admin/topic-requests.ts";
import { ClientSite } from "../harness/client-site.ts";
import { linesOf, untilCoordinatorIsReady } from "../harness/live-site.ts";

jest.setTimeout(120_000);

class Side extends ClientSite {
  async start(topics: Readonly<Record<string, number>>): Promise<void> {
    await this.open();
    for (const [name, partitions] of Object.entries(topics)) {
      await requestTopic(this.admin, { name, partitions, replicationFactor: 1, configs: {} });
    }
  }
}

/* The tests share two clusters, and build on each other. */
const [source, target] = [new Side(), new Side()];
let mirror: Run;

const orders = async () => (await mirrorStatus(target.admin, ["orders"]))!.topics[0]!;
const isBlockedBy = async (id: string): Promise<boolean> =>
  (await mirrorReport(target.admin)).issues.some((issue) => issue.blocksPromotion && issueId(issue) === id);

beforeAll(async () => {
  // A local topic with more partitions than the source's cannot become a mirror.
  await Promise.all([source.start({ orders: 1, "orders-eu": 1 }), target.start({ "orders-eu": 2 })]);
  await source.produce("orders", linesOf(10));
  const from = ["--from", source.clusterFile().bootstrap];
  mirror = target.run(["mirror", "run", "--data", target.folder, ...from, "--promote", "orders*"]);
});

afterAll(() => Promise.all([source.dispose(), target.dispose()]));

test("a declared promotion waits for a selected topic that is not copied, and the status says so", async () => {
  await mirror.says("promotion waits until an issue");
  await until(() => isBlockedBy("topic:orders-eu"));
  expect((await target.told("mirror", "status")).out).toMatch(/1 issue as of .*\n {2}topic:orders-eu /);
  expect((await orders()).mirror?.state).toBe("copying");
});

test("a promotion is rejected for a difference that has just appeared, and changes nothing", async () => {
  const offsets = [{ topic: "orders", partition: 0, offset: 3n }];
  await Promise.all([source, target].map(({ admin }) => untilCoordinatorIsReady(admin, "workers")));
  await new GroupAdmin(target.admin).commit("workers", "share", [{ topic: "orders-eu", partition: 0, offset: 0n }]);
  await new GroupAdmin(source.admin).commit("workers", "classic", offsets);
  const before = (await orders()).mirror;
  const { code, err } = await target.told("mirror", "promote", "--all", "--accept", "schema:other");
  expect([code, err]).toEqual([1, expect.stringContaining("--accept topic:orders-eu --accept group:workers")]);
  expect((await orders()).mirror).toEqual(before);
});

test("a topic that drains without a check is closed only after the difference is accepted", async () => {
  await advanceMirrors(target.admin, [(await orders()).topicId], "draining");
  await mirror.says("promotion waits after its last copy");
  expect((await orders()).mirror?.state).toBe("draining");
  await source.produce("orders", linesOf(5, 10));
  const { code, err } = await target.told("mirror", "promote", "orders", "--accept", "group:workers");
  expect([code, err]).toEqual([0, expect.stringContaining("topic:orders-eu")]);
  expect(await target.consume("orders")).toHaveLength(15);
});
