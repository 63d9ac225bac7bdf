import assert from "node:assert/strict";
import { until } from "#testing/until.ts";
import { acknowledgeTypes } from "../../../broker/groups/share/delivery/share-partition-state.ts";
import { LiveSite } from "../../harness/live-site.ts";
import { IdleShareGroup } from "../idle-share-group.ts";
import { archive } from "./archive.ts";
import { DEAD_LETTER_TOPIC, FIXTURE, GROUP, ShareReader, TOPIC } from "./dead-letters.ts";

/*
 * Writes dead-letters.tar.gz, a data directory with a share group that has rejected offset 0, accepted offset 1, and
 * released offset 2 up to its delivery count limit. Run it in a checkout of the version whose files they are to be.
 */

const { accept, release, reject } = acknowledgeTypes;
const site = new LiveSite();

try {
  const up = await site.started("--brokers", "1");
  const { bootstrap } = site.clusterFile();
  await site.command(["topics", "create", TOPIC, "--partitions", "1"]);
  await site.command(["produce", TOPIC], "rejected\naccepted\nexhausted\n");
  const settings = [
    `errors.deadletterqueue.topic.name=${DEAD_LETTER_TOPIC}`,
    "errors.deadletterqueue.copy.record.enable=true",
    "share.delivery.count.limit=2",
  ];
  await site.command(["configs", "set", "--group", GROUP, ...settings]);
  await until(() => new IdleShareGroup({ bootstrap, groupId: GROUP, topic: TOPIC }).begin(0));
  const { topicId } = (await site.partition(TOPIC))!;
  const reader = new ShareReader(bootstrap, topicId);
  await until(async () => (await reader.fetch()).length > 0);
  assert.equal(await reader.acknowledge(0, [reject, accept, release]), 0);
  assert.deepEqual(await reader.fetch(), ["2-2x2"]);
  assert.equal(await reader.acknowledge(2, [release]), 0);
  reader.close();
  await site.stop(up);
  archive(site, FIXTURE, { keepsToken: true });
} finally {
  await site.dispose();
}
