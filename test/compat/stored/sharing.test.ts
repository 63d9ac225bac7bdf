import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { until } from "#testing/until.ts";
import { LiveSite } from "../../harness/live-site.ts";
import { plainClusterOption, unpack } from "./archive.ts";
import { CLUSTER_WRITERS, fixtureOf } from "./fixtures.ts";
import { Packer } from "./sharing.ts";

let site: LiveSite;
beforeEach(() => {
  site = new LiveSite();
});
afterEach(() => site.dispose());

test.each(CLUSTER_WRITERS)(
  "written by %s: a share group goes on where it was left: what was finished does not come again, and the rest does",
  async (writer) => {
    unpack(fixtureOf(writer, "sharing.tar.gz"), site);
    await site.started(...plainClusterOption(site));
    const packer = new Packer(site.clusterFile().brokers[0]!.kafka);
    await until(async () => (await packer.progress())?.startOffset === 2);
    expect(await packer.progress()).toEqual({ startOffset: 2, lag: 2 });
    expect(await packer.pack(() => true)).toEqual([2, 4]);
    await until(async () => (await packer.progress())?.lag === 0);
    packer.close();
  },
);
