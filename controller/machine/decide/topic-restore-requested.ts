import { kafkaErrors } from "#base/error-codes.ts";
import type { RestoreTopic } from "#contract/backup-control.ts";
import { isInternalTopic, isReservedTopic, reservedTopicProblem } from "#contract/internal-topics.ts";
import { hasBackupStore } from "../backup/broker-support.ts";
import { cappedWarning } from "../backup/capped-replication.ts";
import { leaderEpochProblem, lostIn, restoredTopic } from "../backup/restored-topic.ts";
import { withSourceRetention } from "../backup/source-defaults.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import type { State } from "../state.ts";
import { storeOffer } from "../tiering/store-location.ts";
import { nameProblem } from "./topics-create-requested.ts";

type Problem = { readonly errorCode: number; readonly errorMessage: string };

/** Creates a topic whose leaders load one topic of a restore point in the cluster's own store. */
export function decideTopicRestoreRequested(
  state: State,
  { request, start }: Extract<Event, { kind: "topicRestoreRequested" }>,
): Decision {
  const { point, newName, newTopicId, hasHistory, leaderEpochMax } = request;
  const retained = withSourceRetention(state, request.defaults, [request.topic]);
  const warnings = [...cappedWarning(state, [{ ...request.topic, name: newName }]), ...retained.warnings];
  const respond = (problem: Problem | null, changes: readonly Change[] = []): Decision => {
    const outcome = problem ?? { errorCode: kafkaErrors.NONE, errorMessage: null, warnings };
    return decided(changes, { kind: "admin", response: { kind: "restoreTopic", ...outcome } });
  };
  if (state.topicIds.get(newName) === newTopicId) return respond(null);
  const problem = problemOf(state, request);
  if (problem !== null) return respond(problem);
  // No Topic resource manages the new topic. Under its old name, the namespace that created it may adopt it.
  // It is no mirror either: its leaders close the logs of a mirrored topic.
  const {
    owner: _,
    shares: _shares,
    mirror: _mirror,
    closedLogs: _closedLogs,
    madeIn,
    ...unowned
  } = retained.topics[0]!;
  const claim = madeIn !== undefined && newName === unowned.name ? { madeIn } : {};
  const changes = restoredTopic(state, {
    topic: { ...unowned, ...claim, topicId: newTopicId, name: newName },
    from: { point, topicId: request.topic.topicId, scope: "topic", ...lostIn(request.topic, request.lost) },
    hasHistory,
    leaderEpochMax,
    start,
  });
  return "errorCode" in changes ? respond(changes) : respond(null, request.validateOnly ? [] : changes);
}

function problemOf(state: State, { topic, newName, newTopicId, leaderEpochMax }: RestoreTopic): Problem | null {
  const invalid = (errorMessage: string): Problem => ({ errorCode: kafkaErrors.INVALID_REQUEST, errorMessage });
  const { backup } = state;
  // With backup off, tiered storage may delete the restore point's objects.
  if (backup?.isEnabled !== true) return invalid("Backup is off; turn it on to restore a topic.");
  const exhausted = leaderEpochProblem(leaderEpochMax);
  if (exhausted !== null) return invalid(`The restore point cannot be used: ${exhausted}.`);
  if (isInternalTopic(topic.name)) return invalid(`${topic.name} is an internal topic; only a cluster restore has it.`);
  if (isReservedTopic(newName)) return invalid(reservedTopicProblem(newName));
  if (state.topics.has(newTopicId) || state.deletions.has(newTopicId)) return invalid("The new topic id is in use.");
  const other = state.brokers.values().find((broker) => !hasBackupStore(broker, backup.location));
  if (other === undefined) {
    // Otherwise a tiered topic's history would go to the disks.
    const offer = storeOffer(state);
    if (offer.kind === "ready") return nameProblem(state, newName);
    return { errorCode: kafkaErrors.KAFKA_STORAGE_ERROR, errorMessage: `Retry later: ${offer.reason}` };
  }
  const errorMessage =
    `Broker ${other.id} does not use the object store ${backup.location}; ` +
    "restart it with that store, or remove it.";
  return { errorCode: kafkaErrors.UNSUPPORTED_VERSION, errorMessage };
}
