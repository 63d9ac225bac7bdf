import { type Check, flag, list, nullable, object, oneOf, optional, text, whole } from "../base/shape.ts";

/* The shapes of the types in backup.ts and restore.ts. */

/** It becomes a part of object keys. */
export const generation: Check = (value) => typeof value === "string" && /^[0-9a-f]{1,64}$/.test(value);

export const problem = object({ reason: text, message: text });
export const restoreFailure = object({ reason: text, message: text, clusterId: optional(text) });
export const pointRef = object({ clusterId: text, generation, pointId: text, timeMs: whole(0) });
const offsetRange = { topicId: text, partition: whole(0), from: whole(0), to: whole(0) };
export const lostRanges = optional(list(object({ ...offsetRange, manifestSequence: optional(whole(1)) })));
export const backupSettings = { windowMs: whole(1), intervalMs: whole(1) };
export const clusterDescription = { name: text, namespace: optional(text), ancestors: list(pointRef) };

export const backupRow = object({
  ...backupSettings,
  ...clusterDescription,
  isEnabled: flag,
  generation,
  location: text,
  producerIdBound: whole(0),
  origin: optional(text),
  conflictAtMs: optional(whole(0)),
  unpins: optional(list(object({ name: text, point: pointRef }))),
});

export const backupProgress = object({
  generation,
  window: nullable(object({ fromMs: whole(0), toMs: whole(0) })),
  newerBackup: optional(object({ clusterId: text, message: text })),
  ageMs: (value) => typeof value === "number",
  coveredMs: optional(whole(0)),
  failure: optional(problem),
  verifiedMs: optional(whole(0)),
  verificationFailure: optional(problem),
  expiryFailure: optional(problem),
  erasureDelays: optional(list(problem)),
});

export const restoreSource = {
  point: pointRef,
  isPartial: flag,
  isInOwnStore: optional(flag),
  unpinnedUntilMs: nullable(whole(0)),
  warnings: list(text),
};

const backupCheck = object({ name: text, namespace: optional(text), ignored: optional(text) });
const pendingRestore = object({
  phase: oneOf("awaitingBrokers", "resolving"),
  automatic: optional(object({ name: text, namespace: optional(text), intervalMs: whole(1) })),
  backupCheck: optional(backupCheck),
  successorCheck: optional(backupCheck),
});
const importedRestore = object({
  ...restoreSource,
  phase: oneOf("restoring", "unpinning", "done"),
  ancestors: list(pointRef),
  firstProducerId: whole(0),
});
export const restoreRow: Check = (value) => pendingRestore(value) || importedRestore(value);
