import { kafkaErrors } from "#base/error-codes.ts";
import type { RestoreTopic } from "#contract/backup-control.ts";
import { isInternalTopic, isReservedTopic, reservedTopicProblem } from "#contract/internal-topics.ts";
import { hasBackupStore } from "../backup/broker-support.ts";
import { restoredTopic } from "../backup/restored-topic.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import type { State } from "../state.ts";
import { nameProblem } from "./topics-create-requested.ts";

type Problem = { readonly errorCode: number; readonly errorMessage: string };

/** Creates a topic whose leaders load one topic of a restore point in the cluster's own store. */
export function decideTopicRestoreRequested(
  state: State,
  { request, start }: Extract<Event, { kind: "topicRestoreRequested" }>,
): Decision {
  const { point, newName, newTopicId, hasHistory, leaderEpochMax } = request;
  const respond = (problem: Problem | null, changes: readonly Change[] = []): Decision => {
    const outcome = problem ?? { errorCode: kafkaErrors.NONE, errorMessage: null };
    return decided(changes, { kind: "admin", response: { kind: "restoreTopic", ...outcome } });
  };
  if (state.topicIds.get(newName) === newTopicId) return respond(null);
  const problem = problemOf(state, request);
  if (problem !== null) return respond(problem);
  // No Topic resource manages the new topic. Under its old name, the namespace that created it may adopt it.
  const { owner: _, madeIn, ...unowned } = request.topic;
  const claim = madeIn !== undefined && newName === unowned.name ? { madeIn } : {};
  const changes = restoredTopic(state, {
    topic: { ...unowned, ...claim, topicId: newTopicId, name: newName },
    from: { point, topicId: request.topic.topicId, scope: "topic" },
    hasHistory,
    leaderEpochMax,
    start,
  });
  return "errorCode" in changes ? respond(changes) : respond(null, request.validateOnly ? [] : changes);
}

function problemOf(state: State, { topic, newName, newTopicId }: RestoreTopic): Problem | null {
  const invalid = (errorMessage: string): Problem => ({ errorCode: kafkaErrors.INVALID_REQUEST, errorMessage });
  const { backup } = state;
  if (backup === null) return invalid("The cluster has no backup.");
  if (isInternalTopic(topic.name)) return invalid(`${topic.name} is an internal topic; only a cluster restore has it.`);
  if (isReservedTopic(newName)) return invalid(reservedTopicProblem(newName));
  if (state.topics.has(newTopicId) || state.deletions.has(newTopicId)) return invalid("The new topic id is in use.");
  const other = state.brokers.values().find((broker) => !hasBackupStore(broker, backup.location));
  if (other === undefined) return nameProblem(state, newName);
  const errorMessage =
    `Broker ${other.id} does not use the object store ${backup.location}, or runs a version without backup; ` +
    "restart it with that store and this version, or remove it.";
  return { errorCode: kafkaErrors.UNSUPPORTED_VERSION, errorMessage };
}
