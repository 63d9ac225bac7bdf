import type { BackedUpTopic } from "#contract/backup-metadata.ts";
import type { TopicRestore } from "#contract/backup.ts";
import { isInternalTopic, OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import { withKeptConfig } from "#contract/kept-config.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { Change } from "../changes.ts";
import { newPartition, roomProblem } from "../new-partitions.ts";
import { RESTORE_EPOCHS_AHEAD } from "../next-row/epochs.ts";
import { PartitionMemory } from "../partition-memory.ts";
import { restorableReplicas } from "./capped-replication.ts";
import { place } from "../placement.ts";
import { type State, topicLayers } from "../state.ts";
import { withRestoredTiering } from "../tiering/generations.ts";
import { storeOffer } from "../tiering/store-location.ts";

const LEADER_EPOCH_MAX = 2 ** 31 - 1;

/** Null, or why a restore point with this leader epoch leaves no room for later ones. */
export const leaderEpochProblem = (leaderEpochMax: number): string | null =>
  leaderEpochMax + 2 * RESTORE_EPOCHS_AHEAD > LEADER_EPOCH_MAX ? `leader epoch ${leaderEpochMax} is too high` : null;

export interface TopicToRestore {
  /** With the id, name and ownership that it gets in this cluster. */
  readonly topic: BackedUpTopic;
  readonly from: Pick<TopicRestore, "point" | "topicId" | "scope" | "isInOwnStore" | "lost">;
  readonly hasHistory: boolean;
  readonly leaderEpochMax: number;
  /** Where placement begins to rotate. */
  readonly start: number;
}

/** The field `lost` of one topic, from the lost ranges of the whole restore point. */
export const lostIn = ({ topicId }: BackedUpTopic, lost: TopicRestore["lost"]): Pick<TopicRestore, "lost"> =>
  lost === undefined ? {} : { lost: lost.filter((range) => range.topicId === topicId) };

/** The changes that create a topic whose leaders load a restore point, or why the cluster has no room for it. */
export function restoredTopic(
  state: State,
  wanted: TopicToRestore,
): Change[] | { readonly errorCode: number; readonly errorMessage: string } {
  const { partitionCount } = wanted.topic;
  const replicationFactor = Math.min(wanted.topic.replicationFactor, restorableReplicas(state));
  const assign = () => place(state, { partitionCount, replicationFactor, start: wanted.start });
  // Groups and transactions have to work in a full cluster, too.
  const placed = isInternalTopic(wanted.topic.name)
    ? assign()
    : (roomProblem(state, partitionCount) ?? new PartitionMemory().admit(state, 1, assign));
  if ("errorCode" in placed) return placed;
  const topic = topicRowOf(state, wanted, replicationFactor);
  const sourceEpochMax = wanted.leaderEpochMax;
  const partitions = placed.map((replicas, partition) =>
    newPartition(state, topic, { partition, replicas, sourceEpochMax }),
  );
  return [...partitions, { kind: "topic", row: topic }];
}

function topicRowOf(state: State, { topic, from, hasHistory }: TopicToRestore, replicationFactor: number): TopicRow {
  const { topicId, name, partitionCount, owner, madeIn, shares, mirror, copiedConfig, closedLogs } = topic;
  // Internal topics are loaded whole.
  const servesHistory = hasHistory && !isInternalTopic(name);
  const offer = servesHistory && topic.isTiered ? storeOffer(state) : null;
  const location = offer?.kind === "ready" ? offer.location : null;
  // As for a new topic of transactions or share groups: with one or two replicas, one has to do.
  const isRelaxed = isInternalTopic(name) && name !== OFFSETS_TOPIC && replicationFactor < 3;
  const minIsr = isRelaxed ? topic.config["min.insync.replicas"] : undefined;
  const capped = { wanted: topic.replicationFactor, reached: replicationFactor, ...(minIsr && { minIsr }) };
  const row: TopicRow = {
    topicId,
    name,
    config: isRelaxed ? { ...topic.config, "min.insync.replicas": "1" } : topic.config,
    partitionCount,
    ...(owner ? { owner } : {}),
    ...(madeIn === undefined ? {} : { madeIn }),
    ...(shares && { shares }),
    ...(mirror && { mirror }),
    ...(copiedConfig && { copiedConfig }),
    ...(closedLogs && { closedLogs }),
    ...(topic.syncsWithUserTopics && { syncsWithUserTopics: true }),
    restore: { ...from, partitionCount, history: location === null ? "disks" : "store" },
    isRetentionPaused: true,
    ...(capped.reached < capped.wanted && { cappedReplication: capped }),
  };
  const kept = isInternalTopic(name) ? row : withKeptConfig(row, [topicLayers(state)]);
  return servesHistory ? withRestoredTiering(state, kept, location ?? "") : kept;
}
