import {
  type Check,
  type ChecksByTag,
  flag,
  isObject,
  list,
  nullable,
  object,
  oneOf,
  optional,
  tagged,
  text,
  textMap,
  whole,
} from "#base/shape.ts";
import { patternTypes } from "#contract/acls.ts";
import { waitingDeadLettersShape } from "#contract/dead-letters.ts";
import { configAuthorShape } from "#contract/group-settings.ts";
import {
  backupProgress,
  generation,
  lostRanges,
  pointRef,
  restoreFailure,
  restoreSource,
} from "#contract/backup-shapes.ts";
import type { AdminRequest } from "#contract/admin-calls.ts";
import type { ToController } from "#contract/control.ts";
import type { MirrorRequest } from "#contract/mirror.ts";
import { mirrorLagSummary } from "#contract/mirror-lag.ts";
import { reportQuery } from "#contract/mirror-report-requests.ts";
import { waitReport } from "#contract/wait-report.ts";
import { quotaEntityShape, quotaValuesShape } from "#contract/quotas.ts";
import {
  aclFields,
  aclRow,
  address,
  backedUpTopic,
  backupMetadata,
  brokerIds,
  brokerStore,
  closedLogs,
  diskShortage,
  endpoints,
  logConflict,
  metadataRows,
  mirrorAnnotation,
  mirrorFailure,
  mirrorSource,
  metadataVersion,
  partitionName,
  replicaDamage,
  reportedConflict,
  resourceOwner,
  topicId,
  topicOwner,
  topicShares,
  verifierFields,
  verifiers,
} from "#contract/row-shapes.ts";
import { FOLLOWER_RATE_KEY, LEADER_RATE_KEY } from "#contract/throttles.ts";
import { scramMechanismNames } from "#contract/users.ts";
import { setAsideSummary } from "#contract/set-aside.ts";

const throttleDelay = object({
  ...partitionName,
  key: oneOf(LEADER_RATE_KEY, FOLLOWER_RATE_KEY),
  bytesPerSecond: whole(0),
  follower: whole(0),
  partitionCount: whole(1),
});

/** Kafka's requests carry 32-bit numbers, and wrong ones are answered with Kafka's error: they must get that far. */
const int32 = whole(-(2 ** 31));
const namedPartition = { topic: text, partition: int32 };
const verifier = object({ ...verifierFields, iterations: int32 });

/** Keys and numbers may be any: wrong ones are answered. */
const quotaValues: Check = (value) =>
  isObject(value) && Object.values(value).every((one) => one === null || typeof one === "number");

const mirrorRequests: ChecksByTag<MirrorRequest, "kind"> = {
  mirrorTopics: object({
    topics: list(
      object({ ...mirrorSource, name: text, partitionCount: int32, config: textMap, isSynced: optional(flag) }),
    ),
  }),
  advanceMirrors: object({ topicIds: list(topicId), state: oneOf("draining", "closing") }),
  annotateMirrors: object({ topics: list(mirrorAnnotation) }),
  failMirrors: object({ topics: list(object({ ...mirrorFailure, topicId })) }),
  promoteMirrors: object({ topics: list(object({ topicId, closedLogs })), isForced: flag, timeMs: whole(0) }),
  mirrorAcls: object({ acls: list(aclRow), removedAcls: list(aclRow) }),
};

const requester = optional(object({ namespace: text, ownTopics: optional(list(text)) }));

