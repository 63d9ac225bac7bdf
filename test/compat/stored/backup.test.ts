import { execFileSync } from "node:child_process";
import { afterAll, expect, jest, test } from "@jest/globals";
import { LiveSite } from "../../e2e/live-site.ts";
import { GROUP, LINES, PIN, RESTORED_TOPIC, TIERED_TOPIC, TOPIC } from "./backup.ts";
import { fixtureOf, WRITERS } from "./fixtures.ts";

jest.setTimeout(120_000);

const [site, store] = [new LiveSite(), new LiveSite()];
afterAll(() => Promise.all([site.dispose(), store.dispose()]));

test("a backup of the first format verifies, and restores records, transactions, offsets and metadata", async () => {
  execFileSync("tar", ["-xzf", fixtureOf(WRITERS[0], "backup.tar.gz"), "-C", store.folder]);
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
