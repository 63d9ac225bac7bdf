import { encodeLine, LineDecoder } from "#base/json-lines.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import type { ToBroker, ToController } from "#contract/control.ts";
import { inRowPieces, PieceJoiner } from "#contract/row-pieces.ts";
import { parseAnnouncement, parseRedirect, parseToBroker } from "../../../broker/control/parse.ts";
import { registrationOf } from "../../../controller/machine/testing/registration.ts";
import { parseToController } from "../../../controller/sessions/parse-messages.ts";
import type { Sample, Target } from "../target.ts";
import { ACL, ADDRESS, RANGES, ROWS, TOPIC_ID, VERIFIER, versionAt } from "./metadata-samples.ts";

/* The tables are keyed by the contract's types: a new message does not compile without a sample. */

const LINE_BYTES_MAX = 1 << 20;
const version = versionAt(7);
const topicId = TOPIC_ID;
const partition = { topicId, partition: 1 };
const named = { topic: "orders", partition: 1 };
const epochs = { ...partition, leaderEpoch: 2, partitionEpoch: 3 };
const handOver = { ...partition, leaderEpoch: 2, target: 1, attempt: 1 };
const owner = { namespace: "shop", name: "orders", uid: "uid", deletionPolicy: "Retain" };
const outcome = { errorCode: 0, errorMessage: null };
const validateOnly = false;
const config = { "retention.ms": "1000" };
const quotas = { producer_byte_rate: 1000 };
const point = { clusterId: "id", generation: "a1", pointId: "p", timeMs: 1000 };
const backedUp = { topicId, name: "orders", config, partitionCount: 1, replicationFactor: 3, isTiered: true, owner };
const metadata = {
  ...{ name: "shop", ancestors: [point], topics: [backedUp], brokerConfigs: [{ broker: "", config }], security: null },
  ...{ quotas: [], groupConfigs: [], isSecured: false, producerIdBound: 1000, windowMs: 1000 },
};
const failure = { reason: "Unreachable", message: "connection refused" };

const REQUESTS: Readonly<Record<AdminRequest["kind"], object>> = {
  createTopics: {
    topics: [{ name: "orders", partitionCount: 1, replicationFactor: 3, assignments: [[0, 1]], config, owner }],
    validateOnly,
  },
  deleteTopics: { topics: [{ name: "orders", topicId: null }] },
  createPartitions: { topics: [{ name: "orders", totalCount: 3, assignments: null }], validateOnly },
  alterConfigs: {
    resources: [{ kind: "topic", name: "orders", changes: [{ key: "retention.ms", operation: "set", value: "1" }] }],
    validateOnly,
  },
  electLeaders: { election: "preferred", partitions: [named] },
  allocateProducerIds: {},
  alterReassignments: { partitions: [{ ...named, replicas: [0, 1] }], mayChangeReplicationFactor: true },
  listReassignments: { partitions: [named] },
  demoteBroker: { broker: 1, isDemoted: true, isForced: true },
  drainBroker: { broker: 1, isDraining: true },
  rebalance: {},
  setReplicationFactor: { topic: "orders", replicationFactor: 2 },
  removeBroker: { broker: 1 },
  setRacks: { racks: [{ broker: 1, rack: "a", node: "node" }] },
  skipDamaged: { ...named, validateOnly, declaredLost: [1] },
  skipStoreCheck: { ...named, validateOnly },
  ownTopics: { topics: [{ topicId, owner }] },
  alterUsers: { changes: [{ user: "alice", mechanism: "SCRAM-SHA-256", verifier: VERIFIER }] },
  createAcls: { acls: [ACL] },
  deleteAcls: { filters: [ACL] },
  manageUser: {
    user: { name: "alice", owner, verifiers: { "SCRAM-SHA-256": VERIFIER }, acls: [ACL], quotas, overlapMs: 0 },
    nowMs: 1000,
  },
  removeManagedUser: { name: "alice", uid: "uid" },
  alterQuotas: { changes: [{ entity: { user: "alice" }, values: quotas }], validateOnly },
  offerRestore: {
    ...{ point, isPartial: false, unpinnedUntilMs: null, warnings: ["old"] },
    ...{ metadata, leaderEpochMax: 2, topicsWithHistory: [topicId] },
  },
  restoreTopic: {
    ...{ point, topic: backedUp, newName: "orders-2", newTopicId: topicId },
    ...{ leaderEpochMax: 2, hasHistory: true, validateOnly, defaults: { brokerConfigs: [] } },
  },
  resumeRetention: { topic: "orders" },
  alterMirror: {
    change: {
      kind: "mirrorTopics",
      topics: [{ name: "orders", sourceClusterId: "old", sourceTopicId: topicId, partitionCount: 1, config }],
    },
  },
  describeBackup: {},
  mirrorReports: { query: { kind: "check", check: { id: "a", topics: ["orders"], accepted: ["group:a"] } } },
  describeBalancing: {},
  planReassignments: { topics: ["orders"], brokers: [1, 2], removedBrokers: [3] },
};

