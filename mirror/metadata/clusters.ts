import { TidemarkError } from "#base/errors.ts";
import { type MirroredTopic, type MirrorStatus, mirrorStatus } from "../../client/admin/mirror-status.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import type { ClusterMetadata } from "../../client/kafka-client.ts";
import { matchesAny } from "#contract/name-patterns.ts";
import { acceptsCopies, type SourceTopic } from "#contract/mirror.ts";
import type { MirrorContext } from "../context.ts";
import { isSelectedTopic } from "./topic-plan.ts";

export type ListedTopic = Omit<SourceTopic, "config">;

/** @throws TidemarkError if the source's address leads to another cluster, from which nothing may be copied. */
export async function sourceMetadata(
  { source, sourceClusterId }: Pick<MirrorContext, "source" | "sourceClusterId">,
  names: readonly string[] | null,
): Promise<ClusterMetadata> {
  const metadata = await source.call((kafka) => kafka.metadata(names));
  const { clusterId } = metadata;
  if ((clusterId ?? "") === sourceClusterId) return metadata;
  throw new TidemarkError("REFUSED", `the source's address now belongs to cluster ${clusterId}; check the address`);
}

/** The selected topics of the source, or those of `names`. */
export async function sourceTopics(context: MirrorContext, names: readonly string[] | null): Promise<ListedTopic[]> {
  const { sourceClusterId, settings } = context;
  const { topics } = await sourceMetadata(context, names);
  return topics.flatMap(({ name, isInternal, topicId, partitions }) =>
    name && partitions.length > 0 && isSelectedTopic(settings.topics, { name, isInternal })
      ? [{ name, sourceClusterId, sourceTopicId: topicId, partitionCount: partitions.length }]
      : [],
  );
}

export async function targetStatus(target: AdminClient, names: readonly string[] | null = null): Promise<MirrorStatus> {
  const status = await mirrorStatus(target, names);
  if (status !== null) return status;
  throw new TidemarkError("REFUSED", "the cluster does not support mirroring; it must be Tidemark");
}

/** Whether this process is responsible for the topic. Another process may mirror other topics into the cluster. */
export const isOwnTopic = ({ sourceClusterId, settings }: MirrorContext, { name, mirror }: MirroredTopic): boolean =>
  mirror?.sourceClusterId === sourceClusterId && matchesAny(settings.topics, name);

/** This process's topics whose records are being copied. */
export const copiedTopics = async (context: MirrorContext): Promise<MirroredTopic[]> =>
  (await targetStatus(context.target)).topics.filter(
    (topic) => isOwnTopic(context, topic) && acceptsCopies(topic.mirror),
  );

export const chunksOf = <T>(items: readonly T[], size: number): T[][] => [
  ...Map.groupBy(items, (_, index) => Math.floor(index / size)).values(),
];