const adminRequests: ChecksByTag<AdminRequest, "kind"> = {
  createTopics: object({
    requester,
    topics: list(
      object({
        name: text,
        partitionCount: int32,
        replicationFactor: int32,
        assignments: nullable(list(brokerIds)),
        config: textMap,
        owner: optional(topicOwner),
      }),
    ),
    validateOnly: flag,
  }),
  deleteTopics: object({ requester, topics: list(object({ name: nullable(text), topicId: nullable(topicId) })) }),
  createPartitions: object({
    requester,
    topics: list(object({ name: text, totalCount: int32, assignments: nullable(list(brokerIds)) })),
    validateOnly: flag,
  }),
  alterConfigs: object({
    requester,
    resources: list(
      object({
        kind: oneOf("topic", "broker", "group"),
        name: text,
        changes: list(
          object({ key: text, operation: oneOf("set", "delete", "append", "subtract"), value: nullable(text) }),
        ),
        replaces: optional(flag),
        keepsMoveThrottles: optional(flag),
        author: optional(configAuthorShape),
      }),
    ),
    validateOnly: flag,
  }),
  electLeaders: object({
    election: oneOf("preferred", "unclean"),
    partitions: nullable(list(object(namedPartition))),
  }),
  allocateProducerIds: object({}),
  alterReassignments: object({
    partitions: list(object({ ...namedPartition, replicas: nullable(brokerIds) })),
    mayChangeReplicationFactor: flag,
    throttleBytesPerSecond: optional(whole(1)),
  }),
  listReassignments: object({ partitions: nullable(list(object(namedPartition))) }),
  demoteBroker: object({ broker: whole(0), isDemoted: flag, isForced: optional(flag), isManaged: optional(flag) }),
  // Only the operator replaces volumes, and it calls the controller directly.
  drainBroker: object({ broker: whole(0), isDraining: flag, replacement: (value) => value === undefined }),
  rebalance: object({}),
  setReplicationFactor: object({ requester, topic: text, replicationFactor: int32 }),
  removeBroker: object({ broker: whole(0) }),
  setRacks: object({ racks: list(object({ broker: whole(0), rack: nullable(text), node: optional(text) })) }),
  skipDamaged: object({ ...namedPartition, validateOnly: flag, declaredLost: optional(brokerIds) }),
  skipStoreCheck: object({ topic: text, partition: nullable(int32), validateOnly: flag }),
  ownTopics: object({
    topics: list(
      object({
        topicId,
        owner: nullable(topicOwner),
        managedKeys: optional(list(text)),
        shares: optional(topicShares),
      }),
    ),
  }),
  alterUsers: object({
    changes: list(object({ user: text, mechanism: oneOf(...scramMechanismNames), verifier: nullable(verifier) })),
  }),
  createAcls: object({ acls: list(aclRow) }),
  deleteAcls: object({
    filters: list(
      object({
        resourceType: nullable(aclFields.resourceType),
        resourceName: nullable(aclFields.resourceName),
        patternType: nullable(oneOf(...Object.keys(patternTypes), "MATCH")),
        principal: nullable(aclFields.principal),
        host: nullable(aclFields.host),
        operation: nullable(aclFields.operation),
        permission: nullable(aclFields.permission),
      }),
    ),
  }),
  manageUser: object({
    user: object({
      name: text,
      owner: resourceOwner,
      verifiers,
      acls: list(aclRow),
      quotas: optional(quotaValuesShape),
      tenant: optional(object({ maxQuotas: quotaValuesShape })),
      overlapMs: whole(0),
      saltUid: optional(text),
      keepsPassword: optional(flag),
    }),
    nowMs: whole(0),
  }),
  removeManagedUser: object({ name: text, uid: text }),
  alterQuotas: object({
    changes: list(object({ entity: quotaEntityShape, values: quotaValues, replaces: optional(flag) })),
    validateOnly: flag,
  }),
  offerRestore: object({
    ...restoreSource,
    metadata: backupMetadata,
    leaderEpochMax: whole(-1),
    topicsWithHistory: list(topicId),
    lost: lostRanges,
  }),
  restoreTopic: object({
    defaults: object({
      brokerConfigs: list(object({ broker: text, config: textMap })),
      staticConfig: optional(textMap),
    }),
    point: pointRef,
    topic: backedUpTopic,
    newName: text,
    newTopicId: topicId,
    leaderEpochMax: whole(-1),
    hasHistory: flag,
    lost: lostRanges,
    validateOnly: flag,
  }),
  resumeRetention: object({ topic: nullable(text) }),
  mirrorReports: object({ query: reportQuery }),
  alterMirror: object({
    stamp: optional(object({ leaderEpoch: int32, series: text, senderEpoch: int32, attempt: whole(0) })),
    change: tagged("kind", mirrorRequests),
  }),
  describeBackup: object({}),
  describeBalancing: object({}),
  planReassignments: object({
    topics: nullable(list(text)),
    brokers: nullable(list(int32)),
    removedBrokers: list(int32),
  }),
};

const partitionsInEpoch = object({ partitions: list(object({ ...partitionName, leaderEpoch: whole(0) })) });

const epochEnd = { epoch: whole(0), endOffset: whole(0) };

const logTail = {
  lastEpoch: whole(-1),
  logEnd: whole(0),
  highWatermark: optional(whole(0)),
  earlierEpochs: optional(list(object({ epoch: whole(-1), endOffset: whole(0) }))),
  missingEnd: optional(whole(0)),
  logStart: optional(whole(0)),
  lastDeleted: optional(object({ ...epochEnd, followerOnlyFrom: optional(whole(0)) })),
  firstEpochs: optional(list(object(epochEnd))),
  strandedEnd: optional(whole(0)),
  isUnreadable: optional(flag),
};

const amounts = list(whole(0));
/** A later version may append numbers. */
const partitionSample: Check = (value) => amounts(value) && (value as number[]).length >= 5;

const admin = tagged("kind", adminRequests);

