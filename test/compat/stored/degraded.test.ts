import { execFileSync } from "node:child_process";
import path from "node:path";
import { afterAll, expect, test } from "@jest/globals";
import { nodeClock } from "#adapters/node-clock.ts";
import { NodeDisk } from "#adapters/node-disk.ts";
import { silent } from "#base/logging.ts";
import { until } from "#testing/until.ts";
import { stateOf } from "../../../controller/machine/state.ts";
import { FileStore } from "../../../controller/store/file-store.ts";
import { LiveSite } from "../../e2e/live-site.ts";
import { fixtureOf } from "./fixtures.ts";

const site = new LiveSite();
afterAll(() => site.dispose());

/** The stored partition rows, by topic name. */
async function storedRows(): Promise<object> {
  const disk = new NodeDisk(path.join(site.folder, "controller"));
  const store = new FileStore({ disk, clock: nodeClock, logger: silent });
  const { state, version } = await store.load();
  await store.close();
  const { topics, partitions } = stateOf(state, version, {});
  return Object.fromEntries(topics.values().map(({ name, topicId }) => [name, partitions.get(topicId)]));
}

test("a cluster of 0.5.0 recovers from a known loss, a surplus replica and a copy that was declared lost", async () => {
  execFileSync("tar", ["-xzf", fixtureOf("4fb9bcd", "degraded.tar.gz"), "-C", site.folder]);
  expect(await storedRows()).toMatchObject({
    lossy: [{ knownLoss: { keptEnd: 1 } }],
    cancelled: [{ surplus: [0], surplusEpoch: expect.any(Number) }],
    skipped: [{ declaredLost: [1] }],
  });

  await site.started();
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
