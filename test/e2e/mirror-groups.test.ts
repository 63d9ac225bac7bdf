import { afterAll, afterEach, beforeAll, expect, jest, test } from "@jest/globals";
import type { MirrorIssue } from "#contract/mirror-report.ts";
import { joinGroup } from "#protocol/apis/11-join-group.ts";
import { listGroups } from "#protocol/apis/16-list-groups.ts";
import { shareGroupHeartbeat } from "#protocol/apis/76-share-group-heartbeat.ts";
import { until } from "#testing/until.ts";
import { GroupAdmin, type GroupKind } from "../../client/admin/group-admin.ts";
import { mirrorStatus } from "../../client/admin/mirror-status.ts";
import { requestTopic } from "../../client/admin/topic-requests.ts";
import { Connection } from "../../client/network/connection.ts";
import { compareGroups } from "../../mirror/groups/compare.ts";
import { Coordinators } from "../../mirror/groups/coordinators.ts";
import { GroupCopier } from "../../mirror/groups/group-copier.ts";
import { planReturns, returnGroup } from "../../mirror/groups/group-return.ts";
import type { GroupClusters } from "../../mirror/groups/logs.ts";
import { plainCommits } from "../../mirror/groups/offset-requests.ts";
import { ClientSite } from "../harness/client-site.ts";
import { linesOf, untilCoordinatorIsReady } from "../harness/live-site.ts";

jest.setTimeout(120_000);

const ORDERS = { topic: "orders", partition: 0 };
const kindOf = (id: string): GroupKind => (id === "workers" ? "share" : "classic");

class Side extends ClientSite {
  async start(): Promise<void> {
    await this.open();
    await untilCoordinatorIsReady(this.admin, "reset");
  }

  commit(id: string, offset: bigint): Promise<void> {
    return new GroupAdmin(this.admin).commit(id, kindOf(id), [{ ...ORDERS, offset }]);
  }

  async offset(id: string): Promise<bigint | undefined> {
    return (await new GroupAdmin(this.admin).committed(id, kindOf(id)))[0]?.offset;
  }

  worker(action: "joins" | "leaves"): Promise<unknown> {
    const member = { groupId: "workers", memberId: "one", memberEpoch: action === "joins" ? 0 : -1 };
    return this.admin.request(shareGroupHeartbeat, { ...member, subscribedTopicNames: ["orders"] });
  }
}

/* The tests share two clusters, and run the rounds of the mirror themselves. */
const [source, target] = [new Side(), new Side()];
let clusters: GroupClusters;

/** Runs a promotion's last copy in a new process. Returns the reported reasons. */
async function copy(pattern: string, closing = ["orders"]): Promise<string[]> {
  let reasons: string[] = [];
  const replace = (_: string, issues: readonly MirrorIssue[]): void => void (reasons = issues.map((one) => one.reason));
  const settings = { topics: ["*"], groups: [pattern] };
  await new GroupCopier({ ...clusters, settings, report: { replace } }).copy(new Set(closing));
  return reasons;
}

const command = (...args: string[]) => target.told("mirror", ...args, "--from", source.clusterFile().bootstrap);

beforeAll(async () => {
  await Promise.all([source.start(), target.start()]);
  await requestTopic(source.admin, { name: "orders", partitions: 1, replicationFactor: 1, configs: {} });
  await source.produce("orders", linesOf(100));
  const from = source.clusterFile().bootstrap;
  const mirror = target.run(["mirror", "run", "--data", target.folder, "--from", from, "--groups", ""]);
  await until(async () => (await mirrorStatus(target.admin))?.topics[0]?.partitions[0]?.highWatermark === 100);
  await target.stop(mirror);
  const sourceClusterId = (await source.admin.call((kafka) => kafka.metadata([]))).clusterId!;
  clusters = {
    source: source.admin,
    sourceClusterId,
    target: target.admin,
    settings: { topics: ["*"], groups: ["*"] },
  };
});

afterEach(() => void jest.restoreAllMocks());

afterAll(() => Promise.all([source.dispose(), target.dispose()]));

test("a reset is copied, a deletion is reported, and an absence from a list is neither", async () => {
  for (const offset of [50n, 10n]) {
    await source.commit("reset", offset);
    expect([await copy("reset"), await target.offset("reset")]).toEqual([[], offset]);
  }
  jest.spyOn(Coordinators.prototype, "list").mockResolvedValue({ groups: new Map(), isComplete: true });
  expect([await copy("reset"), await target.offset("reset")]).toEqual([[], 10n]);
  jest.restoreAllMocks();
  await new GroupAdmin(source.admin).delete("reset");
  expect([await copy("re*"), await target.offset("reset")]).toEqual([["SourceOffsetsDeleted"], 10n]);
});

