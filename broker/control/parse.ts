import {
  type ChecksByTag,
  flag,
  isObject,
  list,
  nullable,
  object,
  optional,
  parseJsonAs,
  tagged,
  text,
  textMap,
  whole,
} from "#base/shape.ts";
import { TidemarkError } from "#base/errors.ts";
import type { AdminResponse } from "#contract/admin-calls.ts";
import type { ControllerAnnouncement, ToBroker } from "#contract/control.ts";
import { reportResponse } from "#contract/mirror-report-requests.ts";
import {
  aclRow,
  brokerIds,
  metadataRows,
  metadataVersion,
  offsetRanges,
  partitionName,
  reportedConflict,
  topicId,
} from "#contract/row-shapes.ts";
import type { Address } from "#ports/network.ts";

const int32 = whole(-(2 ** 31));
const outcome = { errorCode: int32, errorMessage: nullable(text), violatedLimit: optional(text) };
const namedPartitions = list(object({ ...outcome, topic: text, partition: int32 }));
const bytes = nullable(whole(0));
const brokerShare = object({ replicas: whole(0), leaders: whole(0), sizeBytes: bytes, bytesPerSecond: bytes });
const controllerAddress = object({ host: text, port: whole(0), path: optional(text) });

const healing = object({
  afterMs: nullable(Number.isFinite),
  brokers: list(isObject),
  movingPartitions: int32,
  queuedPartitions: int32,
  returning: optional(list(object({ broker: whole(0), replicas: int32 }))),
  blocked: list(isObject),
});

const balancing = object({
  state: text,
  message: text,
  brokers: list(isObject),
  imbalancePercent: nullable(object({ size: Number.isFinite, traffic: Number.isFinite })),
  remainingPartitions: int32,
  hotPartitions: list(object({ topic: text, partition: whole(0), broker: int32 })),
});

const throttle = object({
  key: text,
  bytesPerSecond: Number.isFinite,
  setFor: nullable(text),
  isListed: flag,
  replicaCount: int32,
  followers: brokerIds,
  topic: text,
  partition: whole(0),
});

const responses: ChecksByTag<AdminResponse, "kind"> = {
  createTopics: object({
    topics: list(
      object({ ...outcome, name: text, topicId, partitionCount: int32, replicationFactor: int32, config: textMap }),
    ),
  }),
  deleteTopics: object({ topics: list(object({ ...outcome, name: nullable(text), topicId })) }),
  createPartitions: object({ topics: list(object({ ...outcome, name: text })) }),
  alterConfigs: object({ resources: list(object({ ...outcome, kind: text, name: text })) }),
  electLeaders: object({ partitions: namedPartitions }),
  ownTopics: object({ topics: list(object({ ...outcome, topicId })) }),
  allocateProducerIds: object({ first: whole(0), count: whole(1) }),
  alterReassignments: object({ partitions: namedPartitions }),
  listReassignments: object({
    reassignments: list(
      object({
        ...partitionName,
        topic: text,
        replicas: brokerIds,
        adding: brokerIds,
        removing: brokerIds,
        missingBytes: nullable(whole(0)),
        cause: optional(text),
        throttleBytesPerSecond: optional(Number.isFinite),
      }),
    ),
  }),
  demoteBroker: object(outcome),
  drainBroker: object({ ...outcome, assigned: whole(0), unconfirmed: whole(0) }),
  rebalance: object({ ...outcome, remaining: whole(0) }),
  setReplicationFactor: object({ ...outcome, remaining: whole(0) }),
  removeBroker: object(outcome),
  setRacks: object(outcome),
  skipDamaged: object({ ...outcome, ranges: offsetRanges }),
  skipStoreCheck: object({ ...outcome, partitions: list(whole(0)) }),
  alterUsers: object({ changes: list(object(outcome)) }),
  createAcls: object({ acls: list(object(outcome)) }),
  deleteAcls: object({ filters: list(object({ ...outcome, deleted: list(aclRow) })) }),
  manageUser: object({ ...outcome, isNew: flag, hasChanged: flag }),
  removeManagedUser: object(outcome),
  alterQuotas: object({ changes: list(object(outcome)) }),
  offerRestore: object({ ...outcome, reason: optional(text) }),
  restoreTopic: object({ ...outcome, warnings: optional(list(text)) }),
  resumeRetention: object({ ...outcome, topics: list(text) }),
  mirrorReports: reportResponse,
  alterMirror: object({ results: list(object({ ...outcome, topicId })) }),
  describeBackup: object({ backup: nullable(isObject), restore: nullable(isObject) }),
  describeBalancing: object({
    healing: nullable(healing),
    balancing: nullable(balancing),
    moves: list(object({ topic: text, partition: whole(0), cause: text })),
    throttledMoves: list(object({ topic: text, partition: whole(0), bytesPerSecond: whole(1) })),
    throttles: list(throttle),
    suspects: list(
      object({ broker: whole(0), reason: text, waitMs: Number.isFinite, peers: brokerIds, obstacle: text }),
    ),
    demotionProgress: list(
      object({
        broker: whole(0),
        evidence: optional(object({ reason: text, waitMs: whole(0), peers: brokerIds })),
        healthyMs: whole(0),
        lag: optional(object({ partitions: whole(0), records: whole(0) })),
      }),
    ),
    stalledMoves: list(object({ reason: text, partitions: whole(0), blocksDrain: flag, message: text })),
  }),
  planReassignments: object({
    moves: list(object({ topic: text, partition: whole(0), from: brokerIds, to: brokerIds, copyBytes: bytes })),
    copyBytes: bytes,
    brokers: list(object({ broker: whole(0), before: brokerShare, after: brokerShare })),
  }),
  failed: object({ ...outcome, isMoving: optional(flag) }),
};

