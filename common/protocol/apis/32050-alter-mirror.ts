import { defineApi } from "../api.ts";
import { attemptStamp } from "../attempt-stamp.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, boolean, int8, int16, int32, leaderEpoch, offset, string, topicId } from "../schema.ts";

/*
 * AlterMirror: starts, advances, fails or promotes mirrored topics, or copies ACLs. Tidemark's own API. Every operation
 * can be repeated.
 */

export const MIRROR_OPERATIONS = {
  mirror: 0,
  drain: 1,
  close: 2,
  promote: 3,
  fail: 4,
  copyAcls: 5,
  annotate: 6,
} as const;

/** The words of common/contract/acls.ts. */
const acl = {
  resourceType: string,
  resourceName: string,
  patternType: string,
  principal: string,
  host: string,
  operation: string,
  permission: string,
};

const request = {
  operation: int8,
  /** For `mirror`. */
  sourceTopics: array({
    name: string,
    sourceClusterId: string,
    sourceTopicId: topicId,
    partitionCount: int32,
    configs: array({ name: string, value: string }),
    /** See `SourceTopic.isSynced`. */
    isSynced: boolean.default(false).tagged(0),
  }).default([]),
  /** Local ids, for `drain` and `close`. */
  topicIds: array(topicId).default([]),
  /** For `fail`. */
  failures: array({ topicId, reason: string, message: string }).default([]),
  /** For `promote`: the responses to the closing AppendMirrored, by partition. */
  promotions: array({ topicId, closedLogs: array({ leaderEpoch, logEnd: offset }) }).default([]),
  /** For `promote`. It is only recorded. */
  isForced: boolean.default(false),
  /** For `copyAcls`. */
  acls: array(acl).default([]),
  removedAcls: array(acl).default([]),
  /** For `annotate`. Each is a `MirrorAnnotation`, as JSON. */
  annotations: array(string).since(1).default([]).ignorable(),
  timeoutMs: int32,
  stamp: attemptStamp,
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: string.nullable(),
  /** One for each topic or added ACL, in the order of the request. */
  results: array({ topicId, errorCode: int16, errorMessage: string.nullable() }).default([]),
  /** For `copyAcls`: all copied ACLs that the cluster has afterwards. */
  copiedAcls: array(acl).default([]),
};

export type AlterMirrorRequest = Infer<typeof request>;
export type AlterMirrorResponse = Draft<typeof response>;
export type AlteredMirror = Infer<typeof response>;

export const alterMirror = defineApi({
  key: 32_050,
  name: "AlterMirror",
  versions: { min: 0, max: 1 },
  flexibleFrom: 0,
  request,
  response,
});