const RESPONSES: Readonly<Record<AdminResponse["kind"], object>> = {
  createTopics: { topics: [{ ...outcome, name: "orders", topicId, partitionCount: 1, replicationFactor: 3, config }] },
  deleteTopics: { topics: [{ ...outcome, name: "orders", topicId }] },
  createPartitions: { topics: [{ ...outcome, name: "orders" }] },
  alterConfigs: { resources: [{ ...outcome, kind: "topic", name: "orders" }] },
  electLeaders: { partitions: [{ ...outcome, ...named }] },
  ownTopics: { topics: [{ ...outcome, topicId }] },
  allocateProducerIds: { first: 1000, count: 1000 },
  alterReassignments: { partitions: [{ ...outcome, ...named }] },
  listReassignments: {
    reassignments: [{ ...partition, ...named, replicas: [0, 1], adding: [1], removing: [], missingBytes: 100 }],
  },
  demoteBroker: outcome,
  drainBroker: { ...outcome, assigned: 1, unconfirmed: 0 },
  rebalance: { ...outcome, remaining: 1 },
  setReplicationFactor: { ...outcome, remaining: 1 },
  removeBroker: outcome,
  setRacks: outcome,
  skipDamaged: { ...outcome, ranges: RANGES },
  skipStoreCheck: { ...outcome, partitions: [0] },
  alterUsers: { changes: [outcome] },
  createAcls: { acls: [outcome] },
  deleteAcls: { filters: [{ ...outcome, deleted: [ACL] }] },
  manageUser: { ...outcome, isNew: true, hasChanged: true },
  removeManagedUser: outcome,
  alterQuotas: { changes: [outcome] },
  offerRestore: outcome,
  restoreTopic: outcome,
  resumeRetention: { ...outcome, topics: ["orders"] },
  alterMirror: { results: [{ ...outcome, topicId }] },
  describeBackup: { backup: null, restore: null },
  mirrorReports: { report: { state: "current", ageMs: 1, issues: [], omittedCount: 0 } },
  describeBalancing: {
    ...{ healing: null, balancing: null, moves: [{ ...named, cause: "load" }] },
    ...{ throttledMoves: [], throttles: [], stalledMoves: [], suspects: [], demotionProgress: [] },
  },
  planReassignments: { moves: [{ ...named, from: [1], to: [2], copyBytes: 1 }], copyBytes: 1, brokers: [] },
  failed: { errorCode: 41, errorMessage: "not the controller" },
};

const calls = (field: string, table: Readonly<Record<string, object>>): object[] =>
  Object.entries(table).map(([kind, fields]) => ({ call: 1, [field]: { kind, ...fields } }));

const conflict = {
  ...{ ...partition, leaderEpoch: 2, from: 100, logStart: 0, isCommitted: true, follower: 1, followerEpoch: 1 },
  ...{ epochBefore: 1, firstEpoch: 1, lastEpoch: 1, completeFromEpoch: -1 },
};

const TO_CONTROLLER: Readonly<Record<ToController["type"], readonly object[]>> = {
  register: [registrationOf(1, { metadataVersion: version })],
  heartbeat: [{ brokerEpoch: 1, applied: version, diskShortage: "slowed", objectStore: { location: "s3://b" } }],
  isrProposal: [{ ...epochs, isr: [{ broker: 0, brokerEpoch: 1 }], attempt: 1 }],
  logEnds: [
    { query: 1, ends: [{ ...partition, lastEpoch: 1, logEnd: 100 }] },
    {
      query: 2,
      ends: [
        { ...partition, lastEpoch: 1, logEnd: 100, highWatermark: 80, earlierEpochs: [{ epoch: 0, endOffset: 90 }] },
      ],
    },
  ],
  handOverReady: [{ ...handOver, isReady: true }],
  handOverProgress: [{ ...partition, attempt: 1 }],
  topicRemoved: [{ topicId }],
  replicaRemoved: [{ ...partition, leaderEpoch: 2 }],
  copyProgress: [{ partitions: [{ ...partition, leaderEpoch: 2, missing: [{ broker: 1, bytes: 100 }] }] }],
  loadReport: [
    {
      periodMs: 5000,
      topics: [{ topicId, partitions: [[0, 100, 50, 10, 20]] }],
      broker: { sizeBytes: 100, disk: { totalBytes: 1000, usedBytes: 200 }, bytesIn: 10, bytesOut: 40, busyMs: 3 },
    },
  ],
  synced: [{ ...epochs, synced: true }],
  shutdownWish: [{}],
  storageFailed: [{}],
  replicaDamage: [{ ...partition, ranges: RANGES, unavailable: RANGES, failure: "id" }],
  logConflict: [{ conflict }],
  committedRecordsLost: [{ topicId: conflict.topicId, partition: conflict.partition }],
  conflictChecked: [{ conflict, verdict: "resigned", followers: [1] }],
  storeChecked: [{ ...partition, leaderEpoch: 2 }],
  storeConflict: [{ ...partition, generation: "a1", leaderEpoch: 2, claimedEpoch: 3 }],
  storePurged: [{ topicId, generation: "a1" }],
  backupProgress: [{ progress: { generation: "a1", window: { fromMs: 1, toMs: 2 }, ageMs: 3, failure } }],
  backupFlushed: [{ call: 1, isCovered: true }],
  backupConflict: [{ generation: "a1" }],
  restoreLoaded: [{ partitions: [{ ...partition, leaderEpoch: 2 }] }],
  historyCopied: [{ partitions: [{ ...partition, leaderEpoch: 2 }] }],
  restoreProgress: [{ stage: "copy", copiedBytes: 1, totalBytes: 2, failure }],
  nothingToRestore: [{ location: "s3://bucket" }],
  restoreUnpinned: [{ name: "restore-id" }],
  metadataReport: [{ version, rows: ROWS }],
  admin: calls("request", REQUESTS),
};