const messages: ChecksByTag<ToController, "type"> = {
  register: object({
    contractVersion: whole(0),
    release: optional(text),
    clusterId: text,
    brokerId: whole(0),
    incarnation: text,
    storageId: text,
    endpoints,
    http: address,
    rack: nullable(text),
    bootId: text,
    device: text,
    mountId: text,
    cleanStopOf: nullable(text),
    predecessors: optional(list(object({ incarnation: nullable(text), hasPageCache: optional(flag) }))),
    hasIoErrorMark: flag,
    damaged: list(object(partitionName)),
    torn: optional(list(object(partitionName))),
    metadataVersion: nullable(metadataVersion),
    metadataWriter: optional(text),
    unverifiedMetadataVersion: optional(metadataVersion),
    abilities: optional(list(text)),
    heapLimitBytes: optional(whole(0)),
    lacksOauthKeys: optional(flag),
    objectStore: optional(brokerStore),
  }),
  heartbeat: object({
    brokerEpoch: whole(-1),
    applied: nullable(metadataVersion),
    diskShortage: optional(diskShortage),
    lacksInodes: optional(flag),
    setAside: optional(setAsideSummary),
    lacksOauthKeys: optional(flag),
    mirrorLag: optional(mirrorLagSummary),
    waitingDeadLetters: optional(waitingDeadLettersShape),
    waits: optional(waitReport),
    objectStore: optional(brokerStore),
  }),
  isrProposal: object({
    ...partitionName,
    leaderEpoch: whole(-1),
    partitionEpoch: whole(0),
    isr: list(object({ broker: whole(0), brokerEpoch: whole(-1) })),
    incomplete: optional(list(whole(0))),
    compared: optional(list(whole(0))),
    attempt: whole(0),
  }),
  logEnds: object({
    query: whole(0),
    ends: list(
      object({
        ...partitionName,
        ...logTail,
        returned: optional(object(logTail)),
      }),
    ),
  }),
  handOverReady: object({
    ...partitionName,
    leaderEpoch: whole(-1),
    target: whole(0),
    attempt: whole(1),
    isReady: flag,
  }),
  handOverProgress: object({ ...partitionName, attempt: whole(1) }),
  topicRemoved: object({ topicId }),
  replicaRemoved: object({ ...partitionName, leaderEpoch: whole(-1) }),
  copyProgress: object({
    partitions: list(
      object({
        ...partitionName,
        leaderEpoch: whole(-1),
        missing: list(object({ broker: whole(0), bytes: whole(0) })),
        syncedEpoch: optional(whole(0)),
      }),
    ),
    delays: optional(list(throttleDelay)),
  }),
  loadReport: object({
    periodMs: whole(0),
    topics: list(object({ topicId, partitions: list(partitionSample) })),
    broker: optional(
      object({
        sizeBytes: whole(0),
        disk: nullable(object({ totalBytes: whole(1), usedBytes: whole(0) })),
        bytesIn: whole(0),
        bytesOut: whole(0),
        busyMs: whole(0),
        copySpace: optional(object({ availableBytes: whole(0), isPaused: flag })),
        tenantThrottles: optional(list(object({ namespace: text, throttleMs: whole(0) }))),
      }),
    ),
  }),
  synced: object({ ...partitionName, leaderEpoch: whole(-1), partitionEpoch: whole(0), synced: flag }),
  shutdownWish: object({}),
  storageFailed: object({}),
  replicaDamage: object({ ...partitionName, ...replicaDamage }),
  logConflict: object({ conflict: object(logConflict) }),
  committedRecordsLost: object(partitionName),
  conflictChecked: object({
    conflict: reportedConflict,
    verdict: oneOf("resigned", "superseded", "neverCommitted"),
    followers: brokerIds,
  }),
  storeChecked: object({ ...partitionName, leaderEpoch: whole(0) }),
  storeConflict: object({ ...partitionName, generation, leaderEpoch: whole(0), claimedEpoch: whole(0) }),
  storePurged: object({ topicId, generation }),
  backupProgress: object({ progress: backupProgress }),
  backupFlushed: object({ call: whole(0), isCovered: flag }),
  backupConflict: object({ generation }),
  restoreLoaded: partitionsInEpoch,
  historyCopied: partitionsInEpoch,
  restoreProgress: object({
    stage: oneOf("resolve", "load", "copy"),
    copiedBytes: optional(whole(0)),
    totalBytes: optional(whole(0)),
    failure: optional(restoreFailure),
  }),
  nothingToRestore: object({ location: text }),
  restoreUnpinned: object({ name: text }),
  metadataReport: object({
    version: metadataVersion,
    rows: metadataRows,
  }),
  admin: object({ call: whole(0), request: admin }),
};

const message = tagged("type", messages);

/** The message that a broker sent, or null when it is none of ours. */
export function parseToController(value: unknown): ToController | null {
  if (!message(value)) return null;
  const parsed = value as ToController;
  // A registration without `predecessors` is parsed, so that its rejection can tell the broker why.
  return parsed.type === "register" ? { ...parsed, predecessors: parsed.predecessors ?? [] } : parsed;
}

/** An administrative request, or null when it is none. */
export const parseAdminRequest = (value: unknown): AdminRequest | null =>
  admin(value) ? (value as AdminRequest) : null;
