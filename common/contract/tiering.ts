import type { BrokerId, LeaderEpoch, PartitionIndex, TopicId } from "../base/ids.ts";

/** The field `tiering` of a topic's row, from the first time that the topic is tiered (docs/adr/0048). */
export interface TopicTiering {
  /** False after tiering was disabled with `remote.log.delete.on.disable`. */
  readonly isEnabled: boolean;
  /** Grows when tiering is disabled. Only a higher epoch lets a replica forget its remote segments. */
  readonly epoch: number;
  /** The `ObjectStore.location` that has the topic's objects. */
  readonly location: string;
  /** A random name, `[0-9a-f]+`. Brokers write and delete the topic's objects under this name only. */
  readonly generation: string;
  /** Earlier generations of this `epoch`, newest first. Brokers only read their objects. */
  readonly inherits: readonly string[];
  /** Generations whose objects must be deleted, until a broker sends `storePurged`. */
  readonly purges: readonly string[];
  /** Identifies the metadata store that named `generation`. Any other metadata store is a copy. For the controller. */
  readonly origin?: string;
}

/** A broker's object store, in its registration, its heartbeats and its row. */
export interface BrokerStore {
  readonly location: string;
  /** The broker has seen the cluster's marker at `location`. The row keeps this when the broker restarts. */
  readonly isMarked?: boolean | undefined;
  /** Absent: the probe succeeded, and requests succeed. `Probing`: the first probe has not ended. */
  readonly failure?: { readonly reason: string; readonly message: string } | undefined;
}

/** From a leader whose row has `awaitsStore`: its log continues the manifest, and it has claimed the manifest. */
export interface StoreChecked {
  readonly type: "storeChecked";
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly leaderEpoch: LeaderEpoch;
}

/**
 * From a leader: `generation` has a claim of another writer with `claimedEpoch`, which is not below `leaderEpoch`. If
 * the partition is still in `leaderEpoch`, a copy of the cluster wrote it, and the topic gets a new generation. A
 * manifest whose records no leader of this cluster can have had counts as a claim of `leaderEpoch`.
 */
export interface StoreConflict {
  readonly type: "storeConflict";
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly generation: string;
  readonly leaderEpoch: LeaderEpoch;
  readonly claimedEpoch: LeaderEpoch;
}

/** From the live broker with the lowest id: a generation in `purges` of a topic or deletion has no objects left. */
export interface StorePurged {
  readonly type: "storePurged";
  readonly topicId: TopicId;
  readonly generation: string;
}

/** Brokers repeat these messages until the rows show their effect. They need TIERING_FEATURE. */
export type TieringReport = StoreChecked | StoreConflict | StorePurged;

/** A topic that is not tiered although its configuration, or the cluster-wide default, asks for it. */
export interface SkippedTopic {
  readonly topic: string;
  /** One line. */
  readonly reason: string;
}

/** Tiered storage in the controller's status. Each list of topics or partitions has the first 20 of its count. */
export interface TieringStatus {
  /** The location of the tiered topics; without any, that of the brokers. Null: none, or the brokers disagree. */
  readonly location: string | null;
  /** Why no topic can become tiered now, in one line. Null: topics can. */
  readonly unavailable: string | null;
  /** Live brokers that cannot use the object store, or are still probing it (reason `Probing`). */
  readonly failures: readonly { readonly broker: BrokerId; readonly reason: string; readonly message: string }[];
  /** While it is above 0, records may exist only at `location`, and a broker without that store is rejected. */
  readonly tieredTopicCount: number;
  readonly tieredTopics: readonly string[];
  readonly skippedTopicCount: number;
  readonly skippedTopics: readonly SkippedTopic[];
  /** Partitions with `awaitsStore`. */
  readonly waitingPartitionCount: number;
  readonly waitingPartitions: readonly { readonly topic: string; readonly partition: number }[];
  /** Topics that were deleted or are no longer tiered, and whose objects have yet to be deleted. */
  readonly purgingTopicCount: number;
}
