import { NO_EPOCH } from "#base/ids.ts";
import { OFFSETS_TOPIC, SHARES_TOPIC } from "#contract/internal-topics.ts";
import { partitionOfKey } from "../coordination/key-hash.ts";
import type { Deadlines } from "../replication/deadlines.ts";
import { partitionFor } from "../groups/coordinator.ts";
import { coordinatorKeyOf, ShareCoordinator } from "../groups/share/coordinator/coordinator.ts";
import { RemoteStateStore } from "../groups/share/coordinator/remote-state-store.ts";
import type { LetterWriter } from "../groups/share/delivery/dead-letter-queue.ts";
import { SharePartitions } from "../groups/share/delivery/share-partitions.ts";
import { ShareSessions } from "../groups/share/delivery/share-sessions.ts";
import type { ShareKey, ShareStateStore } from "../groups/share/delivery/share-state-store.ts";
import type { AutoCreator } from "./auto-create.ts";
import type { BrokerParts } from "./broker-parts.ts";
import { composeCoordinatorTopic } from "./compose-coordinator-topic.ts";

/** The share coordinator, for the partitions of `__share_group_state` that this broker leads. */
export function composeShareStates(parts: BrokerParts, { deadlines }: { deadlines: Deadlines }): ShareCoordinator {
  const { clock, logger, image, config } = parts;
  return new ShareCoordinator({
    clock,
    logger,
    deadlines,
    memory: parts.stateMemory.pools.share_state,
    topic: composeCoordinatorTopic(parts, SHARES_TOPIC),
    hasPartition: (topicId, partition) => image.partitions(topicId)[partition] !== undefined,
    isDeleted: (topicId) => image.isDeleted(topicId),
    rewriteBytesMin: () => config.ofBroker().sharesTopicSegmentBytes,
    rewriteDeleteDelayMs: () => config.ofBroker().rewriteDeleteDelayMs,
    updatesMax: () => config.ofBroker().shareUpdatesPerSnapshot,
  });
}

/** The client through which this broker reaches the share coordinators. */
export function composeShareStore(
  parts: BrokerParts,
  { deadlines, autoCreator }: { deadlines: Deadlines; autoCreator: AutoCreator },
): RemoteStateStore {
  const { clock, ask, image } = parts;
  const topic = composeCoordinatorTopic(parts, SHARES_TOPIC);
  const offsetsTopic = composeCoordinatorTopic(parts, OFFSETS_TOPIC);
  const partitionOf = (key: ShareKey, count: number): number =>
    partitionOfKey(coordinatorKeyOf(key), Math.max(count, 1));
  return new RemoteStateStore({
    clock,
    deadlines,
    ask,
    coordinatorOf: (key) => {
      const rows = topic.rows();
      // Concurrent callers share one request to create the topic.
      if (rows.length === 0) void autoCreator.create([SHARES_TOPIC]);
      const leader = rows[partitionOf(key, rows.length)]?.leader;
      return leader === undefined || image.broker(leader) === undefined ? null : leader;
    },
    shareEpochOf: (key) => {
      const rows = topic.rows();
      return rows[partitionOf(key, rows.length)]?.leaderEpoch ?? NO_EPOCH;
    },
    groupEpochOf: (group) => {
      const rows = offsetsTopic.rows();
      const row = rows[partitionFor(group, Math.max(rows.length, 1))];
      return row?.isLedHere === true ? row.leaderEpoch : NO_EPOCH;
    },
  });
}

/** The members of share groups that read from this broker, and the partitions that they read. */
export function composeShareSessions(
  { clock, logger, config, image, stateMemory }: BrokerParts,
  ports: { deadlines: Deadlines; store: ShareStateStore; loadLetterWriter: () => Promise<LetterWriter> },
): ShareSessions {
  const settings = (group: string) => config.ofGroup(group);
  const partitions = new SharePartitions(
    { ...ports, clock, logger, settings, topicName: (topicId) => image.topic(topicId)?.name },
    stateMemory.pools.share_sessions,
  );
  return new ShareSessions(partitions, () => config.ofBroker().groupShareMaxShareSessions);
}
