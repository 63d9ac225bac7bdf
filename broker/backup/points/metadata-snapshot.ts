import type { BackupRow } from "#contract/backup.ts";
import type { BackedUpTopic, BackupMetadata } from "#contract/backup-metadata.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import { securityRowsOf } from "#contract/security.ts";
import type { BackupHost } from "../backup-host.ts";

/** What a restore needs of the metadata. It is the same after an election, or a move of replicas. */
export function backupMetadataOf(
  { cluster, isSecured, staticConfig }: Pick<BackupHost, "cluster" | "isSecured" | "staticConfig">,
  row: BackupRow,
): BackupMetadata {
  const { name, namespace, ancestors, producerIdBound, windowMs } = row;
  const config = cluster.brokerConfig("");
  return {
    ...{ name, namespace, ancestors, producerIdBound, windowMs, isSecured, staticConfig },
    topics: cluster.topics().map((topic) => backedUpTopic(topic, cluster.partitions(topic.topicId))),
    brokerConfigs: Object.keys(config).length === 0 ? [] : [{ broker: "", config }],
    security: cluster.security && securityRowsOf(cluster.security),
    quotas: [...cluster.quotas.values()],
    groupConfigs: [...cluster.groupConfigs.values()],
    ...(cluster.promotions.size > 0 && { promotions: [...cluster.promotions.values()] }),
  };
}

function backedUpTopic(row: TopicRow, partitions: readonly PartitionRow[]): BackedUpTopic {
  const { tiering, restore, isRetentionPaused: _, budget: _budget, cappedReplication: capped, mirror, ...topic } = row;
  // A topic that is being checked may have records of its own.
  const mirrored = mirror === undefined || mirror.state === "checking" ? {} : { mirror };
  const replicationFactor = partitions.reduce(
    (highest, { replicas, removing }) => Math.max(highest, replicas.length - removing.length),
    capped?.wanted ?? 1,
  );
  const config =
    capped?.minIsr === undefined ? topic.config : { ...topic.config, "min.insync.replicas": capped.minIsr };
  const isTiered = tiering?.isEnabled === true && restore?.history !== "disks";
  return { ...topic, ...mirrored, config, replicationFactor, isTiered };
}
