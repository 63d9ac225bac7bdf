import type { MirrorFailure } from "#contract/mirror.ts";

const REMEDY = "promote the topic with --force, or delete it to copy it again";

const failure = (reason: string, what: string): MirrorFailure => ({ reason, message: `${what}; ${REMEDY}` });

/** Why a topic can no longer be copied. Messages of a partition's failure are completed by `ofPartition`. */
export const failures = {
  clusterChanged: (clusterId: string) =>
    failure("SourceClusterChanged", `the source cluster was re-created, and now has the id ${clusterId}`),
  topicRecreated: () => failure("SourceTopicRecreated", "the source's topic was deleted and created again"),
  topicDeleted: () => failure("SourceTopicDeleted", "the source's topic was deleted"),
  shorter: (sourceEnd: number) =>
    failure("SourceTruncated", `the source has lost copied records, and its log now ends at offset ${sourceEnd}`),
  diverged: (offset: number) =>
    failure("SourceTruncated", `the source has lost copied records, and has a different batch at offset ${offset}`),
  transactionOvertaken: (sourceStart: number) =>
    failure(
      "TransactionMarkerLost",
      `the source has deleted uncopied offsets below ${sourceStart}, which may have ended an open transaction`,
    ),
  compactedAhead: (offset: number) =>
    failure(
      "CompactionOvertookMirror",
      `the lag exceeded delete.retention.ms, so the source may have removed tombstones or markers at offset ${offset}`,
    ),
  oldFormat: (magic: number): MirrorFailure => ({
    reason: "UnsupportedMessageFormat",
    message:
      `the source has records in message format v${magic}, and only v2 can be mirrored; ` +
      "delete the topic here, and exclude it or wait until the source has deleted these records",
  }),
  rejected: (reason: string) => failure("BatchRejected", `the leader rejected a batch of the source (${reason})`),
} satisfies Record<string, (...details: never[]) => MirrorFailure>;

export const ofPartition = (partition: number, { reason, message }: MirrorFailure): MirrorFailure => ({
  reason,
  message: `partition ${partition}: ${message}`,
});
