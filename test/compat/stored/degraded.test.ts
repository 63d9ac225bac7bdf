import { afterAll, expect, test } from "@jest/globals";
import { until } from "#testing/until.ts";
import { LiveSite } from "../../harness/live-site.ts";
import { plainClusterOption, unpack } from "./archive.ts";
import { fixtureOf } from "./fixtures.ts";
import { storedStateOf } from "./stored-state.ts";

const site = new LiveSite();
afterAll(() => site.dispose());

/** The stored partition rows, by topic name. */
async function storedRows(): Promise<object> {
  const { topics, partitions } = await storedStateOf(site.folder);
  return Object.fromEntries(topics.values().map(({ name, topicId }) => [name, partitions.get(topicId)]));
}

test("a cluster of 0.5.0 recovers from a known loss, a surplus replica and a copy that was declared lost", async () => {
  unpack(fixtureOf("4fb9bcd", "degraded.tar.gz"), site);
  expect(await storedRows()).toMatchObject({
    lossy: [{ knownLoss: { keptEnd: 1 } }],
    cancelled: [{ surplus: [0], surplusEpoch: expect.any(Number) }],
    skipped: [{ declaredLost: [1] }],
  });

  await site.started(...plainClusterOption(site));
  await until("every replica is in sync", () => site.isWhole());
  await until(
    "the surplus replica is removed",
    async () => (await site.partition("cancelled"))?.replicas.join() === "1",
  );
  expect(await site.consume("cancelled")).toEqual(["k:first"]);
  expect(await site.consume("lossy")).toEqual(["k:first", "k:later"]);
  expect(await site.consume("skipped")).toEqual(["k:second"]);
  // Broker 1 has returned with the records that the partitions have lost.
  expect((await site.told("set-aside", "export", "lossy")).out).toContain('"lost"');
  expect((await site.told("set-aside", "export", "skipped")).out).toContain('"first"');
});
