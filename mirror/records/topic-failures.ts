import type { MirrorFailure } from "#contract/mirror.ts";
import type { ClusterMetadata } from "../../client/kafka-client.ts";
import { type CopiedTopic, identityFailure } from "./copied-topic.ts";
import { failures } from "./failures.ts";

/** A failure is permanent, and one broker's view may be outdated. So every source broker has to confirm some. */
export interface SuspectedFailure {
  readonly failure: MirrorFailure;
  isConfirmedBy(view: SourceView): boolean;
}

/** One source broker's metadata. */
export interface SourceView {
  /** Null if it is the mirrored cluster's. */
  readonly otherClusterId: string | null;
  readonly topics: ReadonlyMap<string | null, ClusterMetadata["topics"][number]>;
}

export const sourceViewOf = ({ clusterId, topics, brokers }: ClusterMetadata, sourceClusterId: string): SourceView => ({
  otherClusterId: clusterId === sourceClusterId ? null : clusterId,
  topics: new Map(brokers.length === 0 ? [] : topics.map((topic) => [topic.name, topic])),
});

function failureIn({ otherClusterId, topics }: SourceView, topic: CopiedTopic): MirrorFailure | null {
  if (otherClusterId !== null) return failures.clusterChanged(otherClusterId);
  const found = topics.get(topic.name);
  return found === undefined ? null : identityFailure(topic, found);
}

/** Null unless `view` says that the source's cluster or topic is not the mirrored one. */
export function suspectIdentity(view: SourceView, topic: CopiedTopic): SuspectedFailure | null {
  const failure = failureIn(view, topic);
  return failure && { failure, isConfirmedBy: (other) => failureIn(other, topic)?.reason === failure.reason };
}

/** A deposed leader's log may be short without any loss. Some broker then knows a newer leader epoch. */
export const isLatestEpoch = (view: SourceView, of: { topic: string; partition: number; epoch: number }): boolean =>
  view.topics
    .get(of.topic)
    ?.partitions.some(
      ({ partitionIndex, leaderEpoch }) => partitionIndex === of.partition && leaderEpoch <= of.epoch,
    ) === true;
