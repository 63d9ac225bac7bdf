import type { TopicId } from "#base/ids.ts";
import type { Term } from "./leader/term.ts";
import type { SearchedReplica } from "./offset-lookup.ts";
import type { Replica } from "./replica.ts";
import type { Writes } from "./replica-writes.ts";

/** The part of a partition's log that handlers use. */
export type ReplicaLog = Pick<
  Replica["log"],
  | "logStart"
  | "localStart"
  | "remote"
  | "logEnd"
  | "sizeBytes"
  | "endOffsetFor"
  | "epochAt"
  | "offsetForTimestamp"
  | "offsetOfMaxTimestamp"
> & {
  readonly producers: Pick<
    Replica["log"]["producers"],
    "describe" | "has" | "hasMarkers" | "hasOpenTransaction" | "openTransactionOf" | "lastOffsetOf"
  >;
};

/** The part of a term that coordinators and share partitions use. */
export type HeldTerm = Pick<Term, "epoch" | "isReady" | "may">;

/** The part of a replica that handlers, coordinators and share partitions use. */
export type HostedReplica = Pick<
  Replica,
  | "role"
  | "tiering"
  | "highWatermark"
  | "lastStableOffset"
  | "leaderEpoch"
  | "isReadyAsLeader"
  | "mayBeShort"
  | "isUnderMinIsr"
  | "isSuspended"
  | "awaitsStartCheck"
  | "mustAwaitStart"
  | "errorForEpoch"
  | "lossyElectionAgeMs"
  | "lossyEpoch"
  | "checkLeader"
  | "read"
  | "followersAt"
  | "deleteRecords"
  | "listen"
  | "unlisten"
> & {
  readonly log: ReplicaLog;
  readonly reads: Pick<Replica["reads"], "version" | "batchBytesAt" | "spansSegments">;
  readonly writes: Writes;
  readonly term: HeldTerm | null;
  readonly remoteTier: SearchedReplica["remoteTier"];
};

/** This broker's replicas. */
export interface Replicas {
  get(topicId: TopicId, partition: number): HostedReplica | undefined;
  getByName(topic: string, partition: number): HostedReplica | undefined;
}

/** The offset, timestamp and leader epoch of a record. */
export type FoundOffset = NonNullable<Awaited<ReturnType<ReplicaLog["offsetForTimestamp"]>>>;
