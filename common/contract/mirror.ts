import type { AttemptStamp } from "../base/attempt-fence.ts";
import { type LeaderEpoch, NO_TOPIC_ID, type Offset, type TopicId } from "../base/ids.ts";
import type { ConfigMap } from "./config-values.ts";
import type { AclRow } from "./acls.ts";
import type { Gap, PartitionGaps } from "./mirror-gaps.ts";
import type { ReportQuery } from "./mirror-report-requests.ts";

/* Mirrored and promoted topics (docs/adr/0074). */

/**
 * In the order in which a topic passes them. Leaders reject producers in every state.
 * - `checking`: the topic existed already, and the controller checks that it is empty. Nothing is copied yet.
 * - `copying`, `draining`: leaders accept the source's batches. In `draining` a promotion waits for the last ones.
 * - `closing`: leaders accept only the request that closes the log.
 */
export const MIRROR_STATES = ["checking", "copying", "draining", "closing"] as const;
export type MirrorState = (typeof MIRROR_STATES)[number];

/** A promotion adds up to 57 bytes for each partition to the topic's row, which must fit into 400 kB on Kubernetes. */
export const MIRRORED_PARTITIONS_MAX = 5000;

export interface MirrorSource {
  readonly sourceClusterId: string;
  /** `NO_TOPIC_ID` if the source has no topic ids. */
  readonly sourceTopicId: TopicId;
}

/** Whether two ids of one topic name can be the same topic's. A source gains topic ids in an upgrade to Kafka 2.8. */
export const isSameTopicId = (a: TopicId | undefined, b: TopicId | undefined): boolean =>
  a !== undefined && b !== undefined && (a === b || a === NO_TOPIC_ID || b === NO_TOPIC_ID);

/** Why a topic is no longer copied. */
export interface MirrorFailure {
  /** In UpperCamelCase, like the reason of a condition. */
  readonly reason: string;
  /** One line that says what to do. */
  readonly message: string;
}

export interface TopicMirror extends MirrorSource {
  readonly state: MirrorState;
  /** Unless `isRecoverable`, a failed topic can only be closed and promoted, or deleted. */
  readonly failure?: MirrorFailure;
  /** A lasting stall, such as an absent source topic. It is shown as a failure, but ends when copying resumes. */
  readonly stall?: MirrorFailure;
  /** The offsets that the source deleted before they were copied. */
  readonly gaps?: readonly PartitionGaps[];
  /** The issues that do not prevent this topic's promotion, as in `--accept`. */
  readonly accepted?: readonly string[];
}

/** The failure that statuses, conditions and metrics show. */
export const shownFailure = (mirror: TopicMirror | null | undefined): MirrorFailure | undefined =>
  mirror?.failure ?? mirror?.stall;

/** For readers that know only `failure`. */
export const withShownFailure = (mirror: TopicMirror): TopicMirror =>
  mirror.stall === undefined ? mirror : { failure: mirror.stall, ...mirror };

/** A change to the stall, gaps or accepted issues of a `TopicMirror`. An omitted field stays unchanged. */
export interface MirrorAnnotation {
  readonly topicId: TopicId;
  /** Null ends the stall. */
  readonly stall?: MirrorFailure | null;
  readonly gap?: Gap;
  readonly accepted?: readonly string[];
}

export const SCHEMA_CONFLICT = "SchemaConflict";

/** Only version 0.4.0 stores the reasons after the first one. */
const RECOVERABLE_REASONS: readonly string[] = [
  SCHEMA_CONFLICT,
  "BatchRejected",
  "SourceClusterChanged",
  "SourceTopicDeleted",
  "TransactionMarkerLost",
  "UnsupportedMessageFormat",
];

/** Whether the topic has failed for a cause that can go away. Mirroring the topic again removes such a failure. */
export const isRecoverable = ({ state, failure }: TopicMirror): boolean =>
  state !== "closing" && failure !== undefined && RECOVERABLE_REASONS.includes(failure.reason);

