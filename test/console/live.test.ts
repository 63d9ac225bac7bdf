import { afterAll, afterEach, beforeAll, expect, test } from "@jest/globals";
import type { Locator, Page } from "playwright-core";
import { until } from "#testing/until.ts";
import { alterConfigs } from "../../client/admin/config-requests.ts";
import { GroupAdmin } from "../../client/admin/group-admin.ts";
import { LEADER_RATE_KEY } from "#contract/throttles.ts";
import { ReassignAdmin } from "../../client/admin/reassign-admin.ts";
import { requestPartitions } from "../../client/admin/topic-requests.ts";
import type { ClusterState } from "../../console/api/cluster-state.ts";
import { applyUpdate, EMPTY_CLUSTER } from "../../console/api/cluster-update.ts";
import type { LiveEvent } from "../../console/api/live.ts";
import type { RunningConsole } from "../../console/server/console-server.ts";
import { ConsoleClient } from "../../console/server/testing/console-client.ts";
import { expectText, inspect, TestBrowser } from "./browser.ts";
import { ConsoleSite } from "./harness.ts";

const ALL_BROKERS = { kind: "broker", name: "" } as const;
const TENANTS = {
  apple: { records: 10, lag: 7, other: "berry" },
  berry: { records: 400, lag: 397, other: "apple" },
} as const;

let site: ConsoleSite;
let browser: TestBrowser;
/** With a login form and a sampler, as on Kubernetes. */
let shared: RunningConsole;
const clients: ConsoleClient[] = [];

beforeAll(async () => {
  const topics = {
    "apple-orders": { partitions: 3 },
    "berry-orders": { partitions: 3 },
    archive: { partitions: 1, replicationFactor: 1 },
  };
  const tenant = (name: string) => ({ access: [{ topics: [`${name}-orders`], groups: [name], roles: ["Consumer"] }] });
  const users = { apple: tenant("apple"), berry: tenant("berry") };
  const config = { "auto.leader.rebalance.enable": "false", "broker.session.timeout.ms": "3000" };
  [site, browser] = await Promise.all([ConsoleSite.start({ brokers: 3, topics, users, config }), TestBrowser.launch()]);
  for (const [name, { records }] of Object.entries(TENANTS)) {
    const topic = `${name}-orders`;
    await site.write(
      topic,
      Array.from({ length: records }, () => ({ value: "x".repeat(100) })),
    );
    await new GroupAdmin(site.admin).commit(name, "classic", [{ topic, partition: 0, offset: 3n }]);
  }
  shared = await site.loginConsole({ sampler: () => site.access.security });
});

afterEach(async () => {
  await Promise.all(clients.splice(0).map((client) => client.call("session.logout")));
  await browser.closePages();
});

afterAll(() => Promise.all([browser.close(), site.dispose()]));

/** Follows the state like a browser, and keeps every line that the server has sent. */
async function follow(user: string) {
  const client = new ConsoleClient(shared.url);
  const { username, password } = site.credentials(user);
  await client.login({ kind: "password", username, password });
  clients.push(client);
  const stream = await client.stream("live.follow");
  const lines: string[] = [];
  let state = EMPTY_CLUSTER;
  const until = async (condition: (state: ClusterState) => boolean): Promise<ClusterState> => {
    while (!condition(state)) {
      const line = await stream.next();
      if (line === null || line.problem !== undefined) throw new Error(`the stream ended: ${JSON.stringify(line)}`);
      lines.push(JSON.stringify(line));
      if (line.event !== undefined) state = applyUpdate(state, (line.event as LiveEvent).update);
    }
    return state;
  };
  const nextPoll = (): Promise<ClusterState> => {
    const { updatedAtMs } = state;
    return until((next) => next.updatedAtMs > updatedAtMs);
  };
  return { client, lines, until, nextPoll };
}

const rowOf = (page: Page, text: string): Locator => page.getByRole("row").filter({ hasText: text });
const button = (scope: Page | Locator, name: string): Locator => scope.getByRole("button", { name, exact: true });

test("the console sends no requests while its only page is hidden or closed", async () => {
  const { dial } = site.access;
  let uses = 0;
  const known: typeof dial.known = (address) => {
    uses++;
    return dial.known(address);
  };
  const page = await browser.open(await site.console({ access: { ...site.access, dial: { ...dial, known } } }));
  await expectText(page, /partitions are in sync/);
  // The polls of another console serve as a clock: an active console uses a connection during any two of them.
  const other = await follow("apple");
  const isIdle = async (): Promise<boolean> => {
    const [before, sinceMs] = [uses, Date.now()];
    await other.until(({ updatedAtMs }) => updatedAtMs > sinceMs || uses > before);
    if (uses === before) await other.nextPoll();
    return uses === before;
  };
  const setHidden = (isHidden: boolean): Promise<unknown> =>
    page.evaluate(`Object.defineProperty(document, "hidden", { value: ${isHidden}, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"))`);
  await setHidden(true);
  await until(isIdle);
  const whileHidden = uses;
  await setHidden(false);
  await page.locator(".freshness").filter({ hasText: "Live" }).waitFor();
  expect(uses).toBeGreaterThan(whileHidden);
  await page.close();
  await until(isIdle);
});

