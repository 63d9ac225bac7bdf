import { NO_TOPIC_ID } from "#base/ids.ts";
import { SHARES_TOPIC } from "#contract/internal-topics.ts";
import { partitionOfKey } from "../coordination/key-hash.ts";
import type { Deadlines } from "../replication/deadlines.ts";
import { coordinatorKeyOf, ShareCoordinator, type ShareStateRow } from "../groups/share/coordinator/coordinator.ts";
import { RemoteStateStore } from "../groups/share/coordinator/remote-state-store.ts";
import { SharePartitions } from "../groups/share/delivery/share-partitions.ts";
import { ShareSessions } from "../groups/share/delivery/share-sessions.ts";
import type { ShareStateStore } from "../groups/share/delivery/share-state-store.ts";
import type { AutoCreator } from "./auto-create.ts";
import type { BrokerParts } from "./broker-parts.ts";

/** The partitions of `__share_group_state` in the metadata. */
function shareStateRows({ image, brokerId }: Pick<BrokerParts, "image" | "brokerId">): readonly ShareStateRow[] {
  const rows = image.partitions(image.topicByName(SHARES_TOPIC)?.topicId ?? NO_TOPIC_ID);
  return rows.map(({ leader, leaderEpoch }) => ({ leader, isLedHere: leader === brokerId, leaderEpoch }));
}

/** What share groups have done, in the partitions of `__share_group_state` that this broker leads. */
export function composeShareStates(parts: BrokerParts, { deadlines }: { deadlines: Deadlines }): ShareCoordinator {
  const { clock, logger, image, replicas, config } = parts;
  return new ShareCoordinator({
    clock,
    logger,
    deadlines,
    memory: parts.stateMemory.pools.share_state,
    rows: () => shareStateRows(parts),
    replica: (partition) => replicas.getByName(SHARES_TOPIC, partition),
    hasPartition: (topicId, partition) => image.partitions(topicId)[partition] !== undefined,
    isDeleted: (topicId) => image.isDeleted(topicId),
    rewriteBytesMin: () => config.ofBroker().sharesTopicSegmentBytes,
    updatesMax: () => config.ofBroker().shareUpdatesPerSnapshot,
  });
}

/** The way to what share groups have done, wherever it is kept. */
export function composeShareStore(
  parts: BrokerParts,
  { deadlines, autoCreator }: { deadlines: Deadlines; autoCreator: AutoCreator },
): RemoteStateStore {
  const { clock, ask, image } = parts;
  return new RemoteStateStore({
    clock,
    deadlines,
    ask,
    coordinatorOf: (key) => {
      const rows = shareStateRows(parts);
      // Several askers have it created once.
      if (rows.length === 0) void autoCreator.create([SHARES_TOPIC]);
      const leader = rows[partitionOfKey(coordinatorKeyOf(key), Math.max(rows.length, 1))]?.leader;
      return leader === undefined || image.broker(leader) === undefined ? null : leader;
    },
  });
}

/** The members of share groups that read from this broker, and the partitions that they read. */
export function composeShareSessions(
  { clock, logger, config, stateMemory }: BrokerParts,
  { deadlines, store }: { deadlines: Deadlines; store: ShareStateStore },
): ShareSessions {
  const settings = (group: string) => config.ofGroup(group);
  const partitions = new SharePartitions(
    { clock, logger, deadlines, store, settings },
    stateMemory.pools.share_sessions,
  );
  return new ShareSessions(partitions, () => config.ofBroker().groupShareMaxShareSessions);
}
