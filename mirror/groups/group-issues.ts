import type { MirrorIssue } from "#contract/mirror-report.ts";
import { denialIn, reasonOf } from "../../client/errors.ts";
import { byTopic } from "../../client/topic-partition.ts";
import type { OffsetPair } from "./group-comparison.ts";

/** No remedy deletes a group: either cluster may have the only copy of its offsets of other topics. */
const SET_OR_ACCEPT =
  "set the target's offsets with `tidemark groups reset GROUP --topic TOPIC --to OFFSET`, or keep them with --accept";
const SET_AND_ACCEPT =
  "if needed, set the target's offsets with `tidemark groups reset GROUP --topic TOPIC --to OFFSET`; then use --accept";

/** The text of each difference, given the partition and its offsets. */
const DIFFERENCES = {
  SourceCommittedAfterMove: (where: string) =>
    `the source has a commit that is not copied, because the group has moved or the topic is promoted (${where}), ` +
    `so records may be skipped or processed twice; stop the group's consumers in the source; ${SET_AND_ACCEPT}`,
  UnmarkedOffsetsDiffer: (where: string) =>
    `it is unknown whether a client or the mirror wrote the target's offsets, so they are kept (${where}); ` +
    SET_OR_ACCEPT,
  GroupTypeDiffers: (where: string) =>
    `only one cluster has a share group of this name (${where}); to copy the source's offsets, move the target's ` +
    "group and its offsets to another group id",
  SourceOffsetsDeleted: (where: string) =>
    `the target keeps offsets that the source no longer has (${where}), so the group would skip the records before ` +
    "them; if it should start again, use `tidemark groups reset GROUP --topic TOPIC --to OFFSET` in the target",
  OffsetBeyondEnd: (where: string) => `an offset is beyond the source's log end, so the end is copied (${where})`,
  ShareRecordsRedelivered: (where: string) =>
    `the target delivers again what was acknowledged above the source's stored start offset (${where}); to avoid ` +
    "that, stop the producers, and let the group finish all records in the source",
} as const;

export type DifferenceReason = keyof typeof DIFFERENCES;

/** One issue for each topic of `pairs`. */
export const differenceIssues = (id: string, reason: DifferenceReason, pairs: readonly OffsetPair[]): MirrorIssue[] =>
  Array.from(byTopic(pairs), ([topic, ofTopic]) => {
    return { kind: "group", name: id, topic, reason, message: DIFFERENCES[reason](pairsText(ofTopic)) };
  });

/** Describes the first of `pairs`, and counts the others. */
export function pairsText(pairs: readonly OffsetPair[]): string {
  const { topic, partition, source, target } = pairs[0]!;
  const more = pairs.length > 1 ? `, and ${pairs.length - 1} more` : "";
  return `${topic}-${partition}: ${source ?? "none"} in the source, ${target ?? "none"} in the target${more}`;
}

export const asExpected = (issue: MirrorIssue): MirrorIssue => ({ ...issue, isExpected: true });

export const activeIssue = (id: string, topic: string): MirrorIssue => ({
  kind: "group",
  name: id,
  topic,
  reason: "GroupActiveInSource",
  message:
    `the group has members in the source, which get no records of ${topic} that are written to the target; ` +
    "stop them, run `tidemark mirror wait-group GROUP --from SOURCE`, and start them with the target's address",
});

export const movedIssue = (id: string): MirrorIssue => ({
  kind: "group",
  name: id,
  reason: "GroupMoved",
  message: "the group has moved to the target, so its offsets are no longer copied",
  isExpected: true,
});

export function unreadableIssue(id: string, cluster: "source" | "target", error: Error): MirrorIssue {
  const remedy = denialIn(error) === null ? "check its coordinator" : "grant Describe on the group";
  const message = `cannot read the group's offsets in the ${cluster}: ${reasonOf(error)}; ${remedy}`;
  return { kind: "group", name: id, reason: "GroupUnreadable", message };
}

const REMEDIES: Readonly<Record<string, string>> = {
  OFFSET_METADATA_TOO_LARGE: "raise offset.metadata.max.bytes",
  INVALID_COMMIT_OFFSET_SIZE: "delete unused groups, or give the brokers more memory",
  CLUSTER_AUTHORIZATION_FAILED: "grant Alter on the cluster",
  GROUP_AUTHORIZATION_FAILED: "grant Read on the group",
  TOPIC_AUTHORIZATION_FAILED: "grant Read on the group's topics",
  NON_EMPTY_GROUP: "stop the group's consumers",
  UNKNOWN_MEMBER_ID: "stop the group's consumers",
  INVALID_UPDATE_VERSION: "stop the clients that commit for the group",
};

/** Why a commit has failed, with the remedy. */
export const rejectionText = (error: Error): string =>
  `${reasonOf(error)}; ${REMEDIES[reasonOf(error)] ?? "check the group's coordinator"}`;

export const rejectedIssue = (id: string, error: Error): MirrorIssue => ({
  kind: "group",
  name: id,
  reason: "CommitRejected",
  message: `cannot store the group's offsets in the target: ${rejectionText(error)}`,
});

export const incompleteListIssue = (cluster: "source" | "target"): MirrorIssue => ({
  kind: "group",
  name: "*",
  reason: "GroupListIncomplete",
  message: `a group coordinator of the ${cluster} is unavailable, so groups may be missing; check its brokers`,
});
