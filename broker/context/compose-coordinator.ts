import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import { assignorsNamed } from "../groups/consumer/assignors.ts";
import { GroupCoordinator } from "../groups/coordinator.ts";
import type { Deadlines } from "../replication/deadlines.ts";
import type { RemoteStateStore } from "../groups/share/coordinator/remote-state-store.ts";
import type { BrokerParts } from "./broker-parts.ts";
import { composeCoordinatorTopic } from "./compose-coordinator-topic.ts";
import type { EffectiveConfig } from "./effective-config.ts";

/** The coordinator of this broker's groups, over the partitions of `__consumer_offsets` that the metadata shows. */
export function composeCoordinator(
  parts: BrokerParts,
  { deadlines, config, shareStore }: { deadlines: Deadlines; config: EffectiveConfig; shareStore: RemoteStateStore },
): GroupCoordinator {
  const { clock, logger, random, image, stateMemory } = parts;
  return new GroupCoordinator({
    clock,
    logger,
    random,
    deadlines,
    memory: stateMemory.pools.groups,
    topic: composeCoordinatorTopic(parts, OFFSETS_TOPIC),
    rewriteBytesMin: () => config.ofBroker().offsetsTopicSegmentBytes,
    rewriteDeleteDelayMs: () => config.ofBroker().rewriteDeleteDelayMs,
    mirroredTopicId: (name) => {
      const topic = image.topicByName(name);
      return topic?.mirror === undefined ? undefined : topic.topicId;
    },
    clusterOf: (id) => ({
      topic: (name) => image.topicByName(name),
      topicNames: () => Array.from(image.topics(), ({ name }) => name),
      get assignors() {
        return assignorsNamed(config.ofBroker().groupConsumerAssignors);
      },
      limits: () => {
        const { consumerSessionTimeoutMs, consumerHeartbeatIntervalMs, consumerAssignmentIntervalMs } =
          config.ofGroup(id);
        return {
          membersMax: config.ofBroker().groupConsumerMaxSize,
          sessionTimeoutMs: consumerSessionTimeoutMs,
          heartbeatIntervalMs: consumerHeartbeatIntervalMs,
          assignmentIntervalMs: consumerAssignmentIntervalMs,
          migrationPolicy: config.ofBroker().groupConsumerMigrationPolicy,
        };
      },
    }),
    shareGroup: (id) => ({
      states: shareStore,
      group: {
        topic: (name) => image.topicByName(name),
        limits: () => {
          const { shareSessionTimeoutMs, shareHeartbeatIntervalMs, shareAssignmentIntervalMs } = config.ofGroup(id);
          return {
            membersMax: config.ofBroker().groupShareMaxSize,
            sessionTimeoutMs: shareSessionTimeoutMs,
            heartbeatIntervalMs: shareHeartbeatIntervalMs,
            assignmentIntervalMs: shareAssignmentIntervalMs,
          };
        },
      },
    }),
    limits: () => {
      const { groupMaxSize, groupInitialRebalanceDelayMs } = config.ofBroker();
      return { membersMax: groupMaxSize, initialDelayMs: groupInitialRebalanceDelayMs };
    },
  });
}