test("a group is awaited, moves, returns, and is followed again", async () => {
  await source.commit("billing", 20n);
  const waiting = await command("wait-group", "billing", "--timeout", "0");
  expect(waiting).toMatchObject({ code: 1, err: expect.stringContaining("20 in the source, none in the target") });
  await copy("billing");
  expect(await command("wait-group", "billing")).toMatchObject({ code: 0, out: expect.stringContaining("is copied") });
  await target.commit("billing", 60n);
  expect(await copy("billing")).toEqual(["GroupMoved"]);
  await source.commit("billing", 25n);
  expect([await copy("billing"), await target.offset("billing")]).toEqual([["SourceCommittedAfterMove"], 60n]);

  expect((await command("return-group", "billing")).out).toMatch(/billing +orders +0 +25 +60\n/);
  expect(await source.offset("billing")).toBe(25n);
  expect([(await command("return-group", "billing", "--execute")).code, await source.offset("billing")]).toEqual([
    0,
    60n,
  ]);
  await source.commit("billing", 70n);
  expect(await planReturns(clusters, ["billing"])).toMatchObject([{ commit: null }]);
  expect([await copy("billing"), await target.offset("billing")]).toEqual([[], 70n]);
});

test("a share group moves when a member joins, and returns once neither cluster has members", async () => {
  for (const offset of [50n, 10n]) {
    await source.commit("workers", offset);
    expect([await copy("workers"), await target.offset("workers")]).toEqual([[], offset]);
  }
  for (const [name, side] of Object.entries({ target, source })) {
    await side.worker("joins");
    await expect(planReturns(clusters, ["workers"])).rejects.toThrow(`it has members in the ${name}`);
    await side.worker("leaves");
  }
  expect(await copy("workers")).toEqual(["GroupMoved"]);
  await target.commit("workers", 30n);
  await returnGroup(clusters, (await planReturns(clusters, ["workers"]))[0]!);
  expect([await copy("workers"), await source.offset("workers")]).toEqual([[], 30n]);
});

test("a round over 1,000 groups takes fewer than 100 requests", async () => {
  const ids = Array.from({ length: 1000 }, (_, index) => `many-${index}`);
  const commits = new Map(ids.map((id) => [id, { isShareGroup: false, offsets: [{ ...ORDERS, offset: 7n }] }]));
  await new Coordinators(source.admin).ask(ids, plainCommits(commits));
  const send = jest.spyOn(Connection.prototype, "send");
  expect(await copy("many-*")).toEqual([]);
  expect(send.mock.calls.length).toBeLessThan(100);
  const { groups } = await compareGroups(clusters, { ids });
  expect(groups.filter(({ offsets }) => offsets[0]?.target === 7n)).toHaveLength(1000);
});

test("waiting for a group names its topics that are not selected", async () => {
  await requestTopic(source.admin, { name: "payments", partitions: 1, replicationFactor: 1, configs: {} });
  await source.admin.createdPartitions("payments");
  await new GroupAdmin(source.admin).commit("billing", "classic", [{ topic: "payments", partition: 0, offset: 0n }]);
  const result = await command("wait-group", "billing", "--topics", "orders");
  expect(result).toMatchObject({ code: 0, err: expect.stringContaining("unselected topics (payments)") });
});

test("a group with a promoted topic is not returned", async () => {
  await target.commit("late", 5n);
  await target.told("mirror", "promote", "orders", "--force", "--yes");
  await expect(planReturns(clusters, ["late"])).rejects.toThrow("its topic orders is promoted");
});

test("after the promotion, a deleted group and one that still runs in the source are reported", async () => {
  await source.worker("joins");
  expect(await copy("re*", [])).toEqual(["SourceOffsetsDeleted"]);
  expect(await copy("workers", [])).toEqual(["GroupActiveInSource"]);
  const { code, out } = await command("verify", "--topics", "orders", "--groups", "re*,workers", "--json");
  const differences = [{ reason: "SourceOffsetsDeleted" }, { reason: "GroupActiveInSource" }];
  expect({ code, ...JSON.parse(out) }).toMatchObject({ code: 3, differences });
});

test("running consumers are reported although the source lists no group states", async () => {
  await source.commit("old", 1n);
  jest.replaceProperty(listGroups, "versions", { ...listGroups.versions, max: 3 });
  expect(await copy("old", [])).not.toContain("GroupActiveInSource");
  await source.admin.request(joinGroup, {
    groupId: "old",
    memberId: "",
    groupInstanceId: "one",
    sessionTimeoutMs: 60_000,
    rebalanceTimeoutMs: 60_000,
    protocolType: "consumer",
    protocols: [{ name: "range", metadata: new Uint8Array(10) }],
  });
  expect(await copy("old", [])).toContain("GroupActiveInSource");
});
