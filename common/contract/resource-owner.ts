/** The custom resource that manages something of the cluster, as the operator has seen it last. */
export interface ResourceOwner {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** Whether what it manages is deleted with it. */
  readonly deletionPolicy: "Delete" | "Retain";
  /**
   * The Cluster object and metadata store with which the operator saw this resource (docs/adr/0034). Under another
   * lineage, or without one, the resource's absence deletes nothing. Absent after a recovery, and in metadata of 0.1.0.
   */
  readonly lineage?: string;
  /**
   * The Topic was deleted, and its topic waits for the Cluster's deletion delay. `deletionPolicy` is Retain meanwhile,
   * so that an operator of 0.4.0, which ignores this field, keeps the topic.
   */
  readonly pendingDeletion?: PendingDeletion;
  /** The Topic has `spec.skipDeletionDelay`. */
  readonly skipsDeletionDelay?: true;
}

/** Both are Unix times. */
export interface PendingDeletion {
  /** When the operator confirmed that the Topic was deleted. */
  readonly sinceMs: number;
  readonly deadlineMs: number;
}

/** A prune can delete thousands of Topics, and the size of a status is limited. */
export const LISTED_DELETIONS_MAX = 50;

/** False after a restore too, in which a resource can keep its uid. */
export const isSameResource = (a: ResourceOwner | undefined, b: ResourceOwner | null): boolean =>
  a?.uid === b?.uid && a?.lineage === b?.lineage;

export const isSameOwner = (a: ResourceOwner | undefined, b: ResourceOwner | undefined): boolean =>
  a?.uid === b?.uid &&
  a?.namespace === b?.namespace &&
  a?.name === b?.name &&
  a?.deletionPolicy === b?.deletionPolicy &&
  a?.skipsDeletionDelay === b?.skipsDeletionDelay &&
  a?.pendingDeletion?.deadlineMs === b?.pendingDeletion?.deadlineMs &&
  a?.lineage === b?.lineage;