const TO_BROKER: Readonly<Record<ToBroker["type"], readonly object[]>> = {
  registered: [
    {
      ...{ clusterId: "id", controllerEpoch: 1, brokerEpoch: 1, sessionTimeoutMs: 4000 },
      ...{ version, writer: "w", since: version, snapshot: ROWS },
    },
  ],
  snapshot: [{ version, rows: ROWS }],
  refused: [{ code: "notActive", reason: "standby", controller: ADDRESS }],
  delta: [{ version, rows: ROWS }],
  clusterEvent: [
    {
      event: {
        ...{ controllerEpoch: 1, atMs: 1000, cause: "session-timeout", brokers: [1] },
        ...{ isClusterWide: true, isPartial: false },
        changes: [{ topic: "orders", effect: "elected", partitions: [0] }],
      },
    },
  ],
  controllerHeartbeat: [{ version }],
  isrRefused: [{ ...epochs, attempt: 1, reason: "stale" }],
  queryLogEnds: [{ query: 1, partitions: [partition] }],
  queryMetadata: [{}],
  queryLoad: [{}],
  totalQuotasChanged: [{ rules: { namespace: "log", limits: [{ totalQuotas: { producer_byte_rate: 1000 } }] } }],
  flushBackup: [{ call: 1 }],
  handOver: [handOver, { ...handOver, ultimatum: { remainingMs: 5000, alternatives: [2] } }],
  handOverVoid: [{ ...partition, attempt: 1 }],
  shutdownReady: [{}],
  skipDamaged: [{ ...partition, ranges: RANGES }],
  checkConflict: [{ conflict }],
  truncateLog: [{ ...partition, leaderEpoch: 2, from: 100 }],
  adminAnswer: calls("response", RESPONSES),
};

/** A message with rows is sent in one line or in pieces. */
function samplesOf(message: object): Sample[] {
  const forms = "rows" in message ? [[message], [...inRowPieces({ ...message, rows: ROWS })]] : [[message]];
  return forms.map((lines) => ({ bytes: Buffer.concat(lines.map(encodeLine)), value: [message] }));
}

const streamTargets = (
  receiver: string,
  table: Readonly<Record<string, readonly object[]>>,
  parse: (value: unknown) => object | null,
): Target[] =>
  Object.entries(table).map(([type, messages]) => {
    const samples = messages.flatMap((fields) => samplesOf({ type, ...fields }));
    return {
      name: `${type} to the ${receiver}`,
      samples,
      decode: (input) => new PieceJoiner().push(new LineDecoder(LINE_BYTES_MAX).push(input), parse),
      errors: ["PEER_MALFORMED"],
      weight: Math.sqrt(samples.length),
    };
  });

export function controlTargets(): Target[] {
  const announcement = { controllerEpoch: 2, clusterId: "id", http: ADDRESS };
  return [
    ...streamTargets("controller", TO_CONTROLLER, parseToController),
    ...streamTargets("broker", TO_BROKER, parseToBroker),
    {
      name: "controller announcement",
      samples: [{ bytes: encodeLine(announcement), value: [announcement] }],
      decode: (input) => new LineDecoder(LINE_BYTES_MAX).push(input).map(parseAnnouncement),
      errors: ["PEER_MALFORMED"],
    },
    {
      name: "controller redirect",
      samples: [{ bytes: encodeLine(ADDRESS), value: ADDRESS }],
      decode: (input) => parseRedirect(input.toString()),
    },
  ];
}
