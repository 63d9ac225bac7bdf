import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { expectText, inspect, TestBrowser } from "./browser.ts";
import { ConsoleSite } from "./harness.ts";

let site: ConsoleSite;
let browser: TestBrowser;

beforeAll(async () => {
  const topics = { orders: { partitions: 1, replicationFactor: 2 }, wide: { partitions: 1, replicationFactor: 3 } };
  const options = { brokers: 3, topics, args: ["--no-restart"] };
  [site, browser] = await Promise.all([ConsoleSite.start(options), TestBrowser.launch()]);
});

afterAll(() => Promise.all([browser.close(), site.dispose()]));

test("the Brokers page shows load, and the countdown, progress and obstacles of healing", async () => {
  // More than a leader pushes at once, so that the throttled copy does not complete.
  for (let batch = 0; batch < 5; batch++) await site.write("orders", [{ value: Buffer.alloc(900_000) }]);
  const page = await browser.open(await site.console(), { path: "brokers" });
  await expectText(page, "Traffic in");
  const broker = await site.leaderOf("orders");
  site.killBroker(broker);
  await expectText(page, `Broker ${broker} has 2 replicas out of sync. Healing is due in`);

  const settings = ["leader.replication.throttled.rate=1", "replica.reassign.after.ms=0"];
  expect(await site.told("configs", "set", "--broker", "all", ...settings)).toMatchObject({ code: 0 });
  await expectText(page, "Copying 1 partition to other brokers");
  await expectText(page, "every available broker already has a replica");
  await page.getByRole("cell", { name: "healing", exact: true }).waitFor();
  await inspect(page, "brokers-healing");
  expect((await site.told("reassign", "status")).out).toMatch(/^orders .* healing$/m);
  expect(await site.status()).toMatchObject({ startedMoves: { healing: 1, load: 0 } });

  await page.getByRole("link", { name: "Overview" }).click();
  await expectText(page, "replica.reassign.after.ms");
});
