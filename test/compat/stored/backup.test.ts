import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { LiveSite } from "../../harness/live-site.ts";
import { unpack } from "./archive.ts";
import { GROUP, LINES, PIN, RESTORED_TOPIC, TIERED_TOPIC, TOPIC } from "./backup.ts";
import { CLUSTER_WRITERS, fixtureOf, STORE_WRITERS } from "./fixtures.ts";

let site: LiveSite;
let store: LiveSite;
beforeEach(() => {
  [site, store] = [new LiveSite(), new LiveSite()];
});
afterEach(() => Promise.all([site.dispose(), store.dispose()]));

// migrated.test.ts restores a backup of 0.4.0.
const writers = STORE_WRITERS.filter((writer) => CLUSTER_WRITERS.includes(writer));

test.each(writers)("written by %s: a backup verifies, and restores records and all state", async (writer) => {
  unpack(fixtureOf(writer, "backup.tar.gz"), store);
  const verified = await store.run(["backup", "verify", "--store", store.folder, "--point", PIN]).told();
  expect(verified).toMatchObject({ code: 0, err: "" });

  await site.started("--brokers", "1", "--restore", store.folder);
  expect(await site.json("transactions", "list", "--open")).toEqual([]);
  await site.produce(TOPIC, ["key:after"]);
  expect(await site.consume(TOPIC)).toEqual([...LINES, "key:kept", "key:after"]);
  expect(await site.consume(RESTORED_TOPIC)).toEqual([...LINES, "key:kept"]);
  expect(await site.consume(TIERED_TOPIC)).toEqual(LINES);
  expect(await site.json("groups", "show", GROUP)).toMatchObject({ partitions: [{ topic: TOPIC, committed: "1" }] });
  expect((await site.told("quotas", "list")).out).toContain("1000000");
  expect((await site.told("configs", "show", "--topic", TOPIC)).out).toContain("3600000");
});
