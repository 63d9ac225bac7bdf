import type { OffsetRanges } from "../base/offset-ranges.ts";
import {
  type Check,
  flag,
  isObject,
  list,
  nullable,
  object,
  oneOf,
  optional,
  text,
  textMap,
  whole,
} from "../base/shape.ts";
import { operations, patternTypes, permissions, resourceTypes } from "./acls.ts";
import { backupRow, clusterDescription, generation, lostRanges, pointRef, restoreRow } from "./backup-shapes.ts";
import { demotionShape } from "./demotion.ts";
import { groupConfigRowShape } from "./group-settings.ts";
import { acceptedIds } from "./mirror-report-requests.ts";
import { MIRROR_STATES } from "./mirror.ts";
import { quotaRowShape } from "./quotas.ts";
import type { PartitionRow, RequiredRowField } from "./rows.ts";
import { STORAGE_VERDICTS } from "./tenant-storage.ts";
import { scramMechanismNames } from "./users.ts";

/* The shapes of the rows in rows.ts, for rows that come from another process, a file or an object of Kubernetes. */

/** 32 hexadecimal digits. */
export const topicId: Check = (value) => typeof value === "string" && /^[0-9a-f]{32}$/.test(value);
/** What names a partition. */
export const partitionName = { topicId, partition: whole(0) };
export const brokerIds = list(whole(0));
const mark = optional((value) => value === true);
export const address = object({ host: text, port: whole(0), tls: optional(flag) });
export const endpoints = list(object({ listener: text, host: text, port: whole(0) }));
export const metadataVersion = object({ controllerEpoch: whole(0), sequence: whole(0) });
export const resourceOwner = object({
  namespace: text,
  name: text,
  uid: text,
  deletionPolicy: oneOf("Delete", "Retain"),
  lineage: optional(text),
  pendingDeletion: optional(object({ sinceMs: Number.isFinite, deadlineMs: Number.isFinite })),
  skipsDeletionDelay: mark,
});
export const topicOwner = resourceOwner;

export const diskShortage = oneOf("slowed", "refused");

export const brokerStore = object({
  location: text,
  isMarked: optional(flag),
  failure: optional(object({ reason: text, message: text })),
});

const topicTiering = object({
  isEnabled: flag,
  epoch: whole(0),
  location: text,
  generation,
  inherits: list(generation),
  purges: list(generation),
  origin: optional(text),
});

const brokerRow = object({
  id: whole(0),
  incarnation: text,
  epoch: whole(0),
  endpoints,
  http: address,
  rack: nullable(text),
  node: optional(text),
  isFenced: flag,
  isShuttingDown: flag,
  demotion: optional(demotionShape),
  diskShortage: optional(diskShortage),
  lacksInodes: optional(flag),
  abilities: optional(list(text)),
  objectStore: optional(brokerStore),
});

export const mirrorSource = { sourceClusterId: text, sourceTopicId: topicId };
export const mirrorFailure = { reason: text, message: text };
const gap = { partition: whole(0), fromOffset: whole(0), toOffset: whole(0) };
export const mirrorAnnotation = object({
  topicId,
  stall: optional(nullable(object(mirrorFailure))),
  gap: optional(object(gap)),
  accepted: optional(acceptedIds),
});
export const closedLogs = list(object({ leaderEpoch: whole(0), logEnd: whole(0) }));
const promotions = optional(
  list(
    object({
      ...mirrorSource,
      name: text,
      topicId,
      timeMs: whole(0),
      isForced: flag,
      missedOffsets: optional(whole(0)),
    }),
  ),
);

export const topicShares = object({ read: optional(list(text)), write: optional(list(text)) });

const topicFields = {
  topicId,
  name: text,
  config: textMap,
  partitionCount: whole(0),
  owner: optional(nullable(topicOwner)),
  madeIn: optional(text),
  shares: optional(topicShares),
  mirror: optional(
    object({
      ...mirrorSource,
      state: oneOf(...MIRROR_STATES),
      failure: optional(object(mirrorFailure)),
      stall: optional(object(mirrorFailure)),
      gaps: optional(list(object({ ...gap, offsetCount: whole(0) }))),
      accepted: optional(list(text)),
    }),
  ),
  copiedConfig: optional(textMap),
  closedLogs: optional(closedLogs),
  syncsWithUserTopics: mark,
};
const topicRestore = object({
  point: pointRef,
  topicId,
  partitionCount: whole(0),
  scope: oneOf("cluster", "topic"),
  isInOwnStore: optional(flag),
  history: oneOf("store", "disks"),
  lost: lostRanges,
});
export const topicRow = object({
  ...topicFields,
  tiering: optional(topicTiering),
  restore: optional(topicRestore),
  isRetentionPaused: mark,
  budget: optional(object({ verdict: oneOf(...STORAGE_VERDICTS), segmentBytes: whole(1) })),
  cappedReplication: optional(object({ wanted: whole(1), reached: whole(1), minIsr: optional(text) })),
});
export const backedUpTopic = object({
  ...topicFields,
  partitionCount: whole(1),
  replicationFactor: whole(1),
  isTiered: flag,
});

const offsetRange = object({ from: whole(0), to: whole(1) });
/** Sorted, not empty, not overlapping. */
export const offsetRanges: Check = (value) =>
  list(offsetRange)(value) &&
  (value as OffsetRanges).every(({ from, to }, at, all) => from < to && from >= (all[at - 1]?.to ?? 0));
