import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { until } from "#testing/until.ts";
import { statusReport } from "../../cli/status.ts";
import { expectText, inspect, TestBrowser } from "./browser.ts";
import { ConsoleSite } from "./harness.ts";

let site: ConsoleSite;
let browser: TestBrowser;

beforeAll(async () => {
  const layout = (replicationFactor: number) => ({ partitions: 3, replicationFactor });
  const options = { brokers: 3, topics: { single: layout(1), pair: layout(2), orders: layout(3) } };
  [site, browser] = await Promise.all([ConsoleSite.start(options), TestBrowser.launch()]);
});

afterAll(() => Promise.all([browser.close(), site.dispose()]));

test("a broker that does not exist is rejected in one line", async () => {
  const err = `tidemark: broker 7 does not exist; see \`tidemark status --data ${site.folder}\`\n`;
  expect(await site.told("brokers", "demote", "7")).toMatchObject({ code: 1, out: "", err });
});

test("the commands, status and the console name a demoted broker and the partitions that remain affected", async () => {
  const pids = site.pids();
  const incomplete = await site.told("brokers", "demote", "0");
  expect(incomplete.code).toBe(1);
  expect(incomplete.out).toMatch(/1 partition remains affected \(single-\d\): broker 0 has the only replica/);

  const { out: status } = await site.told("status");
  expect(status).toMatch(/^0 +demoted /m);
  expect(status).toMatch(/^Broker 0 has been demoted since \S+, because an administrator requested it/m);
  expect(status).toMatch(/^pair +3 +2 +2 affected by broker 0$/m);
  expect(status).not.toMatch(/healthy|Healing is due/i);
  const listed = { name: "pair", state: "healthy", affectedPartitions: 2 };
  expect(await site.json("topics", "list")).toContainEqual(expect.objectContaining(listed));
  const affected = [{ cause: "NeededInIsr", count: 2 }];
  expect(await site.json("topics", "show", "pair")).toMatchObject({ demotedBrokers: [{ broker: 0, affected }] });

  const page = await browser.open(await site.console());
  await expectText(
    page,
    "Broker 0 is demoted; 3 partitions are under-replicated; writes to 3 partitions may be delayed",
  );
  await expectText(page, "tidemark brokers reinstate 0");
  await inspect(page, "overview-demoted");

  await site.json("topics", "delete", "single");
  expect(await site.json("brokers", "demote", "0")).toMatchObject({ isComplete: true, affected });
  expect(await site.json("brokers", "reinstate", "0")).toEqual({ broker: 0, isDemoted: false });
  await until("every replica is in sync", () => site.isWhole());
  await expectText(page, "All 6 partitions are in sync");
  expect(site.pids()).toEqual(pids);
});

test("status names a suspect with its obstacle, and does not call its topics healthy", async () => {
  const suspects = [
    { broker: brokerId(1), reason: "SlowDisk", waitMs: 2000, peers: [], obstacle: "Disabled" },
  ] as const;
  const report = statusReport(site.clusterFile(), { ...(await site.status()), suspects }, { data: site.folder });
  expect(report).toMatch(/^1 +suspect /m);
  expect(report).toContain("It is not demoted, because broker.demotion.enable is false.");
  expect(report).not.toContain("healthy");
});

test("a frozen broker is demoted through another broker, although it is the first bootstrap broker", async () => {
  site.signal(0, "SIGSTOP");
  const demote = site.run(["brokers", "demote", "0", "--force", "--bootstrap", site.clusterFile().bootstrap]);
  expect(await demote.told()).toMatchObject({ code: 0, out: expect.stringContaining("It leads no partition") });
});
