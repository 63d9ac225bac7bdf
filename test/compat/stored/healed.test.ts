import path from "node:path";
import { afterAll, expect, test } from "@jest/globals";
import { NodeDisk } from "#adapters/node-disk.ts";
import { until } from "#testing/until.ts";
import { judgeDirectory } from "../../../broker/storage/directory/decide/judgement.ts";
import { readDirectoryFiles } from "../../../broker/storage/directory/directory-files.ts";
import { byKey, LiveSite } from "../../harness/live-site.ts";
import { unpack } from "./archive.ts";
import { fixtureOf } from "./fixtures.ts";
import { ORDERS, ORIGINAL_REPLICAS, TRUNCATED } from "./healed.ts";

const site = new LiveSite();
afterAll(() => site.dispose());

async function replicasOfOrders(): Promise<string> {
  const partitions = await Promise.all(ORIGINAL_REPLICAS.map((_, partition) => site.partition("orders", partition)));
  return JSON.stringify(partitions.map((partition) => partition?.replicas));
}

test("a killed cluster of 0.3.0 keeps its synced ends, its set-aside records and its healed partitions", async () => {
  unpack(fixtureOf("89f553c", "healed.tar.gz"), site);
  const { checkpoints } = judgeDirectory(await readDirectoryFiles(new NodeDisk(path.join(site.folder, "broker-0"))));
  expect([...checkpoints.values()].some(({ syncedEnd = 0, recoveryPoint }) => syncedEnd > recoveryPoint)).toBe(true);

  await site.started("-f", path.join(import.meta.dirname, "healed.yaml"));
  await until(() => site.isWhole());
  expect(byKey(await site.consume("orders"))).toEqual(byKey(ORDERS));
  expect(await site.consume("truncated")).toEqual([TRUNCATED.kept, TRUNCATED.later]);
  const exported = await site.told("set-aside", "export", "truncated");
  expect(exported).toMatchObject({ code: 0, err: "tidemark: exported 1 record\n" });
  const { key, value } = JSON.parse(exported.out);
  expect(`${key}:${value}`).toBe(TRUNCATED.setAside);

  // The stored metadata says which broker each replica replaced, so that broker gets its replicas back.
  expect(await replicasOfOrders()).not.toBe(JSON.stringify(ORIGINAL_REPLICAS));
  await site.json("configs", "set", "--broker", "all", "replica.reassign.after.ms=1000");
  await until(async () => (await replicasOfOrders()) === JSON.stringify(ORIGINAL_REPLICAS));
  expect(byKey(await site.consume("orders"))).toEqual(byKey(ORDERS));
});
