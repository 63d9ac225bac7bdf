import type { BackupRow } from "#contract/backup.ts";
import type { BackedUpTopic, BackupMetadata } from "#contract/backup-metadata.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import { securityRowsOf } from "#contract/security.ts";
import type { MetadataImage } from "../../control/metadata-image.ts";

/** What a restore needs of the metadata. It is the same after an election, or a move of replicas. */
export function backupMetadataOf(
  cluster: MetadataImage,
  { row, isSecured }: { row: BackupRow; isSecured: boolean },
): BackupMetadata {
  const { name, namespace, ancestors, producerIdBound, windowMs } = row;
  const config = cluster.brokerConfig("");
  return {
    ...{ name, namespace, ancestors, producerIdBound, windowMs, isSecured },
    topics: cluster.topics().map((topic) => backedUpTopic(topic, cluster.partitions(topic.topicId))),
    brokerConfigs: Object.keys(config).length === 0 ? [] : [{ broker: "", config }],
    security: cluster.security && securityRowsOf(cluster.security),
    quotas: [...cluster.quotas.values()],
    groupConfigs: [...cluster.groupConfigs.values()],
  };
}

function backedUpTopic(row: TopicRow, partitions: readonly PartitionRow[]): BackedUpTopic {
  const { tiering, restore, isRetentionPaused: _, ...topic } = row;
  const replicationFactor = partitions.reduce(
    (highest, { replicas, removing }) => Math.max(highest, replicas.length - removing.length),
    1,
  );
  return { ...topic, replicationFactor, isTiered: tiering?.isEnabled === true && restore?.history !== "disks" };
}
