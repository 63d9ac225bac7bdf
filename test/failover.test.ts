/* The one test of `make test` that starts a real cluster. The others are integration tests, in test/e2e/. */
import { afterAll, expect, test } from "@jest/globals";
import { until } from "#testing/until.ts";
import { byKey, LiveSite, linesOf } from "./harness/live-site.ts";

const site = new LiveSite();

afterAll(() => site.dispose());

test("a leader is killed during produce: each record is stored once, in order, and the ISR recovers", async () => {
  await site.started("-f", "examples/quickstart.yaml");
  const lines = linesOf(40_000);
  await site.produce("cities", lines.slice(0, 10));
  const writing = site.produce("cities", lines.slice(10));
  const leader = await site.leaderOf("cities");
  const pid = site.clusterFile().brokers[leader]?.pid;
  site.killBroker(leader);
  await writing;
  expect(byKey(await site.consume("cities"))).toEqual(byKey(lines));
  await until(() => site.isWhole());
  expect(site.clusterFile().brokers[leader]?.pid).not.toBe(pid);
});
