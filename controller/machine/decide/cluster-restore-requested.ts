import { kafkaErrors } from "#base/error-codes.ts";
import type { OfferRestore } from "#contract/backup-control.ts";
import { isPending, type RestoreReason } from "#contract/restore.ts";
import { applyAll, draftOf } from "../apply.ts";
import { withValidSettings } from "../backup/checked-metadata.ts";
import { importObstacle } from "../backup/pending-restore.ts";
import { namespaceMap, restoredSettings, withRestoredOwnership } from "../backup/restored-settings.ts";
import { leaderEpochProblem, lostIn, restoredTopic } from "../backup/restored-topic.ts";
import { inheritedDefaults, withSourceRetention } from "../backup/source-defaults.ts";
import { cappedWarning } from "../backup/capped-replication.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import type { State } from "../state.ts";
import { storeOffer } from "../tiering/store-location.ts";
import { nameProblem } from "./topics-create-requested.ts";

/** The source may keep issuing producer ids, and its producers may turn to the restored cluster. */
const PRODUCER_IDS_AHEAD = 10_000_000_000;
/** The row is stored in one Kubernetes object with every broker's row. */
const ANCESTORS_MAX = 20;
const WARNINGS_MAX = 10;
const WARNING_LENGTH_MAX = 500;

const respond = (errorCode: number, errorMessage: string | null, changes: readonly Change[] = []): Decision =>
  decided(changes, { kind: "admin", response: { kind: "offerRestore", errorCode, errorMessage } });

function reject(reason: RestoreReason, errorMessage: string): Decision {
  const errorCode = kafkaErrors.POLICY_VIOLATION;
  return decided([], { kind: "admin", response: { kind: "offerRestore", errorCode, errorMessage, reason } });
}

/** Imports the metadata of a restore point in one commit, so that no crash leaves a part of it. */
export function decideClusterRestoreRequested(
  state: State,
  { request, start }: Extract<Event, { kind: "clusterRestoreRequested" }>,
): Decision {
  const { point, leaderEpochMax, isInOwnStore } = request;
  if (!isPending(state.restore)) {
    const imported = state.restore?.point;
    const isRepeated = imported?.generation === point.generation && imported.pointId === point.pointId;
    if (isRepeated) return respond(kafkaErrors.NONE, null);
    return respond(kafkaErrors.INVALID_REQUEST, "the cluster does not wait for a restore point");
  }
  const obstacle = importObstacle(state);
  if (obstacle !== null) return respond(kafkaErrors.BROKER_NOT_AVAILABLE, obstacle.message);
  if (state.backupOptions.restore?.backupCheck !== undefined) {
    return reject("BackupExists", `the object store has a backup of this name, from cluster ${point.clusterId}`);
  }
  const { metadata, warnings } = withValidSettings(request.metadata);
  const { isSecured, allowOpen } = state.backupOptions.restore!;
  if (metadata.isSecured && !isSecured && !allowOpen) {
    const risk = "the source authenticated its clients, but this cluster would let anyone read its records";
    return reject("SourceIsSecured", `${risk}; enable authentication, or ask explicitly for an open cluster`);
  }
  // The cluster-wide settings come first, because min ISR follows from them.
  const defaults = inheritedDefaults(state, metadata);
  const settings = restoredSettings(state, metadata, defaults.config);
  const draft = draftOf(state);
  applyAll(draft, settings);
  const retained = withSourceRetention(draft, metadata, metadata.topics);
  warnings.unshift(...cappedWarning(state, metadata.topics), ...retained.warnings, ...defaults.warnings);
  const mapped = namespaceMap(state, metadata);
  const withHistory = new Set(request.topicsWithHistory);
  const topics: Change[][] = [];
  for (const [index, topic] of retained.topics.entries()) {
    const repeated = draft.topics.has(topic.topicId) ? `topic id ${topic.topicId} is used twice` : null;
    const defect = nameProblem(draft, topic.name)?.errorMessage ?? repeated ?? leaderEpochProblem(leaderEpochMax);
    if (defect !== null)
      return reject("BackupDamaged", `choose another restore point than ${point.pointId}: ${defect}`);
    const changes = restoredTopic(draft, {
      topic: withRestoredOwnership(topic, mapped),
      from: {
        point,
        topicId: topic.topicId,
        scope: "cluster",
        ...(isInOwnStore && { isInOwnStore }),
        ...lostIn(topic, request.lost),
      },
      hasHistory: withHistory.has(topic.topicId),
      leaderEpochMax,
      start: start + index,
    });
    if ("errorCode" in changes) return reject("InsufficientCapacity", `topic ${topic.name}: ${changes.errorMessage}`);
    applyAll(draft, changes);
    topics.push(changes);
  }
  if (metadata.topics.some(({ isTiered }) => isTiered) && storeOffer(state).kind !== "ready") {
    warnings.unshift("the cluster has no usable object store, so all records of tiered topics are copied to its disks");
  }
  const rows = importedRows({ ...request, warnings: [...request.warnings, ...warnings] });
  return respond(kafkaErrors.NONE, null, [...settings, ...topics.flat(), ...rows]);
}

function importedRows({ point, isPartial, isInOwnStore, unpinnedUntilMs, warnings, metadata }: OfferRestore): Change[] {
  const firstProducerId = metadata.producerIdBound + PRODUCER_IDS_AHEAD;
  const omitted =
    warnings.length > WARNINGS_MAX ? [`${warnings.length - WARNINGS_MAX} more warnings are not shown`] : [];
  const shown = warnings.slice(0, WARNINGS_MAX).map((warning) => warning.slice(0, WARNING_LENGTH_MAX));
  const row = {
    phase: "restoring",
    point,
    isPartial,
    ...(isInOwnStore && { isInOwnStore }),
    unpinnedUntilMs,
    warnings: [...shown, ...omitted],
    ancestors: [point, ...metadata.ancestors].slice(0, ANCESTORS_MAX),
    firstProducerId,
  } as const;
  return [
    { kind: "nextProducerId", value: firstProducerId },
    { kind: "restore", row },
  ];
}
