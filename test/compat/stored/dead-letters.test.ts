import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { until } from "#testing/until.ts";
import { LiveSite } from "../../harness/live-site.ts";
import { IdleShareGroup } from "../idle-share-group.ts";
import { plainClusterOption, unpack } from "./archive.ts";
import { DEAD_LETTER_TOPIC, FIXTURE, GROUP, ShareReader, TOPIC } from "./dead-letters.ts";
import { fixtureOf, WRITERS } from "./fixtures.ts";

let site: LiveSite;
beforeEach(() => {
  site = new LiveSite();
});
afterEach(() => site.dispose());

test.each([WRITERS[0], "69ca4b0f"] as const)(
  "written by %s: records wait for their dead letters until the topic exists, and status says why",
  async (writer) => {
    unpack(fixtureOf(writer, FIXTURE), site);
    await site.started(...plainClusterOption(site));
    const { bootstrap } = site.clusterFile();
    const reader = new ShareReader(bootstrap, (await site.partition(TOPIC))!.topicId);
    const acquired: string[] = [];
    await until(async () => {
      acquired.push(...(await reader.fetch()));
      return (await site.status()).brokers[0]?.waitingDeadLetters !== undefined;
    });
    reader.close();
    expect(acquired).toEqual([]);
    const wait = `2 dead letters of share group ${GROUP} cannot be written to ${DEAD_LETTER_TOPIC} (TopicMissing)`;
    expect((await site.told("status")).out).toContain(wait);
    await site.command(["topics", "create", DEAD_LETTER_TOPIC, "--config", "errors.deadletterqueue.group.enable=true"]);
    const group = new IdleShareGroup({ bootstrap, groupId: GROUP, topic: TOPIC });
    await until(async () => (await group.start()) === 3);
    expect((await site.consume(DEAD_LETTER_TOPIC)).join()).toMatch(/^\S*rejected,\S*exhausted$/);
    await until(async () => (await site.status()).brokers[0]?.waitingDeadLetters === undefined);
  },
);