const failureId: Check = (value) => typeof value === "string" && value.length <= 128;
export const replicaDamage = {
  ranges: offsetRanges,
  unavailable: optional(offsetRanges),
  failure: optional(failureId),
  failureEpoch: optional(whole(0)),
};
const pendingLossCheck = object({
  controllerEpoch: whole(0),
  elected: object({
    lastEpoch: whole(-1),
    logEnd: whole(0),
    highWatermark: optional(whole(0)),
    earlierEpochs: optional(list(object({ epoch: whole(-1), endOffset: whole(0) }))),
  }),
  awaited: list(object({ broker: whole(0), brokerEpoch: optional(whole(0)), isSynced: mark })),
});
const anyLossCheck = object({ leaderEpoch: whole(0), result: text });
const lossCheck: Check = (value) =>
  anyLossCheck(value) && ((value as { result: string }).result !== "pending" || pendingLossCheck(value));
/** The fields of a partition's row that are absent while nothing has gone wrong. */
export const partitionFaults = {
  damaged: optional(list(object({ broker: whole(0), ...replicaDamage }))),
  declaredLost: optional(brokerIds),
  lossyEpoch: optional(whole(0)),
  knownLoss: optional(object({ lossyEpoch: whole(0), keptEpoch: whole(-1), keptEnd: whole(0) })),
  lossCheck: optional(lossCheck),
  incomplete: optional(brokerIds),
  uncompared: optional(brokerIds),
  torn: optional(brokerIds),
  missingEnd: optional(whole(0)),
  missedDeletion: optional(object({ leaderEpoch: whole(0), logStart: whole(0) })),
  moveCause: optional(text),
  moveThrottle: optional(whole(1)),
  substitutes: optional(list(object({ broker: whole(0), replaces: whole(0), isPlanned: mark }))),
  surplus: optional(brokerIds),
  surplusEpoch: optional(whole(0)),
  awaitsSync: mark,
  awaitsStore: mark,
  awaitsRestore: mark,
} satisfies Record<Exclude<keyof PartitionRow, RequiredRowField>, Check>;

const partitionFields = {
  ...partitionName,
  replicas: brokerIds,
  adding: brokerIds,
  removing: brokerIds,
  leader: whole(-1),
  leaderEpoch: whole(-1),
  partitionEpoch: whole(0),
  isr: brokerIds,
  elr: brokerIds,
  lost: brokerIds,
  minIsr: whole(0),
  synced: flag,
  ...partitionFaults,
};
const partitionRow = object({ ...partitionFields, removed: brokerIds } satisfies Record<keyof PartitionRow, Check>);

export const logConflict = {
  ...partitionName,
  leaderEpoch: whole(0),
  from: whole(0),
  epochBefore: whole(-1),
  firstEpoch: whole(-1),
  lastEpoch: whole(-1),
  logStart: whole(0),
  isCommitted: flag,
  completeFromEpoch: whole(-1),
};
export const reportedConflict = object({ ...logConflict, follower: whole(0), followerEpoch: whole(0) });

const deletionRow = object({ topicId, name: text, waitingFor: brokerIds, purges: optional(list(generation)) });

const previous = object({ storedKey: text, serverKey: text, untilMs: whole(0) });
export const verifierFields = {
  salt: text,
  iterations: whole(0),
  storedKey: text,
  serverKey: text,
  previous: optional(previous),
};
const verifier = object(verifierFields);
export const verifiers: Check = (value) =>
  isObject(value) && Object.entries(value).every(([name, one]) => oneOf(...scramMechanismNames)(name) && verifier(one));
export const aclFields = {
  resourceType: oneOf(...Object.keys(resourceTypes)),
  resourceName: text,
  patternType: oneOf(...Object.keys(patternTypes)),
  principal: text,
  host: text,
  operation: oneOf(...Object.keys(operations)),
  permission: oneOf(...Object.keys(permissions)),
};
export const aclRow = object({
  ...aclFields,
  isManaged: optional(flag),
  origin: optional(text),
  leftBy: optional(text),
  isMirrored: optional(flag),
  condition: optional(
    object({ namespace: text, prefix: optional(text), isOwnTopic: optional(flag), isLimitedOwnTopic: optional(flag) }),
  ),
});
const securityRows = object({
  decoyKey: text,
  users: list(
    object({
      name: text,
      verifiers,
      owner: optional(resourceOwner),
      hasQuotas: optional(flag),
      saltUid: optional(text),
      conditionalAcls: optional(list(aclRow)),
    }),
  ),
  acls: list(aclRow),
  removedUsers: optional(list(text)),
  removedAcls: optional(list(aclRow)),
});

const brokerConfigRows = list(object({ broker: text, config: textMap }));

export const backupMetadata = object({
  ...clusterDescription,
  topics: list(backedUpTopic),
  staticConfig: optional(textMap),
  brokerConfigs: brokerConfigRows,
  security: nullable(securityRows),
  quotas: list(quotaRowShape),
  groupConfigs: list(groupConfigRowShape),
  promotions,
  isSecured: flag,
  producerIdBound: whole(0),
  windowMs: whole(0),
});

export const metadataRows = object({
  brokers: list(brokerRow),
  removedBrokers: optional(brokerIds),
  topics: list(topicRow),
  goneTopics: optional(list(topicId)),
  partitions: list(partitionRow),
  deletions: list(deletionRow),
  brokerConfigs: brokerConfigRows,
  security: optional(securityRows),
  quotas: optional(list(quotaRowShape)),
  groupConfigs: optional(list(groupConfigRowShape)),
  backup: optional(backupRow),
  restore: optional(restoreRow),
  promotions,
  healsByDefault: optional(flag),
});
