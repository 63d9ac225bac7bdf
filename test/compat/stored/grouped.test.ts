import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { until } from "#testing/until.ts";
import { LiveSite } from "../../harness/live-site.ts";
import { askCoordinator, GroupMember } from "../group-member.ts";
import { plainClusterOption, unpack } from "./archive.ts";
import { CLUSTER_WRITERS, fixtureOf } from "./fixtures.ts";
import { CONSUMERS, SETTING, SHARE_OFFSETS, SHARERS, TOPIC } from "./grouped.ts";

let site: LiveSite;
beforeEach(() => {
  site = new LiveSite();
});
afterEach(() => site.dispose());

test.each(CLUSTER_WRITERS)(
  "written by %s: groups of both kinds open with their settings, members and offsets",
  async (writer) => {
    unpack(fixtureOf(writer, "grouped.tar.gz"), site);
    await site.started(...plainClusterOption(site));
    const [key, value] = SETTING.split("=");
    expect(await site.json("configs", "show", "--group", CONSUMERS)).toMatchObject([{ key, value, source: "group" }]);
    const { bootstrap } = site.clusterFile();
    const member = new GroupMember({ bootstrap, group: CONSUMERS, topic: TOPIC });
    await until(async () => (await member.beat()) === 2);
    expect(await site.json("groups", "show", CONSUMERS)).toMatchObject({
      partitions: expect.arrayContaining([expect.objectContaining({ topic: TOPIC, committed: "1" })]),
    });
    const topics = [{ topicName: TOPIC, partitions: [0] }];
    const asked = { groups: [{ groupId: SHARERS, topics }] } as never;
    const read = await askCoordinator({ bootstrap, groupId: SHARERS }, SHARE_OFFSETS, asked);
    expect(read?.groups[0]?.topics[0]?.partitions).toMatchObject([{ startOffset: 1, errorCode: 0 }]);
  },
);