/** Whether a mirror may copy the topic's records and group offsets. */
export const acceptsCopies = (mirror: TopicMirror | null | undefined): boolean =>
  (mirror?.state === "copying" || mirror?.state === "draining") && mirror.failure === undefined;

/** The end of a partition's log after the markers that closed it for the promotion. */
export interface ClosedLog {
  readonly leaderEpoch: LeaderEpoch;
  readonly logEnd: Offset;
}

export interface ClosedTopic {
  readonly topicId: TopicId;
  /** By partition. */
  readonly closedLogs: readonly ClosedLog[];
}

/** A topic that was made writable. The row is never removed, so that the source's topic is never mirrored again. */
export interface PromotionRow extends MirrorSource {
  readonly name: string;
  /** The local topic, which may have been deleted since. */
  readonly topicId: TopicId;
  /** Unix time. */
  readonly timeMs: number;
  readonly isForced: boolean;
  /** The offsets that the source deleted before they were copied. Absent: none are known. */
  readonly missedOffsets?: number;
}

/** By `promotionKey`. The map is replaced, never changed. */
export type Promotions = ReadonlyMap<string, PromotionRow>;

export const NO_PROMOTIONS: Promotions = new Map();

/** The name distinguishes the topics of a source that has no topic ids. */
export const promotionKey = ({ sourceTopicId, name }: Pick<PromotionRow, "sourceTopicId" | "name">): string =>
  `${sourceTopicId}/${name}`;

export const withPromotionRows = (before: Promotions, rows: readonly PromotionRow[]): Promotions =>
  rows.length === 0 ? before : new Map([...before, ...rows.map((row) => [promotionKey(row), row] as const)]);

/** A topic as the source has it. */
export interface SourceTopic extends MirrorSource {
  readonly name: string;
  readonly partitionCount: number;
  /** All settings to copy. */
  readonly config: ConfigMap;
  /** The source has `flush.messages=1`. A controller of 0.7.0 ignores this field, but rejects that key in `config`. */
  readonly isSynced?: boolean;
}

/** Every request can be repeated. */
export type MirrorRequest =
  | { readonly kind: "mirrorTopics"; readonly topics: readonly SourceTopic[] }
  | { readonly kind: "advanceMirrors"; readonly topicIds: readonly TopicId[]; readonly state: "draining" | "closing" }
  | { readonly kind: "annotateMirrors"; readonly topics: readonly MirrorAnnotation[] }
  | { readonly kind: "failMirrors"; readonly topics: readonly (MirrorFailure & { readonly topicId: TopicId })[] }
  | {
      readonly kind: "promoteMirrors";
      readonly topics: readonly ClosedTopic[];
      readonly isForced: boolean;
      /** Unix time. */
      readonly timeMs: number;
    }
  | { readonly kind: "mirrorAcls"; readonly acls: readonly AclRow[]; readonly removedAcls: readonly AclRow[] };

export type MirrorAdminRequest =
  | { readonly kind: "alterMirror"; readonly change: MirrorRequest; readonly stamp?: AttemptStamp | undefined }
  | { readonly kind: "mirrorReports"; readonly query: ReportQuery };

export interface MirrorOutcome {
  /** The local topic. `NO_TOPIC_ID` for an ACL, and for a topic that could not be mirrored. */
  readonly topicId: TopicId;
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

/** The response to every `MirrorRequest`: one outcome for each topic or added ACL, in the request's order. */
export interface MirrorResponse {
  readonly kind: "alterMirror";
  readonly results: readonly MirrorOutcome[];
}

/** A broker's authorization. Only with `Enforce` do ACLs restrict every client. */
export type AuthorizationState = "Enforce" | "Report" | "AnonymousSuperUser" | "None";

/** The same as `--allow-open`. A mirror of 0.7.0 rejects that option, but ignores the variable. */
export const ALLOW_OPEN_VARIABLE = "TIDEMARK_MIRROR_ALLOW_OPEN";
/** The operator sets it if all brokers enforce ACLs, which those of 0.7.0 cannot report themselves. */
export const ENFORCED_VARIABLE = "TIDEMARK_TARGET_ENFORCES_ACLS";
