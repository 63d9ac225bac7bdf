import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { until } from "#testing/until.ts";
import { LiveSite } from "../../harness/live-site.ts";
import { plainClusterOption, unpack } from "./archive.ts";
import { fixtureOf, WRITERS } from "./fixtures.ts";
import { GROUP, OPEN_ID, TOPIC } from "./transactional.ts";

let site: LiveSite;
beforeEach(() => {
  site = new LiveSite();
});
afterEach(() => site.dispose());

const read = async (): Promise<string> => (await site.told("consume", TOPIC)).out;

test.each(WRITERS)(
  "written by %s: transactions open as they were left, and the open one ends by its time-out",
  async (writer) => {
    unpack(fixtureOf(writer, "transactional.tar.gz"), site);
    await site.started(...plainClusterOption(site));
    expect(await site.json("transactions", "show", "done-1")).toMatchObject({ state: "CompleteAbort" });
    await until(async () => (await site.json<unknown[]>("transactions", "list", "--open")).length === 0);
    expect(await site.json("transactions", "show", OPEN_ID)).toMatchObject({ state: "CompleteAbort" });
    expect(await site.run(["produce", TOPIC, "--data", site.folder], "after\n").exit()).toBe(0);
    await until(async () => (await read()) === "kept\nafter\n");
    expect(await site.json("groups", "show", GROUP)).toMatchObject({ partitions: [{ topic: TOPIC, committed: "1" }] });
  },
);
