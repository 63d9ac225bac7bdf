import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, expect, test } from "@jest/globals";
import type { TopicTiering } from "#contract/tiering.ts";
import { until } from "#testing/until.ts";
import { LiveSite, linesOf } from "../harness/live-site.ts";

const sites: LiveSite[] = [];
const stores: string[] = [];
afterEach(async () => {
  for (const site of sites.splice(0)) await site.dispose();
  for (const store of stores.splice(0)) rmSync(store, { recursive: true, force: true });
});

function newSite(): LiveSite {
  sites.push(new LiveSite());
  return sites.at(-1)!;
}

const tieringOf = async (site: LiveSite): Promise<TopicTiering | undefined> =>
  (await site.status()).topics.find(({ name }) => name === "t")?.tiering;

/** A stopped cluster of one broker, whose tiered topic `t` has ten records. */
async function stoppedCluster(): Promise<{ site: LiveSite; store: string; generation: string }> {
  const site = newSite();
  const store = mkdtempSync(path.join(tmpdir(), "tidemark-store-"));
  stores.push(store);
  const run = await site.started("--brokers", "1", "--store", store);
  await site.json("topics", "create", "t", "--partitions", "1", "--config", "remote.storage.enable=true");
  await site.produce("t", linesOf(10));
  await until(async () => (await tieringOf(site)) !== undefined);
  const { generation } = (await tieringOf(site))!;
  await site.stop(run);
  return { site, store, generation };
}

test("a copied data directory gets a new generation; the original keeps its own, and needs its store", async () => {
  const { site, store, generation } = await stoppedCluster();
  const copy = newSite();
  cpSync(site.folder, copy.folder, { recursive: true });
  const { code, err } = await site.up("--no-store").told();
  expect(code).not.toBe(0);
  expect(err).toContain(`tiered topics such as t keep records in file://${store}`);
  await site.started();
  await copy.started();
  expect(await tieringOf(site)).toMatchObject({ generation, inherits: [] });
  expect(await tieringOf(copy)).toMatchObject({ inherits: [generation] });
});

test("after a recovery with the store down, the status says what waits, and one command overrides it", async () => {
  const { site, store, generation } = await stoppedCluster();
  rmSync(path.join(site.folder, "controller"), { recursive: true });
  rmSync(store, { recursive: true });
  writeFileSync(store, "not a directory");
  await site.started("--recover");
  await until(async () => (await site.partition("t"))?.awaitsStore === true);
  expect(await tieringOf(site)).toMatchObject({ isEnabled: true, inherits: [generation] });
  expect((await site.told("status")).out).toContain(`tidemark topics skip-store-check t --data ${site.folder}`);
  expect(await site.json("topics", "show", "t")).toMatchObject({ partitions: [{ leader: -1 }] });
  expect(await site.json("topics", "skip-store-check", "t")).toEqual({ topic: "t", partitions: [0], skipped: true });
  await site.produce("t", linesOf(1, 10));
  expect(await site.consume("t")).toHaveLength(11);
  const again = await site.told("topics", "skip-store-check", "t");
  expect(again).toMatchObject({ code: 1, err: "tidemark: t: No leader waits for the object store.\n" });
});