test.each(["apple", "berry"] as const)("%s sees only its own state, totals, history and timeline", async (name) => {
  const { records, lag, other } = TENANTS[name];
  const loginAtMs = Date.now();
  const viewer = await follow(name);
  const state = await viewer.until(({ isMeasured }) => isMeasured);
  expect(state).toMatchObject({
    hasCauses: true,
    operations: [],
    topics: [{ name: `${name}-orders`, minIsr: 2 }],
    groups: [{ id: name, topics: [`${name}-orders`], lagRecords: lag }],
  });
  // The oldest sample is the sampler's, which may describe both tenants.
  expect(state.history[0]!.atMs).toBeLessThan(loginAtMs);
  const sizeBytes = state.topics[0]!.sizeBytes!;
  expect(Math.floor(sizeBytes / records / 100)).toBe(1);
  for (const sample of state.history) expect(sample).toMatchObject({ sizeBytes, greatestLagRecords: lag });
  expect(state.brokers.map((broker) => broker.sizeBytes)).toEqual([sizeBytes, sizeBytes, sizeBytes]);

  const added = state.topics[0]!.partitions.length;
  for (const tenant of [other, name]) await requestPartitions(site.admin, `${tenant}-orders`, added + 1);
  const { timeline } = await viewer.until(
    ({ timeline: [newest] }) => newest?.partitions[0]?.partitions.at(-1) === added,
  );
  expect(timeline[0]).toMatchObject({ cause: expect.any(String), partitions: [{ topic: `${name}-orders` }] });
  expect(viewer.lines.filter((line) => line.includes(other) || line.includes("archive"))).toEqual([]);
});

test("a tenant's brokers page names the missing ACLs, and the server denies the election", async () => {
  const page = await browser.open(shared, { path: "brokers", user: site.credentials("apple") });
  await expectText(rowOf(page, "Broker 2"), "Up");
  await expectText(page, "needs an ACL that allows DESCRIBE on the cluster");
  expect(await button(page, "Elect preferred leaders").getAttribute("aria-disabled")).toBe("true");
  expect((await (await follow("apple")).client.call("brokers.elect")).body).toMatchObject({
    kind: "denied",
    message: expect.stringContaining("ALTER on the cluster"),
  });
});

test("the brokers pages show a reassignment, preferred leaders, settings and a lost broker", async () => {
  const admin = new ReassignAdmin(site.admin);
  // More than a leader sends at once, so that a throttled copy does not end.
  for (let batch = 0; batch < 6; batch++) await site.write("archive", [{ value: Buffer.alloc(900_000) }]);
  const holder = await site.leaderOf("archive");
  const added = (holder + 1) % 3;
  const page = await browser.open(shared, { path: "brokers", user: site.credentials("admin") });
  await expectText(page, "No reassignment is in progress");
  await expectText(rowOf(page, `Broker ${holder}`), /^5\.\d+ MB$/);

  await admin.throttleBrokers(1);
  await admin.alter([{ topic: "archive", partition: 0, replicas: [added, holder] }]);
  await expectText(rowOf(page, "archive-0"), /^\d{1,2} %$/);
  await inspect(page, "brokers");
  await alterConfigs(site.admin, ALL_BROKERS, [[LEADER_RATE_KEY, null]]);
  await expectText(page, "No reassignment is in progress");

  await expectText(page, "the preferred leader of 1 partition is in sync but does not lead");
  await button(page, "Elect preferred leaders").click();
  await expectText(page.getByRole("dialog"), "tidemark reassign elect");
  await button(page, "Elect leaders").click();
  await expectText(page, "Elected the preferred leader of 1 partition");
  expect(await page.getByText("is in sync but does not lead").count()).toBe(0);
  expect(await site.leaderOf("archive")).toBe(added);

  await page.getByRole("link", { name: `Broker ${added}` }).click();
  await rowOf(page, "archive").getByRole("cell", { name: "Leader", exact: true }).waitFor();
  await inspect(page, "broker");
  await page.getByRole("link", { name: "Settings", exact: true }).click();
  await expectText(page.getByRole("listitem").filter({ hasText: "auto.leader.rebalance.enable" }), "false");

  // A paused broker keeps its connections open, and is the one that the console polls first.
  await page.getByRole("link", { name: "Brokers", exact: true }).first().click();
  site.signal(0, "SIGSTOP");
  await expectText(rowOf(page, "Broker 0"), "Down");
  await expectText(page, "2 of 3");
});
