import type { Offset, PartitionIndex } from "#base/ids.ts";
import { until } from "#testing/until.ts";
import { Site } from "../../../cli/up/testing/site.ts";
import { askCoordinator, GroupMember } from "../group-member.ts";
import { archive } from "./archive.ts";
import { CONSUMERS, SETTING, SHARE_HEARTBEAT, SHARE_OFFSETS_CHANGE, SHARERS, TOPIC } from "./grouped.ts";

/*
 * Writes grouped.tar.gz, a data folder in format 5: a consumer group of KIP-848 with a member, an offset and a setting,
 * and a share group that has read a record. Run it in a checkout of the version whose files they are to be.
 */

const site = new Site();

/** Members of share groups have ids of their own making. */
const beat = (bootstrap: string, memberEpoch: number) =>
  askCoordinator({ bootstrap, groupId: SHARERS }, SHARE_HEARTBEAT, {
    groupId: SHARERS,
    memberId: "member",
    memberEpoch,
    subscribedTopicNames: memberEpoch === 0 ? [TOPIC] : null,
  });

async function readAsShareGroup(bootstrap: string): Promise<void> {
  let epoch = 0;
  await until(async () => {
    const answer = await beat(bootstrap, epoch);
    if (answer?.errorCode === 0) epoch = answer.memberEpoch;
    return epoch > 0;
  });
  await beat(bootstrap, -1);
  const partitions = [{ partitionIndex: 0 as PartitionIndex, startOffset: 1 as Offset }];
  const change = { groupId: SHARERS, topics: [{ topicName: TOPIC, partitions }] };
  await until(async () => {
    const answer = await askCoordinator({ bootstrap, groupId: SHARERS }, SHARE_OFFSETS_CHANGE, change);
    return answer?.errorCode === 0 && answer.responses[0]?.partitions[0]?.errorCode === 0;
  });
}

try {
  const up = site.up("--brokers", "1");
  await up.ready();
  const { bootstrap } = site.clusterFile();
  await site.command(["topics", "create", TOPIC, "--partitions", "2"]);
  await site.command(["produce", TOPIC, "--partition", "0"], "one\ntwo\n");
  await site.command(["configs", "set", "--group", CONSUMERS, SETTING]);
  const member = new GroupMember({ bootstrap, group: CONSUMERS, topic: TOPIC });
  await until(async () => (await member.beat()) === 2);
  await until(() => member.commit(1));
  await readAsShareGroup(bootstrap);
  await site.stop(up);
  archive(site, "grouped.tar.gz", { keepsToken: true });
} finally {
  await site.dispose();
}