const response = tagged("kind", responses);

const clusterEvent = object({
  controllerEpoch: whole(0),
  atMs: whole(0),
  cause: text,
  brokers: brokerIds,
  isClusterWide: flag,
  isPartial: flag,
  changes: list(object({ topic: text, effect: text, partitions: list(whole(0)) })),
});

const byteRate = optional(Number.isFinite);
const totalQuotaRules = object({
  namespace: text,
  limits: list(
    object({
      namespaces: optional(list(text)),
      totalQuotas: object({ producer_byte_rate: byteRate, consumer_byte_rate: byteRate }),
    }),
  ),
});

const messages: ChecksByTag<ToBroker, "type"> = {
  registered: object({
    clusterId: text,
    controllerEpoch: whole(0),
    brokerEpoch: whole(0),
    sessionTimeoutMs: whole(1),
    version: metadataVersion,
    writer: text,
    since: metadataVersion,
    snapshot: metadataRows,
    totalQuotas: optional(totalQuotaRules),
  }),
  snapshot: object({ version: metadataVersion, rows: metadataRows }),
  refused: object({ code: text, reason: text, controller: nullable(controllerAddress) }),
  delta: object({ version: metadataVersion, rows: metadataRows }),
  clusterEvent: object({ event: clusterEvent }),
  controllerHeartbeat: object({ version: metadataVersion, cannotCommit: optional(flag) }),
  isrRefused: object({
    ...partitionName,
    leaderEpoch: whole(-1),
    partitionEpoch: whole(0),
    attempt: whole(0),
    reason: text,
  }),
  queryLogEnds: object({
    query: whole(0),
    partitions: list(object(partitionName)),
    extendFrom: optional(list(whole(0))),
  }),
  queryMetadata: object({}),
  queryLoad: object({}),
  totalQuotasChanged: object({ rules: optional(totalQuotaRules) }),
  flushBackup: object({ call: whole(0) }),
  handOver: object({
    ...partitionName,
    leaderEpoch: whole(-1),
    target: whole(0),
    attempt: whole(0),
    ultimatum: optional(object({ remainingMs: whole(0), alternatives: brokerIds })),
  }),
  handOverVoid: object({ ...partitionName, attempt: whole(0) }),
  shutdownReady: object({}),
  checkConflict: object({ conflict: reportedConflict }),
  truncateLog: object({ ...partitionName, leaderEpoch: whole(0), from: whole(0) }),
  skipDamaged: object({ ...partitionName, ranges: offsetRanges }),
  adminAnswer: object({ call: whole(0), response }),
};

/**
 * The message that a controller sent. Null for a kind that this broker does not know: a newer controller may send one
 * (docs/adr/0021).
 * @throws TidemarkError PEER_MALFORMED when it is no message, or its content is not what its kind promises.
 */
export function parseToBroker(value: unknown): ToBroker | null {
  if (!isObject(value) || typeof value["type"] !== "string") {
    throw new TidemarkError("PEER_MALFORMED", "a message has no type");
  }
  const { type } = value as { type: string };
  if (!Object.hasOwn(messages, type)) return null;
  if (messages[type as ToBroker["type"]](value)) return value as unknown as ToBroker;
  throw new TidemarkError("PEER_MALFORMED", `a message of type ${type} has invalid fields`);
}

const announcement = object({ controllerEpoch: whole(0), clusterId: text, http: controllerAddress });

/** What a controller that took over posts to the brokers; null when the body is none. */
export const parseAnnouncement = (value: unknown): ControllerAnnouncement | null =>
  announcement(value) ? (value as ControllerAnnouncement) : null;

/** The active controller's address, as another one answers it with status 421; null when the text has none. */
export function parseRedirect(body: string): Address | null {
  return parseJsonAs<Address>(body, controllerAddress);
}
