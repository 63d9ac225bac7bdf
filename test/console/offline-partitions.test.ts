import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { until } from "#testing/until.ts";
import { linesOf } from "../harness/live-site.ts";
import { expectText, inspect, TestBrowser } from "./browser.ts";
import { ConsoleSite } from "./harness.ts";

let site: ConsoleSite;
let browser: TestBrowser;

beforeAll(async () => {
  const options = { brokers: 2, topics: { t: { partitions: 1 } }, args: ["--no-restart"] };
  [site, browser] = await Promise.all([ConsoleSite.start(options), TestBrowser.launch()]);
});

afterAll(() => Promise.all([browser.close(), site.dispose()]));

test("status and the console name the awaited broker, and the command that they print ends the wait", async () => {
  await site.produce("t", linesOf(3));
  const paused = site.pidOf(0);
  process.kill(paused, "SIGSTOP");
  try {
    await until(async () => (await site.partition("t"))?.isr.length === 1);
    site.killBroker(1);
    await site.untilOffline("t");
  } finally {
    process.kill(paused, "SIGCONT");
  }
  await until(async () => (await site.status()).brokers[0]?.isFenced === false);

  const explanation = "Waiting for broker 1 to return: no running replica is known to have every committed record.";
  const page = await browser.open(await site.console(), { path: "topics" });
  await page.getByRole("link", { name: "t", exact: true }).click();
  await expectText(page, explanation);
  await expectText(page, "tidemark reassign elect --unclean --topic t --partition 0");
  await inspect(page, "offline-topic");
  const { out } = await site.told("status");
  expect(out).toContain(explanation);

  const printed = /^ {2}tidemark (reassign .*)$/m.exec(out)![1]!.split(" ");
  expect(await site.run(printed).told()).toMatchObject({ code: 0, out: expect.stringContaining("t-0 has a leader") });
  expect(await site.consume("t")).toEqual(linesOf(3));
  expect(await site.told("reassign", "elect", "--unclean", "--topic", "t")).toEqual({
    code: 0,
    out: "every partition has a leader\n",
    err: "",
  });
});
